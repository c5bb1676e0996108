//! The exit code for each way in which a command can fail, and what to do next.

use cairn_client::cause::Cause;
use cairn_office::table::Asked;

pub use cairn_client::failure::Failure;

/// The exit code, as listed by `cairn --help`.
pub fn code(failure: &Failure) -> u8 {
    match failure {
        Failure::Failed(_) | Failure::Refused { .. } | Failure::Unknown(_) => 1,
        Failure::Usage(_) => 2,
        Failure::NotFound(_) => 3,
        Failure::Rejected(_) => 4,
        Failure::InvalidProof(_) => 10,
        Failure::QuorumNotMet(_) => 11,
        Failure::Fork(_) => 12,
        Failure::Caused { failure, .. } => code(failure),
    }
}

/// The failure for programs. `reason` goes with the exit code, and `cause` is more specific.
pub fn json(failure: &Failure) -> serde_json::Value {
    let mut error = serde_json::json!({
        "reason": failure.reason(),
        "message": message(failure),
        "cause": failure.cause_key(),
        "retryable": failure.is_retryable(),
    });
    if let Some(Cause::OldAnswer(as_of_ms)) = failure.cause() {
        error["latest_as_of_ms"] = (*as_of_ms).into();
    }
    serde_json::json!({ "error": error })
}

/// The flags that answer what a failure asks about a workbook, if it does.
pub fn flags_for(asked: &Asked, sheet_flag: &str) -> Option<String> {
    let parts = asked
        .parts
        .iter()
        .map(|part| match (part.key(), part.can_be_included()) {
            (key, true) => format!("add --leave-out {key} or --include {key}"),
            (key, false) => format!("to go on without them, add --leave-out {key}"),
        });
    let sheet = asked.sheet.then(|| format!("add {sheet_flag} NAME"));
    let all: Vec<String> = sheet.into_iter().chain(parts).collect();
    (!all.is_empty()).then(|| all.join("; "))
}

/// The failure's message, with the flags or the command that help.
pub fn message(failure: &Failure) -> String {
    let (what, hint) = match failure {
        Failure::Caused { failure, cause } => {
            let what = match **failure {
                // The cause has the better advice.
                Failure::Unknown(_) => failure.to_string(),
                _ => message(failure),
            };
            (what, advice(cause))
        }
        Failure::Unknown(what) => {
            let hint = "name other nodes with --node, or wait longer with --timeout";
            (what.clone(), Some(hint.to_owned()))
        }
        failure => (
            failure.to_string(),
            flags_for(&Asked::by(failure), "--sheet"),
        ),
    };
    let Some(hint) = hint else {
        return what;
    };
    match what.split_once('\n') {
        // The lines of the nodes are details.
        Some((cause, nodes)) if is_about_nodes(failure) => format!("{cause}; {hint}\n{nodes}"),
        // Behind a list, on a line of its own.
        Some(_) => format!("{what}\n{hint}"),
        None => format!("{}; {hint}", what.strip_suffix('.').unwrap_or(&what)),
    }
}

fn is_about_nodes(failure: &Failure) -> bool {
    let is_tls = matches!(
        failure.cause(),
        Some(Cause::Untrusted | Cause::NoClientCertificate)
    );
    is_tls || matches!(failure.kind(), Failure::Unknown(_))
}

fn advice(cause: &Cause) -> Option<String> {
    Some(match cause {
        Cause::NoNode => "name one with --node HOST:PORT".to_owned(),
        Cause::NoAuthority => "name a file with the CA certificate with --ca. To convert one in \
                               DER: openssl x509 -inform DER -in FILE -out ca.pem"
            .to_owned(),
        Cause::NoClientCertificate => "name one with --client-certificate. To take it out of a \
                                       PKCS #12 file (PFX): openssl pkcs12 -in FILE -nokeys -out \
                                       client.pem"
            .to_owned(),
        Cause::NoClientKey => "name one with --client-key. To take it out of a PKCS #12 file \
                               (PFX): openssl pkcs12 -in FILE -nocerts -noenc -out client.key. To \
                               decrypt a key: openssl pkey -in FILE -out client.key"
            .to_owned(),
        Cause::Untrusted => "name the CA certificate to trust with --ca".to_owned(),
        // The message says what to do.
        Cause::BadCertificate
        | Cause::NoTls
        | Cause::OnlyTls
        | Cause::NoToken
        | Cause::WrongPin
        | Cause::PinLocked
        | Cause::Incomplete => return None,
        Cause::NeedsIntent(intent) => format!("if that is intended, add --{}", intent.option),
        Cause::OtherLedger => "name a node of your ledger with --node".to_owned(),
        Cause::Undecided(id) => format!("check it with: cairn entry status {id}"),
        Cause::OldAnswer(_) => {
            "try other nodes with --node, or accept a stale response with --max-age SECONDS or --max-age any"
                .to_owned()
        }
        Cause::WrongAnswer => "ask another node with --node".to_owned(),
        Cause::NoLottery => "list all lotteries with: cairn lottery list".to_owned(),
        Cause::StateOf(lottery) => format!("see: cairn lottery show {lottery}"),
        Cause::TwoLogs => "compare the nodes with: cairn checkpoint compare".to_owned(),
        Cause::OtherKind => "sign it with: cairn entry sign".to_owned(),
        Cause::OtherPurpose(purpose) => {
            format!("create one with: cairn key new --purpose {purpose} --out FILE")
        }
        Cause::Withheld => "auditors read it from a node's auditor listener \
                            (--client-certificate), and the operator from the node's socket, such \
                            as --node unix:/var/lib/cairn/admin.sock"
            .to_owned(),
        Cause::Erased => "if somebody has a copy of it, put it into a folder and add --bodies \
                          FOLDER"
            .to_owned(),
        Cause::Awaited(draft) => {
            let draft = draft.display();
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
            let lines: Vec<String> = lines.iter().map(u64::to_string).collect();
            let lines = lines.join(",");
            format!("to confirm lines that are right as they stand, add --confirm-lines {lines}")
        }
        Cause::TierNumbers => {
            "to say what a number means, add --tier-value NUMBER=NAME for each".to_owned()
        }
        Cause::NoTierColumn => "name the column that says it with --tier-column".to_owned(),
        Cause::Form(path) => {
            let path = path.display();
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
            (Failure::Failed("m".into()), 1, "FAILED"),
            (Failure::Unknown("m".into()), 1, "FAILED"),
            (Failure::Usage("m".into()), 2, "USAGE"),
            (Failure::NotFound("m".into()), 3, "NOT_FOUND"),
            (Failure::Rejected("m".into()), 4, "REJECTED"),
            (Failure::InvalidProof("m".into()), 10, "INVALID_PROOF"),
            (Failure::QuorumNotMet("m".into()), 11, "QUORUM_NOT_MET"),
            (Failure::Fork("m".into()), 12, "FORK"),
        ];
        for (failure, exit, reason) in failures {
            assert_eq!((code(&failure), failure.reason()), (exit, reason));
        }
    }

    #[test]
    fn each_cause_adds_its_advice() {
        let failure = Failure::NotFound("m".into()).because(Cause::NoLottery);
        let text = message(&failure.because(Cause::OldAnswer(0)));
        assert!(text.starts_with("m; list all lotteries"), "{text}");
        assert!(text.contains("--max-age"), "{text}");
        let text = message(&Failure::Unknown("m".into()));
        assert!(
            text.starts_with("m; ") && text.contains("--timeout"),
            "{text}"
        );
    }
}
