//! A queue at one counter, whose answers are late by any time. The clerk gives the goods to whoever stands there when
//! the page is green, and the queue goes on without waiting. Each winner has to end with one prize.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use cairn_client::system::now_ms;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryState};

use super::{Shop, answer};
use crate::desk::html::{forms, text};
use crate::desk::{Desk, facts};
use crate::fake::genesis::SHOP;
use crate::fake::node::id_of;

/// What happens to the first scan of a winner.
#[derive(Debug, Clone, Copy)]
enum Delay {
    /// The ledger certifies nothing for so many milliseconds. The desk gives up after 7 s.
    Ledger(u64),
    /// The answer is prompt, but the next scan is typed before the page can show it.
    Typing,
    /// The page is closed before it shows the answer.
    Closed,
}

/// An outage, during which entries stay pending.
#[derive(Default)]
struct Outage {
    until: Option<Instant>,
    pending: Vec<v1::SignedEntry>,
}

fn serve_queue(delays: [Delay; 5]) {
    let shop = Shop::open();
    let desk = Desk::launch(&shop.live, &shop.live.node.url, &[], &["--timeout", "7"]);
    let outage = Arc::new(Mutex::new(Outage::default()));
    let held = outage.clone();
    shop.live
        .node
        .hook(move |backend, request: v1::SubmitEntryRequest| {
            let mut outage = held.lock().unwrap();
            if outage.until.is_none_or(|until| Instant::now() >= until) {
                return backend.submit_entry(request);
            }
            let entry = canonical::decode(&request.entry).unwrap();
            if !outage.pending.contains(&entry) {
                outage.pending.push(entry);
            }
            let status = v1::EntryStatus {
                entry_id: id_of(&request.entry).to_bytes(),
                state: EntryState::Pending.into(),
                ..Default::default()
            };
            Ok(v1::SubmitEntryResponse {
                status: Some(status),
            })
        });
    let (mut queue, mut delays, mut goods) = (VecDeque::from_iter(0..5), delays.map(Some), [0; 5]);
    let began = Instant::now();
    while let Some(rank) = queue.pop_front() {
        assert!(began.elapsed() < Duration::from_secs(300), "{goods:?}");
        let delay = delays[rank].take();
        shop.live.node.change(|ledger| {
            let mut outage = outage.lock().unwrap();
            if outage.until.is_some_and(|until| Instant::now() >= until) {
                for entry in std::mem::take(&mut outage.pending) {
                    ledger.block_at(now_ms(), vec![entry]);
                }
            }
            if let Some(Delay::Ledger(ms)) = delay {
                outage.until = outage
                    .until
                    .max(Some(Instant::now() + Duration::from_millis(ms)));
            }
        });
        let (code, number) = (shop.code(rank, SHOP, 0).to_text(), shop.ranking[rank]);
        let fields = [("seen", "yes"), ("code", code.as_str())];
        let mut page = desk.get(&desk.submit(&shop.counter, &fields, &[]).unwrap());
        if delay.is_none() && answer(&page) == "care" {
            let entry = page.split("data-fact=\"scan\"").skip(1);
            let mut entry = entry.filter(|it| it.contains(&format!("{number} 号在场")));
            let form = forms(entry.next().expect(&page)).remove(0);
            let fields = [form.values(), vec![("goods", "due")]].concat();
            page = desk.get(&desk.submit(&form.action, &fields, &[]).unwrap());
        }
        assert_ne!(answer(&page), "", "a scan was dropped: {}", text(&page));
        assert_ne!(answer(&page), "no", "{rank}: {}", text(&page));
        match (answer(&page), delay) {
            ("yes", Some(Delay::Typing)) => drop(shop.report(&desk, page, "unseen")),
            ("yes", None | Some(Delay::Ledger(_))) => {
                assert!(
                    page.contains(&format!("可以发放：{number} 号")),
                    "{}",
                    text(&page)
                );
                shop.report(&desk, page, "given");
                goods[rank] += 1;
                continue;
            }
            _ => std::thread::sleep(Duration::from_millis(300)),
        }
        queue.push_back(rank);
    }
    assert_eq!((goods, shop.redemptions()), ([1; 5], 5));
    for rank in 0..5 {
        assert!(!shop.serve(&desk, rank));
    }
    assert_eq!(facts(&desk.get(&shop.counter), "handed_over").len(), 5);
}

mod slow {
    use super::*;

    mod extended {
        use super::*;

        /// Guarded by `of_two_counters_with_one_key_only_that_whose_entry_was_certified_hands_over`.
        #[test]
        fn each_winner_gets_one_prize_however_late_the_answers_are() {
            use Delay::{Closed, Ledger, Typing};
            std::thread::scope(|scope| {
                for delays in [
                    [Ledger(6_000), Ledger(0), Typing, Closed, Ledger(500)],
                    [Typing, Ledger(4_900), Closed, Ledger(15_000), Ledger(0)],
                    [Closed, Typing, Ledger(2_000), Ledger(7_000), Ledger(5_100)],
                ] {
                    scope.spawn(move || serve_queue(delays));
                }
            });
        }
    }
}
