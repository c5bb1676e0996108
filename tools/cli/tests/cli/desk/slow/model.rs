//! Four desks take random branches of a lottery, using only the forms on their pages. In every state that is not
//! final, one of them offers a step that leads on, or the lottery waits for a time.
//!
//! The model is the ledger in memory: whether a lottery is over is decided from its state, not by the desk's code.
//! Some lists leave out a person whom nobody has removed, and each choice is clicked again in a second tab.
//! The ledger's clock is ahead, and moves only when the test moves it, so a seed always takes the same path.
//!
//! Some walks lose the answer, the quorum or the desk's process at every submission. `counter` and `orders` play two
//! counters and overlapping orders with the same faults.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_client::system::now_ms;
use cairn_keys::{Purpose, Secret};
use cairn_ledger::apps::lottery::schedule::{Moment, Wait, waits_for};
use cairn_ledger::apps::lottery::{PLACE_NAMESPACE, beacon, place_key};
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::map;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage, PlaceStatus};
use prost::Message as _;

use crate::desk::faults::{Faults, first_faults};
use crate::desk::html::{Form, forms, text};
use crate::desk::review::said;
use crate::desk::{Desk, facts, folder_in};
use crate::fake::genesis::{BEACON, MEMBERS, OFFICES, REGISTRAR, chain, private_beacon, seed_key};
use crate::fake::{Ledger, Node};
use crate::scene::Scene;
use crate::scene::lottery::{Lottery, TAG_KEYS};

/// The length of all periods.
const PERIOD_MS: u64 = 4_000;
/// How far the ledger's clock is ahead at first, so that this machine's does not pass it during a walk.
const AHEAD_MS: u64 = 180_000;
/// How far it is ahead at most. A desk signs nothing if its own clock is five minutes behind.
const MAX_AHEAD_MS: u64 = 280_000;
/// How many branches a walk takes at most, before it only does what is due.
const BRANCHES: usize = 5;
/// A walk with more steps than this goes round in circles.
const MAX_STEPS: usize = 250;
/// The walks that always run. `CAIRN_TEST_SEED` names others, with commas.
const SEEDS: [u64; 6] = [2, 4, 7, 13, 14, 20];

/// Random numbers from a seed (SplitMix64).
pub struct Dice(pub u64);

impl Dice {
    pub fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % bound as u64).unwrap()
    }

    pub fn pick<T: Clone>(&mut self, among: &[T]) -> T {
        among[self.below(among.len())].clone()
    }
}

/// A housing draw with two flats, a waiting list of two, and three attempts.
fn housing(rules: &mut v1::LotteryOpen) {
    rules.seed_profile = v1::SeedProfile::Closed.into();
    rules.contributors.remove(2);
    (rules.tiers[0].quota, rules.tiers[0].waiting_list) = (2, 2);
    rules.units = ["1-101", "1-102"].map(str::to_owned).into();
    (rules.notice_ms, rules.objection_window_ms) = (PERIOD_MS, PERIOD_MS);
    (
        rules.order_of_choice,
        rules.first_number,
        rules.max_attempts,
    ) = (true, 1, 3);
}

const RULES: [fn(&mut v1::LotteryOpen); 4] = [
    housing,
    |rules| {
        housing(rules);
        (rules.with_dice, rules.representatives) = (true, 1);
    },
    |rules| {
        housing(rules);
        (rules.order_of_choice, rules.units, rules.max_attempts) = (false, Vec::new(), 1);
    },
    |rules| {
        housing(rules);
        rules.seed_profile = 0;
        rules.beacon = beacon::chain_hash(&private_beacon()).to_vec().into();
        (rules.contribution_window_ms, rules.beacon_margin_ms) = (2 * PERIOD_MS, 5 * PERIOD_MS);
    },
];

struct Walk {
    dice: Dice,
    id: Hash,
    node: Node,
    faults: Option<Faults>,
    /// By how much the node is to move the ledger's clock.
    jump_ms: Arc<AtomicU64>,
    /// The beacon's round, which the node is to record.
    round: Arc<Mutex<Option<v1::BeaconRound>>>,
    /// The form of the last choice, which a second tab still shows.
    old_tab: Option<Form>,
    /// Notary, registrar, institute, and another member.
    desks: Vec<(Desk, Scene)>,
    /// Who is on the registrar's list; each had the number of their place in `ever`, from 1.
    people: Vec<usize>,
    ever: usize,
    /// The steps so far.
    taken: Vec<String>,
}

impl Walk {
    fn start(seed: u64, first_fault: Option<usize>) -> Walk {
        let mut ledger = Ledger::of(chain("model", NEWEST_RULES, now_ms()));
        // At the time of a round: otherwise a seed's path would depend on where in the beacon's period it begins.
        let round = beacon::round_at(&private_beacon(), now_ms() + AHEAD_MS);
        ledger.block_at(beacon::round_time_ms(&private_beacon(), round), Vec::new());
        let lottery = Lottery::opened(ledger, RULES[usize::try_from(seed % 4).unwrap()]);
        let (node, jump_ms) = (Node::start(&lottery.ledger), Arc::new(AtomicU64::new(0)));
        let round = Arc::new(Mutex::new(None::<v1::BeaconRound>));
        let (jump, published) = (jump_ms.clone(), round.clone());
        node.hook(move |backend, request: v1::GetMapProofRequest| {
            let (ledger, by_ms) = (&mut backend.ledger, jump.swap(0, Ordering::SeqCst));
            if by_ms > 0 {
                // A period counts once a later block has the certificate of its first one.
                ledger.block(Vec::new());
                ledger.block_at(ledger.now + by_ms, Vec::new());
            }
            if let Some(round) = published.lock().unwrap().take() {
                ledger.submit(
                    EntryKind::BeaconRound,
                    &[REGISTRAR],
                    &round.lottery_id,
                    &round,
                );
            }
            backend.get_map_proof(request)
        });
        let author = |n: u8| (Purpose::Author, [n; 32]);
        let member = |at: usize| {
            vec![
                author(OFFICES[at]),
                (Purpose::Seed, *seed_key(MEMBERS[at]).to_bytes()),
            ]
        };
        let keys = [
            [member(0), vec![(Purpose::Tag, TAG_KEYS[1])]].concat(),
            vec![author(REGISTRAR), (Purpose::Tag, TAG_KEYS[0])],
            member(3),
            member(1),
        ];
        let desks = keys.map(|keys| {
            let scene = Scene::of(lottery.ledger.clone());
            let folder = folder_in("zh", &scene, &[]);
            // Without a relay, no desk waits for the round, which is minutes away by this machine's clock.
            std::fs::write(folder.join("desk.toml"), "language = \"zh\"\n").unwrap();
            for (purpose, secret) in keys {
                let path = folder.join(format!("keys/{purpose}.key"));
                cairn_keys::create(&path, purpose, &Secret::new(secret.into())).unwrap();
            }
            let start = if first_fault.is_some() {
                Desk::impatient
            } else {
                Desk::start
            };
            (start(&scene, &node.url), scene)
        });
        Walk {
            dice: Dice(seed),
            id: lottery.id,
            faults: first_fault
                .map(|first| Faults::at(&node, desks.iter().map(|(_, scene)| scene), first)),
            node,
            jump_ms,
            round,
            old_tab: None,
            desks: desks.into(),
            people: (1..=7).collect(),
            ever: 7,
            taken: vec![format!("seed {seed}")],
        }
    }

    fn lottery(&self) -> Lottery {
        Lottery {
            ledger: self.node.ledger(),
            id: self.id,
            entries: Vec::new(),
            people: Vec::new(),
        }
    }

    /// Whether nothing is left to do: every objection has a ruling, no prize is free while somebody waits, and every
    /// holder has a flat.
    fn is_over(&self) -> bool {
        let lottery = self.lottery();
        let state = lottery.state();
        if state.stage() != LotteryStage::Certified {
            return state.stage() == LotteryStage::Voided;
        }
        let place = |serial: &u64| {
            let key = map::map_key(
                PLACE_NAMESPACE,
                &place_key(&self.id, state.attempt, *serial),
            );
            let value = map::get(&lottery.ledger.state, &key).unwrap();
            v1::PlaceState::decode(value.unwrap_or_default()).unwrap()
        };
        let places: Vec<v1::PlaceState> = lottery.ranking().iter().take(4).map(place).collect();
        let reached = usize::try_from(state.results[0].promoted_through.max(2)).unwrap();
        let (holders, behind) = places.split_at(reached.min(places.len()));
        let is = |statuses: [PlaceStatus; 2]| {
            move |place: &&v1::PlaceState| statuses.contains(&place.status())
        };
        let is_free = holders
            .iter()
            .any(|it| is([PlaceStatus::Struck, PlaceStatus::Renounced])(&it));
        let waits = behind
            .iter()
            .any(|it| it.status() == PlaceStatus::Unspecified);
        let mut holders = holders
            .iter()
            .filter(is([PlaceStatus::Unspecified, PlaceStatus::Promoted]));
        let lacks_flat = state.listed_units > 0 && holders.any(|it| it.unit.is_empty());
        state.objections_open == 0 && !(is_free && waits) && !lacks_flat
    }

    /// Whether the close of contributions lacks its certificate. A real leader proposes the blocks for it unasked.
    fn awaits_close(&self) -> bool {
        let lottery = self.lottery();
        let (state, now_ms) = (lottery.state(), lottery.ledger.now);
        let moment = Moment {
            ledger_ms: now_ms,
            now_ms,
        };
        let wait = waits_for(&lottery.ledger.chain, &state, &moment).unwrap();
        matches!(wait, Wait::Close { .. })
    }

    /// Moves the ledger's clock. A fast walk with many jumps first waits for this machine's clock.
    fn move_clock(&self, by_ms: u64) {
        let earliest_ms = self.node.ledger().now + by_ms - MAX_AHEAD_MS;
        std::thread::sleep(Duration::from_millis(earliest_ms.saturating_sub(now_ms())));
        self.jump_ms.store(by_ms, Ordering::SeqCst);
    }

    /// Takes one step, perhaps a branch. Returns whether it was one; `None` if the lottery is over.
    fn step(&mut self, may_branch: bool) -> Option<bool> {
        let address = format!("/lottery/{}", self.id);
        let pages: Vec<String> = self
            .desks
            .iter()
            .map(|(desk, _)| desk.settled(&address))
            .collect();
        let (mut due, mut branches) = (Vec::new(), Vec::new());
        let contradicted = facts(&pages[1], "contradicted").join(", ");
        for (office, page) in pages.iter().enumerate() {
            let words = text(page);
            let context = format!("desk {office} after {:?}: {words}", self.taken);
            assert!(
                page.starts_with("HTTP/1.1 200")
                    && (self.faults.is_some() || !page.contains("data-failed")),
                "{context}"
            );
            let mut runs = words.split(|c: char| !c.is_ascii_hexdigit());
            assert!(runs.all(|run| run.len() < 16), "hex on {context}");
            assert_eq!(page.contains("data-final"), self.is_over(), "{context}");
            for mut form in forms(page) {
                if form.step() == "sign" {
                    assert!(
                        !said(page, "effect").is_empty() && !said(page, "undo").is_empty(),
                        "{context}"
                    );
                }
                match form.step() {
                    // The registrar insists on its list, and asks the notary.
                    "list" if !contradicted.is_empty() => {}
                    "correct" if !contradicted.is_empty() => {
                        form.fields
                            .push(("remove".to_owned(), contradicted.clone()));
                        due.push((office, form));
                    }
                    // Somebody who was removed would get a second number.
                    "confirm" => {}
                    // `list_handling` discards and compares lists.
                    "discard" | "compared" | "compare" | "" => {}
                    "sign" | "submit" => due.push((office, form)),
                    _ if form.is_task => due.push((office, form)),
                    "correct" | "object" | "void" | "remove" | "choice" | "promote" => {
                        branches.push((office, form))
                    }
                    _ => {}
                }
            }
        }
        // Most states have a way to a void, which would otherwise end most walks early.
        let is_rare = |form: &Form| form.step() == "void" || form.step() == "remove";
        let skips_rare = self.dice.below(3) > 0;
        branches.retain(|(_, form)| !(skips_rare && is_rare(form)));
        let is_quiet = !pages.iter().any(|page| page.contains("/remove\"")) || !skips_rare;
        if may_branch && is_quiet && !branches.is_empty() && self.dice.below(5) == 0 {
            let (office, form) = self.dice.pick(&branches);
            self.send(office, &form);
            return Some(true);
        }
        let is_over = self.is_over();
        let waits_for_time = pages[0].contains("data-until") || self.awaits_close();
        let lets_time_pass = may_branch && self.dice.below(6) == 0;
        if is_over {
            assert!(due.iter().all(|(_, form)| !form.is_task), "{due:?}");
            return None;
        } else if due.is_empty() || lets_time_pass {
            let texts: Vec<String> = pages.iter().map(|page| text(page)).collect();
            assert!(
                waits_for_time || !due.is_empty(),
                "a dead end after {:?}: {texts:#?}",
                self.taken
            );
            self.move_clock(2 * PERIOD_MS);
            self.taken.push("time".to_owned());
        } else {
            let (office, form) = self.dice.pick(&due);
            if form.is_task {
                let inbox = self.desks[office].0.get("/");
                assert!(
                    inbox.contains(&format!("href=\"{address}\"")),
                    "no task for {form:?}: {}",
                    text(&inbox)
                );
            }
            self.send(office, &form);
        }
        Some(false)
    }

    /// Fills in a form as a clerk would, and sends it. No form that a page offers may be refused.
    fn send(&mut self, office: usize, form: &Form) {
        let (mut fields, mut name) = (form.fields.clone(), form.step().to_owned());
        if form.step() == "draw" {
            return self.publish_round();
        }
        // The first objection that has a ruling after the results is upheld, which takes a hearing.
        let upholds = form.step() == "rule"
            && self.lottery().state().completed_at_ms > 0
            && !self.taken.iter().any(|step| step == "rule upheld");
        if upholds && form.buttons.len() == 1 {
            self.taken.push("time".to_owned());
            return self.move_clock(2 * PERIOD_MS);
        }
        if !form.buttons.is_empty() {
            let offered = if upholds {
                &form.buttons[..1]
            } else {
                &form.buttons
            };
            let button = self.dice.pick(offered);
            name = format!(
                "{name} {}",
                if button.0 == "unit" {
                    "unit"
                } else {
                    &button.1
                }
            );
            fields.push(button);
        }
        let (lottery, listed) = (self.lottery(), self.people.clone());
        let state = lottery.state();
        let taking_part: Vec<u64> = (1..=state.rows)
            .filter(|n| !state.removed.contains(&(n - 1)))
            .collect();
        let is_unseen = state.seen_rows == 0 && !state.seen;
        let mut set = |name: &str, value: String| fields.push((name.to_owned(), value));
        match form.step() {
            // The notary of this model does not compare the list before a lock.
            "sign" => set("uncompared", "yes".to_owned()),
            "digits" => {
                set("digits", "7".to_owned());
                set("callers", taking_part[0].to_string());
            }
            // Once a ranking could be computed, nobody can be removed.
            "correct" if !form.fields.is_empty() => name.push_str(" again"),
            "correct" if is_unseen => set("remove", self.dice.pick(&taking_part).to_string()),
            "correct" if state.stage() == LotteryStage::Open => match taking_part.last() {
                Some(last) if *last > state.seen_rows => set("remove", last.to_string()),
                _ => return,
            },
            "object" if state.stage() != LotteryStage::Certified && self.dice.below(4) == 0 => {
                name.push_str(" whole");
                set("whole", "on".to_owned());
            }
            "object" if state.seed.is_empty() => {
                set("numbers", self.dice.pick(&taking_part).to_string())
            }
            "object" => set(
                "numbers",
                (self.dice.pick(&lottery.ranking()[..3]) + 1).to_string(),
            ),
            "void" => set("reason", "现场停电".to_owned()),
            // One leaves for each who was removed, and one comes.
            "list" if state.rows > 0 => {
                self.ever += 1;
                let stays = |person: &usize| !state.removed.contains(&(*person as u64 - 1));
                self.people = listed
                    .into_iter()
                    .filter(stays)
                    .chain([self.ever])
                    .collect();
                if is_unseen && self.dice.below(2) == 0 {
                    self.people.remove(0);
                }
            }
            _ => {}
        }
        let lines = self
            .people
            .iter()
            .map(|person| format!("{}\n", 1_000 + person));
        let list: String = ["证件号\n".to_owned()].into_iter().chain(lines).collect();
        let document = format!("document {}", self.taken.len());
        let files = form.files.iter().map(|field| match field.as_str() {
            "list" => ("list", "名单.csv", list.as_bytes()),
            field => (field, "材料.pdf", document.as_bytes()),
        });
        let fields: Vec<(&str, &str)> = fields
            .iter()
            .map(|(name, value)| (&**name, &**value))
            .collect();
        self.faults.iter().for_each(Faults::arm);
        let (desk, scene) = &mut self.desks[office];
        let mut sent = desk.submit(&form.action, &fields, &files.collect::<Vec<_>>());
        if let Some(check) = sent.as_ref().ok().filter(|to| to.starts_with("/check/")) {
            sent = desk.confirm(check);
        }
        let is_unit = name == "choice unit";
        self.taken.push(name);
        if let Some(faults) = &self.faults {
            let lottery = format!("/lottery/{}", self.id);
            let page = form.action.strip_suffix("/sign").unwrap_or(&lottery);
            let fault = faults.end(&self.node, desk, scene, page);
            faults.settled();
            self.taken.extend(fault.map(|fault| format!("{fault:?}")));
            if fault.is_some()
                || sent
                    .as_ref()
                    .is_err_and(|page| page.contains("notice unknown"))
            {
                self.old_tab = None;
                return;
            }
        }
        let next =
            sent.unwrap_or_else(|page| panic!("{:?} was refused: {}", self.taken, text(&page)));
        desk.settled(&next);
        if let Some(draft) = form.action.strip_suffix("/sign") {
            desk.settled(draft);
        }
        self.old_tab = match form.step() {
            _ if is_unit => Some(form.clone()),
            "sign" => self.old_tab.take(),
            _ => None,
        };
        if let Some(old) = &self.old_tab {
            let mut click = old.values();
            click.extend(
                old.buttons
                    .iter()
                    .map(|(name, value)| (&name[..], &value[..]))
                    .rfind(|it| it.0 == "unit"),
            );
            let again = self.desks[0].0.submit(&old.action, &click, &[]);
            assert!(
                again.is_err(),
                "a second tab has drafted after {:?}",
                self.taken
            );
        }
    }

    /// Records the round that a desk offers to fetch. That desk would wait for this machine's clock.
    fn publish_round(&mut self) {
        let state = self.lottery().state();
        let signature = beacon::sign_round(&seed_key(BEACON), state.beacon_round);
        *self.round.lock().unwrap() = Some(v1::BeaconRound {
            lottery_id: self.id.to_bytes(),
            attempt: state.attempt,
            round: state.beacon_round,
            signature: signature.to_vec().into(),
        });
        self.taken.push("draw".to_owned());
    }
}

/// Walks to the end of a lottery, and returns the steps.
fn walk(seed: u64) -> Vec<String> {
    to_the_end(&mut Walk::start(seed, None), BRANCHES)
}

fn to_the_end(walk: &mut Walk, most_branches: usize) -> Vec<String> {
    let mut branches = 0;
    while let Some(was_branch) = walk.step(branches < most_branches) {
        branches += usize::from(was_branch);
        assert!(
            walk.taken.len() < MAX_STEPS,
            "no end after {:?}",
            walk.taken
        );
    }
    walk.taken.clone()
}

mod extended {
    use super::*;

    /// Guarded by `a_lottery_ends_and_records_nothing_twice_if_every_submission_meets_a_fault`.
    #[test]
    fn in_every_state_that_is_not_final_a_desk_offers_a_step_that_leads_on() {
        if let Ok(seed) = std::env::var("CAIRN_TEST_SEED") {
            for seed in seed.split(',') {
                println!("{}", walk(seed.parse().unwrap()).join(", "));
            }
            return;
        }
        let walks = SEEDS.map(|seed| std::thread::spawn(move || walk(seed)));
        let walks = walks.map(std::thread::JoinHandle::join);
        let walks = walks.map(Result::unwrap);
        let taken: BTreeSet<&str> = walks.iter().flatten().map(String::as_str).collect();
        let branches = [
            "correct",
            "correct again",
            "recheck",
            "draw",
            "object",
            "object whole",
            "rule upheld",
            "rule dismissed",
            "void",
            "promote",
            "remove",
            "choice unit",
            "choice 2",
            "choice 3",
        ];
        let missed: Vec<&str> = branches
            .into_iter()
            .filter(|it| !taken.contains(*it))
            .collect();
        assert!(missed.is_empty(), "no seed takes {missed:?}: {walks:?}");
    }
}

#[test]
fn a_lottery_ends_and_records_nothing_twice_if_every_submission_meets_a_fault() {
    let (seeds, branches): (&[u64], usize) = match first_faults().len() {
        1 => (&[2], 0),
        _ => (&[4, 13], 3),
    };
    let with_faults = move |seed: u64, first: usize| {
        let mut walk = Walk::start(seed, Some(first));
        let taken = to_the_end(&mut walk, branches);
        let (ledger, mut said) = (walk.node.ledger(), BTreeSet::new());
        for envelope in ledger.envelopes() {
            let envelope = v1::Envelope::decode(envelope).unwrap();
            // A list that a correction has not changed is locked again in the same words.
            let may_repeat = envelope.kind() == EntryKind::RosterFreeze;
            assert!(
                said.insert(envelope.body_hash) || may_repeat,
                "recorded twice after {taken:?}"
            );
        }
        for fault in crate::desk::faults::FAULTS {
            assert!(
                taken.contains(&format!("{fault:?}")),
                "no {fault:?} in {taken:?}"
            );
        }
        let inboxes = walk.desks.iter().map(|(desk, _)| desk.get("/"));
        let inboxes: String = inboxes.collect();
        let notes = BTreeSet::from_iter(facts(&inboxes, "sent"));
        assert_eq!(Vec::from_iter(notes), ["recorded"], "{taken:?}");
    };
    std::thread::scope(|scope| {
        for first in first_faults() {
            for seed in seeds {
                scope.spawn(move || with_faults(*seed, first));
            }
        }
    });
}
