//! Selects the codes that an order includes.
//!
//! An order is urgent, so a code that it would ease does not stop it. The order leaves that code out, unless easing
//! is intended. [`Overlap::is_included`](super::overlap::Overlap::is_included) decides for each code.

use std::collections::BTreeSet;

use cairn_audit::code::mandate;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_client::text::many;
use cairn_ledger::entry::Signer;
use cairn_lists::problems::Problems;
use cairn_proto::v1::{self, CodeStatus};

use super::Order;
use super::changes::Code;
use super::effect::{Eased, Effect};
use super::left_out::{LeftOut, first_lines};
use super::overlap::Easing;
use crate::code::{edition, listed};

/// The time at which easing is judged: the earlier of this machine's and the latest certificate's. A clock that is
/// ahead would otherwise take a restriction for lapsed.
pub async fn present_ms(session: &Session) -> u64 {
    session.ledger_time_ms().await.min(system::now_ms())
}

/// The codes of a list, divided into those that an order includes and those that it leaves out.
pub(super) struct Selection {
    /// The included codes, in ascending order.
    pub codes: Vec<Code>,
    /// The included codes that the order eases or shortens, in the order of their lines.
    pub eased: Vec<Eased>,
    /// The other codes, in the order of their lines.
    pub left_out: Vec<LeftOut>,
    /// How many codes of the list have which status now.
    pub statuses: Bilingual,
}

impl Selection {
    /// A warning that names the codes which become stricter now, but lose later days of their present restriction.
    /// A code has only one status, so no order can keep both.
    pub(crate) fn warning(&self) -> Option<String> {
        let eased = self.eased.iter();
        let shortened = eased.filter(|eased| eased.overlap.easing == Easing::StricterButShorter);
        let shortened = Vec::from_iter(shortened);
        if shortened.is_empty() {
            return None;
        }
        let lines = shortened.iter().map(|eased| {
            let present = eased.overlap.present.label();
            format!("line {}: was {present}", eased.listed.line)
        });
        Some(format!(
            "warning: this order is stricter for {}, but ends before the restriction that it replaces; the \
             remaining days need another order when this one lapses{}",
            many(shortened.len() as u64, "code"),
            first_lines(lines)
        ))
    }
}

impl Order {
    /// What the order would do at `now_ms` ([`present_ms`]), under this mandate. Codes that were never issued, or belong to another region,
    /// are added to the problems.
    pub async fn effect(
        &self,
        session: &Session,
        mandate: Option<&v1::Mandate>,
        now_ms: u64,
        problems: &mut Problems,
    ) -> Result<Effect, Failure> {
        let codes = self.states(session, problems).await?;
        self.effect_on(session, mandate, &codes, now_ms).await
    }

    /// Whether the order is meant to ease restrictions.
    pub(super) fn is_easing_intended(&self) -> bool {
        self.ease || self.order.status() == CodeStatus::Green || !self.order.corrects.is_empty()
    }

    /// Divides the codes. Those that were never issued, or belong to another region, are added to the problems.
    pub(super) async fn select(
        &self,
        session: &Session,
        authority: &dyn Signer,
        problems: &mut Problems,
    ) -> Result<Selection, Failure> {
        let mandate = mandate::in_force(session, authority, &self.order.region).await?;
        let mut codes = self.states(session, problems).await?;
        let now_ms = present_ms(session).await;
        let effect = self
            .effect_on(session, mandate.as_ref(), &codes, now_ms)
            .await?;
        let statuses = effect.statuses();
        let is_included = |eased: &Eased| eased.overlap.is_included(self.is_easing_intended());
        let (eased, left_out): (Vec<Eased>, Vec<Eased>) =
            effect.eased.into_iter().partition(is_included);
        let left_out_codes = BTreeSet::from_iter(left_out.iter().map(|eased| eased.listed.code));
        codes.retain(|(code, _)| !left_out_codes.contains(code));
        Ok(Selection {
            codes,
            eased,
            left_out: left_out.iter().map(LeftOut::from_eased).collect(),
            statuses,
        })
    }

    /// The codes of the order's region with their states, in ascending order.
    async fn states(
        &self,
        session: &Session,
        problems: &mut Problems,
    ) -> Result<Vec<Code>, Failure> {
        let mut codes =
            listed::of_region(session, &self.order.region, &self.codes, problems).await?;
        codes.sort_unstable_by_key(|(code, _)| *code);
        Ok(codes)
    }

    async fn effect_on(
        &self,
        session: &Session,
        mandate: Option<&v1::Mandate>,
        codes: &[Code],
        now_ms: u64,
    ) -> Result<Effect, Failure> {
        let edition = edition(session).await?;
        let order = self.compose(&[], system::now_ms());
        Ok(Effect::of(
            &order,
            &self.codes,
            codes,
            mandate,
            now_ms,
            edition,
        ))
    }
}
