//! No task or thread of a simulation panics.
//!
//! Tokio catches the panic of a task, and the rest of its node goes on. So a panic hook records them.
//! Simulations run in parallel, and each thread knows the one that it belongs to.

use std::cell::RefCell;
use std::panic;
use std::sync::{Arc, Once, OnceLock};

use super::Violation;

pub const NAME: &str = "nothing_panics";

thread_local! {
    static WATCHER: RefCell<Option<Panics>> = const { RefCell::new(None) };
}

/// The first panic of one simulation. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Panics(Arc<OnceLock<String>>);

impl Panics {
    /// Records the panics of the calling thread, until it is watched for another simulation.
    pub(crate) fn watch_this_thread(&self) {
        static HOOK: Once = Once::new();
        HOOK.call_once(|| {
            let previous = panic::take_hook();
            panic::set_hook(Box::new(move |info| {
                if let Ok(Some(panics)) = WATCHER.try_with(|watcher| watcher.borrow().clone()) {
                    let place = info.location().map(ToString::to_string).unwrap_or_default();
                    let message = info.payload_as_str().unwrap_or("no message");
                    panics.0.get_or_init(|| format!("{message}, at {place}"));
                }
                previous(info);
            }));
        });
        WATCHER.set(Some(self.clone()));
    }

    pub(crate) fn check(&self) -> Result<(), Violation> {
        (self.0.get()).map_or(Ok(()), |what| Err(Violation::of(NAME, what)))
    }
}
