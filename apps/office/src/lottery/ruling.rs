//! Two institutions decide about an objection: the notary drafts the ruling, and the registrar or
//! the institute signs it with its own key.
//!
//! The second institution states its own decision, and a draft with another one is not signed.

use std::path::{Path, PathBuf};

use cairn_admin::entries;
use cairn_audit::lottery::state::Proven;
use cairn_client::evidence::{self, document_hash};
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::{drafts, single};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, RulingDecision};

use super::objections::{Objection, read, wait_for};
use super::step::Recorded;

/// A ruling to draft.
#[derive(Debug)]
pub struct Ruling {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The objection's id.
    pub objection: Hash,
    /// The decision.
    pub decision: RulingDecision,
    /// The document with the reasons; only its hash is recorded.
    pub document: PathBuf,
}

/// A ruling that was drafted.
#[derive(Debug)]
pub struct Drafted {
    /// The lottery.
    pub lottery: Proven,
    /// The objection, before the ruling.
    pub objection: Objection,
    /// BLAKE3 hash of the document.
    pub document_hash: Hash,
}

/// Writes the draft of a ruling, signed by the notary, to the file `out`.
pub async fn propose(
    session: &Session,
    notary: &dyn Signer,
    what: &Ruling,
    out: &Path,
) -> Result<Drafted, Failure> {
    let lottery = Proven::read(session, &what.lottery_id).await?;
    let state = read(session, &what.objection).await?.unwrap_or_default();
    let document_hash = document_hash(&what.document)?;
    let body = canonical::encode(&v1::Ruling {
        lottery_id: what.lottery_id.to_bytes(),
        attempt: lottery.state.attempt,
        objection: what.objection.to_bytes(),
        decision: what.decision.into(),
        document_hash: document_hash.to_bytes(),
    });
    let draft = entries::propose(session, EntryKind::Ruling, body, notary).await?;
    evidence::before_hash(session, &draft, &document_hash, notary).await?;
    drafts::write_new(out, &draft)?;
    Ok(Drafted {
        lottery,
        objection: Objection {
            id: what.objection,
            state,
        },
        document_hash,
    })
}

/// The notary's draft, in which the second institution found its own decision.
#[derive(Debug)]
pub struct Agreed {
    entry: v1::SignedEntry,
    /// The ruling.
    pub ruling: v1::Ruling,
}

/// Reads the notary's draft. Fails if it contains another decision, or is about another objection.
pub fn read_agreed(
    draft: &Path,
    objection: &Hash,
    decision: RulingDecision,
) -> Result<Agreed, Failure> {
    let entry = drafts::read(draft)?;
    let ruling: v1::Ruling = drafts::body_of(&entry, EntryKind::Ruling)?;
    if !is_agreed(&ruling, objection, decision) {
        let decided = match ruling.decision() {
            RulingDecision::Upheld => "upheld",
            RulingDecision::Dismissed => "dismissed",
            RulingDecision::Unspecified => "not decided",
        };
        return Err(Failure::failed(format!(
            "the draft says that objection {} is {decided}, which is not your decision; it was not \
             signed",
            hex::encode(&ruling.objection),
        )));
    }
    Ok(Agreed { entry, ruling })
}

fn is_agreed(ruling: &v1::Ruling, objection: &Hash, decision: RulingDecision) -> bool {
    ruling.objection == objection.0[..] && ruling.decision() == decision
}

/// A ruling that counts.
#[derive(Debug)]
pub struct Ruled {
    /// The entry, and the lottery afterwards.
    pub recorded: Recorded,
    /// The objection, with the ruling.
    pub objection: Objection,
}

/// Signs the notary's ruling as the second institution, and submits it.
pub async fn countersign(
    session: &Session,
    agreed: Agreed,
    second: &dyn Signer,
) -> Result<Ruled, Failure> {
    let Agreed { mut entry, ruling } = agreed;
    let id = Hash::from_slice(&ruling.objection).unwrap_or_default();
    let lottery_id = Hash::from_slice(&ruling.lottery_id).unwrap_or_default();
    drafts::sign(&session.chain.id, &mut entry, second)?;
    let entry = single::look_up(session, entry).await?;
    let status = single::record(session, &entry).await?;
    let ruled = |state: &v1::ObjectionState| state.decision() != RulingDecision::Unspecified;
    let state = wait_for(session, &id, "the ruling", ruled).await?;
    let lottery = Proven::read(session, &lottery_id).await?;
    Ok(Ruled {
        recorded: Recorded { lottery, status },
        objection: Objection { id, state },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_office_signs_only_what_it_decided_itself() {
        let ruling = v1::Ruling {
            objection: vec![1; 32].into(),
            decision: RulingDecision::Upheld.into(),
            ..Default::default()
        };
        let agreed = |objection: u8, decision| is_agreed(&ruling, &Hash([objection; 32]), decision);
        assert!(agreed(1, RulingDecision::Upheld));
        assert!(!agreed(1, RulingDecision::Dismissed));
        assert!(!agreed(2, RulingDecision::Upheld));
    }
}
