//! What an office has to know before it signs a draft. It follows from the ledger's present state, so it is shown
//! only while the draft is open.

use cairn_client::drafts;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::choices::ChoiceHistory;
use cairn_ledger::lottery::rows::number_of;
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::{list, open, told};
use cairn_proto::v1::{self, ChoiceResult, EntryKind};
use maud::{Markup, html};

use crate::error::DeskError;
use crate::pages::lottery::about::{self, sentence};
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, notice, untrusted_str};

/// People at several desks need at least this long to click.
const SHORT_PERIOD_MS: u64 = 60_000;

/// The warnings about a draft. Fails if they are unknown, or if nobody should sign it.
pub async fn of(
    msg: Messages,
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Markup, DeskError> {
    match drafts::envelope(entry)?.kind() {
        EntryKind::LotteryOpen => opening(msg, session, entry).await,
        kind @ EntryKind::UnitChoices => {
            units_taken_away(msg, session, &drafts::body_of(entry, kind)?).await
        }
        kind @ EntryKind::LotteryCertify => {
            let body: v1::LotteryCertify = drafts::body_of(entry, kind)?;
            let lottery = lottery(session, &body.lottery_id).await?;
            let facts = list::facts(session, &lottery).await?;
            Ok(about::warnings(msg, &facts))
        }
        _ => Ok(html! {}),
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
    let influence = told::influence(&review.influence);
    // These two have places of their own.
    let others = told::others(&review.others);
    let warns_of_others = others.iter().any(|others| review.warnings.contains(others));
    let shown = [Some(influence.clone()), others];
    let rest = review.warnings.into_iter();
    let rest = rest.filter(|warning| !shown.iter().flatten().any(|one| one == warning));
    Ok(html! {
        @if is_short { (notice("care", &html! { p { strong { (msg.short_contribution_period()) } } })) }
        @if warns_of_others { (about::other_draws(msg, &review.others)) }
        @for warning in rest { (notice("care", &html! { p { strong { (sentence(msg, &warning)) } } })) }
        (widgets::facts(&[(msg.who_could_choose(), html! { strong { (sentence(msg, &influence)) } })]))
    })
}

/// The flats that winners hold now, and lose by these choices.
async fn units_taken_away(
    msg: Messages,
    session: &Session,
    choices: &v1::UnitChoices,
) -> Result<Markup, DeskError> {
    let lottery = lottery(session, &choices.lottery_id).await?;
    let mut warnings = Vec::new();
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
        @for warning in &warnings { (notice("care", &html! { p { strong { (warning) } } })) }
    })
}

async fn lottery(session: &Session, id: &[u8]) -> Result<Proven, DeskError> {
    let id = Hash::from_slice(id).unwrap_or_default();
    Ok(Proven::read(session, &id).await?)
}
