//! A second verifier, written from `docs/spec/formats.md` alone: a protobuf reader by hand, BLAKE3 and
//! Ed25519 from their own crates, and nothing of `cairn_ledger`. It reads the golden vectors, and
//! then judges every flipped bit of them as the first verifier does.
//!
//! It does not check lotteries, nor the contents of a genesis, whose hash is pinned.

mod canonical;

use std::collections::BTreeSet;

use ed25519_dalek::{Signature, VerifyingKey};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use canonical::*;

type Hash = [u8; 32];
type Rejected = &'static str;
/// Namespace, key and value; an empty value is a proven absence.
type Statement = (Vec<u8>, Vec<u8>, Vec<u8>);

fn reject_unless(holds: bool, why: Rejected) -> Result<(), Rejected> {
    if holds { Ok(()) } else { Err(why) }
}

// Section 3: hashes.

fn plain(parts: &[&[u8]]) -> Hash {
    *blake3::hash(&parts.concat()).as_bytes()
}

fn domain(tag: &str, data: &[u8]) -> Hash {
    *blake3::keyed_hash(&plain(&[tag.as_bytes()]), data).as_bytes()
}

fn domain_parts(tag: &str, parts: &[&[u8]]) -> Hash {
    let framed = parts
        .iter()
        .map(|part| [&(part.len() as u64).to_be_bytes(), *part].concat());
    domain(tag, &framed.collect::<Vec<_>>().concat())
}

// Section 4: keys and signatures.

fn signed(key: &[u8], message: &[&[u8]], signature: &[u8]) -> Result<(), Rejected> {
    let key: &Hash = key.try_into().map_err(|_| "a key has 32 bytes")?;
    let mut y = *key;
    y[31] &= 0x7f;
    let mut p = [0xff; 32];
    (p[0], p[31]) = (0xed, 0x7f);
    reject_unless(y.iter().rev().lt(p.iter().rev()), "y is not below p")?;
    let point = VerifyingKey::from_bytes(key).map_err(|_| "the key is no point")?;
    reject_unless(!point.is_weak(), "the key is of small order")?;
    let signature = Signature::from_slice(signature).map_err(|_| "no signature")?;
    let verdict = point.verify_strict(&message.concat(), &signature);
    verdict.map_err(|_| "the signature does not verify")
}

// Section 7: the log.

fn sha256(parts: &[&[u8]]) -> Hash {
    Sha256::digest(parts.concat()).into()
}

/// A field of bytes, as protobuf writes it.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    let (mut head, mut len) = (vec![number << 3 | 2], bytes.len());
    while len > 0x7f {
        head.push(len as u8 | 0x80);
        len >>= 7;
    }
    head.push(len as u8);
    [&head, bytes].concat()
}

fn inclusion(
    leaf: Hash,
    index: u64,
    size: u64,
    path: &[Hash],
    root: &Hash,
) -> Result<(), Rejected> {
    reject_unless(index < size, "no such leaf")?;
    let (mut f, mut s, mut r) = (index, size - 1, leaf);
    for p in path {
        reject_unless(s != 0, "the path is too long")?;
        if f % 2 == 1 || f == s {
            r = sha256(&[&[1], p, &r]);
            while f % 2 == 0 && f != 0 {
                (f, s) = (f / 2, s / 2);
            }
        } else {
            r = sha256(&[&[1], &r, p]);
        }
        (f, s) = (f / 2, s / 2);
    }
    reject_unless(s == 0 && r == *root, "the path does not lead to the root")
}

// Section 8: the map.

fn map_leaf(key: &Hash, value_hash: &Hash) -> Hash {
    let mut hash = domain("cairn v1 map leaf", &[*key, *value_hash].concat());
    hash[0] |= 0x80;
    hash
}

fn bit(bytes: &[u8], at: usize) -> bool {
    bytes
        .get(at / 8)
        .is_some_and(|byte| byte >> (7 - at % 8) & 1 == 1)
}

/// The value, empty where absence is proven.
fn map_proof(root: &Hash, key: &Hash, proof: &Fields<'_>) -> Result<Vec<u8>, Rejected> {
    let (bitmap, depth) = (proof.bytes(1), proof.number(2) as usize);
    let (value, other) = (proof.bytes(4), (proof.bytes(5), proof.bytes(6)));
    reject_unless(depth <= 256, "too deep")?;
    let mut h = match (value, other) {
        ([], ([], [])) => [0; 32],
        (value, ([], [])) => map_leaf(key, &domain("cairn v1 map value", value)),
        ([], _) => {
            let (other, value_hash) = (proof.hash(5)?, proof.hash(6)?);
            let shares = (0..depth).all(|at| bit(&other, at) == bit(key, at));
            reject_unless(other != *key && shares, "the other leaf is not on the way")?;
            map_leaf(&other, &value_hash)
        }
        _ => return Err("a value and another leaf"),
    };
    let mut siblings: Vec<&[u8]> = proof.all(3).collect();
    let set = (0..8 * bitmap.len()).filter(|at| bit(bitmap, *at));
    reject_unless(bitmap.len() == depth.div_ceil(8), "the bitmap's length")?;
    reject_unless(set.clone().all(|at| at < depth), "bits behind the depth")?;
    reject_unless(set.count() == siblings.len(), "as many siblings as bits")?;
    for level in (0..depth).rev() {
        let mut s = [0; 32];
        if bit(bitmap, level) {
            let sibling = siblings.pop().unwrap_or_default();
            s = sibling.try_into().map_err(|_| "a sibling has 32 bytes")?;
            reject_unless(s != [0; 32], "an empty sibling in the list")?;
        }
        let lone = s == [0; 32] || (h == [0; 32] && s[0] & 0x80 != 0);
        reject_unless(level + 1 != depth || !lone, "not compact")?;
        let pair = if bit(key, level) { [s, h] } else { [h, s] };
        h = domain("cairn v1 map node", &pair.concat());
        h[0] &= 0x7f;
    }
    reject_unless(h == *root, "the proof does not lead to the root")?;
    Ok(value.to_vec())
}

// Sections 5 and 10: genesis and certificates.

struct Member {
    number: u64,
    institution: Vec<u8>,
    role: u64,
    cosigns: Vec<u8>,
    office: Vec<u8>,
}

impl Member {
    fn all(set: &[u8]) -> Result<Vec<Member>, Rejected> {
        let one = |bytes| {
            let m = walk(MEMBER, bytes)?;
            Ok(Member {
                number: m.number(1),
                institution: m.bytes(2).to_vec(),
                role: m.number(3),
                cosigns: m.bytes(4).to_vec(),
                office: m.bytes(8).to_vec(),
            })
        };
        walk(MEMBER_SET, set)?.all(2).map(one).collect()
    }
}

fn enough(policy: &Fields<'_>, members: &[&Member]) -> bool {
    let numbers: BTreeSet<u64> = members.iter().map(|m| m.number).collect();
    let roles: BTreeSet<u64> = members.iter().map(|m| m.role).collect();
    let (threshold, min_roles) = (policy.number(1), policy.number(2));
    threshold > 0
        && min_roles > 0
        && numbers.len() as u64 >= threshold
        && roles.len() as u64 >= min_roles
}

/// No two sets that satisfy the policy share one institution alone, found by trying all.
fn is_safe(policy: &Fields<'_>, members: &[Member]) -> bool {
    let all: Vec<&Member> = members.iter().collect();
    let alone = |institution: &[u8]| {
        let (own, others): (Vec<&Member>, Vec<&Member>) =
            members.iter().partition(|m| m.institution == institution);
        (0..1_u32 << others.len()).any(|chosen| {
            let side = |wanted| {
                let picked = others.iter().enumerate();
                let picked = picked.filter(|(at, _)| chosen >> at & 1 == wanted);
                let side = picked.map(|(_, m)| *m).chain(own.iter().copied());
                enough(policy, &side.collect::<Vec<_>>())
            };
            side(0) && side(1)
        })
    };
    let breakable = members.iter().any(|m| alone(&m.institution));
    all.len() <= 16 && enough(policy, &all) && (policy.number(3) == 1 || !breakable)
}

struct Ledger {
    chain_id: Hash,
    genesis: Vec<u8>,
}

impl Ledger {
    fn new(pinned: Hash, genesis: &[u8]) -> Result<Ledger, Rejected> {
        reject_unless(
            domain("cairn v1 genesis", genesis) == pinned,
            "another ledger",
        )?;
        walk(GENESIS, genesis)?;
        Ok(Ledger {
            chain_id: pinned,
            genesis: genesis.to_vec(),
        })
    }

    /// The header of a proof's checkpoint, once its members follow from the genesis by the changes
    /// in the proof's field 5 and have certified it.
    fn certified_from_genesis<'a>(&self, proof: &Fields<'a>) -> Result<Fields<'a>, Rejected> {
        let genesis = walk(GENESIS, &self.genesis)?;
        let mut sets = vec![genesis.bytes(4).to_vec()];
        let mut ended = Vec::new();
        for bytes in proof.all(5) {
            let change = walk(EPOCH_CHANGE, bytes)?;
            let (checkpoint, next) = (change.message(1, CHECKPOINT)?, change.bytes(2));
            let is_restart = change.all(3).next().is_some();
            // The last block of the epoch before may be where others went on.
            let again = is_restart && checkpoint.bytes(1) == ended;
            let by = sets.len() - 1 - usize::from(again);
            let header = self.certified(&sets[by], &checkpoint)?;
            let epoch = sets.len() as u64;
            reject_unless(walk(MEMBER_SET, next)?.number(1) == epoch, "another epoch")?;
            if is_restart {
                self.restarted(&sets, &header, &change)?;
            } else {
                let follows = header.bytes(13) == domain("cairn v1 members", next)
                    && header.bytes(13) != header.bytes(12);
                reject_unless(follows, "another set")?;
            }
            ended = match is_restart {
                true => Vec::new(),
                false => checkpoint.bytes(1).to_vec(),
            };
            sets.push(next.to_vec());
        }
        self.certified(&sets[sets.len() - 1], &proof.message(4, CHECKPOINT)?)
    }

    /// Offices of the last set let the change's next members go on from the block with this header.
    fn restarted(
        &self,
        sets: &[Vec<u8>],
        base: &Fields<'_>,
        change: &Fields<'_>,
    ) -> Result<(), Rejected> {
        let (next, entry) = (change.bytes(2), change.message(3, SIGNED_ENTRY)?);
        let envelope = self.envelope(entry.bytes(1))?;
        let signatures: Vec<&[u8]> = entry.all(2).collect();
        self.signatures(entry.bytes(1), &signatures)?;
        let body = entry.bytes(3);
        let restart = walk(RESTART, body)?;
        let base_bytes = change.message(1, CHECKPOINT)?.bytes(1);
        let meant = envelope.number(2) == RESTART_KIND
            && envelope.bytes(7) == plain(&[body])
            && restart.bytes(1) == domain("cairn v1 header", base_bytes)
            && (restart.number(4), restart.number(5)) == (base.number(3), base.number(5))
            && restart.bytes(2) == next;
        reject_unless(meant, "another restart")?;

        let proofs: Vec<&[u8]> = change.all(4).collect();
        reject_unless(proofs.len() == signatures.len(), "one proof for each key")?;
        let last = Member::all(&sets[sets.len() - 1])?;
        let mut offices = Vec::new();
        for (signature, proof) in signatures.iter().zip(proofs) {
            let key = walk(SIGNATURE, signature)?.bytes(1);
            let key = domain_parts("cairn v1 map key", &[b"author key", key]);
            let known = map_proof(&base.hash(10)?, &key, &walk(MAP_PROOF, proof)?)?;
            let known = walk(AUTHOR_KEY, &known)?;
            let author = known.bytes(1);
            let office = last.iter().find(|m| m.office == author);
            reject_unless(
                known.number(2) == 0 && !author.is_empty(),
                "a key of before",
            )?;
            offices.push(office.ok_or("no office")?);
        }
        let policy = walk(MEMBER_SET, &sets[sets.len() - 1])?.message(3, POLICY)?;
        reject_unless(enough(&policy, &offices), "too few offices")?;
        let members = Member::all(next)?;
        for set in sets {
            for old in Member::all(set)? {
                let is_new = |m: &Member| m.number != old.number && m.cosigns != old.cosigns;
                reject_unless(members.iter().all(is_new), "an old member goes on")?;
            }
        }
        let policy = walk(MEMBER_SET, next)?.message(3, POLICY)?;
        reject_unless(is_safe(&policy, &members), "one institution could break it")
    }

    /// The header, once these members have certified it.
    fn certified<'a>(
        &self,
        members_bytes: &[u8],
        checkpoint: &Fields<'a>,
    ) -> Result<Fields<'a>, Rejected> {
        let members = walk(MEMBER_SET, members_bytes)?;
        let header = walk(HEADER, checkpoint.bytes(1))?;
        for hash in HEADER_HASHES {
            header.hash(hash)?;
        }
        let header_hash = domain("cairn v1 header", checkpoint.bytes(1));
        let ours = header.bytes(1) == self.chain_id
            && header.number(2) == members.number(1)
            && header.bytes(12) == domain("cairn v1 members", members_bytes);
        reject_unless(ours && header.number(14) == 1, "no checkpoint of this set")?;
        reject_unless((1..=6).contains(&header.number(7)), "unknown rules")?;
        let (mut last, mut count, mut roles) = (&[][..], 0, BTreeSet::new());
        for bytes in checkpoint.all(2) {
            let cosignature = walk(COSIGNATURE, bytes)?;
            let key = cosignature.bytes(1);
            reject_unless(last < key, "cosignatures do not ascend")?;
            last = key;
            let all = members.all(2).map(|bytes| walk(MEMBER, bytes));
            let all = all.collect::<Result<Vec<_>, _>>()?;
            let member = all.iter().find(|m| m.bytes(4) == key).ok_or("no member")?;
            let at = cosignature.number(2).to_be_bytes();
            let message: [&[u8]; 4] = [b"cairn v1 cosignature", &self.chain_id, &header_hash, &at];
            signed(key, &message, cosignature.bytes(3))?;
            count += 1;
            roles.insert(member.number(3));
        }
        let policy = members.message(3, POLICY)?;
        let enough = count >= policy.number(1) && roles.len() as u64 >= policy.number(2);
        reject_unless(enough, "quorum not met")?;
        Ok(header)
    }

    /// Section 11. Entry id and leaf index.
    fn receipt(&self, bytes: &[u8]) -> Result<(Hash, u64), Rejected> {
        let receipt = walk(RECEIPT, bytes)?;
        let header = self.certified_from_genesis(&receipt)?;
        let envelope_bytes = receipt.bytes(1);
        let proof = receipt.message(3, INCLUSION)?;
        reject_unless(proof.bytes(3).len() == 32, "the header before")?;
        self.envelope(envelope_bytes)?;
        let signatures: Vec<&[u8]> = receipt.all(2).collect();
        let id = self.signatures(envelope_bytes, &signatures)?;
        // A LogLeaf, written by hand.
        let mut leaf = [field(1, proof.bytes(3)), field(2, envelope_bytes)].concat();
        leaf.extend(signatures.iter().flat_map(|bytes| field(3, bytes)));
        let path = proof
            .all(2)
            .map(|p| p.try_into().map_err(|_| "a hash has 32 bytes"));
        let path: Vec<Hash> = path.collect::<Result<_, _>>()?;
        let (leaf, index) = (sha256(&[&[0], &leaf]), proof.number(1));
        inclusion(leaf, index, header.number(8), &path, &header.hash(9)?)?;
        Ok((id, index))
    }

    /// Section 6.
    fn envelope<'a>(&self, bytes: &'a [u8]) -> Result<Fields<'a>, Rejected> {
        let envelope = walk(ENVELOPE, bytes)?;
        let lengths = [(1, 32), (3, 32), (4, 16), (7, 32)];
        let valid = lengths
            .iter()
            .all(|(field, len)| envelope.bytes(*field).len() == *len)
            && [2, 5, 6].iter().all(|field| envelope.number(*field) != 0)
            && matches!(envelope.bytes(9).len(), 0 | 32)
            && envelope.bytes(1) == self.chain_id;
        reject_unless(valid, "the envelope")?;
        Ok(envelope)
    }

    /// The entry's id, once all signatures are sound.
    fn signatures(&self, envelope: &[u8], signatures: &[&[u8]]) -> Result<Hash, Rejected> {
        let (id, author) = (plain(&[envelope]), walk(ENVELOPE, envelope)?.bytes(3));
        let (mut last, mut authors) = ((&[][..], 0), 0);
        reject_unless(signatures.len() <= 16, "too many signatures")?;
        for bytes in signatures {
            let signature = walk(SIGNATURE, bytes)?;
            let (key, purpose) = (signature.bytes(1), signature.number(2));
            reject_unless(last < (key, purpose), "signatures do not ascend")?;
            last = (key, purpose);
            reject_unless(purpose == 1 || purpose == 2, "no purpose")?;
            if purpose == 1 {
                authors += 1;
                reject_unless(key == author, "another author")?;
            }
            let purpose = (purpose as u32).to_be_bytes();
            let message: [&[u8]; 4] = [b"cairn v1 entry signature", &self.chain_id, &purpose, &id];
            signed(key, &message, signature.bytes(3))?;
        }
        reject_unless(authors == 1, "one author")?;
        Ok(id)
    }

    /// Section 12.
    fn map_receipt(&self, bytes: &[u8]) -> Result<Statement, Rejected> {
        let receipt = walk(MAP_RECEIPT, bytes)?;
        let header = self.certified_from_genesis(&receipt)?;
        let (namespace, raw) = (receipt.bytes(1), receipt.bytes(2));
        let page = include_str!("../../../../docs/spec/formats.md");
        let (_, table) = page.split_once("| namespace | raw key | value |").unwrap();
        let rows = table.lines().skip(2).take_while(|row| row.starts_with('|'));
        let mut namespaces = rows.map(|row| row.split('`').nth(1).unwrap().as_bytes());
        let needs_hash = namespace == b"evidence" || namespace == b"code";
        reject_unless(namespaces.any(|known| known == namespace), "namespace")?;
        reject_unless(!needs_hash || raw.len() == 32, "key")?;
        let key = domain_parts("cairn v1 map key", &[namespace, raw]);
        let value = map_proof(&header.hash(10)?, &key, &receipt.message(3, MAP_PROOF)?)?;
        Ok((namespace.to_vec(), raw.to_vec(), value))
    }
}

// The vectors, and the first verifier beside this one.

fn vectors() -> Value {
    serde_json::from_str(include_str!("../../../vectors/formats.json")).unwrap()
}

fn hex(v: &Value) -> Vec<u8> {
    hex::decode(v.as_str().unwrap()).unwrap()
}

fn ledger(json: &Value) -> Ledger {
    let pinned = hex(&json["genesis"]["chain_id"]).try_into().unwrap();
    Ledger::new(pinned, &hex(&json["genesis"]["bytes"])).unwrap()
}

mod first {
    //! The same questions to `cairn_ledger`.
    use cairn_ledger::chain::Chain;
    use cairn_ledger::encoding::canonical;
    use cairn_ledger::verify;

    pub fn receipt(chain: &Chain, bytes: &[u8]) -> Option<([u8; 32], u64)> {
        let receipt = canonical::decode(bytes).ok()?;
        let found = verify::receipt(chain, &receipt, None).ok()?;
        Some((found.id.0, found.leaf_index))
    }

    pub fn map_receipt(chain: &Chain, bytes: &[u8]) -> Option<super::Statement> {
        let receipt = canonical::decode(bytes).ok()?;
        let found = verify::map_receipt(chain, &receipt).ok()?;
        let value = found.value.unwrap_or_default();
        Some((found.namespace.into(), found.key.into(), value.into()))
    }
}

fn flipped(bytes: &[u8]) -> impl Iterator<Item = Vec<u8>> + '_ {
    (0..8 * bytes.len()).map(|at| {
        let mut flipped = bytes.to_vec();
        flipped[at / 8] ^= 1 << (at % 8);
        flipped
    })
}

#[test]
fn the_published_receipts_verify_from_the_document_alone() {
    let json = vectors();
    let ledger = ledger(&json);
    let v = &json["receipt"];
    let id: Hash = hex(&v["entry_id"]).try_into().unwrap();
    let index = v["leaf_index"].as_u64().unwrap();
    assert_eq!(ledger.receipt(&hex(&v["bytes"])), Ok((id, index)));
    for v in [&json["epoch_change"], &json["restart"]] {
        let id: Hash = hex(&v["entry_id"]).try_into().unwrap();
        let index = v["leaf_index"].as_u64().unwrap();
        assert_eq!(ledger.receipt(&hex(&v["receipt"])), Ok((id, index)));
    }
    for v in json["map_receipt"].as_object().unwrap().values() {
        let namespace = v["namespace"].as_str().unwrap().as_bytes().to_vec();
        let found = ledger.map_receipt(&hex(&v["bytes"]));
        assert_eq!(found, Ok((namespace, hex(&v["key"]), hex(&v["value"]))));
    }
}

#[test]
fn the_published_certificates_are_verified_from_the_document_alone() {
    let json = vectors();
    let ledger = ledger(&json);
    let v = &json["certificate"];
    let check_checkpoint = |bytes: &[u8]| {
        let checkpoint = walk(CHECKPOINT, bytes)?;
        let genesis = walk(GENESIS, &ledger.genesis)?;
        ledger.certified(genesis.bytes(4), &checkpoint).map(drop)
    };
    assert_eq!(check_checkpoint(&hex(&v["checkpoint"])), Ok(()));
    assert_eq!(check_checkpoint(&hex(&v["all_four"]["checkpoint"])), Ok(()));
    for v in v["rejected"].as_array().unwrap() {
        assert!(check_checkpoint(&hex(&v["checkpoint"])).is_err(), "{v}");
    }
}

mod extended {
    use super::*;

    /// Guarded by `no_bit_of_a_proof_file_can_change_and_none_can_be_missing`.
    #[test]
    fn both_verifiers_reject_every_flipped_bit_of_a_receipt() {
        let json = vectors();
        let ledger = ledger(&json);
        let chain = cairn_ledger::chain::Chain::from_bytes(&ledger.genesis).unwrap();
        // The restart has twice the signatures: every seventh bit.
        for (bytes, step) in [
            (&json["receipt"]["bytes"], 1),
            (&json["epoch_change"]["receipt"], 1),
            (&json["restart"]["receipt"], 7),
        ] {
            let bytes = hex(bytes);
            assert!(first::receipt(&chain, &bytes).is_some());
            for flipped in flipped(&bytes).step_by(step) {
                assert!(ledger.receipt(&flipped).is_err());
                assert_eq!(first::receipt(&chain, &flipped), None);
            }
        }
    }

    /// A flipped bit in the key asks about another key, which may be absent for the same reason.
    /// Guarded by `no_bit_of_a_proof_file_can_change_and_none_can_be_missing`.
    #[test]
    fn both_verifiers_agree_on_every_flipped_bit_of_a_map_receipt() {
        let json = vectors();
        let ledger = ledger(&json);
        let chain = cairn_ledger::chain::Chain::from_bytes(&ledger.genesis).unwrap();
        for (name, v) in json["map_receipt"].as_object().unwrap() {
            let bytes = hex(&v["bytes"]);
            let untouched = ledger.map_receipt(&bytes).unwrap();
            for flipped in flipped(&bytes) {
                let found = ledger.map_receipt(&flipped).ok();
                assert_eq!(found, first::map_receipt(&chain, &flipped), "{name}");
                if let Some((namespace, key, value)) = found {
                    assert!(value.is_empty(), "{name}");
                    assert!((namespace, key) != (untouched.0.clone(), untouched.1.clone()));
                }
            }
        }
    }
}
