//! `cairn lottery show` and `list`: show the state of lotteries, proven by the certified map.

use cairn_audit::lottery::beacon::Beacon;
use cairn_audit::lottery::state::{Proven, ranking_label, stage_label};
use cairn_client::ids::parse_hash;
use cairn_client::json::map::MapFacts;
use cairn_client::json::proof::Facts;
use cairn_client::{json, session, system};
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::places::objections_until;
use cairn_ledger::apps::lottery::rounds::{choice_tier, next_tier};
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::{NAMESPACE, publication, schedule};
use cairn_ledger::chain::Chain;
use cairn_ledger::encoding::{canonical, duration};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::VerifiedValue;
use cairn_ledger::verify::facts::not_shown;
use cairn_office::lottery::queries::{list, pending};
use cairn_office::lottery::told;
use cairn_proto::v1;
use clap::Args;
use serde::Serialize;
use serde_json::Value;

use super::assurance;
use super::opening::hearing_label;
use super::preparation::{NoticeView, PreparationView, TEST_DRAW};
use super::rows::removed_label;
use super::waits::{what_comes_next, what_is_left};
use crate::certificate::Certificate;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time, line, many};

/// Arguments of `cairn lottery show`.
#[derive(Debug, Args)]
pub struct Show {
    /// The lottery's id
    #[arg(value_parser = parse_hash)]
    id: Hash,
}

/// Shows one lottery.
pub async fn show(global: &Global, args: Show) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let lottery = Proven::read(&session, &args.id).await?;
    let mut view = LotteryView::of(&session.chain, &lottery)?;
    let is_certified = lottery.state.stage() == v1::LotteryStage::Certified;
    if is_certified && pending::row_count(&lottery) <= pending::MAX_ROWS_UNASKED {
        let rows = pending::rows(&session, &lottery, &()).await?;
        let pending = pending::of(&session.chain, &lottery, &rows, system::now_ms())?;
        view.what_comes_next = what_is_left(&pending, &lottery.state);
    }
    let facts = list::facts(&session, &lottery).await?;
    let mut json = view.json(&session.chain, &lottery);
    // The state's proof has neither the offices' names nor the organiser's other draws.
    if let (Some(proven), Value::Object(queried)) = (
        json.facts.as_object_mut(),
        serde_json::json!(json::lottery::LotteryFacts::of(&facts)),
    ) {
        proven.extend(queried);
    }
    json.facts["not_shown"] = serde_json::json!(json::certificate::NotShown::all(
        &not_shown::of_lottery(&facts)
    ));
    output::print(global, &json, |_| view.table(&facts));
    Ok(())
}

/// Lists all lotteries, oldest first.
pub async fn list(global: &Global) -> Result<(), Failure> {
    let session = session::connect(&global.settings()?).await?;
    let lotteries = list::list(&session).await?;
    let views = lotteries.iter().map(|l| LotteryView::of(&session.chain, l));
    let views: Vec<LotteryView> = views.collect::<Result<_, _>>()?;
    let header = ["lottery", "stage", "rows", "winners", "title"];
    let rows = views.iter().zip(&lotteries);
    let rows = Vec::from_iter(rows.map(|(view, lottery)| view.json(&session.chain, lottery)));
    output::rows(global, &rows, &header, |row| {
        let lottery = row.view;
        let winners: u64 = lottery.tiers.iter().map(|tier| tier.winners).sum();
        let stage = match lottery.preparation.test_draw {
            true => format!("{} (test draw)", lottery.stage),
            false => lottery.stage.to_owned(),
        };
        vec![
            lottery.lottery_id.clone(),
            stage,
            count(lottery.rows),
            count(winners),
            lottery.title.clone(),
        ]
    });
    Ok(())
}

/// A lottery in JSON: the facts of its proof, and what the CLI computes from its state.
#[derive(Debug, Serialize)]
struct LotteryJson<'a> {
    #[serde(flatten)]
    facts: Value,
    lottery_id: &'a str,
    what_comes_next: &'static str,
    beacon: Option<&'a Beacon>,
    contributors: &'a [ContributorView],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    notices: &'a [NoticeView],
    /// When the window for contributions opens. Absent until that is fixed.
    #[serde(skip_serializing_if = "Option::is_none")]
    contributions_open_ms: Option<u64>,
    objections_until_ms: u64,
    /// For the lottery's row in a table.
    #[serde(skip)]
    view: &'a LotteryView,
}

/// A lottery, as a table shows it.
#[derive(Debug)]
struct LotteryView {
    lottery_id: String,
    title: String,
    /// Who answers questions. Empty if the rules name nobody.
    contact: String,
    stage: &'static str,
    what_comes_next: &'static str,
    /// The beacon, with the pinned round. None in a closed lottery.
    beacon: Option<Beacon>,
    attempt: u32,
    max_attempts: u32,
    voids: Vec<VoidView>,
    rows: u64,
    removed: String,
    tickets: u64,
    roster_root: String,
    /// For how long the frozen roster is public before the seed can begin. None if it is not.
    notice_ms: Option<u64>,
    preparation: PreparationView,
    /// The digits, also if applicants called them.
    dice: String,
    contributors: Vec<ContributorView>,
    /// The window in words, until it has closed.
    window: Option<String>,
    /// Whether those who have not contributed have let it pass.
    has_absentees: bool,
    contributions_close_ms: u64,
    close_certified: bool,
    seed: String,
    tiers: Vec<TierView>,
    order_of_choice: Option<OrderOfChoiceView>,
    objections: u32,
    objections_open: u32,
    /// Whether an objection against the whole attempt was upheld.
    tainted: bool,
    /// Period for objections before a prize can be struck, in milliseconds. 0: none.
    objection_window_ms: u64,
    /// End of the period for objections. 0 before all results are published, or if there is no such
    /// period.
    objections_until_ms: u64,
    certified_at_ms: u64,
    document_hash: String,
    certificate: Certificate,
}

#[derive(Debug, Serialize)]
struct ContributorView {
    institution: String,
    contributed: bool,
    /// Whether the contributor was named as absent when an earlier attempt was voided.
    dropped: bool,
}

/// An attempt that members voided.
#[derive(Debug)]
struct VoidView {
    attempt: u32,
    reason: String,
    leaf_index: u64,
    /// Whether the attempt was drawn before.
    drawn: bool,
}

#[derive(Debug, Default)]
struct TierView {
    name: String,
    /// The later tier that rows enter if they are not drawn.
    then: Option<String>,
    quota: u32,
    entrants: u64,
    winners: u64,
    batches: u64,
    batches_published: u32,
    waiting_list: u32,
    /// Promotions have given prizes to the ranks below this one. 0: there was no promotion.
    promoted_through: u64,
    ranking_root: String,
    cutoff_ticket: String,
    cutoff_serial: u64,
    cutoff_number: Option<u64>,
}

/// The ranking in which the winners of all tiers choose.
#[derive(Debug)]
struct OrderOfChoiceView {
    winners: u64,
    /// All ranks below this one had their turn.
    chosen_through: u64,
    batches: u64,
    batches_published: u32,
    /// Empty before the draw.
    ranking_root: String,
}

impl LotteryView {
    fn of(chain: &Chain, lottery: &Proven) -> Result<LotteryView, Failure> {
        let (rules, state) = (lottery.rules()?, &lottery.state);
        let now_ms = system::now_ms();
        let wait = lottery.waits_for(chain, now_ms)?;
        let dice: Vec<String> = state.dice.iter().map(u8::to_string).collect();
        Ok(LotteryView {
            lottery_id: lottery.id.to_string(),
            title: rules.title.clone(),
            contact: rules.contact.clone(),
            stage: stage_label(state.stage()),
            what_comes_next: what_comes_next(&wait, state),
            beacon: lottery.describe_beacon(),
            attempt: state.attempt,
            max_attempts: rules.max_attempts,
            voids: state.voids.iter().map(VoidView::of).collect(),
            rows: state.rows,
            removed: removed_label(state),
            tickets: state.tickets,
            roster_root: hex::encode(&state.roster_root),
            notice_ms: (rules.notice_ms > 0).then_some(rules.notice_ms),
            preparation: PreparationView::of(state, now_ms),
            dice: dice.join(","),
            contributors: contributors(rules, state),
            window: told::window(state, now_ms).filter(|_| state.frozen_at_ms > 0),
            has_absentees: !schedule::absentees(
                state,
                lottery.old_since_ms(now_ms).unwrap_or(now_ms),
            )
            .is_empty(),
            contributions_close_ms: state.contributions_close_ms,
            close_certified: state.close_certified,
            seed: hex::encode(&state.seed),
            tiers: tiers(lottery, rules),
            order_of_choice: order_of_choice(rules, state),
            objections: state.objections,
            objections_open: state.objections_open,
            tainted: state.tainted,
            objection_window_ms: rules.objection_window_ms,
            objections_until_ms: objections_until(state).unwrap_or(0),
            certified_at_ms: state.certified_at_ms,
            document_hash: hex::encode(&state.document_hash),
            certificate: Certificate::of(&lottery.checkpoint),
        })
    }

    fn json<'a>(&'a self, chain: &Chain, lottery: &Proven) -> LotteryJson<'a> {
        let value = VerifiedValue {
            namespace: NAMESPACE.to_owned(),
            key: lottery.id.to_bytes(),
            value: Some(canonical::encode(&lottery.state)),
            checkpoint: lottery.checkpoint.clone(),
        };
        let facts = Facts::Map(MapFacts::of(chain, &value, system::now_ms()));
        LotteryJson {
            facts: facts.on_ledger(chain),
            lottery_id: &self.lottery_id,
            what_comes_next: self.what_comes_next,
            beacon: self.beacon.as_ref(),
            contributors: &self.contributors,
            notices: &self.preparation.notices,
            contributions_open_ms: schedule::seed_begins(&lottery.state),
            objections_until_ms: self.objections_until_ms,
            view: self,
        }
    }

    fn table(&self, facts: &LotteryFacts) -> Vec<(String, String)> {
        let mut lines = vec![
            line("lottery", &self.lottery_id),
            line("title", &self.title),
            line("stage", format!("{}: {}", self.stage, self.what_comes_next)),
            line(
                "attempt",
                format!("{} of {}", self.attempt, self.max_attempts),
            ),
            line("rows", self.rows_label()),
            line("tickets", count(self.tickets)),
            line("roster root", &self.roster_root),
        ];
        if !self.contact.is_empty() {
            lines.insert(2, line("contact", &self.contact));
        }
        if self.preparation.test_draw {
            lines.insert(0, line("test draw", TEST_DRAW));
        }
        let notice = self.notice_ms.map(duration::label);
        lines.extend(notice.map(|notice| line("notice period", notice)));
        lines.extend(self.preparation.lines.iter().cloned());
        lines.extend(self.voids.iter().map(VoidView::table_line));
        let mut known = |name: &str, value: String, is_known: bool| {
            if is_known {
                lines.push(line(name, value));
            }
        };
        let contributing = self.contributions_close_ms > 0;
        let thrown = !self.dice.is_empty() && !self.preparation.is_called();
        known("dice", self.dice.clone(), thrown);
        known("contributions", self.contributions(), contributing);
        known(
            "time to contribute",
            self.window.clone().unwrap_or_default(),
            self.window.is_some(),
        );
        known("contributions close", self.close(), contributing);
        let beacon = self.beacon.as_ref().map(Beacon::label);
        known("beacon", beacon.unwrap_or_default(), self.beacon.is_some());
        known("seed", self.seed.clone(), !self.seed.is_empty());
        lines.extend(assurance::draw_lines(facts));
        for tier in &self.tiers {
            lines.push(line(&format!("tier {}", tier.name), tier.label()));
        }
        let order = self.order_of_choice.as_ref();
        lines.extend(order.map(|order| line("order of choice", order.label())));
        let mut known = |name: &str, value: String, is_known: bool| {
            if is_known {
                lines.push(line(name, value));
            }
        };
        known("hearing", hearing_label(self.objection_window_ms), true);
        known("objections", self.objected(), self.objections > 0);
        let until = format!(
            "not before {}; objections to single prizes are possible afterwards, too",
            ledger_time(self.objections_until_ms)
        );
        // A test draw is never certified.
        let awaits_certificate = self.certified_at_ms == 0 && !self.preparation.test_draw;
        let pending = self.objections_until_ms > 0 && awaits_certificate;
        known("certificate", until, pending);
        let certified = format!(
            "{}\nat {}",
            self.document_hash,
            ledger_time(self.certified_at_ms)
        );
        known(
            "notary's document",
            certified,
            !self.document_hash.is_empty(),
        );
        let height = count(self.certificate.height);
        lines.push(line(
            "proven",
            format!("under the certified map of block {height}"),
        ));
        lines.extend(self.certificate.summary());
        lines
    }

    fn rows_label(&self) -> String {
        format!("{}{}", count(self.rows), self.removed)
    }

    fn contributions(&self) -> String {
        let view = |c: &ContributorView| {
            let mark = match (c.contributed, c.dropped) {
                (true, _) => "contributed",
                (false, true) => "dropped, absent in an earlier attempt",
                (false, false) if !self.has_absentees => "not yet",
                (false, false) if self.beacon.is_none() => "late",
                (false, false) => "absent",
            };
            format!("{}: {mark}", c.institution)
        };
        self.contributors
            .iter()
            .map(view)
            .collect::<Vec<_>>()
            .join("\n")
    }

    fn close(&self) -> String {
        let certified = match (self.beacon.is_some(), self.close_certified) {
            (false, _) => "from then on, members can void the attempt for absent contributors",
            (true, true) => "certified in time",
            (true, false) => "not certified on the chain yet",
        };
        format!("{}, {certified}", ledger_time(self.contributions_close_ms))
    }

    fn objected(&self) -> String {
        let (all, open) = (self.objections, self.objections_open);
        let tainted = if self.tainted {
            "; one against the whole attempt was upheld, so it can only be voided"
        } else {
            ""
        };
        let wait = if open == 1 { "waits" } else { "wait" };
        format!("{all}, of which {open} {wait} for a ruling{tainted}")
    }
}

impl VoidView {
    fn of(void: &v1::AttemptVoid) -> VoidView {
        VoidView {
            attempt: void.attempt,
            reason: void.reason.clone(),
            leaf_index: void.leaf_index,
            drawn: void.drawn,
        }
    }

    fn table_line(&self) -> (String, String) {
        let drawn = if self.drawn { "after" } else { "before" };
        let (reason, leaf) = (&self.reason, self.leaf_index);
        let text = format!("voided {drawn} its draw, at leaf {leaf}: {reason}");
        line(&format!("attempt {}", self.attempt), text)
    }
}

impl OrderOfChoiceView {
    fn label(&self) -> String {
        if self.ranking_root.is_empty() {
            return "drawn among the winners of all tiers".to_owned();
        }
        format!(
            "{} of {} had their turn; {} of {} published\nranking root {}",
            count(self.chosen_through),
            many(self.winners, "winner"),
            self.batches_published,
            many(self.batches, "batch"),
            self.ranking_root,
        )
    }
}

impl TierView {
    fn label(&self) -> String {
        if self.ranking_root.is_empty() {
            let quota = many(self.quota.into(), "prize");
            return match &self.then {
                None => format!("{quota}, not drawn yet"),
                Some(next) => {
                    format!("{quota}, not drawn yet; whoever is not drawn enters \"{next}\"")
                }
            };
        }
        let others = self.entrants.saturating_sub(self.winners);
        let others = match &self.then {
            None => format!("{} waiting", count(others.min(self.waiting_list.into()))),
            Some(next) => format!("{} entered \"{next}\"", count(others)),
        };
        let promoted = match self.promoted_through {
            0 => String::new(),
            rank => format!("; promotions reached rank {}", count(rank)),
        };
        let by_number = self.cutoff_number.map(RowName::Number);
        let last = by_number.unwrap_or(RowName::Serial(self.cutoff_serial));
        let last = match self.winners {
            0 => String::new(),
            _ => format!("\nlast drawn: {last}, ticket {}", self.cutoff_ticket),
        };
        format!(
            "{}, {}: {} drawn, {others}{promoted}; {} of {} published{last}\nranking root {}",
            prizes_label(self.quota, self.winners),
            many(self.entrants, "entrant"),
            count(self.winners),
            self.batches_published,
            many(self.batches, "batch"),
            self.ranking_root,
        )
    }
}

/// The prizes that were drawn in a tier. More winners than the rules have prizes for come from prizes that
/// earlier tiers left.
pub fn prizes_label(quota: u32, winners: u64) -> String {
    let prizes = many(quota.into(), "prize");
    match winners.saturating_sub(quota.into()) {
        0 => prizes,
        left => format!("{prizes} and {} left from earlier rounds", count(left)),
    }
}

fn contributors(rules: &v1::LotteryOpen, state: &v1::LotteryState) -> Vec<ContributorView> {
    let contributed = |key: &[u8]| state.contributions.iter().any(|c| c.seed_key == key);
    let view = |c: &v1::Contributor| ContributorView {
        institution: c.institution.clone(),
        contributed: contributed(&c.seed_key),
        dropped: state.dropped.contains(&c.seed_key),
    };
    rules.contributors.iter().map(view).collect()
}

fn order_of_choice(rules: &v1::LotteryOpen, state: &v1::LotteryState) -> Option<OrderOfChoiceView> {
    let tier = choice_tier(rules)?;
    let result = state.results.get(tier as usize).cloned();
    let result = result.unwrap_or_default();
    Some(OrderOfChoiceView {
        winners: result.winners,
        chosen_through: result.chosen_through,
        batches: publication::batches(rules, &result),
        batches_published: result.batches_published,
        ranking_root: hex::encode(&result.ranking_root),
    })
}

fn tiers(lottery: &Proven, rules: &v1::LotteryOpen) -> Vec<TierView> {
    let view = |(place, tier): (u32, &v1::Tier)| {
        let (name, quota) = (tier.name.clone(), tier.quota);
        let then = next_tier(rules, place).map(|next| ranking_label(rules, next).to_owned());
        let Some(result) = lottery.state.results.get(place as usize) else {
            return TierView {
                name,
                then,
                quota,
                waiting_list: tier.waiting_list,
                ..Default::default()
            };
        };
        TierView {
            name,
            then,
            quota,
            entrants: result.entrants,
            winners: result.winners,
            batches: publication::batches(rules, result),
            batches_published: result.batches_published,
            waiting_list: tier.waiting_list,
            promoted_through: result.promoted_through,
            ranking_root: hex::encode(&result.ranking_root),
            cutoff_ticket: hex::encode(&result.cutoff_ticket),
            cutoff_serial: result.cutoff_serial,
            cutoff_number: RowName::of(&lottery.state, result.cutoff_serial).number(),
        }
    };
    (0u32..).zip(&rules.tiers).map(view).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_says_where_its_other_rows_went() {
        let mut tier = TierView {
            quota: 30,
            entrants: 41,
            winners: 30,
            then: Some("everybody".to_owned()),
            ranking_root: "ab".to_owned(),
            ..Default::default()
        };
        let text = tier.label();
        assert!(
            text.contains("30 drawn, 11 entered \"everybody\""),
            "{text}"
        );
        (tier.quota, tier.then) = (28, None);
        let text = tier.label();
        assert!(
            text.starts_with("28 prizes and 2 left from earlier rounds"),
            "{text}"
        );
    }
}
