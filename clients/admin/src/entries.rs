//! Entries of any kind: a form becomes a draft, which all required parties sign.
//!
//! A draft is one file. Keys stay on their own machines, and signing needs no node. The rules decide
//! who has to sign.

use std::path::Path;

use bytes::Bytes;
use cairn_client::authors::{self, AuthorNames};
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, is_checked};
use cairn_client::{clock, drafts, file, form, sign, single};
use cairn_ledger::apps::kv::{Put, name_hash};
use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::canonical;
use cairn_ledger::encoding::file::FileError;
use cairn_ledger::engine::kinds::{self, Kind};
use cairn_ledger::entry::{self, Signer};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::members::review;
use crate::{approvals, approver, register_review};

/// Writes an empty form. An existing file is never replaced, because somebody may have filled it in.
pub fn write_form(kind: &Kind, out: &Path) -> Result<(), Failure> {
    file::create(out, form::blank(kind).as_bytes())
        .map_err(|error| Failure::failed(format!("cannot write {}: {error}", out.display())))
}

/// Reads a filled form: the kind of the entry, and its body.
pub fn read_form(path: &Path) -> Result<(&'static Kind, Bytes), Failure> {
    let name = path.display();
    form::read(&file::read_toml(path)?).map_err(|error| Failure::failed(format!("{name}: {error}")))
}

/// Fills in what a form for a value may leave out, because it follows from its author: the hash of the name, and the
/// salt and padding of a restricted value.
pub async fn complete_form(
    session: &Session,
    kind: v1::EntryKind,
    visibility: v1::Visibility,
    body: Bytes,
    key: &dyn Signer,
) -> Result<Bytes, Failure> {
    single::refuse_guessable(kind, visibility, &body)?;
    if kind == v1::EntryKind::NamedValue
        && let Ok(mut value) = canonical::decode::<v1::NamedValue>(&body)
        && value.name_hash.is_empty()
        && let Some(author) = authors::of_key(session, &key.public_key()).await?
    {
        if !value.salt.is_empty() || !value.padding.is_empty() {
            value.name_hash = name_hash(&author.id, &value.name).to_bytes();
            return Ok(canonical::encode(&value));
        }
        let put = Put {
            name: value.name,
            value: value.value,
            is_public: visibility == v1::Visibility::Public,
            if_version: None,
        };
        return Ok(put
            .draft(&session.chain.id, &author.id, key, value.version)?
            .body);
    }
    Ok(body)
}

/// The ids of the authors that a draft's body names, each with the name of its field.
pub fn mentioned(entry: &v1::SignedEntry) -> Result<Vec<(&'static str, Bytes)>, Failure> {
    let kind = kinds::of(drafts::envelope(entry)?.kind());
    let found = kind.map(|kind| cairn_client::json::mentions::authors(kind, &entry.body));
    Ok(found.unwrap_or_default())
}

/// The proven names of those who signed a draft and of the authors that it names, also if they were
/// registered after the genesis.
pub async fn names(session: &Session, entry: &v1::SignedEntry) -> Result<AuthorNames, Failure> {
    let signers = entry.signatures.iter().map(|one| one.public_key.clone());
    let mentioned = mentioned(entry)?.into_iter().map(|(_, id)| id);
    let keys: Vec<Bytes> = signers.chain(mentioned).collect();
    AuthorNames::of(&session.chain, &authors::receipts(session, keys).await?)
}

/// Whose approval an entry still lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Approvals {
    /// These, according to a node.
    Missing(Vec<String>),
    /// Nodes do not check entries of this kind before they are submitted.
    Unchecked,
}

/// A draft that was written.
#[derive(Debug)]
pub struct Written {
    /// Whose approval it lacks.
    pub approvals: Approvals,
    /// The entry that the file contained before, if it says the same and was submitted. The new draft
    /// would be recorded as a second entry.
    pub submitted_before: Option<v1::EntryStatus>,
}

/// Signs a new draft as its author. Its body has the visibility of its kind.
pub async fn propose(
    session: &Session,
    kind: v1::EntryKind,
    body: Bytes,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    compose(session, kind, kinds::default_visibility(kind), body, author).await
}

/// Like [`propose`], with a visibility that the user chose.
pub async fn compose(
    session: &Session,
    kind: v1::EntryKind,
    visibility: v1::Visibility,
    body: Bytes,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    sign_as_author(
        session,
        drafts::prepare(&session.chain, kind, visibility, body),
        author,
    )
    .await
}

/// Like [`compose`], without a node. Only the format of the body is checked.
pub fn compose_offline(
    chain: &Chain,
    kind: v1::EntryKind,
    visibility: v1::Visibility,
    body: Bytes,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    clock::now_after(chain.genesis.created_at_ms, "the genesis")?;
    let draft = drafts::prepare(chain, kind, visibility, body);
    sign::sign_draft(chain, draft, author, &[])
}

/// Like [`compose`], for a prepared entry, which may have values.
pub async fn sign_as_author(
    session: &Session,
    draft: entry::Draft,
    author: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let draft = drafts::mark(session, draft).await?;
    let entry = sign::sign_draft(&session.chain, draft, author, &[])?;
    clock::check(session, drafts::envelope(&entry)?.not_after_ms).await?;
    review::check_addresses(session, &entry).await?;
    approver::check_edition(session, &entry).await?;
    Ok(entry)
}

/// Asks a node whose approval an entry lacks. Fails if the rules would reject it for another reason.
pub async fn approvals(session: &Session, entry: &v1::SignedEntry) -> Result<Approvals, Failure> {
    match is_checked(entry) {
        true => Ok(Approvals::Missing(
            register_review::check(session, entry).await?,
        )),
        false => Ok(Approvals::Unchecked),
    }
}

/// Writes a new draft for the others who have to sign. Fails if the rules would reject it for another
/// reason than missing approvals.
pub async fn write_draft(
    session: &Session,
    entry: &v1::SignedEntry,
    out: &Path,
) -> Result<Written, Failure> {
    let approvals = approvals(session, entry).await?;
    let submitted_before = submitted_before(session, entry, out).await?;
    drafts::write_new(out, entry)?;
    Ok(Written {
        approvals,
        submitted_before,
    })
}

/// What became of the draft in the file `out`, if it says the same as `entry` and was submitted.
async fn submitted_before(
    session: &Session,
    entry: &v1::SignedEntry,
    out: &Path,
) -> Result<Option<v1::EntryStatus>, Failure> {
    use v1::EntryState::{Certified, Committed, Pending};
    let Some(before) = out.exists().then(|| drafts::read(out).ok()).flatten() else {
        return Ok(None);
    };
    let content = |entry: &v1::SignedEntry| {
        let v1::Envelope {
            chain_id,
            kind,
            author,
            visibility,
            body_hash,
            ..
        } = drafts::envelope(entry)?;
        Ok::<_, Failure>((chain_id, kind, author, visibility, body_hash))
    };
    if content(&before)? != content(entry)? {
        return Ok(None);
    }
    let status = session.entry_status(&entry_id(&before)).await?;
    let submitted = matches!(status.state(), Pending | Committed | Certified);
    Ok(submitted.then_some(status))
}

/// Adds an approval to a draft in a file, unless the rules would reject it. Approvals that others have added there
/// meanwhile stay.
pub async fn approve(
    session: Option<&Session>,
    chain_id: &Hash,
    path: &Path,
    entry: v1::SignedEntry,
    key: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    drafts::merge(path, approvals::add(session, chain_id, entry, key).await?)
}

/// Reads a signed entry: a draft, or the canonical bytes of a `SignedEntry`.
pub fn read_signed(path: &Path) -> Result<v1::SignedEntry, Failure> {
    let name = path.display();
    let bytes = file::read(path, file::FileKind::Entry)?;
    let read = match entry::read_draft(&bytes) {
        Err(FileError::Other(_)) => canonical::decode(&bytes).map_err(FileError::from),
        read => read,
    };
    let is_form = std::str::from_utf8(&bytes).is_ok_and(|text| form::read(text).is_ok());
    let entry = read.map_err(|error| match is_form {
        true => {
            let message = format!("{name} is a form, not a draft; create and sign a draft first");
            Failure::failed(message).because(Cause::Form(path.to_owned()))
        }
        false => Failure::failed(format!("{name} is not a signed entry: {error}")),
    })?;
    drafts::envelope(&entry)
        .map_err(|failure| failure.map(|message| format!("{name}: {message}")))?;
    Ok(entry)
}

/// Fails if the rules would reject a transaction that was not submitted yet. A leader does not check the versions of a
/// transaction, so the ledger would record the rejection, with its values.
pub async fn check_transaction(session: &Session, entry: &v1::SignedEntry) -> Result<(), Failure> {
    if drafts::envelope(entry)?.kind() == v1::EntryKind::Transaction
        && !single::look_up(session, entry.clone()).await?.known
    {
        register_review::check(session, entry).await?;
    }
    Ok(())
}
