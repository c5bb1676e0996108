//! What applicants check on the office's list besides their names: tier and tickets.

use cairn_client::text::many;
use cairn_proto::v1;
use serde::Serialize;

/// What people check on the office's list besides their names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Listed {
    /// The name of the tier in which the row was registered.
    #[serde(rename = "registered_in")]
    pub tier: String,
    /// The number of tickets.
    pub tickets: u32,
}

impl Listed {
    /// Whether there is something to check: several tiers, or a notice period.
    pub(crate) fn is_checked(lottery: &v1::LotteryState) -> bool {
        let rules = lottery.rules.as_ref();
        rules.is_some_and(|rules| rules.tiers.len() > 1 || rules.notice_ms > 0)
    }

    /// What the list says about a row with this tier and number of tickets. None if there is nothing to
    /// check.
    pub fn of(lottery: &v1::LotteryState, (tier, tickets): (u32, u32)) -> Option<Listed> {
        let tiers = &lottery.rules.as_ref()?.tiers;
        let tier = tiers.get(usize::try_from(tier).ok()?)?;
        Listed::is_checked(lottery).then(|| Listed {
            tier: tier.name.clone(),
            tickets,
        })
    }

    /// The tier and, if there are several, the tickets.
    pub fn label(&self) -> String {
        match self.tickets {
            1 => self.tier.clone(),
            tickets => format!("{}, {}", self.tier, many(tickets.into(), "ticket")),
        }
    }
}
