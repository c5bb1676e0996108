//! The part of a lottery's page that offers files for people: for each group, the files that are current, and
//! the form that makes them.

use cairn_audit::lottery::state::Proven;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::rows::{number_of, taking_part};
use cairn_office::lottery::queries::public_list::Personal;
use cairn_office::lottery::receipt_sheet::Stack;
use cairn_proto::v1::{self, LotteryStage};
use maud::{Markup, html};

use super::columns;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, field, form, notice, untrusted};
use crate::workflows::lottery::jobs::export_job_key;
use crate::workflows::lottery::outputs::output::{Output, Sources};
use crate::workflows::lottery::outputs::public_list::{Choice, Preview};
use crate::workflows::lottery::outputs::writer::SmsSummary;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::kept_lists::RegisteredList;
use crate::workflows::lottery_files::list::List;

/// Files with sheets that are listed without a click.
const MAX_SHOWN_STACKS: usize = 12;

/// The section. The desk that registered the list has more to offer than the others.
pub fn section(desk: &Desk, lottery: &Proven) -> Result<Markup, DeskError> {
    let state = &lottery.state;
    let job = desk
        .jobs
        .current(&export_job_key(&lottery.id), &Basis::State.of(state));
    let section = Section {
        msg: desk.messages(),
        sources: Sources::read(desk, &lottery.id)?,
        is_writing: job.as_ref().is_some_and(|job| job.is_running()),
        lottery,
        state,
    };
    let list = section
        .sources
        .registered
        .as_ref()
        .map(RegisteredList::list);
    let list = list.filter(|_| taking_part(state) > 0);
    let locked = list.filter(|_| state.stage() != LotteryStage::Open);
    let has_result = lottery.expect_result().is_ok();
    let sms = locked.map(|list| section.sms(list));
    // What is needed at this stage comes first.
    let (sms_first, sms_last) = if has_result { (sms, None) } else { (None, sms) };
    Ok(html! {
        section #outputs hidden[state.rows == 0] {
            h2 { (section.msg.files_for_people()) }
            (widgets::job(section.msg, "writing", job.as_deref()))
            @if has_result { (section.results()) }
            @if let Some(sms) = sms_first { (sms) }
            @if let Some(list) = locked { (section.public_list(list)) }
            @if let Some(list) = list { (section.receipts(list)) (section.receipt_links()) }
            @if let Some(sms) = sms_last { (sms) }
            (section.report())
        }
    })
}

struct Section<'a> {
    msg: Messages,
    sources: Sources,
    /// Whether a job runs, whose files are not stamped yet.
    is_writing: bool,
    lottery: &'a Proven,
    state: &'a v1::LotteryState,
}

impl Section<'_> {
    fn receipts(&self, list: &List) -> Markup {
        let msg = self.msg;
        let fields = html! {
            (field(&msg.name_on_receipt(), "", &html! {
                select name="column" {
                    option value="" { (msg.no_name_on_receipt()) }
                    (columns(list, Personal::Names))
                }
            }))
            (self.page_field())
            @if self.are_keys_deleted() { p.hint { (msg.receipts_without_keys_hint()) } }
            button.second { (msg.write_receipts()) }
        };
        let make = form(&self.address("receipts"), &fields);
        if !self.is_current(Output::Receipts) {
            let outdated = self.outdated(&[Output::Receipts]);
            return group(&msg.applicants_receipts(), &html! { (outdated) (make) });
        }
        let one = html! {
            (field(&msg.receipt_number(), "", &html! { input name="number" type="number" min="0" required; }))
            p.actions {
                button.second name="as" value="sheet" { (msg.print_one_receipt()) }
                button.second name="as" value="file" { (msg.save_one_receipt()) }
            }
        };
        let body = html! {
            (self.stacks())
            details { summary { (msg.single_receipt()) } (form(&self.address("receipt"), &one)) }
            details { summary { (msg.write_receipts()) } (make) }
        };
        group(&msg.applicants_receipts(), &body)
    }

    fn receipt_links(&self) -> Markup {
        let msg = self.msg;
        let fields = html! { (self.page_field()) button.second { (msg.write_links()) } };
        let hint = if self.sources.has_holder_keys {
            msg.links_hint()
        } else {
            msg.links_without_keys_hint()
        };
        let body = html! { p.hint { (hint) } (self.links(&[Output::Links])) (form(&self.address("links"), &fields)) };
        group(&msg.for_online_applicants(), &body)
    }

    /// Links to the files with sheets. Those of the last correction are always in view.
    fn stacks(&self) -> Markup {
        let (msg, corrections) = (self.msg, &self.state.corrections);
        let stacks =
            Stack::files(&self.sources.files.path(Output::Receipts.name())).unwrap_or_default();
        let (mut earlier, mut newest) = (Vec::new(), Vec::new());
        for (serials, path) in &stacks {
            let [first, last] =
                [serials.start(), serials.end()].map(|it| number_of(self.state, *it));
            let numbers = match first == last {
                true => first.to_string(),
                false => format!("{first}–{last}"),
            };
            let before = corrections.iter().filter(|it| it.rows <= *serials.start());
            let correction = before.count();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let link = html! {
                a href=(self.address(&name)) target="_blank" {
                    (msg.print_receipts(numbers))
                    @if correction > 0 { " · " (msg.added_in_correction(correction)) }
                }
            };
            match correction > 0 && correction == corrections.len() {
                true => newest.push(link),
                false => earlier.push(link),
            }
        }
        let links = |links: &[Markup]| html! { p.files { @for link in links { (link) } } };
        html! {
            @if !newest.is_empty() { p.hint { (msg.earlier_receipts_stay()) } (links(&newest)) }
            @if earlier.len() <= MAX_SHOWN_STACKS { (links(&earlier)) } @else {
                details { summary { (msg.all_print_files(count(earlier.len() as u64))) } (links(&earlier)) }
            }
        }
    }

    fn public_list(&self, list: &List) -> Markup {
        let (msg, action) = (self.msg, self.address("preview"));
        let preview = Preview::current(&self.sources, self.state);
        let is_open = preview.is_none() && !self.is_current(Output::PublicList);
        let body = html! {
            (self.links(&[Output::PublicList]))
            @if let Some(preview) = &preview { (columns::show(msg, preview, &self.address("public-list"))) }
            @if is_open { (columns::usual(msg, &self.sources.files, list, &action)) }
            details { summary { (msg.own_columns()) } (columns::choose(msg, &self.sources.files, list, &action)) }
        };
        group(&msg.list_for_public(), &body)
    }

    fn results(&self) -> Markup {
        let msg = self.msg;
        let mut outputs = Output::RESULTS.map(|(output, _)| output).to_vec();
        outputs.push(Output::Contacts);
        let has_columns =
            Choice::kept(&self.sources.files).is_some_and(|choice| !choice.is_empty());
        let fields = html! {
            p.hint { @if has_columns { (msg.results_have_columns()) } @else { (msg.results_have_numbers()) } }
            button.second { (msg.write_result_lists()) }
        };
        let make = form(&self.address("results"), &fields);
        group(
            &msg.result_lists(),
            &html! { (self.links(&outputs)) (make) },
        )
    }

    fn sms(&self, list: &List) -> Markup {
        let msg = self.msg;
        let has_result = self.lottery.expect_result().is_ok();
        let has_promoted = self.state.results.iter().any(|it| it.promoted_through > 0);
        let fields = html! {
            p.hint { (msg.sms_hint()) }
            (field(&msg.sms_recipients(), "", &html! {
                select name="to" {
                    @if has_result { option value="winners" { (msg.sms_to_winners()) } }
                    @if has_result && has_promoted { option value="promoted" { (msg.sms_to_promoted()) } }
                    option value="all" { (msg.sms_to_all()) }
                }
            }))
            (field(&msg.telephone_column(), "", &html! {
                select name="column" required {
                    option value="" { (msg.choose()) }
                    (columns(list, Personal::Telephones))
                }
            }))
            (self.page_field())
            button.second { (msg.write_sms()) }
        };
        let make = form(&self.address("sms"), &fields);
        let summary =
            SmsSummary::read(&self.sources.files).filter(|_| self.is_current(Output::Sms));
        let body = html! {
            (self.links(&[Output::Sms]))
            @if let Some(summary) = &summary {
                p { (msg.sms_first(count(summary.messages as u64))) }
                blockquote { (untrusted(&summary.example)) }
                @if !summary.unreachable.is_empty() {
                    @let numbers: Vec<String> = summary.unreachable.iter().map(u64::to_string).collect();
                    (notice("care", &html! { p { (msg.sms_unreachable(numbers.join(&msg.comma()))) } }))
                }
            }
            @if has_result && summary.is_none() { (make) } @else { details { summary { (msg.write_sms()) } (make) } }
        };
        group(&msg.sms_heading(), &body)
    }

    fn report(&self) -> Markup {
        let button = html! { button.second { (self.msg.write_report()) } };
        let body = html! { (self.links(&Output::REPORT)) (form(&self.address("report"), &button)) };
        group(&self.msg.report_heading(), &body)
    }

    /// Links to those of these files that are current, and the names of those that are outdated.
    fn links(&self, outputs: &[Output]) -> Markup {
        let msg = self.msg;
        html! {
            (self.outdated(outputs))
            @for output in outputs.iter().filter(|output| self.is_current(**output)) {
                @let is_page = output.name().ends_with(".html");
                p.files {
                    a href=(self.address(output.name())) target=[is_page.then_some("_blank")] download[!is_page] {
                        (output.label(msg))
                    }
                    @if let Some(printed) = output.printed().filter(|name| self.sources.files.has(name)) {
                        a href=(self.address(&printed)) target="_blank" { (msg.print_list(output.label(msg))) }
                    }
                }
            }
        }
    }

    fn outdated(&self, outputs: &[Output]) -> Markup {
        let made = outputs
            .iter()
            .filter(|it| self.sources.files.has(it.name()));
        let outdated = made.filter(|output| !self.is_current(**output));
        let names: Vec<String> = outdated.map(|output| output.label(self.msg)).collect();
        html! {
            @if !names.is_empty() && !self.is_writing {
                @let names = names.join(&self.msg.comma());
                (notice("care", &html! { p { (self.msg.files_are_outdated(names)) } }))
            }
        }
    }

    /// Asks for the address of the page for browsers, if the settings lack it.
    fn page_field(&self) -> Markup {
        let msg = self.msg;
        html! {
            @if self.sources.page.is_empty() {
                (field(&msg.page_address(), &msg.address_is_kept(), &html! { input name="page" required; }))
            }
        }
    }

    fn are_keys_deleted(&self) -> bool {
        let has_counter = self
            .lottery
            .rules()
            .is_ok_and(|rules| rules.redemption_window_ms > 0);
        has_counter && !self.sources.has_holder_keys
    }

    fn is_current(&self, output: Output) -> bool {
        self.sources.is_current(output, self.state)
    }

    fn address(&self, name: &str) -> String {
        format!("/lottery/{}/output/{name}", self.lottery.id)
    }
}

fn group(title: &str, body: &Markup) -> Markup {
    html! { div.compare { h3 { (title) } (body) } }
}

/// The columns of the list as options. The first one that looks like what is wanted is chosen.
fn columns(list: &List, wanted: Personal) -> Markup {
    let likely = list.column_like(wanted);
    html! {
        @for name in list.preview.columns.iter().filter(|name| !name.is_empty()) {
            option value=(name) selected[Some(name) == likely] { (untrusted(name)) }
        }
    }
}
