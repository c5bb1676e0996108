//! Says in plain words what a draft does, with names instead of hashes, and what follows from it.
//!
//! Everything is read from the signed content and from the proven state of the ledger. A draft has no
//! description of its own that could say something else.

use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{authors, drafts};
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::journey::is_test_draw;
use cairn_ledger::lottery::rounds::next_tier;
use cairn_ledger::lottery::rows::{number_of, taking_part};
use cairn_ledger::{canonical, kinds};
use cairn_office::lottery::state::Proven;
use cairn_office::{beacon, evidence};
use cairn_proto::schema;
use cairn_proto::v1::{self, ChoiceResult, EntryKind, RulingDecision};
use maud::{Markup, html};

use crate::desk::Desk;
use crate::error::Wrong;
use crate::pages::entry::body_view::Shown;
use crate::pages::entry::fields::{help, kind_label, label};
use crate::pages::lottery::files::Files;
use crate::pages::lottery::rules::identity_rule;
use crate::pages::members;
use crate::store::{documents, keys};
use crate::ui::messages::Words;
use crate::ui::widgets::{time, told, told_plain};

/// Number of rows that are named one by one.
const MAX_NAMED: usize = 1_000;

/// A draft in plain words.
#[derive(Debug)]
pub struct Explained {
    /// What it does, in a few words.
    pub title: String,
    /// The particulars.
    pub facts: Vec<(String, Markup)>,
    /// What follows once it is recorded.
    pub consequences: Vec<String>,
    /// The lottery that it is about.
    pub lottery: Option<Hash>,
    /// Why this office must not sign it.
    pub unfit: Option<String>,
}

/// Explains a draft.
pub async fn explain(
    desk: &Desk,
    w: Words,
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Explained, Wrong> {
    let kind = drafts::envelope(entry)?.kind();
    let of = Reader { desk, session, w };
    match kind {
        EntryKind::LotteryOpen => of.opening(&drafts::body_of(entry, kind)?, entry).await,
        EntryKind::RosterFreeze => of.freeze(&drafts::body_of(entry, kind)?).await,
        EntryKind::RosterCorrection => of.correction(&drafts::body_of(entry, kind)?).await,
        EntryKind::Ruling => of.ruling(&drafts::body_of(entry, kind)?).await,
        EntryKind::UnitChoices => of.choices(&drafts::body_of(entry, kind)?).await,
        EntryKind::LotteryVoid => of.void(&drafts::body_of(entry, kind)?).await,
        EntryKind::MembershipChange => of.members(entry).await,
        EntryKind::StatusOrder => {
            let order: v1::StatusOrder = drafts::body_of(entry, kind)?;
            let mut explained = of.other(entry, kind).await?;
            let status = schema::CODE_STATUS.value(order.status);
            let status = status.map_or("", |status| label(w, &status.label));
            explained.title = w.orders_status(count(order.count.into()), status);
            Ok(explained)
        }
        _ => of.other(entry, kind).await,
    }
}

/// What explanations are made of.
struct Reader<'a> {
    desk: &'a Desk,
    session: &'a Session,
    w: Words,
}

type Facts = Vec<(String, Markup)>;

impl Reader<'_> {
    async fn opening(
        &self,
        rules: &v1::LotteryOpen,
        entry: &v1::SignedEntry,
    ) -> Result<Explained, Wrong> {
        let w = self.w;
        let author = entry.signatures.iter();
        let author = author
            .clone()
            .find(|s| s.purpose() == v1::SignaturePurpose::Author);
        let organiser = match author {
            Some(signature) => self.signer(&signature.public_key).await?,
            None => String::new(),
        };
        let mut facts: Facts = vec![(w.title(), html! { strong { (told(&rules.title)) } })];
        for (at, tier) in (0..).zip(&rules.tiers) {
            let next = next_tier(rules, at).and_then(|next| rules.tiers.get(next as usize));
            facts.push((
                w.tier(told_plain(&tier.name)),
                html! {
                    (w.prizes(count(tier.quota.into())))
                    @if let Some(next) = next { (w.stop()) (w.then_takes_part(told_plain(&next.name))) }
                    @else if tier.waiting_list > 0 { (w.stop()) (w.waiting_list(count(tier.waiting_list.into()))) }
                },
            ));
        }
        facts.push((w.organiser(), told(&organiser)));
        for (office, id) in [
            (w.notary(), &rules.notary),
            (w.registrar(), &rules.registrar),
            (w.institute(), &rules.institute),
        ] {
            facts.push((office, told(&authors::name(self.session, id).await?)));
        }
        let contributors = rules.contributors.iter();
        let contributors: Vec<&str> = contributors.map(|c| c.institution.as_str()).collect();
        facts.push((w.contributors(), told(&contributors.join(&w.comma()))));
        if !rules.contact.is_empty() {
            facts.push((w.contact(), told(&rules.contact)));
        }
        facts.push((
            w.notice_period(),
            html! {
                @if rules.notice_ms > 0 { (w.duration(rules.notice_ms)) } @else { (w.none()) }
            },
        ));
        if rules.representatives > 0 {
            let called = w.digits_called(count(rules.representatives.into()));
            facts.push((w.digits(), html! { (called) }));
        } else if rules.with_dice {
            facts.push((w.digits(), html! { (w.dice_thrown()) }));
        }
        let period = w.duration(rules.contribution_window_ms);
        facts.push((w.contribution_period(), html! { (period) }));
        if rules.objection_window_ms > 0 {
            let period = w.duration(rules.objection_window_ms);
            facts.push((w.objections(), html! { (period) }));
        }
        if rules.redemption_window_ms > 0 {
            let period = w.duration(rules.redemption_window_ms);
            facts.push((w.redemption_period(), html! { (period) }));
        }
        facts.push((
            w.identities(),
            told(&identity_rule(w, &rules.identity_rule)),
        ));
        facts.push((w.attempts(), html! { (count(rules.max_attempts.into())) }));
        let beacon = beacon::completing(&self.session.chain, rules)?;
        facts.push((w.randomness(), html! {
            @match beacon {
                None => { (w.no_beacon()) }
                Some(beacon) if beacon.private => { strong { (w.private_beacon()) } " " (told(&beacon.id)) }
                Some(beacon) => { (w.public_beacon()) " " (told(&beacon.id)) }
            }
        }));
        let mut consequences = vec![w.rules_are_final()];
        if rules.order_of_choice {
            consequences.push(w.winners_choose());
        }
        if rules.full_ranking {
            consequences.push(w.ranking_is_public());
        }
        if rules.test_draw {
            consequences.insert(0, w.test_gives_nothing());
        }
        Ok(Explained {
            title: match rules.test_draw {
                true => w.opens_test(told_plain(&rules.title)),
                false => w.opens(told_plain(&rules.title)),
            },
            facts,
            consequences,
            lottery: None,
            unfit: self.lacks_tag_key(rules).await?,
        })
    }

    /// Without the tag keys that the rules name, nobody could be registered.
    async fn lacks_tag_key(&self, rules: &v1::LotteryOpen) -> Result<Option<String>, Wrong> {
        let keys = self.desk.keys();
        let own = keys::authors(self.session, &keys).await?;
        let offices = [
            (&rules.notary, &rules.notary_tag_key_commitment),
            (&rules.registrar, &rules.registrar_tag_key_commitment),
        ];
        let lacks = offices.iter().any(|(office, tag)| {
            own.iter().any(|author| author.id == **office) && keys.with(Purpose::Tag, tag).is_none()
        });
        Ok(lacks.then(|| self.w.rules_name_other_tag_key()))
    }

    async fn freeze(&self, freeze: &v1::RosterFreeze) -> Result<Explained, Wrong> {
        let w = self.w;
        let (lottery, mut facts) = self.lottery(&freeze.lottery_id).await?;
        // The ledger keeps the rows that corrections removed.
        let state = &lottery.state;
        let removed = state.rows.saturating_sub(taking_part(state));
        let people = count(freeze.count.saturating_sub(removed));
        facts.push((w.people(), html! { strong { (people) } }));
        let rules = lottery.rules()?;
        let own = keys::authors(self.session, &self.desk.keys()).await?;
        if own.iter().any(|author| author.id == rules.notary) {
            let files = Files::of(self.desk, &lottery.id)?;
            facts.push((w.compare_rows(), html! {
                @match files.is_compared(freeze.count) {
                    true => { "✓ " (w.all_rows_agree()) }
                    false => { strong { (w.not_compared()) } " " a href={ "/lottery/" (lottery.id) } { (w.compare_first()) } }
                }
            }));
        }
        let mut consequences = vec![w.list_is_locked()];
        match rules.notice_ms {
            0 => consequences.push(w.no_corrections()),
            period => consequences.push(w.list_is_public(w.duration(period))),
        }
        if rules.notice_ms == 0 && !rules.with_dice {
            let period = w.duration(rules.contribution_window_ms);
            consequences.push(w.contributions_begin(period));
        }
        Ok(Explained {
            title: w.locks_list(people),
            facts,
            consequences,
            lottery: Some(lottery.id),
            unfit: None,
        })
    }

    async fn correction(&self, correction: &v1::RosterCorrection) -> Result<Explained, Wrong> {
        let w = self.w;
        let (lottery, mut facts) = self.lottery(&correction.lottery_id).await?;
        let removed = match correction.removed.is_empty() {
            true => html! { (w.nobody()) },
            false => html! { strong { (numbers(&lottery, &correction.removed)) } },
        };
        facts.push((w.removed(), removed));
        facts.push((w.reasons(), self.document(&correction.document_hash).await?));
        Ok(Explained {
            title: match correction.removed.len() {
                0 => w.reopens_list(),
                removed => w.corrects_list(count(removed as u64)),
            },
            facts,
            consequences: vec![w.list_is_open_again(), w.notice_begins_again()],
            lottery: Some(lottery.id),
            unfit: None,
        })
    }

    async fn ruling(&self, ruling: &v1::Ruling) -> Result<Explained, Wrong> {
        let w = self.w;
        let (lottery, mut facts) = self.lottery(&ruling.lottery_id).await?;
        let objection = self.session.map_message::<v1::ObjectionState>(
            cairn_ledger::lottery::OBJECTION_NAMESPACE,
            &ruling.objection,
        );
        let objection = objection.await?.unwrap_or_default();
        let about = match objection.serials.is_empty() {
            true => html! { (w.whole_draw()) },
            false => html! { strong { (numbers(&lottery, &objection.serials)) } },
        };
        facts.push((w.objection_about(), about));
        facts.push((w.reasons(), self.document(&ruling.document_hash).await?));
        let (title, follows) = match (ruling.decision(), objection.serials.is_empty()) {
            (RulingDecision::Upheld, true) => (w.upholds(), w.draw_is_void()),
            (RulingDecision::Upheld, false) => (w.upholds(), w.prizes_are_struck()),
            _ => (w.dismisses(), w.prizes_stay()),
        };
        Ok(Explained {
            title,
            facts,
            consequences: vec![follows],
            lottery: Some(lottery.id),
            unfit: None,
        })
    }

    async fn choices(&self, choices: &v1::UnitChoices) -> Result<Explained, Wrong> {
        let w = self.w;
        let (lottery, mut facts) = self.lottery(&choices.lottery_id).await?;
        let made = choices.choices.iter().take(MAX_NAMED);
        facts.push((
            w.choices(),
            html! {
                ul.choices {
                    @for choice in made {
                        li {
                            (w.number(count(number_of(&lottery.state, choice.serial)))) ": "
                            @match choice.result() {
                                ChoiceResult::Absent => { (w.absent()) }
                                ChoiceResult::Renounced => { (w.renounced()) }
                                _ => { strong { (told(&choice.unit)) } }
                            }
                        }
                    }
                }
            },
        ));
        facts.push((
            w.minutes_of_choice(),
            self.document(&choices.document_hash).await?,
        ));
        Ok(Explained {
            title: w.records_choices(count(choices.choices.len() as u64)),
            facts,
            consequences: vec![w.units_are_taken()],
            lottery: Some(lottery.id),
            unfit: None,
        })
    }

    async fn void(&self, void: &v1::LotteryVoid) -> Result<Explained, Wrong> {
        let w = self.w;
        let (lottery, mut facts) = self.lottery(&void.lottery_id).await?;
        facts.push((w.reason(), told(&void.reason)));
        if !void.evidence_hash.is_empty() {
            facts.push((w.reasons(), self.document(&void.evidence_hash).await?));
        }
        let contributors = lottery.rules()?.contributors.iter();
        let dropped = contributors.filter(|named| void.absentees.contains(&named.seed_key));
        let dropped: Vec<&str> = dropped.map(|named| named.institution.as_str()).collect();
        if !dropped.is_empty() {
            facts.push((
                w.dropped(),
                html! { strong { (told(&dropped.join(&w.comma()))) } },
            ));
        }
        let most = lottery.rules()?.max_attempts;
        let left = most.saturating_sub(void.attempt);
        Ok(Explained {
            title: w.voids(count(void.attempt.into())),
            facts,
            consequences: vec![w.nobody_won(), w.attempts_left(count(left.into()))],
            lottery: Some(lottery.id),
            unfit: None,
        })
    }

    async fn members(&self, entry: &v1::SignedEntry) -> Result<Explained, Wrong> {
        let w = self.w;
        // Once it is recorded, the members before it are no longer in force.
        let Ok((facts, changes)) = members::explained(w, self.session, entry).await else {
            return self.other(entry, EntryKind::MembershipChange).await;
        };
        Ok(Explained {
            title: w.changes_members(changes.join(&w.comma())),
            facts,
            consequences: vec![w.new_members_certify()],
            lottery: None,
            unfit: None,
        })
    }

    /// Kinds without an explanation of their own: all fields with their labels.
    async fn other(&self, entry: &v1::SignedEntry, kind: EntryKind) -> Result<Explained, Wrong> {
        let w = self.w;
        let kind = kinds::of(kind).ok_or_else(|| {
            Wrong::told(
                "这个版本的程序不认识这种记录。请安装新版本。",
                "This version does not know this kind of entry. Install a newer one.",
            )
        })?;
        let schema = (kind.body)();
        let unreadable = || {
            Wrong::told(
                "草稿的内容读不出来。",
                "The draft's content cannot be read.",
            )
        };
        canonical::check_as(schema, &entry.body).map_err(|_| unreadable())?;
        let fields = cairn_json::write::message(schema, &entry.body);
        let Some(serde_json::Value::Object(fields)) = fields else {
            return Err(unreadable());
        };
        let shown = Shown::of(w, &self.desk.folder, self.session, schema, &fields).await?;
        Ok(Explained {
            title: kind_label(w, kind),
            facts: shown.rows(schema, &fields),
            consequences: vec![help(w, &schema.label, schema.doc)],
            lottery: None,
            unfit: None,
        })
    }

    /// The lottery, and the facts that name it.
    async fn lottery(&self, id: &[u8]) -> Result<(Proven, Facts), Wrong> {
        let id = Hash::from_slice(id).unwrap_or_default();
        let lottery = Proven::read(self.session, &id).await?;
        let title = &lottery.rules()?.title;
        let is_test = is_test_draw(&lottery.state);
        let name = html! {
            strong { (told(title)) }
            @if is_test { " " strong.red { (self.w.test_draw()) } }
        };
        let facts = vec![(self.w.lottery(), name)];
        Ok((lottery, facts))
    }

    /// A document by its name, or by who recorded it.
    async fn document(&self, hash: &[u8]) -> Result<Markup, Wrong> {
        let w = self.w;
        let known = documents::name(&self.desk.folder, hash);
        let hash = Hash::from_slice(hash).unwrap_or_default();
        let record = evidence::find(self.session, &hash).await?.record;
        let author = match &record {
            Some(record) => authors::name(self.session, &record.state.author).await?,
            None => String::new(),
        };
        Ok(html! {
            @match &known {
                Some(name) => { strong { (told(name)) } " ✓ " (w.same_document()) }
                None => { (w.ask_for_document()) }
            }
            @if let Some(record) = record {
                br; small { (w.recorded_by(told_plain(&author))) " " (time(record.state.timestamp_ms)) }
            }
        })
    }

    /// The name of the office that signs with this key.
    async fn signer(&self, key: &[u8]) -> Result<String, Wrong> {
        let signer = authors::of_key(self.session, key).await?;
        Ok(signer.map_or_else(|| self.w.unknown_signer(), |signer| signer.author.name))
    }
}

/// Numbers as people know them.
fn numbers(lottery: &Proven, serials: &[u64]) -> String {
    let named = serials.iter().take(MAX_NAMED);
    let mut named: Vec<String> = named
        .map(|serial| number_of(&lottery.state, *serial).to_string())
        .collect();
    if serials.len() > MAX_NAMED {
        named.push("…".to_owned());
    }
    named.join(", ")
}
