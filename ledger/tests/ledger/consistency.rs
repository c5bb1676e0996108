//! `ledger/vectors/consistency.json`: consistency receipts of the ledger in `formats.json`, with their verdicts.

use bytes::Bytes;
use cairn_ledger::chain::{self, Chain};
use cairn_ledger::data::checkpoint::{cosign, header_hash};
use cairn_ledger::data::log::TreeId;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::consistency::ConsistencyError;
use cairn_ledger::verify::{self, VerifyError};
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use serde_json::{Value, json};

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/consistency.json");
const MONDAY_MS: u64 = 1_764_000_000_000;
const FRIDAY_MS: u64 = MONDAY_MS + 4 * 86_400_000;

/// A log with one leaf for each letter.
fn leaves(letters: &str) -> Vec<Hash> {
    letters
        .bytes()
        .map(|letter| TreeId::LEDGER.hash().leaf(&[letter]))
        .collect()
}

fn root(leaves: &[Hash]) -> Bytes {
    TreeId::LEDGER.hash().root_of(leaves).to_bytes()
}

/// `SUBPROOF` of RFC 9162, section 2.1.4.1.
fn subproof(old_size: usize, leaves: &[Hash], is_whole: bool) -> Vec<Bytes> {
    if old_size == leaves.len() {
        return Vec::from_iter((!is_whole).then(|| root(leaves)));
    }
    let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
    if old_size <= left.len() {
        [subproof(old_size, left, is_whole), vec![root(right)]].concat()
    } else {
        [
            subproof(old_size - left.len(), right, false),
            vec![root(left)],
        ]
        .concat()
    }
}

/// Members who certify whatever they are asked to.
struct Members {
    chain: Chain,
    changes: Vec<v1::EpochChange>,
    template: v1::Header,
}

impl Members {
    /// The members that certified the receipt of this topic in `formats.json`.
    fn of(topic: &str, key: &str) -> Members {
        let formats: Value =
            serde_json::from_str(include_str!("../../vectors/formats.json")).unwrap();
        let bytes = |value: &Value| hex::decode(value.as_str().unwrap()).unwrap();
        let receipt: v1::Receipt = canonical::decode(&bytes(&formats[topic][key])).unwrap();
        Members {
            chain: Chain::from_bytes(&bytes(&formats["genesis"]["bytes"])).unwrap(),
            changes: receipt.epoch_changes,
            template: canonical::decode(&receipt.checkpoint.unwrap().header).unwrap(),
        }
    }

    fn certify(&self, height: u64, log: &str, at_ms: u64) -> v1::Checkpoint {
        self.certify_edited(height, log, at_ms, |_| {})
    }

    fn certify_edited(
        &self,
        height: u64,
        log: &str,
        at_ms: u64,
        edit: impl FnOnce(&mut v1::Header),
    ) -> v1::Checkpoint {
        let mut header = v1::Header {
            height,
            tree_size: log.len() as u64,
            log_root: root(&leaves(log)),
            ..self.template.clone()
        };
        edit(&mut header);
        let header = canonical::encode(&header);
        let last = self
            .changes
            .last()
            .and_then(|change| change.next_members.as_ref());
        let set = last.unwrap_or(&self.chain.members);
        assert_eq!(
            self.template.members_hash,
            chain::members_hash(set).to_bytes()
        );
        let keys = (0..=u8::MAX).map(|seed| SigningKey::from_bytes(&[seed; 32]));
        let is_member = |key: &SigningKey| {
            let public = key.verifying_key().to_bytes();
            set.members
                .iter()
                .any(|member| member.cosign_key == public[..])
        };
        let sign = |key| cosign(&key, &self.chain.id, &header_hash(&header), at_ms);
        let mut cosignatures: Vec<_> = keys.filter(is_member).map(sign).collect();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        v1::Checkpoint {
            header,
            cosignatures,
        }
    }

    /// The receipt from `held` to a checkpoint of `log`, as an honest node with that log makes it.
    fn receipt(
        &self,
        held: &v1::Checkpoint,
        height: u64,
        log: &str,
        at_ms: u64,
    ) -> v1::ConsistencyReceipt {
        let stated: v1::Header = canonical::decode(&held.header).unwrap();
        let old_size = usize::try_from(stated.tree_size).unwrap();
        let mut receipt = v1::ConsistencyReceipt {
            held: Some(held.clone()),
            checkpoint: Some(self.certify(height, log, at_ms)),
            epoch_changes: self.changes.clone(),
            ..Default::default()
        };
        if stated.height < height && (1..log.len()).contains(&old_size) {
            receipt.path = subproof(old_size, &leaves(log), true);
            let old_root = root(&leaves(&log[..old_size]));
            if old_size.is_power_of_two() && old_root != stated.log_root {
                receipt.other_root = old_root;
            }
        }
        receipt
    }
}

fn cases() -> Vec<(&'static str, &'static str, v1::ConsistencyReceipt)> {
    let first = Members::of("receipt", "bytes");
    let changed = Members::of("epoch_change", "receipt");
    let recovered = Members::of("restart", "receipt");
    let three = first.certify(30, "abc", MONDAY_MS);
    let four = first.certify(30, "abcd", MONDAY_MS);
    let early = first.certify(1, "a", MONDAY_MS);
    let later = |held, log| first.receipt(held, 40, log, FRIDAY_MS);
    let edited = |mut receipt: v1::ConsistencyReceipt,
                  edit: &dyn Fn(&mut v1::ConsistencyReceipt)| {
        edit(&mut receipt);
        receipt
    };
    let of_new_members = changed.certify(30, "abc", MONDAY_MS);
    let change = changed.changes[0].checkpoint.as_ref().unwrap();
    let change: v1::Header = canonical::decode(&change.header).unwrap();
    let beside_change = first.certify(change.height, "a", MONDAY_MS);
    let base = recovered.changes[0].checkpoint.as_ref().unwrap();
    let base_header: v1::Header = canonical::decode(&base.header).unwrap();
    let after_base = recovered.certify_edited(40, "", FRIDAY_MS, |header| {
        header.tree_size = base_header.tree_size;
        header.log_root = base_header.log_root;
    });
    let from_base = v1::ConsistencyReceipt {
        checkpoint: Some(after_base),
        ..recovered.receipt(base, 40, "", FRIDAY_MS)
    };
    let wrongly_empty = first.certify_edited(30, "a", MONDAY_MS, |header| header.tree_size = 0);
    let short_hash =
        changed.certify_edited(30, "abc", MONDAY_MS, |header| header.log_root.truncate(31));
    let unknown_edition =
        changed.certify_edited(30, "abc", MONDAY_MS, |header| header.rules_version = 999);
    vec![
        ("a longer log", "extends", later(&three, "abcdefg")),
        (
            "the held size is a power of two",
            "extends",
            later(&four, "abcdefg"),
        ),
        ("no new entries", "extends", later(&three, "abc")),
        (
            "the same block",
            "extends",
            first.receipt(&three, 30, "abc", FRIDAY_MS),
        ),
        (
            "the held log is empty",
            "extends",
            later(&first.certify(30, "", MONDAY_MS), "abc"),
        ),
        (
            "after a change of members",
            "extends",
            changed.receipt(&early, 40, "abc", FRIDAY_MS),
        ),
        (
            "a disaster recovery kept the held block",
            "extends",
            from_base,
        ),
        ("an entry was replaced", "fork", later(&three, "abXdefg")),
        (
            "an entry was replaced, and the held size is a power of two",
            "fork",
            later(&four, "abXdefg"),
        ),
        ("another log of the same size", "fork", later(&three, "abX")),
        (
            "a higher block has a shorter log",
            "fork",
            later(&three, "ab"),
        ),
        (
            "another block of the same height",
            "fork",
            first.receipt(&three, 30, "abcd", FRIDAY_MS),
        ),
        (
            "a lower block has a longer log",
            "fork",
            first.receipt(&three, 20, "abcd", MONDAY_MS),
        ),
        (
            "a lower block was cosigned later",
            "rollback",
            first.receipt(&three, 20, "ab", FRIDAY_MS),
        ),
        (
            "the members went back to before a change",
            "rollback",
            first.receipt(&of_new_members, 20, "ab", FRIDAY_MS),
        ),
        (
            "a disaster recovery went back",
            "dropped",
            recovered.receipt(&three, 40, "abX", FRIDAY_MS),
        ),
        (
            "the node is behind",
            "behind",
            first.receipt(&three, 20, "ab", MONDAY_MS + 10_000),
        ),
        (
            "the node is behind a change of members",
            "behind",
            first.receipt(&of_new_members, 20, "ab", MONDAY_MS),
        ),
        (
            "a wrong path",
            "invalid",
            edited(later(&three, "abcdefg"), &|receipt| receipt.path.swap(0, 1)),
        ),
        (
            "no path",
            "invalid",
            edited(later(&three, "abcdefg"), &|receipt| receipt.path.clear()),
        ),
        (
            "a fork without its other_root",
            "invalid",
            edited(later(&four, "abXdefg"), &|receipt| {
                receipt.other_root.clear()
            }),
        ),
        (
            "an other_root that is the held root",
            "invalid",
            edited(later(&four, "abcdefg"), &|receipt| {
                receipt.other_root = root(&leaves("abcd"))
            }),
        ),
        (
            "an other_root that the log does not have",
            "invalid",
            edited(later(&four, "abcdefg"), &|receipt| {
                receipt.other_root = root(&leaves("abXd"))
            }),
        ),
        (
            "too few members cosigned the held checkpoint",
            "invalid",
            edited(later(&three, "abXdefg"), &|receipt| {
                receipt.held.as_mut().unwrap().cosignatures.truncate(1)
            }),
        ),
        (
            "too few members cosigned the dropped checkpoint",
            "invalid",
            edited(
                recovered.receipt(&three, 40, "abX", FRIDAY_MS),
                &|receipt| {
                    receipt.held.as_mut().unwrap().cosignatures.truncate(1);
                },
            ),
        ),
        (
            "a change of members has another block of the held height",
            "fork",
            changed.receipt(&beside_change, 40, "abc", FRIDAY_MS),
        ),
        (
            "the held log is empty, and has another root",
            "fork",
            later(&wrongly_empty, "abc"),
        ),
        (
            "a held header of unknown members has a short hash",
            "invalid",
            first.receipt(&short_hash, 20, "ab", FRIDAY_MS),
        ),
        (
            "a held header of unknown members has an unknown edition",
            "invalid",
            first.receipt(&unknown_edition, 20, "ab", FRIDAY_MS),
        ),
    ]
}

fn verdict(chain: &Chain, receipt: &v1::ConsistencyReceipt) -> &'static str {
    match verify::consistency_receipt(chain, receipt) {
        Ok(_) => "extends",
        Err(VerifyError::Consistency(ConsistencyError::Fork { .. })) => "fork",
        Err(VerifyError::Consistency(ConsistencyError::Rollback { .. })) => "rollback",
        Err(VerifyError::Consistency(ConsistencyError::Dropped { .. })) => "dropped",
        Err(VerifyError::Consistency(ConsistencyError::Behind { .. })) => "behind",
        Err(_) => "invalid",
    }
}

#[test]
fn consistency_receipts_get_the_published_verdicts() {
    let chain = Members::of("receipt", "bytes").chain;
    let mut published = Vec::new();
    for (why, expected, receipt) in cases() {
        assert_eq!(verdict(&chain, &receipt), expected, "{why}");
        let file = verify::write_file(&verify::consistency_file(&chain, receipt));
        published.push(
            json!({ "why": why, "verdict": expected, "file": str::from_utf8(&file).unwrap() }),
        );
    }
    let vectors = json!({ "chain_id": chain.id.to_string(), "cases": published });
    if std::env::var_os("CAIRN_STORE_OUTPUTS").is_some() {
        std::fs::write(PATH, format!("{vectors:#}\n")).unwrap();
    }
    let committed: Value = serde_json::from_str(&std::fs::read_to_string(PATH).unwrap()).unwrap();
    assert!(committed == vectors, "{PATH} is out of date");
}

#[test]
fn an_edit_neither_passes_nor_accuses_the_members() {
    let first = Members::of("receipt", "bytes");
    let receipt = first.receipt(
        &first.certify(30, "abc", MONDAY_MS),
        40,
        "abcdefg",
        FRIDAY_MS,
    );
    let bytes = canonical::encode(&receipt);
    for at in (0..bytes.len()).step_by(5) {
        let mut edited = bytes.to_vec();
        edited[at] ^= 1 << (at % 8);
        if let Ok(edited) = canonical::decode(&edited) {
            assert_eq!(verdict(&first.chain, &edited), "invalid", "byte {at}");
        }
    }
}
