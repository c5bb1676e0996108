//! Reports overdue appeals. They become so without a block, so this follows the time of the certificates.

use cairn_client::failure::Failure;

use crate::context::Context;
use crate::copy::report_overdue;

pub(crate) async fn check(context: &Context<'_>) -> Result<(), Failure> {
    let (chain, config) = (context.copy.chain.clone(), context.config.clone());
    let as_of_ms = context.tip.borrow().latest_as_of_ms;
    let report = move |db: &_| report_overdue(db, &chain, &config, as_of_ms);
    if context.copy.with(report).await? {
        context.recorded.notify_waiters();
    }
    Ok(())
}
