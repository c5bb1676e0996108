//! The version of the ledger's rules, and the change to the next one.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::governance::upgrade;
use cairn_proto::v1;

/// The rules as of a certified block.
#[derive(Debug, Clone, Copy)]
pub struct Rules {
    /// The block's height.
    pub height: u64,
    /// The version in force.
    pub version: u32,
    /// The next version, if it is agreed.
    pub next: Option<v1::RulesChange>,
}

/// The rules as of the newest certificate.
pub async fn in_force(session: &Session) -> Result<Rules, Failure> {
    let (newest, checkpoint) = session
        .proven_message::<v1::RulesChange>(upgrade::NAMESPACE, &[])
        .await?;
    let header = checkpoint.header();
    Ok(Rules {
        height: header.height,
        version: header.rules_version,
        next: newest.filter(|change| change.from_height > header.height),
    })
}

impl Rules {
    /// The change to the next version. Fails if this program does not know that one, because nodes
    /// would stop.
    pub fn change(&self, from_height: u64) -> Result<v1::RulesChange, Failure> {
        let rules_version = self.version + 1;
        // An agreed change can be postponed even by a program that does not know the new rules.
        if rules_version > NEWEST_RULES && self.next.is_none() {
            return Err(Failure::failed(format!(
                "the ledger uses edition {}, the newest that this binary supports; to propose a newer \
                 edition, install a newer version of Cairn",
                self.version
            )));
        }
        Ok(v1::RulesChange {
            rules_version,
            from_height,
        })
    }
}
