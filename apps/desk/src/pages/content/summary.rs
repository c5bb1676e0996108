//! The rules of a lottery in words, for those who sign them and for the lottery's page.

use cairn_audit::lottery::beacon;
use cairn_client::authors;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::rounds::next_tier;
use cairn_proto::v1;
use maud::{Markup, html};

use crate::error::DeskError;
use crate::ui::messages::Messages;
use crate::ui::widgets::{untrusted, untrusted_str};

/// Prizes, offices and periods, each with its name.
pub async fn of(
    msg: Messages,
    session: &Session,
    rules: &v1::LotteryOpen,
    organiser: &str,
) -> Result<Vec<(String, Markup)>, DeskError> {
    let mut facts = Vec::new();
    for (at, tier) in (0..).zip(&rules.tiers) {
        let next = next_tier(rules, at).and_then(|next| rules.tiers.get(next as usize));
        facts.push((
            msg.tier(untrusted_str(&tier.name)),
            html! {
                (msg.prizes(count(tier.quota.into())))
                @if let Some(next) = next { (msg.full_stop()) (msg.then_takes_part(untrusted_str(&next.name))) }
                @else if tier.waiting_list > 0 { (msg.full_stop()) (msg.waiting_list(count(tier.waiting_list.into()))) }
                @else { (msg.full_stop()) (msg.no_waiting_list()) }
            },
        ));
    }
    if rules.tiers.len() > 1 && rules.tiers.iter().all(|it| it.then == 0) {
        facts.push((
            msg.tier_heading(),
            html! { strong { (msg.has_no_rounds()) } },
        ));
    }
    if !rules.units.is_empty() {
        facts.push((
            msg.unit_list(),
            html! {
                details {
                    summary { (msg.units_count(count(rules.units.len() as u64))) }
                    ul.choices { @for unit in &rules.units { li { (untrusted(unit)) } } }
                }
            },
        ));
    }
    facts.push((msg.organiser(), untrusted(organiser)));
    for (office, id) in [
        (msg.notary(), &rules.notary),
        (msg.registrar(), &rules.registrar),
        (msg.institute(), &rules.institute),
    ] {
        facts.push((office, untrusted(&authors::name(session, id).await?)));
    }
    let contributors = rules.contributors.iter();
    let contributors: Vec<&str> = contributors.map(|c| c.institution.as_str()).collect();
    facts.push((
        msg.contributors(),
        untrusted(&contributors.join(&msg.comma())),
    ));
    if !rules.contact.is_empty() {
        facts.push((msg.contact(), untrusted(&rules.contact)));
    }
    facts.push((
        msg.notice_period(),
        html! {
            @if rules.notice_ms > 0 { (msg.duration(rules.notice_ms)) } @else { (msg.none()) }
        },
    ));
    if rules.representatives > 0 {
        let called = msg.digits_called(count(rules.representatives.into()));
        facts.push((msg.digits(), html! { (called) }));
    } else if rules.with_dice {
        facts.push((msg.digits(), html! { (msg.dice_thrown()) }));
    }
    let period = msg.duration(rules.contribution_window_ms);
    facts.push((msg.contribution_period(), html! { (period) }));
    if rules.objection_window_ms > 0 {
        let period = msg.duration(rules.objection_window_ms);
        facts.push((msg.objections(), html! { (period) }));
    }
    if rules.redemption_window_ms > 0 {
        let period = msg.duration(rules.redemption_window_ms);
        facts.push((msg.redemption_period(), html! { (period) }));
        facts.push((msg.how_to_redeem(), html! { (msg.phone_or_paper()) }));
    } else if !rules.order_of_choice {
        facts.push((msg.how_to_redeem(), html! { (msg.no_counter()) }));
    }
    facts.push((
        msg.identities(),
        untrusted(&identity_rule(msg, &rules.identity_rule)),
    ));
    facts.push((msg.attempts(), html! { (count(rules.max_attempts.into())) }));
    let beacon = beacon::completing(&session.chain, rules)
        .map_err(|failure| failure.in_chinese("规则所写的随机数来源不在账本设立文件里。"))?;
    facts.push((msg.randomness(), html! {
        @match beacon {
            None => { (msg.no_beacon()) }
            Some(beacon) => {
                @if beacon.private { strong { (msg.private_beacon()) } } @else { (msg.public_beacon()) }
                details { summary { (msg.details()) } (untrusted(&beacon.id)) }
            }
        }
    }));
    Ok(facts)
}

/// What identifies people: the rule in words, and the description that can follow it.
pub fn identity_rule(msg: Messages, rule: &str) -> String {
    let (name, description) = rule.split_once(':').unwrap_or((rule, ""));
    let known = identity_rules(msg)
        .into_iter()
        .find(|(known, _)| *known == name);
    let label = known.map_or_else(|| name.to_owned(), |(_, label)| label);
    match description.trim() {
        "" => label,
        description => format!("{label} ({description})"),
    }
}

/// The names of all rules for identities, with what they mean.
pub fn identity_rules(msg: Messages) -> [(&'static str, String); 4] {
    [
        ("resident-id", msg.by_resident_id()),
        ("document", msg.by_document()),
        ("name", msg.by_name()),
        ("text", msg.by_text()),
    ]
}
