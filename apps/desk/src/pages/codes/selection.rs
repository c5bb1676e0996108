//! Whom an order includes, and the part of its review that says so.
//!
//! It includes everybody whom it makes stricter now, as far as the mandate allows that. Those whom it would make
//! milder now, or merely shorten, are left out unless the clerk chooses them.

use std::collections::{BTreeMap, BTreeSet};

use cairn_client::text::count;
use cairn_lists::table::ListSource;
use cairn_office::code::codes_file::{List, Listed};
use cairn_office::code::order::effect::Effect;
use cairn_office::code::order::overlap::{Easing, Overlap, Rest, RestOf, Term};
use cairn_proto::v1;
use maud::{Markup, html};

use super::people::{self, MAX_SHOWN, term};
use crate::cases::Code;
use crate::ui::checks::CHOSEN;
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, notice};
use crate::workflows::codes::tasks::{FollowUp, Origin, Reviewed};

/// The value of the box that chooses all. Other boxes have a line of the list.
const ALL: &str = "all";

/// What decides beside the order and its codes.
pub struct Circumstances<'a> {
    /// The codes of a follow-up for which its status no longer holds.
    pub relieved: BTreeSet<Code>,
    /// The values of the boxes that the clerk has ticked.
    pub chosen: &'a [String],
}

/// Somebody whom the order does not simply include.
struct Person {
    listed: Listed,
    overlap: Option<Overlap>,
    /// When the code got its present status.
    since_ms: u64,
    is_relieved: bool,
    is_chosen: bool,
}

impl Person {
    fn is_stricter(&self) -> bool {
        let easing = self.overlap.map(|it| it.easing);
        easing == Some(Easing::StricterButShorter) && !self.is_relieved
    }

    fn can_be_chosen(&self) -> bool {
        !self.is_stricter() && !self.is_relieved && self.overlap.is_some_and(|it| it.is_allowed)
    }

    fn is_included(&self) -> bool {
        !self.is_relieved
            && self
                .overlap
                .is_some_and(|overlap| overlap.is_included(self.is_chosen))
    }

    /// Whoever is chosen gets just this order, and whoever is relieved gets none.
    fn rest(&self) -> Option<Rest> {
        let overlap = self
            .overlap
            .filter(|_| !self.is_chosen && !self.is_relieved);
        overlap?.rest()
    }
}

/// The people of a list whom an order does not simply include, in the order of their lines.
#[derive(Default)]
pub struct Selection {
    people: Vec<Person>,
    takes_all: bool,
}

impl Selection {
    /// For an order with this `effect` on its `list`.
    pub fn of(list: &List, effect: &Effect, known: &Circumstances<'_>) -> Selection {
        let eased =
            BTreeMap::from_iter(effect.eased.iter().map(|eased| (eased.listed.code, eased)));
        let takes_all = known.chosen.iter().any(|it| it == ALL);
        let people = list.codes.iter().filter_map(|listed| {
            let eased = eased.get(&listed.code);
            let overlap = eased.map(|eased| eased.overlap);
            let is_relieved = known.relieved.contains(&listed.code);
            if overlap.is_none() && !is_relieved {
                return None;
            }
            let mut person = Person {
                listed: *listed,
                overlap,
                since_ms: eased.map_or(0, |eased| eased.since_ms),
                is_relieved,
                is_chosen: false,
            };
            let is_ticked = takes_all || known.chosen.contains(&listed.line.to_string());
            person.is_chosen = is_ticked && person.can_be_chosen();
            Some(person)
        });
        Selection {
            people: people.collect(),
            takes_all,
        }
    }

    /// The codes that the order does not have.
    pub fn left_out(&self) -> BTreeSet<Code> {
        let people = self.people.iter().filter(|it| !it.is_included());
        people.map(|it| it.listed.code).collect()
    }

    /// What the task keeps of it. The order holds for those whom it leaves out, too.
    pub fn reviewed(&self, order: &v1::StatusOrder, list: &ListSource) -> Reviewed {
        let left_out = Vec::from_iter(self.people.iter().filter(|it| !it.is_included()));
        let (at_once, later): (Vec<&Person>, Vec<&Person>) =
            left_out.iter().partition(|it| it.is_stricter());
        let term = Term::of_order(order);
        let groups = [(RestOf::Both, at_once), (RestOf::New, later)].into_iter();
        let follow_ups = groups.filter(|(_, people)| !people.is_empty() && !term.is_over(0));
        let follow_ups = follow_ups.map(|(of, people)| FollowUp {
            origin: Origin::new(of),
            term,
            since_ms: people.iter().map(|it| it.since_ms).max(),
            people: Vec::from_iter(
                people
                    .iter()
                    .map(|it| (it.listed.line, hex::encode(it.listed.code))),
            ),
        });
        Reviewed {
            left_out: self.left_out().iter().map(hex::encode).collect(),
            root: String::new(),
            left_out_names: people::first_names(
                list,
                &Vec::from_iter(left_out.iter().map(|it| it.listed.line)),
            ),
            follow_ups: follow_ups.collect(),
        }
    }

    /// Says what becomes of each of these people, with a box for those who can be chosen. Empty if there is nobody.
    pub fn choice(&self, msg: Messages, order: &v1::StatusOrder, list: &ListSource) -> Markup {
        let (stricter, others): (Vec<&Person>, Vec<&Person>) =
            self.people.iter().partition(|it| it.is_stricter());
        let (included, forbidden): (Vec<&Person>, Vec<&Person>) =
            stricter.into_iter().partition(|it| it.is_included());
        let table = |people: &[&Person]| table(msg, Term::of_order(order), list, people);
        let number = |people: &[&Person]| count(people.len() as u64);
        let chosen = others.iter().filter(|it| it.is_chosen).count();
        let left_out = others.len() - chosen;
        let offered = others.iter().filter(|it| it.can_be_chosen()).count();
        html! {
            @if !forbidden.is_empty() {
                (notice("no", &html! {
                    p { strong { (fact("forbidden", forbidden.len(), &html! { (msg.mandate_forbids_shortening(number(&forbidden))) })) } }
                    p { (msg.longer_order_is_offered()) }
                    (table(&forbidden))
                }))
            }
            @if !included.is_empty() {
                (notice("care", &html! {
                    p { strong { (fact("stricter", included.len(), &html! { (msg.stricter_are_included(number(&included))) })) } }
                    (table(&included))
                    p { (msg.gap_can_be_avoided()) }
                }))
            }
            @if !others.is_empty() {
                (notice("care", &html! {
                    @let heading = match others.iter().any(|it| it.is_relieved) {
                        true => msg.may_need_no_rest(number(&others)),
                        false => msg.order_eases(number(&others)),
                    };
                    p { strong { (fact("eased", others.len(), &html! { (heading) })) } }
                    p {
                        @if chosen > 0 { strong.red { (msg.eased_are_included(count(chosen as u64))) } " " }
                        (fact("left_out", left_out, &html! { @if left_out > 0 { (msg.eased_are_left_out(count(left_out as u64))) } }))
                    }
                    @if offered > 0 { p { (msg.choose_eased()) } }
                    (table(&others))
                    @if others.iter().any(|it| it.rest().is_some()) { p { (msg.confirming_makes_task()) } }
                    @if offered > 1 {
                        label.box { input type="checkbox" name=(CHOSEN) value=(ALL) checked[self.takes_all]; (msg.include_all(count(offered as u64))) }
                    }
                }))
            }
        }
    }
}

fn table(msg: Messages, ordered: Term, list: &ListSource, people: &[&Person]) -> Markup {
    let lines = Vec::from_iter(people.iter().take(MAX_SHOWN).map(|it| it.listed.line));
    let names = people::in_lines(msg, list, &lines);
    html! {
        div.wide tabindex="0" { table {
            thead { tr { th { (msg.person()) } th { (msg.status_now()) } th { (msg.what_follows()) } } }
            tbody { @for (one, name) in people.iter().zip(&names) { tr {
                td {
                    @if one.can_be_chosen() {
                        label.box { input type="checkbox" name=(CHOSEN) value=(one.listed.line) checked[one.is_chosen]; (name) }
                    } @else { (name) }
                }
                td { @match one.overlap {
                    Some(overlap) if !one.is_relieved => (term(msg, overlap.present)),
                    _ => (msg.was_relieved()),
                } }
                td {
                    @if one.is_included() { (term(msg, ordered)) } @else { (msg.keeps_status()) }
                    @if let Some(rest) = one.rest() { br; (msg.then_a_task()) " " (term(msg, rest.term.left_at(rest.due_ms))) }
                    @if !one.is_stricter() && !one.is_relieved && !one.can_be_chosen() { br; (msg.mandate_forbids_easing()) }
                }
            } } }
        } }
        @if people.len() > lines.len() { p { (msg.only_first_are_shown(count(lines.len() as u64))) } }
    }
}
