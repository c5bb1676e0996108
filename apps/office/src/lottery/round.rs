//! Obtains the beacon's round: signed here, from a file, or from a relay.
//!
//! The signature is verified with the beacon's key from the genesis, and only the pinned round is
//! accepted. A relay that does not have the round yet is asked again. When the round can be
//! submitted is decided in `draw`.

use std::path::Path;
use std::time::Duration;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::nodes::Backoff;
use cairn_ledger::apps::lottery::beacon;
use cairn_ledger::crypto::bls::SeedSecret;
use cairn_net::http;
use serde::Deserialize;

use crate::files::json_file;

/// Timeout for one answer of a relay.
const RELAY_TIMEOUT: Duration = Duration::from_secs(10);

/// The source of the round.
pub enum Source {
    /// The round is signed here, with a private beacon's key.
    Own(SeedSecret),
    /// The round was read from a file.
    File(Round),
    /// The round is fetched from the relay at this address.
    Relay(String),
}

/// A round from outside, not verified yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Round {
    /// The round's number.
    pub number: u64,
    /// The beacon's signature, which is verified before use.
    pub signature: [u8; 48],
}

impl Source {
    /// Reads the round from a JSON file: `{"round": N, "signature": "HEX"}`.
    pub fn file(path: &Path) -> Result<Source, Failure> {
        read_round(path).map(Source::File)
    }

    /// Checks early that the source fits the lottery's beacon, before a step starts to wait.
    pub(crate) fn check(&self, lottery: &Proven) -> Result<(), Failure> {
        let id = lottery.id;
        match self {
            Source::Own(secret)
                if secret.public_key().as_slice() != lottery.beacon()?.public_key =>
            {
                Err(Failure::failed(format!(
                    "the rules of lottery {id} name another beacon than the one with this key; \
                     submit a round of that beacon, from a file or a relay"
                ))
                .in_chinese("本机的密钥不属于规则中的随机数来源。"))
            }
            Source::File(round) => round.verify(lottery).map_err(|what| {
                let pinned = lottery.state.beacon_round;
                let zh = format!("这个文件不是本次摇号约定的第 {pinned} 期随机数。请重新索取。");
                Failure::failed(what).in_chinese(zh)
            }),
            Source::Own(_) | Source::Relay(_) => Ok(()),
        }
    }

    /// The signature of the pinned round. A relay is asked until it has the round, or until
    /// `timeout` is over.
    pub async fn signature(
        &self,
        lottery: &Proven,
        timeout: Duration,
    ) -> Result<[u8; 48], Failure> {
        match self {
            Source::Own(secret) => Ok(beacon::sign_round(secret, lottery.state.beacon_round)),
            Source::File(round) => Ok(round.signature),
            Source::Relay(url) => {
                let mut backoff = Backoff::new(timeout);
                loop {
                    let round = fetch(url, lottery.state.beacon_round).await;
                    let checked = round.and_then(|round| {
                        round.verify(lottery)?;
                        Ok(round.signature)
                    });
                    match checked {
                        Ok(signature) => return Ok(signature),
                        Err(what) if !backoff.pause().await => {
                            return Err(Failure::failed(format!(
                                "{what}; try another relay, or read the round from a file"
                            )).in_chinese(format!("没有从 {url} 取得这一期的随机数。请再试一次，换一个中继地址，或者选择这一期随机数的文件。")));
                        }
                        Err(_) => {}
                    }
                }
            }
        }
    }
}

impl Round {
    fn verify(&self, lottery: &Proven) -> Result<(), String> {
        let (id, pinned) = (lottery.id, lottery.state.beacon_round);
        if self.number != pinned {
            let number = self.number;
            return Err(format!(
                "this is round {number}, but lottery {id} pinned round {pinned}"
            ));
        }
        let chain = lottery.beacon().map_err(|failure| failure.to_string())?;
        let verified = beacon::verify_round(chain, self.number, &self.signature);
        verified.map(drop).map_err(|error| error.to_string())
    }
}

/// Host and port of the system's proxy, if requests to the relay at this address go through one.
pub fn proxy_for(relay: &str) -> Option<String> {
    http::proxy_for(relay)
}

/// Fetches a round from a relay, through the system's proxy, without verifying it.
async fn fetch(url: &str, round: u64) -> Result<Round, String> {
    let address = format!("{}/public/{round}", url.trim_end_matches('/'));
    let asked = address.clone();
    let answer = tokio::task::spawn_blocking(move || http::get(&asked, RELAY_TIMEOUT));
    let with_source = |what: &dyn std::fmt::Display| format!("{address}: {what}");
    let answer = answer.await.map_err(|error| with_source(&error))?;
    let answer = answer.map_err(|error| with_source(&error))?;
    if !answer.status.is_success() {
        return Err(with_source(&format!("it answered {}", answer.status)));
    }
    parse_round(&answer.text).map_err(|what| with_source(&what))
}

/// A round in the JSON format of drand's HTTP relays.
#[derive(Debug, Deserialize)]
struct RoundFile {
    round: u64,
    signature: String,
    /// Optional, because it follows from the signature. If present, it must be correct.
    randomness: Option<String>,
}

fn read_round(path: &Path) -> Result<Round, Failure> {
    let with_source = |what: &dyn std::fmt::Display| {
        Failure::failed(format!("{}: {what}", path.display()))
            .in_chinese("这不是一期随机数的文件。请向随机数来源重新索取。")
    };
    parse_round(&file::read_text(path)?).map_err(|what| with_source(&what))
}

fn parse_round(text: &str) -> Result<Round, String> {
    let file: RoundFile = json_file::parse(text.as_bytes())
        .map_err(|e| format!("expected {{\"round\": N, \"signature\": \"HEX\"}}: {e}"))?;
    let mut signature = [0; 48];
    hex::decode_to_slice(&file.signature, &mut signature)
        .map_err(|_| "the signature is not 96 hex digits, a compressed point in G1")?;
    let randomness = hex::encode(beacon::randomness(&signature));
    if file.randomness.is_some_and(|given| given != randomness) {
        return Err("the randomness is not the SHA-256 of the signature".to_owned());
    }
    Ok(Round {
        number: file.round,
        signature,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::net::TcpListener;

    use super::*;

    fn round(json: &str) -> Result<(u64, [u8; 48]), String> {
        parse_round(json).map(|round| (round.number, round.signature))
    }

    /// A relay on loopback that answers each connection once.
    fn relay(answers: Vec<String>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || {
            for answer in answers {
                let (mut stream, _) = listener.accept().unwrap();
                let mut asked = [0; 1_024];
                let read = stream.read(&mut asked).unwrap();
                assert!(asked[..read].starts_with(b"GET /chain/public/9 "));
                stream.write_all(answer.as_bytes()).unwrap();
            }
        });
        format!("http://{address}/chain/")
    }

    #[tokio::test]
    async fn a_relay_is_asked_for_the_round_and_not_believed() {
        let hex = hex::encode([7; 48]);
        let body = format!(r#"{{"round": 9, "signature": "{hex}"}}"#);
        let whole = |status: &str, body: &str| {
            let length = body.len();
            format!(
                "HTTP/1.1 {status}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{body}"
            )
        };
        let long = " ".repeat(64 << 10) + &body;
        let url = relay(vec![
            whole("404 Not Found", ""),
            whole("200 OK", "soon"),
            whole("200 OK", &long),
            whole("200 OK", &body),
        ]);
        for _ in 0..3 {
            let rejected = fetch(&url, 9).await.unwrap_err();
            assert!(rejected.contains("/chain/public/9: "), "{rejected}");
        }
        let round = fetch(&url, 9).await.unwrap();
        assert_eq!((round.number, round.signature), (9, [7; 48]));
    }

    #[test]
    fn a_round_is_read_as_relays_give_it() {
        let signature = [7; 48];
        let hex = hex::encode(signature);
        let plain = format!(r#"{{"round": 9, "signature": "{hex}"}}"#);
        assert_eq!(round(&plain), Ok((9, signature)));
        let randomness = hex::encode(beacon::randomness(&signature));
        let full = |randomness: &str| {
            format!(r#"{{"round": 9, "signature": "{hex}", "randomness": "{randomness}", "x": 1}}"#)
        };
        assert_eq!(round(&full(&randomness)), Ok((9, signature)));
        let error = round(&full(&"00".repeat(32))).unwrap_err();
        assert!(error.contains("randomness"), "{error}");
    }

    #[test]
    fn the_uncompressed_form_and_other_files_are_rejected() {
        let long = format!(r#"{{"round": 9, "signature": "{}"}}"#, "00".repeat(96));
        assert!(round(&long).unwrap_err().contains("96 hex digits"));
        assert!(round("{}").unwrap_err().contains("missing field"));
        assert!(round("round 9").is_err());
    }
}
