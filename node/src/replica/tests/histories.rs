//! Sources whose members went back to an old block, or have a longer, other history.

use std::fs;

use cairn_ledger::encoding::file;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::rollback;

use super::*;

/// A source that also answers requests for consistency proofs.
struct Proving<'a> {
    steps: TestSource<'a>,
    member: &'a Member,
    /// Changes the honest proof. `None`: the call never ends.
    alter: Option<fn(&mut v1::ConsistencyProof)>,
}

impl Source for Proving<'_> {
    async fn stream_map(&self, request: Request) -> Result<Parts, Status> {
        self.steps.stream_map(request).await
    }

    async fn consistency_proof(
        &self,
        request: v1::GetConsistencyProofRequest,
    ) -> Result<v1::ConsistencyProof, Status> {
        let Some(alter) = self.alter else {
            return std::future::pending().await;
        };
        let (view, old, new) = (self.member.view(), request.old_size, request.new_size);
        let path = log::consistency_proof(&*view, &TreeId::LEDGER, old, new).unwrap();
        let path = path.iter().map(|hash| hash.to_bytes()).collect();
        let mut proof = v1::ConsistencyProof { path };
        alter(&mut proof);
        Ok(proof)
    }
}

fn proving(member: &Member) -> Proving<'_> {
    Proving {
        steps: honest(member),
        member,
        alter: Some(|_| {}),
    }
}

/// Two members with one first block, after which the second has a longer history of its own.
fn forked() -> (Member, Member) {
    let (mut member, mut fork) = (Member::new(11), Member::new(11));
    fork.rng = fork.rng.fork();
    member.block(5);
    (0..9).for_each(|_| fork.block(5));
    let size = |member: &Member| member.view().checkpoint().header().tree_size;
    assert!(size(&member) < size(&fork) && !size(&member).is_power_of_two());
    (member, fork)
}

#[tokio::test(start_paused = true)]
async fn a_consistency_proof_shows_a_longer_other_history() {
    let ((member, fork), machine) = (forked(), Machine::new());
    machine.catch_up(&member).await;
    // Too short for the second attempt, which would be a whole copy.
    let replica = machine.run(&member, &[proving(&fork)], 100).await;
    assert!(replica.view().is_none());
    assert!(replica.status().stopped.contains("conflict.pem"));

    let text = fs::read(machine.data.path().join("conflict.pem")).unwrap();
    let (ours, theirs) = (member.view(), fork.view());
    let (ours, theirs) = (ours.checkpoint(), theirs.checkpoint());
    let both = [ours, theirs].map(|it| file::write("CAIRN CHECKPOINT", &it.to_proto()));
    assert!(text.starts_with(&both.concat()));
    let proof: v1::ConsistencyProof = file::read("CAIRN CONSISTENCY", &text).unwrap();
    assert!(TreeId::LEDGER.hash().refutes_consistency(
        ours.header().tree_size,
        ours.log_root(),
        theirs.header().tree_size,
        theirs.log_root(),
        &log::read_path(&proof.path).unwrap(),
    ));
}

#[tokio::test(start_paused = true)]
async fn without_a_consistency_proof_a_whole_copy_shows_it() {
    let ((member, fork), machine) = (forked(), Machine::new());
    machine.catch_up(&member).await;
    let replica = machine.run(&member, &[honest(&fork)], 1_000).await;
    assert!(replica.view().is_none());
    assert!(machine.data.path().join("conflict.pem").exists());
}

#[tokio::test(start_paused = true)]
async fn false_changes_with_any_consistency_proof_stop_no_replica() {
    let (mut member, machine) = (Member::new(12), Machine::new());
    machine.catch_up(&member).await;
    let alterations: [Option<fn(&mut v1::ConsistencyProof)>; 5] = [
        Some(|_| {}),
        Some(|proof| proof.path[0] = Hash::ZERO.to_bytes()),
        Some(|proof| proof.path[0].truncate(5)),
        Some(|proof| proof.path.clear()),
        None,
    ];
    for alter in alterations {
        member.block(5);
        let liar = Proving {
            steps: lying(&member, |parts| drop(parts[0].pairs.pop())),
            member: &member,
            alter,
        };
        let replica = machine.run(&member, &[liar, proving(&member)], 6_000).await;
        assert_same(&replica, &member.view());
        let status = replica.status();
        assert_eq!((&status.stopped[..], status.copies), ("", 0));
        assert_eq!(status.sources[0].invalid_steps, 1);
        assert!(!machine.data.path().join("conflict.pem").exists());
    }
}

#[tokio::test(start_paused = true)]
async fn a_rollback_is_reported_and_the_higher_block_is_served() {
    // The members go back within their epoch, or to the one before it.
    for changes_members in [false, true] {
        let (mut member, mut old) = (Member::new(13), Member::new(13));
        member.age_ms = 60_000;
        if changes_members {
            member.change_members();
        }
        member.block(5);
        old.certify();
        let machine = Machine::new();
        machine.catch_up(&member).await;

        let replica = machine.run(&member, &[honest(&old)], 100).await;
        assert_same(&replica, &member.view());
        let source = replica.status().sources.remove(0);
        assert!(source.trouble.contains("a rollback, or wrong clocks"));
        assert_eq!(source.invalid_steps, 1);
        let text = fs::read(machine.data.path().join("rollback.pem")).unwrap();
        let evidence = rollback::read_file(&member.ledger.chain.id, &text);
        let evidence = evidence.unwrap().unwrap();
        let found = rollback::between(&evidence.lower, &evidence.higher).unwrap();
        assert_eq!(found.lower(), old.view().checkpoint());

        member.block(5);
        let sources = [honest(&old), honest(&member)];
        assert_same(&*machine.run(&member, &sources, 100).await, &member.view());
    }
}

#[tokio::test(start_paused = true)]
async fn a_replica_of_the_lower_block_reports_the_rollback_and_goes_on_to_the_higher_one() {
    let (mut member, machine) = (Member::new(14), Machine::new());
    machine.catch_up(&member).await;
    member.age_ms = 3_600_000;
    member.block(5);
    machine.catch_up(&member).await;
    assert!(machine.data.path().join("rollback.pem").exists());
}
