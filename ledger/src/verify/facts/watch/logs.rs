//! Finds the entries that concern a register in the author's log and in the log of notices.

use std::collections::BTreeSet;
use std::ops::Range;

use bytes::Bytes;

use super::MapKey;
use crate::apps::kv::recorded::is_register_write;
use crate::hash::Hash;
use crate::runtime::author_log::{NAMESPACE, NOTICES, NOTICES_OF_REGISTERS};
use crate::verify::VerifiedValue;
use crate::verify::facts::author_log::{self, Behind, LogReader};

/// What a watch knows of the two logs.
#[derive(Debug)]
pub(super) struct Logs {
    /// The leaf with which the logs begin, once that is proven.
    pub start_leaf: Option<u64>,
    author: LogReader,
    notices: LogReader,
}

impl Logs {
    pub fn new(author: Hash) -> Logs {
        Logs {
            start_leaf: None,
            author: LogReader::new(author),
            notices: LogReader::new(NOTICES),
        }
    }

    /// The key that proves [`Self::start_leaf`].
    pub fn start_key() -> MapKey {
        (NAMESPACE, Bytes::new())
    }

    pub fn forget_last_pages(&mut self) {
        self.author.forget_last_page();
        self.notices.forget_last_page();
    }

    pub fn add(&mut self, proven: &VerifiedValue) -> Result<(), Behind> {
        if proven.key.is_empty() {
            self.start_leaf = Some(author_log::start(proven)?.leaf_index);
            Ok(())
        } else if self.author.has_key(&proven.key) {
            self.author.add(proven)
        } else {
            self.notices.add(proven)
        }
    }

    /// The first leaves to read, and the leaf before which there are no others. An error has the keys to prove first.
    pub fn find(&self, within: Range<u64>) -> Result<(Vec<u64>, u64), Vec<MapKey>> {
        let (own, notices) = match (self.author.find(within.clone()), self.notices.find(within)) {
            (Ok(own), Ok(notices)) => (own, notices),
            (own, notices) => {
                let keys = own.err().into_iter().chain(notices.err()).flatten();
                return Err(keys.map(|key| (NAMESPACE, key)).collect());
            }
        };
        let searched_to = own.searched_to.min(notices.searched_to);
        let writes = own.entries.into_iter();
        let writes = writes.filter(|(_, kind)| is_register_write(*kind));
        let notices = notices.entries.into_iter();
        let notices = notices.filter(|(_, kind)| NOTICES_OF_REGISTERS.contains(kind));
        let leaves = writes.chain(notices).map(|(leaf, _)| leaf);
        let leaves = BTreeSet::from_iter(leaves.filter(|leaf| *leaf < searched_to));
        Ok((Vec::from_iter(leaves), searched_to))
    }
}
