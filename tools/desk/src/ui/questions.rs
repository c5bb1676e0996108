//! Forms that wait because a list in them hides something or has doubtful lines, until the person has decided.
//!
//! The form is kept with its files, so that nothing is chosen or typed again.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use cairn_client::system;
use cairn_office::code::{codes_file, people};
use cairn_office::lottery::choices_file::{self, Offer};
use cairn_office::table::{ListSource, Question, Table};
use maud::{Markup, html};

use crate::error::DeskError;
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, notice, untrusted};

/// How long a form can be continued. It may contain a passphrase.
pub const PATIENCE: Duration = Duration::from_secs(30 * 60);
/// The fields of a button: the question's id, and the index of the answer.
const QUESTION: &str = "question";
const ANSWER: &str = "answer";

/// A form, and what has to be decided about one of its lists.
#[derive(Debug)]
struct Waiting {
    form: Form,
    field: ListField,
    question: Question,
    /// Whether it is about damaged lines, which should be corrected rather than confirmed.
    is_damage: bool,
    since: Instant,
}

/// The forms that wait, by the ids of their questions.
#[derive(Debug, Default)]
pub struct Questions(Mutex<BTreeMap<String, Waiting>>);

impl Questions {
    /// The form that was sent, or the one that it continues, once nothing in its lists is
    /// undecided. Otherwise the error leads to the next question.
    pub async fn settle(&self, sent: Form) -> Result<Form, DeskError> {
        let form = match sent.is_set(QUESTION) {
            true => self.answer(&sent)?,
            false => sent,
        };
        for field in ListField::ALL {
            let Some(list) = form.list(field).map(|list| list.as_decided()) else {
                continue;
            };
            let column = form.text("column").to_owned();
            let read = move || next_question(field, &list, column);
            let Ok(Some((question, is_damage))) = tokio::task::spawn_blocking(read).await else {
                continue;
            };
            let id = hex::encode(system::random::<8>());
            let waiting = Waiting {
                form,
                field,
                question,
                is_damage,
                since: Instant::now(),
            };
            self.open().insert(id.clone(), waiting);
            return Err(DeskError::Ask(format!("/question/{id}")));
        }
        Ok(form)
    }

    /// The waiting form with the answer that a button has sent.
    fn answer(&self, button: &Form) -> Result<Form, DeskError> {
        let waiting = self.open().remove(button.text(QUESTION));
        let waiting = waiting.filter(|waiting| waiting.form.address == button.address);
        let mut waiting = waiting.ok_or_else(closed)?;
        let answer = button.number::<usize>(ANSWER);
        let answer = answer.and_then(|at| waiting.question.answers.get(at));
        let (_, reading) = answer.ok_or_else(closed)?;
        waiting.form.decide(waiting.field, reading.clone());
        Ok(waiting.form)
    }

    /// The question with this id, with a button for each answer.
    pub fn show(&self, msg: Messages, id: &str) -> Result<Markup, DeskError> {
        let open = self.open();
        let waiting = open.get(id).ok_or_else(closed)?;
        let file = waiting.form.list(waiting.field);
        let answers = html! {
            div.actions {
                @for (at, (label, _)) in waiting.question.answers.iter().enumerate() {
                    (widgets::form(&waiting.form.address, &html! {
                        input type="hidden" name=(QUESTION) value=(id);
                        input type="hidden" name=(ANSWER) value=(at);
                        button.second { (untrusted(label.in_language(msg.0))) }
                    }))
                }
            }
        };
        Ok(html! {
            (notice("care", &html! {
                p { strong { (untrusted(file.map_or("", |file| &file.name))) } }
                @for line in waiting.question.text.in_language(msg.0).lines() { p { (untrusted(line)) } }
            }))
            @if waiting.is_damage {
                p.actions { a.button href="/" data-back { (msg.choose_corrected_file()) } }
                details { summary { (msg.file_is_right()) } p { (msg.confirming_may_lose_people()) } (answers) }
            } @else {
                p { (msg.decide_hidden()) }
                (answers)
                p { a href="/" data-back { (msg.choose_another_file()) } }
            }
        })
    }

    /// Forgets the forms that have waited too long.
    pub fn expire(&self) {
        drop(self.open());
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<String, Waiting>> {
        let mut open = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        open.retain(|_, waiting| waiting.since.elapsed() < PATIENCE);
        open
    }
}

/// What has to be decided next about the list in a field. Why a file is no table at all, or lacks a column, is
/// for the step to say. `column` is the one that was typed for the holders' identities. Also says whether the
/// question is about damaged lines.
fn next_question(field: ListField, list: &ListSource, column: String) -> Option<(Question, bool)> {
    let table = Table::open(list, None).ok()?;
    if let Some(question) = table.question() {
        return Some((question, false));
    }
    let table = match field {
        // Its columns are chosen later, and its check then offers to confirm lines.
        ListField::Applicants => return None,
        ListField::Units => Offer::headed(table),
        ListField::Choices => choices_file::headed(table),
        ListField::Codes => people::headed(table, &column),
        ListField::Holders if column.is_empty() => {
            table.headed(&[&codes_file::column_of_identities(list).ok()?])
        }
        ListField::Holders => table.headed(&[&column]),
    };
    Some((table.confirmation()?, true))
}

fn closed() -> DeskError {
    DeskError::message(
        "这个问题已经回答过，或者等得太久了。如果这一步还没有完成，请重新选择文件。",
        "This question was answered already, or has waited too long. If the step is not done, choose the file again.",
    )
}
