//! The rules of the editions 5 and 6 in real blocks, and what the facts say about the same events in earlier ones.
#![allow(clippy::unwrap_used)]

mod concurrent;
mod flats;
mod influence;
mod others;
mod periods;
mod scene;
mod vectors;

use cairn_proto::v1::{self, LotteryStage, RejectReason};

use crate::apps::lottery::caveat::Caveat;
use crate::apps::lottery::check::Verdict;
use scene::*;
