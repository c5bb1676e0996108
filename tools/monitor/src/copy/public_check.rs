//! Checks signers, approvals and mandates where the copy is not replayed, with `cairn_ledger::verify::public_rules`.
//!
//! It reads the accepted entries from the copy, whose signatures the log covers, so a node cannot cause a finding. It
//! begins at the genesis, because each entry depends on the authors and mandates before it. Its state and its position
//! are in the copy.

use std::time::{Duration, Instant};

use bytes::Bytes;
use cairn_client::text::timestamp;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::state::{StateError, StateRead, Writes};
use cairn_ledger::edition::RECOGNITION_ACTS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Rejection};
use cairn_ledger::verify::public_rules::{self, Verdict};
use cairn_proto::v1;
use rusqlite::{Connection, OptionalExtension as _, params};
use serde_json::json;

use super::error::{CopyError, Result};
use super::read::{self, Tip};
use super::state::{end_of, unreadable};
use super::{acts, outbox, rows};
use crate::event::{Event, EventType};

/// A copy from before 0.1.2 lacks the tables. Its gaps are then checked, too. A copy of any earlier release may have
/// stopped at an entry that this release can check, so each start tries that entry again.
pub(super) const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS public_state (key BLOB PRIMARY KEY, value BLOB NOT NULL) STRICT;
    CREATE TABLE IF NOT EXISTS public_check AS SELECT 0 AS next_leaf, NULL AS stopped;
    UPDATE public_check SET stopped = NULL WHERE stopped NOT NULL;";

/// After this time, blocks and events get their turn at the copy.
const STEP: Duration = Duration::from_millis(200);

/// How far the check has come.
#[derive(Debug, Clone)]
pub(crate) struct Progress {
    pub next_leaf: u64,
    /// Why it cannot go on, if it cannot.
    pub stopped: Option<String>,
}

pub(crate) fn progress(db: &Connection) -> Result<Progress> {
    let select = "SELECT next_leaf, stopped FROM public_check";
    let (next_leaf, stopped) = db.query_row(select, [], |row| Ok((row.get(0)?, row.get(1)?)))?;
    Ok(Progress { next_leaf, stopped })
}

/// Checks some of the entries before the leaf `end`, in one transaction. Acts before `since_ms` cause no events.
pub(crate) fn step(
    db: &Connection,
    chain: &Chain,
    tip: &Tip,
    end: u64,
    since_ms: u64,
) -> Result<Progress> {
    let (began, transaction) = (Instant::now(), db.unchecked_transaction()?);
    let (mut progress, state) = (progress(db)?, PublicState(db));
    if progress.next_leaf == 0 {
        let genesis = apply::genesis_block(chain);
        let genesis = genesis.map_err(|error| CopyError::damaged("the genesis", error))?;
        state.store(genesis.writes)?;
    }
    let mut list =
        db.prepare_cached("SELECT height, signed, body_bytes FROM records WHERE leaf = ?")?;
    let mut header = v1::Header::default();
    while progress.stopped.is_none() && progress.next_leaf < end {
        let leaf = progress.next_leaf;
        let (height, signed, body): (u64, Vec<u8>, Option<Vec<u8>>) =
            list.query_row([leaf], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?;
        if header.height != height {
            header = read::header(db, height)?.0;
        }
        let signed = v1::SignedEntry {
            body: body.unwrap_or_default().into(),
            ..read::decode("an entry", signed)?
        };
        match public_rules::check((chain, &tip.epochs), &state, (&header, leaf), signed)? {
            Verdict::Passes(writes, why) => {
                // Of earlier editions, `acts` reports what needs no replay.
                if !why.is_empty()
                    && RECOGNITION_ACTS.is_in(header.rules_version)
                    && header.timestamp_ms >= since_ms
                {
                    outbox::add(db, &not_enforced(db, chain, (&header, leaf), &why)?)?;
                }
                state.store(writes)?;
                progress.next_leaf += 1;
            }
            // What follows from such an entry is unknown, as it is in a replay.
            Verdict::Violates(rejection) => {
                outbox::add(db, &violation(db, chain, (height, leaf), &rejection)?)?;
                progress.stopped = Some(format!("the entry at leaf {leaf} breaks the rules"));
            }
            Verdict::LacksBody => {
                let why = format!("the body of the entry at leaf {leaf} is withheld");
                let message = format!(
                    "{why}, so signers, approvals and mandates of later entries are not checked; follow an auditor listener"
                );
                let event = Event::new(
                    &chain.id,
                    EventType::CheckStopped,
                    &leaf.to_string(),
                    message,
                    json!({ "leaf": leaf }),
                );
                outbox::add(db, &event.at(height))?;
                progress.stopped = Some(why);
            }
        }
        if began.elapsed() > STEP {
            break;
        }
    }
    let update = "UPDATE public_check SET next_leaf = ?, stopped = ?";
    db.execute(update, params![progress.next_leaf, progress.stopped])?;
    transaction.commit()?;
    Ok(progress)
}

/// The id, the kind and the author of the entry at a leaf.
fn entry_at(db: &Connection, leaf: u64) -> Result<(String, String, String)> {
    let select = "SELECT id, kind, author FROM records WHERE leaf = ?";
    Ok(db.query_row(select, [leaf], |row| row.try_into())?)
}

fn not_enforced(
    db: &Connection,
    chain: &Chain,
    (header, leaf): (&v1::Header, u64),
    why: &str,
) -> Result<Event> {
    let (id, kind, author) = entry_at(db, leaf)?;
    let name = read::name_of(db, &author)?;
    let details = json!({ "entry": id, "leaf": leaf, "kind": kind, "author": author, "author_name": name, "why": why });
    let message = acts::not_enforced(header, &name, why);
    let mut event = Event::new(&chain.id, EventType::RuleNotEnforced, &id, message, details);
    event.time = timestamp(header.timestamp_ms);
    Ok(event.at(header.height))
}

fn violation(
    db: &Connection,
    chain: &Chain,
    (height, leaf): (u64, u64),
    rejection: &Rejection,
) -> Result<Event> {
    let (id, kind, author) = entry_at(db, leaf)?;
    // The rejection's details could quote a restricted body.
    let reason = rejection.reason.as_str_name();
    let reason = reason.trim_start_matches(rows::REASON_PREFIX);
    let message = format!(
        "block {height} is certified, and has accepted an entry of the kind {kind} by {} that the rules reject: \
         {reason}. Signers, approvals and mandates of later entries are not checked without a replay",
        read::name_of(db, &author)?
    );
    let certificate = read::branch(db, height)?.certificate.unwrap_or_default();
    let details = json!({
        "entry": id,
        "leaf": leaf,
        "rejected": reason,
        "certificate": hex::encode(canonical::encode(&certificate)),
    });
    Ok(Event::new(&chain.id, EventType::RulesViolated, &id, message, details).at(height))
}

struct PublicState<'a>(&'a Connection);

impl PublicState<'_> {
    fn store(&self, writes: Writes) -> Result<()> {
        for (key, value) in writes {
            let replace = "REPLACE INTO public_state VALUES (?, ?)";
            let mut replace = self.0.prepare_cached(replace)?;
            replace.execute(params![key, &value[..]])?;
        }
        Ok(())
    }
}

impl StateRead for PublicState<'_> {
    fn get(&self, key: &[u8]) -> std::result::Result<Option<Bytes>, StateError> {
        let select = "SELECT value FROM public_state WHERE key = ?";
        let mut get = self.0.prepare_cached(select).map_err(unreadable)?;
        let value = get.query_row([key], |row| row.get::<_, Vec<u8>>(0));
        Ok(value.optional().map_err(unreadable)?.map(Bytes::from))
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> std::result::Result<Vec<(Bytes, Bytes)>, StateError> {
        let select = "SELECT key, value FROM public_state WHERE key >= ? AND key < ? ORDER BY key";
        let mut scan = self.0.prepare_cached(select).map_err(unreadable)?;
        let pairs = scan.query_map([from.max(prefix), &end_of(prefix)], |row| {
            let (key, value): (Vec<u8>, Vec<u8>) = row.try_into()?;
            Ok((key.into(), value.into()))
        });
        let pairs = pairs.and_then(|pairs| pairs.take(limit).collect());
        pairs.map_err(unreadable)
    }
}
