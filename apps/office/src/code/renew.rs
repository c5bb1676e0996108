//! Renews health codes: they get a later end, and their holders keep their links and sheets.
//!
//! The map says which codes are due, so a step that is run again submits only what is missing, and needs no
//! file of its own. Codes that were never issued, or belong to another region, are reported before anything is
//! submitted. The result is what the map proves afterwards.

use std::path::Path;

use cairn_audit::code::days::Days;
use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::sign::{new_draft, sign_draft};
use cairn_client::text::many;
use cairn_client::{clock, file, private_file, system};
use cairn_ledger::apps::health_codes::code::rules::Renewal;
use cairn_ledger::apps::health_codes::code::{MAX_CHUNK_CODES, NAMESPACE};
use cairn_ledger::data::map;
use cairn_ledger::edition::{CHECK_INS_AFTER_EXPIRY, RENEWALS};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{Draft, Signer};
use cairn_ledger::verify::facts::EffectiveStatus;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::problems::Problems;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Visibility, WaitFor};

use super::codes_file::{List, Listed};
use super::edition;
use crate::code::listed;

/// The codes whose states are in memory at once. A list may have millions.
const AT_ONCE: usize = 32 * MAX_CHUNK_CODES;
/// The header of a list of codes that were not renewed.
const HELD_BACK_COLUMNS: [&str; 3] = ["code", "list_line", "status"];

/// What to renew.
#[derive(Debug)]
pub struct Renew {
    /// The region of the codes, as in the authority's mandate.
    pub region: String,
    /// The codes.
    pub codes: List,
    /// Their new end ([`end_after`]).
    pub valid_until_ms: u64,
    /// Who may read the list of codes on the ledger.
    pub visibility: Visibility,
}

/// What became of the codes.
#[derive(Debug, Default)]
pub struct Renewed {
    /// Number of codes that this run has renewed.
    pub renewed: u64,
    /// Number of codes that were valid that long already.
    pub already_valid: u64,
    /// The codes that keep their end, in the order of their lines.
    pub held_back: Vec<HeldBack>,
    /// Number of entries that this run submitted.
    pub entries: u64,
    /// Whether check-ins release a code that has expired, which depends on the ledger's edition.
    check_ins_after_expiry: bool,
}

/// A code that is not renewed.
#[derive(Debug, Clone, Copy)]
pub struct HeldBack {
    /// The code and its line.
    pub listed: Listed,
    /// The strictest status that it would show in the added time.
    pub status: CodeStatus,
}

/// The end of the region's day so many days after `now_ms`. It is the same all day, so a step that is run again
/// leaves the codes alone that it has renewed.
pub fn end_after(days: &Days, valid_days: u64, now_ms: u64) -> u64 {
    days.begin_ms(
        days.day_of(now_ms)
            .saturating_add(valid_days)
            .saturating_add(1),
    )
}

/// Fails if the ledger's edition has no renewals.
pub async fn check_edition(session: &Session) -> Result<(), Failure> {
    let edition = edition(session).await?;
    if RENEWALS.is_in(edition) {
        return Ok(());
    }
    let (found, needed) = (edition.number(), RENEWALS.first_edition());
    Err(Failure::refused("EDITION_TOO_EARLY", format!(
            "EDITION_TOO_EARLY: the ledger uses edition {found} of the rules, and renewals need {needed}; the \
             members can upgrade to that edition, and until then you can issue new codes"
        ))
    .in_chinese(format!(
        "账本使用第 {found} 版规则，续期需要第 {needed} 版。请联系成员机构升级；在此之前只能发放新的健康码。"
    )))
}

/// Renews the codes that are due. The progress counts each code twice: when it is read, and when it is done.
pub async fn renew(
    session: &Session,
    authority: &dyn Signer,
    what: Renew,
    progress: &dyn Progress,
) -> Result<Renewed, Failure> {
    check_edition(session).await?;
    clock::check_now(session).await?;
    let List { file, mut codes } = what.codes;
    // In the order of the map, so that each call and each entry touches few of its pages.
    codes.sort_by_cached_key(|listed| map::map_key(NAMESPACE, &listed.code));
    let (total, until_ms) = (2 * codes.len() as u64, what.valid_until_ms);
    let (mut result, mut due, mut problems) = (Renewed::default(), Vec::new(), Problems::default());
    result.check_ins_after_expiry = CHECK_INS_AFTER_EXPIRY.is_in(edition(session).await?);
    let mut done = 0;
    for part in codes.chunks(AT_ONCE) {
        let now_ms = system::now_ms();
        for (listed, state) in listed::known(session, &what.region, part, &mut problems).await? {
            match Renewal::of(&state, until_ms, now_ms) {
                Renewal::Due => due.push(listed),
                Renewal::Needless => result.already_valid += 1,
                Renewal::HeldBack(status) => result.held_back.push(HeldBack { listed, status }),
            }
        }
        done += part.len() as u64;
        progress.at(done, total);
    }
    if !problems.is_empty() {
        return Err(problems.into_failure(&file));
    }
    drop(codes);

    done = total - due.len() as u64;
    let sign = |listed: &[Listed]| {
        let mut codes: Vec<[u8; 32]> = listed.iter().map(|listed| listed.code).collect();
        codes.sort_unstable();
        let body = canonical::encode(&v1::CodeIssue {
            region: what.region.clone(),
            codes: codes.into_flattened().into(),
            valid_until_ms: until_ms,
            renew: true,
            ..Default::default()
        });
        let (chain, kind) = (&session.chain, EntryKind::CodeIssue);
        let draft = Draft {
            visibility: what.visibility,
            ..new_draft(chain, kind, body)
        };
        sign_draft(chain, draft, authority, &[])
    };
    for part in due.chunks(AT_ONCE) {
        let entries = part.chunks(MAX_CHUNK_CODES).map(&sign);
        let entries: Vec<v1::SignedEntry> = entries.collect::<Result<_, _>>()?;
        let settled = settle(session, entries, part, until_ms, &mut result).await;
        settled.map_err(interrupted)?;
        done += part.len() as u64;
        progress.at(done, total);
    }
    progress.at(total, total);
    result.held_back.sort_unstable_by_key(|it| it.listed.line);
    Ok(result)
}

/// Submits the entries, and counts what became of their codes. An order may have changed one meanwhile.
async fn settle(
    session: &Session,
    entries: Vec<v1::SignedEntry>,
    listed: &[Listed],
    until_ms: u64,
    result: &mut Renewed,
) -> Result<(), Failure> {
    let mut ignore = |_: usize, _: &v1::EntryStatus| {};
    let statuses = session.submit_all(entries, WaitFor::Certified, &mut ignore);
    let statuses = statuses.await?;
    result.entries += statuses.len() as u64;
    let height = statuses.iter().map(|status| status.height).max();
    let codes: Vec<[u8; 32]> = listed.iter().map(|listed| listed.code).collect();
    let states = states::proven(session, &codes, height.unwrap_or(0)).await?;
    let now_ms = system::now_ms();
    for (&listed, state) in listed.iter().zip(states) {
        match Renewal::of(&state.unwrap_or_default(), until_ms, now_ms) {
            Renewal::Needless => result.renewed += 1,
            Renewal::HeldBack(status) => result.held_back.push(HeldBack { listed, status }),
            Renewal::Due => {
                let line = listed.line;
                let message = format!(
                    "the code in line {line} was restricted when its entry was recorded, and is free again"
                );
                return Err(Failure::failed(message).in_chinese(format!(
                    "第 {line} 行的健康码在续期时状态有变。请再点一次“继续”。"
                )));
            }
        }
    }
    Ok(())
}

/// Advises another run, unless that would be refused in the same way.
fn interrupted(failure: Failure) -> Failure {
    if !super::can_continue_after(&failure) {
        return failure;
    }
    failure.map(|message| format!("{message}; run the same command again to renew the other codes"))
}

impl HeldBack {
    /// Its status, as programs read it.
    pub fn status_key(&self) -> &'static str {
        EffectiveStatus::Valid(self.status).key()
    }
}

impl Renewed {
    /// Says how many codes were not renewed. None if all are valid long enough.
    pub fn remainder(&self) -> Option<String> {
        if self.held_back.is_empty() {
            return None;
        }
        let left = format!(
            "{} could not be renewed because of a yellow or red status in the added time; renew again when \
             that status has ended",
            many(self.held_back.len() as u64, "code")
        );
        if self.check_ins_after_expiry {
            return Some(left);
        }
        Some(format!(
            "{left}. Once such a code has expired, check-ins do not release it; only its lapse or an order does. \
             From edition {} of the rules on, check-ins release it",
            CHECK_INS_AFTER_EXPIRY.first_edition()
        ))
    }

    /// Writes the codes that were not renewed, as a list that a later renewal can read.
    pub fn write_held_back(&self, path: &Path) -> Result<(), Failure> {
        let written = private_file::update(&file::lock(path)?, |file| {
            let mut lines = CsvWriter::for_programs(file);
            lines.row(HELD_BACK_COLUMNS)?;
            for it in &self.held_back {
                lines.push(&hex::encode(it.listed.code));
                lines.push(&it.listed.line.to_string());
                lines.row([it.status_key()])?;
            }
            lines.finish().map(drop)
        });
        written.map_err(|error| {
            Failure::failed(format!("cannot write {}: {error}", path.display()))
                .in_chinese("无法写入未续期的名单。请检查磁盘空间。")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_run_is_advised_only_if_it_can_help() {
        let refused = |reason: &str| Failure::refused(reason, reason);
        for (failure, can_help) in [
            (refused("OUTSIDE_MANDATE"), false),
            (refused("EXPIRED"), true),
            (Failure::unknown("no answer"), true),
        ] {
            let message = interrupted(failure).to_string();
            assert_eq!(message.contains("again"), can_help, "{message}");
        }
    }
}
