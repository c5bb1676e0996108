//! What is proven now about the writes of an entry, in words and for programs.

use cairn_client::json::kv as json;
use cairn_client::kv::Version;
use cairn_client::language::Bilingual;
use cairn_client::text::{count, timestamp};
use cairn_ledger::apps::kv::recorded::RecordedWrite;
use cairn_ledger::verify::facts::{AUTHOR_REVOKED, ValueStatus};
use cairn_proto::v1::EntryKind;
use serde_json::{Value, json};

use super::entry::Recorded;
use crate::missing::Missing;

/// What is proven now about one write.
#[derive(Debug)]
pub struct WriteNow {
    /// The write.
    pub write: RecordedWrite,
    /// `None`: the rules rejected the entry, so its value never held.
    pub standing: Option<ValueStatus>,
    /// Whether the latest version of the name is proven to be a deletion, which can be this write.
    pub is_name_deleted: bool,
    /// The latest version, if that has replaced the only write of its entry.
    pub replaced_by: Option<Box<Version>>,
    /// Why the node has omitted the value. Of a value that is not the latest one, only
    /// `Values::explain_missing` finds that out.
    pub missing: Option<Missing>,
}

impl WriteNow {
    /// Whether the value still holds.
    pub fn remark(&self) -> Bilingual {
        if self.write.is_deletion {
            return self.remark_on_deletion();
        }
        if let (Some(ValueStatus::Replaced(version)), true) = (self.standing, self.is_name_deleted)
        {
            return Bilingual::new(
                format!("这个内容已不再有效：该名称已被撤销（第 {version} 版）"),
                format!("this value no longer holds: the name was deleted, by version {version}"),
            );
        }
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
        Bilingual::new(zh, en)
    }

    fn remark_on_deletion(&self) -> Bilingual {
        match self.standing {
            None => Bilingual::new(
                "这次撤销从未生效：记录被账本的规则拒绝",
                "this deletion never took effect: the rules rejected its entry",
            ),
            Some(ValueStatus::Latest) => Bilingual::new(
                "该名称已被撤销：这次撤销是它的最新版本",
                "the name is deleted: this deletion is its latest version",
            ),
            Some(ValueStatus::Replaced(version)) if self.is_name_deleted => Bilingual::new(
                format!("这次撤销之后，该名称曾重新登记，又被第 {version} 版撤销"),
                format!(
                    "the name was written after this deletion, and version {version} deleted it again"
                ),
            ),
            Some(ValueStatus::Replaced(version)) => Bilingual::new(
                format!("这次撤销已不再有效：它已被第 {version} 版取代"),
                format!("this deletion no longer holds: version {version} has replaced it"),
            ),
            Some(ValueStatus::MayBeReplaced) => Bilingual::new(
                "这一项撤销了该名称，但该名称此后可能已重新登记",
                "this write deleted the name, but a later version may have given it a value again",
            ),
        }
    }

    /// The standing for programs. A deletion is never "latest", which programs take for a value that holds.
    pub fn standing_key(&self) -> &'static str {
        match self.standing {
            Some(ValueStatus::Latest) if self.write.is_deletion => "deleted",
            standing => standing.map_or("rejected", ValueStatus::key),
        }
    }

    /// The facts for programs, after `Values::explain_missing`.
    pub fn facts(&self) -> Value {
        let mut facts = json!(json::WriteFacts::of(&self.write));
        facts["standing"] = self.standing_key().into();
        facts["latest_version"] = match self.standing {
            Some(ValueStatus::Replaced(version)) => version.into(),
            _ => Value::Null,
        };
        facts["is_name_deleted"] = match self.standing {
            Some(ValueStatus::Latest | ValueStatus::Replaced(_)) => self.is_name_deleted.into(),
            _ => Value::Null,
        };
        facts["state"] = json!(match self.missing {
            _ if self.write.is_deletion => "deleted",
            None => "present",
            Some(Missing::Erased(_)) => "erased",
            Some(Missing::Withheld | Missing::NotSent) => "withheld",
        });
        facts["erased_at_leaf"] = self.missing.and_then(Missing::erased_by).into();
        facts
    }
}

/// What is proven now about the values in an entry.
#[derive(Debug)]
pub struct ValuesNow {
    /// At least one, in the order of their positions.
    pub writes: Vec<WriteNow>,
    /// The time as of which the standings of all writes are proven.
    pub as_of_ms: Option<u64>,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
}

/// What a reader is told before the values of a revoked author.
pub(crate) fn revoked_author_remark() -> Bilingual {
    Bilingual::new(
        "该单位的密钥已被撤销，它登记的内容不再有人更新；如果密钥曾被盗用，其中一些可能是盗用者写入的",
        AUTHOR_REVOKED,
    )
}

impl ValuesNow {
    /// What stands before the values: their standing, and then that their author is revoked.
    pub fn remarks(&self) -> Vec<Bilingual> {
        let revoked = self.author_revoked.then(revoked_author_remark);
        [self.standing().1].into_iter().chain(revoked).collect()
    }

    /// Whether each write is proven to be the latest version of its name.
    pub fn are_latest(&self) -> bool {
        self.count_latest() == self.writes.len()
    }

    fn count_latest(&self) -> usize {
        let is_latest = |write: &&WriteNow| write.standing == Some(ValueStatus::Latest);
        self.writes.iter().filter(is_latest).count()
    }

    /// The standing of all values together, for programs and for people.
    pub fn standing(&self) -> (&'static str, Bilingual) {
        if let [only] = &self.writes[..] {
            return (only.standing_key(), only.remark());
        }
        let all = count(self.writes.len() as u64);
        let latest = self.count_latest();
        let replaced = count((self.writes.len() - latest) as u64);
        let has_deletions = self.writes.iter().any(|now| now.write.is_deletion);
        let (items, values) = if has_deletions {
            ("写入", "writes")
        } else {
            ("内容", "values")
        };
        let (key, mut zh, mut en) = if self.writes.iter().all(|write| write.standing.is_none()) {
            (
                "rejected",
                format!("这 {all} 项{items}从未生效：记录被账本的规则拒绝"),
                format!("these {all} {values} never held: the rules rejected their entry"),
            )
        } else if self.as_of_ms.is_none() {
            (
                ValueStatus::MayBeReplaced.key(),
                format!("这 {all} 项{items}可能已不再有效：它们可能已被新的版本（例如撤销）取代"),
                format!(
                    "these {all} {values} may no longer hold: later versions may have replaced them"
                ),
            )
        } else if self.are_latest() {
            (
                ValueStatus::Latest.key(),
                format!("这 {all} 项{items}都是各自名称的最新版本"),
                format!("each of these {all} {values} is the latest version of its name"),
            )
        } else {
            (
                if latest == 0 {
                    "replaced"
                } else {
                    "partly-replaced"
                },
                format!("这 {all} 项{items}中，有 {replaced} 项已被新的版本取代，不再有效"),
                format!("later versions have replaced {replaced} of these {all} {values}"),
            )
        };
        let deleted = self.writes.iter().filter(|now| now.is_name_deleted).count();
        if deleted > 0 {
            let verb = if deleted == 1 { "is" } else { "are" };
            let deleted = count(deleted as u64);
            zh = format!("{zh}；其中 {deleted} 个名称已被撤销");
            en = format!("{en}; {deleted} of the names {verb} deleted");
        }
        (key, Bilingual::new(zh, en))
    }

    /// The keys that the entry has beside its fields: `writes`, and `named_value` or `transaction`.
    pub fn facts(&self, entry: &Recorded<'_>) -> Value {
        let status = match &self.writes[..] {
            [only] => only.standing,
            _ => None,
        };
        let mut facts = json!(json::RegisterFacts::of(
            status,
            entry.envelope,
            &entry.body,
            &[]
        ));
        facts[json::WRITES_KEY] = self.writes.iter().map(WriteNow::facts).collect();
        let key = match entry.envelope.kind() {
            EntryKind::NamedValue => json::KEY,
            _ => json::TRANSACTION_KEY,
        };
        let (standing, remark) = self.standing();
        facts[key]["standing"] = standing.into();
        facts[key]["remark"] = remark.en.into();
        facts[key]["latest_as_of"] = self.as_of_ms.map(timestamp).into();
        facts[key]["author_revoked"] = self.author_revoked.into();
        facts
    }
}
