use std::ops::Range;
use std::time::Duration;

use super::Outcome::{Conflict, Failed, Killed, Succeeded, Unchanged, Unknown};
use super::*;

fn call(seconds: Range<u64>, action: Action) -> Call {
    Call {
        client: "client".to_owned(),
        start: Duration::from_secs(seconds.start),
        end: Duration::from_secs(seconds.end),
        action,
    }
}

/// An empty text stands for a name without a value.
fn read(seconds: Range<u64>, seen: &[(&str, u64, &str)]) -> Call {
    let seen = seen.iter().map(|&(name, version, value)| Seen {
        name: name.to_owned(),
        version,
        value: (!value.is_empty()).then(|| value.to_owned()),
    });
    call(seconds, Action::Read(seen.collect()))
}

/// A name, a value and an expected version. The value may also be `DELETE` or `CHECK`.
type Row<'a> = (&'a str, &'a str, Option<u64>);

const DELETE: &str = "(delete)";
const CHECK: &str = "(check)";

fn change(value: &str) -> Change {
    match value {
        DELETE => Change::Delete,
        CHECK => Change::Check,
        value => Change::Put(value.to_owned()),
    }
}

fn put(seconds: Range<u64>, request: u64, rows: &[Row<'_>], outcome: Outcome) -> Call {
    let writes = rows.iter().map(|&(name, value, if_version)| Write {
        name: name.to_owned(),
        change: change(value),
        if_version,
    });
    let action = Action::Write {
        request,
        writes: writes.collect(),
        outcome,
    };
    call(seconds, action)
}

fn entry(id: &str, rows: &[Row<'_>]) -> LogEntry {
    let values = rows
        .iter()
        .map(|&(name, value, _)| (name.to_owned(), change(value).value().map(str::to_owned)));
    LogEntry {
        id: id.to_owned(),
        values: values.collect(),
    }
}

fn succeeded(id: &str) -> Outcome {
    Succeeded(id.to_owned())
}

fn unknown(ids: &[&str]) -> Outcome {
    Unknown(ids.iter().map(ToString::to_string).collect())
}

fn broken(calls: &[Call], log: &[LogEntry]) -> Option<Rule> {
    check(calls, log).err().map(|violation| violation.rule)
}

const FIRST: &[Row<'_>] = &[("n", "1", Some(0))];
const SECOND: &[Row<'_>] = &[("n", "2", Some(1))];
const ON: &[Row<'_>] = &[("flag", "on", None)];
const OFF: &[Row<'_>] = &[("flag", "off", None)];
const UNSET: &[Row<'_>] = &[("flag", DELETE, None)];

#[test]
fn of_two_equal_increments_only_one_succeeds() {
    let log = [entry("a", FIRST)];
    let with_second = |outcome| {
        let winner = put(0..2, 1, FIRST, succeeded("a"));
        broken(&[winner, put(1..3, 2, FIRST, outcome)], &log)
    };
    assert_eq!(with_second(Conflict), None);
    assert_eq!(with_second(unknown(&["b"])), None);
    assert_eq!(with_second(succeeded("a")), Some(Rule::NotOwnEntry));
    assert_eq!(with_second(Unchanged), Some(Rule::NotOwnEntry));
    assert_eq!(with_second(succeeded("b")), Some(Rule::LostWrite));
}

#[test]
fn only_a_write_that_did_not_fail_may_take_effect() {
    let log = [entry("a", FIRST)];
    let with = |outcome| broken(&[put(0..1, 1, FIRST, outcome)], &log);
    for outcome in [succeeded("a"), unknown(&["b", "a"]), Killed] {
        assert_eq!(with(outcome), None);
    }
    for outcome in [Failed("SIGNER_UNKNOWN".into()), Conflict, unknown(&["b"])] {
        assert_eq!(with(outcome), Some(Rule::FailedWriteTookEffect));
    }
}

#[test]
fn an_entry_must_have_the_requested_values_and_versions() {
    let other_value = [put(0..1, 1, &[("n", "7", Some(0))], succeeded("a"))];
    let other_version = [put(0..1, 1, &[("n", "1", Some(3))], succeeded("a"))];
    let more_names = [put(0..1, 1, &[FIRST[0], ON[0]], succeeded("a"))];
    for calls in [other_value, other_version, more_names] {
        assert_eq!(broken(&calls, &[entry("a", FIRST)]), Some(Rule::WrongEntry));
    }
}

#[test]
fn an_unknown_write_takes_effect_at_any_later_time_but_only_once() {
    let calls = [
        put(0..1, 1, ON, unknown(&["a", "b"])),
        read(2..3, &[("flag", 0, "")]),
    ];
    assert_eq!(broken(&calls, &[]), None);
    assert_eq!(broken(&calls, &[entry("b", ON)]), None);
    let both = [entry("a", ON), entry("b", ON)];
    assert_eq!(broken(&calls, &both), Some(Rule::WrittenTwice));
    let copies = [entry("a", ON), entry("a", ON)];
    assert_eq!(broken(&calls, &copies), Some(Rule::FailedWriteTookEffect));
    let killed = [put(0..1, 1, ON, Killed)];
    assert_eq!(broken(&killed, &both), Some(Rule::FailedWriteTookEffect));
}

#[test]
fn a_repetition_reports_the_entry_of_the_first_call() {
    let log = [entry("a", FIRST), entry("b", SECOND)];
    let with_repetition = |outcome| {
        let calls = [
            put(0..1, 1, FIRST, Killed),
            put(2..3, 2, SECOND, succeeded("b")),
            put(4..5, 1, FIRST, outcome),
        ];
        broken(&calls, &log)
    };
    assert_eq!(with_repetition(succeeded("a")), None);
    assert_eq!(with_repetition(Failed("NO_ANSWER".into())), None);
    assert_eq!(with_repetition(Conflict), Some(Rule::FailedWriteTookEffect));
}

#[test]
fn a_read_sees_every_write_that_succeeded_before_it_began() {
    let log = [entry("a", FIRST)];
    let with = |read| broken(&[put(1..4, 1, FIRST, succeeded("a")), read], &log);
    assert_eq!(with(read(2..3, &[("n", 0, "")])), None);
    assert_eq!(with(read(2..3, &[("n", 1, "1")])), None);
    assert_eq!(with(read(4..5, &[("n", 0, "")])), None);
    assert_eq!(with(read(5..6, &[("n", 1, "1")])), None);
    assert_eq!(with(read(5..6, &[("n", 0, "")])), Some(Rule::StaleResponse));
    let invented = read(5..6, &[("n", 1, "7")]);
    assert_eq!(with(invented), Some(Rule::ImpossibleResponse));
}

#[test]
fn a_read_sees_what_an_earlier_read_implies_for_other_names() {
    let calls = [
        put(0..9, 1, FIRST, unknown(&["a"])),
        put(0..9, 2, ON, unknown(&["b"])),
        read(1..2, &[("flag", 1, "on")]),
        read(3..4, &[("n", 0, "")]),
    ];
    assert_eq!(broken(&calls, &[entry("b", ON), entry("a", FIRST)]), None);
    let log = [entry("a", FIRST), entry("b", ON)];
    assert_eq!(broken(&calls, &log), Some(Rule::StaleResponse));
}

#[test]
fn nobody_sees_a_part_of_a_transaction() {
    let transfer = &[("from", "-1", Some(0)), ("to", "1", Some(0))];
    let calls = [
        put(0..9, 1, transfer, succeeded("a")),
        read(1..2, &[("from", 1, "-1"), ("to", 0, "")]),
    ];
    let log = [entry("a", transfer)];
    assert_eq!(broken(&calls, &log), Some(Rule::ImpossibleResponse));
}

#[test]
fn a_write_takes_effect_after_its_call_began() {
    let seen_early = [
        read(0..1, &[("n", 1, "1")]),
        put(2..3, 1, FIRST, succeeded("a")),
    ];
    let log = [entry("a", FIRST)];
    assert_eq!(broken(&seen_early, &log), Some(Rule::EarlyWrite));
    let in_turn = [
        put(0..1, 1, ON, succeeded("a")),
        put(2..3, 2, OFF, succeeded("b")),
    ];
    assert_eq!(broken(&in_turn, &[entry("a", ON), entry("b", OFF)]), None);
    let swapped = [entry("b", OFF), entry("a", ON)];
    assert_eq!(broken(&in_turn, &swapped), Some(Rule::EarlyWrite));
}

#[test]
fn a_conflict_and_an_unchanged_value_rest_on_a_current_state() {
    let log = [entry("a", ON), entry("b", OFF), entry("c", FIRST)];
    let with = |call| {
        let calls = [
            put(0..1, 1, ON, succeeded("a")),
            put(2..4, 2, OFF, succeeded("b")),
            put(5..7, 3, FIRST, succeeded("c")),
            call,
        ];
        broken(&calls, &log)
    };
    assert_eq!(with(put(3..6, 4, ON, Unchanged)), None);
    assert_eq!(with(put(5..6, 4, ON, Unchanged)), Some(Rule::StaleResponse));
    assert_eq!(with(put(6..9, 4, SECOND, Conflict)), None);
    assert_eq!(with(put(1..5, 4, ON, Conflict)), None);
    let stale = put(8..9, 4, SECOND, Conflict);
    assert_eq!(with(stale), Some(Rule::StaleResponse));
}

/// The rule that `last` breaks after the flag was set and then deleted.
fn broken_after_deletion(last: Call, log: &[LogEntry]) -> Option<Rule> {
    let calls = [
        put(0..1, 1, ON, succeeded("a")),
        put(2..3, 2, UNSET, succeeded("b")),
        last,
    ];
    broken(&calls, log)
}

#[test]
fn a_deletion_is_never_lost() {
    let log = [entry("a", ON), entry("b", UNSET)];
    let deleted = || read(4..5, &[("flag", 2, "")]);
    assert_eq!(broken_after_deletion(deleted(), &log), None);
    assert_eq!(
        broken_after_deletion(deleted(), &log[..1]),
        Some(Rule::LostWrite)
    );
    let kept = [entry("a", ON), entry("b", ON)];
    assert_eq!(
        broken_after_deletion(deleted(), &kept),
        Some(Rule::WrongEntry)
    );

    let dropped = [
        put(0..1, 1, ON, succeeded("a")),
        put(2..3, 2, UNSET, Unchanged),
    ];
    assert_eq!(broken(&dropped, &log[..1]), Some(Rule::StaleResponse));
}

#[test]
fn a_deleted_name_is_deleted_only_once() {
    let log = [entry("a", ON), entry("b", UNSET), entry("c", UNSET)];
    let again = |outcome| put(4..5, 3, UNSET, outcome);
    assert_eq!(broken_after_deletion(again(Unchanged), &log[..2]), None);
    assert_eq!(
        broken_after_deletion(again(succeeded("c")), &log),
        Some(Rule::WrongEntry)
    );
}

#[test]
fn only_a_new_write_brings_back_a_deleted_name() {
    let log = [entry("a", ON), entry("b", UNSET), entry("c", ON)];
    for (last, rule) in [
        (read(4..5, &[("flag", 1, "on")]), Rule::StaleResponse),
        (read(4..5, &[("flag", 2, "on")]), Rule::ImpossibleResponse),
        (read(4..5, &[("flag", 0, "")]), Rule::StaleResponse),
        (put(4..5, 3, ON, Unchanged), Rule::StaleResponse),
    ] {
        assert_eq!(broken_after_deletion(last, &log[..2]), Some(rule));
    }
    let with = |last| broken_after_deletion(last, &log);
    assert_eq!(
        with(read(4..5, &[("flag", 3, "on")])),
        Some(Rule::FailedWriteTookEffect)
    );
    assert_eq!(
        with(put(4..5, 1, ON, succeeded("c"))),
        Some(Rule::WrittenTwice)
    );
    let create = |version| put(4..5, 3, &[("flag", "on", Some(version))], succeeded("c"));
    assert_eq!(with(create(2)), None);
    assert_eq!(with(create(0)), Some(Rule::WrongEntry));
}

#[test]
fn a_write_succeeds_only_if_its_conditions_hold_and_conflicts_only_if_one_does_not() {
    let log = [entry("a", ON), entry("b", UNSET), entry("c", FIRST)];
    let guarded =
        |name, version, outcome| put(4..5, 3, &[FIRST[0], (name, CHECK, Some(version))], outcome);
    for (name, version) in [("flag", 2), ("other", 0)] {
        let written = guarded(name, version, succeeded("c"));
        assert_eq!(broken_after_deletion(written, &log), None);
    }
    for (name, version) in [("flag", 0), ("flag", 1), ("flag", 3), ("other", 1)] {
        let written = guarded(name, version, succeeded("c"));
        assert_eq!(broken_after_deletion(written, &log), Some(Rule::WrongEntry));
        let refused = guarded(name, version, Conflict);
        assert_eq!(broken_after_deletion(refused, &log[..2]), None);
    }
    let refused = guarded("flag", 2, Conflict);
    assert_eq!(
        broken_after_deletion(refused, &log[..2]),
        Some(Rule::StaleResponse)
    );
}

#[test]
fn a_report_shows_the_two_calls_that_disagree() {
    let calls = [
        put(0..1, 1, FIRST, succeeded("a")),
        read(2..3, &[("flag", 0, "")]),
        read(4..5, &[("n", 0, "")]),
    ];
    let report = check(&calls, &[entry("a", FIRST)]).map_err(|violation| violation.to_string());
    let expected = r#"a response misses a write that had already taken effect
  0.000 s to 1.000 s, client: request 1, put n = "1" if version 0: succeeded with entry a
  4.000 s to 5.000 s, client: read n without a value (version 0)
  when the last of these calls began, the log had at least: n = "1" (version 1)"#;
    assert_eq!(report, Err(expected.to_owned()));
}

#[test]
fn the_recorder_keeps_the_order_of_events_at_one_time() {
    let recorder = Recorder::default();
    let first = recorder.stamp(Duration::from_secs(1));
    assert!(recorder.stamp(Duration::from_secs(1)) > first);
}
