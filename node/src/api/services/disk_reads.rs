//! Keeps reads from disk off the threads that serve clients.

use std::sync::Arc;

use cairn_storage::rocks::from_memory;
use tokio::sync::Semaphore;
use tonic::{Response, Status};

/// The most answers that wait for the disk at once, for each serving thread. So the public cannot use up the turns
/// of gates and offices.
const IN_FLIGHT: usize = 16;

thread_local! {
    static TURNS: Arc<Semaphore> = Arc::new(Semaphore::new(IN_FLIGHT));
}

/// Makes an answer on this thread if caches have all that it reads, and otherwise again on another thread.
pub async fn answer<T: Send + 'static>(
    make: impl Fn() -> Result<T, Status> + Send + 'static,
) -> Result<Response<T>, Status> {
    if let Some(answer) = from_memory(&make) {
        return answer.map(Response::new);
    }
    let turn = TURNS.with(Arc::clone).acquire_owned().await;
    let answer = tokio::task::spawn_blocking(move || {
        // Held until the work ends, even if the client disconnects.
        let _turn = turn;
        make()
    });
    let failed = |_| Status::internal("the call failed");
    answer.await.map_err(failed)?.map(Response::new)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::mpsc::sync_channel;
    use std::thread;

    use cairn_storage::{Batch, Disk as _, DiskRead as _, Durability, Memory, Purpose, RocksDisk};

    use super::*;
    use crate::api::errors;

    #[tokio::test]
    async fn others_are_answered_while_a_read_waits_for_the_disk() {
        let folder = tempfile::tempdir().unwrap();
        let open = || RocksDisk::open(folder.path(), Purpose::Ledger, &Memory::new()).unwrap();
        let mut batch = Batch::new();
        batch.put(&b"key"[..], &b"value"[..]);
        open().write(&batch, Durability::Synced).unwrap();
        let (disk, here) = (Arc::new(open()), thread::current().id());
        let read = move || disk.get(b"key").map_err(|it| errors::unreadable(&it));

        let (slow_disk, turn) = sync_channel(0);
        let cold = read.clone();
        let cold = answer(move || {
            let value = cold()?;
            // Once for the value, and once until the other answer is made.
            (0..2).for_each(|_| slow_disk.send(()).unwrap());
            Ok((value, thread::current().id() == here))
        });
        let warm = async {
            turn.recv().unwrap();
            let warm = answer(move || Ok((read()?, thread::current().id() == here))).await;
            turn.recv().unwrap();
            warm
        };
        let answers = <[_; 2]>::from(tokio::join!(biased; cold, warm));
        assert_eq!(
            answers.map(|it| it.unwrap().into_inner()),
            [(Some("value".into()), false), (Some("value".into()), true)]
        );
    }
}
