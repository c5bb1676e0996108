//! `cairn inbox`: drafts and tags that travel through a node, and nodes that return false data about them.

pub mod approvers;
mod outdated;

use std::fs;
use std::path::Path;

use cairn_client::inbox::{Credential, about_draft};
use cairn_client::submit::entry_id;
use cairn_client::system::now_ms;
use cairn_client::{drafts, sign};
use cairn_keys::{Purpose, Secret};
use cairn_ledger::data::inbox::{self, Content};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry;
use cairn_office::lottery::files::tag_files::{self, LotteryRef};
use cairn_proto::v1::{self, DraftAction, EntryKind, Role};
use serde_json::Value;
use tonic::Code;

use crate::command::{cairn, fails, json, stderr_of};
use crate::fake::genesis::{OFFICES, ORGANISER, REGISTRAR, SHOP, key, mandate};
use crate::fake::{Ledger, Node, error};
use crate::scene::Scene;
use crate::scene::live::Live;
use crate::scene::lottery::Lottery;

const HOUR_MS: u64 = 3_600_000;

/// The file of the author key that is made of this byte.
pub fn key_file(scene: &Scene, n: u8) -> String {
    let path = scene.path(&format!("author-{n}.key"));
    if !Path::new(&path).exists() {
        let secret = Secret::new([n; 32].into());
        cairn_keys::create(Path::new(&path), Purpose::Author, &secret).unwrap();
    }
    path
}

/// A draft by the first member's office.
pub fn draft(
    scene: &Scene,
    kind: EntryKind,
    body: &impl prost::Message,
    until_ms: u64,
) -> v1::SignedEntry {
    let chain = &scene.ledger.chain;
    let mut draft = sign::new_draft(chain, kind, canonical::encode(body));
    draft.not_after_ms = until_ms;
    entry::compose(&chain.id, draft, &key(OFFICES[0]), &[])
}

/// A change of members, which three of the four offices have to sign.
pub fn change_of_members(scene: &Scene) -> v1::SignedEntry {
    let mut next = scene.ledger.chain.members.clone();
    next.epoch += 1;
    next.policy.as_mut().unwrap().threshold = 4;
    let body = v1::MembershipChange {
        next_members: Some(next),
    };
    draft(
        scene,
        EntryKind::MembershipChange,
        &body,
        now_ms() + HOUR_MS,
    )
}

/// A mandate, which a second office has to sign.
pub fn grant(scene: &Scene, until_ms: u64) -> v1::SignedEntry {
    let body = mandate("wuxi", Role::Unspecified);
    draft(scene, EntryKind::MandateGrant, &body, until_ms)
}

fn file(scene: &Scene, entry: &v1::SignedEntry) -> (String, String) {
    let path = scene.write("a.draft", entry::write_draft(entry));
    (path, entry_id(entry).to_string())
}

fn run(live: &Live, by: u8, args: &[&str]) -> Value {
    live.run(&[&["inbox"], args, &["--key", &key_file(live, by)]].concat())
}

fn refused(live: &Live, by: u8, args: &[&str], code: i32) -> String {
    let key = key_file(live, by);
    fails(
        &live.args(&[&["inbox"], args, &["--key", &key]].concat()),
        code,
    )
}

fn states(live: &Live, of: u8) -> Vec<String> {
    let items = run(live, of, &["list"]);
    let items = items.as_array().unwrap().iter();
    items
        .map(|item| item["state"].as_str().unwrap().to_owned())
        .collect()
}

/// Puts a message into the node's answers, whatever the rules of access say.
fn plant(node: &Node, messages: Vec<v1::SignedInboxMessage>) {
    let ids: Vec<_> = messages.iter().map(|it| inbox::id(it).to_bytes()).collect();
    node.hook(move |_, _: v1::ListMessagesRequest| {
        Ok(v1::ListMessagesResponse { ids: ids.clone() })
    });
    node.hook(move |_, request: v1::GetMessageRequest| {
        let message = messages
            .iter()
            .find(|it| request.id == inbox::id(it).0[..])
            .cloned();
        Ok(v1::GetMessageResponse { message })
    });
}

fn message(scene: &Scene, by: u8, content: Content) -> v1::SignedInboxMessage {
    let credential = Credential::own(Box::new(key(by)));
    credential
        .message(&scene.ledger.chain.id, now_ms(), content)
        .unwrap()
}

/// Stores a draft that the first of its readers sent before it expired.
fn store_unchecked(live: &Live, readers: &[u8], entry: &v1::SignedEntry) {
    let signed = message(live, readers[0], about_draft(entry, DraftAction::Share, ""));
    let readers = Vec::from_iter(readers.iter().copied().map(crate::fake::genesis::public));
    let mut old = Some(signed);
    live.node
        .hook(move |backend, request: v1::ListMessagesRequest| {
            if let Some(signed) = old.take() {
                let message = inbox::open(&backend.ledger.chain.id, &signed).unwrap();
                let stored = v1::StoredInboxMessage {
                    message: Some(signed),
                    readers: readers.clone(),
                    ..Default::default()
                };
                backend.inbox.push((message, stored));
            }
            backend.list_messages(request)
        });
}

#[test]
fn a_change_of_members_collects_signatures_and_a_refusal_and_is_recorded() {
    let live = Live::start();
    let [first, second, third, fourth] = OFFICES;
    let (path, id) = file(&live, &change_of_members(&live));
    assert_eq!(run(&live, first, &["send", &path])["subject"], id);
    assert_eq!(states(&live, first), ["awaits-others"]);
    assert_eq!(states(&live, fourth), ["awaits-you"]);
    assert!(states(&live, ORGANISER).is_empty());
    refused(&live, ORGANISER, &["show", &id], 3);
    let outsider = refused(&live, ORGANISER, &["send", &path], 1);
    assert!(outsider.contains("SENDER_NOT_INVOLVED"), "{outsider}");
    let stranger = refused(&live, 99, &["send", &path], 1);
    assert!(stranger.contains("SIGNER_UNKNOWN"), "{stranger}");

    let shown = run(&live, second, &["show", &id[..8]]);
    assert!(shown["changes"].to_string().contains('4'), "{shown}");
    run(
        &live,
        third,
        &["refuse", &id[..8], "--reason", "too strict"],
    );
    let refusals = &run(&live, first, &["list"])[0]["refusals"];
    assert_eq!(
        *refusals,
        serde_json::json!([{"by": "Institution 3", "reason": "too strict"}])
    );

    assert!(refused(&live, second, &["sign", &id], 2).contains("--yes"));
    refused(&live, second, &["sign", &id[..8], "--yes"], 2);
    assert_eq!(run(&live, second, &["sign", &id, "--yes"])["state"], "sent");
    assert_eq!(live.kinds(), []);
    // The draft can go on as a file, with the signature that has come back.
    run(&live, first, &["get", &id, "--out", &path]);
    assert_eq!(drafts::read(Path::new(&path)).unwrap().signatures.len(), 2);
    assert_eq!(
        run(&live, fourth, &["sign", &id, "--yes"])["state"],
        "certified"
    );
    assert_eq!(live.kinds(), [EntryKind::MembershipChange]);
}

#[test]
fn a_withdrawn_draft_is_not_signed_and_an_expired_one_is_renewed_once() {
    let live = Live::start();
    let [first, second, ..] = OFFICES;
    let (path, id) = file(&live, &grant(&live, now_ms() + HOUR_MS));
    run(&live, first, &["send", &path]);
    assert!(refused(&live, first, &["renew", &id], 1).contains("has not expired"));
    assert!(refused(&live, second, &["withdraw", &id], 1).contains("only its author"));
    run(&live, first, &["withdraw", &id]);
    assert!(refused(&live, second, &["sign", &id, "--yes"], 1).contains("withdrawn"));

    // A draft that was sent last night.
    let live = Live::start();
    let expired = grant(&live, now_ms() - 1);
    let (path, id) = file(&live, &expired);
    assert!(refused(&live, first, &["send", &path], 1).contains("EXPIRED"));
    store_unchecked(&live, &OFFICES, &expired);
    assert_eq!(states(&live, first), ["expired"]);
    assert!(refused(&live, second, &["renew", &id], 1).contains("only the author"));
    let renewed = run(&live, first, &["renew", &id]);
    refused(&live, first, &["renew", &id], 1);
    run(
        &live,
        second,
        &["sign", renewed["subject"].as_str().unwrap(), "--yes"],
    );
    assert_eq!(live.kinds(), [EntryKind::MandateGrant]);
}

#[test]
fn tags_travel_between_registrar_and_notary_and_lists_of_people_never_leave() {
    let lottery = Lottery::open(Ledger::current());
    let (lottery_id, live) = (lottery.id, Live::of(lottery.ledger));
    let of = LotteryRef {
        chain_id: live.ledger.chain.id,
        lottery_id,
    };
    let [inner, outer, large, got] = ["inner", "outer", "large", "got"].map(|name| live.path(name));
    tag_files::write_inner(Path::new(&inner), &of, &[[1; 32], [2; 32]]).unwrap();
    tag_files::write_outer(
        Path::new(&outer),
        &of,
        &[[1; 32], [2; 32]],
        &[[3; 32], [4; 32]],
    )
    .unwrap();
    tag_files::write_inner(Path::new(&large), &of, &vec![[1; 32]; 66_000]).unwrap();

    let head = fs::read_to_string(&inner).unwrap();
    let head = head.lines().next().unwrap();
    let people = "张三,11010519491231002X\n李四,440524188001010014\n";
    let tag = "01".repeat(32);
    for (name, content) in [
        ("list.csv", format!("姓名,身份证号\n{people}")),
        ("list.draft", people.to_owned()),
        (
            "list.tags",
            format!("{head}\n0,11010519491231002X\n1,440524188001010014\n"),
        ),
        (
            "column.tags",
            format!("{head}\n0,{tag},张三\n1,{tag},李四\n"),
        ),
        (
            "appended.tags",
            format!("{head}\n0,{tag}\n1,{tag}\n{people}"),
        ),
    ] {
        refused(&live, REGISTRAR, &["send", &live.write(name, content)], 1);
    }
    assert!(refused(&live, REGISTRAR, &["send", &large], 1).contains("MESSAGE_TOO_LARGE"));
    assert_eq!(live.node.requests::<v1::SendMessageRequest>(), []);

    let notary = OFFICES[0];
    for (path, from, to, kind) in [
        (&inner, REGISTRAR, notary, "inner-tags"),
        (&outer, notary, REGISTRAR, "outer-tags"),
    ] {
        assert!(refused(&live, to, &["send", path], 1).contains("SENDER_NOT_INVOLVED"));
        run(&live, from, &["send", path]);
        let items = run(&live, to, &["list"]);
        let item = items.as_array().unwrap().last().unwrap();
        assert_eq!(item["kind"], kind);
        run(
            &live,
            to,
            &["get", item["id"].as_str().unwrap(), "--out", &got],
        );
        assert_eq!(fs::read(&got).unwrap(), fs::read(path).unwrap());
    }
    assert!(states(&live, ORGANISER).is_empty());
}

#[test]
fn a_lying_node_can_neither_forge_a_message_nor_spoil_a_draft() {
    let lottery = Lottery::open(Ledger::current());
    let (lottery_id, live) = (lottery.id, Live::of(lottery.ledger));
    let entry = grant(&live, now_ms() + HOUR_MS);
    let about = |entry: &v1::SignedEntry, action| about_draft(entry, action, "no");
    let mut altered = message(&live, OFFICES[2], about(&entry, DraftAction::Share));
    altered.message = message(&live, OFFICES[2], about(&entry, DraftAction::Refuse)).message;
    let mut other_body = grant(&live, now_ms() + HOUR_MS);
    other_body.body = canonical::encode(&mandate("xuxi", Role::Unspecified));
    let mut spoiled = entry.clone();
    drafts::sign(&live.ledger.chain.id, &mut spoiled, &key(SHOP)).unwrap();
    let tags = Content::Tags(v1::TagsMessage {
        lottery_id: lottery_id.to_bytes(),
        inner_tags: vec![1; 32].into(),
        ..Default::default()
    });
    plant(
        &live.node,
        vec![
            message(&live, SHOP, about(&spoiled, DraftAction::Share)),
            altered,
            message(&live, OFFICES[0], about(&other_body, DraftAction::Share)),
            message(&live, 99, about(&entry, DraftAction::Refuse)),
            message(&live, OFFICES[2], about(&entry, DraftAction::Withdraw)),
            message(&live, SHOP, tags),
        ],
    );
    let key = key_file(&live, OFFICES[1]);
    let listed = cairn(&live.args(&["inbox", "list", "--key", &key]))
        .assert()
        .success();
    assert_eq!(stderr_of(&listed).matches("is omitted").count(), 5);
    assert_eq!(states(&live, OFFICES[1]), ["awaits-you"]);
    let signed = run(
        &live,
        OFFICES[1],
        &["sign", &entry_id(&entry).to_string(), "--yes"],
    );
    assert_eq!(signed["state"], "certified");
}

#[test]
fn a_node_without_an_inbox_is_passed_over() {
    let live = Live::start();
    let old = Node::start(&live.ledger);
    old.hook(|_, _: v1::SendMessageRequest| {
        Err(error(Code::Unimplemented, "METHOD_UNKNOWN", "no"))
    });
    let (path, _) = file(&live, &grant(&live, now_ms() + HOUR_MS));
    let send = [
        "inbox",
        "send",
        &path,
        "--key",
        &key_file(&live, OFFICES[0]),
    ];
    assert!(fails(&old.args(&send), 1).contains("METHOD_UNKNOWN"));
    json(&old.args(&[&send[..], &["--node", &old.url, "--node", &live.node.url]].concat()));
    assert_eq!(states(&live, OFFICES[1]), ["awaits-you"]);

    // Exit code 3 would say that something does not exist.
    let wrong = Node::start(&live.ledger);
    wrong.hook(|_, _: v1::SendMessageRequest| Err(tonic::Status::not_found("no")));
    assert!(fails(&wrong.args(&send), 1).contains("WRONG_ANSWER"));
}

#[test]
fn a_draft_awaits_only_readers_whose_signature_is_needed() {
    let live = Live::start();
    let shared = about_draft(&grant(&live, now_ms() + HOUR_MS), DraftAction::Share, "");
    plant(&live.node, vec![message(&live, OFFICES[0], shared)]);
    assert_eq!(states(&live, OFFICES[1]), ["awaits-you"]);
    assert_eq!(states(&live, ORGANISER), ["awaits-others"]);
}
