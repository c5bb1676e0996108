//! A draft is judged by what has happened since it was written.

use std::process::Output;

use cairn_client::submit::entry_id;
use cairn_client::{drafts, system};
use cairn_ledger::entry::{Draft, write_draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, EntryState, Role};
use proptest::prelude::*;
use serde_json::Value;
use tonic::Code;

use super::approvers::{LABORATORY, deletion, with_laboratory};
use super::key_file;
use crate::command::cairn;
use crate::fake::error;
use crate::fake::genesis::{AUTHORITY, HEALTH, OFFICES, REGION, SHOP, mandate, public};
use crate::scene::live::Live;

fn live() -> Live {
    let live = Live::of(with_laboratory());
    live.node.renews();
    live
}

/// The author with the key `by` runs a command in the scene's directory.
fn run(live: &Live, by: u8, line: &str) -> Output {
    let key = key_file(live, by);
    let mut words = Vec::from_iter(line.split(' '));
    if !line.starts_with("entry submit") && !line.starts_with("entry show") {
        words.extend(["--key", &key]);
    }
    cairn(&live.args(&words))
        .current_dir(live.path(""))
        .output()
        .unwrap()
}

/// Returns all that the command has printed.
#[track_caller]
fn exits(code: i32, live: &Live, by: u8, line: &str) -> String {
    let output = run(live, by, line);
    assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

fn id_in(live: &Live, file: &str) -> Hash {
    entry_id(&drafts::read(live.path(file).as_ref()).unwrap())
}

fn is_recorded(live: &Live, id: &Hash) -> bool {
    live.node.ledger().status(id).state() == EntryState::Certified
}

/// Drafts the replacement of an author's key by `next`, or else its revocation.
fn draft_key_change(live: &Live, by: u8, author: u8, next: Option<u8>, file: &str) -> Output {
    let author = hex::encode(public(author));
    let form = match next.map(|next| hex::encode(public(next))) {
        Some(key) => format!("entry = 'author-rekey'\nauthor = '{author}'\npublic_key = '{key}'"),
        None => format!("entry = 'author-revoke'\nauthor = '{author}'"),
    };
    live.write("form.toml", form);
    run(
        live,
        by,
        &format!("entry draft form.toml --out {file} --yes"),
    )
}

/// Drafts such a change, and sends it to the inbox.
fn send_key_change(live: &Live, by: u8, author: u8, next: Option<u8>, file: &str) -> Hash {
    assert!(
        draft_key_change(live, by, author, next, file)
            .status
            .success()
    );
    exits(0, live, by, &format!("inbox send {file}"));
    id_in(live, file)
}

fn approve_in_inbox(live: &Live, id: &Hash) {
    for office in &OFFICES[2..] {
        exits(0, live, *office, &format!("inbox sign {id} --yes"));
    }
    assert!(is_recorded(live, id));
}

/// Signs a file without a node.
fn sign_offline(live: &Live, by: u8, file: &str) {
    let key = key_file(live, by);
    let words = [
        "entry",
        "sign",
        &live.path(file),
        "--key",
        &key,
        "--chain-id",
        &live.id(),
        "--yes",
    ];
    cairn(&words).assert().success();
}

fn put(live: &Live, code: i32, rest: &str) -> (Vec<String>, String) {
    let output = run(live, LABORATORY, &format!("kv put {rest} --public -o json"));
    assert_eq!(output.status.code(), Some(code), "{rest}: {output:?}");
    let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let drafts = serde_json::from_value(result["drafts"].clone()).unwrap_or_default();
    (drafts, String::from_utf8(output.stderr).unwrap())
}

#[test]
fn an_old_rotation_does_not_revive_a_revoked_author_and_a_new_rotation_does() {
    let live = live();
    let old = send_key_change(&live, OFFICES[0], SHOP, Some(80), "old.draft");
    exits(0, &live, OFFICES[2], &format!("inbox sign {old} --yes"));
    approve_in_inbox(
        &live,
        &send_key_change(&live, OFFICES[1], SHOP, None, "revoke.draft"),
    );

    assert!(exits(0, &live, OFFICES[3], "inbox list").contains("outdated"));
    assert!(exits(0, &live, OFFICES[3], "entry show old.draft").starts_with("OUTDATED"));
    for line in [
        format!("inbox sign {old} --yes"),
        "entry sign old.draft --yes".to_owned(),
    ] {
        assert!(exits(1, &live, OFFICES[3], &line).contains("has changed the subject"));
    }
    assert!(!is_recorded(&live, &old));
    approve_in_inbox(
        &live,
        &send_key_change(&live, OFFICES[0], SHOP, Some(80), "new.draft"),
    );
}

#[test]
fn a_draft_without_a_mark_is_dated_by_its_expiry() {
    let live = live();
    let body = mandate(REGION, Role::Unspecified);
    let draft_of = |written_ms: u64| {
        let chain = &live.ledger.chain;
        let lifetime_ms = cairn_ledger::entry::draft_lifetime::of(chain, EntryKind::MandateGrant);
        let draft = Draft {
            not_after_ms: written_ms + lifetime_ms,
            ..live
                .ledger
                .clone()
                .draft(EntryKind::MandateGrant, &body.authority, &body)
        };
        live.write(
            "grant.draft",
            write_draft(&live.ledger.sign(draft, &OFFICES[..2])),
        );
    };
    draft_of(system::now_ms() - 60_000);
    let revoke = format!(
        "mandate revoke {} {REGION} --yes",
        hex::encode(public(AUTHORITY))
    );
    for office in &OFFICES[..2] {
        exits(0, &live, *office, &revoke);
    }
    assert!(exits(1, &live, 0, "entry submit grant.draft").contains("DRAFT_OUTDATED"));
    draft_of(system::now_ms() + 60_000);
    exits(0, &live, 0, "entry submit grant.draft");
}

#[test]
fn a_revocation_outlasts_later_changes_but_not_its_withdrawal() {
    let live = live();
    let revocation = send_key_change(&live, OFFICES[0], SHOP, None, "revoke.draft");
    let rotation = send_key_change(&live, OFFICES[0], SHOP, Some(80), "rotate.draft");
    approve_in_inbox(&live, &rotation);
    approve_in_inbox(&live, &revocation);

    let withdrawn = send_key_change(&live, OFFICES[0], HEALTH, None, "withdrawn.draft");
    exits(0, &live, OFFICES[0], &format!("inbox withdraw {withdrawn}"));
    assert!(exits(1, &live, OFFICES[2], "entry sign withdrawn.draft --yes").contains("withdrawn"));
    sign_offline(&live, OFFICES[2], "withdrawn.draft");
    sign_offline(&live, OFFICES[3], "withdrawn.draft");
    exits(1, &live, OFFICES[0], "inbox send withdrawn.draft");
    assert!(exits(1, &live, 0, "entry submit withdrawn.draft").contains("DRAFT_WITHDRAWN"));
    assert!(!is_recorded(&live, &withdrawn));
}

#[test]
fn neither_a_stolen_key_nor_another_office_has_a_veto() {
    let live = live();
    let stolen = OFFICES[0];
    let id = send_key_change(&live, stolen, stolen, Some(80), "rotate.draft");
    exits(1, &live, stolen, &format!("inbox withdraw {id}"));
    send_key_change(&live, stolen, stolen, Some(81), "thief.draft");
    let other = send_key_change(&live, OFFICES[1], stolen, Some(82), "other.draft");
    exits(
        0,
        &live,
        OFFICES[1],
        &format!("inbox refuse {id} --reason wrong"),
    );
    let printed = exits(0, &live, OFFICES[2], &format!("inbox sign {id} --yes"));
    for warning in [
        "a thief may hold",
        "has refused this draft: wrong",
        &other.to_string(),
    ] {
        assert!(printed.contains(warning), "{printed}");
    }
    exits(0, &live, OFFICES[3], &format!("inbox sign {id} --yes"));
    assert!(is_recorded(&live, &id));
}

#[test]
fn an_inbox_that_fails_gives_only_a_warning() {
    let live = live();
    send_key_change(&live, OFFICES[0], SHOP, None, "revoke.draft");
    live.node.hook(|_, _: v1::ListMessagesRequest| {
        Err(error(Code::Unimplemented, "METHOD_UNKNOWN", "no inbox"))
    });
    assert!(
        exits(0, &live, OFFICES[2], "entry sign revoke.draft --yes")
            .contains("the inbox was not read")
    );
}

#[test]
fn a_deletion_replaces_a_waiting_put_but_a_condition_ties_no_drafts_together() {
    let live = live();
    let entry = deletion(&live.ledger);
    live.write("delete.draft", write_draft(&entry));
    exits(0, &live, LABORATORY, "inbox send delete.draft");
    let sign = |code, id: &str| exits(code, &live, HEALTH, &format!("inbox sign {id} --yes"));
    // The deletion has a condition on this name.
    let (other, _) = put(&live, 11, "batch/3 passed");
    assert!(!exits(0, &live, HEALTH, "entry show delete.draft").contains("OUTDATED"));
    sign(0, &entry_id(&entry).to_string());
    sign(0, &other[0]);

    let (mistaken, _) = put(&live, 11, "batch/3 failed");
    exits(11, &live, LABORATORY, "kv delete batch/3");
    assert!(sign(1, &mistaken[0]).contains("withdrawn"));
}

#[test]
fn a_put_withdraws_the_draft_that_it_corrects_unless_other_values_would_be_lost() {
    let live = live();
    let (mistaken, _) = put(&live, 11, "batch/9 passed");
    let (corrected, _) = put(&live, 11, "batch/9 failed");
    assert!(exits(0, &live, HEALTH, "inbox list").contains("writes \"batch/9\""));
    assert!(
        exits(
            1,
            &live,
            HEALTH,
            &format!("inbox sign {} --yes", mistaken[0])
        )
        .contains("withdrawn")
    );
    exits(
        0,
        &live,
        HEALTH,
        &format!("inbox sign {} --yes", corrected[0]),
    );

    // The name has this value, so the correction needs no draft.
    let (mistaken, _) = put(&live, 11, "batch/9 passed");
    put(&live, 0, "batch/9 failed");
    exits(
        1,
        &live,
        HEALTH,
        &format!("inbox sign {} --yes", mistaken[0]),
    );

    live.write("list.csv", "name,value\nlot/1,passed\nlot/2,passed\n");
    let (list, _) = put(&live, 11, "--from list.csv");
    for rest in ["lot/1 failed --dry-run", "lot/1 failed"] {
        let (_, error) = put(&live, 1, rest);
        assert!(
            error.contains("DRAFT_WAITING") && error.contains(&list[0]) && error.contains("lot/2"),
            "{error}"
        );
    }
    put(&live, 11, "lot/3 passed");
    assert_eq!(put(&live, 11, "--from list.csv").0, list);
    exits(0, &live, HEALTH, &format!("inbox sign {} --yes", list[0]));
}

#[test]
fn a_list_that_exceeds_the_inbox_is_not_sent_in_part() {
    let live = live();
    let rows = (0..300).map(|row| format!("scan/{row},{}\n", "x".repeat(60_000)));
    live.write(
        "list.csv",
        format!("name,value\n{}", String::from_iter(rows)),
    );
    for rest in ["--from list.csv --dry-run", "--from list.csv"] {
        assert!(put(&live, 1, rest).1.contains("INBOX_FULL"));
    }
    assert!(live.node.requests::<v1::SendMessageRequest>().is_empty());
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Subject {
    Author,
    Mandate,
    Name,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Way {
    Inbox,
    File,
    Offline,
}

/// `draft` counts back from the newest draft.
#[derive(Debug, Clone, Copy)]
enum Step {
    Create {
        office: usize,
        is_revocation: bool,
        is_sent: bool,
    },
    Withdraw {
        draft: usize,
    },
    Refuse {
        draft: usize,
    },
    SignOnce {
        draft: usize,
        way: Way,
    },
    Complete {
        draft: usize,
        way: Way,
    },
}

#[derive(Debug)]
struct Known {
    id: Hash,
    author: u8,
    is_revocation: bool,
    is_sent: bool,
    is_recorded: bool,
    /// Whether the draft must never be recorded.
    is_stopped: bool,
    signers: Vec<u8>,
}

/// The drafts about one subject, of which each has a file that is named after its number.
struct Model {
    live: Live,
    subject: Subject,
    drafts: Vec<Known>,
}

impl Model {
    fn create(&mut self, office: u8, is_revocation: bool, is_sent: bool) {
        let live = &self.live;
        let number = self.drafts.len() as u8;
        let file = number.to_string();
        let authority = hex::encode(public(AUTHORITY));
        let (author, signers, output) = match self.subject {
            Subject::Author => {
                let next = (!is_revocation).then_some(80 + number);
                (
                    office,
                    OFFICES[2..].to_vec(),
                    draft_key_change(live, office, SHOP, next, &file),
                )
            }
            Subject::Mandate => {
                let terms = format!(
                    "--reasons r{number} --statuses green --max-duration none --approver-role health"
                );
                let change = if is_revocation {
                    "revoke".to_owned()
                } else {
                    format!("grant {terms}")
                };
                let line = format!("mandate {change} {authority} {REGION} --out {file}");
                (office, OFFICES[3..].to_vec(), run(live, office, &line))
            }
            Subject::Name => {
                let (sent, _) = put(live, 11, &format!("batch/9 {number}"));
                (
                    LABORATORY,
                    vec![HEALTH],
                    run(live, HEALTH, &format!("inbox get {} --out {file}", sent[0])),
                )
            }
        };
        // Only a second revocation cannot be drafted.
        if !output.status.success() {
            return assert!(
                is_revocation && self.drafts.iter().any(|draft| draft.is_recorded),
                "{output:?}"
            );
        }
        let is_name = self.subject == Subject::Name;
        if is_sent && !is_name {
            exits(0, live, author, &format!("inbox send {file}"));
        }
        let is_sent = is_sent || is_name;
        for earlier in &mut self.drafts {
            earlier.is_stopped |= is_sent && earlier.author == author && !earlier.is_revocation;
        }
        self.drafts.push(Known {
            id: id_in(live, &file),
            author,
            is_revocation: is_revocation && !is_name,
            is_sent,
            is_recorded: false,
            is_stopped: false,
            signers,
        });
    }

    fn sign(&self, number: usize, signer: u8, way: Way) {
        let id = self.drafts[number].id;
        match way {
            Way::Inbox => drop(run(&self.live, signer, &format!("inbox sign {id} --yes"))),
            Way::File => drop(run(
                &self.live,
                signer,
                &format!("entry sign {number} --yes"),
            )),
            Way::Offline => sign_offline(&self.live, signer, &number.to_string()),
        }
    }

    fn complete(&self, number: usize, way: Way) {
        let draft = &self.drafts[number];
        let way = if way == Way::Inbox && !draft.is_sent {
            Way::File
        } else {
            way
        };
        let entry = drafts::read(self.live.path(&number.to_string()).as_ref()).unwrap();
        let is_accepted = self
            .live
            .node
            .ledger()
            .dry_run(entry, system::now_ms())
            .reason
            == 0;
        for signer in &draft.signers {
            self.sign(number, *signer, way);
        }
        if way != Way::Inbox {
            run(&self.live, 0, &format!("entry submit {number}"));
        }
        assert!(
            draft.is_stopped || !is_accepted || is_recorded(&self.live, &draft.id),
            "{draft:?} is refused"
        );
    }

    fn take(&mut self, step: Step) {
        let count = self.drafts.len();
        let number = |back: usize| count - 1 - back % count;
        match step {
            Step::Create {
                office,
                is_revocation,
                is_sent,
            } => self.create(OFFICES[office], is_revocation, is_sent),
            Step::Withdraw { draft } => {
                let file = number(draft);
                let draft = &mut self.drafts[file];
                let output = run(
                    &self.live,
                    draft.author,
                    &format!("inbox withdraw {}", draft.id),
                );
                assert_eq!(
                    output.status.success(),
                    draft.is_sent && !draft.is_recorded,
                    "{output:?}"
                );
                if output.status.success() {
                    draft.is_stopped = true;
                    exits(1, &self.live, draft.author, &format!("inbox send {file}"));
                }
            }
            Step::Refuse { draft } => {
                let draft = &self.drafts[number(draft)];
                run(
                    &self.live,
                    draft.signers[0],
                    &format!("inbox refuse {} --reason no", draft.id),
                );
            }
            Step::SignOnce { draft, way } => {
                self.sign(number(draft), self.drafts[number(draft)].signers[0], way)
            }
            Step::Complete { draft, way } => self.complete(number(draft), way),
        }
        let live = &self.live;
        let is_new = |draft: &Known| !draft.is_recorded && is_recorded(live, &draft.id);
        if let Some(recorded) = self.drafts.iter().position(is_new) {
            assert!(
                !self.drafts[recorded].is_stopped,
                "{:?} is recorded",
                self.drafts[recorded]
            );
            self.drafts[recorded].is_recorded = true;
            for draft in &mut self.drafts {
                draft.is_stopped |= !draft.is_revocation;
            }
        }
    }
}

fn step() -> impl Strategy<Value = Step> {
    let way = || prop_oneof![Just(Way::Inbox), Just(Way::File), Just(Way::Offline)];
    let create = (
        0..2usize,
        prop::bool::weighted(0.3),
        prop::bool::weighted(0.7),
    );
    prop_oneof![
        3 => create.prop_map(|(office, is_revocation, is_sent)| Step::Create { office, is_revocation, is_sent }),
        1 => (0..2usize).prop_map(|draft| Step::Withdraw { draft }),
        1 => (0..2usize).prop_map(|draft| Step::Refuse { draft }),
        1 => (0..2usize, way()).prop_map(|(draft, way)| Step::SignOnce { draft, way }),
        3 => (0..3usize, way()).prop_map(|(draft, way)| Step::Complete { draft, way }),
    ]
}

proptest! {
    // Few cases, because each step runs the CLI.
    #![proptest_config(ProptestConfig { cases: 2, max_shrink_iters: 4, ..ProptestConfig::default() })]

    #[test]
    fn exactly_the_drafts_that_nothing_has_overtaken_are_recorded(steps in prop::collection::vec(step(), 8..12)) {
        for subject in [Subject::Author, Subject::Mandate, Subject::Name] {
            let mut model = Model { live: live(), subject, drafts: Vec::new() };
            model.create(OFFICES[0], false, true);
            steps.iter().for_each(|step| model.take(*step));
        }
    }
}
