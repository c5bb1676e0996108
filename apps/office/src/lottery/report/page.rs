//! The report's main part: the order of its sections, rules, tiers and cosigners.

use cairn_audit::lottery::history::History;
use cairn_audit::lottery::record::Record;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_ledger::apps::lottery::beacon::round_time_ms;
use cairn_ledger::apps::lottery::recorded::Act;
use cairn_ledger::apps::lottery::rounds;
use cairn_ledger::chain::Chain;
use cairn_proto::v1::{self, LotteryStage};

use super::form::{Form, Part};
use super::html::{Cell, Html};
use super::subject::{Subject, fact, hash, number, place};
use super::summary::{self, chinese};
use super::{attempt, caveats, choices, cover, notes, roster, statement, words};

/// Writes the report on a lottery that was recomputed. `node` is the URL of the page for browsers.
pub(crate) fn of(
    form: Form,
    chain: &Chain,
    record: &Record,
    history: &History<'_>,
    node: Option<&str>,
) -> Result<String, Failure> {
    let subject = Subject::of(form, chain, record, history)?;
    let mut page = begin(&subject, "摇号事实报告");
    cover::page(&mut page, &subject, link(&subject, node).as_deref());
    notes::section(&mut page, &subject);
    choices::section(&mut page, &subject);
    grounds(&mut page, chain, &subject);
    cover::winners(&mut page, &subject);
    cosigners(&mut page, &subject);
    caveats::section(&mut page, &subject);
    Ok(page.finish())
}

/// Writes a part of a form that has parts.
pub(crate) fn part(
    form: Form,
    part: Part,
    chain: &Chain,
    record: &Record,
    history: &History<'_>,
    node: Option<&str>,
) -> Result<String, Failure> {
    let subject = &Subject::of(form, chain, record, history)?;
    match part {
        Part::Appendix => Ok(appendix(chain, subject)),
        Part::Statement => {
            let mut page = begin(subject, "现场公证词");
            statement::page(&mut page, subject)?;
            Ok(page.finish())
        }
        Part::Main => {
            let mut page = begin(subject, "摇号事实报告");
            cover::page(&mut page, subject, link(subject, node).as_deref());
            notes::section(&mut page, subject);
            summary::objections_section(&mut page, subject);
            choices::section(&mut page, subject);
            summary::promotions(&mut page, subject);
            cover::winners(&mut page, subject);
            summary::waiting_lists(&mut page, chain, subject)?;
            caveats::unproven(&mut page, subject);
            // The seal then covers the appendix, too.
            let appendix = cairn_ledger::hash::plain(appendix(chain, subject).as_bytes());
            page.section(chinese("附录（另册）")).facts(&[
                (chinese("附录文件的指纹"), Cell::Hash(appendix.to_string())),
                (chinese("报告格式"), number(subject.form_number)),
            ]);
            Ok(page.finish())
        }
    }
}

fn appendix(chain: &Chain, subject: &Subject<'_>) -> String {
    let mut page = begin(subject, "摇号事实报告附录");
    page.markup("<p class=\"title\"><bdi>");
    page.text(&subject.rules.title).markup("</bdi></p>\n");
    grounds(&mut page, chain, subject);
    choices::recorded(&mut page, subject);
    cosigners(&mut page, subject);
    caveats::section(&mut page, subject);
    page.finish()
}

/// Begins a page with this name, which is marked if it is that of a test draw.
fn begin(subject: &Subject<'_>, name: &str) -> Html {
    let (form, rules) = (subject.form, subject.rules);
    let id = subject.record.lottery.id;
    let foot = subject.has_full_layout().then_some(id);
    let mark = rules
        .test_draw
        .then(|| Bilingual::new("测试摇号，结果无效", "Test draw: the result has no effect"));
    let test = match (rules.test_draw, form) {
        (false, _) => "",
        (true, Form::Third) => "测试",
        (true, _) => "测试摇号 Test draw: ",
    };
    let name = form.chinese(&format!("{test}{name}"));
    Html::new(form, &format!("{name} {}", rules.title), mark, foot)
}

/// The address at which anybody can check the lottery with a browser.
fn link(subject: &Subject<'_>, node: Option<&str>) -> Option<String> {
    let id = subject.record.lottery.id;
    node.map(|node| format!("{}/#/lottery/{id}", node.trim_end_matches('/')))
}

/// The sections with the entries and hashes on which the first pages rest.
fn grounds(page: &mut Html, chain: &Chain, subject: &Subject<'_>) {
    head(page, chain, subject);
    rules(page, subject);
    tiers(page, subject);
    units(page, subject);
    roster::section(page, subject);
    for attempt in &subject.history.attempts {
        attempt::section(page, subject, attempt);
    }
}

fn head(page: &mut Html, chain: &Chain, subject: &Subject<'_>) {
    let lottery = &subject.record.lottery;
    page.section(Bilingual::new(
        "附录：事实依据",
        "Appendix: the facts behind it",
    ));
    let header = lottery.checkpoint.header();
    page.facts(&[
        fact("摇号 ID", "Lottery", Cell::Hash(lottery.id.to_string())),
        fact("账本", "Ledger", Cell::Text(chain.genesis.name.clone())),
        fact("账本编号", "Chain id", Cell::Hash(chain.id.to_string())),
        fact(
            "状态",
            "Stage",
            Cell::Bilingual(subject.form.stage(lottery.state.stage())),
        ),
        fact("截至区块", "As of block", number(header.height)),
        fact(
            "该区块的账本时间",
            "Ledger time of that block",
            Cell::Time(header.timestamp_ms),
        ),
        fact(
            "至迟此时已存在（认证方时钟）",
            "It existed by, by the cosigners' clocks",
            Cell::Time(lottery.checkpoint.certified_by_ms()),
        ),
        fact(
            "至此仍为最新",
            "Latest as of",
            Cell::Time(lottery.checkpoint.latest_as_of_ms()),
        ),
    ]);
    if subject.form != Form::First {
        let form = number(subject.form_number);
        page.facts(&[fact("报告格式", "Form of this report", form)]);
    }
    page.markup("<div class=\"box\">");
    let drawn = match subject.history.is_drawn() {
        true if subject.rules.representatives > 0 => Bilingual::new(
            "本报告的每一个数字均取自经认证的账本状态或经证明已记入账本的记录。生成本报告时，名单及其更正、\
             申请人所报数字、种子、签号、排名、分界、各批结果、递补及选择均已重新计算，结果与账本一致。",
            "Every figure here is from a certified state of the ledger or from an entry that is proven \
             to be recorded. When this report was made, roster, corrections, digits, seed, tickets, \
             ranking, cut-offs, batches, promotions and choices were computed again and are what the \
             ledger says.",
        ),
        true => Bilingual::new(
            "本报告的每一个数字均取自经认证的账本状态或经证明已记入账本的记录。生成本报告时，名单、骰子、\
             种子、签号、排名、分界、各批结果及递补均已重新计算，结果与账本一致。",
            "Every figure here is from a certified state of the ledger or from an entry that is proven \
             to be recorded. When this report was made, roster, dice, seed, tickets, ranking, \
             cut-offs, batches and promotions were computed again and are what the ledger says.",
        ),
        false => Bilingual::new(
            "本报告的每一个数字均取自经认证的账本状态或经证明已记入账本的记录。摇号尚未进行。",
            "Every figure here is from a certified state of the ledger or from an entry that is proven \
             to be recorded. Nothing was drawn yet.",
        ),
    };
    page.paragraph(drawn);
    if notes::may_lack_choices(subject) {
        page.paragraph(Bilingual::new(
            "就选房而言，这只说明公开记录中的各项符合规则；账本上可能还有其他各项。",
            "For choices, this means only that those in the record obey the rules. The ledger may have \
             others.",
        ));
    }
    page.markup("</div>\n");
    if lottery.state.stage() == LotteryStage::Voided {
        page.markup("<div class=\"box bad\">")
            .paragraph(Bilingual::new(
                "最后一次摇号已作废，不再有下一次：无人中签。",
                "The last attempt was voided, and there is no further one: nobody won.",
            ));
        page.markup("</div>\n");
    }
}

fn rules(page: &mut Html, subject: &Subject<'_>) {
    let (rules, opening) = (subject.rules, subject.history.opening);
    page.section(Bilingual::new("规则", "Rules"));
    page.paragraph(Bilingual::new(
        "规则自记入账本时起不可更改。",
        "Nobody could change the rules after they were recorded.",
    ));
    let mut facts = vec![
        fact("记录位置与编号", "Leaf and entry id", place(opening)),
        fact("主办方", "Organiser", subject.office(&opening.author)),
        fact("公证处", "Notary", subject.office(&rules.notary)),
        fact("登记单位", "Registrar", subject.office(&rules.registrar)),
        fact(
            "公布单位",
            "Publishes the results",
            subject.office(&rules.institute),
        ),
        fact(
            "身份写法",
            "How identities are written",
            Cell::Text(rules.identity_rule.clone()),
        ),
        fact("名单上限", "Maximum number of rows", number(rules.max_rows)),
        fact("每批行数", "Rows per batch", number(rules.rows_per_batch)),
        fact(
            "公布全部名次",
            "Every rank is published",
            Cell::Bilingual(words::yes(rules.full_ranking)),
        ),
        fact(
            "最多次数",
            "Maximum number of attempts",
            number(rules.max_attempts),
        ),
        match rules.representatives {
            0 => fact(
                "公证员掷骰",
                "Dice",
                Cell::Bilingual(words::yes(rules.with_dice)),
            ),
            people => fact(
                "申请人代表各报一个数字（0 至 9）",
                "Applicants who call a digit from 0 to 9 each",
                number(people),
            ),
        },
        fact(
            "提交随机数期限",
            "Period for contributions",
            Cell::Duration(rules.contribution_window_ms),
        ),
    ];
    facts.extend(beacon(subject));
    facts.extend(list_and_choice(rules));
    let window = |ms: u64| match ms {
        0 => Cell::Bilingual(Bilingual::new("无", "none")),
        ms => Cell::Duration(ms),
    };
    facts.extend([
        fact(
            "异议期",
            "Period for objections",
            window(rules.objection_window_ms),
        ),
        fact(
            "领取期限",
            "Period for redemption",
            window(rules.redemption_window_ms),
        ),
        fact(
            "登记单位标签密钥的承诺",
            "Commitment to the registrar's tag key",
            hash(&rules.registrar_tag_key_commitment),
        ),
        fact(
            "公证处标签密钥的承诺",
            "Commitment to the notary's tag key",
            hash(&rules.notary_tag_key_commitment),
        ),
    ]);
    page.facts(&facts);
}

/// How the list is published and numbered, and whether winners choose. Nothing for lotteries without
/// these rules.
fn list_and_choice(rules: &v1::LotteryOpen) -> Vec<(Bilingual, Cell)> {
    let mut facts = Vec::new();
    if rules.notice_ms > 0 {
        let notice = Cell::Duration(rules.notice_ms);
        facts.push(fact("名单公示期", "Notice period of the roster", notice));
    }
    if rules.first_number > 0 {
        facts.push(fact(
            "名单首行的编号",
            "Number of the roster's first row",
            number(rules.first_number),
        ));
    }
    if rules.order_of_choice {
        facts.push(fact(
            "中签者按抽定的顺序选择",
            "Winners choose in a drawn order",
            Cell::Bilingual(words::yes(true)),
        ));
    }
    facts
}

/// Describes how the seed is made.
fn beacon(subject: &Subject<'_>) -> Vec<(Bilingual, Cell)> {
    let Some(beacon) = subject.beacon else {
        let closed = Bilingual::new(
            "封闭式：须全部未除名的机构提交，无信标",
            "closed: it needs every institution that was not dropped, and no beacon",
        );
        return vec![fact(
            "种子方式",
            "What makes the seed",
            Cell::Bilingual(closed),
        )];
    };
    let open = match beacon.private {
        false => Bilingual::new(
            "各机构按时提交，再加公共随机信标",
            "contributions in time, and a public beacon's round",
        ),
        true => Bilingual::new(
            "各机构按时提交，再加私有信标：持有其密钥者可预知每一轮",
            "contributions in time, and the round of a private beacon: whoever holds its key knows \
             every round in advance",
        ),
    };
    vec![
        fact("种子方式", "What makes the seed", Cell::Bilingual(open)),
        fact(
            "截止至信标的间隔",
            "From the close to the beacon's round",
            Cell::Duration(subject.rules.beacon_margin_ms),
        ),
        fact(
            "信标链",
            "The beacon's chain",
            Cell::Named(beacon.id.clone(), hex::encode(&subject.rules.beacon)),
        ),
        fact(
            "信标首轮时间",
            "The beacon's first round",
            Cell::Time(round_time_ms(beacon, 1)),
        ),
        fact(
            "信标周期",
            "Time between rounds",
            Cell::Duration(u64::from(beacon.period_s) * 1_000),
        ),
        fact(
            "信标公钥",
            "The beacon's public key",
            hash(&beacon.public_key),
        ),
    ]
}

fn tiers(page: &mut Html, subject: &Subject<'_>) {
    let mut header = vec![
        subject.tier_word(),
        Bilingual::new("名额", "Places"),
        Bilingual::new("候补", "Waiting list"),
    ];
    if subject.has_rounds() {
        header.push(Bilingual::new(
            "未中签者及余下名额转入",
            "Rows not drawn, and places left, enter",
        ));
    }
    let row = |(at, tier): (u32, &v1::Tier)| {
        let (quota, waiting) = (number(tier.quota), number(tier.waiting_list));
        let mut row = vec![Cell::Text(tier.name.clone()), quota, waiting];
        if subject.has_rounds() {
            let next = rounds::next_tier(subject.rules, at);
            let none = || Cell::Bilingual(Bilingual::new("无", "none"));
            row.push(next.map_or_else(none, |next| subject.tier_name(next)));
        }
        row
    };
    let rows: Vec<Vec<Cell>> = (0..).zip(&subject.rules.tiers).map(row).collect();
    let heading = match subject.has_rounds() {
        false => Bilingual::new("组别与名额", "Tiers and prizes"),
        true => Bilingual::new("轮次与名额", "Rounds and prizes"),
    };
    page.heading(heading).table(&header, &rows);
    let header = [
        Bilingual::new("可提交随机数的机构", "May contribute to the seed"),
        Bilingual::new("公钥", "Public key"),
    ];
    let contributor =
        |c: &v1::Contributor| vec![Cell::Text(c.institution.clone()), hash(&c.seed_key)];
    let rows: Vec<Vec<Cell>> = subject.rules.contributors.iter().map(contributor).collect();
    page.table(&header, &rows);
}

/// The list of units, which is in the opening and not in the state.
fn units(page: &mut Html, subject: &Subject<'_>) {
    let Act::Open(rules) = &subject.history.opening.act else {
        return;
    };
    if rules.units.is_empty() {
        return;
    }
    page.heading(Bilingual::new("房源清单", "List of units"));
    page.facts(&[
        fact("套数", "Units", number(rules.units.len() as u64)),
        fact(
            "只能从中选择，每套一次",
            "Only these can be chosen, each once",
            Cell::Text(rules.units.join(", ")),
        ),
    ]);
}

fn cosigners(page: &mut Html, subject: &Subject<'_>) {
    let checkpoint = &subject.record.lottery.checkpoint;
    let header = checkpoint.header();
    page.section(Bilingual::new("认证", "Who cosigned"));
    page.paragraph(Bilingual::new(
        "下列成员机构认证了本报告所依据的账本状态。",
        "These members cosigned the state of the ledger that this report is made from.",
    ));
    let cosignatures = checkpoint.to_proto().cosignatures;
    let rows: Vec<Vec<Cell>> = checkpoint
        .signers()
        .zip(&cosignatures)
        .map(|(member, cosignature)| {
            vec![
                Cell::Text(member.institution.clone()),
                Cell::Bilingual(subject.form.role(member.role())),
                Cell::Time(cosignature.cosigned_at_ms),
            ]
        })
        .collect();
    let columns = [
        Bilingual::new("机构", "Institution"),
        Bilingual::new("类别", "Role"),
        Bilingual::new("认证时间（其自身时钟）", "Cosigned at, by its own clock"),
    ];
    page.table(&columns, &rows);
    page.facts(&[
        fact("区块高度", "Block", number(header.height)),
        fact(
            "区块头指纹",
            "Header hash",
            Cell::Hash(checkpoint.header_hash().to_string()),
        ),
        fact(
            "日志根",
            "Log root",
            Cell::Hash(checkpoint.log_root().to_string()),
        ),
        fact("日志记录数", "Entries in the log", number(header.tree_size)),
        fact(
            "状态根",
            "Map root",
            Cell::Hash(checkpoint.map_root().to_string()),
        ),
        fact("成员届次", "Epoch of the members", number(header.epoch)),
    ]);
    if checkpoint.detect_only() {
        page.paragraph(Bilingual::new(
            "注意：按此账本的认证规则，单一机构可使同一高度出现另一份状态；这会被发现，但不能事先阻止。",
            "Note: under this ledger's policy a single institution could get another state certified \
             at this height; that would be detected, but not prevented.",
        ));
    }
    if checkpoint.members_detect_only() {
        page.paragraph(Bilingual::new(
            "注意：按此账本早先的认证规则，单一机构可自行选定其后的全部成员。",
            "Note: under an earlier policy of this ledger, a single institution could have chosen all \
             later members.",
        ));
    }
}
