//! A receipt is accepted by a verifier, and rejected if any bit is changed or a part is missing or
//! added. The tests of `ledger` flip every bit of every kind of proof; this checks a sample of
//! receipts, also across membership changes. (Bug 19 in `planted`.)

use cairn_consensus::Core;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;

use super::{Violation, acknowledged_is_never_lost};
use crate::planted::Planted;
use crate::world::World;

const NAME: &str = "no_altered_proof_is_believed";
/// How many bits are flipped in one run. One verification takes about 0.2 ms.
const FLIPS: u64 = 300;

pub fn check(world: &World, core: &Core, leaf_index: u64) -> Result<(), Violation> {
    let Some(view) = core.view() else {
        return Ok(());
    };
    let bytes = acknowledged_is_never_lost::receipt(&view, leaf_index)
        .map_err(|error| Violation::of(NAME, error))?;
    let truth: v1::Receipt = canonical::decode(&bytes).unwrap();
    if !accepts(world, &truth, &truth) {
        return Err(Violation::of(NAME, "a true receipt is not believed"));
    }
    let bits = 8 * bytes.len() as u64;
    for _ in 0..FLIPS {
        let bit = usize::try_from(world.rng.between(0, bits - 1)).unwrap();
        let mut altered = bytes.to_vec();
        altered[bit / 8] ^= 1 << (bit % 8);
        // Decoded as strictly as a proof file. Protobuf alone would ignore unknown fields, for
        // example instead of a cosignature that is not needed.
        let altered = canonical::decode::<v1::Receipt>(&altered);
        if altered.is_ok_and(|altered| accepts(world, &truth, &altered)) {
            let what = format!("the receipt of leaf {leaf_index} with bit {bit} flipped");
            return Err(Violation::of(NAME, what));
        }
    }
    for (what, altered) in malformed(&truth) {
        if altered != truth && accepts(world, &truth, &altered) {
            return Err(Violation::of(NAME, format!("a receipt with {what}")));
        }
    }
    Ok(())
}

/// Receipts with a missing or an additional part.
fn malformed(truth: &v1::Receipt) -> Vec<(&'static str, v1::Receipt)> {
    let with = |change: &dyn Fn(&mut v1::Receipt)| {
        let mut altered = truth.clone();
        change(&mut altered);
        altered
    };
    let path = |change: fn(&mut v1::InclusionProof)| {
        with(&|receipt| receipt.inclusion.iter_mut().for_each(change))
    };
    let checkpoint = |change: fn(&mut v1::Checkpoint)| {
        with(&|receipt| receipt.checkpoint.iter_mut().for_each(change))
    };
    vec![
        (
            "no inclusion proof",
            with(&|receipt| receipt.inclusion = None),
        ),
        ("an empty path", path(|proof| proof.path.clear())),
        (
            "a longer path",
            path(|proof| proof.path.push(Hash::ZERO.to_bytes())),
        ),
        ("another place", path(|proof| proof.leaf_index += 1)),
        ("no certificate", with(&|receipt| receipt.checkpoint = None)),
        (
            "no cosignatures",
            checkpoint(|certificate| certificate.cosignatures.clear()),
        ),
        (
            "too few cosignatures",
            checkpoint(|certificate| certificate.cosignatures.truncate(1)),
        ),
        ("no signatures", with(&|receipt| receipt.signatures.clear())),
        (
            "no changes of members",
            with(&|receipt| receipt.epoch_changes.clear()),
        ),
        (
            "changes of members twice",
            with(&|receipt| {
                receipt.epoch_changes.extend(truth.epoch_changes.clone());
            }),
        ),
    ]
}

/// Verifies a receipt. A planted bug skips the check of one part, by taking that part from the
/// correct receipt.
fn accepts(world: &World, truth: &v1::Receipt, shown: &v1::Receipt) -> bool {
    let mut seen = shown.clone();
    match world.setup.planted {
        Planted::LinksSkipped => seen.epoch_changes.clone_from(&truth.epoch_changes),
        Planted::PathSkipped => seen.inclusion.clone_from(&truth.inclusion),
        Planted::CertificateSkipped => seen.checkpoint.clone_from(&truth.checkpoint),
        _ => {}
    }
    verify::receipt(&world.ledger.chain, &seen, None).is_ok()
}
