//! Generates `proto/src/generated` from the files in `proto/cairn/v1`: messages, tonic services (behind the `grpc`
//! feature), the descriptor set for reflection, the field tables that the canonical walk follows, and the methods that
//! are served over HTTP, with their description.
//!
//! ```sh
//! tools/generate    # runs this program; do that after each change of a .proto file
//! ```
//!
//! The generated files are in the repository: the compilers of Protocol Buffers would be a tenth of the first build.
//! A test fails where the files are not what this generator writes.
//!
//! `rust` writes the messages and services.
//! `pins` reads `schema.toml`, and `labels` reads `labels.toml`. `http` creates the table of HTTP endpoints, and `openapi` describes them, with
//! limits and examples from `openapi_requests`, and what nodes add to responses from `openapi_facts`. `terms` reads
//! `terms.toml`, and writes it as Rust for `apps/office` and as TypeScript for `web`. `page_fields` writes the fields of
//! bodies for `web`, and `python_fields` those of all messages for the Python verifier. `reference` writes the pages
//! on the API and on rejections in `docs/reference/`.

mod http;
mod labels;
mod openapi;
mod openapi_facts;
mod openapi_requests;
mod page_fields;
mod pins;
mod python_fields;
mod reference;
mod rust;
mod terms;

use std::collections::HashMap;
use std::error::Error;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use labels::Labels;
use pins::{Pin, Pins};
use prost::Message as _;
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::source_code_info::Location;
use prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorProto, FileDescriptorSet};
use terms::Terms;

/// The folder of the generated sources of `cairn-proto`, from the top of the repository.
const GENERATED: &str = "proto/src/generated";

fn main() -> Result<(), Box<dyn Error>> {
    generate(&proto().join(".."))
}

/// The folder `proto/` of this checkout.
fn proto() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Leaves a file alone that has this content already, so that Cargo does not compile it again.
fn write(path: PathBuf, content: impl AsRef<[u8]>) -> std::io::Result<()> {
    if fs::read(&path).is_ok_and(|old| old == content.as_ref()) {
        return Ok(());
    }
    fs::create_dir_all(path.parent().unwrap_or(&path))?;
    fs::write(path, content)
}

/// Writes all generated files below `top`, the top of a repository.
fn generate(top: &Path) -> Result<(), Box<dyn Error>> {
    let out = top.join(GENERATED);
    let proto = proto();
    let mut files: Vec<PathBuf> = fs::read_dir(proto.join("cairn/v1"))?
        .map(|entry| entry.map(|e| e.path()))
        .collect::<Result<_, _>>()?;
    files.retain(|path| path.extension().is_some_and(|e| e == "proto"));
    files.sort();

    let descriptors = protox::compile(&files, [&proto])?;
    write(out.join("descriptors.bin"), descriptors.encode_to_vec())?;
    let labels = Labels::read(&proto.join("cairn/v1/labels.toml"), &descriptors)?;
    let pins = Pins::parse(&fs::read_to_string(proto.join(pins::PATH))?)?;
    write(
        out.join("schema.rs"),
        schema(&descriptors, &labels, pins.clone())?,
    )?;
    let terms = fs::read_to_string(proto.join("cairn/v1/terms.toml"))?;
    let terms = Terms::parse(&terms, &descriptors, &labels)
        .map_err(|error| format!("proto/cairn/v1/terms.toml: {error}"))?;
    write(out.join("reasons.rs"), terms.reasons()?)?;
    write(top.join(terms::RUST), terms.rust()?)?;
    write(top.join(terms::TYPESCRIPT), terms.typescript()?)?;
    let fields = page_fields::typescript(&descriptors, &labels)?;
    write(top.join(page_fields::PATH), fields)?;
    let fields = python_fields::python(&descriptors, &pins)?;
    write(top.join(python_fields::PATH), fields)?;
    let routes = http::routes(&descriptors)?;
    write(out.join("routes.rs"), http::table(&routes)?)?;
    let facts = fs::read_to_string(proto.join("..").join(openapi_facts::PATH))?;
    let description = openapi::description(
        &descriptors,
        &pins,
        &routes,
        &openapi_facts::Facts::parse(&facts)?,
    )?;
    write(top.join(openapi::PATH), description)?;
    let examples = fs::read_to_string(proto.join("generator/examples.toml"))?;
    write(
        top.join(reference::API),
        reference::api(&descriptors, &examples)?,
    )?;
    write(
        top.join(reference::REJECTIONS),
        reference::rejections(&descriptors)?,
    )?;

    write(out.join(rust::FILE), rust::source(&descriptors)?)?;
    Ok(())
}

/// One `Schema` per message, its fields ascending by tag, and one `Enum` per enum, as `src/schema.rs`
/// defines them; each with its comment.
fn schema(
    set: &FileDescriptorSet,
    labels: &Labels,
    mut pins: Pins,
) -> Result<String, Box<dyn Error>> {
    let mut text = String::new();
    // What only the operator's socket serves is neither signed nor shown as JSON.
    let files = set.file.iter();
    for file in files.filter(|file| !file.name().ends_with("/admin_service.proto")) {
        let docs = Docs::of(file);
        for (at, e) in (0..).zip(&file.enum_type) {
            let doc = |value| docs.at(&[ENUMS, at, VALUES, value]);
            enum_schema(&mut text, e, doc, labels, &mut pins)?;
        }
        for (at, message) in (0..).zip(&file.message_type) {
            message_schema(&mut text, message, &docs, at, labels, &mut pins)?;
        }
    }
    pins.finish()?;
    Ok(text + &labels.marks())
}

/// Numbers of fields in `descriptor.proto`, of which the paths of comments are made.
const SERVICES: i32 = 6;
const METHODS: i32 = 2;
const MESSAGES: i32 = 4;
const ENUMS: i32 = 5;
const FIELDS: i32 = 2;
const VALUES: i32 = 2;

/// The comments of one file.
struct Docs(HashMap<Vec<i32>, String>);

impl Docs {
    fn of(file: &FileDescriptorProto) -> Docs {
        let source = file.source_code_info.clone().unwrap_or_default();
        let comment = |location: Location| {
            let lines: Vec<&str> = location.leading_comments().lines().map(str::trim).collect();
            (location.path.clone(), lines.join(" "))
        };
        Docs(source.location.into_iter().map(comment).collect())
    }

    /// Above what stands there, or empty.
    fn at(&self, path: &[i32]) -> &str {
        self.0.get(path).map_or("", |doc| doc.trim())
    }
}

fn enum_schema<'a>(
    text: &mut String,
    e: &EnumDescriptorProto,
    doc: impl Fn(i32) -> &'a str,
    labels: &Labels,
    pins: &mut Pins,
) -> Result<(), Box<dyn Error>> {
    let name = constant(e.name());
    let prefix = format!("{name}_");
    writeln!(
        text,
        "/// `{}`\npub static {name}: Enum = Enum {{ prefix: {prefix:?}, values: &[",
        e.name()
    )?;
    for (at, value) in (0..).zip(&e.value) {
        let (full, number) = (value.name(), value.number());
        let name = full.strip_prefix(&prefix).unwrap_or(full);
        let doc = doc(at);
        let since = pins.take(e.name(), name, number, doc)?.since;
        writeln!(
            text,
            "    Value {{ number: {number}, name: {name:?}, doc: doc!({doc:?}), label: {}, since: {since} }},",
            labels.row(e.name(), name),
        )?;
    }
    writeln!(text, "] }};")?;
    Ok(())
}

fn message_schema(
    text: &mut String,
    message: &DescriptorProto,
    docs: &Docs,
    at: i32,
    labels: &Labels,
    pins: &mut Pins,
) -> Result<(), Box<dyn Error>> {
    if !message.nested_type.is_empty() {
        return Err(format!("{} has a nested type, which is not allowed", message.name()).into());
    }
    let mut fields: Vec<_> = (0..).zip(&message.field).collect();
    fields.sort_by_key(|(_, f)| f.number());
    let mut rows = String::new();
    for (place, field) in fields {
        let referred = || constant(field.type_name().rsplit('.').next().unwrap_or_default());
        let kind = match field.r#type() {
            Type::Uint32 => "Kind::Uint32".to_owned(),
            Type::Uint64 => "Kind::Uint64".to_owned(),
            Type::Bool => "Kind::Bool".to_owned(),
            Type::Bytes => "Kind::Bytes".to_owned(),
            Type::String => "Kind::String".to_owned(),
            Type::Enum => format!("Kind::Enum(&{})", referred()),
            Type::Message => format!("Kind::Message(&{})", referred()),
            other => return Err(format!("{}: {other:?} is not allowed", field.name()).into()),
        };
        let repeated = field.label() == Label::Repeated;
        let doc = docs.at(&[MESSAGES, at, FIELDS, place]);
        let Pin {
            since,
            ascending,
            holds,
        } = pins.take(message.name(), field.name(), field.number(), doc)?;
        let choice = field.oneof_index.is_some();
        let holds = match &holds {
            Some(held) => format!("Some(&{})", constant(held)),
            None => "None".to_owned(),
        };
        writeln!(
            rows,
            "    Field {{ tag: {}, name: {:?}, doc: doc!({doc:?}), label: {}, kind: {kind}, repeated: {repeated}, ascending: {ascending}, since: {since}, choice: {choice}, holds: {holds} }},",
            field.number(),
            field.name(),
            labels.row(message.name(), field.name()),
        )?;
    }
    let (name, doc) = (message.name(), docs.at(&[MESSAGES, at]));
    writeln!(
        text,
        "pub(crate) static {}: Schema = Schema {{ name: \"{name}\", doc: doc!({doc:?}), label: {}, fields: &[\n{rows}] }};\n\
         impl Described for crate::v1::{name} {{ fn schema() -> &'static Schema {{ &{} }} }}",
        constant(name),
        labels.row(name, labels::ITSELF),
        constant(name),
    )?;
    Ok(())
}

/// `LotteryOpen` as `LOTTERY_OPEN`.
fn constant(name: &str) -> String {
    let mut out = String::new();
    for (i, c) in name.chars().enumerate() {
        if i > 0 && c.is_ascii_uppercase() {
            out.push('_');
        }
        out.push(c.to_ascii_uppercase());
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_files_match_the_protos() {
        let fresh = tempfile::tempdir().expect("a folder");
        generate(fresh.path()).expect("the protos compile");
        let names = fs::read_dir(fresh.path().join(GENERATED)).expect("a folder");
        let mut names: Vec<_> = names
            .map(|entry| entry.expect("a file").file_name())
            .map(|name| format!("{GENERATED}/{}", name.display()))
            .collect();
        assert_eq!(names.len(), 5, "{names:?}");
        names.extend([terms::RUST, terms::TYPESCRIPT, page_fields::PATH].map(str::to_owned));
        names.extend(
            [
                python_fields::PATH,
                openapi::PATH,
                reference::API,
                reference::REJECTIONS,
            ]
            .map(str::to_owned),
        );
        for name in &names {
            let kept = fs::read(proto().join("..").join(name)).expect(name);
            let new = fs::read(fresh.path().join(name)).expect(name);
            assert!(kept == new, "{name} is out of date: run tools/generate");
        }
    }
}
