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
use super::list::{List, PROBLEMS, split_problem};
use super::public_list::{self, Preview};
use super::roles::Roles;
use crate::error::DeskError;
use crate::store::folder::Settings;
use crate::store::keys::{Author, Key};
use crate::ui::form::ListField;
use crate::ui::messages::Messages;
use crate::ui::widgets::{
    self, Need, contact, facts, field, file, form, notice, passphrase, time, untrusted,
    untrusted_str,
};

/// Invalid lines that the page shows; the file has all.
const MAX_SHOWN_PROBLEMS: usize = 200;

/// The panels of a lottery's page.
pub struct Panels<'a> {
    /// The texts.
    pub msg: Messages,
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
    pub async fn next(&self, wait: &Wait<'_>) -> Result<Markup, DeskError> {
        let (msg, rules) = (self.msg, self.lottery.rules()?);
        let [notary, registrar, institute] =
            [&rules.notary, &rules.registrar, &rules.institute].map(|id| self.roles.is(id));
        Ok(match wait {
            Wait::Registration => {
                let notary = notary
                    .map(|notary| self.notary_registration(notary))
                    .transpose()?;
                match (registrar, notary) {
                    (None, None) => self.awaited(&msg.step_list(), &rules.registrar).await?,
                    (registrar, notary) => html! {
                        @if let Some(registrar) = registrar { (self.registration(registrar).await?) }
                        @if let Some(notary) = notary { (notary) }
                    },
                }
            }
            Wait::Notice { until_ms } => step(
                &msg.step_notice(),
                &html! {
                    p { (msg.list_is_public_until()) " " strong { (time(*until_ms)) } (msg.full_stop()) (msg.then_seed()) }
                    @if registrar.is_some() && !self.files.has(PUBLIC) { (self.public_list()) }
                },
            ),
            Wait::Dice => match notary {
                Some(notary) => self.digits(notary)?,
                None => self.awaited(&msg.step_digits(), &rules.notary).await?,
            },
            Wait::Contributions { awaited, until_ms } => {
                self.contributions(wait, awaited, *until_ms)
            }
            Wait::Absentees { awaited, since_ms } => self.contributions(wait, awaited, *since_ms),
            Wait::Close { .. } | Wait::Round { .. } | Wait::Draw => self.draw(wait),
            Wait::Results { published, of } => match institute {
                Some(institute) => self.button(
                    "publish",
                    &msg.step_results(),
                    &msg.publish(),
                    &[&institute.key],
                    &html! {
                        p { (count(*published)) " / " (count(*of)) }
                    },
                ),
                None => self.awaited(&msg.step_results(), &rules.institute).await?,
            },
            Wait::Objections { until_ms } => html! {
                (step(&msg.step_objections(), &html! {
                    p { (msg.objections_until()) " " strong { (time(*until_ms)) } }
                }))
                @if let Some(notary) = notary { (self.certificate(notary)) }
            },
            Wait::Rulings { open } => step(
                &msg.step_objections(),
                &html! { p { (msg.open_objections(count(u64::from(*open)))) } },
            ),
            Wait::Certificate => match notary {
                Some(notary) => self.certificate(notary),
                None => self.awaited(&msg.step_certificate(), &rules.notary).await?,
            },
            Wait::Void { .. } => step(&msg.step_void(), &html! { p { (msg.must_be_voided()) } }),
            Wait::Choices { through, of } => {
                let turns =
                    html! { p { (msg.turns(count(*through), count(*of))) } (self.choices_page()) };
                match notary {
                    Some(notary) => self.choices(notary, &turns),
                    None => {
                        html! { (turns) (self.awaited(&msg.step_choices(), &rules.notary).await?) }
                    }
                }
            }
            Wait::Nothing => self.finished(rules),
        })
    }

    /// A lottery that waits for nothing.
    fn finished(&self, rules: &v1::LotteryOpen) -> Markup {
        let msg = self.msg;
        if self.lottery.state.stage() == v1::LotteryStage::Voided {
            return step(&msg.step_void(), &html! { p { (msg.nobody_won()) } });
        }
        let title = msg.step_over();
        if !rules.test_draw {
            let choices = rules.order_of_choice.then(|| self.choices_page());
            let over = html! { p { (msg.lottery_is_over()) } @if let Some(choices) = choices { (choices) } };
            return step(&title, &over);
        }
        let again = format!("/lotteries/new?like={}", self.lottery.id);
        step(
            &title,
            &html! {
                p { (msg.test_is_over()) }
                p.actions { a.button href=(again) { (msg.open_real_one()) } }
            },
        )
    }

    /// The registrar's work on the list, up to its lock.
    async fn registration(&self, registrar: &Author) -> Result<Markup, DeskError> {
        let msg = self.msg;
        let state = &self.lottery.state;
        let rules = self.lottery.rules()?;
        let corrections = state.corrections.len();
        let Some(list) = List::read(&self.files) else {
            return Ok(step(&msg.choose_list(), &self.choose_list()));
        };
        let again = html! { details { summary { (msg.another_list()) } (self.choose_list()) } };
        if list.is_registered(corrections) {
            let people = count(taking_part(state));
            return Ok(html! {
                (self.button("freeze", &msg.lock_list(), &msg.draft_lock(), &[&registrar.key], &html! {
                    p { (msg.registered_people(people)) }
                    p { (msg.notary_compares()) " " a href=(self.file(OPEN_RECEIPTS)) download { (msg.open_receipts()) } }
                }))
                (again)
            });
        }
        let opened = html! {
            @if let Some(before) = list.registered {
                (notice("care", &html! {
                    p { strong { @if before < corrections { (msg.list_was_reopened()) } @else { (msg.not_locked_yet()) } } }
                    (form(&self.address("freeze"), &html! {
                        (passphrase(msg, &[&registrar.key]))
                        button.second { (msg.lock_without_changes()) }
                    }))
                }))
            }
        };
        if list.people == 0 {
            let columns = form(
                &self.address("columns"),
                &html! {
                    (self.columns(&list)?)
                    button { (msg.check_list()) }
                },
            );
            return Ok(html! {
                (opened)
                @if list.invalid_lines > 0 {
                    (self.problems(&list))
                    (step(&msg.choose_corrected(), &self.choose_list()))
                    details { summary { (msg.choose_columns()) } (columns) }
                } @else {
                    (step(&msg.choose_columns(), &columns))
                    (again)
                }
            });
        }
        let tiers = rules.tiers.iter().zip(&list.by_tier);
        let summary = html! {
            p { strong { (untrusted(&list.name)) } ": " (msg.people_count(count(list.people))) }
            (list.notes(msg))
            @if rules.tiers.len() > 1 {
                (facts(&tiers.map(|(tier, people)| (tier.name.clone(), html! { (count(*people)) })).collect::<Vec<_>>()))
            }
        };
        let tag = self.roles.tag(&rules.registrar_tag_key_commitment);
        let Some(tag) = tag else {
            return Ok(notice(
                "no",
                &html! { p { strong { (msg.tag_key_missing()) } } },
            ));
        };
        let keys = [&registrar.key, tag];
        let notary = authors::name(self.session, &rules.notary).await?;
        Ok(html! {
            (opened)
            @if self.files.has(RETURNED) {
                (self.button("register", &msg.register(), &msg.register_people(count(list.people)), &keys, &summary))
            } @else if self.files.has(INNER) {
                (step(&msg.hand_to_notary(), &html! {
                    (summary)
                    p { (msg.send_file_to()) " " (contact(msg, &self.settings, &notary)) }
                    p.actions { a.button href=(self.file(INNER)) download { (msg.save_file()) } }
                    p { (msg.then_returned()) }
                    (receive(msg))
                }))
            } @else {
                (self.button("tags", &msg.prepare_for_notary(), &msg.make_file(), &[tag], &summary))
            }
            (again)
        })
    }

    fn choose_list(&self) -> Markup {
        let msg = self.msg;
        form(
            &self.address("list"),
            &html! {
                (widgets::list(msg, ListField::Applicants, &msg.list(), &msg.list_hint(), Need::Required))
                button { (msg.read_list()) }
            },
        )
    }

    /// Which columns of a list matter.
    fn columns(&self, list: &List) -> Result<Markup, DeskError> {
        let msg = self.msg;
        let tiers = &self.lottery.rules()?.tiers;
        let preview = &list.preview;
        let columns = |chosen: &str| {
            html! {
                @for (at, column) in preview.columns.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
                    option value=(column) selected[column == chosen] {
                        (untrusted(column)) @if let Some(example) = preview.example.get(at) { " (" (untrusted(example)) ")" }
                    }
                }
            }
        };
        let was_checked = !list.by_tier.is_empty();
        Ok(html! {
            p { strong { (untrusted(&list.name)) } }
            (list.notes(msg))
            (field(&msg.identity_column(), &msg.identity_hint(), &html! {
                select name="identity" { (columns(&list.identity)) }
            }))
            @if let [first, _, ..] = &tiers[..] {
                (field(&msg.tier_column(), "", &html! {
                    select name="tier" required {
                        option value="" { (msg.choose()) }
                        // Not empty, so that the browser knows that somebody chose it.
                        option value=" " selected[list.tier.is_empty() && was_checked] { (msg.everybody_in(untrusted_str(&first.name))) }
                        (columns(&list.tier))
                    }
                }))
                @for value in list.unclear(tiers) {
                    label.field {
                        span { (msg.value_means(untrusted_str(value))) }
                        input type="hidden" name="value" value=(value);
                        select name="means" {
                            option value="" { (msg.choose()) }
                            @for tier in tiers {
                                option value=(tier.name) selected[list.tier_values.get(value) == Some(&tier.name)] { (untrusted(&tier.name)) }
                            }
                        }
                    }
                }
            }
            (field(&msg.tickets_column(), "", &html! {
                select name="tickets" {
                    option value="" { (msg.one_ticket()) }
                    (columns(&list.tickets))
                }
            }))
        })
    }

    /// The invalid lines, and what to do about each.
    fn problems(&self, list: &List) -> Markup {
        let msg = self.msg;
        html! {
            (notice("no", &html! {
                p { strong { (msg.lines_to_correct(count(list.invalid_lines))) } }
                p { (msg.correct_and_choose()) }
            }))
            div.wide tabindex="0" {
                table {
                    thead { tr { th { (msg.line()) } th { (msg.problem()) } th { (msg.what_to_do()) } } }
                    tbody {
                        @for (line, zh, en) in list.problems.iter().take(MAX_SHOWN_PROBLEMS) {
                            @let (what, remedy) = split_problem(msg.pick(zh, en));
                            tr {
                                td { (line) }
                                td { (untrusted(what)) }
                                td { @if remedy.is_empty() { (msg.correct_line()) } @else { (untrusted(remedy)) } }
                            }
                        }
                    }
                }
            }
            div.actions {
                a.button.second href=(self.file(PROBLEMS)) download { (msg.save_problems()) }
                @if !list.doubtful.is_empty() {
                    (form(&self.address("confirm"), &html! {
                        button.second { (msg.confirm_lines(join(&list.doubtful))) }
                    }))
                }
            }
        }
    }

    /// The notary's part in the registration.
    fn notary_registration(&self, notary: &Author) -> Result<Markup, DeskError> {
        let msg = self.msg;
        let rules = self.lottery.rules()?;
        let Some(tag) = self.roles.tag(&rules.notary_tag_key_commitment) else {
            return Ok(notice(
                "no",
                &html! { p { strong { (msg.tag_key_missing()) } } },
            ));
        };
        let compared = List::read(&self.files.compared());
        let is_registered = self.lottery.state.rows > 0;
        let returned = html! {
            @if !is_registered {
                p { (msg.return_file()) }
                p.actions { a.button href=(self.file(OUTER)) download { (msg.save_file()) } }
            }
            details open[compared.is_some() || is_registered] {
                summary { (msg.compare_rows()) }
                p { (msg.compare_rows_hint()) }
                @if let Some(list) = &compared {
                    (form(&self.address("compare"), &html! {
                        (self.columns(list)?)
                        (passphrase(msg, &[tag]))
                        button.second { (msg.compare_now()) }
                    }))
                }
                (form(&self.address("compared"), &html! {
                    (widgets::list(msg, ListField::Applicants, &msg.registrars_list(), "", Need::Required))
                    (file(msg, "receipts", &msg.open_receipts(), "", Need::Required))
                    button.second { (msg.read_list()) }
                }))
            }
            p { (msg.then_sign_lock()) }
            (receive(msg))
        };
        Ok(if self.files.has(OUTER) {
            let title = if is_registered {
                msg.step_list()
            } else {
                msg.return_to_registrar()
            };
            step(&title, &returned)
        } else if self.files.has(RECEIVED) {
            let about = html! { p { (msg.registrars_file_is_here()) } };
            self.button(
                "blind",
                &msg.add_notarys_part(),
                &msg.add_part(),
                &[tag],
                &about,
            )
        } else {
            step(
                &msg.step_list(),
                &html! { p { (msg.registrar_prepares(&notary.name)) } (receive(msg)) },
            )
        })
    }

    fn public_list(&self) -> Markup {
        let msg = self.msg;
        let Some(list) = List::read(&self.files) else {
            return html! {};
        };
        public_list::choose(msg, &self.files, &list, &self.address("public-preview"))
    }

    /// The preview of the list for the public, if one waits for its file.
    pub fn public_preview(&self) -> Markup {
        let preview = Preview::read(&self.files);
        html! { @if let Some(preview) = preview { (preview.show(self.msg, &self.address("public-list"))) } }
    }

    fn digits(&self, notary: &Author) -> Result<Markup, DeskError> {
        let msg = self.msg;
        let callers = self.lottery.rules()?.representatives;
        let callers = u64::from(callers).min(taking_part(&self.lottery.state));
        let hint = match callers {
            0 => msg.dice_hint(),
            callers => msg.digits_hint(count(callers)),
        };
        Ok(step(
            &msg.step_digits(),
            &form(
                &self.address("dice"),
                &html! {
                    (field(&msg.digits(), &hint, &html! {
                        input name="digits" inputmode="numeric" autocomplete="off" required;
                    }))
                    @if callers > 0 {
                        (field(&msg.callers(), &msg.callers_hint(), &html! {
                            input name="callers" autocomplete="off" required;
                        }))
                    }
                    (file(msg, "document", &msg.recording(), &msg.only_hash(), Need::Required))
                    (passphrase(msg, &[&notary.key]))
                    button { (msg.record_digits()) }
                },
            ),
        ))
    }

    fn contributions(
        &self,
        wait: &Wait<'_>,
        awaited: &[&v1::Contributor],
        until_ms: u64,
    ) -> Markup {
        let msg = self.msg;
        let ours = self.roles.contributes(awaited.iter().copied());
        let author = self.roles.any();
        let own = ours.map(|(_, named)| named.institution.as_str());
        let named = awaited.iter().map(|named| named.institution.as_str());
        let lacks_key = own.is_none() && named.clone().any(|name| self.roles.has_name(name));
        let others: Vec<&str> = named
            .filter(|name| Some(*name) != own && !self.roles.has_name(name))
            .collect();
        html! {
            (step(&msg.step_contributions(), &html! {
                p { (msg.contributions_until()) " " strong { (time(until_ms)) } }
                @if let (Some((seed, _)), Some(author)) = (ours, author) {
                    (form(&self.address("contribute"), &html! {
                        p { (msg.contribute_hint()) }
                        (passphrase(msg, &[seed, &author.key]))
                        button { (msg.contribute()) }
                    }))
                }
                @if lacks_key { (notice("no", &html! { p { strong { (msg.seed_key_missing()) } } })) }
                @if !others.is_empty() {
                    p { (msg.still_awaited()) }
                    ul { @for name in &others { li { (contact(msg, &self.settings, name)) } } }
                }
            }))
            @if ours.is_none() { (self.draw(wait)) }
        }
    }

    /// Any office can fetch the random number that decides.
    fn draw(&self, wait: &Wait<'_>) -> Markup {
        let msg = self.msg;
        let (Ok(beacon), Some(author)) = (self.lottery.beacon(), self.roles.any()) else {
            return html! {};
        };
        let mut keys = vec![&author.key];
        keys.extend(self.roles.beacon(beacon));
        let is_due = matches!(wait, Wait::Draw);
        let body = html! {
            p { @if is_due { (msg.draw_is_due()) } @else { (msg.draw_hint()) } }
            @if let Wait::Round { at_ms } = wait { p { (msg.round_at()) " " strong { (time(*at_ms)) } } }
            (form(&self.address("draw"), &html! {
                @if is_due && self.roles.beacon(beacon).is_none() {
                    (file(msg, "round", &msg.round_file(), &msg.round_file_hint(), Need::Optional))
                }
                (passphrase(msg, &keys))
                button { @if is_due { (msg.draw_now()) } @else { (msg.draw()) } }
            }))
        };
        step(&msg.step_draw(), &body)
    }

    fn certificate(&self, notary: &Author) -> Markup {
        let msg = self.msg;
        step(
            &msg.step_certificate(),
            &form(
                &self.address("certify"),
                &html! {
                    (file(msg, "document", &msg.deed(), &msg.only_hash(), Need::Required))
                    (passphrase(msg, &[&notary.key]))
                    button { (msg.certify()) }
                },
            ),
        )
    }

    fn choices_page(&self) -> Markup {
        html! { p.actions { a.button href=(self.address("choices")) { (self.msg.open_choices()) } } }
    }

    fn choices(&self, notary: &Author, turns: &Markup) -> Markup {
        let msg = self.msg;
        step(
            &msg.step_choices(),
            &html! {
                (turns)
                p { (msg.or_a_sheet()) }
                (form(&self.address("choose"), &html! {
                    (widgets::list(msg, ListField::Choices, &msg.choices_list(), &msg.choices_hint(), Need::Required))
                    (file(msg, "document", &msg.minutes_of_choice(), &msg.only_hash(), Need::Required))
                    (passphrase(msg, &[&notary.key]))
                    button.second { (msg.draft_choices()) }
                }))
            },
        )
    }

    /// Files that the office can save.
    pub fn files_to_save(&self) -> Markup {
        let msg = self.msg;
        let known = [
            (PUBLIC, msg.public_list()),
            (WINNERS, msg.winners_list()),
            (REPORT, msg.report()),
        ];
        let present: Vec<_> = known
            .iter()
            .filter(|(name, _)| self.files.has(name))
            .collect();
        html! {
            @if !present.is_empty() {
                section {
                    h2 { (msg.files()) }
                    ul.list { @for (name, label) in present {
                        li { a href=(self.file(name)) target=[(*name == REPORT).then_some("_blank")] { (label) } }
                    } }
                }
            }
        }
    }

    /// What else the office can do, but does not have to.
    pub fn more(&self, wait: &Wait<'_>) -> Result<Markup, DeskError> {
        let msg = self.msg;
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
                h2 { (msg.more()) }
                @if registrar.is_some() && has_list {
                    (plain("receipts", msg.make_receipts()))
                    @if is_frozen { details { summary { (msg.public_list()) } (self.public_list()) } }
                    @if is_drawn { (plain("winners", msg.find_winners())) }
                }
                @if let Some(notary) = notary {
                    @if is_frozen && is_correctable(state, now_ms) {
                        details {
                            summary { (msg.correct_list()) }
                            (form(&self.address("correct"), &html! {
                                (field(&msg.numbers_to_remove(), &msg.remove_hint(), &html! {
                                    input name="remove" autocomplete="off";
                                }))
                                (file(msg, "document", &msg.minutes(), &msg.only_hash(), Need::Required))
                                (passphrase(msg, &[&notary.key]))
                                button { (msg.draft_correction()) }
                            }))
                        }
                    }
                }
                (plain("report", msg.make_report()))
                @if self.roles.is(&state.organiser).is_some() {
                    p { a href={ "/lotteries/new?like=" (self.lottery.id) } { (msg.open_similar()) } }
                }
            }
        })
    }

    /// Somebody else has to act.
    async fn awaited(&self, what: &str, id: &[u8]) -> Result<Markup, DeskError> {
        let name = authors::name(self.session, id).await?;
        let msg = self.msg;
        Ok(step(
            what,
            &html! { p { (msg.now_it_is_up_to()) " " (contact(msg, &self.settings, &name)) } (receive(msg)) },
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
                (form(&self.address(action), &html! { (passphrase(self.msg, keys)) button { (label) } }))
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
fn receive(msg: Messages) -> Markup {
    form(
        "/",
        &html! { (file(msg, "files", &msg.received_file(), "", Need::Required)) button.second { (msg.add()) } },
    )
}

fn join(lines: &[u64]) -> String {
    let lines: Vec<String> = lines.iter().map(u64::to_string).collect();
    lines.join(", ")
}
