//! Prints results to stdout, as a table or as JSON, and notes and errors to stderr.
//!
//! Only this module writes to the terminal. It makes control characters in foreign text visible
//! ([`visible`]), because nodes, files and the ledger may contain misleading text.
//!
//! If HTTP and the client libraries return the same result, its JSON comes from `cairn-json`. A command
//! adds a key only for a value that this JSON lacks.
//!
//! Times in tables are RFC 3339 in UTC; a time that only a leader vouches for is marked
//! ([`ledger_time`]). If the reader closes the pipe (`| head`), the command ends quietly.

use std::fmt::Display;
use std::io::{self, IsTerminal as _, Write as _};

use cairn_ledger::encoding::visible;
use cairn_office::print::qr::Qr;
use console::Term;
use serde::Serialize;
use serde_json::Value;
use unicode_width::UnicodeWidthStr as _;

use crate::bad_lines;
use crate::exit::{self, Failure};
use crate::global::{Format, Global};

pub use cairn_client::text::{count, entries, fingerprint, ledger_time, many, timestamp};

/// Exit code if the reader closed the pipe: 128 + SIGPIPE, as in shells. Not 0, because a check may
/// not have finished.
const EXIT_BROKEN_PIPE: i32 = 141;

/// Buffer for lines, in bytes.
const LINES_BUFFER: usize = 1 << 16;

/// Clears the terminal.
const CLEAR: &str = "\x1b[2J\x1b[H";

/// Prints one result: as JSON, or as the lines that `table` returns.
pub fn print<T: Serialize>(
    global: &Global,
    value: &T,
    table: impl FnOnce(&T) -> Vec<(String, String)>,
) {
    match global.output {
        Format::Json => json(value),
        Format::Table => emit(&pairs(&table(value))),
    }
}

/// Prints a list: as a JSON array, or as columns under `header`.
pub fn rows<T: Serialize>(
    global: &Global,
    values: &[T],
    header: &[&str],
    row: impl Fn(&T) -> Vec<String>,
) {
    match global.output {
        Format::Json => json(values),
        Format::Table => table(header, values, row),
    }
}

/// Prints a table with a header, and a row for each value.
pub fn table<T>(header: &[&str], values: &[T], row: impl Fn(&T) -> Vec<String>) {
    let header = header.iter().map(|&name| name.to_owned()).collect();
    let lines = std::iter::once(header).chain(values.iter().map(row));
    emit(&columns(&lines.collect::<Vec<_>>()));
}

/// Prints an object as one line of JSON, with `items` as its list under `key`. Only one item is in memory at a time.
pub fn json_with_list(object: &Value, key: &str, mut items: impl Iterator<Item = Value>) {
    let mut out = io::BufWriter::with_capacity(LINES_BUFFER, stdout().lock());
    let mut write = |text: &str| finish(out.write_all(text.as_bytes()));
    write("{");
    for (number, (name, value)) in object.as_object().into_iter().flatten().enumerate() {
        write(if number == 0 { "" } else { "," });
        write(&json_text(name));
        write(":");
        if name != key {
            write(&json_text(value));
            continue;
        }
        write("[");
        for (number, item) in items.by_ref().enumerate() {
            write(if number == 0 { "" } else { "," });
            write(&json_text(&item));
        }
        write("]");
    }
    write("}\n");
    finish(out.flush());
}

/// Prints one of several results: as one line of JSON, or as `text`.
pub fn event<T: Serialize>(global: &Global, value: &T, text: impl FnOnce(&T) -> String) {
    event_in(global.output, value, text);
}

/// Like [`event`], for a thread that has only the format.
pub fn event_in<T: Serialize>(format: Format, value: &T, text: impl FnOnce(&T) -> String) {
    match format {
        Format::Json => json(value),
        Format::Table => emit(&visible::escape_lines(&text(value))),
    }
}

/// Prints text that this program generated, such as a file's content.
pub fn text(text: &str) {
    emit(text);
}

/// Prints bytes as they are, unless a terminal would obey them.
pub fn bytes(bytes: &[u8]) {
    if stdout_is_terminal() {
        return emit(&visible::escape_lines(&String::from_utf8_lossy(bytes)));
    }
    let mut out = stdout().lock();
    finish(out.write_all(bytes).and_then(|()| out.flush()));
}

/// Shows a QR code above its result, unless the output is JSON. With `alone`, clears the terminal
/// first.
pub fn qr(global: &Global, qr: &Qr, alone: bool) {
    let terminal = stdout().is_terminal();
    if global.output == Format::Table {
        let clear = if alone && terminal { CLEAR } else { "" };
        let size = Term::stdout().size_checked();
        let narrow = size.and_then(|(_, columns)| too_narrow(columns.into(), qr.columns()));
        let text = narrow.unwrap_or_else(|| qr.terminal(terminal));
        emit(&format!("{clear}{text}"));
    }
}

/// What to do if a window is too narrow for a QR code, whose rows would be broken. Terminals of
/// unknown width have 0 columns.
fn too_narrow(columns: usize, needed: usize) -> Option<String> {
    (1..needed).contains(&columns).then(|| {
        format!(
            "the QR code needs {needed} columns, and this window has {columns}: make it wider, or \
             write the code to a file with --png FILE"
        )
    })
}

/// Prints a note for people to stderr.
pub fn note(text: impl Display) {
    emit_to_stderr(&visible::escape_lines(&text.to_string()));
}

/// Prints the lines of a table for people to stderr.
pub fn note_table(lines: &[(String, String)]) {
    emit_to_stderr(&pairs(lines));
}

#[expect(
    clippy::disallowed_methods,
    reason = "this module escapes what it prints"
)]
fn stdout() -> io::Stdout {
    io::stdout()
}

/// Whether results go to a terminal.
pub fn stdout_is_terminal() -> bool {
    stdout().is_terminal()
}

#[expect(
    clippy::disallowed_methods,
    reason = "this module escapes what it prints"
)]
fn stderr() -> io::Stderr {
    io::stderr()
}

/// Whether notes go to a terminal.
pub fn stderr_is_terminal() -> bool {
    stderr().is_terminal()
}

/// Whether stdin and stderr are terminals, so that a question can be answered.
pub fn is_interactive() -> bool {
    io::stdin().is_terminal() && stderr().is_terminal()
}

/// Asks a question on the terminal. Everything but a yes means no.
pub fn ask(question: &str) -> bool {
    let _ = write!(stderr(), "{question} [y/N] ");
    let mut answer = String::new();
    let read = io::stdin().read_line(&mut answer);
    read.is_ok() && matches!(answer.trim(), "y" | "Y" | "yes")
}

/// Prints large numbers of results through a buffer. Call `flush` to show them.
#[derive(Debug)]
pub struct Lines {
    format: Format,
    out: io::BufWriter<io::StdoutLock<'static>>,
}

impl Lines {
    /// Creates an empty buffer.
    pub fn new(global: &Global) -> Lines {
        Lines {
            format: global.output,
            out: io::BufWriter::with_capacity(LINES_BUFFER, stdout().lock()),
        }
    }

    /// Adds one result.
    pub fn event<T: Serialize>(&mut self, value: &T, text: impl FnOnce(&T) -> String) {
        let line = match self.format {
            Format::Json => json_text(value),
            Format::Table => visible::escape_lines(&text(value)),
        };
        self.text(&line);
    }

    /// Adds a line of JSON, whatever the format is.
    pub fn json<T: Serialize>(&mut self, value: &T) {
        self.text(&json_text(value));
    }

    /// Adds a line in which text from others is already made safe.
    pub fn text(&mut self, line: &str) {
        finish(writeln!(self.out, "{line}"));
    }

    /// Writes the buffered results.
    pub fn flush(&mut self) {
        finish(self.out.flush());
    }
}

/// One line of a table: a name and its value.
pub fn line(name: &str, value: impl ToString) -> (String, String) {
    (name.to_owned(), value.to_string())
}

/// Prints a failure to stderr.
pub fn failure(global: &Global, failure: &Failure) {
    if global.output == Format::Json {
        return emit_to_stderr(&json_text(&exit::json(failure)));
    }
    note(format_args!("error: {}", exit::message(failure)));
    if let Some(all) = failure.bad_lines().filter(|all| all.is_cut_off()) {
        note(bad_lines::text(all, global.all_bad_lines));
    }
}

/// Prints one line of JSON while it is serialized, because a result can have millions of rows.
fn json<T: Serialize + ?Sized>(value: &T) {
    let mut out = io::BufWriter::new(stdout().lock());
    finish(
        write_json(&mut out, value)
            .and_then(|()| writeln!(out))
            .and_then(|()| out.flush()),
    );
}

fn json_text<T: Serialize + ?Sized>(value: &T) -> String {
    let mut text = Vec::new();
    match write_json(&mut text, value) {
        Ok(()) => String::from_utf8_lossy(&text).into_owned(),
        Err(error) => format!(r#"{{"unprintable":"{error}"}}"#),
    }
}

fn write_json<T: Serialize + ?Sized>(out: impl io::Write, value: &T) -> io::Result<()> {
    Ok(value.serialize(&mut serde_json::Serializer::with_formatter(
        out,
        VisibleJson,
    ))?)
}

/// Compact JSON in which hidden characters are escaped.
struct VisibleJson;

impl serde_json::ser::Formatter for VisibleJson {
    fn write_string_fragment<W: io::Write + ?Sized>(
        &mut self,
        out: &mut W,
        fragment: &str,
    ) -> io::Result<()> {
        out.write_all(visible::escape_json(fragment.to_owned()).as_bytes())
    }
}

/// Formats names and values in two columns. Further lines of a value are indented below its first.
fn pairs(lines: &[(String, String)]) -> String {
    let widths = lines.iter().map(|(name, _)| visible::escape(name).width());
    let width = widths.max().unwrap_or(0);
    let mut text = Vec::new();
    for (name, value) in lines {
        let mut values = value.lines().map(visible::escape);
        let (name, first) = (visible::escape(name), values.next().unwrap_or_default());
        text.push(format!("{}  {first}", padded(&name, width)));
        text.extend(values.map(|more| format!("{:width$}  {more}", "")));
    }
    let trimmed = text.iter().map(|line| line.trim_end());
    trimmed.collect::<Vec<_>>().join("\n")
}

/// Formats a table whose columns are as wide as their widest cell.
fn columns(lines: &[Vec<String>]) -> String {
    let escape = |cell: &String| visible::escape(cell).into_owned();
    let lines: Vec<Vec<String>> = lines
        .iter()
        .map(|line| line.iter().map(escape).collect())
        .collect();
    let count = lines.iter().map(Vec::len).max().unwrap_or(0);
    let widest = |column: usize| {
        let cells = lines.iter().filter_map(|line| line.get(column));
        cells.map(|cell| cell.width()).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..count).map(widest).collect();
    let text = lines.iter().map(|line| {
        let cells = line.iter().zip(&widths);
        let cells = cells.map(|(cell, width)| padded(cell, *width));
        let text = cells.collect::<Vec<_>>().join("  ");
        text.trim_end().to_owned()
    });
    text.collect::<Vec<_>>().join("\n")
}

/// Appends blanks until the text fills these columns of a terminal. A Chinese character fills two.
fn padded(text: &str, columns: usize) -> String {
    let blanks = columns.saturating_sub(text.width());
    format!("{text}{:blanks$}", "")
}

fn emit(text: &str) {
    let mut out = stdout().lock();
    finish(writeln!(out, "{text}").and_then(|()| out.flush()));
}

/// If nobody reads a note or an error, the command still does its work and has its exit code.
fn emit_to_stderr(text: &str) {
    let _ = writeln!(stderr(), "{text}");
}

/// Runs a command that watches. If the reader closes the pipe, the process ends, even while nothing is printed.
pub async fn while_read<T>(watch: impl Future<Output = T>) -> T {
    tokio::select! {
        biased;
        result = watch => return result,
        () = reader_gone() => {}
    }
    std::process::exit(EXIT_BROKEN_PIPE)
}

/// Waits until stdout is a pipe or a socket without a reader. Never returns for a file or a terminal.
async fn reader_gone() {
    #[cfg(unix)]
    if !stdout_is_terminal() && pipe_closed().await.is_ok() {
        return;
    }
    std::future::pending().await
}

/// Fails at once if the system cannot poll stdout, which is the case for a file.
#[cfg(unix)]
async fn pipe_closed() -> io::Result<()> {
    use std::os::fd::AsFd as _;
    use tokio::io::Interest;
    use tokio::net::unix::pipe::Sender;

    // Unchecked, because the checked constructor would make stdout non-blocking. Nothing is written here.
    let pipe = Sender::from_owned_fd_unchecked(stdout().as_fd().try_clone_to_owned()?)?;
    while !pipe.ready(Interest::WRITABLE).await?.is_write_closed() {
        // Clears the readiness, so that the loop waits for the next change.
        let _ = pipe.try_io(|| Err::<(), _>(io::ErrorKind::WouldBlock.into()));
    }
    Ok(())
}

/// Ends the command if the results could not be written.
fn finish(written: io::Result<()>) {
    match written {
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
            std::process::exit(EXIT_BROKEN_PIPE)
        }
        Err(error) => {
            note(format_args!("error: cannot write the result: {error}"));
            std::process::exit(1);
        }
    }
}

/// Says what shows that a list is complete: the indexes of these institutions, or else a proof.
pub fn completeness(indexes: &[String]) -> String {
    if indexes.is_empty() {
        return "the list is proven to be complete".to_owned();
    }
    format!(
        "by the indexes of {} (for a proof, pass --no-index), the list is complete",
        indexes.join(" and ")
    )
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn what_others_wrote_moves_nothing_in_a_table_and_json_says_the_same() {
        let evil = "\u{1b}[1A\u{202e}\u{9b}K\u{e0041}\rproof";
        let hidden = |text: &str| text.contains(visible::is_hidden);
        assert!(!hidden(&pairs(&[line("title", evil)])));
        assert!(!hidden(&columns(&[vec![
            format!("{evil}\nproof"),
            evil.to_owned()
        ]])));
        let json = json_text(evil);
        assert!(!hidden(&json), "{json}");
        assert_eq!(serde_json::from_str::<String>(&json).unwrap(), evil);
    }

    #[test]
    fn a_qr_code_is_not_broken_into_rows() {
        let advice = too_narrow(80, 93).unwrap();
        assert!(
            advice.contains("93 columns") && advice.contains("--png"),
            "{advice}"
        );
        assert_eq!(
            [0, 93, 200].map(|columns| too_narrow(columns, 93)),
            [None, None, None]
        );
    }

    #[test]
    fn tables_are_aligned_and_have_no_trailing_blanks() {
        let lines = [line("a", "1\n2"), line("long", "")];
        assert_eq!(pairs(&lines), "a     1\n      2\nlong");
        let cells = [vec!["a".into(), "b".into()], vec!["ccc".into(), "d".into()]];
        assert_eq!(columns(&cells), "a    b\nccc  d");
        let cells = [
            vec!["公证处".into(), "a".into()],
            vec!["notary".into(), "b".into()],
        ];
        assert_eq!(columns(&cells), "公证处  a\nnotary  b");
        let lines = [line("公证处", "a"), line("notary", "b")];
        assert_eq!(pairs(&lines), "公证处  a\nnotary  b");
    }
}
