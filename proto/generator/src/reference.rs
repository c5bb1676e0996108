//! The references of the API and of rejections, from the comments of the `.proto` files and from
//! `examples.toml`.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt::{self, Write as _};

use prost_types::field_descriptor_proto::Label;
use prost_types::{FieldDescriptorProto, FileDescriptorSet, MethodDescriptorProto};

use crate::http::MARK;
use crate::{Docs, ENUMS, FIELDS, MESSAGES, METHODS, SERVICES, VALUES};

/// The page of all methods.
pub const API: &str = "docs/reference/api.md";
/// The page of all values of `RejectReason`.
pub const REJECTIONS: &str = "docs/reference/rejections.md";

const GENERATED: &str =
    "This page is generated from `proto/cairn/v1/` by `cargo run -p cairn-proto-generator`.";
/// Stands in a method's section if `examples.toml` lacks it. A test looks for this.
const NO_EXAMPLE: &str = "There is no example.";

/// The rows of a table of fields, by the message's name.
type Tables = BTreeMap<String, Vec<String>>;

/// Every method with its fields and an example. `examples` has an `introduction`, and a table of
/// commands for each service.
pub fn api(set: &FileDescriptorSet, examples: &str) -> Result<String, Box<dyn Error>> {
    let examples: toml::Table = examples.parse()?;
    let introduction = examples.get("introduction").and_then(|text| text.as_str());
    let introduction = introduction.ok_or("examples.toml has no introduction")?;
    let mut page = format!("# gRPC and HTTP\n\n{GENERATED}\n\n{introduction}");
    let tables = tables(set);
    let mut files: Vec<_> = set.file.iter().collect();
    // What everybody may call comes first.
    let first = ["/ledger_", "/lottery_", "/code_"];
    files.sort_by_key(|file| first.map(|name| !file.name().contains(name)));
    for file in files {
        let docs = Docs::of(file);
        for (at, service) in (0..).zip(&file.service) {
            let (name, doc) = (service.name(), docs.at(&[SERVICES, at]));
            write!(
                page,
                "\n## {name}\n\n{doc} The service is defined in [{0}](../../proto/{0}).\n",
                file.name()
            )?;
            for (place, method) in (0..).zip(&service.method) {
                let example = examples
                    .get(name)
                    .and_then(|all| all.get(method.name())?.as_str());
                let doc = docs.at(&[SERVICES, at, METHODS, place]);
                section(&mut page, method, doc, &tables)?;
                match example {
                    Some(example) => write!(page, "\n```sh\n{}\n```\n", example.trim())?,
                    None => write!(page, "\n{NO_EXAMPLE}\n")?,
                }
            }
        }
    }
    Ok(page)
}

fn section(
    page: &mut String,
    method: &MethodDescriptorProto,
    doc: &str,
    tables: &Tables,
) -> fmt::Result {
    let (doc, address) = doc.split_once(MARK).unwrap_or((doc, ""));
    write!(page, "\n### {}\n\n{}", method.name(), doc.trim())?;
    if !address.is_empty() {
        write!(page, " Over HTTP: `{address}`.")?;
    }
    writeln!(page)?;
    for (what, message, is_stream) in [
        ("request", method.input_type(), method.client_streaming()),
        ("response", method.output_type(), method.server_streaming()),
    ] {
        let rows = tables
            .get(last_part(message))
            .filter(|rows| !rows.is_empty());
        if let Some(rows) = rows {
            let stream = if is_stream { ", a stream" } else { "" };
            write!(
                page,
                "\n| {what}{stream} | type | meaning |\n|---|---|---|\n{}",
                rows.concat()
            )?;
        }
    }
    Ok(())
}

fn tables(set: &FileDescriptorSet) -> Tables {
    let mut tables = Tables::new();
    for file in &set.file {
        let docs = Docs::of(file);
        for (at, message) in (0..).zip(&file.message_type) {
            let row = |(place, field): (i32, &FieldDescriptorProto)| {
                let doc = cell(docs.at(&[MESSAGES, at, FIELDS, place]));
                format!("| `{}` | {} | {doc} |\n", field.name(), type_of(field))
            };
            let rows = (0..).zip(&message.field).map(row).collect();
            tables.insert(message.name().to_owned(), rows);
        }
    }
    tables
}

fn type_of(field: &FieldDescriptorProto) -> String {
    let name = match field.type_name() {
        "" => field
            .r#type()
            .as_str_name()
            .replace("TYPE_", "")
            .to_lowercase(),
        name => last_part(name).to_owned(),
    };
    match field.label() {
        Label::Repeated => format!("repeated {name}"),
        _ => name,
    }
}

/// `.cairn.v1.Header` as `Header`.
fn last_part(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or_default()
}

fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}

/// Every reason for which the rules reject an entry.
pub fn rejections(set: &FileDescriptorSet) -> Result<String, fmt::Error> {
    let mut page = format!(
        "# Rejection reasons\n\n{GENERATED}\n\n\
         If an entry breaks a rule, the ledger rejects the entry with one of these values of `RejectReason`. The \
         rejected entry stays in the block, and changes nothing else. `cairn entry status` prints the reason, and \
         `cairn entry check` predicts the reason for a draft. The [errors](node.md#errors) of failed calls are \
         listed separately.\n\n\
         | reason | number | meaning |\n|---|---|---|\n"
    );
    for file in &set.file {
        let docs = Docs::of(file);
        for (at, reasons) in (0..)
            .zip(&file.enum_type)
            .filter(|(_, e)| e.name() == "RejectReason")
        {
            for (place, value) in (0..).zip(&reasons.value).skip(1) {
                let name = value.name().replace("REJECT_REASON_", "");
                let doc = cell(docs.at(&[ENUMS, at, VALUES, place]));
                writeln!(page, "| `{name}` | {} | {doc} |", value.number())?;
            }
        }
    }
    Ok(page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_method_has_an_example() {
        let page = std::fs::read_to_string(crate::proto().join("..").join(API)).expect(API);
        for section in page.split("\n### ") {
            let method = section.lines().next().unwrap_or_default();
            // curl cannot sign a request to the inbox.
            let suits_curl = section.contains("Over HTTP: ") && !section.contains("/api/v1/inbox");
            let has_both = !suits_curl || section.contains("\ncurl ");
            assert!(
                !section.contains(NO_EXAMPLE) && has_both,
                "proto/generator/examples.toml lacks an example of {method}"
            );
        }
    }
}
