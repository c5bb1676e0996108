//! Delivers the copy's events to one output, in order and at least once.
//!
//! An event is marked after the output has accepted it, so a crash in between repeats it. An output
//! that fails holds back only its own events.

use std::fs::OpenOptions;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::thread;
use std::time::{Duration, Instant};

use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_ledger::visible;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};
use ureq::Agent;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use crate::config::{Output, Target};
use crate::context::Context;
use crate::copy::outbox;
use crate::event::Event;

/// A hook or a webhook that takes longer for an event has failed.
const ACCEPT_WITHIN: Duration = Duration::from_secs(30);
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// Delivers for ever. Ends only if the copy fails.
pub(crate) async fn keep_delivering(context: &Context<'_>, output: &Output) -> Result<(), Failure> {
    let mut pause = FIRST_PAUSE;
    loop {
        // Created first, so that it sees events that are recorded meanwhile.
        let recorded = context.recorded.notified();
        match deliver(context, output).await? {
            None => {
                pause = FIRST_PAUSE;
                let _ = timeout(MAX_PAUSE, recorded).await;
            }
            Some(failure) => {
                context.console.note(&format!("note: {failure}"));
                sleep(pause).await;
                pause = MAX_PAUSE.min(pause * 2);
            }
        }
    }
}

/// Delivers all that the output has not got. Returns the output's failure, if it has one.
pub(crate) async fn deliver(
    context: &Context<'_>,
    output: &Output,
) -> Result<Option<Failure>, Failure> {
    loop {
        let name = output.name.clone();
        let events = context
            .copy
            .with(move |db| outbox::undelivered(db, &name))
            .await?;
        if events.is_empty() {
            return Ok(None);
        }
        let is_selected = |(_, event): &(u64, Event)| output.types.contains(&event.event_type);
        // Lines are written together. Programs get one event at a time, and each is marked at once.
        let is_single = matches!(output.target, Target::Hook(_) | Target::Webhook { .. });
        for part in events.split_inclusive(|event| is_single && is_selected(event)) {
            let selected = part.iter().filter(|event| is_selected(event));
            let selected = selected.map(|(_, event)| event.clone()).collect();
            if let Err(why) = send(context, &output.target, selected).await {
                let message = format!(
                    "{} did not take an event, which is kept for it: {why}",
                    output.name
                );
                return Ok(Some(Failure::Failed(message)));
            }
            let (name, number) = (output.name.clone(), part[part.len() - 1].0);
            context
                .copy
                .with(move |db| outbox::mark_delivered(db, &name, number))
                .await?;
        }
    }
}

async fn send(context: &Context<'_>, target: &Target, events: Vec<Event>) -> io::Result<()> {
    let mut each = events.into_iter();
    let sending = match target.clone() {
        _ if each.len() == 0 => return Ok(()),
        Target::Console => {
            each.for_each(|event| context.console.event(&event));
            return Ok(());
        }
        Target::File(path) => spawn_blocking(move || append(&path, each)),
        Target::Hook(command) => spawn_blocking(move || each.try_for_each(|it| run(&command, &it))),
        Target::Webhook { url, token_file } => {
            spawn_blocking(move || each.try_for_each(|it| post(&url, token_file.as_deref(), &it)))
        }
    };
    sending.await?
}

fn line(event: &Event) -> io::Result<String> {
    Ok(visible::escape_json(serde_json::to_string(event)?) + "\n")
}

/// The file is opened each time, so it can be rotated.
fn append(path: &Path, events: impl Iterator<Item = Event>) -> io::Result<()> {
    let mut lines: String = events
        .map(|event| line(&event))
        .collect::<io::Result<_>>()?;
    #[expect(clippy::disallowed_methods, reason = "the system appends whole events")]
    let mut file = OpenOptions::new()
        .read(true)
        .append(true)
        .create(true)
        .open(path)?;
    let is_new = file.metadata()?.len() == 0;
    if !is_new {
        // A line that a crash cut short must not spoil the next one.
        let mut last = [0];
        file.seek(SeekFrom::End(-1))?;
        file.read_exact(&mut last)?;
        if last != *b"\n" {
            lines.insert(0, '\n');
        }
    }
    file.write_all(lines.as_bytes())?;
    file.sync_data()?;
    if is_new {
        file::sync_folder(path)
    } else {
        Ok(())
    }
}

fn run(command: &[String], event: &Event) -> io::Result<()> {
    let line = line(event)?;
    let mut child = Command::new(&command[0])
        .args(&command[1..])
        .env("CAIRN_EVENT_ID", &event.id)
        .env("CAIRN_EVENT_TYPE", event.event_type.name())
        .env("CAIRN_EVENT_SEVERITY", event.severity.name())
        .stdin(Stdio::piped())
        // The monitor's own output is only events.
        .stdout(io::stderr())
        .spawn()?;
    if let Some(mut input) = child.stdin.take() {
        // A hook need not read it.
        thread::spawn(move || input.write_all(line.as_bytes()));
    }
    let deadline = Instant::now() + ACCEPT_WITHIN;
    while Instant::now() < deadline {
        match child.try_wait()? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(io::Error::other(format!("it ended with {status}"))),
            None => thread::sleep(Duration::from_millis(5)),
        }
    }
    child.kill()?;
    child.wait()?;
    let seconds = ACCEPT_WITHIN.as_secs();
    Err(io::Error::other(format!(
        "it did not end within {seconds} s"
    )))
}

/// Trusts the system's authorities, or those of browsers if it has none. It follows no redirection,
/// which would turn the request into one without the event.
static AGENT: LazyLock<Agent> = LazyLock::new(|| {
    let trusted = rustls_native_certs::load_native_certs().certs;
    let roots = match trusted.is_empty() {
        true => RootCerts::WebPki,
        false => trusted
            .iter()
            .map(|der| Certificate::from_der(der).to_owned())
            .into(),
    };
    let config = Agent::config_builder()
        .timeout_global(Some(ACCEPT_WITHIN))
        .http_status_as_error(false)
        .max_redirects(0)
        .tls_config(TlsConfig::builder().root_certs(roots).build());
    config.build().into()
});

fn post(url: &str, token_file: Option<&Path>, event: &Event) -> io::Result<()> {
    let mut request = AGENT.post(url).header("Content-Type", "application/json");
    if let Some(path) = token_file {
        let token = file::read_text(path).map_err(io::Error::other)?;
        request = request.header("Authorization", format!("Bearer {}", token.trim()));
    }
    let status = request
        .send(line(event)?)
        .map_err(io::Error::other)?
        .status();
    match status.is_success() {
        true => Ok(()),
        false => Err(io::Error::other(format!("it answered {status}"))),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::*;
    use crate::event::EventType;

    #[test]
    fn a_line_that_was_cut_short_does_not_spoil_the_next() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("events.jsonl");
        let text = "a\nb\u{202e}".to_owned();
        let event = Event::new(&Hash::ZERO, EventType::Order, "1", text, 1.into());
        std::fs::write(&path, "{\"id\":").unwrap();
        append(&path, [event.clone()].into_iter()).unwrap();
        append(&path, [event.clone()].into_iter()).unwrap();
        let written = std::fs::read_to_string(&path).unwrap();
        let read = written.lines().map(|line| serde_json::from_str(line).ok());
        assert_eq!(
            read.collect::<Vec<_>>(),
            [None, Some(event.clone()), Some(event)]
        );
    }
}
