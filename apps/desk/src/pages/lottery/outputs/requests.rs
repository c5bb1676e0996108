//! Answers the forms that ask for files, and serves the files.

use std::path::PathBuf;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::lottery::state::Proven;
use cairn_files::own_file;
use cairn_ledger::apps::lottery::rows::serial_of;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::announce::sms::Recipients;
use cairn_office::lottery::receipt_sheet::Stack;
use cairn_office::print::page_address;
use cairn_proto::v1;

use super::columns;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::{AtField as _, DeskError};
use crate::store::folder::{file_error, file_name};
use crate::ui::form::{Form, Sent};
use crate::ui::messages::Messages;
use crate::ui::widgets::Tab;
use crate::workflows::lottery::outputs::output::{Output, Sources};
use crate::workflows::lottery::outputs::writer::{self, Order};

/// Starts the job that a form asks for.
pub async fn make(
    State(desk): State<Arc<Desk>>,
    Path((id, what)): Path<(String, String)>,
    sent: Sent,
) -> Response {
    let reply = async {
        let id = parse_id(&id)?;
        let form = desk.form(sent).await?;
        let column = form.text("column").to_owned();
        let order = match what.as_str() {
            "receipt" => return one_receipt(&desk, &id, &form).await.at("number"),
            "receipts" => Order::Receipts(column),
            "links" => Order::Links,
            "preview" => Order::Preview(columns::choice_in(&form)),
            "public-list" => {
                let lottery = Proven::read(&*desk.session().await?, &id).await?;
                Order::PublicList(
                    columns::choice_in(&form)
                        .previewed(&Sources::read(&desk, &id)?, &lottery.state)?,
                )
            }
            "results" => Order::Results,
            "sms" => Order::Sms(recipients(&form).at("to")?, column),
            "report" => Order::Report,
            _ => return Err(DeskError::unknown_step()),
        };
        if !form.text("page").is_empty() {
            let page = page_address(form.text("page")).at("page")?;
            let kept = desk.update_settings(|settings| settings.page = page);
            kept.await?;
        }
        writer::start(&desk, id, order)?.wait_briefly().await;
        Ok(Reply::Redirect(format!("/lottery/{id}#outputs")))
    };
    desk.respond(Tab::Lotteries, reply).await
}

fn recipients(form: &Form) -> Result<Recipients, DeskError> {
    match form.text("to") {
        "winners" => Ok(Recipients::Winners),
        "promoted" => Ok(Recipients::Promoted),
        "all" => Ok(Recipients::Everybody),
        _ => Err(DeskError::message(
            "请选择通知谁。",
            "Choose the recipients.",
        )),
    }
}

/// Leads to the receipt whose number the form has, if there is one.
async fn one_receipt(desk: &Desk, id: &Hash, form: &Form) -> Result<Reply, DeskError> {
    let number: u64 = form.number("number").ok_or_else(no_receipt)?;
    let ending = if form.text("as") == "file" {
        "json"
    } else {
        "html"
    };
    let name = format!("number-{number}.{ending}");
    let lottery = Proven::read(&*desk.session().await?, id).await?;
    find(
        desk.messages(),
        &Sources::read(desk, id)?,
        &lottery.state,
        &name,
    )?;
    Ok(Reply::Redirect(format!("/lottery/{id}/output/{name}")))
}

/// Serves a file, unless it is outdated.
pub async fn download(
    State(desk): State<Arc<Desk>>,
    Path((id, name)): Path<(String, String)>,
) -> Response {
    let reply = async {
        let (id, msg) = (parse_id(&id)?, desk.messages());
        let lottery = Proven::read(&*desk.current_session().await?, &id).await?;
        let (path, label) = find(msg, &Sources::read(&desk, &id)?, &lottery.state, &name)?;
        let content = own_file::read(&path).map_err(|error| file_error(&path, &error))?;
        let rules = lottery.rules()?;
        let test = rules.test_draw.then(|| msg.test_draw());
        let words = test.into_iter().chain([file_name(&rules.title), label]);
        let ending = name.rsplit('.').next().unwrap_or_default();
        let kind = match ending {
            "html" => "text/html; charset=utf-8",
            _ => "application/octet-stream",
        };
        let stem = words.collect::<Vec<_>>().join("-");
        Ok(Reply::File(format!("{stem}.{ending}"), kind, content))
    };
    desk.show(Tab::Lotteries, reply).await
}

/// The file that an address names, and what people call it. No part of the address becomes part of the path.
fn find(
    msg: Messages,
    sources: &Sources,
    state: &v1::LotteryState,
    name: &str,
) -> Result<(PathBuf, String), DeskError> {
    let files = &sources.files;
    let expect_current = |output: Output| match sources.is_current(output, state) {
        true => Ok(()),
        false => Err(DeskError::message(
            "这个文件还没有生成，或者已经过时。请回到摇号的页面重新生成。",
            "This file was not made yet, or is outdated. Make it again on the lottery's page.",
        )),
    };
    for output in Output::FILES {
        let names = [output.name().to_owned()].into_iter();
        if let Some(name) = names.chain(output.printed()).find(|known| known == name) {
            expect_current(output)?;
            return Ok((files.path(&name), output.label(msg)));
        }
    }
    expect_current(Output::Receipts)?;
    let (folder, label) = (
        files.path(Output::Receipts.name()),
        msg.applicants_receipts(),
    );
    if let Some((number, ending)) = name
        .strip_prefix("number-")
        .and_then(|it| it.split_once('.'))
    {
        let ending = ["html", "json"].into_iter().find(|known| *known == ending);
        let number = number.parse::<u64>().ok();
        let found = number.zip(ending).and_then(|(number, ending)| {
            let path = folder.join(format!("receipt-{}.{ending}", serial_of(state, number)?));
            path.exists().then(|| (path, format!("{label}-{number}")))
        });
        return found.ok_or_else(no_receipt);
    }
    let stack = Stack::files(&folder).map_err(|error| file_error(&folder, &error))?;
    let mut paths = stack.into_iter().map(|(_, path)| path);
    let path = paths.find(|path| path.file_name().is_some_and(|known| known == name));
    let path =
        path.ok_or_else(|| DeskError::message("没有这个文件。", "There is no such file."))?;
    Ok((path, label))
}

fn no_receipt() -> DeskError {
    DeskError::message(
        "名单上没有这个编号，或者它已被移除。",
        "The list has no such number, or it was removed.",
    )
}
