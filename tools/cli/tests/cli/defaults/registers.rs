//! Registers: names that can be guessed, copies that an erasure must find, and proofs that are old or of another name.

use std::fs;
use std::process::Output;

use bytes::Bytes;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::entry::Draft;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};

use crate::command::cairn;
use crate::fake::genesis::{HEALTH, OFFICES, SHOP, key, public};
use crate::scene::codes::ID_CARD;
use crate::scene::live::Live;

fn live() -> Live {
    let live = Live::start();
    for name in ["notary", "government", "health"] {
        live.key(name);
    }
    live.node.renews();
    live
}

fn run(live: &Live, line: &str) -> Output {
    let line = line.replace("AUTHOR", &hex::encode(public(HEALTH)));
    let mut command = cairn(&live.args(&Vec::from_iter(line.split(' '))));
    command.current_dir(live.path("")).output().unwrap()
}

/// Returns all that the command has printed.
#[track_caller]
fn exits(code: i32, live: &Live, line: &str) -> String {
    let output = run(live, line);
    assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn only_a_new_restricted_name_with_personal_data_needs_a_flag() {
    let live = live();
    let put = format!("kv put case/{ID_CARD} positive --restricted --key health.key");
    assert!(exits(1, &live, &put).contains("--allow-guessable"));
    live.write(
        "list.csv",
        "name,value\ncase/1,positive\ntel/13800138000,positive\n",
    );
    exits(
        1,
        &live,
        "kv put --from list.csv --restricted --key health.key",
    );
    live.write(
        "form.toml",
        format!("entry = 'named-value'\nname = '{ID_CARD}'\nversion = 1\nvalue_text = 'positive'"),
    );
    assert!(
        exits(
            1,
            &live,
            "entry draft form.toml --key health.key --out draft --yes"
        )
        .contains("identity number")
    );
    assert!(live.kinds().is_empty());

    exits(
        0,
        &live,
        "kv put case/1 positive --restricted --key health.key",
    );
    exits(
        0,
        &live,
        "kv put hotline/13800138000 open --public --key health.key",
    );
    exits(0, &live, &format!("{put} --allow-guessable"));
    exits(0, &live, &put.replace("positive", "negative"));
}

#[test]
fn an_erasure_by_name_includes_the_copies_in_rejected_entries() {
    let live = live();
    exits(
        0,
        &live,
        "kv put case/1 secret --restricted --key health.key",
    );
    let signer = key(HEALTH);
    let writer = Writer::new(
        live.ledger.chain.id,
        Hash(signer.verifying_key().to_bytes()),
        &signer,
    );
    let write = |name: &str, value: &'static str| {
        let put = Put {
            name: name.to_owned(),
            value: Bytes::from_static(value.as_bytes()),
            is_public: false,
            if_version: None,
        };
        writer.prepare(&put, 1).unwrap()
    };
    let retry = Draft {
        not_after_ms: cairn_client::system::now_ms() + 60_000,
        ..kv::transaction(vec![write("case/1", "secret"), write("case/2", "other")])
    };
    let outcomes = live
        .node
        .change(|ledger| ledger.block(vec![ledger.sign(retry, &[HEALTH])]));
    assert_eq!(outcomes[0].rejected(), v1::RejectReason::VersionConflict);
    let copies = |value: &[u8]| {
        let ledger = live.node.ledger();
        let block = |height| {
            records::read_block(&ledger.state, height, Bodies::All)
                .unwrap()
                .unwrap()
        };
        let entries =
            (1..=ledger.header().height).flat_map(|height| block(height).proposal.unwrap().entries);
        let values = entries.flat_map(|entry| entry.values);
        values
            .filter(|found| found.windows(value.len()).any(|part| part == value))
            .count()
    };
    assert_eq!(copies(b"secret"), 2);

    let erase = "entry erase --author AUTHOR --name case/1 --version 1 --legal-basis law --key notary.key --yes --out";
    assert!(exits(0, &live, &format!("{erase} draft")).contains("never held"));
    exits(
        0,
        &live,
        "entry sign draft --key government.key --yes --submit",
    );
    assert_eq!([copies(b"secret"), copies(b"other")], [0, 1]);
    assert!(exits(1, &live, &format!("{erase} again")).contains("erased already"));
}

#[test]
fn a_proof_states_its_age_and_is_refused_if_it_is_not_the_expected_one() {
    let live = live();
    exits(0, &live, "kv put licence/1 valid --public --key health.key");
    exits(0, &live, "kv get licence/1 --author AUTHOR --out a.proof");
    let printed = exits(
        0,
        &live,
        "proof verify a.proof --name licence/1 --author AUTHOR --max-age 600",
    );
    assert!(
        printed.lines().next().unwrap().ends_with(" s ago)"),
        "{printed}"
    );
    exits(10, &live, "proof verify a.proof --name licence/2");
    exits(
        10,
        &live,
        &format!(
            "proof verify a.proof --author {}",
            hex::encode(public(SHOP))
        ),
    );
    exits(10, &live, "proof verify a.proof --author Nobody");
    exits(0, &live, "proof get entry 0 --out receipt.proof");
    for flag in ["--name licence/1", "--author AUTHOR", "--max-age 600"] {
        exits(2, &live, &format!("proof verify receipt.proof {flag}"));
    }

    let revocation = v1::AuthorRevoke {
        author: public(HEALTH),
    };
    live.node.change(|ledger| {
        ledger.submit(
            EntryKind::AuthorRevoke,
            &OFFICES,
            &public(HEALTH),
            &revocation,
        )
    });
    exits(
        0,
        &live,
        "kv get licence/1 --author AUTHOR --allow-revoked --out a.proof",
    );
    let printed = exits(1, &live, "proof verify a.proof");
    assert!(
        printed.contains("--allow-revoked") && !printed.contains("valid"),
        "{printed}"
    );
    exits(0, &live, "proof verify a.proof --allow-revoked");
}

#[test]
fn a_result_replaces_only_an_empty_file_or_an_earlier_result_of_its_kind() {
    let live = live();
    exits(0, &live, "kv put licence/1 valid --public --key health.key");
    live.write(
        "form.toml",
        "entry = 'author-revoke'\nauthor = '".to_owned() + &hex::encode(public(SHOP)) + "'",
    );
    exits(
        0,
        &live,
        "entry draft form.toml --key notary.key --out signed.draft --yes",
    );
    exits(
        0,
        &live,
        "entry sign signed.draft --key government.key --yes",
    );
    live.write("node.toml", "data = '/var/lib/cairn'\n");
    live.write("list.csv", "name,value\nlicence/2,valid\n");
    fs::copy(live.path("genesis.bin"), live.path("spare.bin")).unwrap();
    let commands = [
        "kv get licence/1 --author AUTHOR --out",
        "kv get licence/1 --author AUTHOR --value-out",
        "kv list --author AUTHOR --out",
        "entry get 0 --body-out",
        "entry draft form.toml --key notary.key --yes --out",
        "checkpoint show --out",
        "trust export --out",
        "audit report --out",
    ];
    for (number, command) in commands.iter().enumerate() {
        for name in ["spare.bin", "node.toml", "list.csv", "signed.draft"] {
            let before = fs::read(live.path(name)).unwrap();
            assert!(exits(1, &live, &format!("{command} {name}")).contains(name));
            assert_eq!(fs::read(live.path(name)).unwrap(), before, "{command}");
        }
        live.write(&format!("result-{number}"), "");
        exits(0, &live, &format!("{command} result-{number}"));
    }
    exits(
        0,
        &live,
        "kv put licence/1 revoked --public --key health.key",
    );
    for (number, command) in commands.iter().enumerate() {
        exits(0, &live, &format!("{command} result-{number}"));
    }
    assert_eq!(fs::read(live.path("result-1")).unwrap(), b"revoked");
}

#[test]
fn a_misspelt_author_is_reported_without_reading_the_log() {
    let live = live();
    exits(0, &live, "kv put licence/1 valid --public --key health.key");
    assert!(exits(1, &live, "kv get licence/1 --author Helth").contains("alone"));
    assert!(live.node.requests::<v1::StreamBlocksRequest>().is_empty());
}

#[test]
fn a_watch_requests_its_own_values_for_many_entries_at_once() {
    let live = live();
    for number in 0..6 {
        exits(
            0,
            &live,
            &format!("kv put case/{number} secret --restricted --key health.key"),
        );
    }
    let printed = exits(
        0,
        &live,
        "kv watch --once --author AUTHOR --read-own --key health.key",
    );
    assert_eq!(printed.matches("secret").count(), 6, "{printed}");
    let requests = live.node.requests::<v1::BatchGetOwnBodiesRequest>();
    assert!(
        requests
            .iter()
            .all(|request| request.leaf_indexes.len() == 6),
        "{requests:?}"
    );

    let before = cairn_client::text::timestamp(live.node.ledger().header().timestamp_ms + 1);
    let erase = format!(
        "entry erase --kind named-value --before {before} --erase-in-use --legal-basis law"
    );
    exits(
        0,
        &live,
        &format!("{erase} --key notary.key --yes --out draft"),
    );
    exits(
        0,
        &live,
        "entry sign draft --key government.key --yes --submit",
    );
    let proofs = || live.node.requests::<v1::GetMapProofRequest>();
    let earlier = proofs().len();
    assert!(
        exits(0, &live, "kv watch --once --author AUTHOR")
            .matches("erased")
            .count()
            >= 6
    );
    assert!(
        proofs()[earlier..]
            .iter()
            .all(|request| request.namespace != "erased")
    );
}
