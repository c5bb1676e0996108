//! CSV files with health codes: a column `code` with 64 hex digits and, if codes are bound to
//! identity documents, a column `salt`.
//!
//! All invalid lines and duplicates are reported. A file of new codes is complete and synced before
//! it gets its final name. Each code stands beside its holder's line, masked document number and
//! check letters; whole numbers and names are never written.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file::Locked;
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::{health_code, private_file};
use cairn_ledger::apps::spelling::plain;
use cairn_ledger::hash::Hash;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::entered::{self, Cell};
use cairn_lists::mask::Personal;
use cairn_lists::problems::Problems;
use cairn_lists::spreadsheet::unmarked;
use cairn_lists::table::{ListSource, Table, TableError};
use cairn_lists::totals::{self, TOTAL};
use csv::StringRecord;

use crate::files::beside;

/// Name of the column with the codes. Other columns are ignored.
pub(super) const CODE: &str = "code";
/// Column with the salt that opens the commitment to the holder's document. Only the holder should
/// get it.
pub(super) const SALT: &str = "salt";
/// Column with the `identity_check` of each holder. Files from before 0.1.4 lack it.
pub const IDENTITY_CHECK: &str = "identity_check";
/// Column with the check letters of each holder's name, if the list had names. Files of 0.1.4 and earlier lack it.
pub(super) const NAME_CHECK: &str = "name_check";
/// The usual name of the column with the numbers of the holders' identity documents.
pub const ID_CARD: &str = "id_card";

/// A code and its line in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Listed {
    /// The code.
    pub code: [u8; 32],
    /// Line number, starting from 1.
    pub line: u64,
}

/// Codes, and where they are from.
#[derive(Debug, Clone)]
pub struct List {
    /// The file, as error messages name it.
    pub file: PathBuf,
    /// The codes, in the file's order.
    pub codes: Vec<Listed>,
}

impl List {
    /// Reads a file. Invalid lines and duplicates fail, with their line numbers.
    pub fn read(list: &ListSource) -> Result<List, Failure> {
        let table = table(list, CODE)?;
        Ok(List {
            file: list.path.clone(),
            codes: read_strictly(&list.path, |problems| listed(&list.path, &table, problems))?,
        })
    }

    /// The table below the row that names the column of the codes.
    pub fn headed(table: Table) -> Table {
        table.headed(&[CODE])
    }

    /// Codes that are in no file. Their places in the list take the place of line numbers.
    pub fn given(codes: &[Hash]) -> List {
        let listed = (1..).zip(codes);
        let listed = listed.map(|(line, code)| Listed { code: code.0, line });
        List {
            file: PathBuf::from("the codes given"),
            codes: listed.collect(),
        }
    }
}

/// The valid codes of a table.
pub(super) fn listed(
    path: &Path,
    table: &Table,
    problems: &mut Problems,
) -> Result<Vec<Listed>, Failure> {
    let codes = unique(path, table, CODE, problems, code)?.into_iter();
    Ok(codes.map(|(line, code)| Listed { code, line }).collect())
}

/// Two letters that depend on a document's number. In a city, a hundred holders share a masked number, and each would
/// have to be looked up. One byte of a hash leaves many numbers possible, and no program takes letters for a number.
pub(super) fn identity_check(number: &str) -> String {
    let byte = blake3::hash(number.as_bytes()).as_bytes()[0];
    String::from_iter([byte >> 4, byte & 15].map(|half| char::from(b'a' + half)))
}

/// A code that was or will be issued.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NewCode {
    /// The code.
    pub code: [u8; 32],
    /// The salt, if the code is bound to a document.
    pub salt: Option<[u8; 32]>,
}

/// Reads the codes that an earlier run wrote, with their salts, in the file's order.
pub fn read_new(path: &Path) -> Result<Vec<NewCode>, Failure> {
    read_written(path, &Holders::default())
}

/// Like [`read_new`]. Fails if the file says that its codes are for others than these `holders`.
pub(super) fn read_written(path: &Path, holders: &Holders<'_>) -> Result<Vec<NewCode>, Failure> {
    let table = issued_table(&path.into())?;
    let codes = read_strictly(path, |problems| unique(path, &table, CODE, problems, code))?;
    let salts = match table.has(SALT) {
        false => vec![None; codes.len()],
        true => read_strictly(path, |problems| {
            unique(path, &table, SALT, problems, |cell| hex_32(SALT, cell.text))
        })?
        .into_iter()
        .map(|(_, salt)| Some(salt))
        .collect(),
    };
    let other = holders.first_other(&table);
    if let Some(line) = other.map_err(|error| error.failure(path))? {
        let told = Bilingual::new(
            format!(
                "已有的健康码文件第 {line} 行对应的不是名单中的这个人或这一行；请使用上次的名单"
            ),
            format!(
                "the code in line {line} was generated for another person or line than the list has at that \
                 position; to continue, use the list of the first run; for newcomers, choose another file, and specify this one as an earlier issue"
            ),
        );
        return Err(told
            .into_failure(Failure::failed)
            .with_remedy(Remedy::SpecifyEarlierIssues)
            .during(&path.display().to_string()));
    }
    let codes = codes.into_iter().zip(salts);
    Ok(codes
        .map(|((_, code), salt)| NewCode { code, salt })
        .collect())
}

/// A line of a list, and the normalised number of the document in it.
pub type Person = (u64, String);

/// The people to whom codes are bound, in the order of the codes.
#[derive(Debug, Default)]
pub(super) struct Holders<'a>(pub &'a [Person]);

impl Holders<'_> {
    /// What stands beside the code with this index, in the [`beside::COLUMNS`].
    fn beside(&self, at: usize) -> Option<[String; 2]> {
        let (line, number) = self.0.get(at)?;
        Some([line.to_string(), beside::masked(number)])
    }

    /// The first line of a file of codes that names another holder. Files of the first two releases of 0.1.0 name none.
    fn first_other(&self, table: &Table) -> Result<Option<u64>, TableError> {
        let columns = beside::COLUMNS.map(|name| table.column(name).ok());
        let (mut rows, mut row) = (table.body()?, StringRecord::new());
        for expected in (0..).map_while(|at| self.beside(at)) {
            let Some(line) = rows.next_row(&mut row)? else {
                break;
            };
            let found =
                columns.map(|at| unmarked(at.and_then(|at| row.get(at)).unwrap_or_default()));
            let differs = |(found, expected): (&&str, &String)| {
                let found = plain(found);
                !found.is_empty() && !found.eq_ignore_ascii_case(expected)
            };
            if found.iter().zip(&expected).any(differs) {
                return Ok(Some(line));
            }
        }
        Ok(None)
    }
}

/// Some codes of a file that an issue has written, each with the line of its holder in that issue's list.
pub fn lines_of(
    path: &Path,
    is_wanted: impl Fn(&[u8; 32]) -> bool,
) -> Result<Vec<Listed>, Failure> {
    let table = issued_table(&ListSource::from(path).unchecked())?;
    let read = || -> Result<Vec<Listed>, TableError> {
        let (code, line) = (table.column(CODE)?, table.column(beside::COLUMNS[0])?);
        let (mut rows, mut row, mut found) = (table.body()?, StringRecord::new(), Vec::new());
        while rows.next_row(&mut row)?.is_some() {
            let code = row
                .get(code)
                .and_then(|it| hex_32(CODE, it).ok())
                .filter(&is_wanted);
            let listed = code.zip(row.get(line).and_then(|it| it.parse().ok()));
            found.extend(listed.map(|(code, line)| Listed { code, line }));
        }
        Ok(found)
    };
    read().map_err(|error| error.failure(path))
}

/// The column with the numbers of identity documents: [`ID_CARD`], or the only one whose name says so.
/// Fails with the names of all columns if there is none, or more than one.
pub fn identity_column(list: &ListSource) -> Result<String, Failure> {
    let table = table(list, ID_CARD)?;
    heading_of_identities(&table).ok_or_else(|| unclear_identities(&list.path, &table))
}

/// Like [`identity_column`], for a table whose header is found.
pub(super) fn heading_of_identities(table: &Table) -> Option<String> {
    if table.has(ID_CARD) {
        return Some(ID_CARD.to_owned());
    }
    let has_numbers = |name: &&String| {
        let is_id = ["id", "id number", "id_number"].contains(&name.to_lowercase().as_str());
        let is_added = [beside::COLUMNS[1], IDENTITY_CHECK].contains(&name.as_str());
        is_id || !is_added && Personal::of(name, std::iter::empty()) == Some(Personal::Documents)
    };
    let found: Vec<&String> = table.header().iter().filter(has_numbers).collect();
    (found.len() == 1).then(|| found[0].clone())
}

/// Asks for the column of identities.
pub(super) fn unclear_identities(path: &Path, table: &Table) -> Failure {
    let all = match table.headings() {
        Ok(all) => all,
        Err(error) => return error.failure(path),
    };
    let unclear = format_args!("specify the column with the identity numbers, one of: {all}");
    file_error(path, unclear).in_chinese(format!(
        "看不出证件号码在哪一列。请填写其中一列的名称：{all}"
    ))
}

/// Reads the holders' document numbers from `column`, in normalised spelling and each with its line.
pub fn holders(list: &ListSource, column: &str) -> Result<Vec<Person>, Failure> {
    holders_in(&list.path, &table(list, column)?, column)
}

/// Like [`holders`], for a table that is read already.
pub(super) fn holders_in(path: &Path, table: &Table, column: &str) -> Result<Vec<Person>, Failure> {
    let read = |problems: &mut Problems| unique(path, table, column, problems, entered::holder);
    read_strictly(path, read)
}

/// Writes a new file of codes that only its owner can read, and syncs it to disk. `name_checks` has a value for each
/// code, or is empty.
pub(super) fn create(
    locked: &Locked,
    codes: &[NewCode],
    holders: &Holders<'_>,
    name_checks: &[String],
) -> Result<(), Failure> {
    let path = locked.path();
    if path.exists() {
        return Err(file_error(path, "the file exists already"));
    }
    let salted = codes.iter().any(|code| code.salt.is_some());
    let written = private_file::update(locked, |file| {
        let mut lines = CsvWriter::for_programs(file);
        let added = beside::COLUMNS
            .into_iter()
            .chain([IDENTITY_CHECK])
            .chain((!name_checks.is_empty()).then_some(NAME_CHECK))
            .filter(|_| !holders.0.is_empty());
        lines.row(
            [CODE]
                .into_iter()
                .chain(salted.then_some(SALT))
                .chain(added),
        )?;
        for (at, NewCode { code, salt }) in codes.iter().enumerate() {
            for bytes in [code].into_iter().chain(salt) {
                lines.push(&hex::encode(bytes));
            }
            let holder = holders.0.get(at);
            let identity = holder.map(|(_, number)| identity_check(number));
            let name = name_checks.get(at).cloned();
            let beside = holders.beside(at).into_iter().flatten();
            lines.row(beside.chain(identity).chain(name))?;
        }
        lines.finish().map(drop)
    });
    written
        .map_err(|error| file_error(path, error).in_chinese("无法写入健康码文件。请检查磁盘空间。"))
}

fn file_error(path: &Path, what: impl Display) -> Failure {
    Failure::failed(format!("{}: {what}", path.display()))
}

/// Returns the result of `read` if no line was invalid.
fn read_strictly<T>(
    path: &Path,
    read: impl FnOnce(&mut Problems) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let mut problems = Problems::default();
    let found = read(&mut problems)?;
    match problems.is_empty() {
        true => Ok(found),
        false => Err(problems.into_failure(path)),
    }
}

/// A code, also as holders show it: in a pass or a link. Most cells have plain hex digits, which are read faster.
pub(super) fn code(Cell { text, .. }: Cell<'_>) -> Result<[u8; 32], Bilingual> {
    hex_32(CODE, text).or_else(|what| {
        health_code::parse(text)
            .map(|code| code.0)
            .map_err(|_| what)
    })
}

pub(super) fn hex_32(name: &str, field: &str) -> Result<[u8; 32], Bilingual> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(plain(field).as_bytes(), &mut bytes).map_err(|_| {
        Bilingual::new(
            format!("“{name}”一列应为 64 位十六进制字符；请对照原来的文件"),
            format!("the {name} is not 64 hex digits"),
        )
    })?;
    Ok(bytes)
}

/// The list in a file, with the header that names `column`.
pub(super) fn table(list: &ListSource, column: &str) -> Result<Table, Failure> {
    let table = Table::read(list).map_err(|error| error.failure(&list.path))?;
    Ok(table.headed(&[column]))
}

/// A file that an issue has written.
pub(super) fn issued_table(file: &ListSource) -> Result<Table, Failure> {
    let table = Table::read_lossy(file).map_err(|error| error.failure(&file.path))?;
    Ok(table.headed(&[CODE]).of_any_length())
}

/// Reads one column with line numbers, and reports duplicates.
fn unique<T: Ord + Clone>(
    path: &Path,
    table: &Table,
    column: &str,
    problems: &mut Problems,
    value: impl Fn(Cell<'_>) -> Result<T, Bilingual>,
) -> Result<Vec<(u64, T)>, Failure> {
    let before = problems.count();
    let (mut found, mut lines_of) = (Vec::new(), BTreeMap::new());
    let take = |line, value: T, problems: &mut Problems| match lines_of.insert(value.clone(), line)
    {
        Some(before) => problems.add_bilingual(line, || {
            Bilingual::new(
                format!("与第 {before} 行重复；请核对号码，确实重复的只保留一行"),
                format!("the same {column} as in line {before}"),
            )
        }),
        None => found.push((line, value)),
    };
    each(table, column, problems, value, take).map_err(|error| error.failure(path))?;
    match found.is_empty() && problems.count() == before {
        true => Err(nothing_in(path, column)),
        false => Ok(found),
    }
}

pub(super) fn nothing_in(path: &Path, column: &str) -> Failure {
    let none = file_error(path, format_args!("there is no {column} in this file"));
    none.in_chinese(format!("文件的“{column}”一列没有内容；请检查文件。"))
}

/// Gives `take` each valid value of a column, with its line.
pub(super) fn each<T>(
    table: &Table,
    column: &str,
    problems: &mut Problems,
    value: impl Fn(Cell<'_>) -> Result<T, Bilingual>,
    mut take: impl FnMut(u64, T, &mut Problems),
) -> Result<(), TableError> {
    let place = table.column(column)?;
    let mut rows = table.body_noting(place, problems)?;
    let mut row = StringRecord::new();
    while let Some(line) = rows.next_row(&mut row)? {
        match value(rows.cell(&row, place)) {
            Ok(value) => take(line, value, problems),
            Err(_) if totals::is_total(&row, place) => {
                problems.add_bilingual(line, || TOTAL.into())
            }
            Err(what) => problems.add_bilingual(line, || what),
        }
    }
    Ok(())
}

/// Fails if these are the headings of issued codes with their salts, or of the holders' links.
pub fn refuse<'a>(headings: impl IntoIterator<Item = &'a str>) -> Result<(), &'static str> {
    let headings = Vec::from_iter(headings.into_iter().map(|heading| {
        heading
            .trim_matches(|c: char| !c.is_alphanumeric())
            .to_lowercase()
    }));
    let has = |name: &str| headings.iter().any(|heading| heading == name);
    if has(CODE) && has(SALT) {
        return Err("these are issued health codes, which are secret");
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_client::file;

    use cairn_lists::spreadsheet;

    use super::*;

    fn read(path: &Path) -> Result<Vec<Listed>, Failure> {
        List::read(&path.into()).map(|list| list.codes)
    }

    fn read_id_cards(path: &Path, column: &str) -> Result<Vec<String>, Failure> {
        let people = holders(&path.into(), column)?.into_iter();
        Ok(people.map(|(_, number)| number).collect())
    }

    #[test]
    fn issued_codes_are_read_beside_names_in_any_encoding() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let [code, salt] = [[1; 32], [2; 32]];
        let text = format!(
            "姓名,code,salt\n𠮷甲,{},{}\n",
            hex::encode(code),
            hex::encode(salt)
        );
        std::fs::write(&file, encoding_rs::GB18030.encode(&text).0).unwrap();
        let salt = Some(salt);
        assert_eq!(read_new(file.path()).unwrap(), [NewCode { code, salt }]);
    }

    #[test]
    fn codes_come_back_as_they_were_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("codes.csv");
        let codes = |salt: Option<[u8; 32]>| {
            [1, 2].map(|n| NewCode {
                code: [n; 32],
                salt,
            })
        };
        let create = |path: &Path, codes: &[NewCode]| {
            create(&file::lock(path)?, codes, &Holders::default(), &[])
        };
        create(&path, &codes(None)).unwrap();
        let expected = [([1; 32], 2), ([2; 32], 3)].map(|(code, line)| Listed { code, line });
        assert_eq!(read(&path).unwrap(), expected);
        assert_eq!(read_new(&path).unwrap(), codes(None));
        assert!(
            create(&path, &[]).is_err(),
            "no file of codes is overwritten"
        );
        let path = folder.path().join("salted.csv");
        let salted = [(1, 9), (2, 8)].map(|(code, salt)| NewCode {
            code: [code; 32],
            salt: Some([salt; 32]),
        });
        create(&path, &salted).unwrap();
        assert_eq!(read_new(&path).unwrap(), salted);
        assert_eq!(read(&path).unwrap(), expected);
    }

    #[test]
    fn each_code_stands_beside_its_holder() {
        let folder = tempfile::tempdir().unwrap();
        let [list, path] = ["people.csv", "codes.csv"].map(|name| folder.path().join(name));
        std::fs::write(&list, "id_card,name\nE12345678,A\n,\nE87654321,B\n").unwrap();
        let people = holders(&list.into(), ID_CARD).unwrap();
        let codes = [1, 2].map(|n| NewCode {
            code: [n; 32],
            salt: Some([n + 2; 32]),
        });
        create(&file::lock(&path).unwrap(), &codes, &Holders(&people), &[]).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        let ends: Vec<_> = text
            .lines()
            .filter_map(|line| line.splitn(3, ',').last())
            .collect();
        assert_eq!(
            ends,
            [
                "list_line,masked_identity,identity_check".to_owned(),
                format!("2,E1****78,{}", identity_check("E12345678")),
                format!("4,E8****21,{}", identity_check("E87654321"))
            ]
        );
        assert_eq!(read_written(&path, &Holders(&people)).unwrap(), codes);
        let swapped = [(2, people[1].1.clone()), (4, people[0].1.clone())];
        let error = read_written(&path, &Holders(&swapped)).unwrap_err();
        assert!(
            error
                .to_string()
                .contains("line 2 was generated for another"),
            "{error}"
        );
    }

    #[test]
    fn bad_lines_are_named() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("codes.csv");
        let code = |n: u8| hex::encode([n; 32]);
        let text = format!(
            "name,code\na,{}\nb,{}\nc\nd,12\ne,{}\n",
            code(1),
            code(2),
            code(1).to_uppercase()
        );
        std::fs::write(&path, text).unwrap();
        let text = read(&path).unwrap_err().to_string();
        let lines: Vec<&str> = text.lines().skip(1).collect();
        let expected = [
            "  line 4: 1 field, the header has 2; look for a delimiter too many or too few, or confirm the line",
            "  line 5: the code is not 64 hex digits",
            "  line 6: the same code as in line 2",
        ];
        assert_eq!(lines, expected);
        std::fs::write(&path, "kode\n00\n").unwrap();
        assert!(
            read(&path)
                .unwrap_err()
                .to_string()
                .contains("no column \"code\"")
        );
        std::fs::write(&path, "code\n").unwrap();
        assert!(
            read(&path)
                .unwrap_err()
                .to_string()
                .contains("no code in this file")
        );
    }

    #[test]
    fn titles_and_totals_get_no_code() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("people.csv");
        let people = "Staff of the north desk,\nname,id_card\nA,11X\nB,12X\n";
        std::fs::write(&path, people).unwrap();
        assert_eq!(read_id_cards(&path, ID_CARD).unwrap(), ["11X", "12X"]);
        for total in ["合计,2\n", "Total\n", "2,Total\n"] {
            std::fs::write(&path, format!("{people}{total}")).unwrap();
            let text = read_id_cards(&path, ID_CARD).unwrap_err().to_string();
            assert!(text.contains(&format!("line 5: {TOTAL}")), "{text}");
        }
    }

    #[test]
    fn an_office_names_the_column_of_its_own_list() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("people.csv");
        std::fs::write(&path, "姓名,证件号码\n甲一,11X\n").unwrap();
        assert_eq!(read_id_cards(&path, "证件号码").unwrap(), ["11X"]);
        let text = read_id_cards(&path, ID_CARD).unwrap_err().to_string();
        assert!(text.contains("no column \"id_card\""), "{text}");
    }

    #[test]
    fn the_column_of_identities_is_found_unless_it_is_unclear() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("people.csv");
        for (list, expected) in [
            ("北区名单,\n姓名,身份证号\n甲,11X\n", Some("身份证号")),
            ("passport,id_card\nE1,11X\n", Some("id_card")),
            ("ID,name\n11X,A\n", Some("ID")),
            ("证件号码,配偶证件号码\n11X,12X\n", None),
            ("name,number\nA,11X\n", None),
        ] {
            std::fs::write(&path, list).unwrap();
            assert_eq!(
                identity_column(&(&path).into()).ok().as_deref(),
                expected,
                "{list}"
            );
        }
    }

    #[test]
    fn numbers_of_documents_are_there_once_in_one_spelling() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("people.csv");
        std::fs::write(&path, "id_card,desk\n11X,1\n １２x,1\n").unwrap();
        assert_eq!(read_id_cards(&path, ID_CARD).unwrap(), ["11X", "12X"]);
        std::fs::write(
            &path,
            "id_card,desk\n11X,1\n,2\n1.2E+17,3\n1 1x,4\n110105196001011000,5\n",
        )
        .unwrap();
        let text = read_id_cards(&path, ID_CARD).unwrap_err().to_string();
        let lines: Vec<&str> = text.lines().skip(1).collect();
        let expected = [
            "  line 3: the identity number is not 1 to 100 characters long".to_owned(),
            format!("  line 4: {}", spreadsheet::ROUNDED),
            "  line 5: the same id_card as in line 2".to_owned(),
            format!("  line 6: {}", spreadsheet::ROUNDED),
        ];
        assert_eq!(lines, expected);
        assert!(!text.contains("11X"), "no number is printed");
    }
}
