//! Adds the names from edition 11 on. Any one node may supply them, because their numbers show every omission.

use std::collections::VecDeque;

use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::index_service_client::IndexServiceClient;

use super::Search;
use crate::failure::{Failure, FailureKind};
use crate::kv::latest::BATCH;
use crate::nodes::Link;

/// How far one node's list of names is read.
#[derive(Default)]
pub(super) struct Position {
    /// The leaf of the next request. `None`: the list begins again.
    next_leaf: Option<u64>,
    /// The number of names that the node has sent, without those in `waiting`.
    passed: u64,
    waiting: VecDeque<Hash>,
    /// The node that has sent the last names.
    source: Option<Link>,
}

impl Search {
    /// Adds the next names, and one at least. If a node's names are false, the next node gets a turn.
    pub(super) async fn add_numbered(
        &mut self,
        own_key: Option<&dyn Signer>,
    ) -> Result<(), Failure> {
        let session = self.session.clone();
        let nodes = &session.selector().nodes;
        let mut turns = nodes.count();
        loop {
            let failure = match self.add_next_names(own_key).await {
                Ok(()) => return Ok(()),
                Err(failure) => failure,
            };
            let source = std::mem::take(&mut self.numbered).source;
            turns -= 1;
            // A node refuses to read the restricted values of another author, whose names a false list may have.
            let may_be_false = failure.kind() == FailureKind::InvalidProof
                || (own_key.is_some() && failure.refused_for().is_some());
            if turns == 0 || !may_be_false {
                return Err(failure);
            }
            nodes.move_on(source.unwrap_or(nodes.link()));
        }
    }

    async fn add_next_names(&mut self, own_key: Option<&dyn Signer>) -> Result<(), Failure> {
        while self.numbered.waiting.is_empty() {
            self.request_names().await?;
        }
        let names = Vec::from_iter(self.numbered.waiting.iter().copied().take(BATCH));
        for latest in self.read(&names, own_key).await? {
            let added = self.listing.add_next(latest, &self.owners);
            added.map_err(|_| self.false_names())?;
            self.numbered.waiting.pop_front();
            self.numbered.passed += 1;
        }
        Ok(())
    }

    /// Requests the next page of names, and keeps those that are not added yet.
    async fn request_names(&mut self) -> Result<(), Failure> {
        let start_leaf = self.numbered.next_leaf.unwrap_or(self.unnumbered_end());
        if start_leaf >= self.tree_size() {
            return Err(self.false_names());
        }
        let (names, next_leaf) = self.names_in_index(start_leaf).await?;
        if next_leaf <= start_leaf {
            return Err(self.false_names());
        }
        let position = &mut self.numbered;
        let added = (self.listing.added_names() - position.passed).min(names.len() as u64);
        position.waiting.extend(&names[added as usize..]);
        position.passed += added;
        position.next_leaf = Some(next_leaf);
        position.source = Some(self.session.selector().nodes.link());
        if self.numbered.waiting.len() as u64 > self.listing.missing_names() {
            return Err(self.false_names());
        }
        self.start_leaf = self.start_leaf.max(start_leaf);
        Ok(())
    }

    async fn names_in_index(&self, start_leaf: u64) -> Result<(Vec<Hash>, u64), Failure> {
        let request = v1::ListNamesRequest {
            author: self.listing.author.clone(),
            start_leaf,
            tree_size: self.tree_size(),
        };
        let response = self.session.retry_at_member("requesting names", |channel| {
            let request = request.clone();
            async move { IndexServiceClient::new(channel).list_names(request).await }
        });
        let response = response.await?.into_inner();
        let names = response.name_hashes.iter();
        let names = Vec::from_iter(names.filter_map(|name| Hash::from_slice(name)));
        // Pages without names could keep the listing busy for as long as the log is.
        let is_last = response.next_leaf == 0 || names.is_empty();
        let next_leaf = if is_last {
            request.tree_size
        } else {
            response.next_leaf
        };
        Ok((names, next_leaf))
    }

    fn false_names(&self) -> Failure {
        let nodes = &self.session.selector().nodes;
        Failure::invalid_proof(format!(
            "{} omits, repeats or moves a name in its list of the register",
            nodes.url(self.numbered.source.unwrap_or(nodes.link()))
        ))
    }
}
