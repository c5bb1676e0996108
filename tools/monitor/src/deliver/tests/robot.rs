//! An imitation of the chat robots on loopback. It enforces the limits of their manuals by the test's clock.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::{START, START_MS};

pub(crate) const ROBOTS: [&str; 4] = ["dingtalk", "wecom", "feishu", "slack"];
/// The robots refuse a text with this word, as they do one with a link.
pub(crate) const FORBIDDEN: &str = "f0b1dde4";

/// The status with further headers, and the body.
type Answer = (&'static str, String);

#[derive(Default)]
pub(crate) struct State {
    /// When each request came.
    pub requests: Vec<u64>,
    /// The texts that it has shown, or the events that it has taken.
    pub shown: Vec<String>,
    /// The path and the query of the last request.
    pub target: String,
    /// The requests that were above the rate.
    pub too_fast: usize,
    pub blocked_until_ms: u64,
    /// The key with which requests must be signed.
    pub key: Option<&'static [u8]>,
    /// Its answers to the next requests, the last one first.
    pub script: Vec<Answer>,
    /// It answers a forbidden text with a server error.
    pub crashes: bool,
}

pub(crate) struct Robot {
    pub url: String,
    format: &'static str,
    state: Arc<Mutex<State>>,
    requests: watch::Receiver<usize>,
}

impl Robot {
    pub(crate) fn start(format: &'static str) -> Robot {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/send?token=", listener.local_addr().unwrap());
        let (state, (count, requests)) = (Arc::<Mutex<State>>::default(), watch::channel(0));
        let (shared, runtime) = (state.clone(), tokio::runtime::Handle::current());
        let start = START.with(|it| *it);
        std::thread::spawn(move || {
            let _clock = runtime.enter();
            for mut stream in listener.incoming().flatten() {
                let (head, body) = read(&stream);
                let now_ms = START_MS + start.elapsed().as_millis() as u64;
                let (status, text) = shared.lock().unwrap().answer(format, &head, &body, now_ms);
                count.send_modify(|count| *count += 1);
                let length = text.len();
                let head = format!("Content-Length: {length}\r\nConnection: close");
                let _ = write!(stream, "HTTP/1.1 {status}\r\n{head}\r\n\r\n{text}");
            }
        });
        Robot {
            url,
            format,
            state,
            requests,
        }
    }

    /// The settings of an output that leads here.
    pub(crate) fn settings(&self) -> String {
        let Robot { url, format, .. } = self;
        format!("[[webhook]]\nurl = '{url}sesame'\nformat = '{format}'\n")
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// The ids in the texts that it has shown.
    pub(crate) fn ids(&self) -> Vec<String> {
        let texts = self.state().shown.join("\n\n");
        let ids = texts.split("\n\n").filter_map(|it| it.lines().nth(1));
        ids.map(str::to_owned).collect()
    }

    /// Returns when it has got this many requests, possibly before it has answered the last.
    pub(crate) async fn has_got(&self, count: usize) {
        // The test's clock would jump to a timer of its own.
        let (expire, expired) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || {
            std::thread::sleep(Duration::from_secs(60));
            expire.send(())
        });
        let mut requests = self.requests.clone();
        tokio::select! {
            _ = requests.wait_for(|it| *it >= count) => {}
            _ = expired => panic!("the robot did not get {count} requests"),
        }
    }
}

fn read(stream: &TcpStream) -> (String, String) {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while reader.read_line(&mut head).unwrap() > 2 {}
    let mut body = vec![0; header(&head, "content-length").parse().unwrap()];
    reader.read_exact(&mut body).unwrap();
    (head, String::from_utf8(body).unwrap())
}

fn header<'a>(head: &'a str, name: &str) -> &'a str {
    let value = |line: &'a str| line.strip_prefix(name)?.strip_prefix(": ");
    head.lines().find_map(value).unwrap_or_default()
}

fn hmac(key: &[u8], message: &str) -> String {
    let hmac = Hmac::<sha2::Sha256>::new_from_slice(key).unwrap();
    BASE64.encode(hmac.chain_update(message).finalize().into_bytes())
}

impl State {
    fn answer(&mut self, format: &str, head: &str, body: &str, now_ms: u64) -> Answer {
        self.requests.push(now_ms);
        self.target = head.split(' ').nth(1).unwrap().to_owned();
        if let Some(answer) = self.script.pop() {
            return answer;
        }
        let fields: Value = serde_json::from_str(body).unwrap();
        let within = |ms| {
            self.requests
                .iter()
                .filter(|at| now_ms - **at <= ms)
                .count()
        };
        let (second, minute) = (within(1_000), within(60_000));
        let (text, is_too_fast, max_text) = match format {
            "dingtalk" => (&fields["text"]["content"], minute > 20, 20_000),
            "wecom" => (&fields["text"]["content"], minute > 20, 2_048),
            "feishu" => (
                &fields["content"]["text"],
                second > 5 || minute > 100,
                20_000,
            ),
            "slack" => (&fields["text"], second > 1, 40_000),
            _ => (&fields["id"], false, usize::MAX),
        };
        let text = text.as_str().unwrap();
        let coded = |dingtalk: u32, wecom: u32, feishu: u32, status, word: &str| match format {
            "dingtalk" => ("200 OK", json!({ "errcode": dingtalk }).to_string()),
            "wecom" => ("200 OK", json!({ "errcode": wecom }).to_string()),
            "feishu" => ("200 OK", json!({ "code": feishu }).to_string()),
            _ => (status, word.to_owned()),
        };
        if is_too_fast && format == "dingtalk" {
            self.blocked_until_ms = now_ms + 600_000;
        }
        if is_too_fast || now_ms < self.blocked_until_ms {
            self.too_fast += 1;
            return coded(410_100, 45_009, 11_232, "429 X\r\nRetry-After: 30", "");
        }
        if !self.is_signed(format, head, body, now_ms) {
            return coded(310_000, 1, 19_021, "401 X", "");
        }
        let is_forbidden = text.contains(FORBIDDEN) || text.contains("://");
        if is_forbidden && self.crashes {
            return ("500 X", String::new());
        }
        // Only DingTalk documents its codes for this.
        if is_forbidden || text.len() > max_text || !text.starts_with("Cairn") && format != "json" {
            return coded(430_102, 7, 7, "400 X", "invalid_payload");
        }
        self.shown.push(text.to_owned());
        coded(0, 0, 0, "200 OK", "ok")
    }

    fn is_signed(&self, format: &str, head: &str, body: &str, now_ms: u64) -> bool {
        let Some(key) = self.key else {
            return true;
        };
        let (seconds, secret) = (now_ms / 1_000, String::from_utf8_lossy(key));
        match format {
            "dingtalk" => {
                let query = self.target.split_once('?').unwrap().1.as_bytes();
                let query: Vec<_> = form_urlencoded::parse(query).into_owned().collect();
                let sign = hmac(key, &format!("{now_ms}\n{secret}"));
                query.contains(&("timestamp".to_owned(), now_ms.to_string()))
                    && query.contains(&("sign".to_owned(), sign))
            }
            "feishu" => {
                let fields: Value = serde_json::from_str(body).unwrap();
                fields["timestamp"].as_str() == Some(&seconds.to_string())
                    && fields["sign"] == hmac(format!("{seconds}\n{secret}").as_bytes(), "")
            }
            _ => {
                let id = header(head, "webhook-id");
                let sign = hmac(key, &format!("{id}.{seconds}.{body}"));
                header(head, "webhook-timestamp") == seconds.to_string()
                    && header(head, "webhook-signature") == format!("v1,{sign}")
            }
        }
    }
}
