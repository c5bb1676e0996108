//! Runs calls of the asynchronous client for Python, and turns failures into exceptions.

use std::cell::RefCell;
use std::path::Path;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use cairn_client::cause::{Cause, Intent};
use cairn_client::cause_key::{SESSION_CLOSED, VERSION_NOT_FOUND};
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::outbox::Outbox as _;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::{SentEntries, Session};
use cairn_json::pass::PassError;
use cairn_proto::v1;
use pyo3::call::PyCallArgs;
use pyo3::exceptions::{PyOSError, PyRuntimeError};
use pyo3::prelude::*;
use pyo3::types::PyTuple;
use tokio::runtime::{Builder, Runtime};

/// The reason of a node that an entry lacks an approval.
const APPROVAL_MISSING: &str = "APPROVAL_MISSING";
const ALLOWANCE_SPENT: &str = "ALLOWANCE_SPENT";
/// How often a waiting call looks for signals, such as Ctrl-C, and for a close.
pub const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The limit for work of unknown length. Each of its calls to a node has the timeout.
pub const UNLIMITED: Duration = Duration::MAX;
/// How much longer than its limit a call may take.
const GRACE: Duration = Duration::from_millis(200);

/// The runtime, with the process that started its threads.
static RUNTIME: Mutex<Option<(u32, &'static Runtime)>> = Mutex::new(None);

thread_local! {
    /// While this flag is set, the calls of this thread end, as Ctrl-C ends those of the main thread.
    static INTERRUPT: RefCell<Arc<AtomicBool>> = RefCell::default();
}

/// Ends the calls of one function from another thread. That is how asyncio cancels a call.
#[pyclass(frozen, module = "cairn._cairn")]
#[derive(Default)]
pub struct Interrupter(Arc<AtomicBool>);

#[pymethods]
impl Interrupter {
    #[new]
    fn new() -> Interrupter {
        Interrupter::default()
    }

    /// Calls a function in this thread. After an interruption, the function's calls fail as in a closed session.
    fn run<'py>(&self, function: &Bound<'py, PyAny>) -> PyResult<Bound<'py, PyAny>> {
        let outer = INTERRUPT.replace(self.0.clone());
        let result = function.call0();
        INTERRUPT.set(outer);
        result
    }

    fn interrupt(&self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

/// The runtime of this process. Servers fork, and threads do not survive that.
fn runtime() -> PyResult<&'static Runtime> {
    let mut known = RUNTIME.lock().unwrap_or_else(PoisonError::into_inner);
    let process = std::process::id();
    match *known {
        Some((started_by, runtime)) if started_by == process => Ok(runtime),
        _ => {
            let runtime = Builder::new_multi_thread()
                .worker_threads(2)
                .thread_name("cairn")
                .enable_all()
                .build()
                .map_err(|error| PyRuntimeError::new_err(error.to_string()))?;
            let runtime: &'static Runtime = Box::leak(Box::new(runtime));
            *known = Some((process, runtime));
            Ok(runtime)
        }
    }
}

/// Waits for `work`, at most for `limit`, whatever number of calls it makes. Other threads of Python run
/// meanwhile, and Ctrl-C ends it.
pub fn wait<T: Send>(
    py: Python<'_>,
    limit: Duration,
    work: impl Future<Output = Result<T, Failure>> + Send,
) -> PyResult<T> {
    finish(py, limit, work)?.map_err(|failure| raised(py, &failure))
}

/// One call that writes, with a session that remembers the entries which the call has sent.
pub struct WriteCall {
    pub session: Session,
    sent: Arc<SentEntries>,
    has_idempotency_key: bool,
}

impl WriteCall {
    pub fn new(session: &Session, idempotency_key: Option<&str>) -> WriteCall {
        let sent = Arc::new(SentEntries::default());
        WriteCall {
            session: session.clone().with_outbox(sent.clone()),
            sent,
            has_idempotency_key: idempotency_key.is_some(),
        }
    }

    /// A call that shares a draft. If it is interrupted, others may have the draft, and can record it.
    pub fn with_draft(session: &Session, draft: &v1::SignedEntry) -> Result<WriteCall, Failure> {
        let call = WriteCall::new(session, None);
        call.sent.keep(draft)?;
        Ok(call)
    }

    /// Like [`wait`]. If the limit ends a submission, the exception has the ids of its entries.
    pub fn wait<T: Send>(
        &self,
        py: Python<'_>,
        limit: Duration,
        work: impl Future<Output = Result<T, Failure>> + Send,
    ) -> PyResult<T> {
        finish(py, limit, work)?.map_err(|failure| {
            let mut failure = self.sent.explain(failure);
            if self.has_idempotency_key {
                failure = failure.in_repetition();
            }
            raised(py, &failure)
        })
    }
}

fn finish<T: Send>(
    py: Python<'_>,
    limit: Duration,
    work: impl Future<Output = Result<T, Failure>> + Send,
) -> PyResult<Result<T, Failure>> {
    let runtime = runtime()?;
    // The failure of the last call says more, and comes at about the same time.
    let longest = limit.saturating_add(GRACE);
    let began = Instant::now();
    let mut work = pin!(work);
    loop {
        if INTERRUPT.with_borrow(|flag| flag.load(Ordering::SeqCst)) {
            let failure = Failure::failed("the call was cancelled");
            return Ok(Err(failure.with_key(SESSION_CLOSED)));
        }
        let turn = py.detach(|| {
            runtime.block_on(async { tokio::time::timeout(POLL_INTERVAL, work.as_mut()).await })
        });
        match turn {
            Ok(done) => return Ok(done),
            Err(_) if began.elapsed() > longest => {
                let seconds = limit.as_secs_f32();
                let message = format!("no result within {seconds} s");
                return Ok(Err(Failure::unknown(message)));
            }
            Err(_) => py.check_signals()?,
        }
    }
}

/// The duration of so many seconds. Any number that is too large for a duration means no limit.
pub fn seconds(py: Python<'_>, what: &str, seconds: f64) -> PyResult<Duration> {
    if seconds.is_nan() || seconds < 0.0 {
        return Err(usage(py, &format!("{what} must be seconds, 0 or more")));
    }
    Ok(Duration::try_from_secs_f64(seconds).unwrap_or(UNLIMITED))
}

/// Passes a warning to the logger `cairn`.
pub fn log_warning(text: &str) {
    Python::attach(|py| {
        let logging = py.import("logging");
        let logger = logging.and_then(|logging| logging.call_method1("getLogger", ("cairn",)));
        // A failure of the logger must not fail the call.
        let _ = logger.and_then(|logger| logger.call_method1("warning", ("%s", text)));
    });
}

/// Passes the warnings of a long job to the logger.
pub struct Warnings;

impl Progress for Warnings {
    fn at(&self, _: u64, _: u64) {}

    fn note(&self, text: &str) {
        log_warning(text);
    }
}

/// The exception of a failure, from `cairn.errors`.
pub fn raised(py: Python<'_>, failure: &Failure) -> PyErr {
    let (class, reason) = match (failure.kind(), failure.cause()) {
        // The same write can succeed in the next hour.
        _ if failure.cause_key() == ALLOWANCE_SPENT => ("Unknown", ALLOWANCE_SPENT),
        _ if failure.cause_key() == VERSION_NOT_FOUND => ("NotFound", VERSION_NOT_FOUND),
        (FailureKind::Unknown, _) => ("Unknown", ""),
        (FailureKind::Refused, _) => ("Refused", failure.refused_for().unwrap_or_default()),
        // The only answer of a node that has this kind.
        (FailureKind::QuorumNotMet, _) if failure.cause_key() == APPROVAL_MISSING => {
            ("Refused", APPROVAL_MISSING)
        }
        (FailureKind::Usage, _) => ("Usage", ""),
        (FailureKind::NotFound, _) => ("NotFound", ""),
        (FailureKind::InvalidProof | FailureKind::Fork | FailureKind::QuorumNotMet, _) => {
            ("InvalidProof", failure.reason())
        }
        _ => ("CairnError", ""),
    };
    let (cause, retryable) = (failure.cause_key(), failure.is_retryable());
    let message = match failure.cause() {
        Some(Cause::NeedsIntent(intent)) => match argument(*intent) {
            Some(argument) => format!("{failure}; if that is intended, pass {argument}=True"),
            None => failure.to_string(),
        },
        _ if failure.remedies().contains(&Remedy::SpecifyVersion) => {
            format!("{failure}: pass if_version")
        }
        Some(Cause::TooFewIndexes) => format!(
            "{failure}: connect to nodes of two institutions, or pass without_index=True or trust_one_index=True"
        ),
        _ if failure.causes().contains(&Cause::NotLinearizable) => {
            format!(
                "{failure}; to accept a response that may lack the latest writes, connect with local=True"
            )
        }
        _ => failure.to_string(),
    };
    let error = new_error(py, class, (message, reason, cause, retryable));
    if !failure.is_outcome_unknown() {
        return error;
    }
    let ids = failure.entry_ids().iter().map(ToString::to_string);
    let described = PyTuple::new(py, ids).and_then(|ids| {
        error.value(py).setattr("entry_ids", ids)?;
        error.value(py).setattr("is_outcome_unknown", true)
    });
    described.err().unwrap_or(error)
}

/// The keyword argument that states an intent.
fn argument(intent: Intent) -> Option<&'static str> {
    match intent {
        Intent::Confusable => Some("allow_confusable"),
        Intent::Guessable => Some("allow_guessable"),
        Intent::Unerasable => Some("allow_unerasable"),
        Intent::RevokedAuthor => Some("allow_revoked"),
        Intent::EraseInUse => Some("erase_in_use"),
        // The library has no call that needs one of these.
        Intent::AbsentName
        | Intent::Overwrite
        | Intent::Resend
        | Intent::LeaveCertificates
        | Intent::LeaveNewer
        | Intent::DisplaceAppeals
        | Intent::SecondCodes
        | Intent::ExceedMandate
        | Intent::ReplaceLedgers
        | Intent::ShortPeriods
        | Intent::WithoutUnits
        | Intent::SimilarUnits
        | Intent::FewerUnits
        | Intent::WithoutContact
        | Intent::UnmaskedNumbers
        | Intent::WithHolderKeys
        | Intent::TooFewContributors => None,
    }
}

/// The exception for a pass, a trust file or a gate that was not made.
pub fn pass_error(py: Python<'_>, error: &PassError) -> PyErr {
    exception(py, error.class(), &error.to_string(), "")
}

/// The error of the system about a file, with its name.
pub fn of_file(error: &std::io::Error, path: &Path) -> PyErr {
    let kind = error.raw_os_error();
    PyOSError::new_err((kind, error.to_string(), path.display().to_string()))
}

/// An exception of `cairn.errors`.
pub fn exception(py: Python<'_>, class: &str, message: &str, reason: &str) -> PyErr {
    new_error(py, class, (message, reason))
}

fn new_error<'py>(py: Python<'py>, class: &str, arguments: impl PyCallArgs<'py>) -> PyErr {
    let errors = py.import("cairn.errors");
    let made = errors.and_then(|errors| errors.getattr(class)?.call1(arguments));
    made.map_or_else(|error| error, PyErr::from_value)
}

/// For what the caller got wrong.
pub fn usage(py: Python<'_>, message: &str) -> PyErr {
    exception(py, "Usage", message, "")
}
