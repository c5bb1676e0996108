//! `cairn audit authority`: lists all acts of an authority in a period.

use cairn_client::session;
use cairn_client::text::many;
use cairn_office::audit::acts::{self, Acts};
use cairn_proto::v1::{self, ActKind};
use clap::Args;
use serde::Serialize;

use super::period::{DAYS, Period};
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time, timestamp};

/// `cairn audit authority`
#[derive(Debug, Args)]
pub struct Authority {
    #[command(flatten)]
    period: Period,
}

/// One act, as it is printed; with -o json, one per line.
#[derive(Debug, Serialize)]
struct Act {
    ledger_time: String,
    timestamp_ms: u64,
    act: &'static str,
    leaf_index: u64,
    height: u64,
    region: String,
    order: String,
    reason: String,
    codes: u32,
    rejected: u32,
    /// Whose days the dates in the command are.
    days_of: String,
}

/// The name of a kind of act.
fn name(kind: ActKind) -> &'static str {
    match kind {
        ActKind::Unspecified => "unknown",
        ActKind::Ordered => "ordered",
        ActKind::TookEffect => "took effect",
        ActKind::CodesIssued => "codes issued",
        ActKind::MandateGranted => "mandate granted",
        ActKind::MandateRevoked => "mandate revoked",
    }
}

fn view(act: &v1::AuthorityAct) -> Act {
    Act {
        ledger_time: timestamp(act.timestamp_ms),
        timestamp_ms: act.timestamp_ms,
        act: name(act.kind()),
        leaf_index: act.leaf_index,
        height: act.height,
        region: act.region.clone(),
        order: hex::encode(&act.order_id),
        reason: act.reason.clone(),
        codes: act.codes,
        rejected: act.rejected,
        days_of: DAYS.label(act.timestamp_ms),
    }
}

fn line(act: &Act) -> String {
    let rejected = match act.rejected {
        0 => String::new(),
        rejected => format!(", {} rejected", count(rejected.into())),
    };
    let codes = match act.codes {
        0 => String::new(),
        codes => format!("  {}{rejected}", many(codes.into(), "code")),
    };
    let Act {
        ledger_time: at,
        act,
        leaf_index,
        region,
        order,
        reason,
        ..
    } = act;
    let order = order.get(..16).unwrap_or_default();
    format!("{at} (ledger time)  {act:<15} leaf {leaf_index}  {region}  {order}  {reason}{codes}")
}

impl Authority {
    /// Lists the acts, and the period for which the list is complete.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let session = session::connect(&global.settings()?).await?;
        let query = self.period.to_query(&session).await?;
        let Acts {
            acts,
            to_ms,
            height,
            as_of_ms,
        } = acts::all(&session, &query).await?;
        for act in &acts {
            output::event(global, &view(act), line);
        }
        output::note(format_args!(
            "{} from {} to {}: all of them, by the checkpoint of block {height} of {}; days of {}",
            many(acts.len() as u64, "act"),
            timestamp(query.from_ms),
            ledger_time(to_ms),
            ledger_time(as_of_ms),
            DAYS.label(to_ms)
        ));
        Ok(())
    }
}
