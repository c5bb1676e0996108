//! Measures how large lists are read, and how those that are too large are refused. Linux only.
//!
//! `cargo run --release -p cairn-office --example large_lists -- FOLDER` writes the lists into the folder.
//! It then reads each in a process of its own with 2 GiB of address space, as `cairn lottery register` does.
#![allow(clippy::print_stdout)]

use std::error::Error;
use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use cairn_ledger::apps::lottery::identity::IdentityRule;
use cairn_ledger::apps::lottery::roster::TagKey;
use cairn_ledger::hash::Hash;
use cairn_lists::problems::Problems;
use cairn_lists::table::{MAX_ROWS, Table, TableError};
use cairn_office::lottery::files::cohort::{Cohort, ColumnNames, RowRules};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    let argument = std::env::args_os()
        .nth(1)
        .ok_or("name a folder for the lists")?;
    let path = Path::new(&argument);
    if path.is_file() {
        return measure(path);
    }
    fs::create_dir_all(path)?;
    let cell = |text: String| format!("<c t=\"inlineStr\"><is><t>{text}</t></is></c>");
    let person = |n: usize| {
        let texts = [
            format!("M{n:017}"),
            format!("申请人{n}"),
            format!("某路{n}号"),
        ];
        let numbers = format!(
            "<c s=\"1\"><v>{n}</v></c><c s=\"2\"><v>{}</v></c>",
            20_000 + n % 20_000
        );
        format!("<row>{}{numbers}</row>", texts.map(cell).concat())
    };
    let full = format!("<row>{}</row>", "<c><v>1</v></c>".repeat(1_000));
    let lists = [
        workbook(&path.join("50000.xlsx"), (0..50_000).map(person))?,
        workbook(&path.join("500000.xlsx"), (0..500_000).map(person))?,
        csv(&path.join("largest.csv"), MAX_ROWS)?,
        csv(&path.join("too-many-rows.csv"), MAX_ROWS + 1)?,
        workbook(
            &path.join("too-many-cells.xlsx"),
            (0..70_000).map(|_| &full),
        )?,
        workbook(
            &path.join("too-many-bytes.xlsx"),
            (0..200_000).map(|_| &full),
        )?,
    ];
    for list in lists {
        let mut limited = Command::new("sh");
        limited.args(["-c", "ulimit -v 2097152 && exec \"$0\" \"$1\""]);
        if !limited
            .arg(std::env::current_exe()?)
            .arg(&list)
            .status()?
            .success()
        {
            return Err(format!("{list} ended the process").into());
        }
    }
    Ok(())
}

fn measure(path: &Path) -> Result<()> {
    let started = Instant::now();
    let outcome = read(path).unwrap_or_else(|error| format!("refused: {error}"));
    let seconds = started.elapsed().as_secs_f64();
    let status = fs::read_to_string("/proc/self/status")?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let peak: u64 = peak
        .unwrap_or_default()
        .trim_end_matches("kB")
        .trim()
        .parse()?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    println!(
        "{name:22}{seconds:6.2} s {:5} MiB  {outcome:.70}",
        peak / 1024
    );
    Ok(())
}

fn read(path: &Path) -> std::result::Result<String, TableError> {
    let names = ColumnNames {
        identity: "id".to_owned(),
        ..ColumnNames::default()
    };
    let rules = RowRules {
        identity: IdentityRule::Text,
        tiers: vec!["all".to_owned()],
    };
    let table = Table::read(&path.into())?.headed(&names.wanted());
    let (key, mut problems) = (TagKey::new(&[1; 32], &Hash([2; 32])), Problems::default());
    let cohort = Cohort::read(&table, &names, &rules, &key, &mut problems)?;
    cohort.report_suspicious_rows(rules.identity, 0, &[], &mut problems);
    Ok(format!(
        "{} people, {} bad lines",
        cohort.len(),
        problems.count()
    ))
}

fn csv(path: &Path, people: usize) -> Result<String> {
    let mut file = BufWriter::new(File::create(path)?);
    writeln!(file, "id,name")?;
    (0..people).try_for_each(|n| writeln!(file, "M{n:017},申请人{n}"))?;
    file.flush()?;
    Ok(path.display().to_string())
}

/// Writes a workbook with these rows below a header. Its style 1 has leading zeros, and 2 is a date.
fn workbook(path: &Path, rows: impl Iterator<Item = impl AsRef<str>>) -> Result<String> {
    let mut zip = ZipWriter::new(BufWriter::new(File::create(path)?));
    let options = SimpleFileOptions::default().compression_level(Some(1));
    for (name, content) in [
        (
            "xl/workbook.xml",
            r#"<workbook><sheet name="list" id="s"/></workbook>"#,
        ),
        (
            "xl/_rels/workbook.xml.rels",
            r#"<Relationship Id="s" Type="worksheet" Target="s.xml"/>"#,
        ),
        (
            "xl/styles.xml",
            r#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode="0000000"/></numFmts>
            <cellXfs><xf/><xf numFmtId="164"/><xf numFmtId="14"/></cellXfs></styleSheet>"#,
        ),
        (
            "xl/s.xml",
            r#"<worksheet><row><c t="str"><v>id</v></c></row>"#,
        ),
    ] {
        zip.start_file(name, options)?;
        zip.write_all(content.as_bytes())?;
    }
    for row in rows {
        zip.write_all(row.as_ref().as_bytes())?;
    }
    zip.write_all(b"</worksheet>")?;
    zip.finish()?.flush()?;
    Ok(path.display().to_string())
}
