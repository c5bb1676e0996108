//! Chinese texts for what the `.proto` files explain in English. They come from `cairn/v1/terms.toml`.

use crate::v1::RejectReason;

include!("generated/reasons.rs");
