//! What the office can do in a lottery now, as forms; or whom it waits for, with the telephone number.
//!
//! What a lottery waits for is decided in `cairn_ledger`. Here, it is only matched with the office's part.

use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{authors, system};
use cairn_ledger::lottery::rows::taking_part;
use cairn_ledger::lottery::schedule::{Wait, is_correctable};
use cairn_office::lottery::state::Proven;
use cairn_proto::v1;
use maud::{Markup, html};

use super::files::{
    Files, INNER, OPEN_RECEIPTS, OUTER, PUBLIC, RECEIVED, REPORT, RETURNED, WINNERS,
};
use super::list::{List, PROBLEMS, parted};
use super::roles::Roles;
use crate::error::Wrong;
use crate::store::folder::Settings;
use crate::store::keys::{Author, Key};
use crate::ui::messages::Words;
use crate::ui::widgets::{
    SHEETS, call, facts, field, file, form, notice, passphrase, time, told, told_plain,
};

/// Invalid lines that the page shows; the file has all.
const SHOWN: usize = 200;

/// The panels of a lottery's page.
pub struct Panels<'a> {
    /// The texts.
    pub w: Words,
    /// The office's files.
    pub files: Files,
    /// The settings.
    pub settings: Settings,
    /// Who the office is.
    pub roles: Roles,
    /// The connection, for names.
    pub session: &'a Session,
    /// The lottery.
    pub lottery: &'a Proven,
}

impl Panels<'_> {
    /// The next step.
    pub async fn next(&self, wait: &Wait<'_>) -> Result<Markup, Wrong> {
        let (w, rules) = (self.w, self.lottery.rules()?);
        let [notary, registrar, institute] =
            [&rules.notary, &rules.registrar, &rules.institute].map(|id| self.roles.is(id));
        Ok(match wait {
            Wait::Registration => {
                let notary = notary
                    .map(|notary| self.tags_of_registrar(notary))
                    .transpose()?;
                match (registrar, notary) {
                    (None, None) => self.awaited(&w.step_list(), &rules.registrar).await?,
                    (registrar, notary) => html! {
                        @if let Some(registrar) = registrar { (self.registration(registrar).await?) }
                        @if let Some(notary) = notary { (notary) }
                    },
                }
            }
            Wait::Notice { until_ms } => step(
                &w.step_notice(),
                &html! {
                    p { (w.list_is_public_until()) " " strong { (time(*until_ms)) } (w.stop()) (w.then_seed()) }
                    @if registrar.is_some() && !self.files.has(PUBLIC) { (self.public_list()) }
                },
            ),
            Wait::Dice => match notary {
                Some(notary) => self.digits(notary)?,
                None => self.awaited(&w.step_digits(), &rules.notary).await?,
            },
            Wait::Contributions { awaited, until_ms } => self.contributions(awaited, *until_ms),
            Wait::Absentees { awaited, since_ms } => self.contributions(awaited, *since_ms),
            Wait::Close { .. } | Wait::Round { .. } | Wait::Draw => self.draw(wait),
            Wait::Results { published, of } => match institute {
                Some(institute) => self.button(
                    "publish",
                    &w.step_results(),
                    &w.publish(),
                    &[&institute.key],
                    &html! {
                        p { (count(*published)) " / " (count(*of)) }
                    },
                ),
                None => self.awaited(&w.step_results(), &rules.institute).await?,
            },
            Wait::Objections { until_ms } => html! {
                (step(&w.step_objections(), &html! {
                    p { (w.objections_until()) " " strong { (time(*until_ms)) } }
                }))
                @if let Some(notary) = notary { (self.certificate(notary)) }
            },
            Wait::Rulings { open } => step(
                &w.step_objections(),
                &html! { p { (w.open_objections(count(u64::from(*open)))) } },
            ),
            Wait::Certificate => match notary {
                Some(notary) => self.certificate(notary),
                None => self.awaited(&w.step_certificate(), &rules.notary).await?,
            },
            Wait::Void { .. } => step(&w.step_void(), &html! { p { (w.must_be_voided()) } }),
            Wait::Choices { through, of } => {
                let turns = html! { p { (w.turns(count(*through), count(*of))) } };
                match notary {
                    Some(notary) => self.choices(notary, &turns),
                    None => {
                        html! { (turns) (self.awaited(&w.step_choices(), &rules.notary).await?) }
                    }
                }
            }
            Wait::Nothing => self.over(rules),
        })
    }

    /// A lottery that waits for nothing.
    fn over(&self, rules: &v1::LotteryOpen) -> Markup {
        let w = self.w;
        if self.lottery.state.stage() == v1::LotteryStage::Voided {
            return step(&w.step_void(), &html! { p { (w.nobody_won()) } });
        }
        let title = w.step_over();
        if !rules.test_draw {
            return step(&title, &html! { p { (w.lottery_is_over()) } });
        }
        let again = format!("/lotteries/new?like={}", self.lottery.id);
        step(
            &title,
            &html! {
                p { (w.test_is_over()) }
                p.actions { a.button href=(again) { (w.open_real_one()) } }
            },
        )
    }

    /// The registrar's work on the list, up to its lock.
    async fn registration(&self, registrar: &Author) -> Result<Markup, Wrong> {
        let w = self.w;
        let state = &self.lottery.state;
        let rules = self.lottery.rules()?;
        let corrections = state.corrections.len();
        let Some(list) = List::read(&self.files) else {
            return Ok(step(&w.choose_list(), &self.choose_list()));
        };
        let again = html! { details { summary { (w.another_list()) } (self.choose_list()) } };
        if list.is_registered(corrections) {
            let people = count(taking_part(state));
            return Ok(html! {
                (self.button("freeze", &w.lock_list(), &w.draft_lock(), &[&registrar.key], &html! {
                    p { (w.registered_people(people)) }
                    p { (w.notary_compares()) " " a href=(self.file(OPEN_RECEIPTS)) download { (w.open_receipts()) } }
                }))
                (again)
            });
        }
        let opened = html! {
            @if let Some(before) = list.registered {
                (notice("care", &html! {
                    p { strong { @if before < corrections { (w.list_was_reopened()) } @else { (w.not_locked_yet()) } } }
                    (form(&self.address("freeze"), &html! {
                        (passphrase(w, &[&registrar.key]))
                        button.second { (w.lock_without_changes()) }
                    }))
                }))
            }
        };
        if list.people == 0 {
            let columns = form(
                &self.address("columns"),
                &html! {
                    (self.columns(&list)?)
                    button { (w.check_list()) }
                },
            );
            return Ok(html! {
                (opened)
                @if list.wrong > 0 {
                    (self.problems(&list))
                    (step(&w.choose_corrected(), &self.choose_list()))
                    details { summary { (w.choose_columns()) } (columns) }
                } @else {
                    (step(&w.choose_columns(), &columns))
                    (again)
                }
            });
        }
        let tiers = rules.tiers.iter().zip(&list.by_tier);
        let told_list = html! {
            p { strong { (told(&list.name)) } ": " (w.people_count(count(list.people))) }
            @if rules.tiers.len() > 1 {
                (facts(&tiers.map(|(tier, people)| (tier.name.clone(), html! { (count(*people)) })).collect::<Vec<_>>()))
            }
        };
        let tag = self.roles.tag(&rules.registrar_tag_key_commitment);
        let Some(tag) = tag else {
            return Ok(notice(
                "no",
                &html! { p { strong { (w.tag_key_missing()) } } },
            ));
        };
        let keys = [&registrar.key, tag];
        let notary = authors::name(self.session, &rules.notary).await?;
        Ok(html! {
            (opened)
            @if self.files.has(RETURNED) {
                (self.button("register", &w.register(), &w.register_people(count(list.people)), &keys, &told_list))
            } @else if self.files.has(INNER) {
                (step(&w.hand_to_notary(), &html! {
                    (told_list)
                    p { (w.send_file_to()) " " (call(w, &self.settings, &notary)) }
                    p.actions { a.button href=(self.file(INNER)) download { (w.save_file()) } }
                    p { (w.then_returned()) }
                    (receive(w))
                }))
            } @else {
                (self.button("tags", &w.prepare_for_notary(), &w.make_file(), &[tag], &told_list))
            }
            (again)
        })
    }

    fn choose_list(&self) -> Markup {
        let w = self.w;
        form(
            &self.address("list"),
            &html! {
                (file(w, "list", &w.list(), &w.list_hint(), SHEETS))
                button { (w.read_list()) }
            },
        )
    }

    /// Which columns of a list matter.
    fn columns(&self, list: &List) -> Result<Markup, Wrong> {
        let w = self.w;
        let tiers = &self.lottery.rules()?.tiers;
        let offer = &list.offer;
        let columns = |chosen: &str| {
            html! {
                @for (at, column) in offer.columns.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
                    option value=(column) selected[column == chosen] {
                        (told(column)) @if let Some(example) = offer.example.get(at) { " (" (told(example)) ")" }
                    }
                }
            }
        };
        let was_checked = !list.by_tier.is_empty();
        Ok(html! {
            p { strong { (told(&list.name)) } }
            (field(&w.identity_column(), &w.identity_hint(), &html! {
                select name="identity" { (columns(&list.identity)) }
            }))
            @if let [first, _, ..] = &tiers[..] {
                (field(&w.tier_column(), "", &html! {
                    select name="tier" required {
                        option value="" { (w.choose()) }
                        // Not empty, so that the browser knows that somebody chose it.
                        option value=" " selected[list.tier.is_empty() && was_checked] { (w.everybody_in(told_plain(&first.name))) }
                        (columns(&list.tier))
                    }
                }))
                @for value in list.unclear(tiers) {
                    label.field {
                        span { (w.value_means(told_plain(value))) }
                        input type="hidden" name="value" value=(value);
                        select name="means" {
                            option value="" { (w.choose()) }
                            @for tier in tiers {
                                option value=(tier.name) selected[list.tier_values.get(value) == Some(&tier.name)] { (told(&tier.name)) }
                            }
                        }
                    }
                }
            }
            (field(&w.tickets_column(), "", &html! {
                select name="tickets" {
                    option value="" { (w.one_ticket()) }
                    (columns(&list.tickets))
                }
            }))
        })
    }

    /// The invalid lines, and what to do about each.
    fn problems(&self, list: &List) -> Markup {
        let w = self.w;
        html! {
            (notice("no", &html! {
                p { strong { (w.lines_to_correct(count(list.wrong))) } }
                p { (w.correct_and_choose()) }
            }))
            div.wide tabindex="0" {
                table {
                    thead { tr { th { (w.line()) } th { (w.problem()) } th { (w.what_to_do()) } } }
                    tbody {
                        @for (line, zh, en) in list.problems.iter().take(SHOWN) {
                            @let (what, remedy) = parted(w.pick(zh, en));
                            tr {
                                td { (line) }
                                td { (told(what)) }
                                td { @if remedy.is_empty() { (w.correct_line()) } @else { (told(remedy)) } }
                            }
                        }
                    }
                }
            }
            div.actions {
                a.button.second href=(self.file(PROBLEMS)) download { (w.save_problems()) }
                @if !list.doubtful.is_empty() {
                    (form(&self.address("confirm"), &html! {
                        button.second { (w.confirm_lines(join(&list.doubtful))) }
                    }))
                }
            }
        }
    }

    /// The notary's part in the registration.
    fn tags_of_registrar(&self, notary: &Author) -> Result<Markup, Wrong> {
        let w = self.w;
        let rules = self.lottery.rules()?;
        let Some(tag) = self.roles.tag(&rules.notary_tag_key_commitment) else {
            return Ok(notice(
                "no",
                &html! { p { strong { (w.tag_key_missing()) } } },
            ));
        };
        let compared = List::read(&self.files.compared());
        let is_registered = self.lottery.state.rows > 0;
        let returned = html! {
            @if !is_registered {
                p { (w.return_file()) }
                p.actions { a.button href=(self.file(OUTER)) download { (w.save_file()) } }
            }
            details open[compared.is_some() || is_registered] {
                summary { (w.compare_rows()) }
                p { (w.compare_rows_hint()) }
                @if let Some(list) = &compared {
                    (form(&self.address("compare"), &html! {
                        (self.columns(list)?)
                        (passphrase(w, &[tag]))
                        button.second { (w.compare_now()) }
                    }))
                }
                (form(&self.address("compared"), &html! {
                    (file(w, "list", &w.registrars_list(), "", SHEETS))
                    (file(w, "receipts", &w.open_receipts(), "", ".csv"))
                    button.second { (w.read_list()) }
                }))
            }
            p { (w.then_sign_lock()) }
            (receive(w))
        };
        Ok(if self.files.has(OUTER) {
            let title = if is_registered {
                w.step_list()
            } else {
                w.return_to_registrar()
            };
            step(&title, &returned)
        } else if self.files.has(RECEIVED) {
            let about = html! { p { (w.registrars_file_is_here()) } };
            self.button(
                "blind",
                &w.add_notarys_part(),
                &w.add_part(),
                &[tag],
                &about,
            )
        } else {
            step(
                &w.step_list(),
                &html! { p { (w.registrar_prepares(&notary.name)) } (receive(w)) },
            )
        })
    }

    fn public_list(&self) -> Markup {
        let w = self.w;
        let Some(list) = List::read(&self.files) else {
            return html! {};
        };
        form(
            &self.address("public-list"),
            &html! {
                fieldset {
                    legend { (w.columns_to_hide()) }
                    @for column in list.offer.columns.iter().filter(|name| !name.is_empty()) {
                        label.box { input type="checkbox" name="omit" value=(column) checked[*column == list.identity]; " " (told(column)) }
                    }
                }
                button { (w.make_public_list()) }
            },
        )
    }

    fn digits(&self, notary: &Author) -> Result<Markup, Wrong> {
        let w = self.w;
        let callers = self.lottery.rules()?.representatives;
        let callers = u64::from(callers).min(taking_part(&self.lottery.state));
        let hint = match callers {
            0 => w.dice_hint(),
            callers => w.digits_hint(count(callers)),
        };
        Ok(step(
            &w.step_digits(),
            &form(
                &self.address("dice"),
                &html! {
                    (field(&w.digits(), &hint, &html! {
                        input name="digits" inputmode="numeric" autocomplete="off" required;
                    }))
                    @if callers > 0 {
                        (field(&w.callers(), &w.callers_hint(), &html! {
                            input name="callers" autocomplete="off" required;
                        }))
                    }
                    (file(w, "document", &w.recording(), &w.only_hash(), ""))
                    (passphrase(w, &[&notary.key]))
                    button { (w.record_digits()) }
                },
            ),
        ))
    }

    fn contributions(&self, awaited: &[&v1::Contributor], until_ms: u64) -> Markup {
        let w = self.w;
        let ours = self.roles.contributes(awaited.iter().copied());
        let author = self.roles.any();
        let own = ours.map(|(_, named)| named.institution.as_str());
        let named = awaited.iter().map(|named| named.institution.as_str());
        let lacks_key = own.is_none() && named.clone().any(|name| self.roles.has_name(name));
        let others: Vec<&str> = named
            .filter(|name| Some(*name) != own && !self.roles.has_name(name))
            .collect();
        html! {
            (step(&w.step_contributions(), &html! {
                p { (w.contributions_until()) " " strong { (time(until_ms)) } }
                @if let (Some((seed, _)), Some(author)) = (ours, author) {
                    (form(&self.address("contribute"), &html! {
                        p { (w.contribute_hint()) }
                        (passphrase(w, &[seed, &author.key]))
                        button { (w.contribute()) }
                    }))
                }
                @if lacks_key { (notice("no", &html! { p { strong { (w.seed_key_missing()) } } })) }
                @if !others.is_empty() {
                    p { (w.still_awaited()) }
                    ul { @for name in &others { li { (call(w, &self.settings, name)) } } }
                }
            }))
            @if ours.is_none() { (self.draw(&Wait::Draw)) }
        }
    }

    /// Any office can fetch the random number that decides.
    fn draw(&self, wait: &Wait<'_>) -> Markup {
        let w = self.w;
        let (Ok(beacon), Some(author)) = (self.lottery.beacon(), self.roles.any()) else {
            return html! {};
        };
        let mut keys = vec![&author.key];
        keys.extend(self.roles.beacon(beacon));
        let about = html! {
            p { (w.draw_hint()) }
            @if let Wait::Round { at_ms } = wait { p { (w.round_at()) " " strong { (time(*at_ms)) } } }
        };
        self.button("draw", &w.step_draw(), &w.draw(), &keys, &about)
    }

    fn certificate(&self, notary: &Author) -> Markup {
        let w = self.w;
        step(
            &w.step_certificate(),
            &form(
                &self.address("certify"),
                &html! {
                    (file(w, "document", &w.deed(), &w.only_hash(), ""))
                    (passphrase(w, &[&notary.key]))
                    button { (w.certify()) }
                },
            ),
        )
    }

    fn choices(&self, notary: &Author, turns: &Markup) -> Markup {
        let w = self.w;
        step(
            &w.step_choices(),
            &html! {
                (turns)
                (form(&self.address("choose"), &html! {
                    (file(w, "choices", &w.choices_list(), &w.choices_hint(), SHEETS))
                    (file(w, "document", &w.minutes_of_choice(), &w.only_hash(), ""))
                    (passphrase(w, &[&notary.key]))
                    button { (w.draft_choices()) }
                }))
            },
        )
    }

    /// Files that the office can save.
    pub fn files_to_save(&self) -> Markup {
        let w = self.w;
        let known = [
            (PUBLIC, w.public_list()),
            (WINNERS, w.winners_list()),
            (REPORT, w.report()),
        ];
        let there: Vec<_> = known
            .iter()
            .filter(|(name, _)| self.files.has(name))
            .collect();
        html! {
            @if !there.is_empty() {
                section {
                    h2 { (w.files()) }
                    ul.list { @for (name, label) in there {
                        li { a href=(self.file(name)) target=[(*name == REPORT).then_some("_blank")] { (label) } }
                    } }
                }
            }
        }
    }

    /// What else the office can do, but does not have to.
    pub fn more(&self, wait: &Wait<'_>) -> Result<Markup, Wrong> {
        let w = self.w;
        let (rules, state) = (self.lottery.rules()?, &self.lottery.state);
        let registrar = self.roles.is(&rules.registrar);
        let notary = self.roles.is(&rules.notary);
        let is_frozen = !matches!(wait, Wait::Registration);
        let is_drawn = !state.seed.is_empty();
        let has_list = List::read(&self.files).is_some_and(|list| list.registered.is_some());
        let now_ms = system::now_ms();
        let plain = |action: &str, label: String| {
            form(&self.address(action), &html! { button.second { (label) } })
        };
        Ok(html! {
            section.more-steps {
                h2 { (w.more()) }
                @if registrar.is_some() && has_list {
                    (plain("receipts", w.make_receipts()))
                    @if is_frozen { details { summary { (w.public_list()) } (self.public_list()) } }
                    @if is_drawn { (plain("winners", w.find_winners())) }
                }
                @if let Some(notary) = notary {
                    @if is_frozen && is_correctable(state, now_ms) {
                        details {
                            summary { (w.correct_list()) }
                            (form(&self.address("correct"), &html! {
                                (field(&w.numbers_to_remove(), &w.remove_hint(), &html! {
                                    input name="remove" autocomplete="off";
                                }))
                                (file(w, "document", &w.minutes(), &w.only_hash(), ""))
                                (passphrase(w, &[&notary.key]))
                                button { (w.draft_correction()) }
                            }))
                        }
                    }
                }
                (plain("report", w.make_report()))
                @if self.roles.is(&state.organiser).is_some() {
                    p { a href={ "/lotteries/new?like=" (self.lottery.id) } { (w.open_similar()) } }
                }
            }
        })
    }

    /// Somebody else has to act.
    async fn awaited(&self, what: &str, id: &[u8]) -> Result<Markup, Wrong> {
        let name = authors::name(self.session, id).await?;
        let w = self.w;
        Ok(step(
            what,
            &html! { p { (w.now_it_is_up_to()) " " (call(w, &self.settings, &name)) } (receive(w)) },
        ))
    }

    /// A step that is one button, with what it is about.
    fn button(
        &self,
        action: &str,
        title: &str,
        label: &str,
        keys: &[&Key],
        about: &Markup,
    ) -> Markup {
        step(
            title,
            &html! {
                (about)
                (form(&self.address(action), &html! { (passphrase(self.w, keys)) button { (label) } }))
            },
        )
    }

    fn address(&self, action: &str) -> String {
        format!("/lottery/{}/{action}", self.lottery.id)
    }

    fn file(&self, name: &str) -> String {
        format!("/lottery/{}/file/{name}", self.lottery.id)
    }
}

/// The present step.
fn step(title: &str, body: &Markup) -> Markup {
    html! { section.next { h2 { (title) } (body) } }
}

/// Where files from other offices are dropped.
fn receive(w: Words) -> Markup {
    form(
        "/",
        &html! { (file(w, "files", &w.received_file(), "", "")) button.second { (w.add()) } },
    )
}

fn join(lines: &[u64]) -> String {
    let lines: Vec<String> = lines.iter().map(u64::to_string).collect();
    lines.join(", ")
}
