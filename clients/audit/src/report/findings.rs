//! Finds and counts the entries of a period, of an office, or about a document.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::author_search::AuthorKey;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::evidence;
use cairn_ledger::apps::health_codes::code::ORDER_NAMESPACE;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, Visibility};

use crate::dates;
use crate::search::{Filter, Found, Outcomes, Search, Signer};
use crate::signers::Signers;
use crate::values::{Recorded, Values, ValuesNow};

/// Which entries a report has.
#[derive(Debug, Clone, Copy)]
pub(crate) enum About<'a> {
    Period,
    Office(&'a AuthorKey),
    Document(Hash),
}

/// Numbers of entries.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Total {
    pub accepted: u64,
    pub rejected: u64,
}

/// What a search has found.
#[derive(Debug)]
pub(crate) struct Findings<'a> {
    pub about: About<'a>,
    /// The period that was asked for. That of `filter` may be a part of it.
    pub period: (u64, Option<u64>),
    pub filter: Filter,
    /// The office's authors that signed something, or the one that was named by its id.
    pub office: BTreeMap<Bytes, String>,
    /// By the author's name and id, and by kind.
    pub totals: BTreeMap<(String, Bytes, EntryKind), Total>,
    pub listed: Vec<Listed>,
    /// The checkpoint up to which the findings are complete.
    pub checkpoint: CertifiedCheckpoint,
}

/// An entry that is shown by itself.
#[derive(Debug)]
pub(crate) struct Listed {
    pub found: Found,
    /// Whether the public cannot read its body.
    pub is_secret: bool,
    /// Whether its values still hold, if it writes to a register.
    pub values: Option<ValuesNow>,
}

/// Searches the ledger, from a time on and before another one.
pub(crate) async fn find<'a>(
    session: &Session,
    about: About<'a>,
    (since_ms, to_ms): (u64, Option<u64>),
    max_listed: u64,
    progress: &dyn Progress,
) -> Result<Findings<'a>, Failure> {
    let mut filter = Filter {
        since_ms,
        to_ms,
        outcomes: Outcomes::All,
        ..Filter::default()
    };
    let mut office = BTreeMap::new();
    match about {
        About::Period => {}
        About::Office(AuthorKey::Id(key)) => {
            let signer = Signers::new(session).find(key.as_bytes()).await?;
            office.extend(signer.map(|signer| (signer.id, signer.name)));
            filter.signers = vec![AuthorKey::Id(*key)];
        }
        About::Office(name) => filter.signers = vec![name.clone()],
        About::Document(hash) => {
            (filter.subject, filter.kinds) = (Some(hash), vec![EntryKind::Evidence]);
            if since_ms == 0 && to_ms.is_none() {
                (filter.since_ms, filter.to_ms) = period_of(session, &hash).await?;
            }
        }
    }
    let mut search = Search::new(session, &filter, progress).await?;
    let mut totals = BTreeMap::<_, Total>::new();
    let mut shown = Vec::new();
    while let Some(found) = search.next().await? {
        // The filter also finds an entry by its id, which is no record of a document with that hash.
        if filter
            .subject
            .is_some_and(|hash| found.envelope.subject != hash.0[..])
        {
            continue;
        }
        let signers = found.approvers.iter().chain([&found.author]);
        let own = signers.filter(|signer| signer.is_one_of(&filter.signers));
        office.extend(own.map(|signer| (signer.id.clone(), signer.name.clone())));
        let Signer { name, id, .. } = found.author.clone();
        let total = totals.entry((name, id, found.envelope.kind())).or_default();
        match found.outcome {
            Ok(_) => total.accepted += 1,
            Err(_) => total.rejected += 1,
        }
        if (shown.len() as u64) < max_listed {
            shown.push(found);
        }
    }
    dates::take_earliest(session, &mut shown).await?;
    let mut listed = Vec::new();
    for found in shown {
        listed.push(Listed::of(session, found).await?);
    }
    let mut entries = Vec::new();
    for one in &listed {
        entries.push(Recorded::found(&one.found));
    }
    let values = Values::new(session).of(&entries).await?;
    for (one, values) in listed.iter_mut().zip(values) {
        one.values = values;
    }
    Ok(Findings {
        checkpoint: search.checkpoint().clone(),
        about,
        period: (since_ms, to_ms),
        filter,
        office,
        totals,
        listed,
    })
}

/// The period that has the record of a document. The map proves that no other one has, so the whole ledger
/// need not be read.
async fn period_of(session: &Session, hash: &Hash) -> Result<(u64, Option<u64>), Failure> {
    let proven = session
        .map_value(evidence::NAMESPACE, hash.as_bytes())
        .await?;
    let Some(value) = proven.value else {
        return Ok((proven.checkpoint.header().timestamp_ms, None));
    };
    let record: v1::EvidenceState = canonical::decode(&value)
        .map_err(|error| Failure::invalid_proof(format!("the record of the document: {error}")))?;
    Ok((record.timestamp_ms, Some(record.timestamp_ms + 1)))
}

impl Listed {
    async fn of(session: &Session, mut found: Found) -> Result<Listed, Failure> {
        // The body of an order is restricted, but the map has the same text for everybody.
        let is_order = found.envelope.kind() == EntryKind::StatusOrder && found.outcome.is_ok();
        if is_order && found.body.is_none() {
            let state = session.map_message::<v1::OrderState>(ORDER_NAMESPACE, found.id.as_bytes());
            let order = state.await?.and_then(|state| state.order);
            found.body = order.map(|order| canonical::encode(&order));
        }
        let is_public = match found.envelope.visibility() {
            Visibility::Public => true,
            _ => is_order,
        };
        let is_secret = !is_public && found.body.is_some();
        Ok(Listed {
            found,
            is_secret,
            values: None,
        })
    }
}

impl Findings<'_> {
    /// The numbers of all entries.
    pub(crate) fn total(&self) -> Total {
        let add = |sum: Total, total: &Total| Total {
            accepted: sum.accepted + total.accepted,
            rejected: sum.rejected + total.rejected,
        };
        self.totals.values().fold(Total::default(), add)
    }

    /// How many entries were found, and how many are listed.
    pub(crate) fn counts(&self) -> (u64, u64) {
        let total = self.total();
        (total.accepted + total.rejected, self.listed.len() as u64)
    }
}
