//! Says in plain words what a draft does, with names instead of hashes, and what follows from it.
//!
//! Everything is read from the signed content and from the proven state of the ledger. A draft has no
//! description of its own that could say something else.

use cairn_admin::approver;
use cairn_admin::members::{granter_review, old_keys};
use cairn_audit::lottery::state::{Proven, winners};
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{authors, drafts, evidence, terms};
use cairn_keys::Purpose;
use cairn_ledger::apps::lottery::journey::is_test_draw;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_ledger::hash::Hash;
use cairn_office::erasure;
use cairn_office::gate::gate_needs;
use cairn_proto::v1::{self, ChoiceResult, EntryKind, RulingDecision};
use maud::{Markup, html};

use super::{effects, orders, register};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::content::body_view::BodyView;
use crate::pages::content::fields::kind_label;
use crate::pages::content::{members, summary, visibility};
use crate::store::{documents, keys};
use crate::ui::messages::Messages;
use crate::ui::widgets::{time, untrusted, untrusted_str};
use crate::workflows::lottery_files::comparison::Comparison;
use crate::workflows::lottery_files::files::Files;
use crate::workflows::lottery_files::list::List;
use crate::workflows::lottery_files::own_rows::own_rows;

/// Number of rows that are named one by one.
const MAX_NAMED: usize = 1_000;

/// A draft in plain words.
#[derive(Debug, Default)]
pub struct Explanation {
    /// What it does, in a few words.
    pub title: String,
    /// The particulars.
    pub facts: Vec<(String, Markup)>,
    /// What follows once it is recorded.
    pub consequences: Vec<String>,
    /// Whether that can be undone, and how.
    pub undo: String,
    /// Who can read it.
    pub disclosure: String,
    /// The lottery that it is about.
    pub lottery: Option<Hash>,
    /// Why this office must not sign it.
    pub blocker: Option<String>,
    /// Whether the office has compared the list that it locks, and found differences.
    pub has_differences: bool,
    /// Whether the office should compare the list that it locks, and has not.
    pub lacks_comparison: bool,
    /// Whether it is about a test draw.
    pub is_test: bool,
}

impl Explanation {
    fn about(lottery: &Proven) -> Explanation {
        Explanation {
            lottery: Some(lottery.id),
            is_test: is_test_draw(&lottery.state),
            ..Explanation::default()
        }
    }
}

/// Explains a draft. `leaf` is its place in the log, if it is recorded.
pub async fn explain(
    desk: &Desk,
    msg: Messages,
    session: &Session,
    entry: &v1::SignedEntry,
    leaf: Option<u64>,
) -> Result<Explanation, DeskError> {
    let envelope = drafts::envelope(entry)?;
    let kind = envelope.kind();
    let explainer = Explainer { desk, session, msg };
    let mut explanation = match kind {
        EntryKind::LotteryOpen => {
            explainer
                .opening(&drafts::body_of(entry, kind)?, entry)
                .await
        }
        EntryKind::RosterFreeze => explainer.freeze(&drafts::body_of(entry, kind)?, leaf).await,
        EntryKind::RosterCorrection => explainer.correction(&drafts::body_of(entry, kind)?).await,
        EntryKind::Objection => explainer.objection(&drafts::body_of(entry, kind)?).await,
        EntryKind::LotteryCertify => explainer.certificate(&drafts::body_of(entry, kind)?).await,
        EntryKind::Ruling => explainer.ruling(&drafts::body_of(entry, kind)?).await,
        EntryKind::UnitChoices => explainer.choices(&drafts::body_of(entry, kind)?).await,
        EntryKind::LotteryVoid => explainer.void(&drafts::body_of(entry, kind)?).await,
        EntryKind::MembershipChange | EntryKind::MembershipPreparation => {
            explainer.members(entry, kind).await
        }
        EntryKind::StatusOrder => {
            let order: v1::StatusOrder = drafts::body_of(entry, kind)?;
            let mut explanation = explainer.other(entry, kind).await?;
            orders::complete(desk, msg, session, &order, &mut explanation).await?;
            Ok(explanation)
        }
        EntryKind::CodeIssue if drafts::body_of::<v1::CodeIssue>(entry, kind)?.renew => {
            Ok(Explanation {
                title: msg.renew_codes(),
                consequences: vec![msg.effect_of_renewal()],
                undo: msg.renewal_is_final(),
                ..explainer.other(entry, kind).await?
            })
        }
        EntryKind::NamedValue | EntryKind::Transaction => {
            register::explain(msg, session, entry, leaf.is_some()).await
        }
        _ => explainer.other(entry, kind).await,
    }?;
    if let Some(id) = approver::of_draft(entry) {
        let mut name = untrusted_str(&authors::name(session, &id).await?);
        if name.is_empty() {
            name = hex::encode(id);
        }
        let consequence = approver::consequence(&name);
        explanation
            .consequences
            .push(consequence.in_language(msg.0).to_owned());
        explanation.undo = msg.approver_is_final();
    }
    if let Some(body) = erasure::of_draft(entry) {
        let notes = match leaf {
            None => erasure::covered(session, &body).await?,
            Some(_) => erasure::stated(&body),
        };
        let notes = notes.iter().map(|note| note.in_language(msg.0).to_owned());
        explanation.consequences.extend(notes);
    }
    if leaf.is_none() {
        let notes = old_keys::of_draft(session, entry).await?;
        let notes = notes.iter().map(|note| note.in_language(msg.0).to_owned());
        explanation.consequences.extend(notes);
    }
    if explanation.consequences.is_empty() {
        explanation.consequences.push(effects::effect(msg, kind));
    }
    if leaf.is_none() {
        let review = granter_review::of_draft(session, entry).await?;
        let told = |note: &Bilingual| note.in_language(msg.0).to_owned();
        let consequences = &mut explanation.consequences;
        consequences.splice(0..0, review.warning.iter().map(told));
        consequences.extend(review.changes.iter().map(told));
    }
    let gates = gate_needs::on_ledger(session, entry)
        .await
        .filter(|_| leaf.is_none())
        .map(|needs| needs.text);
    let gates = gates.map(|needs| needs.in_language(msg.0).to_owned());
    explanation.consequences.extend(gates);
    if explanation.undo.is_empty() {
        explanation.undo = effects::undo(msg, kind);
    }
    if explanation.disclosure.is_empty() {
        explanation.disclosure = visibility::consequence(msg, kind, envelope.visibility());
    }
    Ok(explanation)
}

/// What explanations are made of.
struct Explainer<'a> {
    desk: &'a Desk,
    session: &'a Session,
    msg: Messages,
}

type Facts = Vec<(String, Markup)>;

impl Explainer<'_> {
    async fn opening(
        &self,
        rules: &v1::LotteryOpen,
        entry: &v1::SignedEntry,
    ) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let author = entry.signatures.iter();
        let author = author
            .clone()
            .find(|s| s.purpose() == v1::SignaturePurpose::Author);
        let organiser = match author {
            Some(signature) => self.signer(&signature.public_key).await?,
            None => String::new(),
        };
        let mut facts = vec![(msg.title(), html! { strong { (untrusted(&rules.title)) } })];
        facts.extend(summary::of(msg, self.session, rules, &organiser).await?);
        let mut consequences = vec![msg.lottery_opens()];
        if rules.order_of_choice {
            consequences.push(msg.winners_choose());
        }
        if rules.full_ranking {
            consequences.push(msg.ranking_is_public());
        }
        if rules.test_draw {
            consequences.insert(0, msg.test_gives_nothing());
        }
        Ok(Explanation {
            title: match rules.test_draw {
                true => msg.opens_test(untrusted_str(&rules.title)),
                false => msg.opens(untrusted_str(&rules.title)),
            },
            facts,
            consequences,
            blocker: self.lacks_tag_key(rules).await?,
            is_test: rules.test_draw,
            ..Explanation::default()
        })
    }

    /// Without the tag keys that the rules name, nobody could be registered.
    async fn lacks_tag_key(&self, rules: &v1::LotteryOpen) -> Result<Option<String>, DeskError> {
        let keys = self.desk.keys();
        let own = keys::authors(self.session, &keys).await?;
        let offices = [
            (&rules.notary, &rules.notary_tag_key_commitment),
            (&rules.registrar, &rules.registrar_tag_key_commitment),
        ];
        let lacks = offices.iter().any(|(office, tag)| {
            own.iter().any(|author| author.id == **office) && keys.with(Purpose::Tag, tag).is_none()
        });
        Ok(lacks.then(|| self.msg.rules_name_other_tag_key()))
    }

    async fn freeze(
        &self,
        freeze: &v1::RosterFreeze,
        leaf: Option<u64>,
    ) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&freeze.lottery_id).await?;
        // The count includes the rows that corrections removed before this lock.
        let corrections = lottery.state.corrections.iter();
        let earlier = corrections.filter(|it| leaf.is_none_or(|leaf| it.leaf_index < leaf));
        let removed = earlier.map(|it| u64::from(it.removed)).sum();
        let people = count(freeze.count.saturating_sub(removed));
        let rules = lottery.rules()?;
        let people = msg.counted(people, rules);
        facts.push((msg.on_the_list(), html! { strong { (people) } }));
        let own = keys::authors(self.session, &self.desk.keys()).await?;
        // A comparison is of the present list, which a correction may have changed since the lock.
        let is_present = leaf.is_none_or(|leaf| {
            lottery
                .state
                .corrections
                .iter()
                .all(|it| it.leaf_index < leaf)
        });
        let files = Files::of(self.desk, &lottery.id)?;
        let is_notary = own.iter().any(|author| author.id == rules.notary);
        let comparison =
            (is_present && is_notary).then(|| Comparison::read(&files, &lottery.state));
        let has_pending_list = leaf.is_none() && List::pending(&files).is_some();
        facts.extend(comparison.as_ref().map(|comparison| (msg.compare_rows(), html! {
            @match comparison {
                Comparison::Agrees => { "✓ " (msg.all_rows_agree()) }
                Comparison::Differs(differences) => { strong.red { "✕ " (msg.comparison_differs(count(*differences))) } }
                Comparison::NotYet => { strong { (msg.not_compared()) } " " a href={ "/lottery/" (lottery.id) } { (msg.compare_first()) } }
            }
        })));
        let (consequences, undo) = effects::of_lock(msg, rules);
        Ok(Explanation {
            title: msg.locks_list_of(people),
            blocker: has_pending_list.then(|| msg.pending_list_blocks_lock()),
            has_differences: matches!(comparison, Some(Comparison::Differs(_))),
            lacks_comparison: comparison == Some(Comparison::NotYet),
            facts,
            consequences,
            undo,
            ..Explanation::about(&lottery)
        })
    }

    async fn correction(
        &self,
        correction: &v1::RosterCorrection,
    ) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&correction.lottery_id).await?;
        let removed = match correction.removed.is_empty() {
            true => html! { (msg.nobody()) },
            false => self.rows(&lottery, &correction.removed),
        };
        facts.push((msg.removed(), removed));
        facts.push((
            msg.reasons(),
            self.document(&correction.document_hash).await?,
        ));
        Ok(Explanation {
            title: match correction.removed.len() {
                0 => msg.reopens_list(),
                removed => {
                    msg.removes_from_list(msg.counted(count(removed as u64), lottery.rules()?))
                }
            },
            facts,
            consequences: vec![msg.list_is_open_again(), msg.notice_begins_again()],
            ..Explanation::about(&lottery)
        })
    }

    async fn objection(&self, objection: &v1::Objection) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&objection.lottery_id).await?;
        let (who, about) = match &objection.serials[..] {
            [] => (msg.whole_draw(), html! { (msg.whole_draw()) }),
            serials => (
                format!(" {}", msg.number(numbers(&lottery, serials))),
                self.rows(&lottery, serials),
            ),
        };
        facts.push((msg.objection_about(), about));
        facts.push((
            msg.objection_document(),
            self.document(&objection.document_hash).await?,
        ));
        Ok(Explanation {
            title: msg.objects_to(who),
            facts,
            consequences: vec![msg.objection_needs_ruling()],
            ..Explanation::about(&lottery)
        })
    }

    async fn certificate(&self, body: &v1::LotteryCertify) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&body.lottery_id).await?;
        facts.push((msg.attempt_label(), html! { (body.attempt) }));
        facts.push((msg.deed(), self.document(&body.document_hash).await?));
        let winners = msg.counted(count(winners(&lottery.state)), lottery.rules()?);
        Ok(Explanation {
            title: msg.certifies(winners),
            facts,
            ..Explanation::about(&lottery)
        })
    }

    async fn ruling(&self, ruling: &v1::Ruling) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&ruling.lottery_id).await?;
        let objection = self.session.map_message::<v1::ObjectionState>(
            cairn_ledger::apps::lottery::OBJECTION_NAMESPACE,
            &ruling.objection,
        );
        let objection = objection.await?.unwrap_or_default();
        let about = match objection.serials.is_empty() {
            true => html! { (msg.whole_draw()) },
            false => self.rows(&lottery, &objection.serials),
        };
        facts.push((msg.objection_about(), about));
        facts.push((msg.reasons(), self.document(&ruling.document_hash).await?));
        let (title, consequence) = match (ruling.decision(), objection.serials.is_empty()) {
            (RulingDecision::Upheld, true) => (msg.upholds(), msg.draw_is_void()),
            (RulingDecision::Upheld, false) => (msg.upholds(), msg.prizes_are_struck()),
            _ => (msg.dismisses(), msg.prizes_stay()),
        };
        Ok(Explanation {
            title,
            facts,
            consequences: vec![consequence],
            ..Explanation::about(&lottery)
        })
    }

    async fn choices(&self, choices: &v1::UnitChoices) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&choices.lottery_id).await?;
        let made = &choices.choices[..choices.choices.len().min(MAX_NAMED)];
        let serials: Vec<u64> = made.iter().map(|choice| choice.serial).collect();
        let own = own_rows(self.desk, &lottery, &serials);
        let who = |choice: &v1::UnitChoice| {
            let number = msg.number(number_of(&lottery.state, choice.serial));
            match own.get(&choice.serial) {
                Some(row) => msg.with_name(number, untrusted_str(&row.person)),
                None => number,
            }
        };
        let is_renounced = |choice: &&v1::UnitChoice| choice.result() == ChoiceResult::Renounced;
        let renounces = choices.choices.iter().any(|choice| is_renounced(&choice));
        // Of a sheet, only what cannot be undone is said for each winner.
        let told = made
            .iter()
            .filter(|choice| made.len() == 1 || is_renounced(choice));
        let mut consequences = Vec::from_iter(told.map(|choice| match choice.result() {
            ChoiceResult::Chosen => msg.gets_unit(who(choice), untrusted_str(&choice.unit)),
            ChoiceResult::Renounced => msg.loses_place(who(choice)),
            _ => msg.is_passed_over(who(choice)),
        }));
        consequences.extend((made.len() > 1).then(|| msg.units_are_taken()));
        facts.push((
            msg.choices(),
            html! {
                ul {
                    @for choice in made {
                        li {
                            (who(choice)) (msg.colon())
                            @match choice.result() {
                                ChoiceResult::Chosen => { strong { (untrusted(&choice.unit)) } }
                                other => { (terms::choice(other).in_language(msg.0)) }
                            }
                        }
                    }
                }
            },
        ));
        facts.push((
            match renounces && made.len() == 1 {
                true => msg.signed_renunciation(),
                false => msg.minutes_of_choice(),
            },
            self.document(&choices.document_hash).await?,
        ));
        Ok(Explanation {
            title: match &choices.choices[..] {
                [one] => {
                    let number = msg.number(count(number_of(&lottery.state, one.serial)));
                    match one.result() {
                        ChoiceResult::Chosen => msg.records_unit(number, untrusted_str(&one.unit)),
                        other => msg
                            .records_choice_result(number, terms::choice(other).in_language(msg.0)),
                    }
                }
                all => msg.records_choices(count(all.len() as u64)),
            },
            facts,
            consequences,
            undo: match made {
                _ if renounces => msg.cannot_be_undone(),
                [one] if one.result() == ChoiceResult::Absent => msg.undone_by_late_choice(),
                _ => msg.undone_by_replacement(),
            },
            ..Explanation::about(&lottery)
        })
    }

    async fn void(&self, void: &v1::LotteryVoid) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let (lottery, mut facts) = self.lottery(&void.lottery_id).await?;
        facts.push((msg.reason(), untrusted(&void.reason)));
        if !void.evidence_hash.is_empty() {
            facts.push((msg.reasons(), self.document(&void.evidence_hash).await?));
        }
        let contributors = lottery.rules()?.contributors.iter();
        let dropped = contributors.filter(|named| void.absentees.contains(&named.seed_key));
        let dropped: Vec<&str> = dropped.map(|named| named.institution.as_str()).collect();
        if !dropped.is_empty() {
            facts.push((
                msg.dropped(),
                html! { strong { (untrusted(&dropped.join(&msg.comma()))) } },
            ));
        }
        let max_attempts = lottery.rules()?.max_attempts;
        let left = max_attempts.saturating_sub(void.attempt);
        Ok(Explanation {
            title: msg.voids(count(void.attempt.into())),
            facts,
            consequences: vec![
                msg.attempt_ends(),
                match left {
                    0 => msg.no_attempt_left(),
                    left => msg.attempts_left(count(left.into())),
                },
            ],
            ..Explanation::about(&lottery)
        })
    }

    async fn members(
        &self,
        entry: &v1::SignedEntry,
        kind: EntryKind,
    ) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        // Once it is recorded, the members before it are no longer in force.
        let Ok((facts, review)) = members::explain_change(msg, self.session, entry).await else {
            return self.other(entry, kind).await;
        };
        let changes: Vec<&str> = review
            .changes
            .iter()
            .map(|one| one.in_language(msg.0))
            .collect();
        let notes = review.warning.iter().chain(&review.risk);
        let calls = review.calls.iter();
        let warning = notes
            .chain(calls)
            .map(|one| one.in_language(msg.0).to_owned());
        let is_final = kind == EntryKind::MembershipChange;
        Ok(Explanation {
            title: msg.changes_members(changes.join(&msg.comma())),
            facts,
            consequences: warning
                .chain(is_final.then(|| msg.new_members_certify()))
                .collect(),
            ..Explanation::default()
        })
    }

    /// Kinds without an explanation of their own: all fields with their labels.
    async fn other(
        &self,
        entry: &v1::SignedEntry,
        kind: EntryKind,
    ) -> Result<Explanation, DeskError> {
        let msg = self.msg;
        let kind = kinds::of(kind).ok_or_else(|| {
            DeskError::message(
                "这个版本的程序不认识这种记录。请安装新版本。",
                "This version does not know this kind of entry. Install a newer one.",
            )
        })?;
        let schema = (kind.body)();
        let unreadable = || {
            DeskError::message(
                "草稿的内容读不出来。",
                "The draft's content cannot be read.",
            )
        };
        canonical::check_as(schema, &entry.body).map_err(|_| unreadable())?;
        let fields = cairn_json::write::message(schema, &entry.body);
        let Some(serde_json::Value::Object(fields)) = fields else {
            return Err(unreadable());
        };
        let view = BodyView::of(msg, &self.desk.folder, self.session, schema, &fields).await?;
        Ok(Explanation {
            title: kind_label(msg, kind),
            facts: view.rows(schema, &fields),
            consequences: vec![effects::effect(msg, kind.kind)],
            ..Explanation::default()
        })
    }

    /// The lottery, and the facts that name it.
    async fn lottery(&self, id: &[u8]) -> Result<(Proven, Facts), DeskError> {
        let id = Hash::from_slice(id).unwrap_or_default();
        let lottery = Proven::read(self.session, &id).await?;
        let title = &lottery.rules()?.title;
        let is_test = is_test_draw(&lottery.state);
        let name = html! {
            strong { (untrusted(title)) }
            @if is_test { " " strong.red { (self.msg.test_draw()) } }
        };
        let facts = vec![(self.msg.lottery(), name)];
        Ok((lottery, facts))
    }

    /// Rows by their numbers, each with the office's own line if it has the list.
    fn rows(&self, lottery: &Proven, serials: &[u64]) -> Markup {
        let own = own_rows(self.desk, lottery, &serials[..serials.len().min(MAX_NAMED)]);
        html! {
            @if own.len() < serials.len() { strong { (self.msg.number(numbers(lottery, serials))) } }
            ul { @for (serial, row) in &own {
                li { (self.msg.number(number_of(&lottery.state, *serial))) " · " (untrusted(&row.line)) }
            } }
        }
    }

    /// A document by its name, or by who recorded it.
    async fn document(&self, hash: &[u8]) -> Result<Markup, DeskError> {
        let msg = self.msg;
        let known = documents::name(&self.desk.folder, hash);
        let hash = Hash::from_slice(hash).unwrap_or_default();
        let (record, _) = evidence::find_undated(self.session, &hash).await?;
        let author = match &record {
            Some(record) => authors::name(self.session, &record.author).await?,
            None => String::new(),
        };
        Ok(html! {
            @match &known {
                Some(name) => { strong { (untrusted(name)) } " ✓ " (msg.same_document()) }
                None => { (msg.ask_for_document()) }
            }
            @if let Some(record) = record {
                br; small { (msg.recorded_by(untrusted_str(&author))) " " (time(record.timestamp_ms)) }
            }
        })
    }

    /// The name of the office that signs with this key.
    async fn signer(&self, key: &[u8]) -> Result<String, DeskError> {
        let signer = authors::of_key(self.session, key).await?;
        Ok(signer.map_or_else(|| self.msg.unknown_signer(), |signer| signer.author.name))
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
