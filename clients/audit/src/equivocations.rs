//! Proofs of equivocation: of members that cosigned two headers for one height.
//!
//! Only verified proofs are returned. A file with them can be verified offline with the chain id
//! alone (`cairn_ledger::verify::equivocation`).

use std::path::Path;

use cairn_client::failure::{Failure, FailureKind};
use cairn_client::file;
use cairn_client::nodes::Channel;
use cairn_client::session::{Session, ledger_client};
use cairn_ledger::verify::equivocation::{self, Proven};
use cairn_proto::v1;
use tonic::Status;

/// The most pages that are read of one node, each with up to 100 records. One record is proof enough.
const MAX_PAGES: usize = 10;

/// What nodes know of equivocations.
#[derive(Debug, Default)]
pub struct Listed {
    /// Verified proofs.
    pub proven: Vec<Proven>,
    /// Their records, which a file contains.
    pub records: Vec<v1::Equivocation>,
    /// Why other records of the node prove nothing.
    pub skipped: Vec<String>,
}

/// Fetches and verifies the records of two nodes, because one could hide those against its own institution.
pub async fn list(session: &Session) -> Result<Listed, Failure> {
    let mut listed = Listed::default();
    let lists = session
        .ask_several("requesting evidence of equivocation", records)
        .await?;
    let first_len = lists.first().map_or(0, Vec::len);
    for (at, record) in lists.into_iter().flatten().enumerate() {
        if listed.records.contains(&record) {
            continue;
        }
        match session.equivocation(&record).await {
            Ok(proven) => {
                listed.proven.push(proven);
                listed.records.push(record);
            }
            Err(failure) if failure.kind() != FailureKind::InvalidProof => {
                return Err(failure);
            }
            Err(failure) if at < first_len => listed.skipped.push(failure.to_string()),
            // The reason would name the node in use, which has not sent this record.
            Err(_) => {}
        }
    }
    Ok(listed)
}

async fn records(channel: Channel) -> Result<Vec<v1::Equivocation>, Status> {
    let (mut client, mut records) = (ledger_client(channel), Vec::new());
    let mut request = v1::ListEquivocationsRequest::default();
    for _ in 0..MAX_PAGES {
        let page = client
            .list_equivocations(request.clone())
            .await?
            .into_inner();
        records.extend(page.equivocations);
        if page.next_page_token.is_empty() || page.next_page_token == request.page_token {
            break;
        }
        request.page_token = page.next_page_token;
    }
    Ok(records)
}

/// Writes verified records, with the membership changes that prove whose keys they are.
#[expect(
    clippy::disallowed_methods,
    reason = "a result, which does not depend on the old content"
)]
pub fn write(
    session: &Session,
    path: &Path,
    records: Vec<v1::Equivocation>,
) -> Result<(), Failure> {
    let bytes = equivocation::write_file(&v1::EquivocationFile {
        genesis: session.chain.bytes.clone(),
        equivocations: records,
        epoch_changes: session.epoch_changes(),
    });
    file::write(path, &bytes)
}
