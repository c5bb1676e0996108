//! Trust files, with which a gate verifies passes offline.
//!
//! A file is used only as far as it proves itself from its genesis, both when it is written and when
//! it is read. The content is defined in `cairn_ledger::verify::health_codes::trust`.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use cairn_client::cause::{Cause, Intent};
use cairn_client::failure::Failure;
use cairn_client::file::{self, FileKind, Locked};
use cairn_client::private_file;
use cairn_client::session::Session;
use cairn_client::trust::{compared, fetch, refused};
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::health_codes::trust::{
    Alarm, MapKey, NextTrust, Notice, Refusal, Renewed, Source, Trust,
};

/// What a trust file contains besides the members of the session's ledger.
#[derive(Debug, Clone)]
pub struct Export {
    /// Number of days for which gates may use the file.
    pub days: u64,
    /// Trust files of other cities, whose ledgers are added.
    pub with: Vec<PathBuf>,
    /// Orders that regions of this ledger do not recognise, besides those that the members' indexes have.
    pub rejections: Vec<RejectedOrder>,
}

/// An order, and the region that does not recognise it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedOrder {
    /// The region.
    pub region: String,
    /// Chain id of the order's ledger. None for the session's ledger.
    pub chain_id: Option<Hash>,
    /// The order's id.
    pub order: Hash,
}

/// Reads and verifies a trust file. It must belong to the ledger `pinned`, if there is one.
pub fn read(path: &Path, pinned: Option<&Hash>) -> Result<Trust, Failure> {
    let name = path.display();
    let trust = Trust::read(&file::read(path, FileKind::Proof)?)
        .map_err(|error| Failure::invalid_proof(format!("{name}: {error}")))?;
    let found = trust.own().chain().id;
    match pinned {
        Some(pinned) if *pinned != found => Err(Failure::invalid_proof(format!(
            "{name} belongs to the ledger {found}, and you pinned {pinned}"
        ))),
        _ => Ok(trust),
    }
}

/// Fails if an export could not search for rejections and recognitions, unless the caller has named them.
pub fn check_searched(next: &Renewed, has_named: bool) -> Result<(), Failure> {
    if has_named || !next.notices.contains(&Notice::NotSearched) {
        return Ok(());
    }
    let message = "the trust file was written, but it may lack recent rejections and recognitions";
    Err(Failure::failed(message.to_owned()).because(Cause::Incomplete))
}

/// Writes the current members, with their proof from the genesis on, and the regions' rejections and recognitions to
/// the file `out`. Each of the `recognitions` is a region, and the chain id of the other ledger.
pub async fn export(
    session: &Session,
    what: &Export,
    recognitions: &[(String, Hash)],
    replace_ledgers: bool,
    out: &Path,
) -> Result<Renewed, Failure> {
    let own = session.chain.id;
    let rejections = what.rejections.iter();
    let rejections = rejections
        .map(|it| MapKey::rejection(&it.chain_id.unwrap_or(own).0, &it.order.0, &it.region));
    let recognitions = recognitions.iter();
    let recognitions = recognitions.map(|(region, ledger)| MapKey::recognition(&ledger.0, region));
    let named: Vec<MapKey> = rejections.chain(recognitions).collect();
    // The other file proves its own chain, and the gate's policy names it.
    let others = what
        .with
        .iter()
        .map(|path| Ok(read(path, None)?.own().clone()));
    let others: Vec<_> = others.collect::<Result<_, Failure>>()?;
    let lifetime_ms = what.days.saturating_mul(DAY_MS);
    loop {
        let present = present(out, &own);
        let source = Source::Export { lifetime_ms };
        let mut next = fetch(session, present.as_ref(), source, &named).await?;
        next.set_others(others.clone());
        if !replace_ledgers {
            check_other_ledgers(&next, out)?;
        }
        if let Some(locked) = lock_if_unchanged(out, &own, present.as_ref())? {
            return replace(&locked, &next);
        }
    }
}

/// Fails if the next file would shut out another city's passes, or trust a fork of its ledger.
fn check_other_ledgers(next: &NextTrust, out: &Path) -> Result<(), Failure> {
    // `replace` reports a failure, and keeps its evidence.
    let Ok(Renewed { notices, .. }) = next.finish() else {
        return Ok(());
    };
    let name = out.display();
    for notice in notices {
        let effect = match notice {
            Notice::LedgerRemoved(id) => format!(
                "{name} has the ledger {id}, and gates would reject its passes after this export. To keep that \
                 ledger, pass its trust file again"
            ),
            Notice::LedgerReplaced(id) => format!(
                "the given file of the ledger {id} contradicts {name}, which was not changed. Ask that ledger's \
                 institutions whether there was a disaster recovery"
            ),
            _ => continue,
        };
        return Err(Failure::needs(Intent::ReplaceLedgers, effect));
    }
    Ok(())
}

/// Renews the trust file `path` from the session's nodes. Its lifetime and the members of other ledgers stay.
pub async fn renew(session: &Session, path: &Path) -> Result<Renewed, Failure> {
    let own = &session.chain.id;
    let present = read(path, Some(own))?;
    let next = fetch(session, Some(&present), Source::Renewal, &[]).await?;
    match lock_if_unchanged(path, own, Some(&present))? {
        Some(locked) => replace(&locked, &next),
        // Another gate with this file was faster.
        None => Ok(Renewed {
            trust: read(path, Some(own))?,
            notices: Vec::new(),
            alarm: None,
        }),
    }
}

/// Replaces the trust file `path` by `newer`, if that is a newer one of the same ledger. A file that
/// is up to date stays, so this can run every day.
pub fn update(path: &Path, newer: &Path, pinned: Option<&Hash>) -> Result<Trust, Failure> {
    Ok(merge(path, &read(newer, pinned)?)?.trust)
}

/// Merges a newer trust file into the file `path`.
pub fn merge(path: &Path, newer: &Trust) -> Result<Renewed, Failure> {
    // Otherwise, of two overlapping updates, the older file could be written last.
    let locked = file::lock(path)?;
    replace(&locked, &NextTrust::from_file(read(path, None)?, newer))
}

/// Like [`merge`], after a node has compared the logs of both files. None: no node has, and nothing was changed.
pub async fn compare_and_merge(
    session: &Session,
    path: &Path,
    newer: &Trust,
) -> Result<Option<Renewed>, Failure> {
    let present = read(path, None)?;
    // The ledger may have lost the blocks of both files. It can then compare neither, and a renewal raises the alarm.
    let renewal = fetch(session, Some(&present), Source::Renewal, &[]).await;
    let has_alarm =
        |it: &NextTrust| matches!(it.finish_without_evidence(), Err(Refusal::Conflict { .. }));
    let next = match renewal {
        Ok(renewal) if has_alarm(&renewal) => Ok(renewal),
        _ => compared(session, &NextTrust::from_file(present.clone(), newer)).await,
    };
    let Ok(next) = next else {
        return Ok(None);
    };
    let locked = lock_if_unchanged(path, &session.chain.id, Some(&present))?;
    locked.map(|locked| replace(&locked, &next)).transpose()
}

/// The file at `path`, if it is a trust file of this ledger. An export replaces any other.
fn present(path: &Path, own: &Hash) -> Option<Trust> {
    path.is_file().then(|| read(path, Some(own)).ok())?
}

/// The lock is not held while nodes are asked, because a gate's scans would wait for it.
fn lock_if_unchanged(
    path: &Path,
    own: &Hash,
    before: Option<&Trust>,
) -> Result<Option<Locked>, Failure> {
    let locked = file::lock(path)?;
    let is_unchanged = present(path, own).as_ref().map(Trust::write) == before.map(Trust::write);
    Ok(is_unchanged.then_some(locked))
}

/// Writes the next file. Evidence is written first, and makes this fail even if the file is replaced.
fn replace(locked: &Locked, next: &NextTrust) -> Result<Renewed, Failure> {
    let name = locked.path().display();
    let renewed = match next.finish() {
        Ok(renewed) => renewed,
        Err(Refusal::Conflict { alarm, .. }) => {
            let found = keep(locked, &alarm)?;
            return Err(Failure::fork(format!(
                "{found}. {name} stays as it is, and gates continue to use it. If the institutions confirm the \
                 other history, replace the file by hand"
            )));
        }
        Err(refusal) => return Err(refused(&refusal)),
    };
    let found = renewed
        .alarm
        .as_ref()
        .map(|alarm| keep(locked, alarm))
        .transpose()?;
    write(locked, locked.path(), &renewed.trust.write())?;
    let Some(found) = found else {
        return Ok(renewed);
    };
    let mut lines = vec![format!(
        "{found}. {name} was renewed all the same, so that gates stay open"
    )];
    lines.extend(renewed.notices.iter().map(ToString::to_string));
    Err(Failure::fork(lines.join("; ")))
}

/// The file beside the trust file `path` that has the evidence of a rollback. Gates raise an alarm while it exists.
pub(super) fn evidence_path(path: &Path) -> PathBuf {
    path.with_added_extension("rollback")
}

/// Adds the evidence to its file, and returns what to tell the user.
fn keep(trust: &Locked, alarm: &Alarm) -> Result<String, Failure> {
    let path = evidence_path(trust.path());
    let not_kept = |why: String| {
        Failure::fork(format!(
            "{alarm}. Keep {} as evidence: {why}",
            trust.path().display()
        ))
    };
    let earlier = match FileKind::Proof.read(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        read => {
            read.map_err(|error| not_kept(format!("cannot read {}: {error}", path.display())))?
        }
    };
    let written = write(
        &trust.beside(&path),
        trust.path(),
        &alarm.added_to(&earlier),
    );
    written.map_err(|failure| not_kept(failure.to_string()))?;
    Ok(format!(
        "{alarm}. Notify the institutions, and give them {}",
        path.display()
    ))
}

/// Writes the file `trust`, or one that belongs to it.
pub(super) fn write(locked: &Locked, trust: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let written = private_file::update(locked, |file| {
        // The gate may read it as another user. If that cannot be arranged, this program still has it.
        if let Ok(old) = trust.metadata() {
            let _ = file.get_ref().set_permissions(old.permissions());
            let _ = cairn_files::owner::keep(file.get_ref(), trust);
        }
        file.write_all(bytes)
    });
    let name = locked.path().display();
    written.map_err(|error| Failure::failed(format!("cannot write {name}: {error}")))
}
