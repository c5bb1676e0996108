//! Writing several names atomically, packing lists into transactions, and authors with an approver.

use cairn_client::failure::Failure;
use cairn_client::kv::{self, PutOptions, Written};
use cairn_client::session;
use cairn_client::settings::Settings;
use cairn_ledger::apps::kv::{NAMESPACE, name_hash};
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};

use super::lists::printed;
use super::*;
use crate::fake::genesis::OFFICES;

/// The key of an author that is registered with the authority as its approver.
const LABORATORY: u8 = 170;

fn public_put(name: &str, value: &'static str, if_version: Option<u64>) -> Put {
    Put {
        name: name.to_owned(),
        value: value.into(),
        is_public: true,
        if_version,
    }
}

/// Ends licence 2 at version 1, and creates `new_name`.
fn transfer(new_name: &str) -> [Put; 2] {
    [
        public_put("licence/2", "transferred", Some(1)),
        public_put(new_name, "valid", Some(0)),
    ]
}

fn transaction_by(live: &Live, author: u8, puts: &[Put]) -> Result<Vec<Written>, Failure> {
    let settings = Settings::new(live.node.ledger().chain.id, [&live.node.url]);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime.unwrap().block_on(async {
        let session = session::connect(&settings).await?;
        kv::transaction(&session, puts, &key(author), PutOptions::default()).await
    })
}

fn transaction(live: &Live, puts: &[Put]) -> Result<Vec<Written>, Failure> {
    transaction_by(live, HEALTH, puts)
}

/// The latest version of each name in the ledger's own state, or 0.
fn versions<const N: usize>(live: &Live, author: u8, names: [&str; N]) -> [u64; N] {
    let ledger = live.node.ledger();
    names.map(|name| {
        let state: Option<v1::KvState> = map::message(
            &ledger.state,
            NAMESPACE,
            &name_hash(&public(author), name).0,
        )
        .unwrap();
        state.map_or(0, |state| state.version)
    })
}

/// The number of writes of each recorded transaction, and whether it was accepted.
fn recorded_transactions(live: &Live) -> Vec<(usize, bool)> {
    let ledger = live.node.ledger();
    let mut found = Vec::new();
    for height in 1..=ledger.header().height {
        let block = records::read_block(&ledger.state, height, Bodies::All)
            .unwrap()
            .unwrap();
        for (entry, outcome) in block.proposal.unwrap().entries.iter().zip(block.outcomes) {
            if !entry.values.is_empty() {
                found.push((entry.values.len(), outcome.rejected == 0));
            }
        }
    }
    found
}

/// The error of a command that fails, and may print the outcomes of its rows.
fn error_of(live: &Live, line: &str) -> String {
    stderr_of(&cairn(&live.args(&words(line))).assert().code(1))
}

fn with_licence() -> Live {
    let live = live();
    live.node
        .change(|ledger| record_under(ledger, HEALTH, "licence/2", "valid", 1));
    live
}

#[test]
fn a_transfer_is_one_entry_that_needs_no_read_and_is_recorded_once() {
    let live = with_licence();
    let first = transaction(&live, &transfer("licence/102")).unwrap();
    assert!(live.node.requests::<v1::BatchGetValuesRequest>().is_empty());
    assert_eq!(
        versions(&live, HEALTH, ["licence/2", "licence/102"]),
        [2, 1]
    );
    assert_eq!(first[0].entry_id, first[1].entry_id);
    assert!(first.iter().all(|written| written.is_new));

    // This reads the versions from the ledger, so it also checks the positions that the first call reported.
    let unconditional = transfer("licence/102").map(|put| Put {
        if_version: None,
        ..put
    });
    let mut found = transaction(&live, &unconditional).unwrap();
    for written in &mut found {
        assert!(!std::mem::replace(&mut written.is_new, true));
    }
    assert_eq!(found, first);

    let second = transaction(&live, &transfer("licence/102")).unwrap_err();
    assert_eq!(second.conflicting_names(), ["licence/2", "licence/102"]);
    assert_eq!(
        versions(&live, HEALTH, ["licence/2", "licence/102"]),
        [2, 1]
    );
}

#[test]
fn a_repeated_transaction_stores_no_second_copy_of_a_restricted_value() {
    let live = with_licence();
    let mut puts = transfer("licence/102");
    puts[1].is_public = false;
    assert!(transaction(&live, &puts).unwrap()[1].is_new);
    transaction(&live, &puts).unwrap_err();
    assert_eq!(recorded_transactions(&live), [(2, true)]);
}

#[test]
fn a_conflict_names_every_name_that_caused_it_and_is_not_retried() {
    let live = live();
    let names = Vec::from_iter((0..30).map(|number| format!("licence/{number}")));
    let taken = Vec::from_iter(names.iter().step_by(2).cloned());
    for name in &taken {
        live.node
            .change(|ledger| record_under(ledger, HEALTH, name, "suspended", 1));
    }
    let puts = Vec::from_iter(names.iter().map(|name| public_put(name, "valid", Some(0))));
    let failure = transaction(&live, &puts).unwrap_err();
    assert_eq!(failure.refused_for(), Some("VERSION_CONFLICT"));
    assert_eq!(failure.conflicting_names(), taken);
    let message = failure.to_string();
    assert!(message.starts_with("nothing was put"), "{message}");
    assert!(
        taken
            .iter()
            .all(|name| message.contains(&format!("\"{name}\" is at version 1, not at 0")))
    );
    assert_eq!(recorded_transactions(&live), [(30, false)]);
    assert_eq!(versions(&live, HEALTH, ["licence/1"]), [0]);
}

#[test]
fn a_licence_is_not_transferred_twice_although_it_has_the_wanted_value() {
    let live = with_licence();
    transaction(&live, &transfer("licence/102")).unwrap();
    let failure = transaction(&live, &transfer("licence/103")).unwrap_err();
    assert_eq!(failure.conflicting_names(), ["licence/2"]);

    live.write(
        "again.csv",
        "name,value,if_version\nlicence/2,transferred,1\nlicence/103,valid,0\n",
    );
    let line = put_line(
        &live,
        &format!("--from {} --atomic --public", live.path("again.csv")),
    );
    let error = error_of(&live, &line);
    assert!(
        error.contains("\"licence/2\" is at version 2, not at 1"),
        "{error}"
    );
    assert_eq!(
        versions(&live, HEALTH, ["licence/2", "licence/103"]),
        [2, 0]
    );
    // The CLI has compared first, and so has used no quota.
    assert_eq!(recorded_transactions(&live), [(2, true), (2, false)]);
}

#[test]
fn equal_values_do_not_make_up_for_outdated_versions() {
    let live = with_licence();
    transaction(&live, &transfer("licence/102")).unwrap();
    transaction(&live, &[public_put("licence/103", "valid", Some(0))]).unwrap();
    let failure = transaction(&live, &transfer("licence/103")).unwrap_err();
    assert_eq!(failure.conflicting_names(), ["licence/2", "licence/103"]);

    let line = |new_name: &str| {
        let list = format!("name,value,if_version\nlicence/2,transferred,1\n{new_name},valid,0\n");
        put_line(
            &live,
            &format!("--from {} --atomic --public", live.write("again.csv", list)),
        )
    };
    for new_name in ["licence/103", "licence/102"] {
        let (result, error) = printed(&live, &line(new_name), 1);
        assert!(error.contains("VERSION_CONFLICT"), "{error}");
        assert_eq!(result["conflicting"], 2);
    }
}

#[test]
fn a_transaction_also_writes_a_value_that_is_there_unless_all_are() {
    let live = with_licence();
    let puts = [
        public_put("licence/2", "valid", None),
        public_put("licence/3", "valid", None),
    ];
    for _ in 0..2 {
        transaction(&live, &puts).unwrap();
        assert_eq!(versions(&live, HEALTH, ["licence/2", "licence/3"]), [2, 1]);
    }
}

fn list_of(live: &Live, rows: usize, value: &str) -> String {
    let rows: String = (0..rows)
        .map(|number| format!("licence/{number},{value}\n"))
        .collect();
    live.write("list.csv", format!("name,value\n{rows}"));
    live.path("list.csv")
}

#[test]
fn a_list_is_packed_by_count_and_by_size_and_an_atomic_one_has_to_fit() {
    let live = live();
    let long = list_of(&live, 1_001, "valid");
    let error = fails(
        &live.args(&words(&put_line(
            &live,
            &format!("--from {long} --atomic --public"),
        ))),
        1,
    );
    assert!(
        error.contains("only 1000 of these 1001 writes fit"),
        "{error}"
    );
    assert_eq!(recorded_transactions(&live), []);
    live.run(&words(&put_line(&live, &format!("--from {long} --public"))));
    let mut recorded = recorded_transactions(&live);
    recorded.sort_unstable();
    assert_eq!(recorded, [(1, true), (1_000, true)]);

    // Rows that need no change do not count.
    let longer = list_of(&live, 1_003, "valid");
    live.run(&words(&put_line(
        &live,
        &format!("--from {longer} --atomic --public"),
    )));
    assert_eq!(recorded_transactions(&live)[2..], [(2, true)]);

    let fitting = live.node.ledger().chain.limits().max_entry_bytes as usize / 30_200;
    let wide = list_of(&live, fitting + 1, &"x".repeat(30_000));
    live.run(&words(&put_line(
        &live,
        &format!("--from {wide} --overwrite --public"),
    )));
    // The two transactions are in flight together, so either can be recorded first.
    let mut recorded = recorded_transactions(&live).split_off(3);
    recorded.sort_unstable();
    assert_eq!(recorded, [(1, true), (fitting, true)]);
}

#[test]
fn after_a_lost_race_a_list_is_repacked_without_the_loser() {
    let live = live();
    let mut has_raced = false;
    live.node
        .hook(move |backend, request: v1::BatchGetValuesRequest| {
            let response = backend.batch_get_values(request);
            if !std::mem::replace(&mut has_raced, true) {
                record_under(&mut backend.ledger, HEALTH, "licence/3", "revoked", 1);
            }
            response
        });
    let list = list_of(&live, 5, "valid");
    let error = error_of(&live, &put_line(&live, &format!("--from {list} --public")));
    assert!(
        error.contains("1 of 5 values were not put, and the others are recorded: \"licence/3\""),
        "{error}"
    );
    assert_eq!(recorded_transactions(&live), [(5, false), (4, true)]);
    assert_eq!(
        versions(&live, HEALTH, ["licence/0", "licence/3", "licence/4"]),
        [1, 1, 1]
    );
}

#[test]
fn a_ledger_before_edition_10_gets_single_entries_and_refuses_a_transaction() {
    let live = Live::of(Ledger::of(chain("test", 9, now_ms() - HOUR)));
    live.node.renews();
    let failure = transaction(&live, &transfer("licence/102")).unwrap_err();
    assert_eq!(failure.refused_for(), Some("EDITION_TOO_EARLY"));
    let list = list_of(&live, 3, "valid");
    live.run(&words(&put_line(&live, &format!("--from {list} --public"))));
    assert_eq!(live.kinds(), [EntryKind::NamedValue; 3]);
}

#[test]
fn an_author_with_an_approver_records_nothing_until_the_approver_signs() {
    let live = live();
    let author = v1::Author {
        public_key: public(LABORATORY),
        name: "Laboratory".to_owned(),
        role: v1::Role::Institute.into(),
        approver: public(AUTHORITY),
        ..Default::default()
    };
    live.node.change(|ledger| {
        ledger.submit(
            EntryKind::AuthorRegister,
            &OFFICES,
            &author.public_key,
            &author,
        )
    });
    let puts = [
        public_put("batch/1", "passed", Some(0)),
        public_put("batch/2", "failed", Some(0)),
    ];
    let failure = transaction_by(&live, LABORATORY, &puts).unwrap_err();
    assert_eq!(failure.refused_for(), Some("APPROVAL_MISSING"));
    assert!(live.node.submitted().is_empty());

    let settings = Settings::new(live.node.ledger().chain.id, [&live.node.url]);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime.unwrap().block_on(async {
        let session = session::connect(&settings).await.unwrap();
        let laboratory = key(LABORATORY);
        let mut options = PutOptions::default();
        options.idempotency_key = Some("delivery 1");
        let draft = || kv::draft_transaction(&session, &puts, &laboratory, options);
        let mut entry = draft().await.unwrap().unwrap();
        cairn_client::drafts::sign(&session.chain.id, &mut entry, &key(AUTHORITY)).unwrap();
        session
            .submit(&entry, v1::WaitFor::Certified)
            .await
            .unwrap();
        assert_eq!(draft().await.unwrap(), None);
    });
    assert_eq!(versions(&live, LABORATORY, ["batch/1", "batch/2"]), [1, 1]);
}
