//! Drafts: entries that several parties sign, one after another, before submission.
//!
//! A draft is one file, and contains no secret keys. All signatures cover the same envelope, so nobody can change
//! what others signed. The rules determine who has to sign.
//!
//! If a draft contains restricted values of a register, only the file's owner can read the file.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use cairn_ledger::apps::kv::{self, recorded};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::{admission, transaction};
use cairn_ledger::encoding::{canonical, file as text_form};
use cairn_ledger::entry::{self, Signer, draft_lifetime, draft_mark};
use cairn_ledger::governance::epochs::RestartBase;
use cairn_ledger::hash::Hash;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;

use crate::cause::Cause;
use crate::failure::Failure;
use crate::session::Session;
use crate::sign::{check_format, new_draft, sign_draft};
use crate::submit::entry_id;
use crate::text::fingerprint;
use crate::{file, form, private_file, system};

/// What to do about a draft that cannot be read, in Chinese.
const DAMAGED: &str = "这份草稿已损坏，或在签名后被改动过。请向起草单位重新索取。";

/// Creates a draft and signs it as its author. The draft expires after 12 hours. In a ledger with the default limits,
/// a draft that changes members, authors, mandates or the edition expires after four days.
pub fn compose(
    session: &Session,
    kind: v1::EntryKind,
    visibility: v1::Visibility,
    body: Bytes,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let draft = prepare(&session.chain, kind, visibility, body);
    sign_draft(&session.chain, draft, author, &[])
}

/// What [`compose`] would sign.
pub fn prepare(
    chain: &Chain,
    kind: v1::EntryKind,
    visibility: v1::Visibility,
    body: Bytes,
) -> entry::Draft {
    entry::Draft {
        visibility,
        nonce: draft_mark::nonce(kind, None, system::random()),
        not_after_ms: system::now_ms().saturating_add(draft_lifetime::of(chain, kind)),
        ..new_draft(chain, kind, body)
    }
}

/// Notes the ledger's present size in a prepared draft. Nodes then need no clock to tell which changes came later.
pub async fn mark(session: &Session, draft: entry::Draft) -> Result<entry::Draft, Failure> {
    if draft_mark::outdated_by(draft.kind).is_empty() {
        return Ok(draft);
    }
    // With a stale size, nodes refuse more, and never less.
    let checkpoint = session.at_any_age().checkpoint_without_going_back().await?;
    let tree_size = Some(checkpoint.header().tree_size);
    Ok(entry::Draft {
        nonce: draft_mark::nonce(draft.kind, tree_size, system::random()),
        ..draft
    })
}

/// Fails if the draft is for another ledger.
pub fn expect_ledger(chain_id: &Hash, entry: &v1::SignedEntry) -> Result<(), Failure> {
    let meant = hex::encode(&envelope(entry)?.chain_id);
    if meant != chain_id.to_string() {
        return Err(Failure::failed(format!(
            "this draft is for the ledger {meant}, but you trust {chain_id}; nothing was signed"
        ))
        .in_chinese("这份草稿属于另一个账本，没有签名。请与起草单位核对账本编号。"));
    }
    Ok(())
}

/// Adds an approval to a draft, if it is for this ledger and not signed with this key yet.
pub fn sign(chain_id: &Hash, entry: &mut v1::SignedEntry, key: &dyn Signer) -> Result<(), Failure> {
    expect_ledger(chain_id, entry)?;
    check_format(envelope(entry)?.kind(), &entry.body)?;
    let public_key = key.public_key();
    let mut signed = entry.signatures.iter();
    if !signed.any(|s| s.public_key == public_key[..]) {
        let purpose = v1::SignaturePurpose::Approval;
        let signature = entry::sign_by(key, chain_id, purpose, &entry.envelope)?;
        entry.signatures.push(signature);
    }
    entry.signatures.sort_by_key(signer_of);
    Ok(())
}

/// What tells the signatures of an entry apart, and gives their order.
fn signer_of(signature: &v1::Signature) -> (Bytes, i32) {
    (signature.public_key.clone(), signature.purpose)
}

/// Writes a draft to a file, overwriting the content. If others may also sign the file, use [`merge`].
#[expect(
    clippy::disallowed_methods,
    reason = "its callers say why they need no lock"
)]
pub fn write(path: &Path, entry: &v1::SignedEntry) -> Result<(), Failure> {
    let bytes = entry::write_draft(entry);
    match private_target(path, entry) {
        None => file::write(path, &bytes),
        Some(target) => private_file::write(&target, |out| out.write_all(&bytes))
            .map_err(|error| file::failed("write", path, &error)),
    }
}

/// Replaces the content of a locked file by a draft, followed by `attachment`.
fn update(
    locked: &file::Locked,
    entry: &v1::SignedEntry,
    attachment: &[u8],
) -> Result<(), Failure> {
    let bytes = [&entry::write_draft(entry)[..], attachment].concat();
    match private_target(locked.path(), entry) {
        None => file::update(locked, &bytes),
        Some(target) => private_file::update(&locked.beside(&target), |out| out.write_all(&bytes))
            .map_err(|error| file::failed("write", locked.path(), &error)),
    }
}

/// The file to which `path` leads, if it has to be private because the draft has restricted values.
fn private_target(path: &Path, entry: &v1::SignedEntry) -> Option<PathBuf> {
    let envelope: v1::Envelope = canonical::decode(&entry.envelope).ok()?;
    let is_restricted = recorded::is_register_write(envelope.kind())
        && envelope.visibility() != v1::Visibility::Public;
    (is_restricted && !file::is_stream(path))
        .then(|| path.canonicalize().unwrap_or_else(|_| path.to_owned()))
}

/// Writes a draft to a file, and keeps the signatures that others have added to the file since it was read. Returns
/// the draft with all signatures. Fails if the file now contains a different draft.
pub fn merge(path: &Path, mut entry: v1::SignedEntry) -> Result<v1::SignedEntry, Failure> {
    let locked = file::lock(path)?;
    // A file that cannot be read may have signatures; a damaged one has none to keep.
    let bytes = path
        .is_file()
        .then(|| file::read(path, file::FileKind::Entry))
        .transpose()?;
    if let Some(Ok(found)) = bytes.as_ref().map(|bytes| decode(path, bytes)) {
        if found.envelope != entry.envelope {
            return Err(Failure::failed(format!(
                "{} was replaced by another draft, and is left as it is; read it again before you \
                 sign it",
                path.display()
            ))
            .in_chinese("这个文件已被换成另一份草稿。请重新阅读后再签名。"));
        }
        entry.signatures.extend(found.signatures);
        entry.signatures.sort_by_key(signer_of);
        entry.signatures.dedup_by_key(|found| signer_of(found));
    }
    let base =
        bytes.and_then(|bytes| text_form::read::<v1::EpochChange>(RestartBase::LABEL, &bytes).ok());
    let base = base.map(|base| text_form::write(RestartBase::LABEL, &base));
    update(&locked, &entry, &base.unwrap_or_default())?;
    Ok(entry)
}

/// Writes a new draft. Replaces an existing file only if that file is empty, or a draft that only the author has signed.
pub fn write_new(path: &Path, entry: &v1::SignedEntry) -> Result<(), Failure> {
    let locked = file::lock(path)?;
    let theirs = match file::FileKind::Entry.read(path) {
        Ok(bytes) => {
            !bytes.is_empty()
                && !entry::read_draft(&bytes).is_ok_and(|draft| draft.signatures.len() < 2)
        }
        Err(error) => error.kind() == std::io::ErrorKind::FileTooLarge,
    };
    if theirs {
        return Err(Failure::failed(format!(
            "{} exists, and is not a draft or others have signed it; choose another file",
            path.display()
        ))
        .in_chinese("这个文件已经存在，不能覆盖。请另选一个文件。"));
    }
    update(&locked, entry, &[])
}

/// Reads a draft, and verifies that the signatures cover all of it. Does not check whether the rules would accept it.
pub fn read(path: &Path) -> Result<v1::SignedEntry, Failure> {
    decode(path, &file::read(path, file::FileKind::Entry)?)
}

fn decode(path: &Path, bytes: &[u8]) -> Result<v1::SignedEntry, Failure> {
    let name = path.display();
    let entry = entry::read_draft(bytes).map_err(|error| {
        Failure::failed(format!("{name} is not a draft: {error}")).in_chinese(DAMAGED)
    })?;
    let meant = Hash::from_slice(&envelope(&entry)?.chain_id).unwrap_or_default();
    admission::verify_signatures(&meant, &entry.envelope, &entry.signatures).map_err(|error| {
        Failure::failed(format!(
            "{name} was changed after it was signed: {error}; ask the author to send the draft again"
        ))
        .in_chinese(DAMAGED)
    })?;
    Ok(entry)
}

/// The draft's fingerprint: the first three groups of the entry id. Two people compare the fingerprint over another
/// channel to confirm that they have the same draft. The author's signature prevents others from creating a draft
/// with the same fingerprint.
pub fn digits(entry: &v1::SignedEntry) -> String {
    let id = fingerprint(&entry_id(entry));
    id.split(' ').take(3).collect::<Vec<_>>().join(" ")
}

/// Decodes a draft's envelope, and checks that it commits to the draft's body. Each value of a transaction must be the
/// one that its write describes, so that a signer reads the names and versions that the signature covers.
pub fn envelope(entry: &v1::SignedEntry) -> Result<v1::Envelope, Failure> {
    let envelope: v1::Envelope = canonical::decode(&entry.envelope).map_err(|error| {
        Failure::failed(format!("the draft's envelope: {error}")).in_chinese(DAMAGED)
    })?;
    if envelope.body_hash != cairn_ledger::hash::plain(&entry.body).0[..] {
        let message = "the draft's body is not the one that was signed";
        return Err(Failure::failed(message.to_owned()).in_chinese(DAMAGED));
    }
    let invalid = |problem: String| {
        Failure::failed(format!(
            "the draft's values are invalid: {problem}; ask the author to send the draft again"
        ))
        .in_chinese(DAMAGED)
    };
    transaction::check(&envelope, &entry.body, &entry.values)
        .map_err(|error| invalid(error.to_string()))?;
    if envelope.kind() == v1::EntryKind::Transaction {
        kv::check_values(&entry.body, &entry.values)
            .map_err(|rejection| invalid(rejection.detail))?;
    }
    Ok(envelope)
}

/// Decodes the body of a draft, which must be of this kind and match the signed hash.
pub fn body_of<M: Message + Default + Described>(
    entry: &v1::SignedEntry,
    kind: v1::EntryKind,
) -> Result<M, Failure> {
    let found = envelope(entry)?.kind();
    if found != kind {
        let (found, wanted) = (form::kind_word(found), form::kind_word(kind));
        let message = format!("this draft is of the kind {found}, not {wanted}");
        return Err(Failure::failed(message)
            .in_chinese("这份草稿属于另一个步骤。")
            .because(Cause::OtherKind));
    }
    canonical::decode(&entry.body)
        .map_err(|error| Failure::failed(format!("the draft's body: {error}")).in_chinese(DAMAGED))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ed25519_dalek::SigningKey;

    use super::*;

    /// A co-signer's key.
    fn office_of(n: u8) -> SigningKey {
        SigningKey::from_bytes(&[n; 32])
    }

    fn draft(kind: v1::EntryKind, signers: &[u8]) -> v1::SignedEntry {
        let body = canonical::encode(&v1::LotteryVoid {
            attempt: 1,
            ..Default::default()
        });
        let mut envelope = v1::Envelope {
            body_hash: cairn_ledger::hash::plain(&body).to_bytes(),
            ..v1::Envelope::default()
        };
        envelope.set_kind(kind);
        let sign = |id: &u8| v1::Signature {
            public_key: office_of(*id).verifying_key().to_bytes().to_vec().into(),
            ..v1::Signature::default()
        };
        v1::SignedEntry {
            envelope: canonical::encode(&envelope),
            body,
            signatures: signers.iter().map(sign).collect(),
            values: Vec::new(),
        }
    }

    #[test]
    fn a_draft_of_another_kind_or_with_another_body_is_not_read() {
        let kind = v1::EntryKind::LotteryVoid;
        let mut entry = draft(kind, &[1]);
        let body: v1::LotteryVoid = body_of(&entry, kind).unwrap();
        assert_eq!(body.attempt, 1);
        let other = draft(v1::EntryKind::Objection, &[1]);
        let other = body_of::<v1::LotteryVoid>(&other, kind).unwrap_err();
        assert!(other.to_string().contains("kind objection"), "{other}");
        entry.body = Bytes::from_static(b"\x10\x02");
        let edited = body_of::<v1::LotteryVoid>(&entry, kind).unwrap_err();
        assert!(edited.to_string().contains("not the one"), "{edited}");
    }

    #[test]
    fn a_drafts_file_is_read_back_and_an_edited_one_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.draft");
        let made = entry::Draft {
            kind: v1::EntryKind::LotteryVoid,
            visibility: v1::Visibility::Public,
            subject: Bytes::new(),
            nonce: [1; 16],
            not_after_ms: 1,
            body: draft(v1::EntryKind::LotteryVoid, &[]).body,
            values: Vec::new(),
        };
        let chain_id = Hash([5; 32]);
        let mut entry = entry::compose(&chain_id, made, &office_of(1), &[]);
        write_new(&path, &entry).unwrap();
        write_new(&path, &entry).unwrap();
        assert_eq!(read(&path).unwrap(), entry);
        let elsewhere = sign(&Hash([6; 32]), &mut entry, &office_of(2)).unwrap_err();
        assert!(
            elsewhere.to_string().contains("nothing was signed"),
            "{elsewhere}"
        );
        sign(&chain_id, &mut entry, &office_of(2)).unwrap();
        write(&path, &entry).unwrap();
        let lost = write_new(&path, &entry).unwrap_err();
        assert!(lost.to_string().contains("others have signed"), "{lost}");
        let mut forged = entry.clone();
        forged.signatures[0].signature = vec![0; 64].into();
        write(&path, &forged).unwrap();
        let edited = read(&path).unwrap_err().to_string();
        assert!(
            edited.contains("ask the author to send the draft again"),
            "{edited}"
        );
        write(&path, &entry).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        for edited in [&text[..text.len() / 2], &text.replacen('A', "B", 1)] {
            std::fs::write(&path, edited).unwrap();
            assert!(read(&path).is_err());
        }
    }
}
