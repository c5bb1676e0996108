//! Proves whether the values in entries still hold, and whether their authors are revoked.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::json::kv as json;
use cairn_client::kv::{self, Version};
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::timestamp;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers::NAMESPACE;
use cairn_ledger::verify::facts::{AUTHOR_REVOKED, ValueStatus};
use cairn_proto::v1::{self, EntryKind};
use serde_json::Value;

use crate::signers::Signers;

/// What is proven now about the value in an entry.
#[derive(Debug)]
pub struct ValueNow {
    /// `None`: the rules rejected the entry, so its value never held.
    pub standing: Option<ValueStatus>,
    /// The latest version and the time as of which it is that, if the standing rests on it.
    pub latest: Option<(Version, u64)>,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
}

impl ValueNow {
    /// What stands before the value: its standing, and then that its author is revoked.
    pub fn remarks(&self) -> Vec<Bilingual> {
        let zh = match self.standing {
            None => "这个内容从未生效：记录被账本的规则拒绝".to_owned(),
            Some(ValueStatus::Latest) => "这是该名称的最新版本".to_owned(),
            Some(ValueStatus::Replaced(version)) => {
                format!("这个内容已不再有效：它已被第 {version} 版取代")
            }
            Some(ValueStatus::MayBeReplaced) => {
                "这个内容可能已不再有效：它可能已被新的版本（例如撤销）取代".to_owned()
            }
        };
        let en = (self.standing).map_or(json::NEVER_HELD.to_owned(), |known| known.to_string());
        let revoked = self.author_revoked.then(|| {
            Bilingual::new(
                "该单位的密钥已被撤销，它登记的内容不再有人更新；如果密钥曾被盗用，其中一些可能是盗用者写入的",
                AUTHOR_REVOKED,
            )
        });
        [Bilingual::new(zh, en)]
            .into_iter()
            .chain(revoked)
            .collect()
    }

    /// The time as of which the standing is proven.
    pub fn as_of_ms(&self) -> Option<u64> {
        self.latest.as_ref().map(|(_, as_of_ms)| *as_of_ms)
    }

    /// The facts for programs. `body` is empty if it is not known.
    pub fn facts(&self, body: &Bytes) -> Value {
        let envelope = v1::Envelope {
            kind: EntryKind::NamedValue.into(),
            ..Default::default()
        };
        let mut facts = json::of_entry(self.standing, &envelope, body, &[])[json::KEY].take();
        facts["latest_as_of"] = self.as_of_ms().map(timestamp).into();
        facts["author_revoked"] = self.author_revoked.into();
        facts
    }
}

/// Asks about the values of many entries, and about each author once.
#[derive(Debug)]
pub struct Values<'a> {
    session: &'a Session,
    signers: Signers<'a>,
    /// By the author's id.
    revoked: BTreeMap<Bytes, bool>,
    unproven: Option<Failure>,
}

impl<'a> Values<'a> {
    /// Has asked nothing yet.
    pub fn new(session: &'a Session) -> Values<'a> {
        Values {
            session,
            signers: Signers::new(session),
            revoked: BTreeMap::new(),
            unproven: None,
        }
    }

    /// Why no node proved latest versions, so that values may be replaced.
    pub fn unproven(&self) -> Option<&Failure> {
        self.unproven.as_ref()
    }

    /// One result for each entry, which is given with its leaf unless it was rejected. `None`: it puts no value.
    pub async fn of(
        &mut self,
        entries: &[(&v1::Envelope, Option<u64>)],
    ) -> Result<Vec<Option<ValueNow>>, Failure> {
        let mut subjects = Vec::new();
        for (envelope, leaf) in entries {
            if envelope.kind() == EntryKind::NamedValue && leaf.is_some() {
                subjects.push(Hash::from_slice(&envelope.subject).unwrap_or_default());
            }
        }
        let (versions, as_of_ms) = self.latest(&subjects).await?;
        let mut versions = versions.into_iter();
        let mut all = Vec::new();
        for (envelope, leaf) in entries {
            if envelope.kind() != EntryKind::NamedValue {
                all.push(None);
                continue;
            }
            let latest = leaf.and_then(|_| versions.next().flatten());
            let state = latest.as_ref().map(|latest| &latest.state);
            let standing = leaf.and_then(|leaf| ValueStatus::of(envelope.kind(), leaf, state));
            let latest = latest.filter(|_| standing != Some(ValueStatus::MayBeReplaced));
            all.push(Some(ValueNow {
                standing,
                latest: latest.map(|latest| (latest, as_of_ms)),
                author_revoked: self.is_revoked(&envelope.author).await?,
            }));
        }
        Ok(all)
    }

    /// The same for one accepted entry.
    pub async fn of_one(
        &mut self,
        envelope: &v1::Envelope,
        leaf: u64,
    ) -> Result<Option<ValueNow>, Failure> {
        Ok(self.of(&[(envelope, Some(leaf))]).await?.pop().flatten())
    }

    /// No versions if no node proves them: replicas and nodes of release 0.1.3 show entries, but cannot answer this.
    async fn latest(&mut self, subjects: &[Hash]) -> Result<(Vec<Option<Version>>, u64), Failure> {
        if self.unproven.is_none() {
            match kv::latest(self.session, subjects).await {
                Ok(proven) => return Ok(proven),
                Err(failure) => match failure.kind() {
                    FailureKind::InvalidProof | FailureKind::Fork => return Err(failure),
                    _ => self.unproven = Some(failure),
                },
            }
        }
        Ok(Default::default())
    }

    async fn is_revoked(&mut self, key: &[u8]) -> Result<bool, Failure> {
        let id = self.signers.of_entry(key).await?.id;
        if let Some(known) = self.revoked.get(&id) {
            return Ok(*known);
        }
        let author: Option<v1::Author> = self.session.map_message(NAMESPACE, &id).await?;
        let is_revoked = author.is_some_and(|author| author.public_key.is_empty());
        self.revoked.insert(id, is_revoked);
        Ok(is_revoked)
    }
}
