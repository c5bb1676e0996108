//! Proofs of equivocation: of members that cosigned two headers for one height.
//!
//! Only verified proofs are returned. A file with them can be verified offline with the chain id
//! alone (`cairn_ledger::equivocation`).

use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::session::{Session, ledger_client};
use cairn_ledger::equivocation::{self, Proven};
use cairn_proto::v1;

/// What a node knows of equivocations.
#[derive(Debug, Default)]
pub struct Listed {
    /// Verified proofs.
    pub proven: Vec<Proven>,
    /// Their records, which a file contains.
    pub records: Vec<v1::Equivocation>,
    /// Why other records of the node prove nothing.
    pub skipped: Vec<String>,
}

/// Fetches and verifies all records of the node.
pub async fn list(session: &Session) -> Result<Listed, Failure> {
    let mut listed = Listed::default();
    let mut page_token = String::new();
    loop {
        let request = v1::ListEquivocationsRequest {
            page_size: 0,
            page_token: page_token.clone(),
        };
        let answer = session.retry("asking for evidence", async |channel| {
            let mut client = ledger_client(channel);
            client.list_equivocations(request.clone()).await
        });
        let page = answer.await?.into_inner();
        for record in page.equivocations {
            match session.equivocation(&record).await {
                Ok(proven) => {
                    listed.proven.push(proven);
                    listed.records.push(record);
                }
                Err(Failure::InvalidProof(why)) => listed.skipped.push(why),
                Err(failure) => return Err(failure),
            }
        }
        if page.next_page_token.is_empty() || page.next_page_token == page_token {
            return Ok(listed);
        }
        page_token = page.next_page_token;
    }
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
