//! Every lie of a source that is listed first, beside an honest one. `histories` has the lies in consistency proofs.

use prost::Message as _;

use super::*;

#[derive(Debug, Clone, Copy)]
enum Lie {
    Drop,
    /// It answers with an empty message, which says that nothing follows.
    Empty,
    Absence,
    Refusal,
    /// It changes one bit, at this percentage of the first part.
    Flip(usize),
    /// It answers as of the first block.
    Past,
    Stall,
    /// It repeats its first part for ever.
    Repeat,
    /// It never ends, and sends many bytes that add nothing.
    Padding,
}

fn for_ever(first: StreamMapResponse, repeated: StreamMapResponse) -> Parts {
    let later = stream::repeat(repeated).then(|part| async move {
        tokio::time::sleep(Duration::from_millis(500)).await;
        part
    });
    let unfinished = |part| Ok(StreamMapResponse { more: true, ..part });
    stream::iter([first]).chain(later).map(unfinished).boxed()
}

fn tell(lie: Lie, member: &Member, past: &Member, request: Request) -> Result<Parts, Status> {
    let mut parts = member.step(request).unwrap();
    Ok(match lie {
        Lie::Drop => return Err(Status::unavailable("dropped")),
        Lie::Empty => sending(vec![StreamMapResponse::default()]),
        Lie::Absence => return Err(Status::out_of_range("not kept")),
        Lie::Refusal => return Err(Status::permission_denied("refused")),
        Lie::Flip(percent) => {
            let mut bytes = parts[0].encode_to_vec();
            let at = bytes.len() * percent / 100;
            bytes[at] ^= 1;
            let decoded = StreamMapResponse::decode(&bytes[..]);
            parts[0] = decoded.map_err(|error| Status::internal(error.to_string()))?;
            sending(parts)
        }
        Lie::Past => sending(past.step(request).unwrap()),
        Lie::Stall => sending(Vec::new()),
        Lie::Repeat => for_ever(parts[0].clone(), parts.remove(0)),
        Lie::Padding => {
            let proof = v1::MapProof {
                value: vec![0; 1 << 20].into(),
                ..Default::default()
            };
            let padding = StreamMapResponse {
                last_pair_proof: Some(proof),
                ..Default::default()
            };
            for_ever(parts.remove(0), padding)
        }
    })
}

#[tokio::test(start_paused = true)]
async fn a_replica_reaches_the_true_state_beside_a_dishonest_source() {
    use Lie::*;
    let flips = [0, 1, 30, 90, 99].map(Flip);
    let others = [Drop, Empty, Absence, Refusal, Past, Stall, Repeat, Padding];
    let past = Member::new(20);
    for lie in others.into_iter().chain(flips) {
        let (mut member, machine) = (Member::new(20), Machine::new());
        // Once with the first copy, and once with changes.
        for copies in [1, 0] {
            member.block(20);
            let liar = TestSource(Box::new(|request| tell(lie, &member, &past, request)));
            // Long enough for the liar's second turn. Padding is tolerated for ten seconds.
            let ms = if matches!(lie, Padding) {
                12_000
            } else {
                6_000
            };
            let replica = machine.run(&member, &[liar, honest(&member)], ms).await;
            assert_same(&replica, &member.view());
            let status = replica.status();
            let blamed = status.sources[1].invalid_steps;
            let found = (&status.stopped[..], status.copies, blamed);
            assert_eq!(found, ("", copies, 0), "{lie:?}: {status:?}");
        }
    }
}
