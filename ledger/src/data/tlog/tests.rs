//! Tests of the log in the formats of C2SP.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use proptest::prelude::*;
use sha2::{Digest as _, Sha256};

use super::*;
use crate::data::log;
use crate::testing::{Ledger, MEMBERS, key};

fn head(ledger: &mut Ledger) -> (TreeHead, CertifiedCheckpoint) {
    let entries = (1..=5).map(|n| ledger.evidence(n)).collect();
    let proposal = ledger.proposal(entries);
    ledger.run(&proposal);
    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let certified =
        crate::data::checkpoint::certify(&ledger.chain.id, &ledger.chain.members, &checkpoint);
    let certified = certified.unwrap();
    (TreeHead::of(&ledger.chain.id, &certified), certified)
}

/// The example of Go's package `golang.org/x/mod/sumdb/note`.
#[test]
fn a_key_and_a_note_that_others_published_are_read_as_they_read_them() {
    let text = "PeterNeumann+c74f20a3+ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW";
    let key: NamedKey = text.parse().unwrap();
    assert_eq!(key.verifier_key(), text);
    let note = "If you think cryptography is the answer to your problem,\n\
                then you don't know what your problem is.\n";
    let signature = "x08go/ZJkuBS9UG/SffcvIAQxVBtiFupLLr8pAcElZInNIuGUgYN1FFYC2pZSNXgKvqfqdngotpRZb6KE6RyyBwJnAM=";
    let bytes = BASE64_STANDARD.decode(signature).unwrap();
    assert_eq!(bytes[..4], key.id());
    assert!(key.verifies(note.as_bytes(), &bytes[4..]));
    assert!(!key.verifies(&note.as_bytes()[1..], &bytes[4..]));
    assert_eq!(
        key.line(&bytes[4..]),
        format!("— PeterNeumann {signature}\n")
    );

    for bad in [
        "PeterNeumann",
        "PeterNeumann+c74f20a3",
        "PeterNeumann+c74f20a4+ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW",
        "Peter Neumann+c74f20a3+ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW",
        "PeterNeumann+c74f20a3+BRpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW",
    ] {
        assert!(bad.parse::<NamedKey>().is_err(), "{bad}");
    }
}

#[test]
fn a_members_lines_hold_for_its_own_tree_head_alone() {
    let mut ledger = Ledger::new();
    let (head, certified) = head(&mut ledger);
    let member = &ledger.chain.members.members[1];
    let signed = head.sign(&key(MEMBERS[1]), 1_795_000_000);
    let lines = head.lines(member, &signed).unwrap();
    assert_eq!(lines.lines().count(), 2);
    assert_eq!(head.lines(&ledger.chain.members.members[0], &signed), None);
    let grown = TreeHead {
        size: head.size + 1,
        ..head.clone()
    };
    assert_eq!(grown.lines(member, &signed), None);
    let later = v1::TreeHeadSignatures {
        time_s: signed.time_s + 1,
        ..signed.clone()
    };
    assert_eq!(head.lines(member, &later), None);

    let note = signed_note(&head, &lines);
    assert_eq!(
        read_note(&ledger.chain.id, &note),
        Some((head.clone(), lines.clone()))
    );
    assert_eq!(
        read_note(&certified.header_hash(), &note),
        None,
        "of another ledger"
    );
    let cosigner = cosigner_key(&ledger.chain.id, member).unwrap();
    let (line, at) = head.cosigned_by(&cosigner, &lines).unwrap();
    assert!(at == signed.time_s && lines.ends_with(&line));
    assert_eq!(grown.cosigned_by(&cosigner, &lines), None);
    let members = &ledger.chain.members;
    assert_eq!(signers(&head, &lines, members), Some(vec![member]));
    let (log, _) = lines.split_once('\n').unwrap();
    assert_eq!(signers(&head, log, members), Some(vec![]), "half of it");
    // A line that is nobody's is passed over, one that only names a member's key is not.
    let unknown_signer = format!("{lines}— example.com/w1 AAAAAAAA\n");
    assert_eq!(signers(&head, &unknown_signer, members), Some(vec![member]));
    let tampered = lines.replace(&lines[lines.len() - 9..lines.len() - 5], "AAAA");
    assert_eq!(signers(&head, &tampered, members), None);
    assert_eq!(signers(&head, &lines.repeat(2), members), None);
    for unreadable in [
        note.replace('\n', "\r\n"),
        format!("{note}junk\n"),
        note.trim_end().to_owned(),
    ] {
        assert_eq!(read_note(&ledger.chain.id, &unreadable), None);
    }
    // No cosignature of a header is one of a tree head, nor the other way round.
    assert!(!head.text().starts_with("cairn v1"));
    assert!(!head.cosigned_text(1).starts_with("cairn v1"));
}

#[test]
fn a_witness_may_sign_with_ml_dsa() {
    use ml_dsa::{MlDsa44, SigningKey};
    let mut ledger = Ledger::new();
    let (head, _) = head(&mut ledger);
    let signer = SigningKey::<MlDsa44>::from_seed(&[7_u8; 32].into());
    let signer = signer.expanded_key();
    let public = signer.verifying_key().encode();
    let bytes = [&b"w.example/1\n\x06"[..], &public].concat();
    let id = hex::encode(&Sha256::digest(&bytes)[..4]);
    let text = format!("w.example/1+{id}+{}", BASE64_STANDARD.encode(&bytes[12..]));
    let key: NamedKey = text.parse().unwrap();
    assert!(key.is_cosigner() && key.verifier_key() == text);

    let time_s = 1_795_000_000_u64;
    let message = head.cosigned_by_key(&key, time_s);
    // Label, two names with their lengths, three numbers and the root.
    assert_eq!(message.len(), 12 + 12 + 8 + 1 + 70 + 8 + 8 + 32);
    let signature = signer.sign_deterministic(&message, &[]).unwrap().encode();
    let line = key.line(&[&time_s.to_be_bytes()[..], &signature].concat());
    assert_eq!(head.cosigned_by(&key, &line), Some((line.clone(), time_s)));
    let grown = TreeHead {
        size: head.size + 1,
        ..head
    };
    assert_eq!(grown.cosigned_by(&key, &line), None);
}

#[test]
fn the_policy_names_every_member_and_how_many_it_takes() {
    let ledger = Ledger::new();
    let text = policy(&ledger.chain.id, &ledger.chain.members);
    let count = |word: &str| text.lines().filter(|line| line.starts_with(word)).count();
    let members = ledger.chain.members.members.len();
    assert_eq!((count("log "), count("witness ")), (members, members));
    let threshold = ledger.chain.members.policy.unwrap().threshold;
    let all: Vec<String> = MEMBERS.map(|id| format!("member-{id}")).into();
    let end = format!(
        "group members {threshold} {}\nquorum members\n",
        all.join(" ")
    );
    assert!(text.ends_with(&end), "{text}");
    for line in text.lines().filter(|line| !line.starts_with(['g', 'q'])) {
        let key = line.rsplit(' ').next().unwrap();
        assert_eq!(key.parse::<NamedKey>().unwrap().verifier_key(), key);
    }
}

#[test]
fn a_proof_and_a_request_are_the_specifications_text() {
    let hash = Hash([0; 32]);
    let zeros = BASE64_STANDARD.encode([0; 32]);
    assert_eq!(
        proof(7, &[hash, hash], "note\n"),
        format!("c2sp.org/tlog-proof@v1\nindex 7\n{zeros}\n{zeros}\n\nnote\n")
    );
    assert_eq!(witness_request(0, &[], "note\n"), "old 0\n\nnote\n");
    assert_eq!(
        witness_request(9, &[hash], "note\n"),
        format!("old 9\n{zeros}\n\nnote\n")
    );
}

#[test]
fn each_tile_has_one_address() {
    for (path, level, index, width) in [
        ("0/000", Some(0), 0, 256),
        ("0/x001/x234/067", Some(0), 1_234_067, 256),
        ("1/000.p/17", Some(1), 0, 17),
        ("entries/x001/000.p/1", None, 1000, 1),
    ] {
        let tile = Tile {
            level,
            index,
            width,
        };
        assert_eq!(Tile::from_path(path), Some(tile));
        assert_eq!(tile.path(), path);
    }
    for bad in [
        "0/0",
        "0/x000/001",
        "0/001/002",
        "00/000",
        "8x/000",
        "0/000.p/0",
        "0/000.p/256",
        "0/000.p/257",
        "0",
        "entries",
        "",
        "0/000.p/",
    ] {
        assert_eq!(Tile::from_path(bad), None, "{bad}");
    }
}

proptest! {
    #[test]
    fn bundles_come_apart_as_they_were_made(leaves in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..300), 0..9)) {
        let leaves: Vec<Bytes> = leaves.into_iter().map(Bytes::from).collect();
        let made = bundle(&leaves).unwrap();
        let apart = unbundle(&made).unwrap();
        prop_assert!(leaves.iter().eq(apart));
        if !made.is_empty() {
            prop_assert!(unbundle(&made[..made.len() - 1]).is_none_or(|cut| cut.len() < leaves.len()));
        }
    }

    /// Whoever takes what is new at each of some sizes has in the end every hash of the last one.
    #[test]
    fn what_is_new_since_a_size_completes_the_tiles(mut sizes in prop::collection::vec(0u64..200_000, 1..5)) {
        sizes.sort_unstable();
        let (mut known, mut held) = (0, BTreeMap::new());
        for size in &sizes {
            for tile in Tile::new_since(known, *size) {
                held.insert((tile.level, tile.index), tile.width);
            }
            known = *size;
        }
        for level in [None, Some(0), Some(1), Some(2), Some(3)] {
            let count = known >> (8 * u32::from(level.unwrap_or(0)));
            let all: u64 = held.iter().filter(|((l, _), _)| *l == level).map(|(_, width)| width).sum();
            prop_assert_eq!(all, count);
        }
    }
}

#[test]
fn leaves_and_tiles_of_a_state_make_the_certified_root() {
    let mut ledger = Ledger::new();
    for block in 0..70 {
        let entries = (0..5).map(|n| ledger.evidence(1 + block * 5 + n)).collect();
        let proposal = ledger.proposal(entries);
        ledger.run(&proposal);
    }
    let header = ledger.tip().header;
    let data = crate::data::records::leaf_data(&ledger.state, 0..header.tree_size).unwrap();
    let with = TreeId::LEDGER.hash();
    let leaves: Vec<Hash> = data.iter().map(|leaf| with.leaf(leaf)).collect();
    assert_eq!(with.root_of(&leaves).to_bytes(), header.log_root);
    let tile = |level, range| log::hashes(&ledger.state, &TreeId::LEDGER, level, range).unwrap();
    assert_eq!(tile(0, 0..256), leaves[..256]);
    assert_eq!(tile(0, 256..350), leaves[256..]);
    assert_eq!(tile(2, 0..1), [with.root_of(&leaves[..256])]);
    assert!(log::hashes(&ledger.state, &TreeId::LEDGER, 2, 0..2).is_err());
    let edge = [tile(0, 256..350), tile(2, 0..1)];
    assert_eq!(root_of_edge(&edge).to_bytes(), header.log_root);
    assert_eq!(root_of_edge(&[]), with.empty_root());
}
