//! `cairn audit authority`: lists all acts of an authority in a period.

use std::path::PathBuf;

use cairn_audit::code::orders::{self, Ordered};
use cairn_client::json::words;
use cairn_client::text::many;
use cairn_ledger::edition::RECOGNITION_ACTS;
use cairn_proto::v1::{self, ActKind};
use clap::Args;
use serde::Serialize;

use super::period::Period;
use crate::certificate::Certificate;
use crate::commands::proof;
use crate::commands::status_label::label;
use crate::exit::Failure;
use crate::global::{Format, Global};
use crate::output::{self, count, ledger_time, timestamp};
use crate::period::DAYS;

/// `cairn audit authority`
#[derive(Debug, Args)]
pub struct Authority {
    #[command(flatten)]
    period: Period,
    /// With -o json, print one object that contains the list of acts and the period that the list covers,
    /// instead of one line per act
    #[arg(long)]
    as_object: bool,
    /// Write the acts with their proof to this file, which you can verify offline with cairn proof verify
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// One act, as it is printed; with -o json, one per line.
#[derive(Debug, Serialize)]
struct Act {
    #[serde(skip)]
    ledger_time: String,
    timestamp_ms: u64,
    #[serde(skip)]
    act: String,
    /// The act as HTTP spells it.
    act_kind: String,
    leaf_index: u64,
    height: u64,
    region: String,
    order: String,
    reason: String,
    codes: u32,
    rejected: u32,
    /// The end of renewed codes, or of a recognition.
    #[serde(skip_serializing_if = "Option::is_none")]
    until_ms: Option<u64>,
    /// The chain id of the recognised ledger, or of the rejected order's ledger.
    #[serde(skip_serializing_if = "String::is_empty")]
    ledger: String,
    /// Whose days the dates in the command are.
    days_of: String,
    /// What the order says, if the act belongs to one.
    #[serde(flatten)]
    details: Option<OrderView>,
}

/// An order, as it is printed.
#[derive(Debug, Serialize)]
struct OrderView {
    status: &'static str,
    /// 0: the status holds until the code expires.
    lapses_at_ms: u64,
    on_lapse: &'static str,
    legal_basis: String,
    operator: String,
    rule_version: String,
    corrects: Option<String>,
    approvers: Vec<ApproverView>,
}

#[derive(Debug, Serialize)]
struct ApproverView {
    name: String,
    public_key: String,
}

impl OrderView {
    fn of(ordered: &Ordered) -> OrderView {
        let order = &ordered.order;
        let approvers = ordered.approvers.iter().map(|approver| ApproverView {
            name: approver.name.clone(),
            public_key: hex::encode(&approver.public_key),
        });
        OrderView {
            status: label(order.status()),
            lapses_at_ms: order.lapses_at_ms,
            on_lapse: label(order.on_lapse()),
            legal_basis: order.legal_basis.clone(),
            operator: order.operator.clone(),
            rule_version: order.rule_version.clone(),
            corrects: (!order.corrects.is_empty()).then(|| hex::encode(&order.corrects)),
            approvers: approvers.collect(),
        }
    }

    fn text(&self) -> String {
        let mut status = self.status.to_owned();
        if self.lapses_at_ms > 0 {
            status += &format!(
                " until {}, then {}",
                timestamp(self.lapses_at_ms),
                self.on_lapse
            );
        }
        let names: Vec<&str> = self.approvers.iter().map(|one| &*one.name).collect();
        let approved = match &names[..] {
            [] => "no approver".to_owned(),
            names => format!("approved by {}", names.join(", ")),
        };
        format!("  {status}; legal basis: {}; {approved}", self.legal_basis)
    }
}

/// All acts, and what the list covers.
#[derive(Debug, Serialize)]
struct ActsView {
    authority: String,
    from_ms: u64,
    /// End of the covered period, which is not part of it.
    to_ms: u64,
    /// Whether the period that was asked for goes on after the newest block.
    ends_early: bool,
    acts: Vec<Act>,
    certificate: Certificate,
}

fn view(act: &v1::AuthorityAct, ordered: Option<&Ordered>) -> Act {
    let act_kind = match act.kind() {
        ActKind::Unspecified => "unknown".to_owned(),
        kind => words::bare(kind.as_str_name(), "ACT_KIND_"),
    };
    Act {
        ledger_time: timestamp(act.timestamp_ms),
        timestamp_ms: act.timestamp_ms,
        act: act_kind.replace('-', " "),
        act_kind,
        leaf_index: act.leaf_index,
        height: act.height,
        region: act.region.clone(),
        // An act has at most one of them.
        order: hex::encode([&act.order_id[..], &act.rejected_order_id].concat()),
        reason: act.reason.clone(),
        codes: act.codes,
        rejected: act.rejected,
        until_ms: Some(act.until_ms).filter(|ms| *ms > 0),
        ledger: hex::encode(&act.genesis_hash),
        days_of: DAYS.label(act.timestamp_ms),
        details: ordered.map(OrderView::of),
    }
}

fn line(act: &Act) -> String {
    let rejected = match act.rejected {
        0 => String::new(),
        left_out if act.until_ms.is_some() => format!(", {} not renewed", count(left_out.into())),
        rejected => format!(", {} rejected", count(rejected.into())),
    };
    let codes = match act.codes {
        0 if act.rejected == 0 => String::new(),
        codes => format!("  {}{rejected}", many(codes.into(), "code")),
    };
    let details = act.details.as_ref().map(OrderView::text);
    let ledger = act.ledger.get(..16).map(|id| format!("  ledger {id}"));
    let until = act.until_ms.map(|ms| format!("  until {}", timestamp(ms)));
    let details: String = [details, ledger, until].into_iter().flatten().collect();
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
    format!(
        "{at} (ledger time)  {act:<15} leaf {leaf_index}  {region}  {order}  {reason}{codes}{details}"
    )
}

impl Authority {
    /// Lists the acts, and the period for which the list is complete.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let session = self.period.connect(global).await?;
        let listed = self.period.list(&session).await?;
        if let Some(out) = &self.out {
            proof::write(out, listed.proven.file(&session.chain)?)?;
            output::note(format_args!("{} proves this list offline", out.display()));
        }
        let asked = &listed.asked;
        let all = &listed.proven.acts;
        let orders = orders::of_acts(&session, &all.acts).await?;
        let acts = all.acts.iter();
        let acts = acts.map(|act| view(act, orders.get(&act.order_id)));
        if self.as_object && global.output == Format::Json {
            let whole = ActsView {
                authority: asked.authority.to_string(),
                from_ms: asked.from_ms,
                to_ms: all.to_ms,
                ends_early: listed.ends_early(),
                acts: acts.collect(),
                certificate: Certificate::of(&listed.proven.checkpoint),
            };
            output::print(global, &whole, |_| Vec::new());
        } else {
            acts.for_each(|act| output::event(global, &act, line));
        }
        output::note(format_args!(
            "{} from {} to before {}: the list is complete as of the checkpoint at block {} of {}; \
             days of {}",
            many(all.acts.len() as u64, "act"),
            timestamp(asked.from_ms),
            ledger_time(all.to_ms),
            all.height,
            ledger_time(all.as_of_ms),
            DAYS.label(all.to_ms)
        ));
        if !RECOGNITION_ACTS.is_in(session.chain.genesis.rules_version) {
            output::note(format_args!(
                "warning: recognitions and rejections of orders from before edition {} are not in \
                 this log; list them with: cairn entry list --kind \
                 recognition,recognition-revoke,order-rejection",
                RECOGNITION_ACTS.first_edition()
            ));
        }
        self.period.note_ends(&listed);
        Ok(())
    }
}
