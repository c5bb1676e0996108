//! The page of the choice of flats: whose turn it is, which flats are free, and what was recorded for each winner.
//!
//! Once another winner has chosen, a flat is taken from its holder only after a hearing. The notary records an
//! objection against the holder, the period for an answer passes, and a ruling closes the objection afterwards.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::system;
use cairn_client::text::count;
use cairn_ledger::lottery::choices::{ChoiceHistory, Hearing, hearing};
use cairn_ledger::lottery::rows::number_of;
use cairn_ledger::lottery::schedule::Moment;
use cairn_office::lottery::choices::{Turn, order_of_choice};
use cairn_office::lottery::objections::{self, Objection};
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::{told, units};
use cairn_office::terms;
use cairn_proto::v1::{ChoiceResult, LotteryStage, RulingDecision};
use maud::{Markup, html};

use super::about::sentence;
use super::jobs::job_key;
use super::roles::Roles;
use crate::desk::{Desk, Reply, parse_id};
use crate::store::keys::{self, Author};
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Need, Tab, fact, field, file, form, passphrase, untrusted};

/// A winner, with the ledger's facts about their choice.
struct Winner {
    number: u64,
    turn: Turn,
    history: ChoiceHistory,
    hearing: Hearing,
}

/// What the page shows.
struct Board<'a> {
    msg: Messages,
    lottery: &'a Proven,
    winners: Vec<Winner>,
    /// The flats that nobody has. None if the lottery has no list.
    free: Option<Vec<&'a str>>,
}

/// The page.
pub async fn show(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let (msg, id) = (desk.messages(), parse_id(&name)?);
        let session = desk.session().await?;
        let (lottery, choosers) = order_of_choice(&session, &id, &()).await?;
        let (state, rules) = (&lottery.state, lottery.rules()?);
        let listed = units::listed(&session, &lottery).await?;
        let now_ms = system::now_ms();
        let now_ms = lottery.old_since_ms(now_ms).unwrap_or(now_ms);
        let now_ms = Moment::of(&lottery.checkpoint, now_ms).next_block_ms();
        let winners = choosers.rows.iter().zip(choosers.turns(state));
        let winners = winners.map(|(row, turn)| Winner {
            number: number_of(state, row.serial),
            turn,
            history: row.history(state),
            hearing: hearing(state, &row.place, now_ms),
        });
        let board = Board {
            msg,
            lottery: &lottery,
            winners: winners.collect(),
            free: (!listed.is_empty()).then(|| choosers.free(&listed)),
        };
        let roles = Roles::new(desk.keys(), keys::authors(&session, &desk.keys()).await?);
        let notary = roles.is(&rules.notary);
        let notary = notary.filter(|_| state.stage() == LotteryStage::Certified);
        let mut open = match notary.is_some() && state.objections_open > 0 {
            true => objections::list(&session, &id).await?.objections,
            false => Vec::new(),
        };
        open.retain(|objection| objection.state.decision() == RulingDecision::Unspecified);
        let job = desk.jobs.get(&job_key(&id));
        let body = html! {
            div.page {
                h1 { (msg.step_choices()) }
                p { a href={ "/lottery/" (id) } { (untrusted(&rules.title)) } }
                (widgets::job(msg, "job", job.as_deref()))
                @if let Some(notary) = notary { (board.next_choice(notary)) }
                (board.free_units())
                (board.table())
                @if let Some(notary) = notary { (board.changes(notary, &open)) }
            }
        };
        Ok(Reply::Page(msg.step_choices(), body))
    };
    desk.respond(Tab::Lotteries, reply).await
}

impl Board<'_> {
    /// The form for the winner whose turn it is, and for those who come late.
    fn next_choice(&self, notary: &Author) -> Markup {
        let msg = self.msg;
        let with = |turn| self.winners.iter().filter(move |one| one.turn == turn);
        let winners: Vec<&Winner> = with(Turn::Now).chain(with(Turn::Absent)).collect();
        let results = [
            ChoiceResult::Chosen,
            ChoiceResult::Absent,
            ChoiceResult::Renounced,
        ];
        html! {
            @if let Some(first) = winners.first() {
                section.next {
                    h2 { @if first.turn == Turn::Now { (msg.turn_of(first.number)) } @else { (msg.late_choice()) } }
                    (form(&self.address("choice"), &html! {
                        (self.select(&winners))
                        (self.result(&results))
                        (file(msg, "document", &msg.minutes_of_choice(), &msg.only_hash(), Need::Required))
                        (passphrase(msg, &[&notary.key]))
                        button { (msg.draft_choices()) }
                    }))
                }
            }
        }
    }

    /// The forms that take a flat from its holder, with the hearing before and its end after.
    fn changes(&self, notary: &Author, open: &[Objection]) -> Markup {
        let msg = self.msg;
        let holders = self.winners.iter().filter(|one| one.turn == Turn::Chosen);
        let unheard = holders
            .clone()
            .filter(|one| one.hearing == Hearing::Missing);
        let unheard: Vec<&Winner> = unheard.collect();
        let heard: Vec<&Winner> = holders.filter(|one| one.hearing.allows_change()).collect();
        let signed = |label: String, button: String| {
            html! {
                (file(msg, "document", &label, &msg.only_hash(), Need::Required))
                (passphrase(msg, &[&notary.key]))
                button.second { (button) }
            }
        };
        let named = open.iter().filter(|one| !one.state.serials.is_empty());
        html! {
            @if self.winners.iter().any(|one| one.history.first_unit.is_some()) {
                section {
                    h2 { (msg.take_unit()) }
                    p { (msg.take_unit_hint()) }
                    @if !unheard.is_empty() {
                        details #hear {
                            summary { (msg.begin_hearing()) }
                            (form(&self.address("hear"), &html! {
                                (self.select(&unheard))
                                (signed(msg.reasons(), msg.record_objection()))
                            }))
                        }
                    }
                    @if !heard.is_empty() {
                        details #change {
                            summary { (msg.change_unit()) }
                            (form(&self.address("choice"), &html! {
                                (self.select(&heard))
                                (self.result(&[ChoiceResult::Chosen, ChoiceResult::Renounced]))
                                (signed(msg.reasons(), msg.draft_change()))
                            }))
                        }
                    }
                    @for objection in named {
                        @let numbers = objection.state.serials.iter().map(|serial| number_of(&self.lottery.state, *serial).to_string());
                        details {
                            summary { (msg.end_hearing(numbers.collect::<Vec<_>>().join(&msg.comma()))) }
                            p { (msg.end_hearing_hint()) }
                            (form(&self.address("dismiss"), &html! {
                                input type="hidden" name="objection" value=(objection.id);
                                (signed(msg.reasons(), msg.draft_dismissal()))
                            }))
                        }
                    }
                }
            }
        }
    }

    /// The field that names one of these winners.
    fn select(&self, winners: &[&Winner]) -> Markup {
        let msg = self.msg;
        let options = html! {
            select name="number" required {
                @for winner in winners {
                    option value=(winner.number) {
                        (msg.number(winner.number)) " · "
                        @match &winner.history.unit {
                            Some(unit) => { (widgets::untrusted_str(unit)) }
                            None => { (turn(msg, winner.turn).1) }
                        }
                    }
                }
            }
        };
        field(&msg.winner(), "", &options)
    }

    /// The fields for one of these results, and for the flat.
    fn result(&self, results: &[ChoiceResult]) -> Markup {
        let msg = self.msg;
        html! {
            (field(&msg.result(), "", &html! {
                select name="result" {
                    @for result in results { option value=(*result as i32) { (terms::choice(*result).in_language(msg.0)) } }
                }
            }))
            (field(&msg.flat(), &msg.flat_hint(), &html! {
                @if let Some(free) = &self.free {
                    select name="unit" {
                        option value="" { (msg.choose()) }
                        @for unit in free { option value=(unit) { (widgets::untrusted_str(unit)) } }
                    }
                } @else { input name="unit" autocomplete="off"; }
            }))
        }
    }

    fn free_units(&self) -> Markup {
        let msg = self.msg;
        html! {
            @if let Some(free) = &self.free {
                section #free {
                    h2 { (msg.free_units(count(free.len() as u64))) }
                    ul.choices { @for unit in free { li { (untrusted(unit)) } } }
                }
            } @else { (widgets::notice("care", &html! { p { (msg.no_unit_list()) } })) }
        }
    }

    /// All winners in their order, with absences, replacements and hearings.
    fn table(&self) -> Markup {
        let msg = self.msg;
        html! {
            div.wide tabindex="0" {
                table {
                    thead { tr { th { (msg.position()) } th { (msg.winner()) } th { (msg.result()) } th { (msg.flat()) } th { (msg.remarks()) } } }
                    tbody { @for (position, winner) in (1u64..).zip(&self.winners) {
                        @let (key, label) = turn(msg, winner.turn);
                        @let history = &winner.history;
                        tr data-number=(winner.number) {
                            td { (position) }
                            td { (msg.number(winner.number)) }
                            td { (fact("turn", key, &html! { (label) })) }
                            td { @if let Some(unit) = &history.unit { (fact("unit", unit, &untrusted(unit))) } }
                            td {
                                @for remark in told::choice(history) { p { (sentence(msg, &remark)) } }
                                @for replaced in &history.replacements { (fact("replaced_unit", &replaced.from, &html! {})) }
                                @if let Some(at_ms) = history.absence.as_ref().and_then(|absence| absence.at_ms) {
                                    (fact("absent_at_ms", at_ms, &html! {}))
                                }
                                @if matches!(winner.hearing, Hearing::Running { .. } | Hearing::Held) {
                                    @if let Some(remark) = told::hearing(winner.hearing) { p { strong { (sentence(msg, &remark)) } } }
                                }
                            }
                        }
                    } }
                }
            }
        }
    }

    fn address(&self, step: &str) -> String {
        format!("/lottery/{}/{step}", self.lottery.id)
    }
}

/// The key of a turn, and its name.
fn turn(msg: Messages, turn: Turn) -> (&'static str, String) {
    let result = |result| terms::choice(result).in_language(msg.0).to_owned();
    match turn {
        Turn::Waiting => ("waiting", msg.turn_waits()),
        Turn::Now => ("now", msg.turn_now()),
        Turn::Chosen => ("chosen", result(ChoiceResult::Chosen)),
        Turn::Absent => ("absent", result(ChoiceResult::Absent)),
        Turn::Renounced => ("renounced", result(ChoiceResult::Renounced)),
        Turn::Lost => ("lost", msg.turn_lost()),
    }
}
