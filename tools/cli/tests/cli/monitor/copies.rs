//! What a copy contains, and which files are refused.

use std::fs;

use cairn_ledger::hash;
use cairn_proto::v1::Visibility::{Public, Restricted};
use cairn_proto::v1::{self, CodeStatus};

use super::auditor::{Auditor, wait_until};
use super::stories::{altering, city, document, erase, join, order, order_outside_mandate};
use crate::fake::{Ledger, Node};
use crate::scene::codes::GRANTERS;
use crate::scene::lottery::Lottery;

fn busy() -> Ledger {
    let mut ledger = city();
    order(&mut ledger, CodeStatus::Red, 1..=3);
    order_outside_mandate(&mut ledger);
    join(&mut ledger);
    Lottery::whole(ledger).ledger
}

#[test]
fn the_tables_show_the_ledger_and_the_queries_of_the_manual_find_it() {
    let ledger = busy();
    let (auditor, node) = (Auditor::of(&ledger), Node::for_auditors(&ledger));
    let run = auditor.once(&[&node.url], &[], 0);
    assert!(
        run.stderr.contains("every block is replayed"),
        "{}",
        run.stderr
    );
    let (height, size) = (ledger.header().height, ledger.header().tree_size);
    for (sql, expected) in [
        (
            "SELECT height, replayed_height FROM copy",
            &format!("{height}|{height}")[..],
        ),
        (
            "SELECT count(*), max(leaf) + 1 FROM entries",
            &format!("{size}|{size}"),
        ),
        (
            "SELECT kind, author_name, approver_names, body ->> 'status', time < certified_by
            FROM entries WHERE leaf = 2",
            "status-order|Authority|Health office|red|1",
        ),
        (
            "SELECT reason, body ->> 'reason' FROM rejected_entries",
            "OUTSIDE_MANDATE|protest",
        ),
        (
            "SELECT status, codes, changed, not_changed FROM orders",
            "red|3|3|0",
        ),
        ("SELECT count(*) FROM members WHERE epoch = 1", "5"),
        (
            "SELECT role FROM authors WHERE name = 'Institution 5'",
            "institute",
        ),
        (
            "SELECT status, rows, voids, checked_leaf = last_leaf FROM lotteries",
            "certified|8|1|1",
        ),
    ] {
        assert_eq!(auditor.query(sql), [expected], "{sql}");
    }

    let manual = include_str!("../../../../../docs/reference/monitor.md");
    let queries = manual
        .split("```sql\n")
        .nth(1)
        .unwrap()
        .split("```")
        .next()
        .unwrap();
    for query in queries.split_terminator(";\n") {
        assert!(!auditor.query(query).is_empty(), "{query}");
    }
    let (_, tables) = manual.split_once("| Table or view |").unwrap();
    for row in tables.lines().skip(2).take_while(|row| !row.is_empty()) {
        let mut names = row.split('`').skip(1).step_by(2);
        let table = names.next().unwrap();
        let mut documented: Vec<&str> = names.collect();
        documented.extend(["change", "first_number", "tried_leaf", "latest_as_of_ms"]);
        documented.extend(["has_restricted", "log_path"]);
        for column in auditor.query(&format!("SELECT name FROM pragma_table_info('{table}')")) {
            let is_documented = table == "rejected_entries" || documented.contains(&&column[..]);
            assert!(
                is_documented,
                "docs/reference/monitor.md lacks {table}.{column}"
            );
        }
    }
}

#[test]
fn it_continues_where_it_stopped_and_repeats_no_event() {
    let mut ledger = city();
    order(&mut ledger, CodeStatus::Red, [1]);
    let auditor = Auditor::of(&ledger);
    assert_eq!(
        auditor
            .once(&[&Node::for_auditors(&ledger).url], &[], 0)
            .types(),
        ["order"]
    );
    let id = order(&mut ledger, CodeStatus::Red, [2]);
    // As a node that began with a snapshot, it has only the certificates that blocks carry.
    let node = altering(&ledger, |_, message| message.checkpoint = None);
    let run = auditor.once(&[&node.url], &[], 0);
    assert_eq!(run.one("order")["details"]["entry"], id.to_string());
    assert_eq!(
        node.requests::<v1::StreamBlocksRequest>()[0].first_height,
        5
    );
    assert_eq!(
        auditor.query("SELECT count(certificate) FROM blocks"),
        ["6"]
    );
    assert!(auditor.once(&[&node.url], &[], 0).events.is_empty());
}

#[test]
fn on_the_public_listener_orders_are_proven_and_lotteries_are_drawn_again() {
    let ledger = busy();
    let (replayed, public) = (Auditor::of(&ledger), Auditor::of(&ledger));
    let all = replayed.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    let run = public.once(&[&Node::start(&ledger).url], &[], 0);
    assert_eq!(run.one("replay-stopped")["height"], 3);
    assert!(
        run.stderr.contains("It is not checked that"),
        "{}",
        run.stderr
    );
    assert_eq!(run.events[1..], all.events);
    for table in ["orders", "authors", "members", "blocks", "approvals"] {
        let sql = format!("SELECT * FROM {table}");
        assert_eq!(public.query(&sql), replayed.query(&sql), "{table}");
    }
    let drawn = "SELECT status, checked_leaf = last_leaf FROM lotteries";
    assert_eq!(public.query(drawn), ["certified|1"]);
    let withheld = "SELECT kind FROM entries WHERE body_status = 'withheld' AND body IS NULL";
    assert_eq!(public.query(withheld), ["status-chunk"]);
    public.once(&[&Node::start(&ledger).url], &[], 0);
}

#[test]
fn a_node_that_withholds_a_body_cannot_end_an_auditors_replay() {
    let mut ledger = city();
    order(&mut ledger, CodeStatus::Green, [1]);
    let auditor = Auditor::of(&ledger);
    auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    order(&mut ledger, CodeStatus::Green, [2]);
    let (public, own) = (Node::start(&ledger), Node::for_auditors(&ledger));
    let run = auditor.once(&[&public.url], &[], 1);
    assert!(run.stderr.contains("withholds the body"), "{}", run.stderr);
    auditor.once(&[&public.url], &["--no-replay"], 2);
    auditor.once(&[&public.url, &own.url], &[], 0);
    assert_eq!(auditor.query("SELECT replayed_height FROM copy"), ["6"]);
}

#[test]
fn a_body_that_the_ledger_erases_leaves_the_file() {
    const SECRET: &str = "A complaint by a named person";
    let mut ledger = city();
    let entry = document(&mut ledger, SECRET, Restricted);
    let auditor = Auditor::of(&ledger);
    let is_stored = || {
        let bytes =
            ["copy", "copy-wal"].map(|name| fs::read(auditor.path(name)).unwrap_or_default());
        String::from_utf8_lossy(&bytes.concat()).contains(SECRET)
    };
    auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    assert!(is_stored());
    erase(&mut ledger, &entry);
    let node = Node::for_auditors(&ledger);
    let running = auditor.start(&[&node.url], &[]);
    running.event("bodies-erased");
    assert!(!is_stored());
    drop(running);
    auditor.once(&[&node.url], &[], 0);
    let row = "SELECT body_status, body, replayed_height FROM entries, copy WHERE leaf = 2";
    assert_eq!(auditor.query(row), ["erased||4"]);
}

#[test]
fn erased_bodies_of_all_lengths_leave_a_copy_that_is_not_rewritten() {
    let (mut ledger, mut kept) = (city(), Vec::new());
    let auditor = Auditor::of(&ledger);
    let mut schema_version = None;
    for round in 0..4 {
        for number in 60 * round..60 * (round + 1) {
            // Documents with long titles are rejected, but their bodies are recorded, too.
            let marker = format!("<secret {number}>");
            let title = marker.repeat([1, 9, 90, 300, 1_500][number % 5] + number % 7);
            let hash = hash::plain(title.as_bytes()).to_bytes();
            let body = v1::Evidence {
                hash,
                title,
                media_type: "text/plain".to_owned(),
                custodian: "archive".to_owned(),
            };
            let mut draft = ledger.draft(v1::EntryKind::Evidence, &body.hash, &body);
            draft.visibility = Restricted;
            let entry = ledger.sign(draft, &crate::fake::genesis::OFFICES[..1]);
            assert_eq!(ledger.block(vec![entry.clone()]).len(), 1);
            kept.push((marker, entry));
        }
        auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
        let erased: Vec<_> = kept
            .extract_if(.., |(marker, _)| {
                hash::plain(marker.as_bytes()).0[round] < 100
            })
            .collect();
        for (_, entry) in &erased {
            erase(&mut ledger, entry);
        }
        auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
        let files = ["copy", "copy-wal"]
            .map(|name| fs::read(auditor.path(name)).unwrap_or_default())
            .concat();
        let files = String::from_utf8_lossy(&files);
        let found: std::collections::BTreeSet<_> = files
            .split("<secret ")
            .filter_map(|rest| Some(format!("<secret {}>", rest.split_once('>')?.0)))
            .collect();
        assert!(kept.iter().all(|(marker, _)| found.contains(marker)));
        assert!(!erased.iter().any(|(marker, _)| found.contains(marker)));
        // Each VACUUM raises it.
        let now = auditor.query("PRAGMA schema_version");
        assert_eq!(*schema_version.get_or_insert(now.clone()), now);
    }
}

#[test]
fn an_erased_body_leaves_the_files_after_the_query_that_was_open_meanwhile() {
    const SECRET: &str = "A complaint by a named person";
    for restarts in [false, true] {
        let mut ledger = city();
        let entry = document(&mut ledger, SECRET, Restricted);
        let auditor = Auditor::of(&ledger);
        // Another process: closing a file would end this one's locks on it.
        let is_stored = || {
            let mut grep = std::process::Command::new("grep");
            let files = ["copy", "copy-wal"].map(|name| auditor.path(name));
            grep.args(["-qs", SECRET])
                .args(files)
                .status()
                .unwrap()
                .success()
        };
        auditor.once(&[&Node::for_auditors(&ledger).url], &[], 0);
        let reader = auditor.db();
        reader.execute_batch("BEGIN").unwrap();
        let rows = reader.query_row("SELECT count(*) FROM records", [], |row| {
            row.get::<_, i64>(0)
        });
        assert_eq!(rows, Ok(3));

        erase(&mut ledger, &entry);
        let node = Node::for_auditors(&ledger);
        if restarts {
            let run = auditor.once(&[&node.url], &[], 1);
            assert!(
                run.stderr.contains("erased bodies may still be"),
                "{}",
                run.stderr
            );
        }
        let mut running = auditor.start(&[&node.url], &[]);
        wait_until(|| auditor.read("stderr").contains("while a query is open"));
        assert!(is_stored());
        if restarts {
            drop(running);
            running = auditor.start(&[&node.url], &[]);
        }
        reader.execute_batch("COMMIT").unwrap();
        wait_until(|| auditor.query("SELECT count(*) FROM unpurged") == ["0"]);
        assert!(!is_stored());
        drop(running);
    }
}

#[test]
fn an_erased_kind_leaves_the_files_and_a_new_copy_goes_on_from_a_state_that_is_not_swept() {
    let mut ledger = Ledger::in_edition(7);
    document(&mut ledger, "<an old letter>", Restricted);
    document(&mut ledger, "<old minutes>", Public);
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: v1::EntryKind::Evidence.into(),
        through_height: 2,
        before_ms: ledger.header().timestamp_ms + 1,
        ..Default::default()
    };
    document(&mut ledger, "<a new letter>", Restricted);
    let [early, late] = [(); 2].map(|()| Auditor::of(&ledger));
    let stored = |auditor: &Auditor| {
        let files =
            ["copy", "copy-wal"].map(|name| fs::read(auditor.path(name)).unwrap_or_default());
        let files = String::from_utf8_lossy(&files.concat()).into_owned();
        ["<an old letter>", "<old minutes>", "<a new letter>"].map(|it| files.contains(it))
    };
    early.once(&[&Node::for_auditors(&ledger).url], &[], 0);
    assert_eq!(stored(&early), [true; 3]);

    ledger.submit(v1::EntryKind::BodyErasure, &GRANTERS, &[], &erasure);
    document(&mut ledger, "Later", Public);
    let node = Node::for_auditors(&ledger);
    for (auditor, gaps) in [(&early, "0"), (&late, "1")] {
        let run = auditor.once(&[&node.url], &[], 0);
        let message = run.one("bodies-erased")["message"].to_string();
        assert!(
            message.contains("evidence were erased up to block 2"),
            "{message}"
        );
        assert_eq!(stored(auditor), [false, true, true]);
        let statuses =
            auditor.query("SELECT body_status FROM entries WHERE leaf < 3 ORDER BY leaf");
        assert_eq!(statuses, ["erased", "present", "present"]);
        assert_eq!(
            auditor.query("SELECT height, replayed_height FROM copy"),
            ["5|5"]
        );
        assert_eq!(auditor.query("SELECT count(*) FROM replay_gaps"), [gaps]);
    }
}

#[test]
fn a_body_that_was_erased_earlier_comes_from_a_folder_or_leaves_a_gap_in_the_replay() {
    let mut ledger = city();
    let entry = document(&mut ledger, "A letter", Restricted);
    erase(&mut ledger, &entry);
    document(&mut ledger, "Later", Public);
    let (node, id) = (
        Node::for_auditors(&ledger),
        hash::plain(&entry.envelope).to_string(),
    );
    let heights = "SELECT height, replayed_height FROM copy";

    let without = Auditor::of(&ledger);
    let run = without.once(&[&node.url], &[], 0);
    let message = run.one("replay-stopped")["message"].as_str().unwrap();
    assert!(
        message.contains(&id) && message.contains("erased by leaf 3"),
        "{message}"
    );
    assert_eq!(without.query(heights), ["5|5"]);
    let gap = "blocks 3 to 5, with the leaves 2 to 4";
    assert!(
        run.stderr.contains(&format!("Not replayed: {gap}")),
        "{}",
        run.stderr
    );
    assert_eq!(run.one("replay-resumed")["details"]["entries"], 3);
    let replay = crate::command::cairn(&node.args(&["audit", "replay"]))
        .assert()
        .code(1);
    assert!(crate::command::stdout_of(&replay).contains(gap));

    let with = Auditor::of(&ledger);
    fs::create_dir(with.path("bodies")).unwrap();
    assert!(
        with.once(&[&node.url], &["--bodies", "bodies"], 1)
            .stderr
            .contains(&id)
    );
    assert_eq!(with.query(heights), ["2|2"]);
    fs::write(with.path("bodies").join(&id), &entry.body).unwrap();
    with.once(&[&node.url], &["--bodies", "bodies"], 0);
    assert_eq!(with.query(heights), ["5|5"]);
    assert_eq!(
        with.query("SELECT body_status FROM entries WHERE leaf = 2"),
        ["erased"]
    );
}

#[test]
fn a_damaged_or_foreign_copy_is_refused_with_the_cause_and_stays_as_it_is() {
    let ledger = busy();
    let (auditor, node) = (Auditor::of(&ledger), Node::for_auditors(&ledger));
    auditor.once(&[&node.url], &[], 0);
    let (path, good) = (
        auditor.path("copy"),
        fs::read(auditor.path("copy")).unwrap(),
    );
    let refuses = |auditor: &Auditor, cause: &str| {
        let before = fs::read(&path).unwrap();
        let run = auditor.once(&[&node.url], &[], 1);
        assert!(run.stderr.contains(cause), "{cause}: {}", run.stderr);
        assert!(
            fs::read(&path).unwrap() == before,
            "{cause}: it was changed"
        );
        fs::write(&path, &good).unwrap();
    };
    let mut holed = good.clone();
    holed[good.len() / 2..][..16_384].fill(0);
    for (bytes, cause) in [
        (&b""[..], "is empty"),
        (b"my notes", "is not a SQLite database"),
        (&good[..good.len() / 2], "is damaged"),
        (&holed, "is damaged"),
    ] {
        fs::write(&path, bytes).unwrap();
        refuses(&auditor, cause);
    }
    for (sql, cause) in [
        (
            "PRAGMA application_id = 1",
            "another application's database",
        ),
        ("PRAGMA user_version = 6", "use a newer version of Cairn"),
        ("DROP TABLE orders", "the table orders is missing"),
        (
            "DELETE FROM records WHERE reason IS NOT NULL",
            "block 5: the outcomes",
        ),
        (
            "UPDATE records SET body = replace(body, 'red', 'green')",
            "is not what the entry says",
        ),
        (
            "UPDATE records SET body_bytes = x'01' WHERE leaf = 0",
            "block 1: the body",
        ),
        (
            "UPDATE blocks SET time = '2020' WHERE height = 2",
            "the row of block 2",
        ),
        (
            "UPDATE blocks SET certificate = x''",
            "the certificate of its last block",
        ),
        ("UPDATE copy SET height = 1", "its last block"),
        (
            "UPDATE state SET value = x'01' WHERE key >= x'76' AND key < x'77'",
            "the state is corrupt",
        ),
    ] {
        auditor.db().execute_batch(sql).unwrap();
        refuses(&auditor, cause);
    }
    auditor
        .db()
        .execute_batch("CREATE VIEW mine AS SELECT * FROM orders")
        .unwrap();
    auditor.once(&[&node.url], &[], 0);
    let mut auditor = auditor;
    auditor.chain_id = Ledger::current().chain.id.to_string();
    refuses(&auditor, "but you pinned");
}

#[test]
fn a_second_monitor_is_kept_out_and_a_copy_is_private() {
    let ledger = city();
    let auditor = Auditor::of(&ledger);
    let node = Node::start(&ledger);
    let _first = auditor.start(&[&node.url], &[]);
    wait_until(|| auditor.read("stderr").contains("following"));
    let second = auditor.once(&[&node.url], &[], 1);
    assert!(
        second.stderr.contains("in use by another monitor"),
        "{}",
        second.stderr
    );
    assert_eq!(auditor.height(), 2, "queries work meanwhile");
    #[cfg(unix)]
    for name in ["copy", "copy-wal"] {
        use std::os::unix::fs::PermissionsExt as _;
        assert_eq!(
            auditor.path(name).metadata().unwrap().permissions().mode() & 0o077,
            0
        );
    }
}
