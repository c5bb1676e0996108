//! The kinds of receivers, and the limits that their manuals state.

use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};

/// What the receiver expects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Format {
    #[default]
    Json,
    DingTalk,
    WeCom,
    Feishu,
    Slack,
}

/// What a robot takes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// The time from an answer to the next request. Even pauses, unlike bursts, never use up the minute in which a
    /// critical event may come.
    pub interval: Duration,
    /// The longest text, in bytes.
    pub text_bytes: usize,
}

impl Format {
    /// `None` if the receiver is no robot.
    pub(crate) fn limits(self) -> Option<Limits> {
        let (interval_ms, text_bytes) = match self {
            Format::Json => return None,
            // 20 requests a minute, of 20,000 bytes. JSON can double a text.
            Format::DingTalk => (3_200, 8_000),
            // 20 requests a minute.
            Format::WeCom => (3_200, 2_048),
            // 5 requests a second and 100 a minute, of 20 KB.
            Format::Feishu => (700, 8_000),
            // One request a second. It advises texts of 4,000 characters at most.
            Format::Slack => (1_100, 4_000),
        };
        Some(Limits {
            interval: Duration::from_millis(interval_ms),
            text_bytes,
        })
    }

    /// The request that makes a robot show `text`.
    pub(super) fn body(self, text: &str) -> Value {
        match self {
            Format::DingTalk | Format::WeCom => {
                json!({ "msgtype": "text", "text": { "content": text } })
            }
            Format::Feishu => json!({ "msg_type": "text", "content": { "text": text } }),
            Format::Slack | Format::Json => json!({ "text": text.replace('&', "&amp;") }),
        }
    }
}
