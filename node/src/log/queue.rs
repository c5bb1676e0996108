//! Stands between the threads that log and standard error, whose reader may be slow or gone.
//!
//! One thread writes the lines. If too many wait for it, further ones are dropped and counted.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

/// The most lines that wait: some hundred kilobytes.
const MAX_WAITING: usize = 2_048;
/// How long the end of the program waits for the reader.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

/// Takes whole lines, and never waits.
#[derive(Debug)]
pub struct Queue {
    lines: SyncSender<Vec<u8>>,
    counts: Arc<Counts>,
}

#[derive(Debug, Default)]
struct Counts {
    waiting: AtomicUsize,
    dropped: AtomicU64,
}

impl Queue {
    /// Starts the thread. Once `out` takes lines again, it calls `report` with the number of those that were lost.
    pub fn start(
        out: impl Write + Send + 'static,
        report: impl Fn(u64) + Send + 'static,
    ) -> io::Result<Queue> {
        let (lines, waiting) = sync_channel(MAX_WAITING);
        let counts = Arc::<Counts>::default();
        let (shared, thread) = (counts.clone(), std::thread::Builder::new());
        thread
            .name("log".to_owned())
            .spawn(move || write_lines(waiting, out, &shared, report))?;
        Ok(Queue { lines, counts })
    }

    /// Adds a line, or drops it.
    pub fn push(&self, line: Vec<u8>) {
        self.counts.waiting.fetch_add(1, Ordering::SeqCst);
        if self.lines.try_send(line).is_err() {
            self.counts.dropped.fetch_add(1, Ordering::SeqCst);
            self.counts.waiting.fetch_sub(1, Ordering::SeqCst);
        }
    }

    /// The lines that were lost so far.
    pub fn dropped(&self) -> u64 {
        self.counts.dropped.load(Ordering::SeqCst)
    }

    /// Waits briefly until all lines are written.
    pub fn drain(&self) {
        let began = Instant::now();
        while self.counts.waiting.load(Ordering::SeqCst) > 0 && began.elapsed() < DRAIN_TIMEOUT {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Write for &Queue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.push(line.to_vec());
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn write_lines(
    lines: Receiver<Vec<u8>>,
    mut out: impl Write,
    counts: &Counts,
    report: impl Fn(u64),
) {
    let mut reported = 0;
    for line in lines {
        let is_written = out.write_all(&line).is_ok();
        let dropped = counts
            .dropped
            .fetch_add(u64::from(!is_written), Ordering::SeqCst);
        // The report is a line, too, and needs room.
        let has_room = counts.waiting.load(Ordering::SeqCst) <= MAX_WAITING / 2;
        if is_written && has_room && dropped > reported {
            report(dropped - reported);
            reported = dropped;
        }
        counts.waiting.fetch_sub(1, Ordering::SeqCst);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn a_pipe_that_nobody_reads_delays_nobody_and_each_line_is_written_or_reported() {
        const LINES: u64 = 10_000;
        let ((reader, writer), (report, reports)) = (io::pipe().unwrap(), channel());
        let queue = Queue::start(writer, move |lines| report.send(lines).unwrap()).unwrap();
        for number in 0..LINES {
            queue.push(format!("{number:999}\n").into_bytes());
        }
        let dropped = queue.dropped();
        drop(queue);
        let text = io::read_to_string(reader).unwrap();
        let numbers: Vec<u64> = text.lines().map(|it| it.trim().parse().unwrap()).collect();
        assert!(dropped > 0 && numbers.is_sorted());
        assert_eq!(numbers.len() as u64 + dropped, LINES);
        assert_eq!(reports.iter().sum::<u64>(), dropped);
    }
}
