//! Adds the names that one node's index of public names has for a prefix. Each value is proven, but the list is not.

use cairn_ledger::apps::kv::name_hash;
use cairn_proto::v1;
use cairn_proto::v1::index_service_client::IndexServiceClient;

use super::Search;
use crate::failure::Failure;
use crate::kv::latest::BATCH;

/// How far the index is read.
#[derive(Default)]
pub(super) struct Position {
    /// The last name that was added.
    after: String,
    is_finished: bool,
}

impl Search {
    /// Adds the next names. Returns false if there are none left.
    pub(super) async fn add_public(&mut self) -> Result<bool, Failure> {
        if self.public.is_finished {
            return Ok(false);
        }
        let names = self.public_names().await?;
        let author = &self.listing.author;
        let hashes = Vec::from_iter(names.iter().map(|name| name_hash(author, name)));
        let mut done = 0;
        while done < hashes.len() {
            for latest in self.read(&hashes[done..], None).await? {
                if let Some(latest) = latest {
                    self.listing.add_public(latest);
                }
                self.public.after.clone_from(&names[done]);
                done += 1;
            }
        }
        self.public.is_finished = names.len() < BATCH;
        Ok(true)
    }

    async fn public_names(&self) -> Result<Vec<String>, Failure> {
        let request = v1::ListPublicNamesRequest {
            author: self.listing.author.clone(),
            prefix: self.listing.prefix.clone(),
            after: self.public.after.clone(),
            tree_size: self.tree_size(),
        };
        let response = self.session.retry_at_member("requesting names", |channel| {
            let request = request.clone();
            async move {
                IndexServiceClient::new(channel)
                    .list_public_names(request)
                    .await
            }
        });
        let names = response.await?.into_inner().names;
        // A name that came twice would be on two pages.
        let all = [&request.after].into_iter().chain(&names);
        if !all.is_sorted_by(|name, next| name < next) {
            let node = self.session.node();
            return Err(Failure::invalid_proof(format!(
                "{node} sent names that are not in order"
            )));
        }
        Ok(names)
    }
}
