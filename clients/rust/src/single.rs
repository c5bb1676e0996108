//! Submits a single entry, safely even if the application is interrupted and run again.
//!
//! An application that runs again soon signs the same entry (`cairn_ledger::entry::again`). The ledger records that
//! entry only once, and the second run finds the result of the first. This works for at least five minutes, or for a
//! quarter of the longest lifetime that the genesis allows, if that is shorter. For retries after a longer time, use
//! `keyed`.

use bytes::Bytes;
use cairn_json::{lottery_rules, read, words};
use cairn_ledger::apps::kv::guessable;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::engine::kinds::chosen_visibility;
use cairn_ledger::entry::{Draft, Signer, again};
use cairn_proto::v1::{self, EntryKind, EntryState, WaitFor};
use serde_json::{Map, Value};

use crate::failure::Failure;
use crate::session::Session;
use crate::submit::entry_id;
use crate::{clock, erasure, sign};

/// The most equal entries that are looked for. A node could call each of them rejected.
const MAX_ATTEMPTS: u32 = 1_000;

/// A signed entry, and what a node knows about the entry.
#[derive(Debug)]
pub struct PreparedEntry {
    /// The entry.
    pub entry: v1::SignedEntry,
    /// Whether the entry was submitted before and not rejected. Such an entry needs no dry run, which would only find
    /// a conflict with the entry's own effects.
    pub known: bool,
}

/// Signs an entry, or finds an equal entry that was submitted a short time ago. The draft's nonce does not matter.
///
/// The function ignores an equal entry below the leaf `since`, because something changed after that entry, and the
/// caller wants to undo the change. Pass 0 if that cannot happen.
pub async fn sign(
    session: &Session,
    draft: Draft,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
    since: u64,
) -> Result<PreparedEntry, Failure> {
    // The first run may have been before the expiry was rounded to the next step.
    let [earlier, newest_end] = again::ends(draft.not_after_ms, again::lifetime_ms(&session.chain));
    clock::check(session, newest_end).await?;
    let compose = |not_after_ms: u64, attempt: u32| {
        let draft = Draft {
            nonce: again::nonce(&draft, author, attempt),
            not_after_ms,
            ..draft.clone()
        };
        sign::sign_draft(&session.chain, draft, author, approvers)
    };
    let found = first_live_attempt(session, since, |attempt| compose(earlier, attempt)).await?;
    match found.known {
        true => Ok(found),
        false => first_live_attempt(session, since, |attempt| compose(newest_end, attempt)).await,
    }
}

/// The first of these entries that was neither rejected nor recorded below the leaf `since`: what they
/// say can only be said again by another entry.
async fn first_live_attempt(
    session: &Session,
    since: u64,
    entry: impl Fn(u32) -> Result<v1::SignedEntry, Failure>,
) -> Result<PreparedEntry, Failure> {
    for attempt in 0..MAX_ATTEMPTS {
        let entry = entry(attempt)?;
        let status = session.entry_status(&entry_id(&entry)).await?;
        let is_dead = match status.state() {
            EntryState::Rejected => true,
            EntryState::Committed | EntryState::Certified => status.leaf_index < since,
            _ => false,
        };
        if !is_dead {
            let known = is_known(status.state());
            return Ok(PreparedEntry { entry, known });
        }
    }
    let node = session.node();
    let message = format!(
        "{node} reports that this entry was submitted {MAX_ATTEMPTS} times in the last minutes"
    );
    Err(Failure::unknown(message))
}

/// Records an entry, specified by the name of the kind and by the fields that `cairn entry new` lists. The kind
/// determines the visibility of the body. Calling this function again soon does not record a second entry.
pub async fn record_fields(
    session: &Session,
    kind: &str,
    fields: Map<String, Value>,
    author: &dyn Signer,
) -> Result<v1::EntryStatus, Failure> {
    let draft = draft_of(session, kind, fields, None).await?;
    record(session, &sign(session, draft, author, &[], 0).await?).await
}

/// Prepares an entry from the name of the kind and the fields. For a lottery's rules, the fields may also be the keys
/// of a rules file, with the same defaults. Without `public`, the kind determines who may read the body.
pub async fn draft_of(
    session: &Session,
    kind: &str,
    fields: Map<String, Value>,
    public: Option<bool>,
) -> Result<Draft, Failure> {
    let options = FormOptions {
        public,
        erase_in_use: false,
    };
    draft_with(session, kind, fields, options).await
}

/// The options of [`draft_with`].
#[derive(Debug, Clone, Copy, Default)]
pub struct FormOptions {
    /// Whether everybody may read the body. By default, the kind determines that.
    pub public: Option<bool>,
    /// Lets the erasure of a whole kind cover latest values, undecided appeals, and the lists of orders in force.
    pub erase_in_use: bool,
}

/// Like [`draft_of`], with options.
pub async fn draft_with(
    session: &Session,
    kind: &str,
    fields: Map<String, Value>,
    options: FormOptions,
) -> Result<Draft, Failure> {
    let kind = words::parse_form_kind(kind).map_err(Failure::usage)?;
    let genesis = &session.chain.genesis;
    let body = match kind.kind {
        EntryKind::LotteryOpen => {
            let edition = match genesis.rules_version {
                NEWEST_RULES => NEWEST_RULES,
                _ => {
                    session
                        .at_any_age()
                        .checkpoint()
                        .await?
                        .header()
                        .rules_version
                }
            };
            lottery_rules::body(kind, &genesis.beacons, edition, fields)
        }
        _ => read::body(kind, fields),
    };
    let body = Bytes::from(body.map_err(Failure::usage)?);
    let visibility = chosen_visibility(kind.kind, options.public);
    refuse_guessable(kind.kind, visibility, &body)?;
    if !options.erase_in_use {
        Box::pin(erasure::refuse_in_use(session, kind.kind, &body)).await?;
    }
    Ok(Draft {
        visibility,
        ..sign::new_draft(&session.chain, kind.kind, body)
    })
}

/// Fails if a form creates a restricted name that contains personal data. Only a put can allow that.
pub fn refuse_guessable(
    kind: EntryKind,
    visibility: v1::Visibility,
    body: &Bytes,
) -> Result<(), Failure> {
    guessable::check_body(kind, visibility, body).map_err(|message| {
        Failure::refused(guessable::NAME_GUESSABLE, message)
            .in_chinese("名称中含有身份证号、手机号或电子邮箱。即使清除之后，任何人仍可验证对名称的猜测。请用案件编号作名称。")
    })
}

/// Finds out whether a signed entry, such as a draft from a file, was submitted before.
pub async fn look_up(session: &Session, entry: v1::SignedEntry) -> Result<PreparedEntry, Failure> {
    let status = session.entry_status(&entry_id(&entry)).await?;
    let known = is_known(status.state());
    Ok(PreparedEntry { entry, known })
}

/// Submits the entry, and waits until it is certified. Does not submit an entry that the rules would reject.
pub async fn record(session: &Session, single: &PreparedEntry) -> Result<v1::EntryStatus, Failure> {
    if !single.known {
        session.check(&single.entry).await?;
    }
    session.submit(&single.entry, WaitFor::Certified).await
}

fn is_known(state: EntryState) -> bool {
    use EntryState::{Certified, Committed, Pending};
    matches!(state, Pending | Committed | Certified)
}
