//! Lists that people type as the value of one flag, such as `3,1,4`, and the flags for lists in files.

use std::path::Path;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::file::text_file::Encoding;
use cairn_client::text;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_lists::table::{Asked, ListSource, Part, Reading, Table};
use clap::{Args, ValueEnum};

use crate::{exit, output};

/// How a list in a workbook or a CSV file is read.
#[derive(Debug, Args)]
pub struct Workbook {
    /// Encoding of a CSV file without a byte order mark, such as gb18030, big5, windows-1252 or utf-16le
    /// (default: utf-8)
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    encoding: Option<&'static Encoding>,
    /// Comma-separated line numbers that the command reported as doubtful, and that you confirm are correct
    #[arg(long, value_name = "LINES", value_delimiter = ',')]
    confirm_lines: Vec<u64>,
    /// The sheet to read, if the list is a workbook with several sheets
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Read these hidden parts of a workbook: hidden-rows, struck-rows, hidden-columns, hidden-cells
    #[arg(long, value_name = "PARTS", value_parser = included)]
    include: Vec<List<Part>>,
    /// Ignore these parts of a workbook: any part that --include accepts, formulas (those without a stored
    /// result), unknown-formats, number-formats, corrections. Two more values apply to any list: width-checks
    /// confirms all rows with too many or too few fields, and line-checks confirms all damaged lines. This
    /// flag takes precedence over --include
    #[arg(long, value_name = "PARTS", value_parser = left_out)]
    leave_out: Vec<List<Part>>,
}

impl Workbook {
    /// The list in `file`, as these flags say.
    pub fn of(&self, file: &Path) -> ListSource {
        self.of_sheet(file, self.sheet.as_deref())
    }

    /// Like [`Workbook::of`], and warns of the damaged lines that the flags confirm. `headed` finds the header.
    pub fn warning(&self, file: &Path, headed: impl FnOnce(Table) -> Table) -> ListSource {
        let list = self.of(file);
        let has_flags = !self.confirm_lines.is_empty() || !self.leave_out.is_empty();
        // A pipe can be read only once. The step itself says why a file cannot be read.
        let table = (has_flags && file.is_file()).then(|| Table::read(&list).ok());
        if let Some(confirmed) = table.flatten().and_then(|table| headed(table).confirmed()) {
            output::note(format_args!(
                "warning: {}: {}",
                file.display(),
                confirmed.en
            ));
        }
        list
    }

    /// Like [`Workbook::of`], for a further list, whose sheet another flag names.
    pub fn of_sheet(&self, file: &Path, sheet: Option<&str>) -> ListSource {
        let reading = sheet.into_iter().fold(Reading::default(), Reading::sheet);
        let included = all(self.include.clone()).into_iter();
        let left_out = all(self.leave_out.clone()).into_iter();
        let reading = left_out.fold(included.fold(reading, Reading::include), Reading::leave_out);
        ListSource::new(file, reading.confirming(self.confirm_lines.clone()))
            .with_encoding(self.encoding)
    }
}

fn encoding(label: &str) -> Result<&'static Encoding, &'static str> {
    // The Encoding Standard reads these as Windows-1252, in which any bytes are valid.
    const ASCII_LABELS: [&str; 3] = ["ascii", "us-ascii", "ansi_x3.4-1968"];
    if ASCII_LABELS.contains(&label.trim().to_ascii_lowercase().as_str()) {
        return Err("use utf-8, which includes ASCII and refuses text in other encodings");
    }
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or(
        "use a label of the WHATWG Encoding Standard, such as utf-8, gb18030 or windows-1252",
    )
}

fn included(typed: &str) -> Result<List<Part>, String> {
    parts(typed, Part::can_be_included)
}

fn left_out(typed: &str) -> Result<List<Part>, String> {
    parts(typed, |_| true)
}

fn parts(typed: &str, is_allowed: fn(Part) -> bool) -> Result<List<Part>, String> {
    let known = Part::ALL.iter().filter(|part| is_allowed(**part));
    let known: Vec<&str> = known.map(|part| part.key()).collect();
    let part = |key: &str| {
        let part = Part::named(key).filter(|part| is_allowed(*part));
        part.ok_or_else(|| format!("is not one of: {}", known.join(", ")))
    };
    text::list(typed, part).map(List)
}

/// The failure of a further list, with the `flag` that names its sheet if it asks for one.
pub fn with_sheet_flag(failure: Failure, flag: &str) -> Failure {
    // `--encoding` is no remedy here, because it would also change how the main list is read.
    if failure.cause() == Some(&Cause::Encoding) {
        return Failure::failed(failure.to_string());
    }
    let asked = Asked::by(&failure);
    match exit::flags_for(&asked, flag) {
        // The new failure asks nothing, so that `remedy` does not add `--sheet`.
        Some(flags) if asked.sheet => Failure::failed(format!("{failure}; {flags}")),
        _ => failure,
    }
}

/// The items in one value of a flag, which can be repeated.
#[derive(Debug, Clone)]
pub struct List<T>(Vec<T>);

/// The items in all values of a flag.
pub fn all<T>(lists: Vec<List<T>>) -> Vec<T> {
    lists.into_iter().flat_map(|list| list.0).collect()
}

/// Parses rows of a roster, named by their serials.
pub fn serials(typed: &str) -> Result<List<RowName>, String> {
    rows(typed, RowName::Serial)
}

/// Parses rows of a roster, named by the numbers that people see.
pub fn numbers(typed: &str) -> Result<List<RowName>, String> {
    rows(typed, RowName::Number)
}

fn rows(typed: &str, name: fn(u64) -> RowName) -> Result<List<RowName>, String> {
    let row = |text: &str| {
        let value = text.parse().map(name);
        value.map_err(|_| format!("is not a {}", name(0).noun()))
    };
    text::list(typed, row).map(List)
}

/// Parses digits.
pub fn digits(typed: &str) -> Result<List<u8>, String> {
    let digit = |text: &str| match text.parse() {
        Ok(digit @ 0..=9) => Ok(digit),
        _ => Err("is not a digit".to_owned()),
    };
    text::list(typed, digit).map(List)
}

/// Parses names, which may contain blanks, and checks each with `name`.
pub fn names(
    typed: &str,
    name: impl Fn(&str) -> Result<String, String>,
) -> Result<List<String>, String> {
    let names = text::list(typed, |text| Ok(text.to_owned()))?;
    let names = names.iter().map(|text| name(text));
    names.collect::<Result<_, _>>().map(List)
}

/// Parses words of which clap knows the possible ones.
pub fn enum_values<T: ValueEnum>(typed: &str) -> Result<List<T>, String> {
    let known = T::value_variants().iter();
    let known = known.filter_map(ValueEnum::to_possible_value);
    let known: Vec<String> = known.map(|value| value.get_name().to_owned()).collect();
    let word = |text: &str| {
        let found = T::from_str(text, false);
        found.map_err(|_| format!("is not one of: {}", known.join(", ")))
    };
    text::list(typed, word).map(List)
}

#[cfg(test)]
mod tests {
    use std::any::TypeId;
    use std::collections::BTreeMap;
    use std::path::PathBuf;

    use clap::{Command, CommandFactory as _};

    use crate::cli::Cli;

    /// Removes the files of `command` and its subcommands from `unused`, or adds them to `new`.
    fn walk(
        command: &Command,
        path: &str,
        kinds: &BTreeMap<&str, &str>,
        unused: &mut Vec<&str>,
        new: &mut Vec<String>,
    ) {
        let all = command.get_arguments();
        for arg in all.filter(|arg| arg.get_value_parser().type_id() == TypeId::of::<PathBuf>()) {
            let value = arg.get_value_names().and_then(<[_]>::first);
            let name = match arg.get_long() {
                Some(long) => format!("--{long}"),
                None => format!("<{}>", value.map_or("", |name| name.as_str())),
            };
            let names = [format!("{path} {name}"), format!("* {name}")];
            match names
                .iter()
                .find_map(|name| kinds.get_key_value(name.as_str()))
            {
                Some((known, kind)) => {
                    unused.retain(|it| it != known);
                    let has = |id: &str| command.get_arguments().any(|arg| arg.get_id() == id);
                    let decides = has("leave_out") && has("encoding");
                    assert!(decides || *kind != "list", "{known} needs `Workbook`");
                }
                None if name.ends_with("-key") => {}
                None => new.push(format!("{path} {name}")),
            }
        }
        for inner in command.get_subcommands() {
            let path = format!("{path} {}", inner.get_name());
            walk(inner, path.trim_start(), kinds, unused, new);
        }
    }

    #[test]
    fn every_file_of_every_command_is_in_the_table_that_tests_walk() {
        let lines = include_str!("../tests/cli/saved/flags.txt").lines();
        let rows = lines.filter(|line| !line.starts_with('#'));
        let rows = rows.filter_map(|line| line.split_once(' '));
        let kinds: BTreeMap<&str, &str> = rows.map(|(kind, flag)| (flag.trim(), kind)).collect();
        let (mut unused, mut new) = (kinds.keys().copied().collect(), Vec::new());
        walk(&Cli::command(), "", &kinds, &mut unused, &mut new);
        assert!(
            new.is_empty() && unused.is_empty(),
            "in tests/cli/saved/flags.txt, add {new:?}, and remove {unused:?}"
        );
    }

    #[test]
    fn a_further_list_names_only_its_own_flag_for_the_sheet() {
        let question = cairn_client::cause::Cause::Questions(vec!["sheet"]);
        let asking = super::Failure::failed("two sheets of flats").because(question);
        assert!(crate::exit::message(&asking).contains("add --sheet NAME"));
        let further = super::with_sheet_flag(asking, "--units-sheet");
        assert_eq!(
            crate::exit::message(&further),
            "two sheets of flats; add --units-sheet NAME"
        );
    }
}
