//! A minimal HTTP/2 and gRPC client that makes one kind of call many times.
//!
//! A call costs the generator about a microsecond, a tenth of what it costs a node. So one
//! processor can generate ten times a node's maximum load, which tonic's client could not. Headers
//! are encoded once per connection and referenced afterwards. Headers of answers are not decoded:
//! an answer with a message counts as answered, one without as rejected. Sockets, and the times of
//! calls, are in `generator`.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// Length, kind, flags and stream of a frame.
const FRAME_HEADER: usize = 9;

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

/// The stream's last frame; of settings and pings: an acknowledgement.
const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;

const MAX_CONCURRENT_STREAMS: u16 = 3;
const INITIAL_WINDOW_SIZE: u16 = 4;
const CANCEL: u32 = 8;

/// The initial flow-control window, until the peer's settings change it.
const FIRST_WINDOW: i64 = 65_535;
/// The flow-control window that this client grants the node.
const WINDOW: u32 = 1 << 30;
/// HTTP/2's default maximum frame size.
pub const MAX_FRAME: usize = 16 << 10;

/// The `:scheme` of each call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scheme {
    /// Clear text.
    Http,
    /// TLS.
    Https,
}

/// One attempt at a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attempt {
    /// When it was scheduled, regardless of any delay in sending.
    pub due: Instant,
    /// The number of earlier attempts at this call.
    pub retries: u8,
}

/// How a call ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// The response had a message.
    Answered,
    /// The response had no message.
    Rejected,
}

#[derive(Debug)]
struct Call {
    attempt: Attempt,
    answered: bool,
}

/// One connection: bytes in, bytes out.
#[derive(Debug)]
pub struct Http2 {
    path: &'static str,
    scheme: Scheme,
    authority: String,
    /// The bytes to send.
    pub out: Vec<u8>,
    /// Calls in flight, by stream id. Clients use the odd ids.
    calls: VecDeque<Option<Call>>,
    first: u32,
    open: usize,
    /// The limit of concurrent streams: one, until the node's settings arrive.
    max_streams: usize,
    window: i64,
    received: u32,
    closing: bool,
}

impl Http2 {
    /// A connection on which all calls are of the method `path`, such as `/package.Service/Method`.
    pub fn new(path: &'static str, scheme: Scheme, authority: String) -> Http2 {
        let mut http = Http2 {
            path,
            scheme,
            authority,
            out: PREFACE.to_vec(),
            calls: VecDeque::new(),
            first: 1,
            open: 0,
            max_streams: 1,
            window: FIRST_WINDOW,
            received: 0,
            closing: false,
        };
        // Otherwise an answer would stop after 64 KiB.
        let window = [
            &INITIAL_WINDOW_SIZE.to_be_bytes()[..],
            &WINDOW.to_be_bytes(),
        ];
        http.frame(SETTINGS, 0, 0, &window.concat());
        http.frame(WINDOW_UPDATE, 0, 0, &WINDOW.to_be_bytes());
        http
    }

    fn frame(&mut self, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
        let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
        self.out.extend_from_slice(&length.to_be_bytes()[1..]);
        self.out.extend_from_slice(&[kind, flags]);
        self.out.extend_from_slice(&stream.to_be_bytes());
        self.out.extend_from_slice(payload);
    }

    /// The number of calls in flight.
    pub fn open(&self) -> usize {
        self.open
    }

    /// Whether a call was made on it.
    pub fn was_used(&self) -> bool {
        self.first > 1 || !self.calls.is_empty()
    }

    /// Whether another call can be made now. The send buffer is bounded.
    pub fn has_room(&self) -> bool {
        !self.closing
            && self.open < self.max_streams
            && self.window > 0
            && self.out.len() < MAX_FRAME
    }

    /// Makes a call with the given timeout.
    pub fn call(&mut self, attempt: Attempt, message: &[u8], timeout: Duration) {
        let number = self.first + 2 * u32::try_from(self.calls.len()).unwrap_or(u32::MAX / 2);
        let headers = self.headers(number == 1, timeout);
        self.frame(HEADERS, END_HEADERS, number, &headers);
        // gRPC's message prefix: the compression flag, and then the length.
        let mut data = vec![0];
        data.extend_from_slice(&u32::try_from(message.len()).unwrap_or(0).to_be_bytes());
        data.extend_from_slice(message);
        self.frame(DATA, END_STREAM, number, &data);
        self.window -= i64::try_from(data.len()).unwrap_or(0);
        let answered = false;
        self.calls.push_back(Some(Call { attempt, answered }));
        self.open += 1;
    }

    /// The header block (RFC 7541). The first one adds five fields to the connection's dynamic table,
    /// whose newest entry has index 62; later blocks refer to them.
    fn headers(&self, first: bool, timeout: Duration) -> Vec<u8> {
        // POST, and the scheme.
        let scheme = match self.scheme {
            Scheme::Http => 0x86,
            Scheme::Https => 0x87,
        };
        let mut block = vec![0x83, scheme];
        // A string literal whose length fits into seven bits.
        let text = |block: &mut Vec<u8>, text: &str| {
            block.push(u8::try_from(text.len()).unwrap_or(0));
            block.extend_from_slice(text.as_bytes());
        };
        let timeout = format!("{:05}m", timeout.as_millis().min(99_999));
        if first {
            // :path, :authority and content-type are in the static table; te and grpc-timeout are not.
            block.push(0x44);
            text(&mut block, self.path);
            block.push(0x41);
            text(&mut block, &self.authority);
            block.push(0x5f);
            text(&mut block, "application/grpc");
            block.push(0x40);
            text(&mut block, "te");
            text(&mut block, "trailers");
            block.push(0x40);
            text(&mut block, "grpc-timeout");
        } else {
            block.extend_from_slice(&[0x80 | 66, 0x80 | 65, 0x80 | 64, 0x80 | 63]);
            // A literal without indexing. The name's index, 62, is encoded as 15 + 47.
            block.extend_from_slice(&[0x0f, 47]);
        }
        text(&mut block, &timeout);
        block
    }

    /// Cancels the calls that were due before `before`, like a client that times out.
    pub fn cancel_expired(&mut self, before: Instant, mut on_cancelled: impl FnMut(Attempt)) {
        for index in 0..self.calls.len() {
            let late = self.calls[index].take_if(|call| call.attempt.due < before);
            if let Some(call) = late {
                self.open -= 1;
                let number = self.first + 2 * u32::try_from(index).unwrap_or(0);
                self.frame(RST_STREAM, 0, number, &CANCEL.to_be_bytes());
                on_cancelled(call.attempt);
            }
        }
        self.forget_ended();
    }

    /// The calls that were in flight when the connection ended.
    pub fn into_calls(self) -> impl Iterator<Item = Attempt> {
        self.calls.into_iter().flatten().map(|call| call.attempt)
    }

    fn forget_ended(&mut self) {
        while let Some(None) = self.calls.front() {
            self.calls.pop_front();
            self.first += 2;
        }
    }

    /// Parses bytes from the node, and calls `on_ended` for every call that ended. Returns the number of bytes
    /// consumed.
    pub fn receive(&mut self, bytes: &[u8], mut on_ended: impl FnMut(Attempt, Outcome)) -> usize {
        let mut at = 0;
        while let Some(header) = bytes.get(at..at + FRAME_HEADER) {
            let length = u32::from_be_bytes([0, header[0], header[1], header[2]]) as usize;
            let begin = at + FRAME_HEADER;
            let Some(payload) = bytes.get(begin..begin + length) else {
                break;
            };
            at = begin + length;
            let (kind, flags) = (header[3], header[4]);
            let stream = number(&header[5..]) & (u32::MAX >> 1);
            if let Some((attempt, outcome)) = self.handle_frame(kind, flags, stream, payload) {
                on_ended(attempt, outcome);
            }
        }
        if self.received > WINDOW / 2 {
            let more = self.received.to_be_bytes();
            self.frame(WINDOW_UPDATE, 0, 0, &more);
            self.received = 0;
        }
        self.forget_ended();
        at
    }

    fn handle_frame(
        &mut self,
        kind: u8,
        flags: u8,
        stream: u32,
        payload: &[u8],
    ) -> Option<(Attempt, Outcome)> {
        match kind {
            DATA => {
                self.received += u32::try_from(payload.len()).unwrap_or(0);
                if let Some(call) = self.slot(stream).and_then(Option::as_mut) {
                    call.answered |= !payload.is_empty();
                }
            }
            SETTINGS if flags & ACK == 0 => {
                let max_streams = payload.chunks_exact(6).find_map(|setting| {
                    let name = u16::from_be_bytes([setting[0], setting[1]]);
                    (name == MAX_CONCURRENT_STREAMS).then(|| number(&setting[2..]))
                });
                self.max_streams =
                    max_streams.map_or(usize::MAX, |max_streams| max_streams as usize);
                self.frame(SETTINGS, ACK, 0, &[]);
            }
            PING if flags & ACK == 0 => self.frame(PING, ACK, 0, payload),
            GOAWAY => self.closing = true,
            WINDOW_UPDATE if stream == 0 => self.window += i64::from(number(payload)),
            _ => {}
        }
        let ends =
            kind == RST_STREAM || (matches!(kind, DATA | HEADERS) && flags & END_STREAM != 0);
        if !ends {
            return None;
        }
        let call = self.slot(stream)?.take()?;
        self.open -= 1;
        let outcome = if call.answered {
            Outcome::Answered
        } else {
            Outcome::Rejected
        };
        Some((call.attempt, outcome))
    }

    fn slot(&mut self, stream: u32) -> Option<&mut Option<Call>> {
        let index = stream.checked_sub(self.first)? / 2;
        self.calls.get_mut(index as usize)
    }
}

/// The first four bytes as a number, or 0 if there are fewer.
fn number(bytes: &[u8]) -> u32 {
    bytes
        .first_chunk()
        .map_or(0, |four| u32::from_be_bytes(*four))
}
