//! What a search of the ledger asks for, and what it finds.

use bytes::Bytes;
use cairn_client::author_search::AuthorKey;
use cairn_ledger::apps::kv::recorded::{self, RecordedWrite};
use cairn_ledger::apps::spelling::name as spelling;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::blocks::BlockEntry;
use cairn_proto::v1::{self, EntryKind, RejectReason, Role};

/// Which entries are wanted. An entry must meet all conditions; an empty list sets none.
///
/// An author's name stands for all authors with that name, and an id for all keys of that author.
#[derive(Debug, Clone, Default)]
pub struct Filter {
    /// Only entries from this leaf on.
    pub from_leaf: u64,
    /// Start of the period in ledger time, in milliseconds since 1970.
    pub since_ms: u64,
    /// End of the period, which is not part of it.
    pub to_ms: Option<u64>,
    /// One of these is the author.
    pub authors: Vec<AuthorKey>,
    /// One of these approved the entry.
    pub approvers: Vec<AuthorKey>,
    /// One of these is the author, or approved the entry.
    pub signers: Vec<AuthorKey>,
    /// The entry has one of these kinds. `NamedValue` also stands for transactions, which hold later versions.
    pub kinds: Vec<EntryKind>,
    /// The entry is about this, or has this id: the id of a lottery or an order is that of its first entry. A
    /// transaction is also about each name hash that it writes.
    pub subject: Option<Hash>,
    /// Whether the rules accepted the entry.
    pub outcomes: Outcomes,
    /// Whether blocks are skipped in which the indexes of two institutions have nothing. Blocks that the authors' logs
    /// prove to have nothing are always skipped.
    pub uses_indexes: bool,
    /// Whether one index is enough for that, because the caller does not take the result to be complete.
    pub takes_one_index: bool,
}

/// Which outcomes are wanted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Outcomes {
    /// Entries in the log.
    #[default]
    Accepted,
    /// Entries that a rule rejected.
    Rejected,
    /// Both.
    All,
}

/// An author that signed an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Signer {
    /// The author's id.
    pub id: Bytes,
    /// The key that signed.
    pub public_key: Bytes,
    /// The author's registered name.
    pub name: String,
    /// The author's role.
    pub role: Role,
}

/// An entry that is proven to be in a certified block.
#[derive(Debug, Clone)]
pub struct Found {
    /// The entry's id.
    pub id: Hash,
    /// Its leaf in the log, or why it was rejected.
    pub outcome: Result<u64, RejectReason>,
    /// Height of its block.
    pub height: u64,
    /// Ledger time of its block, in milliseconds since 1970.
    pub timestamp_ms: u64,
    /// When it existed at the latest, by the cosigners of the next certificate that the node has.
    /// [`crate::dates::take_earliest`] also asks the other nodes.
    pub certified_by_ms: u64,
    /// What was signed.
    pub envelope: v1::Envelope,
    /// The body. None if it is restricted, erased, or was not sent.
    pub body: Option<Bytes>,
    /// The values of a transaction. Those that are withheld or erased are empty.
    pub values: Vec<Bytes>,
    /// The author.
    pub author: Signer,
    /// Those who approved it. Of a rejected entry, a node can leave some out.
    pub approvers: Vec<Signer>,
}

impl Found {
    /// Its author, and then its approvers.
    pub fn signers(&self) -> impl Iterator<Item = &Signer> {
        std::iter::once(&self.author).chain(&self.approvers)
    }

    /// Its writes to a register. Other kinds of entry have none.
    pub fn writes(&self) -> Vec<RecordedWrite> {
        let body = self.body.clone().unwrap_or_default();
        // A search returns no transaction without its body.
        recorded::writes(&self.envelope, &body, &self.values).unwrap_or_default()
    }
}

impl Filter {
    /// Whether a search proves that no entry is missing. Nothing binds the approvals of a rejected entry,
    /// so it does not if such entries are selected by their approvers.
    pub fn is_provable(&self) -> bool {
        self.outcomes == Outcomes::Accepted || self.approvers.is_empty() && self.signers.is_empty()
    }

    /// Adds the other kinds that write to registers in a log of this edition, if values under names are wanted.
    pub(crate) fn cover_registers(&mut self, edition: u32) {
        if self.kinds.contains(&EntryKind::NamedValue) {
            self.kinds.extend(recorded::kinds_in(edition));
            self.kinds.sort_unstable();
            self.kinds.dedup();
        }
    }

    /// All authors that the filter names.
    pub(crate) fn named(&mut self) -> impl Iterator<Item = &mut AuthorKey> {
        let lists = [&mut self.authors, &mut self.approvers, &mut self.signers];
        lists.into_iter().flatten()
    }

    /// The conditions that need no names. `leaves_before` is the size of the log before the entry.
    pub(super) fn admits(&self, entry: &BlockEntry, time_ms: u64, leaves_before: u64) -> bool {
        let is_about = |subject: Hash| {
            let writes = || recorded::writes(&entry.envelope, &entry.signed.body, &[]);
            entry.id == subject
                || entry.envelope.subject == subject.0[..]
                || writes()
                    .iter()
                    .flatten()
                    .any(|write| write.name_hash == subject)
        };
        let outcome = match entry.outcome.rejected {
            0 => Outcomes::Accepted,
            _ => Outcomes::Rejected,
        };
        leaves_before >= self.from_leaf
            && time_ms >= self.since_ms
            && !self.is_over_at(time_ms)
            && [outcome, Outcomes::All].contains(&self.outcomes)
            && (self.kinds.is_empty() || self.kinds.contains(&entry.envelope.kind()))
            && self.subject.is_none_or(is_about)
    }

    /// Whether the period has ended at this time.
    pub(super) fn is_over_at(&self, time_ms: u64) -> bool {
        self.to_ms.is_some_and(|to_ms| time_ms >= to_ms)
    }

    /// The conditions on the signers.
    pub(super) fn admits_signers(&self, author: &Signer, approvers: &[Signer]) -> bool {
        let wrote = |wanted: &[AuthorKey]| author.is_one_of(wanted);
        let approved = |wanted: &[AuthorKey]| approvers.iter().any(|one| one.is_one_of(wanted));
        (self.authors.is_empty() || wrote(&self.authors))
            && (self.approvers.is_empty() || approved(&self.approvers))
            && (self.signers.is_empty() || wrote(&self.signers) || approved(&self.signers))
    }
}

impl Signer {
    /// Whether it has one of these ids or names.
    pub(super) fn is_one_of(&self, wanted: &[AuthorKey]) -> bool {
        wanted.iter().any(|wanted| match wanted {
            AuthorKey::Id(id) => self.id == id.0[..],
            AuthorKey::Name(name) => is_same_name(&self.name, name),
        })
    }
}

/// Case, blanks and marks make no difference.
pub fn is_same_name(one: &str, other: &str) -> bool {
    one == other || spelling::name(one) == spelling::name(other)
}
