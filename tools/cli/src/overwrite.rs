//! Decides, before a command runs, whether its results may replace the files that the user has specified.
//!
//! A result replaces only an empty file or an earlier result of its kind, and never an input of the same command.

use std::path::PathBuf;

use cairn_audit::lottery::record;
use cairn_client::irreplaceable::Irreplaceable;
use cairn_client::result_kind::ResultKind::{
    self, Continued, Labelled, List, Prefixed, Recognised,
};
use cairn_client::result_kind::expect_replaceable;
use cairn_office::lottery::files::tag_files;
use cairn_office::print::is_own_workbook;
use clap::ArgMatches;

use crate::exit::Failure;

/// The flags that name a result, besides `--out` and those that end with `-out`.
const OUTPUTS: [&str; 7] = [
    "for_audit",
    "links",
    "not_renewed",
    "paper",
    "png",
    "receipt",
    "svg",
];
/// The inputs that `--out` may update: an earlier checkpoint, a draft, and the codes of earlier runs.
const UPDATED: [&str; 3] = ["draft", "held", "issued"];

/// A picture of a QR code.
pub const PNG: ResultKind = Prefixed(b"\x89PNG");
const SVG: ResultKind = Prefixed(b"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 ");
const HTML: ResultKind = Prefixed(b"<!DOCTYPE html>");
const TAGS: ResultKind = Recognised(|path| tag_files::announced(path).is_some());
const WORKBOOK: ResultKind = Recognised(is_own_workbook);

/// What a flag of a command writes. `None`: the command decides, because it only creates new files, or has to read the
/// ledger first.
fn written(command: &[&str], flag: &str) -> Option<&'static [ResultKind]> {
    Some(match (command, flag) {
        (["key" | "genesis", _] | ["entry", "new"] | [_, "init" | "rekey"], "out")
        | (["lottery", "check" | "present"], "receipt")
        | (_, "body_out" | "value_out") => return None,
        (_, "png") => &[PNG],
        (_, "svg") => &[SVG],
        (_, "paper") | ([_, "report"], "out") => &[HTML],
        (
            ["proof", ..]
            | ["kv", "get" | "history"]
            | ["audit", "code" | "authority"]
            | ["code", "status"],
            "out",
        )
        | (["evidence", "record"], "receipt") => &[ResultKind::PROOF],
        (["checkpoint", "show"], "out") => &[Continued(Irreplaceable::Checkpoint)],
        (["audit", "evidence"], "out") => &[Continued(Irreplaceable::Evidence)],
        (["trust", "export"], "out") => {
            &[Labelled("CAIRN TRUST"), Labelled("CAIRN TRUST SUPPLEMENT")]
        }
        (["kv", "list"], "out") => &[List(&["name", "value", "listed_version"])],
        (["kv", "list"], "restricted_out") => {
            &[List(&["name", "restricted_value", "listed_version"])]
        }
        (["code", "issue"], "out") => &[Continued(Irreplaceable::IssuedCodes)],
        (["code", "issue"], "links") => &[List(&["link"])],
        (["code", "order"], "receipt") => &[Continued(Irreplaceable::UnfinishedOrder)],
        (["code", "renew"], "not_renewed") => &[List(&["code", "list_line", "status"])],
        (["inbox", "get"], "out") => &[ResultKind::DRAFT, TAGS],
        (["lottery", "tag", _], "out") => &[TAGS],
        (["lottery", "export"], "out") => &[Prefixed(record::MAGIC)],
        (["lottery", "receipt"], "out") => &[Continued(Irreplaceable::Receipt)],
        (["lottery", "receipt"], "for_audit") => &[Continued(Irreplaceable::Receipts)],
        (["lottery", "roster"], "out") => &[List(&["number"]), List(&["serial"]), WORKBOOK],
        (["lottery", "workbook"], "out") => &[WORKBOOK],
        (["lottery", "winners"], "out") => &[List(&["tier", "rank", "serial"])],
        (["lottery", "sms"], "out") => &[
            List(&["手机号码", "短信内容", "链接", "编号"]),
            List(&["telephone", "text", "link", "number"]),
            List(&["secret_receipt_link", "receipt_number"]),
        ],
        // The step also refuses to replace a draft that others have signed.
        _ => &[ResultKind::DRAFT],
    })
}

/// Fails if a result would replace an input, however the two paths are spelled, or a file of another kind.
pub fn check(command: &[&str], matches: &ArgMatches) -> Result<(), Failure> {
    if let Some((_, inner)) = matches.subcommand() {
        return check(command, inner);
    }
    let mut files = Vec::new();
    for id in matches.ids().map(|id| id.as_str()) {
        let paths = matches.try_get_many::<PathBuf>(id).ok().flatten();
        let existing = paths.into_iter().flatten().filter(|path| path.is_file());
        files.extend(existing.filter_map(|path| Some((id, path.canonicalize().ok()?))));
    }
    for (output, path) in files.iter().filter(|(id, _)| is_output(id)) {
        let is_input = |id: &str| id != *output && !(*output == "out" && UPDATED.contains(&id));
        if let Some((input, _)) = files
            .iter()
            .find(|(id, other)| other == path && is_input(id))
        {
            return Err(Failure::usage(format!(
                "--{} would overwrite {}, which is also the argument \"{}\"; nothing was written: choose another file",
                output.replace('_', "-"),
                path.display(),
                input.replace('_', "-"),
            )));
        }
        if let Some(kinds) = written(command, output) {
            let paths = matches.get_many::<PathBuf>(output).into_iter().flatten();
            paths
                .into_iter()
                .try_for_each(|path| expect_replaceable(path, kinds))?;
        }
    }
    Ok(())
}

fn is_output(id: &str) -> bool {
    id == "out" || id.ends_with("_out") || OUTPUTS.contains(&id)
}
