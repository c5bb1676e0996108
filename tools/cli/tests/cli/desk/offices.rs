//! A registrar's and a notary's desk with one open lottery, and their steps with its list.
//!
//! A person is a number, and has the [`identity`] of that number.

use std::fs;

use cairn_client::drafts::{body_of, envelope};
use cairn_ledger::apps::lottery::roster::TagKey;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage};

use super::html::{forms, text};
use super::inbox::Office;
use super::lotteries::MINUTES;
use crate::fake::Ledger;
use crate::fake::genesis::{OFFICES, REGISTRAR, public};
use crate::scene::live::Live;
use crate::scene::lottery::{Lottery, TAG_KEYS, identity};

/// The lottery's page after a step, or the page that refuses the step.
pub type Shown = Result<String, String>;

pub struct Offices {
    pub registrar: Office,
    pub notary: Office,
    pub live: Live,
    pub id: Hash,
    pub page: String,
}

/// A list with these people.
pub fn list(people: &[u8]) -> String {
    let lines = people
        .iter()
        .map(|person| format!("Person {person},{}\n", identity(*person)));
    format!("name,id\n{}", lines.collect::<Vec<_>>().concat())
}

/// Whether a page has the form of a step.
pub fn offers(page: &str, step: &str) -> bool {
    forms(page).iter().any(|form| form.step() == step)
}

impl Offices {
    /// With a roster that can be corrected for a day after its lock.
    pub fn start() -> Offices {
        Offices::with(|rules| {
            rules.seed_profile = v1::SeedProfile::Closed.into();
            rules.notice_ms = 86_400_000;
            rules.first_number = 1;
        })
    }

    pub fn with(rules: fn(&mut v1::LotteryOpen)) -> Offices {
        let lottery = Lottery::opened(Ledger::current(), rules);
        let live = Live::of(lottery.ledger);
        Offices {
            registrar: Office::of(&live, REGISTRAR, &["registrar-tag"]),
            notary: Office::of(&live, OFFICES[0], &["notary-tag"]),
            live,
            id: lottery.id,
            page: format!("/lottery/{}", lottery.id),
        }
    }

    /// Like [`Offices::start`], with these people registered.
    pub fn registered(people: &[u8]) -> Offices {
        let offices = Offices::start();
        offices.choose(people).unwrap();
        offices.register();
        offices
    }

    pub fn registrars_page(&self) -> String {
        self.registrar.desk.settled(&self.page)
    }

    pub fn notarys_page(&self) -> String {
        self.notary.desk.settled(&self.page)
    }

    /// The path of one of the lottery's files at the registrar's desk.
    pub fn path(&self, name: &str) -> String {
        self.registrar
            .scene
            .path(&format!("desk/lotteries/{}/{name}", self.id))
    }

    pub fn step(
        &self,
        office: &Office,
        name: &str,
        fields: &[(&str, &str)],
        files: &[(&str, &str, &str)],
    ) -> Shown {
        office.desk.settled(&self.page);
        office
            .desk
            .post(&format!("{}/{name}", self.page), fields, files)?;
        Ok(office.desk.settled(&self.page))
    }

    /// Sends a form on the lottery's page as it is.
    pub fn click(&self, office: &Office, step: &str) -> String {
        office.click(&self.page, step);
        office.desk.settled(&self.page)
    }

    /// The registrar chooses a file.
    pub fn upload(&self, content: &str) -> Shown {
        self.step(
            &self.registrar,
            "list",
            &[],
            &[("list", "list.csv", content)],
        )
    }

    /// The registrar chooses a list and its columns.
    pub fn choose(&self, people: &[u8]) -> Shown {
        let page = self.upload(&list(people))?;
        if !offers(&page, "columns") {
            return Ok(page);
        }
        self.step(&self.registrar, "columns", &[("identity", "id")], &[])
    }

    /// Takes the pending list to the notary, and then to the ledger.
    pub fn register(&self) {
        self.click(&self.registrar, "tags");
        self.step(&self.notary, "blind", &[], &[]).unwrap();
        let page = self.step(&self.registrar, "register", &[], &[]).unwrap();
        assert!(!page.contains("data-failed"), "{}", text(&page));
    }

    /// The registrar drafts the lock, and the notary receives it. Returns the draft's address.
    pub fn draft_lock(&self) -> Result<String, String> {
        self.step(&self.registrar, "freeze", &[], &[])?;
        Ok(draft_on(&self.notarys_page()))
    }

    /// The notary signs a draft, whatever the comparison says.
    pub fn sign(&self, draft: &str) -> Result<(), String> {
        sign(&self.notary, OFFICES[0], draft)
    }

    /// The registrar chooses a list, and the notary signs the lock before the withdrawal arrives.
    pub fn choose_while_notary_signs(&self, people: &[u8], draft: &str) {
        let node = &self.live.node;
        node.hook(|_, _: v1::SendMessageRequest| Ok(v1::SendMessageResponse::default()));
        self.choose(people).unwrap();
        self.sign(draft).unwrap();
        node.hook(|backend, request: v1::SendMessageRequest| backend.send_message(request));
    }

    /// Both offices sign a correction that removes these numbers.
    pub fn correct(&self, remove: &str) {
        self.step(&self.notary, "correct", &[("remove", remove)], &MINUTES)
            .unwrap();
        sign(
            &self.registrar,
            REGISTRAR,
            &draft_on(&self.registrars_page()),
        )
        .unwrap();
    }

    /// The notary compares the roster with a list.
    pub fn compare(&self, people: &[u8]) -> String {
        let receipts = fs::read_to_string(self.path("open-receipts.csv")).unwrap();
        let list = list(people);
        let files = [
            ("list", "list.csv", &list[..]),
            ("receipts", "receipts.csv", &receipts),
        ];
        self.step(&self.notary, "compared", &[], &files).unwrap();
        self.step(&self.notary, "compare", &[("identity", "id")], &[])
            .unwrap()
    }

    pub fn state(&self) -> v1::LotteryState {
        let lottery = Lottery {
            ledger: self.live.node.ledger(),
            id: self.id,
            entries: Vec::new(),
            people: Vec::new(),
        };
        lottery.state()
    }

    pub fn is_locked(&self) -> bool {
        self.state().stage() != LotteryStage::Open
    }

    /// The person in each row, also in removed rows. This reads the ledger's tags, and nothing from a desk.
    pub fn rows(&self) -> Vec<u8> {
        let [registrar, notary] = TAG_KEYS.map(|key| TagKey::new(&key, &self.id));
        let tag_of = |person: u8| notary.tag(&registrar.inner_tag(identity(person).as_bytes()));
        let ledger = self.live.node.ledger();
        let mut tags: Vec<u8> = Vec::new();
        for height in 1..=ledger.header().height {
            let block = records::read_block(&ledger.state, height, Bodies::All)
                .unwrap()
                .unwrap();
            for (entry, outcome) in block.proposal.unwrap().entries.iter().zip(&block.outcomes) {
                let kind = envelope(entry).unwrap().kind();
                if kind == EntryKind::RosterChunk && outcome.rejected == 0 {
                    tags.extend(body_of::<v1::RosterChunk>(entry, kind).unwrap().tags);
                }
            }
        }
        let person = |tag: &[u8]| (0..=u8::MAX).find(|person| tag_of(*person) == tag);
        tags.chunks(32).map(|tag| person(tag).unwrap()).collect()
    }
}

/// The address of the newest draft that a page asks to sign.
fn draft_on(page: &str) -> String {
    let form = forms(page).into_iter().rfind(|form| form.step() == "sign");
    let form = form.unwrap_or_else(|| panic!("nothing to sign: {}", text(page)));
    form.action.replace("/sign", "")
}

fn sign(office: &Office, author: u8, draft: &str) -> Result<(), String> {
    let key = hex::encode(public(author));
    let fields = [("key", &key[..]), ("uncompared", "yes"), ("despite", "yes")];
    office.desk.post(&format!("{draft}/sign"), &fields, &[])?;
    office.desk.settled(draft);
    Ok(())
}
