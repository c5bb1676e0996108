//! Shows what is left out of a list of applicants, and who is in it twice.

use cairn_client::text::count;
use maud::{Markup, html};

use crate::ui::messages::{Messages, messages};
use crate::ui::widgets::{fact, notice, untrusted};
use crate::workflows::lottery_files::list::{List, MAX_SHOWN_PROBLEMS};

messages! {
    totals_to_skip() "这些行像是合计或备注，勾选的不算申请人" "These lines look like totals or notes. Those that are ticked are skipped";
    two_lines(first, second) "第 {first} 行和第 {second} 行" "lines {first} and {second}";
    lines_share_a_person(pairs) "有 {pairs} 处，同一个证件号码出现在两行里：" "Pairs of lines that have the same ID number in them: {pairs}.";
    register_shared_lines() "这些行是不同的申请，都要登记" "These lines are separate applications, and all of them take part";
    household_may_be_twice() "可能是同一个家庭申请了两次，例如申请人和配偶对调。如果不允许，请改正名单后重新选择。" "One household may have applied twice, for example with applicant and spouse exchanged. If that is not allowed, correct the list, and choose it again.";
    line_reads(line) "第 {line} 行：" "Line {line}: ";
    line_is_skipped(line) "已跳过第 {line} 行：" "Line {line} is skipped: ";
}

/// Who is in two lines, and what is left out of the list.
pub fn notes(msg: Messages, list: &List) -> Markup {
    let pairs = list.shared.iter().take(MAX_SHOWN_PROBLEMS);
    let pairs = Vec::from_iter(pairs.map(|(first, second)| msg.two_lines(first, second)));
    html! {
        @if !pairs.is_empty() {
            (notice("care", &html! {
                p { strong { (fact("shared", list.shared.len(), &html! { (msg.lines_share_a_person(count(list.shared.len() as u64))) })) } }
                p { (pairs.join(&msg.comma())) }
                p { (msg.household_may_be_twice()) }
            }))
        }
        (hidden_parts(msg, list))
        @for (line, text) in list.totals.iter().filter(|(line, _)| list.is_skipped(line)) {
            p.hint { (msg.line_is_skipped(line)) (untrusted(text)) }
        }
    }
}

/// Like [`notes`], for the form that chooses the columns, where people decide which lines are skipped.
pub fn decisions(msg: Messages, list: &List) -> Markup {
    html! {
        (hidden_parts(msg, list))
        @if !list.totals.is_empty() {
            fieldset {
                legend { (msg.totals_to_skip()) }
                @for (line, text) in &list.totals {
                    label.box {
                        input type="checkbox" name="skip" value=(line) checked[list.is_skipped(line)];
                        span { (msg.line_reads(line)) (untrusted(text)) }
                    }
                }
            }
        }
    }
}

fn hidden_parts(msg: Messages, list: &List) -> Markup {
    html! { @for (zh, en) in &list.left_out { p.hint { (untrusted(msg.pick(zh, en))) } } }
}
