//! Lotteries on the ledger, one in each stage.

use cairn_proto::v1::SeedProfile;

use super::names::Names;
use crate::fake::Ledger;
use crate::fake::genesis::MEMBERS;
use crate::scene::lottery::Lottery;

pub fn record(ledger: Ledger, names: &mut Names) -> Ledger {
    let mut certified = Lottery::whole(ledger);
    let ranking = certified.ranking();
    for (name, rank) in [
        ("vacated", 0),
        ("redeemed", 1),
        ("winner", 2),
        ("promoted", 3),
        ("waiting", 4),
        ("loser", 6),
    ] {
        names.put(name, ranking[rank]);
    }
    certified.redeem();
    let ledger = named(certified, "certified", names);

    let mut open = Lottery::open(ledger);
    open.fill();
    let mut frozen = Lottery::with_dice(named(open, "open", names));
    frozen.fill();
    frozen.freeze();
    let ledger = named(frozen, "frozen", names);

    let mut beacon_due = Lottery::with_beacon(ledger).contributed();
    beacon_due.close();
    let mut drawn = Lottery::with_dice(named(beacon_due, "beacon-due", names)).contributed();
    drawn.close();
    drawn.beacon_round();
    let ledger = named(drawn, "drawn", names);

    let mut published = Lottery::open(ledger).contributed();
    published.publish(2);
    let mut objected = Lottery::open(named(published, "published", names)).contributed();
    objected.publish(2);
    objected.object();
    names.put("contested", objected.ranking()[0]);
    let mut ruled = Lottery::open(named(objected, "objected", names)).contributed();
    ruled.publish(2);
    let objection = ruled.object();
    ruled.rule(&objection);
    names.put("struck", ruled.ranking()[0]);
    let ledger = named(ruled, "ruled", names);

    let only_once = Lottery::opened(ledger, |rules| {
        rules.seed_profile = SeedProfile::Closed.into();
        rules.max_attempts = 1;
    });
    let mut voided = only_once.contributed();
    voided.void();
    // The last one: its time for contributions is not over.
    let mut contributing = Lottery::with_beacon(named(voided, "void", names));
    contributing.fill();
    contributing.freeze();
    contributing.contribute(&MEMBERS[..2]);
    named(contributing, "contributing", names)
}

/// Gives the lottery its name, and its ledger to the next one.
fn named(lottery: Lottery, name: &'static str, names: &mut Names) -> Ledger {
    names.put(name, lottery.id);
    lottery.ledger
}
