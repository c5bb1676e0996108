//! Tests that span the modules of lotteries. The tests of single rules are in `rules/tests`.

mod edition_5;
pub(crate) mod end_to_end;
mod vectors;
