//! Opens a lottery: records its rules, which nobody can change afterwards.
//!
//! Whoever signs them reads their [`review`] first.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, new_draft};
use cairn_client::{drafts, file, single};
use cairn_ledger::canonical;
use cairn_ledger::code::DAY_MS;
use cairn_ledger::edition::UNIT_LISTS;
use cairn_ledger::entry::Signer;
use cairn_ledger::lottery::identity::IdentityRule;
use cairn_ledger::lottery::influence::{Influence, SeedSource, check_closed};
use cairn_ledger::lottery::others::OtherDraws;
use cairn_ledger::lottery::units::without_list;
use cairn_proto::v1::{self, EntryKind, Role, SignaturePurpose};

use super::step::Recorded;
use crate::lottery::files::choices_file::Offer;
use crate::lottery::files::rules_file;
use crate::lottery::likeness::likeness;
use crate::lottery::queries::list;
use crate::lottery::state::{Proven, found_draws, name_in};
use crate::lottery::told;
use crate::text::language::Both;

/// What the ledger says about an opening that is not recorded yet.
#[derive(Debug)]
#[non_exhaustive]
pub struct Review {
    /// The registered names of notary, registrar, institute and organiser. An author that is not
    /// registered has its key instead.
    pub offices: Vec<(Role, String)>,
    /// Who together could choose the result.
    pub influence: Influence,
    /// The organiser's real lotteries that were frozen and are not finished, or were voided after their result
    /// could be computed.
    pub others: OtherDraws,
    /// What everybody has to read before signing.
    pub warnings: Vec<Both>,
}

/// Reads rules from a TOML file, and checks them as nodes do, as far as that needs no other state than
/// the edition of the ledger's rules. A list of units that they name is read from their folder.
pub async fn read_rules(session: &Session, path: &Path) -> Result<v1::LotteryOpen, Failure> {
    read_rules_with(session, path, |units| Offer::read(units, None)).await
}

/// Like [`read_rules`]. `read_offer` reads the list of units, with what a person has decided about it.
pub async fn read_rules_with(
    session: &Session,
    path: &Path,
    read_offer: impl Fn(&Path) -> Result<Offer, Failure>,
) -> Result<v1::LotteryOpen, Failure> {
    let text = file::read_toml(path)?;
    let edition = session.checkpoint().await?.header().rules_version;
    let folder = path.parent().unwrap_or(Path::new(""));
    let mut unreadable = None;
    let mut read_units = |name: &str| match read_offer(&folder.join(name)) {
        Ok(offer) => Ok(offer.units().to_vec()),
        Err(failure) => Err(unreadable.insert(failure).to_string()),
    };
    let beacons = &session.chain.genesis.beacons;
    let rules = rules_file::parse_with(beacons, edition, &text, &mut read_units);
    // The list's own failure says what the person can decide about it.
    let failed = |error: rules_file::RulesError| {
        Failure::Failed(format!("{}: {error}", path.display())).about_field(error.field())
    };
    rules.map_err(|error| unreadable.unwrap_or_else(|| failed(error)))
}

/// Reviews an opening that the organiser has signed. Fails for a closed lottery whose result one
/// institution could choose, also if the ledger's edition of the rules still accepts it.
pub async fn review(session: &Session, entry: &v1::SignedEntry) -> Result<Review, Failure> {
    let rules: v1::LotteryOpen = drafts::body_of(entry, EntryKind::LotteryOpen)?;
    let mut signatures = entry.signatures.iter();
    let author = signatures.find(|signature| signature.purpose() == SignaturePurpose::Author);
    let organiser = author.map(|signature| signature.public_key.clone());
    let organiser = organiser.unwrap_or_default();
    let offices = [
        (Role::Notary, &rules.notary),
        (Role::Registrar, &rules.registrar),
        (Role::Institute, &rules.institute),
        (Role::Organiser, &organiser),
    ];
    let names = list::names(session, offices.map(|(_, key)| key.clone())).await?;
    let name = |key: &Bytes| name_in(&names, key).unwrap_or_else(|| hex::encode(key));
    let (organiser_name, registrar_name) = (name(&organiser), name(&rules.registrar));
    if let Err(error) = check_closed(&rules, &organiser_name, &registrar_name) {
        return Err(too_few_contributors(&rules, &registrar_name, &error));
    }
    let influence = Influence::of_rules(&session.chain, &rules, &|key| name_in(&names, key));
    let id = entry_id(entry);
    let running = list::running(session, &organiser_name, &id).await?;
    let others = found_draws(&id, None, &running);
    let edition = session.checkpoint().await?.header().rules_version;
    let mut warnings = Vec::new();
    if !rules.test_draw {
        if influence.source != SeedSource::PublicBeacon {
            warnings.push(told::future_influence(&influence));
        }
        warnings.extend(told::others(&others));
        warnings.extend(without_units(&rules, edition));
        warnings.extend(short_periods(&rules));
        warnings.extend(at_the_counter(&rules));
    }
    warnings.extend(alike_units(&rules.units));
    warnings.extend(too_few_units(&rules));
    Ok(Review {
        offices: offices.map(|(role, key)| (role, name(key))).into(),
        influence,
        others,
        warnings,
    })
}

fn too_few_contributors(
    rules: &v1::LotteryOpen,
    registrar: &str,
    error: &dyn std::fmt::Display,
) -> Failure {
    let contributors = rules.contributors.iter().map(|c| c.institution.as_str());
    let contributors: Vec<&str> = contributors.collect();
    let (zh, en) = (contributors.join("、"), contributors.join(", "));
    Both::of(
        format!(
            "封闭式摇号须有至少两家单位确认开摇，其中一家既不是主办方，也不是登记单位，否则结果可以被挑选。\
             现在确认开摇的是：{zh}；登记单位是：{registrar}。请增加一家单位，或改用公共随机数。"
        ),
        format!(
            "these rules would let too few institutions choose the result ({error}). The contributors \
             are: {en}; the registrar is: {registrar}. Add a contributor of another institution, or \
             use a public beacon"
        ),
    )
    .into_failure(Failure::Failed)
}

/// Warns of periods in which applicants can hardly learn that they have to act.
fn short_periods(rules: &v1::LotteryOpen) -> Option<Both> {
    let periods = [
        (rules.notice_ms, "公示期", "the notice period"),
        (
            rules.objection_window_ms,
            "异议期和申辩期",
            "the period for objections and hearings",
        ),
        (
            rules.redemption_window_ms,
            "领取期限",
            "the period for redemption",
        ),
    ];
    let short = periods
        .into_iter()
        .filter(|(ms, ..)| (1..DAY_MS).contains(ms));
    let short = short.map(|(ms, zh, en)| {
        let length = told::period(ms);
        Both::of(
            format!("{zh}只有 {}", length.zh),
            format!("{en} is only {}", length.en),
        )
    });
    let Both { zh, en } = told::joined(short, "；", "; ");
    (!en.is_empty()).then(|| {
        Both::of(
            format!("{zh}。不足一天，申请人很难及时得知并作出反应。请延长期限，或改为测试摇号。"),
            format!(
                "{en}. Applicants can hardly learn of a period of less than a day in time; make it longer, or \
                 hold a test draw"
            ),
        )
    })
}

/// Warns if winners would not learn where to go, or if a counter cannot tell whose paper receipt it sees.
fn at_the_counter(rules: &v1::LotteryOpen) -> Vec<Both> {
    let rule = IdentityRule::named(&rules.identity_rule);
    let has_documents = matches!(
        rule,
        Some(IdentityRule::ResidentId | IdentityRule::Document)
    );
    let no_place = rules.contact.is_empty().then(|| {
        Both::of(
            "规则中没有咨询方式：结果、凭证和短信都不会告诉中签者到哪里领取。请在咨询方式里写明领取地点。",
            "the rules have no contact, so no result, receipt or text message tells winners where to redeem their \
             prizes; name the counters in the contact",
        )
    });
    let no_documents = (!has_documents).then(|| {
        Both::of(
            "名单不按证件号码登记：没有智能手机的中签者凭纸质凭证领取时，柜台无法用证件号码核对是不是本人。",
            "people are not registered by the number of a document, so a counter cannot check by that number whether \
             a paper receipt belongs to the person who brings it",
        )
    });
    let all = no_place.into_iter().chain(no_documents);
    all.filter(|_| rules.redemption_window_ms > 0).collect()
}

/// Warns if winners choose, and the rules could say from what but do not.
fn without_units(rules: &v1::LotteryOpen, edition: u32) -> Option<Both> {
    (UNIT_LISTS.is_in(edition) && rules.order_of_choice && rules.units.is_empty()).then(|| {
        Both::of(
            "规则中没有房源清单：账本会接受不存在的房号，也会把同一套房源的两种写法当作两套。请在开设前加上房源清单。",
            "the rules have no list of units, so the ledger would accept a flat that does not exist, \
             or one flat under two names; add units_file to the rules",
        )
    })
}

/// Warns if the list has names that probably mean one flat. It names the first pair only.
fn alike_units(units: &[String]) -> Option<Both> {
    let mut seen: BTreeMap<String, &String> = BTreeMap::new();
    let mut pairs = Vec::new();
    for unit in units {
        if let Some(earlier) = seen.insert(likeness(unit), unit) {
            pairs.push((earlier, unit));
        }
    }
    let (one, other) = pairs.first()?;
    let count = pairs.len();
    Some(Both::of(
        format!(
            "房源清单上的“{one}”和“{other}”可能是同一套房源，账本却会把它们当作两套（这样的情况共 {count} 处）。请在开设前核对清单。"
        ),
        format!(
            "\"{one}\" and \"{other}\" in the list of units may be one flat, which the ledger would \
             give to two winners (such pairs: {count}); check the list before the lottery is opened"
        ),
    ))
}

/// Warns if the list has no unit for some winners.
fn too_few_units(rules: &v1::LotteryOpen) -> Option<Both> {
    let units = rules.units.len() as u64;
    let prizes: u64 = rules.tiers.iter().map(|tier| u64::from(tier.quota)).sum();
    (units > 0 && units < prizes).then(|| {
        Both::of(
            format!(
                "房源清单上只有 {units} 套房源，名额却有 {prizes} 个：排在后面的中签人可能无房可选。请在开设前核对清单和名额。"
            ),
            format!(
                "the list has fewer units ({units}) than there are prizes ({prizes}), so the last \
                 winners may find none; check the list and the quotas before the lottery is opened"
            ),
        )
    })
}

/// Opens a lottery where organiser and notary are one program, as in a rehearsal. With the same
/// rules within five minutes, this is the same lottery.
pub async fn open(
    session: &Session,
    rules: &v1::LotteryOpen,
    organiser: &dyn Signer,
    notary: &dyn Signer,
) -> Result<Recorded, Failure> {
    submit(session, sign(session, rules, organiser).await?, notary).await
}

/// Signs the opening as the organiser.
pub async fn sign(
    session: &Session,
    rules: &v1::LotteryOpen,
    organiser: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    let (kind, body) = (EntryKind::LotteryOpen, canonical::encode(rules));
    let draft = new_draft(&session.chain, kind, body);
    let entry = single::sign(session, draft, organiser, &[], 0).await?;
    Ok(entry.entry)
}

/// Signs an opening as the notary that its rules name, and submits it. Fails if its [`review`] does.
pub async fn submit(
    session: &Session,
    mut entry: v1::SignedEntry,
    notary: &dyn Signer,
) -> Result<Recorded, Failure> {
    let rules: v1::LotteryOpen = drafts::body_of(&entry, EntryKind::LotteryOpen)?;
    review(session, &entry).await?;
    let rules = without_list(&rules);
    drafts::sign(&session.chain.id, &mut entry, notary)?;
    let id = entry_id(&entry);
    let entry = single::of(session, entry).await?;
    let status = single::record(session, &entry).await?;
    let as_opened = |state: &v1::LotteryState| state.rules.as_ref() == Some(&rules);
    let lottery = Proven::wait_until(session, &id, "the opening", as_opened).await?;
    Ok(Recorded { lottery, status })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_of_less_than_a_day_is_a_warning_and_none_at_all_is_not() {
        let with = |notice_ms, objection_window_ms, redemption_window_ms| {
            let rules = v1::LotteryOpen {
                notice_ms,
                objection_window_ms,
                redemption_window_ms,
                ..Default::default()
            };
            short_periods(&rules).map(|warning| warning.en)
        };
        assert_eq!(with(0, DAY_MS, 0), None);
        let warning = with(DAY_MS - 1_000, 1, 3_600_000).unwrap_or_default();
        for part in [
            "period is only 86,399 seconds",
            "hearings is only 1 millisecond;",
            "is only 1 hour.",
        ] {
            assert!(warning.contains(part), "{warning}");
        }
    }

    #[test]
    fn a_list_with_fewer_units_than_prizes_is_a_warning() {
        let tier = v1::Tier {
            quota: 1,
            ..Default::default()
        };
        for (units, warns) in [(0, false), (1, true), (2, false), (3, false)] {
            let rules = v1::LotteryOpen {
                tiers: vec![tier.clone(), tier.clone()],
                units: (0..units).map(|n| format!("1-10{n}")).collect(),
                ..Default::default()
            };
            assert_eq!(too_few_units(&rules).is_some(), warns, "{units}");
        }
    }
}
