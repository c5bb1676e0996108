//! A connection to the nodes of one ledger.

use std::sync::Arc;

use cairn_audit::namesakes;
use cairn_client::failed_nodes::FailedNodes;
use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::kv::Question;
use cairn_client::settings::{Settings, Tls};
use cairn_client::single::FormOptions;
use cairn_client::submit::entry_id;
use cairn_client::{author_entries, drafts, keyed, proofs, session, single, trust};
use cairn_json::author_entries::AuthorEntriesFacts;
use cairn_json::proof::Facts;
use cairn_json::{pass, write};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::verify;
use cairn_proto::v1;
use pyo3::prelude::*;

use crate::closer::Closer;
use crate::follow::{PageReader, Watch};
use crate::key::Key;
use crate::listing::{self, Listing, Pages, Search};
use crate::offline::{decoded, dictionary, id};
use crate::runtime::{UNLIMITED, WriteCall, log_warning, pass_error, raised, seconds, usage, wait};
use crate::{inbox, kv};

/// The kind of an entry, its fields as JSON, whether it is public, and whether it may erase what is in use.
type Form = (String, String, Option<bool>, bool);

/// The arguments of `connect`: the fields of `_Options` in `_connection.py`.
#[derive(FromPyObject)]
struct Options {
    nodes: Vec<String>,
    replicas: Vec<String>,
    chain_id: String,
    timeout: f64,
    max_age: Option<f64>,
    local: bool,
    authority: Option<Vec<u8>>,
    identity: Option<(Vec<u8>, Vec<u8>)>,
}

/// A connection to the nodes of one ledger.
#[pyclass(frozen, module = "cairn._cairn")]
pub struct Session {
    session: Arc<session::Session>,
    /// The process that opened it.
    process: u32,
}

/// A forked process does not close what it inherited: that could wait for threads that it does not have.
impl Drop for Session {
    fn drop(&mut self) {
        if self.process != std::process::id() {
            std::mem::forget(self.session.clone());
        }
    }
}

impl Session {
    fn wait<T: Send>(
        &self,
        py: Python<'_>,
        work: impl Future<Output = Result<T, Failure>> + Send,
    ) -> PyResult<T> {
        wait(py, self.session.timeout(), work)
    }
}

fn status_json(status: &v1::EntryStatus, is_new: bool) -> String {
    write::text(&cairn_json::entry::Status::of(status, is_new))
}

fn proof_pair(proof: proofs::Proof) -> (Vec<u8>, String) {
    let file = verify::write_file(&proof.file);
    (file.to_vec(), proof.facts.to_string())
}

fn keys<'a>(approvers: &'a [PyRef<'_, Key>]) -> Vec<&'a dyn Signer> {
    approvers.iter().map(|key| &key.0 as &dyn Signer).collect()
}

#[pymethods]
impl Session {
    /// Connects to the first node that answers, and checks that it serves this ledger.
    #[staticmethod]
    fn connect(py: Python<'_>, options: Options, closer: &Closer) -> PyResult<Session> {
        let max_age = options.max_age.map(|age| seconds(py, "max_age", age));
        let settings = Settings {
            nodes: options.nodes,
            tls: Tls {
                authority: options.authority,
                identity: options.identity,
            },
            pin: id(py, "the chain id", &options.chain_id)?,
            timeout: seconds(py, "the timeout", options.timeout)?,
            max_age: max_age.transpose()?.filter(|age| *age != UNLIMITED),
            local: options.local,
            failed_nodes: FailedNodes::new(log_warning),
            show_waiting: None,
            outbox: None,
        };
        let settings = settings.with_replicas(options.replicas);
        let session = closer.wait(py, settings.timeout, session::connect(&settings))?;
        Ok(Session {
            session: Arc::new(session),
            process: std::process::id(),
        })
    }

    /// Ends all calls, now and later.
    fn close(&self) {
        self.session.close();
    }

    #[getter]
    fn name(&self) -> String {
        self.session.chain.genesis.name.clone()
    }

    #[getter]
    fn node(&self) -> String {
        self.session.node().to_owned()
    }

    /// Signs an entry and records it. With an idempotency key, the entry that used it is found; without one,
    /// an equal entry that was recorded a short time ago.
    fn record(
        &self,
        py: Python<'_>,
        entry: Form,
        author: &Key,
        approvers: Vec<PyRef<'_, Key>>,
        idempotency_key: Option<&str>,
    ) -> PyResult<String> {
        let (kind, fields, public, erase_in_use) = entry;
        let fields = dictionary(py, &fields)?;
        let approvers = keys(&approvers);
        let call = WriteCall::new(&self.session, idempotency_key);
        let session = &call.session;
        call.wait(py, session.timeout(), async {
            let draft = single::draft_with(
                session,
                &kind,
                fields,
                FormOptions {
                    public,
                    erase_in_use,
                },
            )
            .await?;
            if let Some(key) = idempotency_key {
                let done = keyed::record(session, draft, &author.0, &approvers, key).await?;
                return Ok(status_json(&done.status, done.is_new));
            }
            let single = single::sign(session, draft, &author.0, &approvers, 0).await?;
            let status = single::record(session, &single).await?;
            Ok(status_json(&status, !single.known))
        })
    }

    /// Signs an entry, which is another one each time. Others have time to approve it.
    fn sign(&self, py: Python<'_>, entry: Form, author: &Key) -> PyResult<Vec<u8>> {
        let (kind, fields, public, erase_in_use) = entry;
        let fields = dictionary(py, &fields)?;
        let session = &self.session;
        let entry = self.wait(py, async {
            let draft = single::draft_with(
                session,
                &kind,
                fields,
                FormOptions {
                    public,
                    erase_in_use,
                },
            )
            .await?;
            let draft = drafts::prepare(&session.chain, draft.kind, draft.visibility, draft.body);
            let draft = drafts::mark(session, draft).await?;
            cairn_client::sign::sign_draft(&session.chain, draft, &author.0, &[])
        })?;
        Ok(canonical::encode(&entry).to_vec())
    }

    /// Whose approval a signed entry lacks, in words.
    fn check(&self, py: Python<'_>, entry: &[u8]) -> PyResult<Vec<String>> {
        let entry = decoded(py, entry)?;
        self.wait(py, self.session.check(&entry))
    }

    /// Submits a signed entry, and waits until it is certified.
    fn submit(&self, py: Python<'_>, entry: &[u8]) -> PyResult<String> {
        let entry = decoded(py, entry)?;
        let call = WriteCall::new(&self.session, None);
        let session = &call.session;
        call.wait(py, session.timeout(), async {
            let single = single::look_up(session, entry).await?;
            let status = session.submit(&single.entry, v1::WaitFor::Certified);
            Ok(status_json(&status.await?, !single.known))
        })
    }

    /// The state of an entry, by its id.
    fn status(&self, py: Python<'_>, entry: &str) -> PyResult<String> {
        let id = id(py, "the entry's id", entry)?;
        let status = self.wait(py, self.session.entry_status(&id))?;
        Ok(status_json(&status, false))
    }

    /// The id of a signed entry.
    #[staticmethod]
    fn id_of(py: Python<'_>, entry: &[u8]) -> PyResult<String> {
        Ok(entry_id(&decoded(py, entry)?).to_string())
    }

    /// The verified proof of an entry, by its id or leaf index: its file, and what it proves as JSON.
    fn prove_entry(&self, py: Python<'_>, entry: &str) -> PyResult<(Vec<u8>, String)> {
        let key: EntryKey = entry.parse().map_err(|why: String| usage(py, &why))?;
        self.wait(py, proofs::entry(&self.session, key))
            .map(proof_pair)
    }

    /// The verified proof of a value in the map, or of its absence.
    fn prove_value(
        &self,
        py: Python<'_>,
        namespace: &str,
        key: &[u8],
    ) -> PyResult<(Vec<u8>, String)> {
        let work = proofs::map(&self.session, namespace, key);
        self.wait(py, work).map(proof_pair)
    }

    /// The verified proof of an applicant's result.
    fn prove_applicant(
        &self,
        py: Python<'_>,
        lottery: &str,
        serial: u64,
    ) -> PyResult<(Vec<u8>, String)> {
        let lottery = id(py, "the lottery's id", lottery)?;
        let work = proofs::applicant(&self.session, &lottery, serial);
        self.wait(py, work).map(proof_pair)
    }

    /// Puts values.
    fn put(&self, py: Python<'_>, request: kv::PutRequest, author: &Key) -> PyResult<String> {
        kv::put(py, &self.session, request, author)
    }

    /// Signs a transaction without submitting it.
    fn draft_transaction(
        &self,
        py: Python<'_>,
        request: kv::PutRequest,
        author: &Key,
    ) -> PyResult<Option<Vec<u8>>> {
        kv::draft(py, &self.session, request, author)
    }

    /// Opens a watch of an author's register.
    fn watch(
        &self,
        py: Python<'_>,
        search: Search,
        cursor: Option<String>,
        closer: &Closer,
    ) -> PyResult<Watch> {
        Watch::open(py, &self.session, search, cursor, closer.clone())
    }

    /// Deletes a name.
    fn delete(&self, py: Python<'_>, deletion: kv::Deletion, author: &Key) -> PyResult<String> {
        kv::delete(py, &self.session, deletion, author)
    }

    /// The verified proof of the latest version under a name, or of all.
    fn prove_name(
        &self,
        py: Python<'_>,
        read: kv::Read,
        name: &str,
        is_history: bool,
    ) -> PyResult<(Vec<u8>, String)> {
        kv::prove(py, &self.session, &read, name, is_history)
    }

    /// The verified proof of the version that a name had at a time.
    fn prove_time(
        &self,
        py: Python<'_>,
        read: kv::Read,
        name: &str,
        at_ms: u64,
    ) -> PyResult<(Vec<u8>, String)> {
        kv::prove_past(py, &self.session, &read, name, Question::Time(at_ms))
    }

    /// The verified proof of one version of a name.
    fn prove_version(
        &self,
        py: Python<'_>,
        read: kv::Read,
        name: &str,
        version: u64,
    ) -> PyResult<(Vec<u8>, String)> {
        kv::prove_past(py, &self.session, &read, name, Question::Version(version))
    }

    /// The latest versions of several names.
    fn get_many(&self, py: Python<'_>, read: kv::Read, names: Vec<String>) -> PyResult<String> {
        kv::get_many(py, &self.session, &read, &names)
    }

    /// An author's present values.
    fn list_values(
        &self,
        py: Python<'_>,
        search: Search,
        allow_incomplete: bool,
    ) -> PyResult<Listing> {
        listing::list(py, &self.session, &search, allow_incomplete)
    }

    /// An author's present values, page by page.
    fn list_pages(
        &self,
        py: Python<'_>,
        search: Search,
        allow_incomplete: bool,
    ) -> PyResult<Pages> {
        Pages::open(py, &self.session, search, allow_incomplete)
    }

    /// Makes all later reads cover this leaf.
    fn cover(&self, py: Python<'_>, leaf_index: u64) -> PyResult<()> {
        self.wait(py, self.session.cover(leaf_index))
    }

    /// The id of the author with this name.
    fn find_author(&self, py: Python<'_>, name: &str) -> PyResult<String> {
        let author = wait(py, UNLIMITED, namesakes::find(&self.session, name))?;
        Ok(author.to_string())
    }

    /// The verified proof of all entries that an author has signed or approved in a period.
    fn prove_author_entries(
        &self,
        py: Python<'_>,
        author: &str,
        from_ms: u64,
        to_ms: Option<u64>,
    ) -> PyResult<(Vec<u8>, String)> {
        let author = id(py, "the author's id", author)?;
        let work = author_entries::prove(&self.session, &author, from_ms, to_ms);
        let (file, verified) = wait(py, UNLIMITED, work)?;
        let facts = Facts::AuthorEntries(AuthorEntriesFacts::of(&verified));
        let facts = facts.on_ledger(&self.session.chain);
        Ok(proof_pair(proofs::Proof { file, facts }))
    }

    /// Sends a draft to those who must sign it.
    fn send_draft(&self, py: Python<'_>, entry: &[u8], key: &Key) -> PyResult<()> {
        inbox::send(py, &self.session, entry, key)
    }

    /// The drafts that wait in an author's inbox.
    fn inbox(&self, py: Python<'_>, key: &Key) -> PyResult<Vec<inbox::Waiting>> {
        inbox::waiting(py, &self.session, key)
    }

    /// Approves a draft, and records it or shares the approval.
    fn sign_draft(&self, py: Python<'_>, entry: &[u8], key: &Key) -> PyResult<inbox::Outcome> {
        inbox::sign(py, &self.session, entry, key)
    }

    /// The number of entries under the newest certificate.
    fn size(&self, py: Python<'_>) -> PyResult<u64> {
        let checkpoint = self.wait(py, self.session.checkpoint_without_going_back())?;
        Ok(checkpoint.header().tree_size)
    }

    /// A trust file for gates.
    fn trust_file(&self, py: Python<'_>, days: u64, previous: Option<&[u8]>) -> PyResult<Vec<u8>> {
        let source = pass::export_for(days).map_err(|error| pass_error(py, &error))?;
        let present = previous.map(|file| pass::read_trust(&self.session.chain.id, file));
        let present = present
            .transpose()
            .map_err(|error| pass_error(py, &error))?;
        let next = self.wait(
            py,
            trust::fetch(&self.session, present.as_ref(), source, &[]),
        )?;
        let next = next.finish_without_evidence();
        let next = next.map_err(|refusal| raised(py, &trust::refused(&refusal)))?;
        for notice in &next.notices {
            log_warning(&notice.to_string());
        }
        Ok(next.trust.write().to_vec())
    }

    /// Verified entries from a leaf on, as JSON, and the leaf after them.
    fn entries(
        &self,
        py: Python<'_>,
        mut reader: PyRefMut<'_, PageReader>,
        start_leaf: u64,
        size: u32,
        with_bodies: bool,
    ) -> PyResult<(Vec<String>, u64)> {
        reader.page(py, &self.session, start_leaf, size, with_bodies)
    }
}
