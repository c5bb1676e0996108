//! Exceeds each limit of files, lists and entries in `docs/reference/limits.md`, with 2 GiB of memory. The figures
//! come from that page.

use std::fs::File;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use cairn_client::file::FileKind;
use cairn_ledger::data::inbox;
use cairn_ledger::runtime::allowance;

use crate::command::{capped, stderr_of};
use crate::saved::limits::with_stated_size;
use crate::saved::sheet::{Sheet, archive};
use crate::saved::{KINDS, ods_with, repeated_text, xml};
use crate::scene::live::Live;

const PAGE: &str = include_str!("../../../../../../docs/reference/limits.md");
/// The longest text in a cell of Excel.
const CELL: u64 = 32_767;
const PUT: &str = "kv put --key health.key --public";
const PUT_LIST: &str = "kv put --key health.key --public --dry-run --from input";
const DRAFT: &str = "entry draft input --key notary.key --out new --yes";

/// A row of the page.
struct Limit {
    what: &'static str,
    /// As messages state it, such as `4 MiB` or `16,384`.
    figure: &'static str,
    number: u64,
}

/// The rows of the table in a section.
fn limits(section: &str) -> Vec<Limit> {
    let (_, text) = PAGE.split_once(&format!("\n## {section}\n")).unwrap();
    let lines = text.lines().skip_while(|line| !line.starts_with('|'));
    let rows = lines.take_while(|line| line.starts_with('|')).skip(2);
    let limit = |row: &'static str| {
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        let figure = cells[2].trim_end_matches(" bytes");
        let (digits, unit) = figure.split_once(' ').unwrap_or((figure, ""));
        let shift = match unit {
            "KiB" => 10,
            "MiB" => 20,
            "GiB" => 30,
            _ => 0,
        };
        Limit {
            what: cells[1],
            figure,
            number: digits.replace(',', "").parse::<u64>().unwrap_or(0) << shift,
        }
    };
    rows.map(limit).collect()
}

fn number(section: &str, what: &str) -> u64 {
    let found = limits(section).into_iter().find(|row| row.what == what);
    found.unwrap().number
}

/// Runs commands on the file `input`.
struct Run(Live);

impl Run {
    fn new() -> Run {
        let live = Live::start();
        live.key("health");
        live.key("notary");
        Run(live)
    }

    /// The exit code and the error output. The command must not abort or panic.
    fn run(&self, line: &str) -> (i32, String) {
        let mut command = capped(&Vec::from_iter(line.split(' ')), 120);
        command.env("CAIRN_NODE", &self.0.node.url);
        command.env("CAIRN_GENESIS", "genesis.bin");
        let finished = command.current_dir(self.0.path("")).assert();
        let error = stderr_of(&finished);
        let code = finished.get_output().status.code();
        let code = code.filter(|code| *code <= 12);
        (code.unwrap_or_else(|| panic!("{line}: {error}")), error)
    }

    fn refusal(&self, line: &str) -> String {
        let (code, error) = self.run(line);
        assert_ne!(code, 0, "{line}");
        assert!(error.len() < 8 << 10, "{line}: {} bytes", error.len());
        error
    }

    fn refuses(&self, line: &str, content: impl AsRef<[u8]>) -> String {
        self.0.write("input", content);
        self.refusal(line)
    }

    fn accepts(&self, line: &str, content: impl AsRef<[u8]>) {
        self.0.write("input", content);
        let (code, error) = self.run(line);
        assert_eq!(code, 0, "{line}: {error}");
    }

    /// The refusal of a file of this size, which takes no room on the disk.
    fn refuses_sparse(&self, line: &str, bytes: u64) -> String {
        let file = File::create(self.0.path("input")).unwrap();
        file.set_len(bytes).unwrap();
        self.refusal(line)
    }
}

fn assert_states(error: &str, limit: &Limit) {
    let is_stated = error.contains(limit.figure) || error.contains(&limit.number.to_string());
    assert!(is_stated, "{}, {}: {error}", limit.what, limit.figure);
}

fn repeat(text: &str, times: u64) -> String {
    text.repeat(usize::try_from(times).unwrap())
}

#[test]
fn a_file_above_each_limit_is_refused() {
    let run = Run::new();
    for limit in limits("Files") {
        let above = limit.number + 1;
        let error = match limit.what {
            "text file" => run.refuses_sparse(DRAFT, above),
            "keys and values in TOML" => {
                // Dotted keys take the most memory. Up to the limit, the parser is reached.
                let table = format!("{{{}a=0}},", repeat("a.", 37));
                let tables = format!("a=[{}]", repeat(&table, limit.number / 40 - 1));
                assert!(!run.refuses(DRAFT, tables).contains(limit.figure));
                run.refuses(DRAFT, format!("a=[{}]", repeat("0,", above - 2)))
            }
            "genesis" => run.refuses_sparse("genesis show input", above),
            "draft" => run.refuses_sparse("entry show input", above),
            "proof" => run.refuses_sparse("proof verify input", above),
            "applicant's receipt" => run.refuses_sparse("lottery check input", above),
            "journal" => run.refuses_sparse("intake list --journal input", above),
            "record of a lottery" => run.refuses_sparse("lottery recompute --from input", above),
            other => panic!("add a test for the limit of: {other}"),
        };
        assert_states(&error, &limit);
    }
    assert!(run.refusal("entry show /dev/zero").contains("16 MiB"));
}

#[test]
fn a_list_above_each_limit_is_refused() {
    let run = Run::new();
    for limit in limits("Lists") {
        let above = limit.number + 1;
        let error = match limit.what {
            "rows" => run.refuses(PUT_LIST, format!("name,value\n{}", repeat("a\n", above))),
            "columns" => {
                let list = |columns| {
                    let further = repeat(",", columns - 2);
                    format!("name,value{further}\na,b{further}\n")
                };
                run.accepts(PUT_LIST, list(limit.number));
                let cells =
                    format!("<table-cell number-columns-repeated='{above}'><p>a</p></table-cell>");
                let workbook = ods_with(&format!("<table-row>{cells}</table-row>"));
                assert_states(&run.refuses(PUT_LIST, workbook), &limit);
                run.refuses(PUT_LIST, list(above))
            }
            "one row" => {
                // Later rows must not take the memory of the longest one.
                let long = repeat("c", limit.number - 4);
                let short = String::from_iter((0..999).map(|name| format!("{name},b,c\n")));
                run.accepts(PUT_LIST, format!("name,value,remark\na,b,{long}\n{short}"));
                let fields = repeat("\"\n\",", limit.number);
                assert_states(
                    &run.refuses(PUT_LIST, format!("name,value\n{fields}")),
                    &limit,
                );
                run.refuses(PUT_LIST, format!("name,value\n{}", repeat("a", above)))
            }
            "file of a list" | "CSV file that is not UTF-8" => run.refuses_sparse(PUT_LIST, above),
            "text in a workbook's cells" => {
                run.refuses(PUT_LIST, repeated_text(limit.number / CELL + 1, 1))
            }
            "unpacked workbook" => {
                run.refuses(PUT_LIST, with_stated_size(above.try_into().unwrap()))
            }
            "memory for a workbook" => {
                let rows = limit.number / 16 / 1_000 + 1;
                let cells = "<table-cell number-columns-repeated='1000'><p>a</p></table-cell>";
                let row = format!("<table-row number-rows-repeated='{rows}'>{cells}</table-row>");
                run.refuses(PUT_LIST, ods_with(&row))
            }
            other => panic!("add a test for the limit of: {other}"),
        };
        assert_states(&error, &limit);
    }
}

#[test]
fn an_entry_above_each_limit_is_refused() {
    let run = Run::new();
    for limit in limits("Entries and values") {
        let above = limit.number + 1;
        let error = match limit.what {
            "entry" => {
                let form = format!(
                    "entry = 'lottery-void'\nreason = '{}'\n",
                    repeat("a", 2 * above)
                );
                let error = run.refuses(DRAFT, form);
                assert!(error.contains("its largest field is reason"), "{error}");
                error
            }
            "name in a register" => run.refusal(&format!("{PUT} {} b", repeat("a", above))),
            "value" => {
                let put = format!("{PUT} a --file input");
                run.accepts(&put, repeat("a", limit.number));
                run.refuses(&put, repeat("a", above))
            }
            "reason for a deletion" => {
                let reason = repeat("a", above);
                run.refusal(&format!("kv delete a --key health.key --reason {reason}"))
            }
            "writes and conditions in a transaction" => {
                let rows = String::from_iter((0..above).map(|name| format!("n{name},b\n")));
                run.refuses(
                    &format!("{PUT_LIST} --atomic"),
                    format!("name,value\n{rows}"),
                )
            }
            other => panic!("add a test for the limit of: {other}"),
        };
        assert_states(&error, &limit);
    }
}

/// `kv::spent_quota` and `inbox` test the refusals.
#[test]
fn the_page_and_the_reader_of_files_have_the_limits_of_the_rules() {
    assert_eq!(
        number("Quotas", "recorded entries"),
        allowance::MAX_RECORDED
    );
    let rejected = number("Quotas", "rejected entries among them");
    assert_eq!(rejected, allowance::MAX_REJECTED);
    let value = cairn_ledger::apps::kv::MAX_VALUE;
    let genesis = cairn_ledger::engine::genesis::MAX_GENESIS_BYTES;
    let proof = cairn_ledger::verify::MAX_FILE_BYTES;
    for (stated, of_rules) in [
        (number("Inbox", "one message"), inbox::MAX_MESSAGE_BYTES),
        (
            number("Inbox", "reason of a refusal"),
            inbox::MAX_REASON_BYTES,
        ),
        (FileKind::Value.max_bytes(), value),
        (FileKind::Genesis.max_bytes(), genesis),
        (FileKind::Proof.max_bytes(), proof),
    ] {
        assert_eq!(stated, of_rules as u64);
    }
}

#[test]
fn a_text_counts_for_each_cell_that_shows_it() {
    let run = Run::new();
    let text = repeat("a", CELL);
    let too_long = "line 1 is longer than 4 MiB";
    let mut shared = Sheet::named("list");
    shared.write(0, &[&text; 129]);
    for (extension, save) in KINDS {
        let error = run.refuses(PUT_LIST, save(std::slice::from_ref(&shared)));
        assert!(error.contains(too_long), "{extension}: {error}");
    }
    assert!(
        run.refuses(PUT_LIST, repeated_text(20, 16_384))
            .contains("768 MiB")
    );

    let merged = format!(
        "<table-row><table-cell number-rows-spanned='100000'><p>{text}</p></table-cell></table-row>\
         <table-row number-rows-repeated='99999'><table-cell/><table-cell><p>b</p></table-cell></table-row>"
    );
    assert!(run.refuses(PUT_LIST, ods_with(&merged)).contains("768 MiB"));

    let mut formatted = Sheet::named("list");
    formatted.write(0, &[&text]);
    let mut parts = xml::xlsx_parts(&[formatted]);
    let (_, styles) = parts
        .iter_mut()
        .find(|(name, _)| name == "xl/styles.xml")
        .unwrap();
    let repeating = format!("\"{}\"", repeat("@", 255));
    *styles = String::from_utf8_lossy(styles)
        .replace("\"General\"", &repeating)
        .into();
    assert!(run.refuses(PUT_LIST, archive(parts)).contains(too_long));
}

#[test]
fn a_proof_of_empty_elements_does_not_fill_the_memory() {
    // Three empty elements of the field `earlier_states`.
    let elements = repeat(&BASE64_STANDARD.encode(b"\x3a\0\x3a\0\x3a\0"), 4_000_000);
    let file = format!("-----BEGIN CAIRN PROOF-----\n{elements}\n-----END CAIRN PROOF-----\n");
    let error = Run::new().refuses("proof verify input", file);
    assert!(error.contains("too many elements"), "{error}");
}

#[test]
fn an_error_repeats_only_a_part_of_its_input() {
    let run = Run::new();
    let long = repeat("键", 300_000);
    let many = repeat("heading,", 16_000);
    let advice = "--name-column and --value-column";
    for (line, content, expected) in [
        (PUT_LIST, format!("{long},b\n1,2\n"), advice),
        (PUT_LIST, format!("{many}\n1,2\n"), advice),
        (DRAFT, format!("entry = 'evidence'\n'{long}' = 1\n"), "[…]"),
        (
            "genesis new --out new --plan input",
            format!("'{long}' = 1\n"),
            "expected one of",
        ),
        (
            "key show notary.key --profile input",
            format!("'{long}' = 1\n"),
            "[…]",
        ),
    ] {
        // `refusal` checks the size.
        let error = run.refuses(line, content);
        assert!(error.contains(expected), "{line}: {error}");
    }
}
