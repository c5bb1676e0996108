//! What everybody should know about a lottery: its attempts, who could have chosen the result, and the organiser's
//! other draws. The facts are those of `cairn_ledger`.
//!
//! Each fact is also marked for programs, with `data-fact` and `data-value`.

use cairn_audit::lottery::state::{Proven, stage_label};
use cairn_client::language::{Bilingual, Language};
use cairn_client::system;
use cairn_client::terms::{CAVEAT, QUESTION};
use cairn_client::text::count;
use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::others::OtherDraws;
use cairn_ledger::apps::lottery::schedule::{self, Opener};
use cairn_office::lottery::told;
use cairn_proto::v1;
use maud::{Markup, html};

use crate::ui::messages::Messages;
use crate::ui::widgets::{self, appointment, fact, notice, untrusted};

/// What must not be overlooked: attempts that were voided, an institution that could choose the result alone, and
/// other draws that are not certified.
pub fn warnings(msg: Messages, facts: &LotteryFacts) -> Markup {
    html! {
        @if !facts.voided.is_empty() {
            (notice("care", &html! { p { strong { (sentence(msg, &told::attempt(facts))) } } }))
        }
        @if !facts.is_test_draw {
            @if facts.influence.is_one_institution() == Some(true) {
                (notice("care", &html! { p { strong { (sentence(msg, &told::influence(&facts.influence))) } } }))
            }
            (other_draws(msg, &facts.others))
        }
    }
}

/// When contributors have to act. None once that is over.
pub fn window(msg: Messages, lottery: &v1::LotteryState, now_ms: u64) -> Option<Markup> {
    let window = schedule::window(lottery, now_ms)?;
    // A time that depends on the clock would otherwise change the page at every update.
    let shown = |ms: u64| match window.after {
        Some(_) => ms - ms % 60_000,
        None => ms,
    };
    let (from, until) = (shown(window.from_ms), shown(window.until_ms));
    let words = match window.after {
        Some(Opener::Dice) => html! {
            (msg.window_after_digits(msg.duration(window.until_ms - window.from_ms))) " " (appointment(from))
        },
        Some(Opener::Freeze) => {
            html! { (msg.window_if_locked()) " " (appointment(from)) " – " (appointment(until)) }
        }
        None => html! { (msg.window_is()) " " (appointment(from)) " – " (appointment(until)) },
    };
    Some(fact("window", from, &words))
}

/// Tells those who lock a list of the appointment that this makes.
pub fn window_of_lock(msg: Messages, lottery: &v1::LotteryState, now_ms: u64) -> Markup {
    html! {
        div #window data-live {
            @if let Some(window) = window(msg, lottery, now_ms) {
                (notice("care", &html! { p { strong { (window) } } p { (msg.window_must_suit()) } }))
            }
        }
    }
}

/// Names the contributors who have let their window pass.
pub fn absentees(msg: Messages, lottery: &v1::LotteryState, now_ms: u64) -> Markup {
    let absent = schedule::absentees(lottery, now_ms).len();
    html! {
        @if let Some(text) = told::absentees(lottery, now_ms) {
            (notice("care", &html! { p { strong { (fact("absentees", absent, &sentence(msg, &text))) } } }))
        }
    }
}

/// The organiser's other lotteries, with links.
pub fn other_draws(msg: Messages, others: &OtherDraws) -> Markup {
    let Some(draws) = others.count().filter(|draws| *draws > 0) else {
        return html! {};
    };
    let named = others.draws();
    let body = html! {
        p { strong { (msg.other_draws(count(draws))) } }
        ul.bullets { @for other in named {
            li { a href={ "/lottery/" (other.id) } { (fact("other_lottery", other.id, &untrusted(&other.title))) } }
        } }
    };
    match told::are_suspicious(others) {
        true => notice("care", &body),
        false => html! { div.inset { (body) } },
    }
}

/// A lottery's stage in words. Without digits, it is in that of the contributions while its list is public.
pub fn stage(msg: Messages, lottery: &v1::LotteryState) -> String {
    let is_public = schedule::notice_until(lottery).is_some_and(|it| system::now_ms() < it);
    match lottery.stage() {
        v1::LotteryStage::Contributing if is_public => msg.step_notice(),
        v1::LotteryStage::Contributing => msg.step_contributions(),
        stage => msg.stage(stage).to_owned(),
    }
}

/// All facts, and what the ledger does not prove.
pub fn section(msg: Messages, lottery: &Proven, facts: &LotteryFacts) -> Markup {
    let stage = lottery.state.stage();
    let attempt = fact(
        "attempt",
        facts.attempt,
        &sentence(msg, &told::attempt(facts)),
    );
    let influence = sentence(msg, &told::influence(&facts.influence));
    let mut rows = vec![
        (
            msg.stage_label(),
            fact(
                "stage",
                stage_label(stage),
                &html! { (self::stage(msg, &lottery.state)) },
            ),
        ),
        (
            msg.attempt_label(),
            fact("voided_attempts", facts.voided.len(), &attempt),
        ),
        (
            msg.who_could_choose(),
            fact("seed_source", facts.influence.source.key(), &influence),
        ),
    ];
    if lottery.rules().is_ok_and(|rules| rules.order_of_choice) {
        let listed = match facts.listed_units.filter(|units| *units > 0) {
            Some(units) => msg.units_count(count(units.into())),
            None => msg.no_unit_list(),
        };
        rows.push((msg.unit_list(), html! { (listed) }));
    }
    if let Some(postponed) = told::postponements(facts) {
        rows.push((msg.remarks(), sentence(msg, &postponed)));
    }
    html! {
        section {
            h2 { (msg.about_lottery()) }
            (widgets::facts(&rows))
            details {
                summary { (msg.not_proven()) }
                ul.bullets { @for caveat in &facts.caveats {
                    @let key = caveat.key();
                    @let words = QUESTION.get(key).map_or_else(|| CAVEAT.name(key), Bilingual::from);
                    li { (fact("caveat", key, &html! { (words.in_language(msg.0)) })) }
                } }
            }
        }
    }
}

/// A sentence of the office, which can contain names and titles from the ledger.
pub fn sentence(msg: Messages, text: &Bilingual) -> Markup {
    if msg.0 == Language::Chinese {
        return untrusted(&text.zh);
    }
    // The English ones are clauses, for the tables of commands.
    let mut letters = text.en.trim_end_matches('.').chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    untrusted(&first.chain(letters).chain(['.']).collect::<String>())
}
