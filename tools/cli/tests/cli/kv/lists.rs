//! Lists of values, as offices keep them and spreadsheet programs damage them.

use super::*;
use crate::fake::node::{Backend, id_of};

/// The JSON output of a command that ends with this code, and its error output.
pub fn printed(live: &Live, line: &str, code: i32) -> (Value, String) {
    let done = cairn(&live.args(&words(&format!("{line} -o json"))))
        .assert()
        .code(code);
    (
        serde_json::from_str(&stdout_of(&done)).unwrap_or_default(),
        stderr_of(&done),
    )
}

pub fn list_line(live: &Live, list: impl AsRef<[u8]>, flags: &str) -> String {
    put_line(
        live,
        &format!("--from {} {flags}", live.write("list", list)),
    )
}

pub fn put_list(live: &Live, list: impl AsRef<[u8]>, flags: &str, code: i32) -> (Value, String) {
    printed(live, &list_line(live, list, flags), code)
}

pub fn table(live: &Live, line: &str, code: i32) -> String {
    stdout_of(&cairn(&live.args(&words(line))).assert().code(code))
}

/// One key of all values, separated by blanks.
pub fn column(result: &Value, key: &str) -> String {
    let values = result["values"].as_array().unwrap().iter();
    Vec::from_iter(values.map(|value| value[key].as_str().unwrap())).join(" ")
}

pub fn outcomes(result: &Value) -> String {
    column(result, "outcome")
}

#[track_caller]
pub fn has_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn a_list_is_checked_first_and_each_name_is_decided_by_itself() {
    let live = live();
    let line = |text: &str| {
        put_line(
            &live,
            &format!("--from {} --public", live.write("list.csv", text)),
        )
    };
    let error = fails(&live.args(&words(&line("name,value\na,1\nb,\na,3\n"))), 1);
    assert!(
        error.contains("line 3") && error.contains("as in line 2"),
        "{error}"
    );
    for column in ["if_verison", "Expected_Version", "版本", "restricted"] {
        let list = line(&format!("name,value,{column}\na,1,7\n"));
        assert!(fails(&live.args(&words(&list)), 1).contains("would be ignored"));
    }
    assert_eq!(live.kinds(), []);

    let counts = |text: &str| {
        let result = live.run(&words(&format!("{} --overwrite", line(text))));
        json!([result["recorded"], result["unchanged"]])
    };
    assert_eq!(
        counts("name,value,verified\na,1,no\nb,\"x, y\",no\n"),
        json!([2, 0])
    );
    assert_eq!(counts("name,value\na,2\nb,\"x, y\"\nc,3\n"), json!([2, 1]));
    let list = "name,value,if_version\na,9,1.0\nd,4,0\ne,5,\n";
    let (result, error) = put_list(&live, list, "--public", 1);
    assert_eq!(outcomes(&result), "conflicting new new");
    assert!(
        error.contains("1 of 3 values") && error.contains("is at version 2"),
        "{error}"
    );
    assert_eq!(live.value_count(), 6);
}

#[test]
fn named_columns_give_the_same_bytes_in_any_order_of_the_file() {
    let live = live();
    let flags = "--public --name-column permit --value-column state --value-column Ends";
    let list = "Permits of 2027\nPermit,Holder,Ends,State\nP-1,Ann,2027-01-31,\"\"\"open\"\"\"\nP-2,Bob,,shut\n";
    let (_, error) = put_list(&live, list, "--public", 1);
    has_all(&error, &["--name-column"]);
    let (plan, _) = put_list(&live, list, &format!("{flags} --dry-run"), 0);
    assert_eq!(
        column(&plan, "text"),
        r#"{"state":"\"open\"","Ends":"2027-01-31"} {"state":"shut","Ends":""}"#
    );
    assert_eq!(plan["left_out_columns"], json!(["Holder"]));
    assert_eq!(live.kinds(), []);
    put_list(&live, list, flags, 0);
    let reordered = [["STATE", "ends", "Permit"], ["shut", "", "P-2"]];
    let book = crate::saved::of_texts(&reordered.map(|row| row.map(str::to_owned).into()));
    assert_eq!(outcomes(&put_list(&live, book, flags, 0).0), "unchanged");
    let (_, error) = put_list(&live, list, &format!("{flags} --value-column ENDS"), 1);
    has_all(&error, &["twice"]);
}

#[test]
fn damaged_lines_stop_a_list_until_they_are_confirmed_or_skipped() {
    let live = live();
    let list = "name,value,clerk\nP-1,open,Ann\nP-2,#NAME?,Ann\n4.4E+16,shut,Ann\n3-Apr,open,Ann\n\
                P-3,1.23457E+15,Ann\nP-4,Bob\nshut,P-5,Ann\nname,value,clerk\n合计,7,\n,,Northern district\n二、城西\n\
                P-6,open,Ann\nP-7,open,Ann\nP-8,open,Ann\nP-9,open,Ann\nP-10,open,Ann\nP-11,open,Ann\n";
    let (_, error) = put_list(&live, list, "--public", 1);
    has_all(
        &error,
        &[
            "10 bad lines",
            "line 9: this repeats the header",
            "line 10: this looks like a total",
            "line 11: this looks like the title",
            "line 12: this looks like the title",
            "--confirm-lines 3,4,5,6,7,8\"",
            "--skip-lines 9,10,11,12",
        ],
    );
    let (_, error) = put_list(&live, list, "--public --leave-out line-checks", 1);
    has_all(
        &error,
        &["2 bad lines", "it cannot be put", "--skip-lines 11,12"],
    );
    assert_eq!(live.kinds(), []);
    let flags = "--public --confirm-lines 5,10 --skip-lines 3,4,6,7,8,9,11,12";
    let (result, warning) = put_list(&live, list, flags, 0);
    assert_eq!(
        column(&result, "name"),
        "P-1 3-Apr 合计 P-6 P-7 P-8 P-9 P-10 P-11"
    );
    has_all(
        &warning,
        &["line 10: this looks like a total", "skipped as decided"],
    );
}

#[test]
fn ordinary_names_values_and_headings_need_no_confirmation() {
    let live = live();
    let list = "name,value,District,Restrictions,Conversion date,Public house,公开日期,Secretary\n"
        .to_owned()
        + &[
            "licence/1,cancelled",
            "licence/2,作废",
            "licence/3,0",
            "licence/4,2026-03-12",
            "licence/5,why?",
            "licence/6,total",
            "licence/7,1.2E+5",
            "licence/8,#1001",
            "licence/food/20,N/A",
            "batch/2026/0412,-",
            "note/17,valid",
            "Total Fitness,valid",
            "甲、乙联合体,valid",
        ]
        .map(|row| format!("{row},North,none,2026-03-01,no,,Ann\n"))
        .concat();
    let (result, warnings) = put_list(&live, list, "--public --quiet", 0);
    assert_eq!(json!([result["recorded"], warnings]), json!([13, ""]));
    let mostly_short = "name,value,remark\na,1\nb,2,seen\nc,3\n";
    put_list(&live, mostly_short, "--public", 0);
}

#[test]
fn a_heading_that_chooses_readers_stops_a_list_unless_a_flag_names_it() {
    let live = live();
    for heading in [
        "Public/Private",
        "isPublic",
        "Confidential?",
        "private_flag",
        "是否公开",
        "保密级别",
        "版本号",
    ] {
        let list = format!("name,value,{heading}\na,1,yes\n");
        has_all(
            &put_list(&live, &list, "--public", 1).1,
            &["would be ignored"],
        );
        put_list(
            &live,
            &list,
            &format!("--public --dry-run --value-column {heading}"),
            0,
        );
    }
}

#[test]
fn a_list_in_another_encoding_is_refused_with_advice_that_works() {
    let live = live();
    let western = b"name,value\na,1\nfee,5 \x80\n";
    let unmarked = "name,value\nfee,5 €\n".encode_utf16();
    let unmarked = Vec::from_iter(unmarked.flat_map(u16::to_le_bytes));
    for (list, line, encoding) in [
        (&western[..], "line 3 is not UTF-8", "windows-1252"),
        (&unmarked, "line 1 has a zero byte", "utf-16le"),
    ] {
        let refusal = put_list(&live, list, "--public", 1).1;
        has_all(
            &refusal,
            &[line, "--encoding", encoding, "ENCODING_INVALID"],
        );
        let flags = format!("--public --dry-run --encoding {encoding}");
        has_all(&table(&live, &list_line(&live, list, &flags), 0), &["5 €"]);
    }
    for label in ["western", "ascii", "US-ASCII"] {
        put_list(&live, western, &format!("--public --encoding {label}"), 2);
    }

    // The flag would also change how the new list is read.
    let flags = format!("--public --previous {}", live.write("previous", western));
    let refusal = put_list(&live, "name,value\nfee,6 €\n", &flags, 1).1;
    has_all(&refusal, &["previous: line 3", "save the file as UTF-8"]);
    assert!(!refusal.contains("--encoding"), "{refusal}");
    assert!(live.node.submitted().is_empty());
}

#[test]
fn an_invisible_character_in_a_name_is_named_by_its_number() {
    let list = "name,value\na,1\nBaker\u{92}s Guild,2\n";
    let refusal = put_list(&live(), list, "--public", 1).1;
    has_all(&refusal, &["line 3", "U+0092"]);
}

/// Runs a command at a terminal, and types the answer. Returns the exit code, and what the terminal shows.
#[cfg(target_os = "linux")]
fn at_terminal(live: &Live, line: &str, answer: &str) -> (i32, String) {
    let words = words(line);
    let arguments = live.args(&words).join("' '");
    let command = format!("'{}' '{arguments}'", env!("CARGO_BIN_EXE_cairn"));
    // `script` is part of util-linux.
    let output = assert_cmd::Command::new("script")
        .args(["--quiet", "--return", "--command", &command, "/dev/null"])
        .env("CAIRN_MAX_AGE", "any")
        .write_stdin(answer)
        .timeout(std::time::Duration::from_secs(120))
        .output()
        .unwrap();
    let shown = String::from_utf8_lossy(&output.stdout).into_owned();
    (output.status.code().unwrap(), shown)
}

#[test]
#[cfg(target_os = "linux")]
fn a_terminal_shows_the_first_rows_and_asks_before_a_list_is_put() {
    const QUESTION: &str = "Publish this list of 5 rows?";
    let live = live();
    // These bytes are also valid UTF-8.
    let list = encoding_rs::GB18030
        .encode("name,value\na,1\nb,2\nc,3\nd,4\ne,停业\n")
        .0;
    let run = |flags: &str, answer: &str| {
        let line = list_line(&live, &list, &format!("--public {flags}"));
        at_terminal(&live, line.trim(), answer)
    };
    let (code, shown) = run("--dry-run", "");
    assert!(code == 0 && !shown.contains(QUESTION), "{shown}");

    let (code, shown) = run("--quiet", "n\n");
    let nonsense = std::str::from_utf8(&list).unwrap().rsplit(',').next();
    has_all(&shown, &[nonsense.unwrap().trim(), "--encoding", QUESTION]);
    assert!(code == 1 && live.node.submitted().is_empty(), "{shown}");

    let (code, shown) = run("--encoding gb18030", "y\n");
    has_all(&shown, &["停业", QUESTION]);
    assert!(code == 0 && !live.node.submitted().is_empty(), "{shown}");

    let (code, shown) = run("--encoding gb18030 --yes", "");
    assert!(code == 0 && !shown.contains(QUESTION), "{shown}");
}

#[test]
fn the_name_comes_first_and_a_dash_is_standard_input_only_as_a_file() {
    let live = live();
    has_all(&table(&live, "kv put --help", 0), &["<NAME VALUE|"]);
    let line = put_line(&live, &format!("{NAME} --file - --public"));
    cairn(&live.args(&words(&line)))
        .write_stdin("piped\n")
        .assert()
        .success();
    let key = fs::read(live.key("health")).unwrap();
    let refused = cairn(&live.args(&words(&line))).write_stdin(key).assert();
    has_all(
        &stderr_of(&refused.failure()),
        &["standard input", "nothing was put"],
    );
    let (_, hint) = printed(&live, &put_line(&live, &format!("{NAME} - --public")), 2);
    has_all(&hint, &["--file -"]);
    assert_eq!(shown(&live.run(&words(&read_line("history")))), "piped\n");
}

#[test]
fn a_profile_for_other_commands_changes_no_list() {
    let live = live();
    let profile = live.write("profile.toml", "dry-run = true\nskip-lines = [2]\n");
    let flags = format!("--public --profile {profile}");
    assert_eq!(
        put_list(&live, "name,value\na,1\nb,2\n", &flags, 0).0["recorded"],
        2
    );
}

/// A list of the names `n0` to `n29`.
fn thirty_names() -> String {
    let rows = (0..30).map(|number| format!("n{number},valid\n"));
    format!("name,value\n{}", String::from_iter(rows))
}

#[test]
fn a_list_that_loses_many_races_is_not_submitted_again_for_each() {
    let (live, mut is_first) = (live(), true);
    (live.node).hook(move |backend, request: v1::BatchGetValuesRequest| {
        let answer = backend.batch_get_values(request);
        for number in (1..30).filter(|number| is_first && number % 3 > 0) {
            let (name, value) = (format!("n{number}"), ["valid", "revoked"][number % 3 - 1]);
            record_under(&mut backend.ledger, HEALTH, &name, value, 1);
        }
        is_first = false;
        answer
    });
    let (result, _) = put_list(&live, thirty_names(), "--public", 1);
    let expected = ["new unchanged conflicting"; 10].join(" ");
    assert_eq!(outcomes(&result), expected);
    assert!(live.node.requests::<v1::SubmitEntryRequest>().len() < 3);
    assert!(live.node.requests::<v1::SubmitEntriesRequest>().len() <= 40);
}

#[test]
fn a_list_ends_after_one_timeout_if_its_last_entries_get_no_certificate() {
    fn status(backend: &Backend, entry: &[u8]) -> Option<v1::EntryStatus> {
        let (id, size) = (id_of(entry), backend.ledger.header().tree_size);
        let is_certified = backend.ledger.status(&id).state() == v1::EntryState::Certified;
        (size >= 20 && !is_certified).then(|| v1::EntryStatus {
            entry_id: id.to_bytes(),
            state: v1::EntryState::Committed.into(),
            leaf_index: size,
            ..Default::default()
        })
    }
    // In edition 9, each value is an entry.
    let live = Live::of(Ledger::of(chain("test", 9, now_ms())));
    (live.node).hook(|backend, request: v1::SubmitEntriesRequest| {
        match status(backend, &request.entry) {
            None => backend.submit_entries(request),
            status => Ok(v1::SubmitEntriesResponse { status }),
        }
    });
    (live.node).hook(|backend, request: v1::SubmitEntryRequest| {
        match status(backend, &request.entry) {
            None => backend.submit_entry(request),
            status => Ok(v1::SubmitEntryResponse { status }),
        }
    });
    let line = list_line(&live, thirty_names(), "--public --timeout 2");
    let error = stderr_of(&cairn(&live.args(&words(&line))).assert().failure());
    has_all(
        &error,
        &[
            "recorded in part",
            "entry number 21",
            "not certified before the timeout",
        ],
    );
    assert!(live.node.requests::<v1::SubmitEntriesRequest>().len() <= 30);
}
