//! Each tier's applicants, prizes and chance, for those who can still stop the lock.

use cairn_audit::lottery::state::Proven;
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_office::lottery::queries::chances::{self, Entrants};
use maud::{Markup, html};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::ui::messages::messages;
use crate::ui::widgets::{self, fact, notice, untrusted, untrusted_str};
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::Files;

/// The file with the [`Entrants`].
const ENTRANTS: &str = "entrants.json";

messages! {
    tier_heading() "组别" "Tier";
    applicants_heading() "申请数" "Applicants";
    prizes_heading() "名额" "Prizes";
    chance_heading() "中签率" "Chance";
    has_no_rounds() "不分轮：未中签的不参加其他组别" "There are no rounds: those who are not drawn take part in no other tier";
    chance_has_rounds() "中签率包括以后各轮。" "A chance includes the later rounds.";
    chance_ignores_tickets() "这里按每人一个号计算；号多的人中签率更高。" "These chances are for one ticket each. More tickets give a better one.";
    tier_is_worse_off(earlier, later) "“{earlier}”的中签率低于排在后面的“{later}”。" "\"{earlier}\" has a worse chance than the later tier \"{later}\".";
    rules_cannot_change() "如果前一组应当优先，请不要锁定名单。规则不能修改，须由主办方重新开设摇号：选择分轮，或调整名额。" "If the earlier tier should have priority, do not lock the list. Rules cannot be changed, so the organiser has to open another lottery, with rounds or with other numbers of prizes.";
}

/// The table, with its warning. Empty with one tier. A job counts the rows, because a million take a while.
pub async fn section(desk: &Desk, lottery: &Proven) -> Result<Markup, DeskError> {
    let (msg, rules, state) = (desk.messages(), lottery.rules()?, &lottery.state);
    if rules.tiers.len() < 2 || state.rows == 0 {
        return Ok(html! {});
    }
    let (files, key) = (
        Files::of(desk, &lottery.id)?,
        format!("lottery/{}/tiers", lottery.id),
    );
    let inputs = Basis::Roster.inputs(state);
    let current = || {
        files
            .read_json::<Entrants>(ENTRANTS)
            .filter(|_| files.is_current(ENTRANTS, &inputs))
    };
    if current().is_none() {
        let (connector, files, id) = (desk.connector()?, files.clone(), lottery.id);
        let title = Bilingual::new("正在统计各组别的中签率", "Counting the chance in each tier");
        let counted = desk.jobs.refresh(&key, title, async move |job| {
            let (entrants, state) =
                chances::entrants(&connector.connect().await?, &id, &*job).await?;
            files.write_json(ENTRANTS, &entrants)?;
            files.stamp(ENTRANTS, &Basis::Roster.inputs(&state))?;
            Ok(Bilingual::new("", ""))
        });
        counted.await;
    }
    let Some(Entrants {
        by_tier: applicants,
        tickets_differ,
    }) = current()
    else {
        return Ok(widgets::job(msg, "tiers", desk.jobs.get(&key).as_deref()));
    };
    let chances = chances::of(rules, &applicants);
    let (worse, name) = (chances::worse_off(&chances), |at: usize| {
        untrusted_str(&rules.tiers[at].name)
    });
    Ok(html! {
        @if !worse.is_empty() {
            (notice("care", &html! {
                @for (earlier, later) in worse {
                    p { strong { (fact("worse_off", earlier, &html! { (msg.tier_is_worse_off(name(earlier), name(later))) })) } }
                }
                p { (msg.rules_cannot_change()) }
            }))
        }
        div.wide tabindex="0" { table {
            thead { tr { th { (msg.tier_heading()) } th { (msg.applicants_heading()) } th { (msg.prizes_heading()) } th { (msg.chance_heading()) } } }
            tbody { @for ((tier, people), chance) in rules.tiers.iter().zip(&applicants).zip(&chances) { tr {
                td { (untrusted(&tier.name)) }
                td { (count(*people)) }
                td { (count(tier.quota.into())) }
                td { @if let Some(chance) = chance { @let shown = percent(*chance); (fact("chance", &shown, &html! { (shown) " %" })) } }
            } } }
        } }
        @if rules.tiers.iter().any(|it| it.then > 0) { p.hint { (msg.chance_has_rounds()) } }
        @if tickets_differ { p.hint { (msg.chance_ignores_tickets()) } }
    })
}

/// With enough digits that no chance looks like none, or like certainty.
fn percent(chance: f64) -> String {
    let is_extreme = |limit: f64| chance > 0.0 && chance < 1.0 && chance.min(1.0 - chance) < limit;
    let digits = if is_extreme(0.001) { 4 } else { 1 };
    format!("{:.digits$}", chance * 100.0)
}
