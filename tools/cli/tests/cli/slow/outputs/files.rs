//! The files that commands read, beside those that other commands of this test write.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use cairn_keys::{Purpose, Secret};
use cairn_ledger::apps::health_codes::intake::{Journal, Said};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryKind, RejectReason};

use super::ledger::{DOCUMENT, ERASED, drafts, evidence};
use super::names::Names;
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, HEALTH, OFFICES, REGION, key};
use crate::scene::city::pass;
use crate::scene::codes::{ID_CARD, SALT, code};
use crate::scene::lottery::office::receipts;
use crate::scene::lottery::{ROWS, TAG_KEYS, identity};

const POLICY: &str = "accept = [\"green\", \"yellow\"]\nregions = [\"suzhou\"]\nid_card = true\n";

pub fn write(folder: &Path, ledger: &mut Ledger, names: &Names) {
    let put = |name: &str, bytes: &[u8]| fs::write(folder.join(name), bytes).unwrap();
    put("genesis.bin", &ledger.chain.bytes);
    put("minutes.txt", DOCUMENT.as_bytes());
    put("gate.toml", POLICY.as_bytes());
    fs::create_dir(folder.join("bodies")).unwrap();
    let erased = format!("bodies/{}", names.get("erased"));
    put(&erased, &canonical::encode(&evidence(ERASED)));
    let earlier = &ledger.checkpoints[ledger.checkpoints.len() / 2];
    put("earlier.checkpoint", &canonical::encode(earlier));
    put("passes.txt", passes(ledger).as_bytes());
    put("day.journal", &journal(ledger));
    for (name, draft) in drafts(ledger, names) {
        put(name, &draft);
    }
    let cohort = format!("code\n{}\n{}\n{}\n", code(2), code(6), code(99));
    put("cohort.csv", cohort.as_bytes());

    let lottery = names.get("certified");
    let people: Vec<u8> = (0..ROWS).collect();
    let receipts = receipts(lottery, &people, &[]);
    let mut applicants = "id,tickets\n".to_owned();
    for row in people {
        writeln!(applicants, "{},{}", identity(row), row + 1).unwrap();
    }
    let telephones = (1..ROWS).map(|row| format!("{},1381234567{row}\n", identity(row)));
    let telephones = format!("id,phone\n{}", telephones.collect::<String>());
    put("telephones.csv", telephones.as_bytes());
    put("applicants.csv", applicants.as_bytes());
    put("receipts.csv", receipts.as_bytes());
    for other in ["open", "objected", "ruled"] {
        let receipts = receipts.replace(lottery, names.get(other));
        put(&format!("{other}.csv"), receipts.as_bytes());
    }
    // Somebody else's tickets, and one applicant less.
    let mut lines: Vec<&str> = applicants.lines().collect();
    lines.pop();
    lines[1] = "1000,7";
    put("edited.csv", (lines.join("\n") + "\n").as_bytes());

    let [registrar, notary] = TAG_KEYS;
    for (name, purpose, secret) in [
        ("office.key", Purpose::Author, [OFFICES[0]; 32]),
        ("cosign.key", Purpose::Cosign, [1; 32]),
        ("network.key", Purpose::Network, [1; 32]),
        ("seed.key", Purpose::Seed, [1; 32]),
        ("authority.key", Purpose::Author, [AUTHORITY; 32]),
        ("notary-tag.key", Purpose::Tag, notary),
        ("registrar-tag.key", Purpose::Tag, registrar),
    ] {
        let secret = Secret::new(secret.into());
        cairn_keys::create(&folder.join(name), purpose, &secret).unwrap();
    }
}

/// A green one, a red one on paper, one whose ID card is shown with it, and none.
fn passes(ledger: &Ledger) -> String {
    let [green, red, held] = [
        pass(ledger, 6),
        pass(ledger, 5).on_paper(),
        pass(ledger, 2).with_salt(SALT),
    ]
    .map(|pass| pass.to_text());
    format!("{green}\n{red}\n{held}\t{ID_CARD}\nCAIRN1:NONE\n")
}

/// Three tests: one is on the ledger, one was rejected, one waits.
fn journal(ledger: &mut Ledger) -> Vec<u8> {
    let (station, now) = (key(HEALTH), ledger.now);
    let (mut journal, mut bytes) =
        Journal::open(&station, &ledger.chain.id, REGION.to_owned(), now);
    for n in [2, 3, 5] {
        let body = v1::CheckIn {
            region: REGION.to_owned(),
            codes: code(n).to_bytes(),
            observed_at_ms: now,
        };
        let fact = v1::IntakeFact {
            kind: EntryKind::CheckIn.into(),
            body: canonical::encode(&body),
        };
        let frame = journal.add(&station, now, Said::Fact(fact));
        bytes.extend(frame.unwrap());
        let Some(reason) =
            [RejectReason::Unspecified, RejectReason::CheckInTime].get(journal.facts.len() - 1)
        else {
            continue;
        };
        let draft = ledger.draft(EntryKind::CheckIn, &[], &body);
        let entry = ledger.sign(draft, &[HEALTH]);
        let fact = journal.facts.last().unwrap().sequence;
        let settled = v1::IntakeSettled {
            fact,
            entry_id: cairn_ledger::hash::plain(&entry.envelope).to_bytes(),
            height: 9,
            leaf_index: 8,
            reason: (*reason).into(),
        };
        let handed_in = v1::IntakeHandedIn {
            fact,
            entry: Some(entry),
        };
        for record in [Said::HandedIn(handed_in), Said::Settled(settled)] {
            bytes.extend(journal.add(&station, now, record).unwrap());
        }
    }
    bytes
}
