//! Values under names: putting, proving and listing them.

use std::time::Duration;

use cairn_client::kv::{self, Call, ListOptions, Put, PutOptions, ReadOptions, Write};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::entry::Signer;
use cairn_ledger::verify;
use pyo3::prelude::*;
use pyo3::types::PyTuple;

use crate::key::Key;
use crate::offline::id;
use crate::runtime::{log_warning, raised, wait};

/// The fields of `Written` in `ledger.py`.
pub type Written = (u64, String, u64, bool, bool, bool);

/// Passes warnings to the logger.
struct Warnings;

impl Progress for Warnings {
    fn at(&self, _: u64, _: u64) {}

    fn note(&self, text: &str) {
        log_warning(text);
    }
}

pub fn put(
    py: Python<'_>,
    session: &Session,
    values: Vec<(String, Vec<u8>, Option<u64>)>,
    is_public: bool,
    options: PutOptions,
    author: &Key,
) -> PyResult<Vec<Written>> {
    let write = |(name, value, if_version): (String, Vec<u8>, Option<u64>)| {
        Write::from(Put {
            name,
            value: value.into(),
            is_public,
            if_version,
        })
    };
    let writes = Vec::from_iter(values.into_iter().map(write));
    // A long list has the timeout once for each thousand values.
    let timeout = (session.timeout()).saturating_mul(1 + (writes.len() / 1_000) as u32);
    let work = async {
        let mut call = Call::begin(session, &writes, &author.0, &()).await?;
        call.options = options;
        call.run().await
    };
    let rows = wait(py, timeout, work)?;
    if let Err(failure) = kv::check_rows(&writes, &rows) {
        let refused = writes.iter().zip(&rows);
        let refused =
            refused.filter(|(_, row)| row.decision.outcome.refusal() == failure.refused_for());
        let names = Vec::from_iter(refused.map(|(write, _)| &write.put.name));
        let error = raised(py, &failure);
        error.value(py).setattr("names", PyTuple::new(py, names)?)?;
        return Err(error);
    }
    let fields = |written: kv::Written| {
        let kv::Written {
            version,
            entry_id,
            leaf_index,
            is_new,
            is_replaced,
            is_erased,
            ..
        } = written;
        (
            version,
            entry_id.to_string(),
            leaf_index,
            is_new,
            is_replaced,
            is_erased,
        )
    };
    Ok(rows
        .into_iter()
        .filter_map(|row| row.written)
        .map(fields)
        .collect())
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

pub fn list(
    py: Python<'_>,
    session: &Session,
    author: &str,
    prefix: &str,
    own_key: Option<&Key>,
    allow_revoked: bool,
) -> PyResult<String> {
    let (author, mut options) = (id(py, "the author's id", author)?, ListOptions::default());
    options.prefix = prefix;
    options.allow_revoked = allow_revoked;
    options.own_key = own_key.map(|key| &key.0 as &dyn Signer);
    // The length of the register is not known, and each of its calls has the timeout.
    let limit = Duration::from_secs(86_400);
    let listing = wait(py, limit, kv::list(session, &author, options, &Warnings))?;
    Ok(cairn_json::kv::listing(&listing).to_string())
}
