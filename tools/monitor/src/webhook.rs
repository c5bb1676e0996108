//! Posts an event to a web server or a chat robot, and reads whether it was taken.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use cairn_client::file;
use cairn_ledger::visible;
use cairn_net::http::{self, Answer};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::event::Event;

/// A hook or a webhook that takes longer for an event has failed.
pub(crate) const ACCEPT_WITHIN: Duration = Duration::from_secs(30);
/// WeCom takes 2,048 bytes of text, which is the least of the robots.
const MAX_MESSAGE_BYTES: usize = 1_500;

#[derive(Debug, Clone)]
pub(crate) struct Webhook {
    pub url: String,
    pub token_file: Option<PathBuf>,
    pub format: Format,
}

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

impl Format {
    fn body(self, event: &Event) -> io::Result<String> {
        let message = visible::escape(&event.message);
        let message = &message[..message.floor_char_boundary(MAX_MESSAGE_BYTES)];
        // Authors write parts of a message, and must not make links or call everybody.
        let message = message.replace('<', "‹").replace('>', "›");
        // A robot can require a keyword, for which the first word serves.
        let text = format!("Cairn {}: {message}\n{}", event.severity.name(), event.id);
        let body = match self {
            Format::Json => return event.line(),
            Format::DingTalk | Format::WeCom => {
                json!({ "msgtype": "text", "text": { "content": text } })
            }
            Format::Feishu => json!({ "msg_type": "text", "content": { "text": text } }),
            Format::Slack => json!({ "text": text.replace('&', "&amp;") }),
        };
        Ok(body.to_string())
    }

    /// Whether an answer with a status of success says that the event was taken.
    fn is_taken(self, answer: &str) -> bool {
        let fields: Value = serde_json::from_str(answer).unwrap_or_default();
        match self {
            Format::DingTalk | Format::WeCom => fields["errcode"] == 0,
            Format::Feishu => fields["code"] == 0 || fields["StatusCode"] == 0,
            Format::Slack => answer.trim() == "ok" || fields["ok"] == true,
            // A robot may have been named without its format. Other servers have codes of their own for success.
            Format::Json => {
                let is_of_feishu = fields["msg"].is_string() && fields["code"].as_i64() > Some(999);
                fields["errcode"].as_i64().unwrap_or(0) == 0
                    && fields["ok"] != false
                    && !is_of_feishu
            }
        }
    }
}

impl Webhook {
    pub fn post(&self, event: &Event) -> io::Result<()> {
        let token = self.token_file.as_deref().map(file::read_text).transpose();
        let token = token.map_err(io::Error::other)?;
        let bearer = token.map(|token| format!("Bearer {}", token.trim()));
        let mut headers = vec![("Content-Type", "application/json")];
        headers.extend(bearer.as_deref().map(|bearer| ("Authorization", bearer)));
        let body = self.format.body(event)?;
        let Answer { status, text, .. } = http::post(&self.url, &headers, &body, ACCEPT_WITHIN)?;
        if !status.is_success() {
            return Err(io::Error::other(format!("it answered {status}")));
        }
        if self.format.is_taken(&text) {
            return Ok(());
        }
        let start = visible::escape(&text[..text.floor_char_boundary(200)]);
        Err(io::Error::other(format!(
            "it answered {status}, but not with success: {start}; check its format"
        )))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::Format::{DingTalk, Feishu, Json, Slack, WeCom};
    use super::*;
    use crate::event::EventType;

    #[test]
    fn each_robot_gets_a_short_text_without_markup_in_its_own_field() {
        let message = format!("<!channel> {}", "红".repeat(2_000));
        let event = Event::new(&Hash::ZERO, EventType::Order, "1", message, 1.into());
        for (format, field) in [
            (DingTalk, "/text/content"),
            (WeCom, "/text/content"),
            (Feishu, "/content/text"),
            (Slack, "/text"),
        ] {
            let body: Value = serde_json::from_str(&format.body(&event).unwrap()).unwrap();
            let text = body.pointer(field).unwrap().as_str().unwrap();
            assert!(text.starts_with("Cairn warning: ‹!channel› 红") && text.ends_with("order:1"));
            assert!(text.len() <= 2_048);
        }
    }

    #[test]
    fn an_error_inside_a_successful_answer_is_a_failure() {
        for (format, answer, is_taken) in [
            (DingTalk, r#"{"errcode":0,"errmsg":"ok"}"#, true),
            (DingTalk, r#"{"errcode":310000}"#, false),
            (WeCom, "<html>Log in</html>", false),
            (Feishu, r#"{"code":0,"msg":"success"}"#, true),
            (
                Feishu,
                r#"{"code":19024,"msg":"Key Words Not Found"}"#,
                false,
            ),
            (Slack, "ok", true),
            (Slack, r#"{"ok":false}"#, false),
            (Json, "", true),
            (Json, r#"{"code":200,"msg":"done"}"#, true),
            (Json, r#"{"errcode":40008}"#, false),
            (Json, r#"{"code":19002,"msg":"params error"}"#, false),
        ] {
            assert_eq!(format.is_taken(answer), is_taken, "{format:?}: {answer}");
        }
    }
}
