//! Values under names: writing, deleting and proving them.

use cairn_client::kv::{
    self, Call, DeleteOptions, Goal, Mode, Put, PutOptions, Question, ReadOptions, Report, Write,
};
use cairn_client::session::Session;
use cairn_json::kv::ValuesFacts;
use cairn_json::write;
use cairn_ledger::apps::kv::decide::add_conditions;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use pyo3::prelude::*;
use pyo3::types::PyTuple;

use crate::key::Key;
use crate::offline::id;
use crate::runtime::{WriteCall, raised, usage, wait};

/// One write of a call. The last field is the version that the write expects.
#[derive(FromPyObject)]
enum Row {
    /// A name, its value, and whether that is public.
    Value(String, Vec<u8>, bool, Option<u64>),
    /// A name, and the reason for its deletion.
    Deletion(String, String, Option<u64>),
}

/// What a put does: the fields of `_Put` in `_registers.py`.
#[derive(FromPyObject)]
pub struct PutRequest {
    rows: Vec<Row>,
    conditions: Vec<(String, u64)>,
    mode: String,
    idempotency_key: Option<String>,
    allow_confusable: bool,
    allow_unerasable: bool,
    allow_guessable: bool,
}

/// Records the values, and returns their versions as JSON.
pub fn put(
    py: Python<'_>,
    session: &Session,
    request: PutRequest,
    author: &Key,
) -> PyResult<String> {
    let rows = run(py, session, request, Goal::Record, author)?.rows;
    let written = rows.iter().filter_map(|row| row.written.as_ref());
    Ok(write::text(&Vec::from_iter(written)))
}

/// The canonical bytes of the signed transaction. `None`: the transaction needs no entry.
pub fn draft(
    py: Python<'_>,
    session: &Session,
    request: PutRequest,
    author: &Key,
) -> PyResult<Option<Vec<u8>>> {
    let draft = run(py, session, request, Goal::Draft, author)?.drafts.pop();
    Ok(draft.map(|entry| canonical::encode(&entry).to_vec()))
}

/// Raises the error of the refused rows, with their `names`.
fn run(
    py: Python<'_>,
    session: &Session,
    request: PutRequest,
    goal: Goal,
    author: &Key,
) -> PyResult<Report> {
    let mode = match request.mode.as_str() {
        "single" => Mode::Single,
        "list" => Mode::List,
        _ => Mode::Transaction,
    };
    let mut options = PutOptions::default();
    options.idempotency_key = request.idempotency_key.as_deref();
    options.allow_confusable = request.allow_confusable;
    options.allow_guessable = request.allow_guessable;
    options.allow_unerasable = request.allow_unerasable;
    let mut writes = Vec::from_iter(request.rows.into_iter().map(Write::from));
    add_conditions(&mut writes, request.conditions).map_err(|why| usage(py, &why))?;
    // A long list has the timeout once for each thousand values.
    let timeout = (session.timeout()).saturating_mul(1 + (writes.len() / 1_000) as u32);
    let call = WriteCall::new(session, options.idempotency_key);
    let work = Call::new(&call.session, &author.0).run(&writes, options.for_call(mode, goal));
    let report = call.wait(py, timeout, work)?;
    let Err(failure) = kv::check_report(&writes, &report) else {
        return Ok(report);
    };
    let names = report.refusal(&writes).map(|refusal| refusal.names);
    let error = raised(py, &failure);
    let names = PyTuple::new(py, names.unwrap_or_default())?;
    error.value(py).setattr("names", names)?;
    Err(error)
}

impl From<Row> for Write {
    fn from(row: Row) -> Write {
        match row {
            Row::Value(name, value, is_public, if_version) => Write::from(Put {
                name,
                value: value.into(),
                is_public,
                if_version,
            }),
            Row::Deletion(name, reason, if_version) => Write::deletion(name, reason, if_version),
        }
    }
}

/// The arguments of a deletion: the name, the reason, the expected version and the idempotency key.
pub type Deletion = (String, String, Option<u64>, Option<String>);

/// Deletes a name, and returns the version of the deletion as JSON.
pub fn delete(
    py: Python<'_>,
    session: &Session,
    deletion: Deletion,
    author: &Key,
) -> PyResult<String> {
    let (name, reason, if_version, idempotency_key) = deletion;
    let mut options = DeleteOptions::default();
    options.reason = &reason;
    options.if_version = if_version;
    options.idempotency_key = idempotency_key.as_deref();
    let call = WriteCall::new(session, idempotency_key.as_deref());
    let work = kv::delete(&call.session, &name, &author.0, options);
    Ok(write::text(&call.wait(py, session.timeout(), work)?))
}

/// Whose register is read, and how: the fields of `_Read` in `_registers.py`.
#[derive(FromPyObject)]
pub struct Read {
    author: String,
    own_key: Option<Py<Key>>,
    allow_revoked: bool,
}

impl Read {
    fn author(&self, py: Python<'_>) -> PyResult<Hash> {
        id(py, "the author's id", &self.author)
    }

    fn options(&self) -> ReadOptions<'_> {
        let own_key = self.own_key.as_ref();
        let mut options = ReadOptions::default();
        options.allow_revoked = self.allow_revoked;
        options.own_key = own_key.map(|key| &key.get().0 as &dyn Signer);
        options
    }
}

/// The proof of the latest version of a name, or of all versions: its file, and its facts as JSON.
pub fn prove(
    py: Python<'_>,
    session: &Session,
    read: &Read,
    name: &str,
    is_history: bool,
) -> PyResult<(Vec<u8>, String)> {
    let author = read.author(py)?;
    let mut options = read.options();
    options.with_history = is_history;
    let work = kv::read(session, &author, name, options);
    let proven = wait(py, session.timeout(), work)?;
    let facts = proven.facts(session).to_string();
    Ok((verify::write_file(&proven.file).to_vec(), facts))
}

/// The proof of a past version of a name: its file, and its facts as JSON.
pub fn prove_past(
    py: Python<'_>,
    session: &Session,
    read: &Read,
    name: &str,
    question: Question,
) -> PyResult<(Vec<u8>, String)> {
    let author = read.author(py)?;
    let work = kv::past(session, &author, name, question, read.options());
    let proven = wait(py, session.timeout(), work)?;
    let facts = proven.facts(session).to_string();
    Ok((verify::write_file(&proven.file).to_vec(), facts))
}

/// The latest versions of several names under one certificate, as JSON.
pub fn get_many(
    py: Python<'_>,
    session: &Session,
    read: &Read,
    names: &[String],
) -> PyResult<String> {
    let author = read.author(py)?;
    let work = kv::get_many(session, &author, names, read.options());
    let versions = wait(py, session.timeout(), work)?;
    Ok(write::text(&ValuesFacts::of(&versions)))
}
