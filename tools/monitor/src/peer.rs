//! One node, and what is known about it. Each has a session of its own, so that it cannot hide behind
//! the others.

use std::cell::{Cell, OnceCell, RefCell};
use std::time::{Duration, Instant};

use cairn_client::failure::{Failure, FailureKind};
use cairn_client::nodes::Nodes;
use cairn_client::session::{self, Session};
use cairn_client::settings::Settings;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::inbox::MEMBER_HEADER;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::feed::Dispute;

/// A node that has not answered after this time is asked again.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// A node that has the next blocks waits at least this long for the one whose turn it is.
pub(crate) const MIN_TAKEOVER: Duration = Duration::from_secs(2);

/// How a node's turn to send blocks has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TurnEnd {
    Delivered,
    /// It was slow, and another node took over.
    Overtaken,
    Failed,
}

pub(crate) struct Peer {
    pub address: String,
    settings: Settings,
    session: OnceCell<Session>,
    /// Its newest certificate, also if it no longer answers.
    pub checkpoint: RefCell<Option<CertifiedCheckpoint>>,
    /// The number of its member, by its own word.
    pub member: Cell<Option<u64>>,
    /// Why the last request for it failed.
    pub failure: RefCell<Option<Failure>>,
    /// When the last request that has ended began.
    pub asked_at: Cell<Option<Instant>>,
    /// When it last showed a certificate, or else when the monitor started.
    pub answered_at: Cell<Instant>,
    /// Its header that was last compared with the copy, and whether the copy has it.
    pub compared: Cell<Option<(Hash, bool)>>,
    /// It is not asked for blocks before this time.
    pub rests_until: Cell<Instant>,
    /// How its last turn to send blocks has ended, and when.
    pub last_turn: Cell<Option<(TurnEnd, Instant)>>,
    /// How long it waits for another node before it takes over.
    pub takeover: Cell<Duration>,
    /// The block from it that the rules did not compute, and when.
    pub dispute: RefCell<Option<(Dispute, Instant)>>,
}

impl Peer {
    /// Fails if the address or the certificates can never work.
    pub(crate) fn new(settings: &Settings, address: &str) -> Result<Peer, Failure> {
        let settings = settings.alone(address, ANSWER_WITHIN);
        Nodes::new(&settings)?;
        Ok(Peer {
            address: address.to_owned(),
            settings,
            session: OnceCell::new(),
            checkpoint: RefCell::default(),
            member: Cell::default(),
            failure: RefCell::default(),
            asked_at: Cell::default(),
            answered_at: Cell::new(Instant::now()),
            compared: Cell::default(),
            rests_until: Cell::new(Instant::now()),
            last_turn: Cell::default(),
            takeover: Cell::new(MIN_TAKEOVER),
            dispute: RefCell::default(),
        })
    }

    /// Asks for the newest certificate.
    pub(crate) async fn poll(&self) {
        let began = Instant::now();
        let answer = async {
            let session = match self.session.get() {
                Some(session) => session,
                None => {
                    let session = session::connect(&self.settings).await?;
                    self.session.get_or_init(|| session)
                }
            };
            let checkpoint = session.checkpoint().await?;
            // After a failure or a change of members, another node may have this address.
            let epoch = |it: &CertifiedCheckpoint| it.header().epoch;
            let known = self.view().map(|view| epoch(&view.checkpoint));
            if known != Some(epoch(&checkpoint)) {
                self.member.set(member_of(session).await);
            }
            Ok(checkpoint)
        };
        match answer.await {
            Ok(checkpoint) => {
                self.checkpoint.replace(Some(checkpoint));
                self.failure.replace(None);
                self.answered_at.set(Instant::now());
            }
            Err(failure) => drop(self.failure.replace(Some(failure))),
        }
        self.asked_at.set(Some(began));
    }

    /// What the node shows now, if it answers.
    pub(crate) fn view(&self) -> Option<View<'_>> {
        let checkpoint = self.checkpoint.borrow().clone();
        Some(View {
            peer: self,
            session: self.session.get()?,
            checkpoint: checkpoint.filter(|_| self.failure.borrow().is_none())?,
        })
    }

    /// Whether its last turn to send blocks has failed.
    pub(crate) fn has_failed(&self) -> bool {
        matches!(self.last_turn.get(), Some((TurnEnd::Failed, _)))
    }

    /// Whether it was found to have another history than the copy.
    pub(crate) fn has_diverged(&self) -> bool {
        self.compared.get().is_some_and(|(_, agrees)| !agrees)
    }
}

async fn member_of(session: &Session) -> Option<u64> {
    let answer = session.retry("identifying the node's member", |channel| async {
        let entry_id = Hash::ZERO.to_bytes();
        let mut ledger = session::ledger_client(channel);
        let answer = ledger.get_entry_status(v1::GetEntryStatusRequest { entry_id });
        // A node that does not say it is still compared.
        Ok(answer.await.ok().map(|answer| answer.into_parts().0))
    });
    let headers = answer.await.ok()??;
    headers.get(MEMBER_HEADER)?.to_str().ok()?.parse().ok()
}

/// A node with the certificate that it showed at one moment.
pub(crate) struct View<'a> {
    pub peer: &'a Peer,
    pub session: &'a Session,
    pub checkpoint: CertifiedCheckpoint,
}

impl View<'_> {
    pub(crate) fn height(&self) -> u64 {
        self.checkpoint.header().height
    }
}

/// Whether a node sent something false, rather than nothing.
pub(crate) fn is_invalid(failure: &Failure) -> bool {
    matches!(
        failure.kind(),
        FailureKind::InvalidProof | FailureKind::QuorumNotMet
    )
}
