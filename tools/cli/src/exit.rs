//! The exit code for each way in which a command can fail, and what to do next.

use std::collections::BTreeMap;

use cairn_client::cause::Cause;
use cairn_client::failure::FailureKind;
use cairn_files::shell::quoted_path;
use cairn_ledger::hash::Hash;
use cairn_lists::table::Asked;
use serde::Serialize;

use crate::bad_lines::{self, BadLineView};
use crate::remedies;

pub use cairn_client::failure::Failure;

/// The exit code, as listed by `cairn --help`.
pub fn code(failure: &Failure) -> u8 {
    if failure.is_outcome_unknown() {
        return 13;
    }
    match failure.kind() {
        FailureKind::Failed | FailureKind::Refused | FailureKind::Unknown => 1,
        FailureKind::Usage => 2,
        FailureKind::NotFound => 3,
        FailureKind::Rejected => 4,
        FailureKind::InvalidProof => 10,
        FailureKind::QuorumNotMet => 11,
        FailureKind::Fork => 12,
    }
}

/// A failure in JSON.
#[derive(Debug, Serialize)]
struct ErrorView<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    bad_lines: Option<Vec<BadLineView<'a>>>,
    cause: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    entry_ids: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    latest_as_of_ms: Option<u64>,
    message: String,
    /// The names of a register that have caused a version conflict. The message lists only the first ones.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    names: &'a [String],
    reason: &'static str,
    retryable: bool,
}

/// The failure for programs. `reason` goes with the exit code, and `cause` is more specific.
pub fn json(failure: &Failure) -> impl Serialize {
    let latest_as_of_ms = failure.causes().iter().find_map(|cause| match cause {
        Cause::OldAnswer(as_of_ms) => Some(*as_of_ms),
        _ => None,
    });
    let entry_ids = || failure.entry_ids().iter().map(Hash::to_string).collect();
    let error = ErrorView {
        bad_lines: failure.bad_lines().map(bad_lines::views),
        cause: failure.cause_key(),
        entry_ids: failure.is_outcome_unknown().then(entry_ids),
        latest_as_of_ms,
        message: message(failure),
        names: failure.conflicting_names(),
        reason: failure.reason(),
        retryable: failure.is_retryable(),
    };
    BTreeMap::from([("error", error)])
}

/// The flags that answer what a failure asks about a workbook, if it does.
pub fn flags_for(asked: &Asked, sheet_flag: &str) -> Option<String> {
    let parts = asked
        .parts
        .iter()
        .map(|part| match (part.key(), part.can_be_included()) {
            (key, true) => format!("add --leave-out {key} or --include {key}"),
            (key, false) => format!("to continue without them, add --leave-out {key}"),
        });
    let sheet = asked.sheet.then(|| format!("add {sheet_flag} NAME"));
    let all: Vec<String> = sheet.into_iter().chain(parts).collect();
    (!all.is_empty()).then(|| all.join("; "))
}

/// The failure's message, with the flags or the command that help.
pub fn message(failure: &Failure) -> String {
    let mut message = failure.to_string();
    for remedy in failure.remedies() {
        message = with_hint(&message, &remedies::advice(remedy));
    }
    let is_unknown = failure.kind() == FailureKind::Unknown;
    // A cause has better advice than this.
    if is_unknown && failure.causes().is_empty() {
        let hint = "specify other nodes with --node, or wait longer with --timeout";
        return with_hint_before_nodes(&message, hint);
    }
    for cause in failure.causes() {
        let Some(hint) = advice(cause) else {
            continue;
        };
        let is_tls = matches!(cause, Cause::Untrusted | Cause::NoClientCertificate);
        message = if is_unknown || is_tls {
            with_hint_before_nodes(&message, &hint)
        } else {
            with_hint(&message, &hint)
        };
    }
    message
}

/// Appends a hint to a message. After a list, the hint gets a line of its own.
fn with_hint(message: &str, hint: &str) -> String {
    if message.contains('\n') {
        format!("{message}\n{hint}")
    } else {
        format!("{}; {hint}", message.strip_suffix('.').unwrap_or(message))
    }
}

/// Appends a hint to the first line of a message whose further lines describe one node each.
fn with_hint_before_nodes(message: &str, hint: &str) -> String {
    match message.split_once('\n') {
        Some((summary, nodes)) => format!("{summary}; {hint}\n{nodes}"),
        None => with_hint(message, hint),
    }
}

fn advice(cause: &Cause) -> Option<String> {
    Some(match cause {
        Cause::NoNode => "specify a node with --node HOST:PORT".to_owned(),
        Cause::NoAuthority => "pass a file that contains the CA certificate with --ca. To convert \
                               a DER file: openssl x509 -inform DER -in FILE -out ca.pem"
            .to_owned(),
        Cause::NoClientCertificate => "pass a TLS client certificate with --client-certificate. To \
                                       extract it from a PKCS #12 file (PFX): openssl pkcs12 -in \
                                       FILE -nokeys -out client.pem"
            .to_owned(),
        Cause::NoClientKey => "pass the private key with --client-key. To extract it from a PKCS \
                               #12 file (PFX): openssl pkcs12 -in FILE -nocerts -noenc -out \
                               client.key. To decrypt a key: openssl pkey -in FILE -out client.key"
            .to_owned(),
        Cause::Untrusted => "specify the CA certificate to trust with --ca".to_owned(),
        // The message says what to do.
        Cause::BadCertificate
        | Cause::NoTls
        | Cause::OnlyTls
        | Cause::NoToken
        | Cause::WrongPin
        | Cause::PinLocked
        | Cause::Conflict(_)
        | Cause::Incomplete => return None,
        Cause::NeedsIntent(intent) => format!("if that is intended, add {}", remedies::flag(*intent)),
        Cause::WaitingDrafts(ids) => {
            let commands = ids.iter().map(|id| format!("\n  cairn inbox withdraw {} --key FILE", &id.to_string()[..16]));
            format!("put all of those names in one list, or first run:{}", String::from_iter(commands))
        }
        Cause::OtherLedger => "specify a node of your ledger with --node".to_owned(),
        Cause::Undecided(ids) => match &ids[..] {
            [] => "the outcome is unknown".to_owned(),
            [id] => format!("the outcome is unknown; check it with: cairn entry status {id}"),
            _ => format!("the outcome of {} entries is unknown; -o json lists their ids", ids.len()),
        },
        Cause::OldAnswer(_) => {
            "try other nodes with --node, or accept a stale response with --max-age SECONDS or --max-age any"
                .to_owned()
        }
        Cause::NotLinearizable => "to accept a response that may lack the latest writes, add --local".to_owned(),
        Cause::TooFewIndexes => "specify nodes of two institutions with --node, or add --no-index or --trust-one-index".to_owned(),
        Cause::WrongAnswer => "query another node with --node".to_owned(),
        Cause::NoLottery => "list all lotteries with: cairn lottery list".to_owned(),
        Cause::StateOf(lottery) => format!("see: cairn lottery show {lottery}"),
        Cause::TwoLogs => "compare the nodes with: cairn checkpoint compare".to_owned(),
        Cause::OtherKind => "sign it with: cairn entry sign".to_owned(),
        Cause::OtherPurpose(purpose) => {
            format!("create one with: cairn key new --purpose {purpose} --out FILE")
        }
        Cause::Withheld => "auditors can read it from a node's auditor listener \
                            (--client-certificate), and the operator can read it from the node's \
                            socket, such as --node unix:/var/lib/cairn/admin.sock"
            .to_owned(),
        Cause::Erased => "if somebody has a copy of it, put the copy into a directory and pass \
                          that directory with --bodies"
            .to_owned(),
        Cause::Awaited(draft) => {
            let draft = quoted_path(draft);
            format!(
                "sign it with: cairn entry sign {draft} --key FILE. Then run the same command again"
            )
        }
        Cause::RecordedAt(leaf) => {
            format!("to get a receipt: cairn proof get entry {leaf} --out FILE")
        }
        Cause::Encoding => "to read a CSV file as it is, specify its encoding, such as --encoding gb18030, \
                            windows-1252 or utf-16le"
            .to_owned(),
        Cause::Doubtful(lines) => {
            let lines = remedies::joined(lines);
            format!("to confirm lines that are correct as they are, add --confirm-lines {lines}")
        }
        Cause::Questions(tags) => return flags_for(&Asked::from_tags(tags), "--sheet"),
        Cause::TierNumbers => {
            "to specify what a number means, add --tier-value NUMBER=NAME for each".to_owned()
        }
        Cause::NoTierColumn => "specify the column that contains the tier with --tier-column".to_owned(),
        Cause::Form(path) => {
            let path = quoted_path(path);
            format!("for example: cairn entry draft {path} --key FILE --out DRAFT")
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exit_codes_and_reasons_are_those_that_help_lists() {
        let failures = [
            (Failure::failed("m"), 1, "FAILED"),
            (Failure::unknown("m"), 1, "FAILED"),
            (Failure::usage("m"), 2, "USAGE"),
            (Failure::not_found("m"), 3, "NOT_FOUND"),
            (Failure::rejected("m"), 4, "REJECTED"),
            (Failure::invalid_proof("m"), 10, "INVALID_PROOF"),
            (Failure::quorum_not_met("m"), 11, "QUORUM_NOT_MET"),
            (Failure::fork("m"), 12, "FORK"),
            (Failure::unknown("m").undecided([Hash::ZERO]), 13, "UNKNOWN"),
        ];
        for (failure, exit, reason) in failures {
            assert_eq!((code(&failure), failure.reason()), (exit, reason));
        }
    }

    #[test]
    fn each_cause_adds_its_advice() {
        let failure = Failure::not_found("m").because(Cause::NoLottery);
        let text = message(&failure.because(Cause::OldAnswer(0)));
        assert!(text.starts_with("m; list all lotteries"), "{text}");
        assert!(text.contains("--max-age"), "{text}");
        let text = message(&Failure::unknown("m"));
        assert!(
            text.starts_with("m; ") && text.contains("--timeout"),
            "{text}"
        );
    }
}
