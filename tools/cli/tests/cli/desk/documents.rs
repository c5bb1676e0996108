//! What is certified is the document that the notary chose, at the desk and with the command.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use cairn_ledger::apps::evidence;
use cairn_ledger::data::map;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, EntryKind};

use super::{Desk, folder, wait_until};
use crate::command::fails;
use crate::fake::Ledger;
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

/// A lottery whose results are published, and its node.
fn published() -> (Hash, Live) {
    let mut lottery = Lottery::open(Ledger::current()).contributed();
    lottery.publish_all();
    lottery.ledger.block(Vec::new());
    (lottery.id, Live::of(lottery.ledger))
}

/// The hash in the certificate that the node received last.
fn certified(live: &Live) -> Hash {
    assert_eq!(live.kinds().last(), Some(&EntryKind::LotteryCertify));
    let request = live.node.requests::<v1::SubmitEntryRequest>().pop();
    let entry: v1::SignedEntry = canonical::decode(&request.unwrap().entry).unwrap();
    let body: v1::LotteryCertify = canonical::decode(&entry.body).unwrap();
    Hash::from_slice(&body.document_hash).unwrap()
}

fn is_recorded(live: &Live, document: &[u8]) -> bool {
    let key = map::map_key(evidence::NAMESPACE, hash::plain(document).as_bytes());
    map::get(&live.node.ledger().state, &key).unwrap().is_some()
}

#[test]
fn the_desk_certifies_the_deed_that_was_chosen_though_a_power_loss_emptied_it() {
    let (id, live) = published();
    let folder = folder(&live, &[&live.key("notary")]);
    let (page, chosen) = (format!("/lottery/{id}"), hash::plain(b"a deed"));
    // The step waits for a node that takes no entry.
    live.node
        .hook(|_, _: v1::SubmitEntryRequest| Err(tonic::Status::unavailable("busy")));
    let desk = Desk::start(&live, &live.node.url);
    let deed = [("document", "deed.pdf", "a deed")];
    desk.post(&format!("{page}/certify"), &[], &deed).unwrap();
    let running = folder.join(format!("lotteries/{id}/waiting.json"));
    wait_until("the step's file", || running.exists());
    drop(desk);
    live.node
        .hook(|backend, request: v1::SubmitEntryRequest| backend.submit_entry(request));
    fs::write(folder.join(format!("documents/{chosen}/deed.pdf")), "").unwrap();

    let shown = Desk::start(&live, &live.node.url).settled(&page);
    assert!(shown.contains("keep your original"), "{shown}");
    assert_eq!(certified(&live), chosen);
    assert!(is_recorded(&live, b"a deed") && !is_recorded(&live, b""));
}

#[test]
fn a_waiting_command_certifies_no_deed_that_has_changed() {
    let (id, live) = published();
    let (id, key) = (id.to_string(), live.key("notary"));
    let deed = live.write("deed.pdf", "a deed");
    // The wait begins by reading the lottery. Each reading changes the deed, until that is switched off.
    let (changed, changes) = (deed.clone(), Arc::new(AtomicBool::new(true)));
    let (is_on, version) = (changes.clone(), AtomicU32::new(0));
    live.node
        .hook(move |backend, request: v1::GetMapProofRequest| {
            if is_on.load(Ordering::SeqCst) {
                let version = version.fetch_add(1, Ordering::SeqCst);
                fs::write(&changed, format!("deed {version}")).unwrap();
            }
            backend.get_map_proof(request)
        });
    let files = ["--notary-key", &key, "--document", &deed];
    let certify = [["lottery", "certify", &id, "--wait"], files].concat();
    let stderr = fails(&live.args(&certify), 1);
    assert!(stderr.contains("changed during the wait"), "{stderr}");
    assert!(live.node.submitted().is_empty());

    changes.store(false, Ordering::SeqCst);
    fs::write(&deed, "another deed").unwrap();
    live.run(&certify);
    assert_eq!(certified(&live), hash::plain(b"another deed"));
}
