//! Lists that people type as the value of one flag, such as `3,1,4`.

use cairn_client::text;
use cairn_ledger::lottery::rows::RowName;
use clap::ValueEnum;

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
