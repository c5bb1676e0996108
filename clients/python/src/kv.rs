//! Values under names: putting, proving and listing them.

use cairn_client::kv::{
    self, Call, Goal, ListOptions, Mode, Put, PutOptions, ReadOptions, Report, Write,
};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_json::kv::{ListedValue, ListingSummary};
use cairn_json::write;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::verify;
use pyo3::prelude::*;
use pyo3::types::PyTuple;

use crate::key::Key;
use crate::offline::id;
use crate::runtime::{UNLIMITED, WriteCall, log_warning, raised, wait};

/// A name, its value, whether that is public, and the version that it expects.
pub type Value = (String, Vec<u8>, bool, Option<u64>);

/// Passes warnings to the logger.
struct Warnings;

impl Progress for Warnings {
    fn at(&self, _: u64, _: u64) {}

    fn note(&self, text: &str) {
        log_warning(text);
    }
}

/// What a put does: the fields of `_Put` in `ledger.py`.
#[derive(FromPyObject)]
pub struct PutRequest {
    values: Vec<Value>,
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
    let writes = writes(request.values);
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

fn writes(values: Vec<Value>) -> Vec<Write> {
    let write = |(name, value, is_public, if_version): Value| {
        Write::from(Put {
            name,
            value: value.into(),
            is_public,
            if_version,
        })
    };
    values.into_iter().map(write).collect()
}

pub fn prove(
    py: Python<'_>,
    session: &Session,
    author: &str,
    name: &str,
    is_history: bool,
    own_key: Option<&Key>,
    allow_revoked: bool,
) -> PyResult<(Vec<u8>, String)> {
    let (author, mut options) = (id(py, "the author's id", author)?, ReadOptions::default());
    options.with_history = is_history;
    options.allow_revoked = allow_revoked;
    options.own_key = own_key.map(|key| &key.0 as &dyn Signer);
    let proven = wait(
        py,
        session.timeout(),
        kv::read(session, &author, name, options),
    )?;
    let facts = proven.facts(session).to_string();
    Ok((verify::write_file(&proven.file).to_vec(), facts))
}

/// The arguments of a listing or a watch: the fields of `_Search` in `ledger.py`.
#[derive(FromPyObject)]
pub struct Search {
    pub author: String,
    pub prefix: String,
    pub own_key: Option<Py<Key>>,
    pub allow_revoked: bool,
    pub without_index: bool,
    pub trust_one_index: bool,
}

pub fn list(py: Python<'_>, session: &Session, search: &Search) -> PyResult<Listing> {
    let author = id(py, "the author's id", &search.author)?;
    let own_key = search.own_key.as_ref();
    let mut options = ListOptions::default();
    options.prefix = &search.prefix;
    options.own_key = own_key.map(|key| &key.get().0 as &dyn Signer);
    options.allow_revoked = search.allow_revoked;
    options.without_index = search.without_index;
    options.trust_one_index = search.trust_one_index;
    let listing = wait(
        py,
        UNLIMITED,
        kv::list(session, &author, options, &Warnings),
    )?;
    Ok(Listing(listing))
}

/// An author's present values.
#[pyclass(module = "cairn._cairn")]
pub struct Listing(kv::Listing);

#[pymethods]
impl Listing {
    /// The listing without its values, as JSON.
    fn summary(&self) -> String {
        write::text(&ListingSummary::of(&self.0))
    }

    /// Removes the first value, and returns it as JSON. All at once would need much more memory.
    fn take_value(&mut self) -> Option<String> {
        let (name, latest) = self.0.values.pop_first()?;
        Some(write::text(&ListedValue::of(name, &latest)))
    }
}
