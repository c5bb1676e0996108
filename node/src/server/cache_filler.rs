//! Fills the cache of the map in the background, so that the first clients after a start need not do it.

use std::time::Duration;

use crate::api::errors;
use crate::backend::{Backend, Views as _};

/// The pause while nothing is to be loaded.
const PAUSE: Duration = Duration::from_secs(1);

/// Runs until the node stops. Each step takes the newest view, so no old state is kept for long.
pub(super) async fn run(backend: Backend) {
    loop {
        let view = backend.view();
        let step = move || view.map_or(Ok(false), |view| view.fill_cache());
        match tokio::task::spawn_blocking(step).await {
            Ok(Ok(true)) => continue,
            Ok(Ok(false)) => {}
            Ok(Err(error)) => drop(errors::state(error)),
            Err(_) => return,
        }
        tokio::time::sleep(PAUSE).await;
    }
}
