use proptest::prelude::*;
use serde_json::Value;

use super::*;

fn format(code: &str) -> Format {
    in_mode(code, true)
}

fn in_mode(code: &str, is_corrected: bool) -> Format {
    let calendar = Calendar {
        mode: Mode {
            numbers: Numbers::Shown,
            is_corrected,
        },
        is_from_1904: false,
    };
    Format::new(Some(code), calendar)
}

#[test]
fn numbers_are_read_as_they_are_shown() {
    let (none, date) = (Marks::NONE, Marks::DATE);
    for (code, number, shown, marks) in [
        ("General", 0.1 + 0.2, "0.3", none),
        ("General", 123_456_789_012_345.0, "123456789012345", none),
        ("0", 123_456_789_012_345.0, "123456789012345", none),
        ("0", 110_105_194_912_310_000.0, "1.10105194912310E+17", none),
        ("@", 12.0, "12", none),
        ("[$-409]@", 12.0, "12", none),
        ("000000", 123.0, "000123", none),
        ("0_);[Red]\\(0\\)", 7.0, "7", none),
        ("0.00", 12.1, "12.10", none),
        ("0%", 0.5, "50%", none),
        ("#,##0", -1234.0, "-1,234", none),
        ("000\\-0000", 1_234_567.0, "123-4567", none),
        ("0\"-\"0000", 31_201.0, "3-1201", none),
        ("\"M\"000", 7.0, "M007", none),
        ("General\"室\"", 301.0, "301室", none),
        ("0;-0;;@", 0.0, "", none),
        (";;;", 5.0, "5", Marks::UNSEEN),
        ("h:mm", 9.5 / 24.0, "9:30", date),
        ("m-d", 46_093.0, "3-12", date),
        ("m\"月\"d\"日\";@", 46_093.0, "3月12日", date),
        ("[$-409]d\\-mmm;@", 46_093.0, "12-Mar", date),
        ("yyyy-mm-dd", -1.0, "-1", date | Marks::UNFORMATTED),
        ("aaaa", 46_093.0, "2026-03-12", date | Marks::UNFORMATTED),
        ("[DBNum1][$-804]General", 12.0, "12", Marks::UNFORMATTED),
        ("[=1]\"yes\";;", 2.0, "2", Marks::UNFORMATTED),
        ("[White]0", 2.0, "2", Marks::UNFORMATTED),
        (
            "0.00E+00",
            13_800_000_001.0,
            "13800000001",
            Marks::UNFORMATTED,
        ),
        (
            "[$-804]mmmm",
            46_093.0,
            "2026-03-12",
            date | Marks::UNFORMATTED,
        ),
        ("[$-F800]dddd, mmmm dd, yyyy", 46_093.0, "2026-03-12", date),
        (
            "yyyy-mm-dd h:mm:ss",
            46_092.999_999,
            "2026-03-12 0:00:00",
            date,
        ),
        ("*00", 2.0, "2", Marks::UNFORMATTED),
    ] {
        let found = format(code).number(number);
        assert_eq!(found, (shown.to_owned(), marks), "{code}");
    }
}

#[test]
fn a_format_may_change_a_text() {
    let shown = |code: &str| format(code).text("301");
    assert_eq!(shown("\"A-\"@"), (Some("A-301".to_owned()), Marks::NONE));
    assert_eq!(shown(";;;"), (None, Marks::UNSEEN));
    for code in ["@", "0000", "m-d;@", "_(0_);_(0_);_(0_);_(@_)"] {
        assert_eq!(shown(code), (None, Marks::NONE), "{code}");
    }
}

/// The last texts are those that the program of release cb65fe7f registered.
#[test]
fn mistakes_of_the_last_release_are_corrected_and_can_be_repeated() {
    for (code, number, shown, registered) in [
        (r#""A-"General"#, 301.0, "A-301", "A-"),
        (r#""A-"G/通用格式"#, 301.0, "A-301", "A-"),
        (r#""第"General"号""#, 302.0, "第302号", "302第号"),
        (r#"0"/"00"#, 4301.0, "43/01", "4301/1"),
        (
            r#"General"号""#,
            320_106_196_001.0,
            "320106196001号",
            "3.20106E+11号",
        ),
        (
            "[Blue]General",
            320_106_196_001.0,
            "320106196001",
            "3.20106E+11",
        ),
        ("0.00", 1.005, "1.01", "1.00"),
    ] {
        assert_eq!(format(code).number(number), (shown.to_owned(), Marks::NONE));
        assert_eq!(in_mode(code, false).number(number).0, registered);
    }
}

#[test]
fn a_date_is_the_same_however_it_is_stored() {
    let mut calendar = format("").calendar;
    let shown = (Some("12.3.2026 9:30".to_owned()), Marks::DATE);
    for (is_from_1904, number) in [(false, 46_093.0), (true, 44_631.0)] {
        calendar.is_from_1904 = is_from_1904;
        let format = Format::new(Some("d.m.yyyy h:mm"), calendar);
        assert_eq!(format.date("2026-03-12T09:30:00Z"), shown);
        assert_eq!(Some(format.number(number + 9.5 / 24.0).0), shown.0);
        assert!(format.date("PT9H30M").1.has(Marks::UNFORMATTED));
    }
}

/// `libreoffice/check.py store` has made the cases at random, and asked LibreOffice for their texts.
#[test]
fn a_format_gives_what_libreoffice_shows_or_a_question() {
    let stored = include_str!("../../../libreoffice/saved/formats.jsonl");
    let mut asked = 0;
    for line in stored.lines() {
        let (code, value, expected): (String, Value, String) = serde_json::from_str(line).unwrap();
        let (shown, marks) = match value.as_str() {
            Some(text) => {
                let (shown, marks) = format(&code).text(text);
                (shown.unwrap_or_else(|| text.to_owned()), marks)
            }
            None => format(&code).number(value.as_f64().unwrap()),
        };
        if marks.has(Marks::UNFORMATTED) {
            asked += 1;
            continue;
        }
        let shown = if marks.has(Marks::UNSEEN) { "" } else { &shown };
        // Programs differ in how many blanks stand for a gap.
        assert!(
            shown.split_whitespace().eq(expected.split_whitespace()),
            "{line}: {shown}"
        );
    }
    assert!(asked < stored.lines().count() / 6, "{asked} questions");
}

proptest! {
    #[test]
    fn no_format_makes_it_panic(
        code in r#"([0#?.,%/;@_*"\\ymdhs:Ee+<=1年-]|\[|\]|AM/PM|General|\[h\]|\[\$-804\]){0,12}"#,
        number in prop_oneof![-1e6..1e6, any::<f64>()],
    ) {
        for is_corrected in [true, false] {
            in_mode(&code, is_corrected).number(number);
            in_mode(&code, is_corrected).text("a");
        }
    }
}
