//! What an office has to know before it signs a draft. It follows from the ledger's present state, so it is shown
//! only while the draft is open.

use cairn_admin::members::losses;
use cairn_audit::lottery::state::{Proven, winners};
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{drafts, system};
use cairn_ledger::apps::lottery::choices::ChoiceHistory;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::queries::list;
use cairn_office::lottery::{open, told, void};
use cairn_proto::v1::{self, ChoiceResult, EntryKind};
use maud::{Markup, html};

use super::orders;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange::{self, OpenDraft};
use crate::pages::content::about::{self, sentence};
use crate::pages::content::chances;
use crate::store::draft_store;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, notice, untrusted, untrusted_str, warning};

/// People at several desks need at least this long to click.
const SHORT_PERIOD_MS: u64 = 60_000;

/// The warnings about a draft. Fails if they are unknown, or if nobody should sign it.
pub async fn of(
    desk: &Desk,
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    match drafts::envelope(entry)?.kind() {
        EntryKind::LotteryOpen => opening(msg, session, entry).await,
        kind @ EntryKind::UnitChoices => {
            units_taken_away(desk, session, &drafts::body_of(entry, kind)?).await
        }
        kind @ EntryKind::LotteryCertify => {
            let body: v1::LotteryCertify = drafts::body_of(entry, kind)?;
            let lottery = lottery(session, &body.lottery_id).await?;
            let facts = list::facts(session, &lottery).await?;
            let open = exchange::open_drafts(desk, session, &lottery.id).await?;
            let is_void = |it: &OpenDraft| it.kind == EntryKind::LotteryVoid && it.is_pending();
            Ok(html! {
                @if open.iter().any(is_void) { (warning(&msg.void_is_drafted())) }
                (about::absentees(msg, &lottery.state, system::now_ms()))
                (about::warnings(msg, &facts))
            })
        }
        kind @ EntryKind::RosterFreeze => {
            let body: v1::RosterFreeze = drafts::body_of(entry, kind)?;
            let lottery = lottery(session, &body.lottery_id).await?;
            Ok(html! {
                (chances::section(desk, &lottery).await?)
                (about::window_of_lock(msg, &lottery.state, system::now_ms()))
            })
        }
        EntryKind::StatusOrder => orders::warnings(desk, session, entry).await,
        kind @ EntryKind::LotteryVoid => {
            known_result(msg, session, &drafts::body_of(entry, kind)?).await
        }
        _ => {
            let notes = losses::of_draft(entry);
            let list = html! { ul { @for note in &notes { li { (untrusted(note.in_language(msg.0))) } } } };
            Ok(html! { @if !notes.is_empty() { (notice("care", &list)) } })
        }
    }
}

async fn opening(
    msg: Messages,
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Markup, DeskError> {
    let review = open::review(session, entry).await?;
    let rules: v1::LotteryOpen = drafts::body_of(entry, EntryKind::LotteryOpen)?;
    let is_short = rules.contribution_window_ms < SHORT_PERIOD_MS;
    let influence = told::future_influence(&review.influence);
    // These two have places of their own.
    let others = told::others(&review.others);
    let warns_of_others = others.iter().any(|others| review.warnings.contains(others));
    let shown = [Some(influence.clone()), others];
    let rest = review.warnings.into_iter();
    let rest = rest.filter(|warning| !shown.iter().flatten().any(|one| one == warning));
    let is_real = !rules.test_draw;
    let has_waiting_list = rules.tiers.iter().any(|tier| tier.waiting_list > 0);
    Ok(html! {
        @if is_real && rules.notice_ms == 0 { (warning(&msg.lacks_notice_period())) }
        @if is_real && rules.order_of_choice && !has_waiting_list { (warning(&msg.lacks_waiting_list())) }
        @if is_real && !rules.order_of_choice && rules.redemption_window_ms == 0 { (warning(&msg.lacks_counter())) }
        @if is_short { (warning(&msg.short_contribution_period())) }
        @if warns_of_others { (about::other_draws(msg, &review.others)) }
        @for text in rest { (notice("care", &html! { p { strong { (sentence(msg, &text)) } } })) }
        (widgets::facts(&[(msg.who_could_choose(), html! { strong { (sentence(msg, &influence)) } })]))
    })
}

/// A void after the result could be known lets its signers pick among results.
async fn known_result(
    msg: Messages,
    session: &Session,
    void: &v1::LotteryVoid,
) -> Result<Markup, DeskError> {
    let lottery = lottery(session, &void.lottery_id).await?;
    let state = &lottery.state;
    let is_round_out = matches!(
        lottery.waits_for(&session.chain, system::now_ms())?,
        Wait::Draw | Wait::Void { .. } if state.beacon_round > 0
    );
    let too_few = void::too_few_contributors(session, &lottery, void).await?;
    Ok(html! {
        @if state.completed_at_ms > 0 {
            (warning(&msg.result_is_published(msg.counted(count(winners(state)), lottery.rules()?))))
        } @else if !state.seed.is_empty() || is_round_out { (warning(&msg.result_is_known())) }
        @if let Some(text) = too_few { (notice("care", &html! { p { strong { (sentence(msg, &text)) } } })) }
    })
}

/// Renunciations, and the flats that winners hold now and lose by these choices.
async fn units_taken_away(
    desk: &Desk,
    session: &Session,
    choices: &v1::UnitChoices,
) -> Result<Markup, DeskError> {
    let (msg, lottery) = (
        desk.messages(),
        lottery(session, &choices.lottery_id).await?,
    );
    let mut results = choices.choices.iter().map(v1::UnitChoice::result);
    let renounces = results.any(|result| result == ChoiceResult::Renounced);
    let mut warnings = Vec::from_iter(renounces.then(|| msg.see_renunciation()));
    if renounces && let Some(serial) = other_winner_with_same_paper(desk, choices) {
        warnings.push(msg.paper_was_used(number_of(&lottery.state, serial)));
    }
    for choice in &choices.choices {
        let place = lottery.place(session, choice.serial).await?;
        let Some(held) = ChoiceHistory::of_place(&lottery.state, &place).unit else {
            continue;
        };
        let (number, held) = (
            number_of(&lottery.state, choice.serial),
            untrusted_str(&held),
        );
        warnings.push(match choice.result() {
            ChoiceResult::Chosen => msg.replaces_unit(number, held, untrusted_str(&choice.unit)),
            _ => msg.takes_unit(number, held),
        });
    }
    Ok(html! {
        @for text in &warnings { (warning(text)) }
    })
}

/// Another winner whose recorded choice, as far as this desk has its draft, names the same document.
fn other_winner_with_same_paper(desk: &Desk, choices: &v1::UnitChoices) -> Option<u64> {
    let recorded = draft_store::all(&desk.folder).into_iter();
    let recorded = recorded.filter(|item| item.meta.is_recorded);
    recorded
        .filter_map(|item| drafts::body_of(&item.entry, EntryKind::UnitChoices).ok())
        .filter(|earlier: &v1::UnitChoices| {
            earlier.lottery_id == choices.lottery_id
                && earlier.document_hash == choices.document_hash
        })
        .flat_map(|earlier| earlier.choices)
        .map(|choice| choice.serial)
        .find(|serial| choices.choices.iter().all(|it| it.serial != *serial))
}

async fn lottery(session: &Session, id: &[u8]) -> Result<Proven, DeskError> {
    let id = Hash::from_slice(id).unwrap_or_default();
    Ok(Proven::read(session, &id).await?)
}
