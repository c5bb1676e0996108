//! `cairn lottery open`: records the rules of a lottery, which nobody can change afterwards.
//!
//! The organiser writes a draft. The notary reads it, with the beacon that will be used, and signs
//! it on another machine. Rules that would be rejected are reported before anything is submitted.
//! `cairn_ledger` decides which rules are allowed.
//!
//! Equal rules may open several lotteries. So a command that does both steps keeps its opening in a
//! file beside the rules until the result is known, and continues with it after an interruption.

use std::path::{Path, PathBuf};

use cairn_client::session::{self, Session};
use cairn_client::submit::{entry_id, new_draft};
use cairn_client::{drafts, system};
use cairn_ledger::chain::Chain;
use cairn_ledger::entry::{self, Signer};
use cairn_ledger::lottery::{beacon, rounds};
use cairn_ledger::{canonical, duration};
use cairn_office::beacon::Beacon;
use cairn_office::lottery::open;
use cairn_office::{entries, key_file};
use cairn_proto::v1::{self, EntryKind, SignaturePurpose};
use clap::Args;
use serde::Serialize;

use super::facts::recorded;
use super::preparation::TEST_DRAW;
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::output::{self, line};

/// Arguments of `cairn lottery open`.
#[derive(Debug, Args)]
pub struct Open {
    /// The lottery's rules, as TOML
    #[arg(long, value_name = "FILE", requires = "organiser_key")]
    rules: Option<PathBuf>,
    /// The organiser's author key
    #[arg(long, value_name = "FILE", requires = "rules")]
    organiser_key: Option<PathBuf>,
    /// Write a draft for the notary, signed by the organiser
    #[arg(
        long,
        value_name = "FILE",
        requires = "rules",
        conflicts_with = "notary_key"
    )]
    out: Option<PathBuf>,
    /// Show the organiser's draft; with --notary-key, also sign and submit it
    #[arg(
        long,
        value_name = "DRAFT",
        conflicts_with = "rules",
        required_unless_present = "rules"
    )]
    draft: Option<PathBuf>,
    /// The author key of the notary that the rules name
    #[arg(long, value_name = "FILE", required_unless_present_any = ["out", "draft"])]
    notary_key: Option<PathBuf>,
    /// For tests: use this nonce instead of a random one, so that the lottery's id is known in
    /// advance
    #[arg(long, value_name = "HEX", value_parser = parse_nonce, requires = "rules")]
    nonce: Option<[u8; 16]>,
    /// For tests: expiry of the entry, in milliseconds since 1970
    #[arg(long, value_name = "MS", requires = "rules")]
    not_after_ms: Option<u64>,
}

fn parse_nonce(text: &str) -> Result<[u8; 16], String> {
    let bytes = hex::decode(text).ok().and_then(|b| b.try_into().ok());
    bytes.ok_or_else(|| "must be 32 hex digits".to_owned())
}

/// Drafts, shows or opens a lottery.
pub async fn run(global: &Global, args: Open) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let (entry, rules) = match &args.draft {
        Some(path) => read_draft(path)?,
        None => compose(&session, &args).await?,
    };
    let view = OpeningView::of(&session.chain, &rules, &entry)?;
    let Some(notary) = &args.notary_key else {
        if let Some(out) = &args.out {
            drafts::write_new(out, &entry)?;
        }
        output::print(global, &view, OpeningView::table);
        return Ok(());
    };
    let key = key_file::author(notary)?;
    if args.draft.is_some() {
        // Stdout has only the result, also for scripts that read the table.
        output::note_table(&view.table());
    }
    if let Some(beacon) = view.beacon.as_ref().filter(|beacon| beacon.private) {
        output::note(format_args!(
            "note: this lottery is drawn with the {}",
            beacon.whose()
        ));
    }
    if view.test_draw {
        output::note(format_args!("note: {TEST_DRAW}"));
    }
    if args.draft.is_some() {
        confirm(global)?;
    }
    let opened = open::submit(&session, entry, &key).await;
    let is_decided = match &opened {
        Ok(_) => true,
        Err(failure) => failure.refused_for().is_some(),
    };
    if let Some(rules) = args.rules.as_deref().filter(|_| is_decided) {
        // If it stays, the next run with equal rules finds this lottery, until the opening expires.
        let _ = std::fs::remove_file(pending_path(rules));
    }
    let opened = opened?;
    let facts = recorded(&session, &opened).await?;
    facts
        .with("title", rules.title)
        .with("beacon", view.beacon_label())
        .print(global);
    Ok(())
}

/// Asks the notary whether to sign the rules that were shown. Scripts rely on signing at once, so they
/// are not asked.
fn confirm(global: &Global) -> Result<(), Failure> {
    let is_script = global.output != Format::Table || !output::is_interactive();
    match is_script || output::ask("Nobody can change these rules later. Sign them?") {
        true => Ok(()),
        false => Err(Failure::Failed("not signed".to_owned())),
    }
}

/// Creates the opening and signs it as the organiser.
async fn compose(
    session: &Session,
    args: &Open,
) -> Result<(v1::SignedEntry, v1::LotteryOpen), Failure> {
    // clap requires both if there is no draft.
    let (Some(path), Some(key)) = (&args.rules, &args.organiser_key) else {
        return Err(Failure::Usage(
            "use --rules with --organiser-key, or --draft".to_owned(),
        ));
    };
    let organiser = key_file::author(key)?;
    let rules = open::read_rules(session, path).await?;
    let (kind, body) = (EntryKind::LotteryOpen, canonical::encode(&rules));
    let chain = &session.chain;
    if args.nonce.is_none() && args.not_after_ms.is_none() {
        let pending = pending_path(path);
        if let Some(entry) = args
            .notary_key
            .as_ref()
            .and_then(|_| resume(&pending, &body, &organiser))
        {
            return Ok((entry, rules));
        }
        let entry = entries::propose(session, kind, body, &organiser).await?;
        if args.notary_key.is_some() {
            // In a folder that is read-only, an interrupted command cannot be continued.
            let _ = drafts::write(&pending, &entry);
        }
        return Ok((entry, rules));
    }
    let mut draft = new_draft(chain, kind, body);
    draft.nonce = args.nonce.unwrap_or(draft.nonce);
    draft.not_after_ms = args.not_after_ms.unwrap_or(draft.not_after_ms);
    Ok((entry::compose_by(&chain.id, draft, &organiser, &[])?, rules))
}

/// The file with the opening whose result is not known yet.
fn pending_path(rules: &Path) -> PathBuf {
    let mut name = rules.as_os_str().to_owned();
    name.push(".unfinished");
    name.into()
}

/// The opening that an interrupted run with the same rules and key has left, if it can still be
/// recorded.
fn resume(pending: &Path, rules: &[u8], organiser: &dyn Signer) -> Option<v1::SignedEntry> {
    let entry = drafts::read(pending).ok()?;
    let expires = drafts::envelope(&entry).ok()?.not_after_ms;
    let signer = organiser.public_key();
    let ours = entry.signatures.iter().any(|s| s.public_key == signer[..]);
    (ours && entry.body == rules && expires > system::now_ms()).then_some(entry)
}

fn read_draft(path: &Path) -> Result<(v1::SignedEntry, v1::LotteryOpen), Failure> {
    let entry = drafts::read(path)?;
    let rules = drafts::body_of(&entry, EntryKind::LotteryOpen)?;
    Ok((entry, rules))
}

/// The opening, as shown to the notary.
#[derive(Debug, Serialize)]
struct OpeningView {
    /// Whether the result is never certified.
    test_draw: bool,
    lottery_id: String,
    title: String,
    /// Who answers questions. Empty if the rules name nobody.
    contact: String,
    tiers: Vec<String>,
    contributors: Vec<String>,
    /// The beacon that completes the seed, with the round that would be pinned if the roster were
    /// frozen now. None in a closed lottery.
    beacon: Option<Beacon>,
    with_dice: bool,
    /// How many applicants call a digit each, instead of the notary's dice.
    representatives: u32,
    /// How long the frozen roster is public before the seed can begin, in milliseconds. 0: the seed
    /// begins at once, and the roster cannot be corrected.
    notice_ms: u64,
    /// Whether winners choose their prizes in an order that is drawn.
    order_of_choice: bool,
    /// The number that people see for the first applicant.
    first_number: u32,
    identity_rule: String,
    max_rows: u32,
    max_attempts: u32,
    contribution_window_ms: u64,
    /// Institutions with their tasks, by registered name, or by key if the genesis does not name
    /// them.
    offices: Vec<String>,
    /// Period for objections before a prize can be struck, in milliseconds. 0: none.
    objection_window_ms: u64,
    /// Period for redemption in milliseconds. 0: prizes are not redeemed on the ledger.
    redemption_window_ms: u64,
}

impl OpeningView {
    fn of(
        chain: &Chain,
        rules: &v1::LotteryOpen,
        entry: &v1::SignedEntry,
    ) -> Result<OpeningView, Failure> {
        let beacon = match rules.beacon.is_empty() {
            true => None,
            false => Some(beacon::named(chain, &rules.beacon).ok_or_else(|| {
                Failure::Failed(format!(
                    "the rules name the beacon {}, which the ledger's genesis does not list, so \
                     all nodes would reject them; see: cairn genesis show",
                    hex::encode(&rules.beacon)
                ))
            })?),
        };
        // Without dice, the freeze pins the round, and contributions begin after the notice period.
        let notice_ms = if rules.with_dice { 0 } else { rules.notice_ms };
        let begin_ms = system::now_ms().saturating_add(notice_ms);
        let close_ms = begin_ms.saturating_add(rules.contribution_window_ms);
        let pinned = |chain| beacon::pinned_round(chain, close_ms, rules.beacon_margin_ms);
        let tiers = (0..).zip(&rules.tiers);
        let contributors = rules.contributors.iter();
        Ok(OpeningView {
            test_draw: rules.test_draw,
            lottery_id: entry_id(entry).to_string(),
            title: rules.title.clone(),
            contact: rules.contact.clone(),
            tiers: tiers
                .map(|(at, tier)| tier_label(rules, at, tier))
                .collect(),
            contributors: contributors.map(|c| c.institution.clone()).collect(),
            beacon: beacon.map(|chain| Beacon::of(chain, pinned(chain))),
            with_dice: rules.with_dice,
            representatives: rules.representatives,
            notice_ms: rules.notice_ms,
            order_of_choice: rules.order_of_choice,
            first_number: rules.first_number,
            identity_rule: rules.identity_rule.clone(),
            max_rows: rules.max_rows,
            max_attempts: rules.max_attempts,
            contribution_window_ms: rules.contribution_window_ms,
            offices: offices(chain, rules, entry),
            objection_window_ms: rules.objection_window_ms,
            redemption_window_ms: rules.redemption_window_ms,
        })
    }

    fn beacon_label(&self) -> String {
        match &self.beacon {
            Some(beacon) => beacon.whose(),
            None => "none: all contributors together complete the seed".to_owned(),
        }
    }

    fn table(&self) -> Vec<(String, String)> {
        let beacon = match &self.beacon {
            Some(beacon) => format!("{}, if it were pinned now", beacon.label()),
            None => self.beacon_label(),
        };
        // Where the first random numbers are from, and what begins the time for contributions.
        let (dice, begins) = match (self.with_dice, self.representatives) {
            (false, _) if self.notice_ms > 0 => ("none".to_owned(), "the end of the notice period"),
            (false, _) => ("none".to_owned(), "the freeze"),
            (true, 0) => ("the notary's".to_owned(), "the dice"),
            (true, callers) => {
                let callers = output::many(callers.into(), "applicant");
                let digits = format!("none; instead, digits from 0 to 9, called by {callers}");
                (digits, "the digits")
            }
        };
        let contact = match &self.contact[..] {
            "" => "none named",
            contact => contact,
        };
        let mut lines = Vec::new();
        if self.test_draw {
            lines.push(line("test draw", TEST_DRAW));
        }
        lines.extend([
            line("opens lottery", &self.lottery_id),
            line("title", &self.title),
            line("contact", contact),
            line("tiers", self.tiers.join("\n")),
        ]);
        if self.order_of_choice {
            let order = "winners choose their prizes one after another, in an order that is drawn";
            lines.push(line("choice", order));
        }
        lines.extend([
            line("identities", &self.identity_rule),
            line("at most", output::many(self.max_rows.into(), "row")),
            line("attempts", self.max_attempts),
            line("offices", self.offices.join("\n")),
            line("notice period", notice_label(self.notice_ms)),
            line("dice", dice),
            line("contributors", self.contributors.join("\n")),
            line(
                "contributions",
                format!(
                    "within {} of {begins}",
                    duration::label(self.contribution_window_ms)
                ),
            ),
            line("beacon", beacon),
            line("objections", hearing_label(self.objection_window_ms)),
            line("redemption", redemption_label(self.redemption_window_ms)),
        ]);
        lines
    }
}

/// The institutions and their tasks in the lottery.
fn offices(chain: &Chain, rules: &v1::LotteryOpen, entry: &v1::SignedEntry) -> Vec<String> {
    let authors = &chain.genesis.authors;
    let mut signatures = entry.signatures.iter();
    let organiser = signatures.find(|signature| signature.purpose() == SignaturePurpose::Author);
    let organiser = organiser.map(|signature| &signature.public_key);
    let offices = [
        ("notary", Some(&rules.notary)),
        ("registrar", Some(&rules.registrar)),
        ("institute", Some(&rules.institute)),
        ("organiser", organiser),
    ];
    let named = offices.into_iter().filter_map(|(office, key)| {
        let key = key?;
        let author = authors.iter().find(|author| author.public_key == *key);
        let name = author.map_or_else(|| hex::encode(key), |author| author.name.clone());
        Some(format!("{office}: {name}"))
    });
    named.collect()
}

/// Describes a tier: its prizes, and what happens to those who are not drawn.
fn tier_label(rules: &v1::LotteryOpen, at: u32, tier: &v1::Tier) -> String {
    let (name, prizes) = (&tier.name, output::many(tier.quota.into(), "prize"));
    let next = rounds::next_tier(rules, at).and_then(|next| rules.tiers.get(next as usize));
    match next {
        Some(next) => format!(
            "{name}: {prizes}. Whoever is not drawn takes part in \"{}\", and prizes that are left \
             are drawn there",
            next.name
        ),
        None => {
            let waiting = output::count(tier.waiting_list.into());
            format!("{name}: {prizes}, waiting list of {waiting}")
        }
    }
}

/// Describes the notice period.
fn notice_label(notice_ms: u64) -> String {
    match notice_ms {
        0 => "none: nobody can correct the roster after the freeze".to_owned(),
        _ => format!(
            "the frozen roster is public for {} before the seed can begin, and can be corrected until \
             then",
            duration::label(notice_ms)
        ),
    }
}

/// Describes the period for objections.
pub fn hearing_label(window_ms: u64) -> String {
    match window_ms {
        0 => "no period: a prize can be struck at once".to_owned(),
        _ => format!(
            "no prize can be struck within {} of an objection",
            duration::label(window_ms)
        ),
    }
}

fn redemption_label(window_ms: u64) -> String {
    match window_ms {
        0 => "none on the ledger".to_owned(),
        _ => format!(
            "within {} after the certificate",
            duration::label(window_ms)
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view() -> OpeningView {
        OpeningView {
            test_draw: false,
            lottery_id: "7b".to_owned(),
            title: "Homes".to_owned(),
            contact: String::new(),
            tiers: Vec::new(),
            contributors: Vec::new(),
            beacon: None,
            with_dice: true,
            representatives: 0,
            notice_ms: 0,
            order_of_choice: false,
            first_number: 1,
            identity_rule: "resident-id".to_owned(),
            max_rows: 100,
            max_attempts: 2,
            contribution_window_ms: 60_000,
            offices: Vec::new(),
            objection_window_ms: 0,
            redemption_window_ms: 0,
        }
    }

    fn value_of(view: &OpeningView, name: &str) -> Option<String> {
        let mut lines = view.table().into_iter();
        lines.find(|line| line.0 == name).map(|line| line.1)
    }

    #[test]
    fn a_notary_reads_first_that_it_is_a_test_draw() {
        let test = OpeningView {
            test_draw: true,
            ..view()
        };
        assert_eq!(test.table()[0], line("test draw", TEST_DRAW));
        assert_eq!(view().table()[0].0, "opens lottery");
    }

    #[test]
    fn a_notary_reads_how_a_housing_draw_is_held() {
        let housing = OpeningView {
            representatives: 6,
            notice_ms: 259_200_000,
            order_of_choice: true,
            ..view()
        };
        for (name, expected) in [
            ("dice", "digits from 0 to 9, called by 6 applicants"),
            ("notice period", "public for 3 d 0 h"),
            ("choice", "in an order that is drawn"),
            ("contributions", "within 1 min 0 s of the digits"),
        ] {
            let line = value_of(&housing, name).unwrap_or_default();
            assert!(line.contains(expected), "{name}: {line}");
        }
        let contributed = OpeningView {
            with_dice: false,
            representatives: 0,
            ..housing
        };
        let line = value_of(&contributed, "contributions").unwrap_or_default();
        assert!(line.ends_with("of the end of the notice period"), "{line}");
        assert_eq!(value_of(&view(), "choice"), None);
        assert_eq!(value_of(&view(), "dice"), Some("the notary's".to_owned()));
    }

    #[test]
    fn a_tier_says_where_those_go_who_are_not_drawn() {
        let tier = |name: &str, then| v1::Tier {
            name: name.to_owned(),
            quota: 30,
            waiting_list: 0,
            then,
        };
        let rules = v1::LotteryOpen {
            tiers: vec![tier("no home yet", 2), tier("all", 0)],
            ..Default::default()
        };
        let first = tier_label(&rules, 0, &rules.tiers[0]);
        let expected = "no home yet: 30 prizes. Whoever is not drawn takes part in \"all\"";
        assert!(first.starts_with(expected), "{first}");
        let last = tier_label(&rules, 1, &rules.tiers[1]);
        assert_eq!(last, "all: 30 prizes, waiting list of 0");
    }
}
