//! Lists the values of a register, at once or in pages.

use std::sync::{Arc, Mutex, PoisonError};

use cairn_client::kv::{self, ListOptions, ListPagesOptions, Page};
use cairn_client::session::Session;
use cairn_json::kv::{ListedValue, ListingSummary};
use cairn_json::write;
use cairn_ledger::entry::Signer;
use pyo3::prelude::*;

use crate::key::Key;
use crate::offline::id;
use crate::runtime::{UNLIMITED, Warnings, usage, wait};

/// The arguments of a listing or a watch: the fields of `_Search` in `_registers.py`.
#[derive(FromPyObject)]
pub struct Search {
    pub author: String,
    pub prefix: String,
    pub own_key: Option<Py<Key>>,
    pub allow_revoked: bool,
    pub without_index: bool,
    pub trust_one_index: bool,
}

impl Search {
    /// The key that reads restricted values, for a reader that outlives the call.
    pub fn shared_key(&self) -> Option<Arc<dyn Signer>> {
        let key = self.own_key.as_ref()?;
        Some(Arc::new(key.get().0.clone()))
    }
}

pub fn list(
    py: Python<'_>,
    session: &Session,
    search: &Search,
    allow_incomplete: bool,
) -> PyResult<Listing> {
    let author = id(py, "the author's id", &search.author)?;
    let own_key = search.own_key.as_ref();
    let mut options = ListOptions::default();
    options.prefix = &search.prefix;
    options.own_key = own_key.map(|key| &key.get().0 as &dyn Signer);
    options.allow_revoked = search.allow_revoked;
    options.without_index = search.without_index;
    options.trust_one_index = search.trust_one_index;
    options.allow_incomplete = allow_incomplete;
    let work = kv::list(session, &author, options, &Warnings);
    wait(py, UNLIMITED, work).map(Listing)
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

/// A listing that is read page by page.
#[pyclass(module = "cairn._cairn")]
pub struct Pages {
    pages: Arc<Mutex<kv::Pages>>,
    /// The process that opened it.
    process: u32,
}

/// A forked process does not close what it inherited: that could wait for threads that it does not have.
impl Drop for Pages {
    fn drop(&mut self) {
        if self.process != std::process::id() {
            std::mem::forget(self.pages.clone());
        }
    }
}

impl Pages {
    pub fn open(
        py: Python<'_>,
        session: &Session,
        search: Search,
        allow_incomplete: bool,
    ) -> PyResult<Pages> {
        let author = id(py, "the author's id", &search.author)?;
        let mut options = ListPagesOptions::default();
        options.own_key = search.shared_key();
        options.prefix = search.prefix;
        options.allow_revoked = search.allow_revoked;
        options.without_index = search.without_index;
        options.trust_one_index = search.trust_one_index;
        options.allow_incomplete = allow_incomplete;
        let work = kv::list_pages(session, &author, options);
        Ok(Pages {
            pages: Arc::new(Mutex::new(wait(py, session.timeout(), work)?)),
            process: std::process::id(),
        })
    }
}

#[pymethods]
impl Pages {
    /// The values of the next page, as JSON. After the last page, there are no values, but the summary.
    fn next_page(&mut self, py: Python<'_>) -> PyResult<(Vec<String>, Option<String>)> {
        if self.process != std::process::id() {
            let message = "a listing cannot continue after a fork: call list_pages again";
            return Err(usage(py, message));
        }
        let mut pages = self.pages.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(match wait(py, UNLIMITED, pages.next())? {
            Page::Values(values) => {
                let json = |(name, latest)| write::text(&ListedValue::of(name, &latest));
                (values.into_iter().map(json).collect(), None)
            }
            Page::End(listing) => (Vec::new(), Some(write::text(&ListingSummary::of(&listing)))),
        })
    }
}
