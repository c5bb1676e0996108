//! The form with which an organiser writes the rules of a lottery.
//!
//! It becomes a rules file as `cairn lottery open` reads it, so that both are checked in the same way.

use std::sync::Arc;

use axum::extract::{RawQuery, State};
use axum::response::Response;
use cairn_admin::entries;
use cairn_audit::lottery::state::Proven;
use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::beacon::chain_hash;
use cairn_ledger::apps::lottery::rounds::{are_consecutive, most_rankings};
use cairn_ledger::apps::lottery::rules::{MAX_LOTTERY_ROWS, MAX_TIERS};
use cairn_ledger::edition::UNIT_LISTS;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::choices_file::Offer;
use cairn_office::lottery::hazards;
use cairn_office::lottery::open::{expect_intended, read_rules};
use cairn_office::lottery::queries::units;
use cairn_proto::v1::{self, EntryKind, Role};
use maud::{Markup, html};
use serde::{Serialize, Serializer};

use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::exchange;
use crate::pages::content::summary::identity_rules;
use crate::pages::review::{Proposal, confirmed, send_draft};
use crate::store::draft_store::StoredDraft;
use crate::store::folder;
use crate::store::keys::{self, Author};
use crate::store::offices::{Card, Office, cards, own_card};
use crate::ui::checks::CHOSEN;
use crate::ui::form::{Form, ListField, Sent};
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Need, Tab, field, notice, untrusted};

/// Rows of tiers that the form shows at first, and in all.
const TIERS: (usize, usize) = (2, MAX_TIERS);
/// Numbers of rows in a batch of results.
const ROWS_PER_BATCH: u32 = 1_000;
/// The most people if the form does not say it.
const MAX_PEOPLE: u32 = 1_000_000;
/// Least and most time from the close of contributions to the beacon's round, in milliseconds: half of it
/// is left to certify the close. That outlasts an election of a leader and a node's restart, and a hall waits for it.
const BEACON_MARGIN_MS: (u64, u64) = (4_000, 180_000);
/// An hour and a day in milliseconds.
const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;

/// What the form begins with, as its address says.
#[derive(Clone, Copy)]
enum Start<'a> {
    Test,
    Real,
    /// The rules of this lottery, for a real draw.
    Like(&'a str),
    /// The rules in this draft.
    Edit(&'a str),
}

impl<'a> Start<'a> {
    fn of(query: &'a str) -> Start<'a> {
        match query.split_once('=') {
            Some(("like", id)) => Start::Like(id),
            Some(("edit", id)) => Start::Edit(id),
            _ if query == "real" => Start::Real,
            _ => Start::Test,
        }
    }

    /// The rules, with their list of flats.
    async fn rules(self, desk: &Desk, session: &Session) -> Result<v1::LotteryOpen, DeskError> {
        Ok(match self {
            Start::Test | Start::Real => v1::LotteryOpen {
                test_draw: matches!(self, Start::Test),
                ..v1::LotteryOpen::default()
            },
            Start::Like(id) => {
                let lottery = Proven::read(session, &parse_id(id)?).await?;
                v1::LotteryOpen {
                    test_draw: false,
                    units: units::listed(session, &lottery).await?,
                    ..lottery.rules()?.clone()
                }
            }
            Start::Edit(id) => {
                let item = StoredDraft::read(&desk.folder, &parse_id(id)?)?;
                drafts::body_of(&item.entry, EntryKind::LotteryOpen)?
            }
        })
    }
}

/// The form.
pub async fn new_form(State(desk): State<Arc<Desk>>, RawQuery(query): RawQuery) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        let own_keys = desk.keys();
        let own = keys::authors(&session, &own_keys).await?;
        organiser(&own)?;
        exchange::refresh(&desk, &session).await;
        let query = query.unwrap_or_default();
        let start = Start::of(&query);
        let before = start.rules(&desk, &session).await?;
        let title = if before.test_draw {
            msg.new_test_draw()
        } else {
            msg.new_real_draw()
        };
        let mut cards = cards(&desk.folder);
        cards.extend(own_card(&own_keys, &own));
        let offices = Office::all(&session, &mut *desk.registered.lock().await, &cards).await?;
        let edition = session.checkpoint().await?.header().rules_version;
        let with_tags = offices.iter().filter(|office| office.tag.is_some());
        let body = html! {
            div.page {
                h1 { (title) }
                @if with_tags.count() < 2 {
                    (notice("care", &html! { p { strong { (msg.cards_are_missing()) } } p { a href="/" { (msg.inbox()) } } }))
                }
                (widgets::form("/lotteries/new", &html! {
                    input type="hidden" name="start" value=(query);
                    input type="hidden" name="kind" value=(if before.test_draw { "test" } else { "real" });
                    (fields(msg, &session, start, &before, &offices, edition))
                }))
            }
        };
        Ok(Reply::Page(title, body))
    };
    desk.show(Tab::Lotteries, reply).await
}

/// The office's key that can open a lottery. It may have others, for example as a member.
fn organiser(own: &[Author]) -> Result<&Author, DeskError> {
    let organiser = own.iter().find(|author| author.role == Role::Organiser);
    organiser.ok_or_else(|| {
        DeskError::message(
            Messages::CHINESE.only_organisers(),
            Messages::ENGLISH.only_organisers(),
        )
    })
}

fn fields(
    msg: Messages,
    session: &Session,
    start: Start<'_>,
    before: &v1::LotteryOpen,
    offices: &[Office],
    edition: u32,
) -> Markup {
    let number = |name: &str, value: Option<u32>| html! { input name=(name) type="number" min="0" value=[value]; };
    let office = |name: &str, chosen: &[u8], role: Role, with_tag: bool| {
        html! {
            select name=(name) required {
                @for office in offices.iter().filter(|office| !with_tag || office.tag.is_some()) {
                    @let is_chosen = match chosen.is_empty() { true => office.role == role, false => office.id == hex::encode(chosen) };
                    option value=(office.id) selected[is_chosen] { (widgets::office_label(msg, office)) }
                }
            }
        }
    };
    let (members, beacons) = (
        &session.chain.members.members,
        &session.chain.genesis.beacons,
    );
    let is_in = |member: &v1::Member| {
        let named = &before.contributors;
        named.is_empty() || named.iter().any(|one| one.seed_key == member.seed_key)
    };
    let takes_units = UNIT_LISTS.is_in(edition);
    let is_new_form = before.title.is_empty();
    // Short for a test draw; for the real one at least as long as usual.
    let period = |name: &str, label: String, hint: String, ms: u64, (test, real): (u64, u64)| {
        let usual = match start {
            Start::Test => test,
            Start::Real | Start::Like(_) => ms.max(real),
            Start::Edit(_) => ms,
        };
        html! {
            (field(&label, &hint, &widgets::period(msg, name, usual)))
            @if !is_new_form && usual != ms { (notice("care", &html! { p { (msg.period_was_raised(msg.duration(ms))) } })) }
        }
    };
    let tier = |at: usize| {
        let tier = before.tiers.get(at);
        html! {
            div.pair {
                (field(&msg.tier_name(at + 1), "", &html! {
                    input name="tier" value=(tier.map_or("", |tier| tier.name.as_str())) required[at == 0];
                }))
                (field(&msg.tier_prizes(at + 1), "", &html! {
                    input name="prizes" type="number" min="1" value=[tier.map(|tier| tier.quota)] required[at == 0];
                }))
            }
        }
    };
    let had_rounds = (before.tiers.len() > 1).then(|| are_consecutive(before));
    let shown = TIERS.0.max(before.tiers.len());
    // A test draw without a waiting list must not take it from the real one.
    let waiting = before.tiers.last().map(|tier| tier.waiting_list);
    let waiting = waiting.filter(|_| !has_usual_waiting_lists(before));
    let waiting = waiting.filter(|waiting| *waiting > 0 || matches!(start, Start::Edit(_)));
    let prizes = html! {
        (field(&msg.title(), "", &html! { input name="title" value=(before.title) required; }))
        fieldset {
            legend { (msg.tiers_and_prizes()) small { (msg.tiers_hint()) } }
            @for at in 0..shown { (tier(at)) }
            @if shown < TIERS.1 { details { summary { (msg.more_tiers()) } @for at in shown..TIERS.1 { (tier(at)) } } }
            (field(&msg.rounds_question(), &msg.rounds_hint(), &html! {
                select name="rounds" {
                    option value="" { (msg.choose()) }
                    option value="yes" selected[had_rounds == Some(true)] { (msg.rounds()) }
                    option value="no" selected[had_rounds == Some(false)] { (msg.no_rounds()) }
                }
            }))
            (field(&msg.waiting(), &msg.waiting_hint(), &number("waiting", waiting)))
        }
        fieldset {
            legend { (msg.step_choices()) }
            @if takes_units {
                (widgets::list(msg, ListField::Units, &msg.unit_list(), &msg.unit_list_hint(), Need::Optional))
            } @else { p.hint { (msg.units_need_upgrade()) } }
            @if !before.units.is_empty() {
                label.box { input type="checkbox" name="same-units" checked; " " (msg.same_units(count(before.units.len() as u64))) }
            }
            label.box { input type="checkbox" name="order" checked[before.order_of_choice && before.units.is_empty()]; " " (msg.order_of_choice()) }
        }
    };
    let periods = html! {
        (field(&msg.contact(), &msg.contact_hint(), &html! { input name="contact" value=(before.contact); }))
        (field(&msg.identities(), "", &html! {
            select name="identity" {
                @for (rule, label) in &identity_rules(msg) { option value=(rule) selected[before.identity_rule.starts_with(rule)] { (label) } }
            }
        }))
        (period("notice", msg.notice_period(), msg.notice_period_hint(), before.notice_ms, (0, 3 * DAY)))
        (field(&msg.digits_from_applicants(), &msg.digits_from_applicants_hint(), &number("callers", Some(before.representatives).filter(|it| *it > 0))))
        (period("contributions", msg.contribution_period(), msg.contribution_period_hint(), before.contribution_window_ms, (HOUR / 6, HOUR / 6)))
        (period("objections", msg.objection_period(), String::new(), before.objection_window_ms, (HOUR / 6, 3 * DAY)))
        (period("redemption", msg.redemption_period(), msg.redemption_hint(), before.redemption_window_ms, (0, 0)))
    };
    let parts = html! {
        (field(&msg.notary(), "", &office("notary", &before.notary, Role::Notary, true)))
        (field(&msg.registrar(), "", &office("registrar", &before.registrar, Role::Registrar, true)))
        (field(&msg.institute(), "", &office("institute", &before.institute, Role::Institute, false)))
        fieldset {
            legend { (msg.contributors()) }
            @for member in members {
                label.box { input type="checkbox" name="contributor" value=(hex::encode(&member.seed_key)) checked[is_in(member)]; " " (untrusted(&member.institution)) }
            }
        }
        (field(&msg.randomness(), &msg.randomness_hint(), &html! {
            select name="beacon" {
                @for beacon in beacons {
                    option value=(beacon.id) selected[before.beacon == chain_hash(beacon)[..]] {
                        @if beacon.private { (msg.private_beacon()) } @else { (msg.public_beacon()) }
                        @if beacons.iter().filter(|it| it.private == beacon.private).count() > 1 { " · " (untrusted(&beacon.id)) }
                    }
                }
                option value="" selected[!is_new_form && before.beacon.is_empty()] { (msg.no_beacon()) }
            }
        }))
    };
    let steps = [
        (msg.step_prizes(), prizes),
        (msg.step_periods(), periods),
        (msg.offices(), parts),
    ];
    widgets::in_steps(msg, &steps, &html! { button { (msg.draft_rules()) } })
}

/// Whether the waiting lists are those of an empty field, which follow the number of prizes when that is changed.
fn has_usual_waiting_lists(rules: &v1::LotteryOpen) -> bool {
    let all: u64 = rules.tiers.iter().map(|tier| u64::from(tier.quota)).sum();
    let rounds = rules.tiers.iter().any(|tier| tier.then > 0);
    let usual = |tier: &v1::Tier| if rounds { all } else { tier.quota.into() };
    let mut with_list = rules.tiers.iter().filter(|tier| tier.then == 0);
    rules.order_of_choice
        && !rules.test_draw
        && with_list.all(|tier| u64::from(tier.waiting_list) == usual(tier))
}

/// A rules file.
#[derive(Debug, Serialize)]
struct Rules {
    title: String,
    contact: String,
    identity_rule: String,
    rows_per_batch: u32,
    max_rows: u32,
    with_dice: bool,
    representatives: u32,
    contribution_window_ms: u64,
    beacon_margin_ms: u64,
    closed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    beacon: Option<String>,
    objection_window_ms: u64,
    redemption_window_ms: u64,
    full_ranking: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_attempts: Option<u32>,
    notice_ms: u64,
    order_of_choice: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    units: Vec<String>,
    test_draw: bool,
    notary: String,
    registrar: String,
    institute: String,
    registrar_tag_key_commitment: String,
    notary_tag_key_commitment: String,
    tier: Vec<Tier>,
    contributor: Vec<Contributor>,
}

#[derive(Debug, Serialize)]
struct Tier {
    name: String,
    quota: u32,
    waiting_list: u32,
    #[serde(serialize_with = "name_or_false")]
    then: Option<String>,
}

/// A rules file says `then = false` if no round follows.
fn name_or_false<S: Serializer>(then: &Option<String>, serializer: S) -> Result<S::Ok, S::Error> {
    match then {
        Some(name) => serializer.serialize_str(name),
        None => serializer.serialize_bool(false),
    }
}

#[derive(Debug, Serialize)]
struct Contributor {
    institution: String,
    seed_key: String,
}

impl Rules {
    /// What the form has no field for is as `before`.
    fn of(
        form: &Form,
        cards: &[Card],
        members: &[v1::Member],
        before: &v1::LotteryOpen,
    ) -> Result<Rules, DeskError> {
        let tag = |id: &str| {
            let card = cards.iter().find(|card| card.author == id);
            let tag = card.map(|card| card.tag_key_commitment.clone());
            let tag = tag.filter(|tag| !tag.is_empty());
            tag.ok_or_else(|| {
                DeskError::message(
                    "还缺少公证处或登记单位的名片。",
                    "The card of the notary or the registrar is missing.",
                )
            })
        };
        let callers = form.number("callers").unwrap_or(0);
        let contribution_window_ms = form.period("contributions")?;
        let beacon = Some(form.text("beacon").to_owned()).filter(|beacon| !beacon.is_empty());
        let chosen = form.all("contributor");
        let contributors = members.iter().filter(|member| {
            let key = hex::encode(&member.seed_key);
            chosen.contains(&key)
        });
        let identity = form.text("identity");
        let is_described = before.identity_rule.split(':').next() == Some(identity);
        let dice = before.with_dice && before.representatives == 0;
        let units = match form.list(ListField::Units) {
            Some(list) => Offer::read(&list.as_decided())?.units().to_vec(),
            None if form.is_set("same-units") => before.units.clone(),
            None => Vec::new(),
        };
        let order_of_choice = !units.is_empty() || form.is_set("order");
        let objection_window_ms = form.period("objections")?;
        if order_of_choice && objection_window_ms == 0 {
            return Err(DeskError::message(
                "按顺序选房时，异议期不能是 0：没有到场的人失去名额之前，要有时间提出异议。请回到第 2 步填写。",
                "If winners choose in order, the period for objections cannot be 0: whoever does not come is heard before they lose their prize. Enter it in step 2.",
            ));
        }
        let test_draw = form.text("kind") != "real";
        let tier = tiers(form, order_of_choice && !test_draw)?;
        Ok(Rules {
            title: form.text("title").to_owned(),
            contact: form.text("contact").to_owned(),
            identity_rule: match is_described {
                true => before.identity_rule.clone(),
                false => identity.to_owned(),
            },
            rows_per_batch: ROWS_PER_BATCH,
            max_rows: max_rows(&tier, order_of_choice),
            with_dice: callers > 0 || dice,
            representatives: callers,
            contribution_window_ms,
            beacon_margin_ms: match beacon {
                Some(_) => contribution_window_ms.clamp(BEACON_MARGIN_MS.0, BEACON_MARGIN_MS.1),
                None => 0,
            },
            closed: beacon.is_none(),
            beacon,
            objection_window_ms,
            redemption_window_ms: form.period("redemption")?,
            full_ranking: before.full_ranking,
            max_attempts: Some(before.max_attempts).filter(|max| *max > 0),
            notice_ms: form.period("notice")?,
            order_of_choice,
            units,
            test_draw,
            registrar_tag_key_commitment: tag(form.text("registrar"))?,
            notary_tag_key_commitment: tag(form.text("notary"))?,
            notary: form.text("notary").to_owned(),
            registrar: form.text("registrar").to_owned(),
            institute: form.text("institute").to_owned(),
            tier,
            contributor: contributors
                .map(|member| Contributor {
                    institution: member.institution.clone(),
                    seed_key: hex::encode(&member.seed_key),
                })
                .collect(),
        })
    }
}

/// The most people that the ledger's limit allows, because each can be in several rankings.
fn max_rows(tiers: &[Tier], order_of_choice: bool) -> u32 {
    let place = |name: &String| tiers.iter().position(|tier| tier.name == *name);
    let then = |tier: &Tier| tier.then.as_ref().and_then(place);
    let rules = v1::LotteryOpen {
        tiers: tiers
            .iter()
            .map(|tier| v1::Tier {
                then: then(tier).map_or(0, |place| place as u32 + 1),
                ..v1::Tier::default()
            })
            .collect(),
        order_of_choice,
        ..v1::LotteryOpen::default()
    };
    let rankings = u32::try_from(most_rankings(&rules)).unwrap_or(u32::MAX);
    MAX_PEOPLE.min(MAX_LOTTERY_ROWS / rankings.max(1))
}

/// The tiers. In rounds, whoever is not drawn takes part in the next one, and only the last one has a
/// waiting list. If the form leaves its length open and `needs_list`, there is one place on it for each prize.
fn tiers(form: &Form, needs_list: bool) -> Result<Vec<Tier>, DeskError> {
    let names = form.all("tier").iter().zip(form.all("prizes"));
    let named: Vec<_> = names.filter(|(name, _)| !name.is_empty()).collect();
    if named.len() > 1 && !form.is_set("rounds") {
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::choose_rounds);
        return Err(DeskError::message(zh, en));
    }
    let rounds = form.text("rounds") != "no";
    let tiers = named.iter().enumerate().map(|(at, (name, prizes))| {
        let then = named.get(at + 1).filter(|_| rounds);
        let quota = prizes.parse::<u32>().map_err(|_| {
            DeskError::message(
                format!("“{name}”还没有名额数。"),
                format!("Enter the number of prizes of \"{name}\"."),
            )
        });
        Ok(Tier {
            name: (*name).clone(),
            quota: quota?,
            waiting_list: 0,
            then: then.map(|(name, _)| (*name).clone()),
        })
    });
    let mut tiers = tiers.collect::<Result<Vec<Tier>, DeskError>>()?;
    let all = tiers
        .iter()
        .fold(0, |all, tier| tier.quota.saturating_add(all));
    for tier in tiers.iter_mut().filter(|tier| tier.then.is_none()) {
        let prizes = if rounds { all } else { tier.quota };
        tier.waiting_list = form
            .number("waiting")
            .unwrap_or(if needs_list { prizes } else { 0 });
    }
    Ok(tiers)
}

/// Drafts the opening after its review. Then the notary signs it.
pub async fn draft(State(desk): State<Arc<Desk>>, sent: Sent) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let session = desk.connect().await?;
        let own_keys = desk.keys();
        let own = keys::authors(&session, &own_keys).await?;
        let organiser = organiser(&own)?;
        let mut cards = cards(&desk.folder);
        cards.extend(own_card(&own_keys, &own));
        let before = Start::of(form.text("start")).rules(&desk, &session).await?;
        let rules = Rules::of(&form, &cards, &session.chain.members.members, &before)?;
        let draft = sign(&desk, &session, &form, &rules, organiser).await?;
        Ok(Reply::Redirect(format!("/draft/{draft}")))
    };
    desk.respond(Tab::Lotteries, reply).await
}

async fn sign(
    desk: &Desk,
    session: &Session,
    form: &Form,
    rules: &Rules,
    organiser: &Author,
) -> Result<Hash, DeskError> {
    let path = desk.folder.uploads().join("rules.toml");
    let text = toml::to_string(rules).map_err(|error| folder::file_error(&path, &error))?;
    folder::write(&path, text.as_bytes())?;
    let misfilled = |failure: Failure| {
        // Nobody knows this file.
        let failure = failure.map(|message| message.replace(&format!("{}: ", path.display()), ""));
        DeskError::misfilled(failure)
    };
    let rules = read_rules(session, &path, |units| Offer::read(&units.into()))
        .await
        .map_err(misfilled)?;
    let (kind, body) = (
        EntryKind::LotteryOpen,
        cairn_ledger::encoding::canonical::encode(&rules),
    );
    let edition = session.checkpoint().await?.header().rules_version;
    let hazards = hazards::find(&rules, edition);
    let mut proposal = Proposal::new(kind, body.clone(), organiser);
    proposal.choice = html! {
        @if !hazards.is_empty() {
            label.box { input type="checkbox" name=(CHOSEN) value="yes" required; " " (desk.messages().hazards_are_intended()) }
        }
    };
    let passphrases = confirmed(desk, session, form, proposal).await?;
    let accepted = hazards.iter().filter(|_| form.is_set(CHOSEN));
    let intended = Vec::from_iter(accepted.map(|hazard| hazard.intent));
    expect_intended(session, &rules, &intended).await?;
    let signer = organiser.key.signer(&passphrases)?;
    let entry = entries::propose(session, kind, body, &signer).await?;
    session.check(&entry).await.map_err(misfilled)?;
    let name = format!(
        "{}-{}.draft",
        desk.messages().rules(),
        folder::file_name(&rules.title)
    );
    send_draft(desk, session, form, entry, &name, &*signer).await
}
