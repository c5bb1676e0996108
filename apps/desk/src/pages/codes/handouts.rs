//! What a finished issue gives: the file of codes with the holders' links, and their sheets to print.
//!
//! Both are made when they are asked for, so they always have the page's address from the settings.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::session::read_genesis;
use cairn_files::own_file;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::table::{ListSource, Reading, Table};
use cairn_office::code::codes_file::IDENTITY_CHECK;
use cairn_office::code::handout::{Handout, LINK};
use csv::StringRecord;
use maud::html;

use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::store::folder::file_error;
use crate::ui::widgets::Tab;
use crate::workflows::codes::tasks::Task;

/// The codes that a task has issued: each beside its line of the list, and with its link.
pub async fn codes(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        let name = format!("codes-{}.csv", task.region);
        let content = export_csv(&desk, &task)?;
        Ok(Reply::File(name, "text/csv; charset=utf-8", content))
    };
    desk.show(Tab::Codes, reply).await
}

/// The page that lists the files of sheets.
pub async fn parts(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let task = Task::read(&desk.folder, &id)?;
        let parts = handout(&desk, &task)?.parts();
        let body = html! {
            div.page {
                h1 { (msg.print_code_sheets()) }
                p { (msg.code_sheets_hint()) }
                ul.list {
                    @for (at, part) in parts.iter().enumerate() {
                        li { a href={ "/codes/sheets/" (task.id) "/" (at) } target="_blank" {
                            (msg.code_sheets_from_to(part.start + 1, part.end))
                        } }
                    }
                }
            }
        };
        Ok(Reply::Page(msg.print_code_sheets(), body))
    };
    desk.show(Tab::Codes, reply).await
}

/// One file of sheets.
pub async fn sheets(
    State(desk): State<Arc<Desk>>,
    Path((id, at)): Path<(String, usize)>,
) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        print(&desk, &task, |handout| handout.parts().into_iter().nth(at)).await
    };
    desk.show(Tab::Codes, reply).await
}

/// The sheets of the holders whom `choose` selects among those of an issue.
pub async fn print(
    desk: &Desk,
    task: &Task,
    choose: impl FnOnce(&Handout) -> Option<Range<usize>>,
) -> Result<Reply, DeskError> {
    let mut handout = handout(desk, task)?;
    if let Some((list, column)) = task.people(&desk.folder) {
        handout.add_names(&list, column)?;
    }
    let part = choose(&handout).ok_or_else(DeskError::unknown_step)?;
    let name = handout.file_name(&part);
    let html = handout.sheets(&*desk.session().await?, part).await?;
    Ok(printable(name, html))
}

/// A page that the browser shows apart from the desk.
pub fn printable(name: String, html: String) -> Reply {
    Reply::File(name, "text/html; charset=utf-8", html.into())
}

fn handout(desk: &Desk, task: &Task) -> Result<Handout, Failure> {
    let chain = read_genesis(&desk.folder.genesis())?;
    Handout::read(&chain.id, &task.codes(&desk.folder), &desk.settings().page)
}

fn export_csv(desk: &Desk, task: &Task) -> Result<Vec<u8>, Failure> {
    let codes = task.codes(&desk.folder);
    let plain = || own_file::read(&codes).map_err(|error| file_error(&codes, &error));
    let (people, has_page) = (task.people(&desk.folder), !desk.settings().page.is_empty());
    if people.is_none() && !has_page {
        return plain();
    }
    let mut links = Vec::new();
    if has_page {
        links.push(LINK.to_owned());
        links.extend(handout(desk, task)?.links());
    }
    let left_out = task.lines_without_code(&desk.folder)?;
    let joined = || -> Option<Vec<u8>> {
        let issued = read_table(
            &ListSource::new(&codes, Reading::default()),
            "code",
            &BTreeSet::new(),
        )?;
        let list = people.and_then(|(list, column)| read_table(&list, column, &left_out));
        // Only the desk needs this last column, and programs expect the link in its place.
        let width = issued[0]
            .iter()
            .take_while(|it| *it != IDENTITY_CHECK)
            .count();
        // They have the same order. One line more or less would give people others' codes.
        let list = list.filter(|list| list.len() == issued.len());
        let mut out = CsvWriter::for_people(Vec::new()).ok()?;
        for (at, code) in issued.iter().enumerate() {
            for field in list.iter().flat_map(|list| &list[at]) {
                out.push_exact(field);
            }
            let link = links.get(at).map(String::as_str);
            out.row(code.iter().take(width).chain(link)).ok()?;
        }
        out.finish().ok()
    };
    joined().map_or_else(plain, Ok)
}

/// The other lines of the table that has this column, the names of the columns first.
fn read_table(
    list: &ListSource,
    column: &str,
    left_out: &BTreeSet<u64>,
) -> Option<Vec<StringRecord>> {
    let table = Table::read(list).ok()?.headed(&[column]);
    let mut all = vec![StringRecord::from(table.header().to_vec())];
    let (mut rows, mut row) = (table.body().ok()?, StringRecord::new());
    while let Some(line) = rows.next_row(&mut row).ok()? {
        if left_out.contains(&line) {
            continue;
        }
        // A confirmed line of another width must not move the columns behind it.
        let fields = (0..table.width()).map(|at| row.get(at).unwrap_or_default());
        all.push(fields.collect());
    }
    Some(all)
}
