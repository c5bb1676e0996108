//! Limits, headers and examples of requests in the description of the HTTP interface.

use serde_json::{Value, json};

/// Stands for an id or a code.
const ID: &str = "9f03c1a47be15c0f41d23b6a8d29e1074f6b0a5c72d9e8134a60bc5d17f2e907";

/// The methods that read the current state, and therefore need a recent certificate.
const CURRENT_STATE: [&str; 17] = [
    "BatchGetStatus",
    "BatchGetValues",
    "BatchGetVersions",
    "GetApplicantProof",
    "GetLottery",
    "GetLotteryRecord",
    "GetMapProof",
    "GetPastValue",
    "GetStatus",
    "GetValue",
    "ListAuthorEntries",
    "ListLotteries",
    "ListNames",
    "ListOrders",
    "ListPublicNames",
    "ListResults",
    "ListVersions",
];

/// The header that limits the age of the certificate, if it applies to this method.
pub fn max_age_header(method: &str) -> Option<Value> {
    CURRENT_STATE.contains(&method).then(|| {
        json!({
            "name": "Cairn-Max-Age",
            "in": "header",
            "schema": { "type": "string", "pattern": "^([0-9]+|any)$", "examples": ["300", "any"] },
            "description": "The maximum age of the node's certificate in seconds, or \"any\". The default is 30. \
                            A node with an older certificate responds with 503 and the reason OLD_ANSWER.",
        })
    })
}

/// Adds the limits that a field's comment states, as "32 bytes" and "at most 1,000".
pub fn with_limits(mut schema: Value, doc: &str) -> Value {
    let doc = doc.to_lowercase();
    let is_list = schema["type"] == "array";
    let before_bytes = doc.split_once(" bytes").map(|(before, _)| before);
    let bytes = before_bytes.and_then(|before| number(before.rsplit(' ').next()?));
    let after_most = doc.split_once("at most ").map(|(_, after)| after);
    let most = after_most.and_then(|after| number(after.split(' ').next()?));
    if let Some(most) = most.filter(|_| is_list || schema["type"] == "integer") {
        schema[if is_list { "maxItems" } else { "maximum" }] = most.into();
    }
    let one = match is_list {
        true => &mut schema["items"],
        false => &mut schema,
    };
    if let Some(bytes) = bytes.filter(|_| one["type"] == "string") {
        one["minLength"] = (2 * bytes).into();
        one["maxLength"] = (2 * bytes).into();
    }
    schema
}

fn number(word: &str) -> Option<u64> {
    word.replace([',', '.'], "").parse().ok()
}

/// Adds an example to a field whose type does not suggest one.
pub fn with_example(mut schema: Value, name: &str) -> Value {
    let example = match name {
        "namespace" => json!("evidence"),
        "key" => json!(ID),
        "name" => json!("licence/17"),
        "from_ms" | "at_ms" => json!(1_780_272_000_000_u64),
        "to_ms" => json!(1_782_864_000_000_u64),
        "page_size" => json!(20),
        "height" | "leaf_index" | "serial" | "start_leaf" => json!(17),
        _ if schema["maxLength"] == ID.len() => json!(ID),
        _ => return schema,
    };
    schema["examples"] = json!([example]);
    schema
}

/// An example of the body of a POST.
pub fn body_example(request: &str) -> Option<Value> {
    let entry = json!({
        "envelope": {
            "chain_id": ID, "kind": "evidence", "author": ID, "nonce": ID[..32],
            "not_after_ms": 1_780_272_600_000_u64, "visibility": "public", "subject": ID,
            "body_hash": ID, "body_len": 43,
        },
        "body": { "hash": ID, "title": "Minutes" },
        "signatures": [{ "public_key": ID, "purpose": "author", "signature": ID.repeat(2) }],
    });
    let signature = json!({ "public_key": ID, "signature": ID.repeat(2) });
    let query = json!({ "at_ms": 1_780_272_000_000_u64, "signature": signature });
    Some(match request {
        "SubmitEntryRequest" | "CheckEntryRequest" => json!({ "entry": entry }),
        "BatchGetStatusRequest" => json!({ "codes": [ID] }),
        "BatchGetVersionsRequest" | "BatchGetValuesRequest" => json!({ "name_hashes": [ID] }),
        "BatchGetOwnBodiesRequest" => json!({
            "leaf_indexes": [17], "member": 1, "at_ms": 1_800_000_000_000_u64, "public_key": ID, "signature": ID.repeat(2),
        }),
        "GetConsistencyReceiptRequest" => json!({ "checkpoint": {
            "header": { "chain_id": ID, "height": 17, "tree_size": 9, "log_root": ID, "checkpoint": true },
            "cosignatures": [{ "public_key": ID, "cosigned_at_ms": 1_780_272_000_000_u64, "signature": ID.repeat(2) }],
        }}),
        "ListNamesRequest" => json!({ "author": ID }),
        "ListPublicNamesRequest" => json!({ "author": ID, "prefix": "licence/" }),
        "SendMessageRequest" => json!({ "message": {
            "message": { "sent_ms": 1_780_272_000_000_u64, "draft": { "entry": entry, "action": "share" } },
            "signature": signature,
        }}),
        "ListMessagesRequest" => json!({ "query": query }),
        "GetMessageRequest" => json!({ "query": query, "id": ID }),
        "ListLeavesRequest" => json!({ "kinds": ["lottery-open"] }),
        "BatchGetInclusionProofsRequest" | "BatchGetEntriesRequest" => {
            json!({ "leaf_indexes": [0, 17] })
        }
        _ => return None,
    })
}
