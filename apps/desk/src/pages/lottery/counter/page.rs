//! The counter's page: the answer to the last scan, earlier scans that need attention, and the day's hand-overs.

use cairn_audit::lottery::state::Proven;
use cairn_client::system;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::hash::Hash;
use cairn_office::print::qr::Qr;
use cairn_proto::v1::EntryKind;
use maud::{Markup, PreEscaped, html};

use crate::counter::{Answer, PROMPT_MS, Turn};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::content::summary::identity_rule;
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, fact, field, notice, passphrase, time, untrusted, untrusted_str};
use crate::workflows::lottery::hand_overs::{self, HandOver};
use crate::workflows::lottery::scans::{self, Scan, Stage};

/// How long the answer to a scan is shown, so that the next customer is not served on it.
const ANSWER_MS: u64 = 60_000;

/// What the page is made from.
struct Page<'a> {
    desk: &'a Desk,
    lottery: &'a Proven,
    address: String,
    scans: Vec<Scan>,
    given: Vec<HandOver>,
}

/// The page of this shop. If its key `is_locked`, the form asks for the passphrase.
pub async fn of(
    desk: &Desk,
    id: &Hash,
    shop: &Author,
    is_locked: bool,
) -> Result<Markup, DeskError> {
    let (msg, session) = (desk.messages(), desk.session().await?);
    // The turns first, so that the scans have the entry of each one that is answered.
    let mut turns = desk.counter().turns(id);
    let lottery = Proven::read(&session, id).await?;
    let rules = lottery.rules()?;
    let mut page = Page {
        desk,
        lottery: &lottery,
        address: format!("/lottery/{id}/counter"),
        scans: scans::of(desk, &session, id).await?,
        given: hand_overs::all(desk, id)?,
    };
    let is_waiting = turns.iter().any(|it| it.answer.is_none());
    let last = turns.pop();
    let paper = last
        .as_ref()
        .and_then(|it| it.answer.as_ref()?.paper.as_ref());
    let (label, hint) = match paper {
        None => (msg.scan_code(), msg.scan_code_hint()),
        Some(paper) => (
            msg.paper_of(page.number(paper.receipt.serial)),
            msg.enter_identity(untrusted_str(&identity_rule(msg, &rules.identity_rule))),
        ),
    };
    let answer = last.map(|turn| page.last_answer(&turn));
    let number = hex::encode(&shop.id);
    Ok(html! {
        div.page {
            h1 { small { (untrusted(&rules.title)) } (msg.counter()) }
            div.till {
                div.page {
                    div #answer data-live data-busy[is_waiting] data-waiting=(msg.waiting_for_ledger()) data-unanswered=(msg.desk_has_not_answered()) { @if let Some(answer) = answer { (answer) } }
                    (widgets::form(&page.address, &html! {
                        @if is_locked { (passphrase(msg, &[&shop.key])) }
                        (field(&label, &hint, &html! {
                            input name="code" autocomplete="off" spellcheck="false" autofocus required data-scan;
                        }))
                        (review::on_page(msg, EntryKind::Redemption))
                        button { (msg.check_and_redeem()) }
                    }))
                    div.page #scans data-live {
                        @for scan in &page.scans { (unsettled(msg, &page.address, page.number(scan.serial), scan)) }
                        @for turn in turns.iter().rev().filter(|it| it.is_late || page.is_lost(it)) { (page.earlier_answer(turn)) }
                    }
                    div #handed-over data-live { (page.hand_overs()) }
                }
                section.page {
                    h2 { (msg.counter_number()) }
                    @if let Some(qr) = Qr::of(&number) { div.qr role="img" aria-label=(msg.counter_number()) { (PreEscaped(qr.svg())) } }
                    p.hint { (msg.counter_number_hint()) }
                    details { summary { (msg.counter_number_as_text()) } p.code { (number) } }
                }
            }
        }
    })
}

impl Page<'_> {
    fn number(&self, serial: u64) -> u64 {
        number_of(&self.lottery.state, serial)
    }

    /// Says whose scan an answer belongs to.
    fn whose(&self, turn: &Turn) -> Markup {
        let msg = self.desk.messages();
        let whose = turn
            .serial
            .map_or_else(|| msg.scanned_at(), |it| msg.scan_of(self.number(it)));
        html! { p { strong { (whose) } " " (time(turn.at_ms)) } }
    }

    fn has_entry(&self, turn: &Turn) -> bool {
        let serials = self.scans.iter().map(|it| it.serial);
        let mut serials = serials.chain(self.given.iter().map(|it| it.serial));
        serials.any(|it| Some(it) == turn.serial)
    }

    /// Whether a scan with an unknown result has turned out not to be recorded.
    fn is_lost(&self, turn: &Turn) -> bool {
        turn.answer.as_ref().is_some_and(|it| it.is_unknown) && !self.has_entry(turn)
    }

    /// The words for a turn, unless the entry of its redemption says more.
    fn words(&self, turn: &Turn) -> Option<Markup> {
        let msg = self.desk.messages();
        let told = |kind: &str, heading: String, why: String| {
            Answer::of(kind, &heading, &html! { p { (why) } }).words
        };
        match &turn.answer {
            None => Some(told(
                "wait",
                msg.waiting_for_ledger(),
                msg.late_answer_follows(),
            )),
            Some(_) if self.is_lost(turn) => Some(told(
                "unknown",
                msg.scan_is_not_taken(),
                msg.scan_was_lost(),
            )),
            Some(answer) if answer.hands_over.is_some() || answer.is_unknown => None,
            Some(answer) => Some(answer.words.clone()),
        }
    }

    /// The answer to an earlier scan that nobody has seen in time.
    fn earlier_answer(&self, turn: &Turn) -> Markup {
        html! { @if let Some(words) = self.words(turn) { div.earlier { (self.whose(turn)) (words) } } }
    }

    /// The answer to the last scan. The entry of a green one is taken from the list.
    fn last_answer(&mut self, turn: &Turn) -> Markup {
        let (msg, answer) = (
            self.desk.messages(),
            turn.answer.clone().unwrap_or_default(),
        );
        let (at_ms, age_ms) = (turn.at_ms, system::now_ms().saturating_sub(turn.at_ms));
        let own = self
            .scans
            .iter()
            .filter(|it| Some(it.serial) == turn.serial || Some(it.id) == answer.hands_over);
        let own = own.max_by_key(|it| it.stage != Stage::Open);
        let own = own.map(|it| (it.id, it.stage, self.number(it.serial)));
        let is_prompt = !turn.is_late && age_ms < PROMPT_MS;
        if let Some((id, ..)) = own.filter(|(id, ..)| is_prompt && answer.hands_over == Some(*id))
            && *self.desk.counter().offered.entry(id).or_insert(at_ms) == at_ms
        {
            self.scans.retain(|it| it.id != id);
            let confirmation = widgets::form(
                &self.address,
                &html! {
                    input type="hidden" name="scan" value=(id);
                    input type="hidden" name="turn" value=(at_ms);
                    button name="goods" value="given" { (msg.goods_are_handed_over()) }
                },
            );
            return html! { div data-at=(at_ms) data-prompt-ms=(PROMPT_MS) { (answer.words) (confirmation) } };
        }
        let care = |heading: String| Answer::of("care", &heading, &html! {}).words;
        let is_old =
            age_ms >= ANSWER_MS && !turn.is_late && turn.answer.is_some() && !self.is_lost(turn);
        let words = match (self.words(turn), own) {
            _ if is_old => return html! {},
            _ if turn.is_handed_over => answer.words,
            (Some(words), _) => words,
            (None, Some((_, Stage::Owed, number))) => care(msg.answer_came_late(number)),
            (None, Some((_, Stage::InDoubt, _))) => care(msg.answer_question_below()),
            (None, Some((_, Stage::Open, _))) if answer.is_unknown => answer.words,
            (None, _) => return html! {},
        };
        let is_named = !turn.is_handed_over && (!is_prompt || self.is_lost(turn));
        // After a hand-over, only the page that has reported it goes on showing its green answer.
        html! { div data-at=(at_ms) hidden[turn.is_handed_over] { @if is_named { (self.whose(turn)) } (words) } }
    }

    /// The prizes of the last 24 hours, the newest first.
    fn hand_overs(&self) -> Markup {
        let (msg, since_ms) = (
            self.desk.messages(),
            system::now_ms().saturating_sub(DAY_MS),
        );
        let recent = Vec::from_iter(self.given.iter().rev().filter(|it| it.at_ms >= since_ms));
        html! {
            @if !recent.is_empty() {
                details {
                    summary { (msg.handed_over_today()) }
                    ul { @for given in recent {
                        @let number = self.number(given.serial);
                        li { (fact("handed_over", number, &html! { (msg.winner_number(number)) })) " · " (time(given.at_ms)) }
                    } }
                }
            }
        }
    }
}

/// An earlier scan whose goods may be due. It is never green: the person at the counter may be somebody else.
fn unsettled(msg: Messages, address: &str, number: u64, scan: &Scan) -> Markup {
    let (key, heading) = match scan.stage {
        Stage::Owed => ("owed", msg.goods_are_owed(number)),
        Stage::InDoubt => ("in-doubt", msg.was_it_handed_over(number)),
        Stage::Open => ("open", msg.scan_is_open(number)),
    };
    let (is_open, is_in_doubt) = (scan.stage == Stage::Open, scan.stage == Stage::InDoubt);
    let (due, close, confirmation) = match is_in_doubt {
        true => (
            msg.still_due_and_here(number),
            msg.was_handed_over(number),
            msg.winner_has_the_goods(number),
        ),
        false => (
            msg.winner_is_here(number),
            msg.give_up_prize(number),
            msg.winner_loses_prize(number),
        ),
    };
    let form = |fields: Markup| {
        let fields = html! { input type="hidden" name="scan" value=(scan.id); (fields) };
        widgets::form(address, &fields)
    };
    let body = html! {
        p { strong { (fact("scan", key, &html! { (heading) })) } }
        @if is_in_doubt { p { (msg.outcome_at_counter_is_unknown()) } }
        p { (msg.scanned_at()) " " (time(scan.sent_ms)) }
        @if !is_open {
            p { (msg.keep_for_winner()) }
            (form(html! { button name="goods" value="due" { (due) } }))
            details {
                summary { (close) }
                (form(html! {
                    p { (msg.removing_scan_is_final()) }
                    label.box { input type="checkbox" name="final" value="yes" required; (confirmation) }
                    button.second name="goods" value=(if is_in_doubt { "settled" } else { "given-up" }) { (msg.remove_scan()) }
                }))
            }
        }
    };
    notice(if is_open { "unknown" } else { "care" }, &body)
}
