//! Readers that keep a state between calls: of the log, and of one register's changes.

use std::sync::{Arc, Mutex, PoisonError};

use cairn_client::cause_key::NODE_BEHIND;
use cairn_client::entries::{self, Page};
use cairn_client::failure::Failure;
use cairn_client::kv::{self, WatchOptions};
use cairn_client::session::Session;
use cairn_json::log::{self, LogReader, MapKey};
use cairn_ledger::verify::VerifiedValue;
use pyo3::prelude::*;

use crate::closer::Closer;
use crate::listing::Search;
use crate::offline::id;
use crate::runtime::UNLIMITED;

/// The changes of one author's register.
#[pyclass(module = "cairn._cairn")]
pub struct Watch {
    watch: Arc<Mutex<kv::Watch>>,
    closer: Closer,
    /// The process that opened it.
    process: u32,
}

/// A forked process does not close what it inherited: that could wait for threads that it does not have.
impl Drop for Watch {
    fn drop(&mut self) {
        if self.process != std::process::id() {
            std::mem::forget(self.watch.clone());
        }
    }
}

impl Watch {
    pub fn open(
        py: Python<'_>,
        session: &Session,
        search: Search,
        cursor: Option<String>,
        closer: Closer,
    ) -> PyResult<Watch> {
        let author = id(py, "the author's id", &search.author)?;
        let mut options = WatchOptions::default();
        options.own_key = search.shared_key();
        options.prefix = search.prefix;
        options.cursor = cursor;
        options.allow_revoked = search.allow_revoked;
        options.without_index = search.without_index;
        options.trust_one_index = search.trust_one_index;
        let watch = closer.wait(py, session.timeout(), kv::watch(session, &author, options))?;
        Ok(Watch {
            watch: Arc::new(Mutex::new(watch)),
            closer,
            process: std::process::id(),
        })
    }
}

#[pymethods]
impl Watch {
    /// Waits for the next change, and returns it as JSON.
    fn next_change(&mut self, py: Python<'_>) -> PyResult<String> {
        let mut watch = self.watch.lock().unwrap_or_else(PoisonError::into_inner);
        let change = self.closer.wait(py, UNLIMITED, watch.next())?;
        Ok(cairn_json::write::text(&cairn_json::kv::Change::of(
            &change,
        )))
    }
}

/// Remembers the author of each key while the log is read.
#[pyclass(module = "cairn._cairn")]
pub struct PageReader {
    reader: Mutex<LogReader>,
    closer: Closer,
}

#[pymethods]
impl PageReader {
    #[new]
    fn new(closer: &Closer) -> PageReader {
        PageReader {
            reader: Mutex::default(),
            closer: closer.clone(),
        }
    }
}

impl PageReader {
    /// Verified entries from a leaf on, as JSON, and the leaf after them.
    pub fn page(
        &mut self,
        py: Python<'_>,
        session: &Session,
        start_leaf: u64,
        size: u32,
        with_bodies: bool,
    ) -> PyResult<(Vec<String>, u64)> {
        let PageReader { reader, closer } = self;
        let reader = reader.get_mut().unwrap_or_else(PoisonError::into_inner);
        reader.next_page();
        let fetch = || complete_page(session, start_leaf, size, with_bodies);
        let page = closer.wait(py, session.timeout(), session.with_each_node(fetch))?;
        let first = page.verified.first();
        let tree_size = first.map_or(0, |entry| entry.checkpoint.header().tree_size);
        loop {
            match reader.show(&page.entries, &page.verified, with_bodies) {
                Ok(shown) => {
                    let shown = shown.iter().map(cairn_json::write::text).collect();
                    return Ok((shown, page.next_leaf));
                }
                Err(keys) => {
                    for key in &keys {
                        let proof = prove(session, key, tree_size);
                        reader.add(closer.wait(py, session.timeout(), proof)?);
                    }
                }
            }
        }
    }
}

async fn complete_page(
    session: &Session,
    start_leaf: u64,
    size: u32,
    with_bodies: bool,
) -> Result<Page, Failure> {
    let page = entries::page(session, start_leaf, size, with_bodies).await?;
    if with_bodies && let Some(leaf) = log::lacks_writes(&page.entries, &page.verified) {
        let node = session.node();
        let message = format!("{node} omitted the public body at leaf {leaf}");
        return Err(Failure::invalid_proof(message));
    }
    Ok(page)
}

/// Proves a key under a log of at least this size. Authors of keys and erasures never change, so any age will do.
async fn prove(session: &Session, key: &MapKey, tree_size: u64) -> Result<VerifiedValue, Failure> {
    let session = &session.at_any_age();
    let covers = move |value: &VerifiedValue| value.checkpoint.header().tree_size >= tree_size;
    let ask = move || Box::pin(session.map_value(&key.0, &key.1));
    let value = session.first_where(ask, covers).await?;
    if !covers(&value) {
        let message =
            format!("no node proves its map for a log of {tree_size} entries; call again");
        return Err(Failure::unknown(message).with_key(NODE_BEHIND));
    }
    Ok(value)
}
