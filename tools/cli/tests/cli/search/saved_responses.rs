//! What a verifier accepts: the real responses in `ledger/vectors/responses.json`, and nothing that a proof does not
//! cover. The tests of the Python verifier check that the file has every call.

use std::fs;

use cairn_client::json::proof::{self, Unproven};
use cairn_client::json::saved::SavedError;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::command::{cairn, fails, json, stderr_of};
use crate::fake::{Ledger, Node};

struct Published(Value);

impl Published {
    fn read() -> Published {
        let text = fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../ledger/vectors/responses.json"
        ))
        .unwrap();
        Published(serde_json::from_str(&text).unwrap())
    }

    fn cases(&self) -> &[Value] {
        self.0["cases"].as_array().unwrap()
    }

    fn chain_id(&self) -> Hash {
        cairn_client::ids::parse_hash(self.0["chain_id"].as_str().unwrap()).unwrap()
    }

    /// The file of a case, with `response` in place of its own.
    fn file(&self, case: &Value, response: &Value) -> String {
        let others = case["with"].as_array().unwrap().iter();
        let others = others.map(|name| self.0["responses"][name.as_str().unwrap()].to_string());
        others.chain([format!("{response:#}\n")]).collect()
    }

    fn response(&self, case: &Value) -> &Value {
        &self.0["responses"][case["response"].as_str().unwrap()]
    }
}

#[test]
fn every_saved_response_verifies_or_names_the_missing_call() {
    let published = Published::read();
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("response.json");
    let chain_id = published.chain_id().to_string();
    let verify = [
        "proof",
        "verify",
        path.to_str().unwrap(),
        "--chain-id",
        &chain_id,
    ];
    for case in published.cases() {
        fs::write(&path, published.file(case, published.response(case))).unwrap();
        if let Some(missing) = case["missing"].as_str() {
            let error = stderr_of(&cairn(&verify).env_remove("CAIRN_NODE").assert().code(2));
            assert!(
                error.contains(missing) && !error.contains("edited"),
                "{case}: {error}"
            );
        } else {
            let facts = json(&verify);
            assert_eq!(facts["kind"], case["kind"], "{case}");
            assert_eq!(facts["unproven_fields"], case["unproven_fields"], "{case}");
        }
    }
}

#[test]
fn a_response_from_which_the_acts_were_removed_is_invalid() {
    let published = Published::read();
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("response.json");
    let chain_id = published.chain_id().to_string();
    let verify = [
        "proof",
        "verify",
        path.to_str().unwrap(),
        "--chain-id",
        &chain_id,
    ];
    let is_acts = |case: &&Value| case["response"] == "grpcurl CodeStatusService/ListOrders";
    let case = published.cases().iter().find(is_acts).unwrap();
    let whole = published.response(case);
    let total = whole["range"]["acts"].as_array().unwrap().len();
    fs::write(&path, published.file(case, whole)).unwrap();
    let acts = &json(&verify)["acts"];
    assert_eq!(acts["total"], total);
    assert_eq!(acts["listed"].as_array().unwrap().len(), total);
    assert_eq!(acts["period"], json!({ "from_ms": 0, "to_ms": null }));
    fs::write(&path, published.file(case, &json!({ "log": whole["log"] }))).unwrap();
    fails(&verify, 10);
}

/// The JSON pointer of each string, number and Boolean in `value`. Of a list, only the last item counts.
fn leaves(pointer: String, value: &Value) -> Vec<String> {
    match value {
        Value::Object(fields) => {
            let fields = fields.iter();
            fields
                .flat_map(|(name, field)| leaves(format!("{pointer}/{name}"), field))
                .collect()
        }
        Value::Array(items) => {
            let last = items.iter().enumerate().next_back().into_iter();
            last.flat_map(|(at, item)| leaves(format!("{pointer}/{at}"), item))
                .collect()
        }
        _ => vec![pointer],
    }
}

fn edited(value: &Value) -> Value {
    match value {
        Value::Bool(value) => json!(!value),
        Value::Number(number) => json!(number.as_u64().unwrap() + 1),
        Value::String(text) if text.is_ascii() && !text.is_empty() => {
            let (before, rest) = text.split_at(text.len() / 2);
            let digit = if rest.starts_with('1') { '2' } else { '1' };
            json!(format!("{before}{digit}{}", &rest[1..]))
        }
        _ => json!("11"),
    }
}

mod slow {
    use super::*;

    #[test]
    fn an_edited_field_is_rejected_or_named_as_unproven() {
        let published = Published::read();
        let plain = |name: &str| {
            let parts = name
                .split(['/', '.'])
                .filter(|part| part.parse::<usize>().is_err());
            parts.collect::<String>().replace('_', "").to_lowercase()
        };
        for case in published
            .cases()
            .iter()
            .filter(|case| case["kind"].is_string())
        {
            for pointer in leaves(String::new(), published.response(case)) {
                let mut response = published.response(case).clone();
                let leaf = response.pointer_mut(&pointer).unwrap();
                *leaf = edited(leaf);
                let file = published.file(case, &response);
                let Ok(facts) = proof::verify(&published.chain_id(), file.as_bytes(), None) else {
                    continue;
                };
                let mut unproven = facts["unproven_fields"].as_array().unwrap().iter();
                let is_named = unproven
                    .any(|name| plain(&pointer).starts_with(&plain(name.as_str().unwrap())));
                // A proof of absence can also hold for a similar key, which the verifier then prints.
                let is_other_key = pointer == "/receipt/key" && facts["value"].is_null();
                assert!(is_named || is_other_key, "{case}: {pointer}");
            }
        }
    }
}

#[test]
fn joined_responses_can_each_have_a_byte_order_mark() {
    let published = Published::read();
    let is_joined = |case: &&Value| case["kind"].is_string() && case["with"][0].is_string();
    let case = published.cases().iter().find(is_joined).unwrap();
    let response = published.response(case);
    let file = published.file(case, response);
    let first = file.strip_suffix(&format!("{response:#}\n")).unwrap();
    let file = format!("\u{feff}{first}\u{feff}{response}");
    let facts = proof::verify(&published.chain_id(), file.as_bytes(), None).unwrap();
    assert_eq!(facts["kind"], case["kind"]);
}

#[test]
fn a_response_is_rejected_with_text_a_second_proof_a_field_twice_or_too_many_values() {
    let published = Published::read();
    let response = &published.0["responses"]["curl KvService/GetValue"];
    let text = response.to_string();
    let mut two_fields = response.clone();
    two_fields["receipt"] = response["proof"].clone();
    for (file, cause) in [
        (format!("{text}\n-- \nThe notary"), "text after a response"),
        (text.repeat(2), "a second proof"),
        (two_fields.to_string(), "a second proof"),
        (
            text.replacen('{', r#"{"text": "valid", "#, 1),
            "occurs twice",
        ),
        (
            format!("{text}{}", "{}".repeat(1_000)),
            "more than 1000 responses",
        ),
        (
            format!(r#"{{"a": [{}0]}}"#, "0,".repeat(1_000_000)),
            "more than 1000000 values",
        ),
        (r#"{"a":"#.repeat(100_000), "not valid JSON"),
    ] {
        let error = proof::verify(&published.chain_id(), file.as_bytes(), None).unwrap_err();
        let is_named =
            matches!(&error, Unproven::Saved(SavedError::Invalid(why)) if why.contains(cause));
        assert!(is_named, "{cause}: {error}");
    }
}

#[test]
fn a_proof_file_has_one_proof_of_a_key_that_can_exist_and_no_other_text() {
    let ledger = Ledger::new();
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("document.proof");
    let path = path.to_str().unwrap();
    let chain_id = ledger.chain.id.to_string();
    let verify = ["proof", "verify", path, "--chain-id", &chain_id];
    let proof = |namespace: &str, key: &[u8]| {
        let file = verify::write_file(&verify::map_file(
            &ledger.chain,
            ledger.map_receipt(namespace, key),
        ));
        String::from_utf8(file.to_vec()).unwrap()
    };
    let valid = proof("evidence", &[7; 32]);
    fs::write(
        path,
        format!("\u{feff}\r\n{}\r\n", valid.replace('\n', "\r\n")),
    )
    .unwrap();
    cairn(&verify).assert().success();
    let marked = format!("\u{feff}{valid}");
    fs::write(
        path,
        Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes)),
    )
    .unwrap();
    cairn(&verify).assert().success();
    fs::write(path, "cairn-lottery-v1\n").unwrap();
    assert!(fails(&verify, 2).contains("cairn lottery recompute"));
    for (file, cause) in [
        (proof("document", &[7; 32]), "no namespace \"document\""),
        (
            proof("\u{435}vidence", &[7; 32]),
            "no namespace \"\\u{435}vidence\"",
        ),
        (proof("evidence", &[7; 31]), "has 32 bytes"),
        (valid.repeat(2), "a second line"),
        (format!("Recorded on Friday:\n{valid}"), "has text before"),
        (format!("{valid}-- \nThe notary"), "has text before"),
    ] {
        fs::write(path, file).unwrap();
        let error = fails(&verify, 10);
        assert!(error.contains(cause), "{error}");
    }
    fs::File::create(path).unwrap().set_len(1 << 30).unwrap();
    assert!(fails(&verify, 1).contains("more than 256 MiB"));

    let node = Node::start(&ledger);
    let key = "07".repeat(32);
    fs::remove_file(path).unwrap();
    let error = fails(
        &node.args(&["proof", "get", "map", "Evidence", &key, "--out", path]),
        2,
    );
    assert!(error.contains("no namespace"), "{error}");
}
