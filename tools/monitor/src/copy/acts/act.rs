//! One entry with its block and its signers, and how its events are written.

use cairn_client::text::timestamp;
use cairn_json::words;
use cairn_ledger::chain::Chain;
use cairn_ledger::verify::blocks::BlockEntry;
use cairn_proto::v1;
use prost::Message;
use rusqlite::Connection;
use serde_json::{Value, json};

use crate::config::Config;
use crate::copy::error::Result;
use crate::copy::rows::{self, Signers};
use crate::copy::{outbox, read};
use crate::event::{Event, EventType};
use crate::feed::body_json;

pub(super) struct Reporter<'a> {
    pub db: &'a Connection,
    pub chain: &'a Chain,
    pub config: &'a Config,
}

impl Reporter<'_> {
    /// Reports what a block recorded.
    pub(crate) fn report(
        &self,
        header: &v1::Header,
        (event_type, about): (EventType, &str),
        message: String,
        details: Value,
    ) -> Result<()> {
        if header.timestamp_ms < self.config.since_ms {
            return Ok(());
        }
        let mut event = Event::new(&self.chain.id, event_type, about, message, details);
        event.time = timestamp(header.timestamp_ms);
        outbox::add(self.db, &event.at(header.height))
    }
}

/// Events that the releases lack are reported from this edition on. For the blocks of earlier ones, a new copy
/// must have the same events as a copy that a release has made.
const FIRST_EDITION_WITH_ALL_EVENTS: u32 = 6;

pub(super) struct Act<'a> {
    pub reporter: &'a Reporter<'a>,
    pub header: &'a v1::Header,
    pub entry: &'a BlockEntry,
    pub signers: &'a Signers,
}

impl Act<'_> {
    pub(crate) fn db(&self) -> &Connection {
        self.reporter.db
    }

    /// The body, unless it is withheld.
    pub(crate) fn body<M: Message + Default>(&self) -> Option<M> {
        let body = &self.entry.signed.body;
        M::decode(body.clone()).ok().filter(|_| !body.is_empty())
    }

    /// The body, unless it is restricted: events go to programs that are not auditors.
    pub(crate) fn public_body<M: Message + Default>(&self) -> Option<M> {
        self.body().filter(|_| self.is_public())
    }

    pub(crate) fn has_all_events(&self) -> bool {
        self.header.rules_version >= FIRST_EDITION_WITH_ALL_EVENTS
    }

    pub(crate) fn is_public(&self) -> bool {
        match self.entry.envelope.visibility() {
            v1::Visibility::Public => self.entry.outcome.rejected == 0,
            _ => false,
        }
    }

    pub(crate) fn subject(&self) -> String {
        hex::encode(&self.entry.envelope.subject)
    }

    pub(crate) fn time(&self) -> String {
        timestamp(self.header.timestamp_ms)
    }

    pub(crate) fn name_of(&self, id: &str) -> Result<String> {
        read::name_of(self.db(), id)
    }

    /// Reports the entry, with its body if that is public.
    pub(crate) fn report_with_body(&self, event_type: EventType, message: String) -> Result<()> {
        let body = body_json(self.entry.envelope.kind(), &self.entry.signed.body);
        let body = body.filter(|_| self.is_public());
        let body = body.and_then(|body| serde_json::from_str::<Value>(&body).ok());
        self.report(event_type, message, json!({ "body": body }))
    }

    /// Reports the entry. `details` is an object, to which the entry's own keys are added.
    pub(crate) fn report(
        &self,
        event_type: EventType,
        message: String,
        details: Value,
    ) -> Result<()> {
        self.report_part(event_type, "", message, details)
    }

    /// Like [`Act::report`], for one of several events of one type, which `part` tells apart.
    pub(crate) fn report_part(
        &self,
        event_type: EventType,
        part: &str,
        message: String,
        mut details: Value,
    ) -> Result<()> {
        let (entry, Signers { author, approvers }) = (self.entry, self.signers);
        let is_accepted = entry.outcome.rejected == 0;
        details["entry"] = entry.id.to_string().into();
        details["leaf"] = is_accepted.then_some(entry.outcome.leaf_index).into();
        details["kind"] = words::kind_word(entry.envelope.kind()).into();
        details["subject"] = rows::hex_or_null(&entry.envelope.subject).into();
        details["author"] = json!(author);
        details["author_name"] = self.name_of(author)?.into();
        details["approvers"] = json!(approvers);
        let about = format!("{}{part}", entry.id);
        self.reporter
            .report(self.header, (event_type, &about), message, details)
    }
}
