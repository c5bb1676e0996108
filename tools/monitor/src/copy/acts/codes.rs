//! Acts of authorities other than orders: renewals, recognitions, and rejections of orders.

use cairn_client::text::timestamp;
use cairn_proto::v1::{self, EntryKind};
use serde_json::json;

use super::act::Act;
use super::governance::region;
use crate::copy::error::Result;
use crate::event::EventType;

pub(super) fn entry(act: &Act<'_>) -> Result<()> {
    use EventType::{OrderNotRecognised, RecognitionChanged};
    let (event_type, what, place) = match act.entry.envelope.kind() {
        EntryKind::CodeIssue => return renewal(act),
        EntryKind::Recognition => {
            let body = act.public_body::<v1::Recognition>();
            let until = body
                .as_ref()
                .map(|it| format!(" until {}", timestamp(it.not_after_ms)));
            let what = format!(
                "recognised the ledger {}{}",
                act.subject(),
                until.unwrap_or_default()
            );
            (RecognitionChanged, what, body.map(|it| it.region))
        }
        EntryKind::RecognitionRevoke => {
            let body = act.public_body::<v1::RecognitionRevoke>();
            let what = format!("ended the recognition of the ledger {}", act.subject());
            (RecognitionChanged, what, body.map(|it| it.region))
        }
        EntryKind::OrderRejection => {
            let body = act.public_body::<v1::OrderRejection>();
            let did = match body.as_ref().map(|it| it.revoke) {
                Some(false) => "rejected",
                Some(true) => "ended the rejection of",
                None => "rejected, or ended the rejection of,",
            };
            let what = format!("{did} the order {}", act.subject());
            (OrderNotRecognised, what, body.map(|it| it.region))
        }
        _ => return Ok(()),
    };
    let (name, place) = (act.name_of(&act.signers.author)?, region(place));
    act.report_with_body(event_type, format!("for {place}, {name} {what}"))
}

/// A city's renewal has thousands of entries, so there is one event for each authority, region and end. The
/// authority's log shows these three to everybody.
fn renewal(act: &Act<'_>) -> Result<()> {
    let Some(given) = act.body::<v1::CodeIssue>() else {
        return Ok(());
    };
    super::expiry::note(act, &given)?;
    if !given.renew {
        return Ok(());
    }
    let (authority, region, until_ms) = (&act.signers.author, &given.region, given.valid_until_ms);
    let (name, until) = (act.name_of(authority)?, timestamp(until_ms));
    let about = format!("{authority}:{until_ms}:{}", hex::encode(region));
    let message = format!("{name} renews codes in {region} until {until}");
    let details = json!({ "authority": authority, "region": region, "until": until });
    let event = (EventType::CodesRenewed, &about[..]);
    act.reporter.report(act.header, event, message, details)
}
