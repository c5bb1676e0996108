//! A roster that is corrected in its notice period: whoever stays on the list keeps row and receipt.

use std::fs;

use cairn_client::system::now_ms;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use serde_json::{Value, json};

use crate::command::fails;
use crate::scene::live::Live;

const DAY_MS: u64 = 86_400_000;

/// A lottery without digits, whose list is public before the seed can begin.
struct Lottery {
    live: Live,
    id: String,
}

impl Lottery {
    fn open(notice_ms: u64) -> Lottery {
        let live = Live::start();
        let rules = fs::read_to_string(live.lottery_rules("Homes")).unwrap();
        let rules = rules.replace("max_rows = 100", "max_rows = 4");
        let rules = rules.replace("notice_ms = 0", &format!("notice_ms = {notice_ms}"));
        let rules = live.write("rules.toml", rules);
        let [organiser, notary] = ["organiser", "notary"].map(|name| live.key(name));
        let open = ["lottery", "open", "--rules", &rules];
        let keys = ["--organiser-key", &organiser, "--notary-key", &notary];
        let id = live.run(&[&open[..], &keys, &["--short-periods"]].concat())["lottery_id"].clone();
        let id = id.as_str().unwrap().to_owned();
        Lottery { live, id }
    }

    /// The arguments of a command that compares this list with the lottery's receipts.
    fn with_list(&self, command: &str, list: &str) -> Vec<String> {
        let list = self.live.write("list.csv", list);
        [
            "lottery",
            command,
            &self.id,
            "--csv",
            &list,
            "--identity-column",
            "number",
            "--receipts",
            &self.live.path("receipts.csv"),
            "--registrar-tag-key",
            &self.live.key("registrar-tag"),
            "--notary-tag-key",
            &self.live.key("notary-tag"),
        ]
        .map(str::to_owned)
        .into()
    }

    fn registration(&self, list: &str) -> Vec<String> {
        let mut args = self.with_list("register", list);
        args.extend(["--registrar-key".to_owned(), self.live.key("registrar")]);
        args
    }

    fn contribution(&self) -> Vec<String> {
        let [seed, author] = ["government-seed", "organiser"].map(|name| self.live.key(name));
        let keys = ["--seed-key", &seed, "--author-key", &author];
        let contribute = ["lottery", "contribute", &self.id];
        contribute
            .iter()
            .chain(&keys)
            .map(|word| (*word).to_owned())
            .collect()
    }

    fn run(&self, args: &[String]) -> Value {
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        self.live.run(&args)
    }

    /// Why a command fails.
    fn fails(&self, args: &[String]) -> String {
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        fails(&self.live.args(&args), 1)
    }

    fn freeze(&self) -> Value {
        let [registrar, notary] = ["registrar", "notary"].map(|name| self.live.key(name));
        let keys = ["--registrar-key", &registrar, "--notary-key", &notary];
        let frozen = [&["lottery", "freeze", &self.id][..], &keys].concat();
        self.live.run(&frozen)
    }

    /// Removes these numbers: drafted by the notary, signed by the registrar.
    fn correct(&self, numbers: &str) -> Value {
        let minutes = self.live.write("minutes.txt", "Two lines were wrong.");
        let draft = self.live.path(&format!("without-{numbers}.draft"));
        let [registrar, notary] = ["registrar", "notary"].map(|name| self.live.key(name));
        let correct = ["lottery", "correct", &self.id, "--remove", numbers];
        let by = ["--notary-key", &notary, "--document", &minutes];
        let drafted = [&correct[..], &by, &["--out", &draft]].concat();
        let drafted = self.live.run(&drafted);
        let sign = ["entry", "sign", &draft, "--key", &registrar, "--yes"];
        self.live.run(&sign);
        self.live.run(&["entry", "submit", &draft]);
        drafted
    }

    /// The lines of all receipts.
    fn receipts(&self) -> Vec<String> {
        let text = fs::read_to_string(self.live.path("receipts.csv")).unwrap();
        text.lines().skip(1).map(str::to_owned).collect()
    }
}

#[test]
fn a_corrected_list_changes_no_other_number_and_is_public_for_the_whole_period_again() {
    let lottery = Lottery::open(DAY_MS);
    lottery.run(&lottery.registration("number\n17\n18\n19\n"));
    let first = lottery.freeze();
    let until = |frozen: &Value| frozen["public_until_ms"].as_u64().unwrap();
    assert_eq!(first["stage"], "contributing");
    let before = lottery.receipts();

    let drafted = lottery.correct("2");
    assert_eq!(drafted["removed"], json!([1]));
    for (list, expected) in [
        (
            "number\n17\n18\n19\n20\n",
            "line 3: this person was removed from the roster as number 2",
        ),
        (
            "number\n17\n20\n",
            "number 3: this person takes part, but is not in the list",
        ),
    ] {
        let error = lottery.fails(&lottery.registration(list));
        assert!(error.contains(expected), "{error}");
    }
    let corrected = "number\n20\n17\n19\n";
    // Run again, it has nothing to do.
    for chunks in [1u64, 0] {
        let registered = lottery.run(&lottery.registration(corrected));
        assert_eq!(registered["rows"], 4);
        assert_eq!(registered["chunks"], chunks);
    }
    let after = lottery.receipts();
    assert_eq!((&after[..3], after.len()), (&before[..], 4));
    assert!(after[3].starts_with("3,20,"), "{}", after[3]);
    let audited = lottery.run(&lottery.with_list("audit-roster", corrected));
    assert_eq!(audited["ok"], true);
    assert_eq!(audited["removed"], 1);
    let second = lottery.freeze();
    assert!(until(&second) > until(&first));

    // The third freeze says the same as the second one.
    lottery.correct("4");
    let third = lottery.freeze();
    assert_eq!(third["roster_root"], second["roster_root"]);
    assert_ne!(third["entry_id"], second["entry_id"]);
    assert_eq!(third["stage"], "contributing");
}

#[test]
fn people_who_were_removed_leave_room_for_others() {
    let lottery = Lottery::open(DAY_MS);
    lottery.run(&lottery.registration("number\n17\n18\n19\n20\n"));
    lottery.freeze();
    lottery.correct("2");
    // Four people take part, as the rules allow.
    let registered = lottery.run(&lottery.registration("number\n17\n19\n20\n21\n"));
    assert_eq!(registered["rows"], 5);
    let stderr = lottery.fails(&lottery.registration("number\n17\n19\n20\n21\n22\n"));
    assert!(stderr.contains("the rules allow only 4"), "{stderr}");
}

#[test]
fn a_period_that_ends_during_a_command_is_not_reported_as_a_missing_document() {
    let lottery = Lottery::open(DAY_MS);
    lottery.run(&lottery.registration("number\n17\n18\n19\n"));
    lottery.freeze();
    let live = &lottery.live;
    let mut first = Some(v1::CheckEntryResponse {
        reason: v1::RejectReason::RulingEarly.into(),
        ..Default::default()
    });
    live.node
        .hook(move |backend, request: v1::CheckEntryRequest| {
            let entry = canonical::decode(&request.entry).unwrap();
            Ok(first
                .take()
                .unwrap_or(backend.ledger.dry_run(entry, now_ms())))
        });
    let (notary, draft) = (live.key("notary"), live.path("early.draft"));
    let minutes = live.write("minutes.txt", "One line was wrong.");
    let correct = ["lottery", "correct", &lottery.id, "--remove", "2"];
    let by = [
        "--notary-key",
        &notary,
        "--document",
        &minutes,
        "--out",
        &draft,
    ];
    let args = [&correct[..], &by].concat();
    let stderr = fails(&live.args(&args), 1);
    assert!(stderr.contains("RULING_EARLY"), "{stderr}");
    live.run(&args);
}

#[test]
fn contributions_count_from_the_end_of_the_notice_period() {
    let frozen = |notice_ms| {
        let lottery = Lottery::open(notice_ms);
        lottery.run(&lottery.registration("number\n17\n18\n19\n"));
        lottery.freeze();
        lottery
    };
    let public = frozen(DAY_MS);
    let stderr = public.fails(&public.contribution());
    assert!(stderr.contains("the notice period of lottery"), "{stderr}");

    let over = frozen(1);
    assert_eq!(over.run(&over.contribution())["stage"], "contributing");
}
