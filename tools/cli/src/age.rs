//! Says which commands work with a stale response, and shows the age of such a response.
//!
//! Every other command fails in the session if the newest certificate is older than `--max-age`.

use cairn_client::age::Age;
use cairn_client::failure::FailureKind;
use cairn_client::text::timestamp;

use crate::exit::Failure;
use crate::global::Global;
use crate::{output, safety_flags};

/// The commands and groups of commands that are needed during an outage, or whose results never become stale.
/// A typed `--max-age` ends the exemption.
const EXEMPT: [&str; 25] = [
    "audit evidence",
    "audit follow",
    "audit replay",
    "author",
    "checkpoint",
    "code order",
    "entry check",
    "entry draft",
    "entry get",
    "entry list",
    "entry show",
    "entry sign",
    "entry status",
    "entry submit",
    "inbox",
    "lottery receipt",
    "lottery recompute",
    "lottery watch",
    "mandate",
    "member",
    "pass",
    "proof",
    "status",
    "tlog",
    "trust",
];

/// Whether a command, such as `["member", "show"]`, accepts a certificate of any age.
pub fn is_exempt(command: &[&str]) -> bool {
    safety_flags::is_listed(&EXEMPT, command)
}

/// Says that `what`, such as "this is", is as of this time.
pub fn sentence(what: &str, as_of_ms: u64) -> String {
    let time = timestamp(as_of_ms);
    format!("{what} as of {time}: what happened since is unknown")
}

/// Adds the age of a stale response to a command's result.
///
/// Exempt commands too must not report that something is absent if it may have been recorded since.
pub fn apply(result: Result<(), Failure>, age: Age, global: &Global) -> Result<(), Failure> {
    let result = result.map_err(|failure| age.check_absence(failure, global.max_age.0));
    // Some steps accept any age for what never changes.
    let result = result.and_then(|()| age.check(global.typed_max_age()));
    let Some(as_of_ms) = age.old_since_ms() else {
        return result;
    };
    let sentence = sentence("this is", as_of_ms);
    match result {
        Ok(()) => {
            output::note(format_args!("note: {sentence}"));
            Ok(())
        }
        Err(failure) if depends_on_state(&failure) => {
            Err(failure.map(|message| format!("{}; {sentence}", message.trim_end_matches('.'))))
        }
        Err(failure) => Err(failure),
    }
}

/// Whether a newer response might not have this failure. A retryable failure says so already.
fn depends_on_state(failure: &Failure) -> bool {
    let is_about_ledger = matches!(
        failure.kind(),
        FailureKind::NotFound | FailureKind::Refused | FailureKind::Failed
    );
    is_about_ledger && !failure.is_retryable()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_exempt_command_exists() {
        let top = crate::cli::command();
        for exempt in EXEMPT {
            let mut words = exempt.split(' ');
            let found = words.try_fold(&top, |command, word| command.find_subcommand(word));
            assert!(found.is_some(), "{exempt}");
        }
    }
}
