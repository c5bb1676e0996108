//! Tells systemd that the node serves, or why it does not yet (sd_notify(3)).
//!
//! So `systemctl start` reports an error at the start, and waits until the node serves. Without systemd,
//! nothing happens. The crate `sd-notify` 0.5 cannot reach a socket in the abstract namespace, which the protocol allows.

use std::env;
use std::io;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// Names the socket on which systemd listens.
const SOCKET: &str = "NOTIFY_SOCKET";
const MAX_STATUS_BYTES: usize = 2_000;

/// Reports that the node is ready. `state` is shown by `systemctl status`.
pub fn ready(state: &str) {
    send("READY=1\n", state);
}

/// Replaces what `systemctl status` shows.
pub fn status(state: &str) {
    send("", state);
}

fn send(assignments: &str, state: &str) {
    // systemd drops a message of more than 4 KiB, and a line break would begin another assignment.
    let state = cairn_ledger::encoding::visible::escape(&state.replace('\n', " ")).to_string();
    let state = &state[..state.floor_char_boundary(MAX_STATUS_BYTES)];
    if let Err(error) = notify(&format!("{assignments}STATUS={state}")) {
        tracing::warn!(%error, "cannot notify systemd");
    }
}

fn notify(message: &str) -> io::Result<()> {
    let Some(socket) = env::var_os(SOCKET) else {
        return Ok(());
    };
    let to = match socket.as_bytes() {
        // A socket in the abstract namespace.
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name)?,
        _ => SocketAddr::from_pathname(&socket)?,
    };
    UnixDatagram::unbound()?.send_to_addr(message.as_bytes(), &to)?;
    Ok(())
}
