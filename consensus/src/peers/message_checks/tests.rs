//! Tests of the checks of other members' messages.

use openraft::type_config::alias::CommittedLeaderIdOf;

use openraft::raft::VoteRequest;

use super::*;
use crate::raft::snapshot_transfer::Request;
use crate::types::{Entry, Membership, SnapshotMeta, StoredMembership, to_bytes};

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;

fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(CommittedLeaderIdOf::<Types>::new(term), index)
}

fn append(
    term: u64,
    prev_log_id: Option<LogId>,
    entries: Vec<Entry>,
    leader_commit: Option<LogId>,
) -> Sent<AppendEntriesRequest<Types>> {
    let request = AppendEntriesRequest {
        vote: Vote::new_committed(term, 2),
        prev_log_id,
        entries,
        leader_commit,
    };
    Sent {
        sent_ms: 0,
        request,
    }
}

/// The offer of a snapshot up to `last`, with a configuration from the entry `since`.
fn offer(last: Option<LogId>, since: Option<LogId>) -> Request {
    let meta = SnapshotMeta {
        last_log_id: last,
        last_membership: StoredMembership::new(since, Membership::default()),
    };
    Request::Offer {
        meta,
        certificate: Vec::new(),
        files: Vec::new(),
    }
}

fn checks(age_ms: u64) -> MessageChecks {
    struct Fixed(u64);
    impl Clock for Fixed {
        fn now_ms(&self) -> u64 {
            self.0
        }
    }
    let ledger = cairn_sim::fixture::Ledger::new(4, None);
    let now_ms = ledger.chain.genesis.created_at_ms + age_ms;
    MessageChecks::new(1, ledger.chain, Arc::new(Fixed(now_ms)))
}

#[test]
fn behind_the_highest_claim_that_is_taken_the_next_honest_one_fits() {
    for age in [0, 1, 999, DAY_MS, 50 * 365 * DAY_MS] {
        let (now, soon) = (Bounds::at(age), Bounds::at(age + 1));
        assert_eq!((now.term(now.term), now.entry(now.entry)), (Ok(()), Ok(())));
        assert!(now.term(now.term + 1).is_err() && now.entry(now.entry + 1).is_err());
        assert_eq!(soon.term(now.term + 1), Ok(()), "at {age} ms");
        assert_eq!(soon.entry(now.entry + 1), Ok(()), "at {age} ms");
    }
    let last = Bounds::at(u64::MAX);
    assert!(
        last.term(u64::MAX).is_ok(),
        "a broken clock ends in no panic"
    );
}

#[test]
fn an_election_storm_of_years_on_clocks_that_are_an_hour_behind_stays_within_the_bounds() {
    // Sixteen members that each start two elections per second, and never agree.
    let terms = |age_ms: u64| age_ms * 32 / 1_000;
    for age in [0, 60_000, DAY_MS, 3 * 365 * DAY_MS] {
        assert!(
            Bounds::at(age.saturating_sub(HOUR_MS))
                .term(terms(age))
                .is_ok()
        );
    }
}

fn is_taken<T: Claim + serde::Serialize + DeserializeOwned>(message: &T) -> bool {
    let read = checks(DAY_MS).read::<T>(2, &to_bytes(message).unwrap());
    read.is_ok()
}

/// Checks the bounds for a message with a term.
fn in_a_term<T: Claim + serde::Serialize + DeserializeOwned>(message: impl Fn(u64) -> T) {
    let most = checks(DAY_MS).bounds().term;
    let taken = [most, most + 1, (1 << 62) - 1, u64::MAX].map(|term| is_taken(&message(term)));
    assert_eq!(
        taken,
        [true, false, false, false],
        "{}",
        std::any::type_name::<T>()
    );
}

/// Checks the bounds for a message with a log index.
fn of_a_place<T: Claim + serde::Serialize + DeserializeOwned>(message: impl Fn(LogId) -> T) {
    let most = checks(DAY_MS).bounds().entry;
    let taken = [most, most + 1, u64::MAX].map(|index| is_taken(&message(log_id(3, index))));
    let name = std::any::type_name::<T>();
    assert_eq!(taken, [true, false, false], "{name}");
}

/// Checks that a message of term 3 has no log ids of later terms.
fn in_term_3<T: Claim + serde::Serialize + DeserializeOwned>(message: impl Fn(LogId) -> T) {
    let name = std::any::type_name::<T>();
    assert!(!is_taken(&message(log_id(4, 1))), "{name}");
    of_a_place(message);
}

#[test]
fn no_message_of_raft_speaks_in_a_term_that_no_ledger_of_this_age_has_reached() {
    in_a_term(|term| VoteMessage::from(VoteRequest::new(Vote::new(term, 2), None)));
    in_a_term(|term| VoteResponse::<Types>::new(Vote::new(term, 2), None, false));
    in_a_term(|term| append(term, None, Vec::new(), None));
    in_a_term(|term| AppendAnswer::HigherVote(Vote::new(term, 2)));
    in_a_term(|term| TransferLeaderRequest::<Types>::new(Vote::new_committed(term, 2), 1, None));
    in_a_term(|term| offer(Some(log_id(term, 1)), None));
    in_a_term(|term| offer(None, Some(log_id(term, 1))));
}

#[test]
fn no_message_of_raft_names_a_place_that_no_log_of_this_age_has_reached() {
    let vote = Vote::new(3, 2);
    in_term_3(|id| VoteMessage::from(VoteRequest::new(vote, Some(id))));
    in_term_3(|id| VoteResponse::<Types>::new(vote, Some(id), false));
    in_term_3(|id| append(3, Some(id), Vec::new(), None));
    in_term_3(|id| append(3, None, Vec::new(), Some(id)));
    in_term_3(|log_id| {
        let payload = openraft::EntryPayload::Blank;
        append(3, None, vec![Entry { log_id, payload }], None)
    });
    in_term_3(|id| TransferLeaderRequest::<Types>::new(Vote::new_committed(3, 2), 1, Some(id)));
    of_a_place(|id| offer(Some(id), None));
    of_a_place(|id| offer(None, Some(id)));
}

#[test]
fn nobody_tells_a_node_that_it_was_elected() {
    let higher = |term, node| {
        let answer = AppendAnswer::HigherVote(Vote::new_committed(term, node));
        let answer = to_bytes(&answer).unwrap();
        let read = checks(DAY_MS).answer::<AppendAnswer>(2, Some(7), &answer);
        read.is_ok()
    };
    assert!(higher(9, 3) && higher(7, 1));
    assert!(!higher(8, 1), "in a term in which it did not ask");
}

#[test]
fn who_speaks_does_so_in_its_own_name_and_as_what_it_is() {
    let (asks, leads) = (Vote::new(3, 2), Vote::new_committed(3, 2));
    assert!(check_sender(&asks, 2, false).is_ok() && check_sender(&leads, 2, true).is_ok());
    assert!(check_sender(&asks, 1, false).is_err() && check_sender(&leads, 1, true).is_err());
    assert!(check_sender(&leads, 2, false).is_err() && check_sender(&asks, 2, true).is_err());
}
