//! Reads what people type into the forms of a lottery: numbers, digits, choices and lists.

use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::spelling::narrow;
use cairn_office::lottery::files::choices_file::Choice;
use cairn_office::lottery::files::tag_files;
use cairn_proto::v1::ChoiceResult;

use crate::error::{AtField as _, DeskError};
use crate::store::folder::Upload;
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::list::ColumnChoice;

/// The choice of one winner, as a form describes it.
pub fn choice(form: &Form) -> Result<Choice, DeskError> {
    let result = form.number::<i32>("result");
    let result = result.and_then(|result| ChoiceResult::try_from(result).ok());
    // The button of a flat sends only its name.
    let (result, unit) = (result.unwrap_or(ChoiceResult::Chosen), form.text("unit"));
    match (result, unit.is_empty()) {
        (ChoiceResult::Chosen, false) | (ChoiceResult::Absent | ChoiceResult::Renounced, true) => {
            Choice::checked(winner(form).at("number")?, result, unit).at("unit")
        }
        _ => Err(DeskError::message(
            "结果是“已选”的，请选择房号；未到场或书面放弃的，不要选房号。",
            "Name a flat if the winner chose one, and none if they did not come or renounced.",
        )
        .at("unit")),
    }
}

/// The winner that a form names.
fn winner(form: &Form) -> Result<RowName, DeskError> {
    let number = form.number("number").map(RowName::Number);
    number.ok_or_else(|| DeskError::message("请先选择编号。", "Choose a number first."))
}

/// Numbers of applicants, however they are separated.
pub fn numbers(typed: &str) -> Result<Vec<RowName>, DeskError> {
    let typed: String = typed.chars().map(narrow).collect();
    let parts = typed.split([',', '、', '号', ' ', ';', '\n', '\t']);
    let parts = parts.filter(|part| !part.trim().is_empty());
    parts
        .map(|part| {
            let number = part.trim().parse().map(RowName::Number);
            number.map_err(|_| {
                DeskError::message(
                    format!("“{part}”不是编号。请用逗号分开编号，例如 18, 44。"),
                    format!(
                        "\"{part}\" is not a number. Separate numbers with commas, such as 18, 44."
                    ),
                )
            })
        })
        .collect()
}

/// Digits, with or without separators.
pub fn digits(typed: &str) -> Result<Vec<u8>, DeskError> {
    let typed = typed
        .chars()
        .map(narrow)
        .filter(|c| !c.is_whitespace() && !",、;".contains(*c));
    let digits = typed.map(|c| c.to_digit(10).and_then(|digit| u8::try_from(digit).ok()));
    let digits: Option<Vec<u8>> = digits.collect();
    digits
        .ok_or_else(|| DeskError::message("数字只能是 0 到 9。", "Enter digits from 0 to 9 only."))
}

/// The list of applicants in a form.
pub fn applicants(form: &Form) -> Result<&Upload, DeskError> {
    let field = ListField::Applicants.name();
    let upload = form.file(field)?;
    if tag_files::announced(&upload.path).is_some() {
        return Err(Messages::error(Messages::tags_are_no_list).at(field));
    }
    Ok(upload)
}

/// The choice of a list's columns in a form.
pub fn columns(form: &Form) -> ColumnChoice {
    let meanings = form
        .all("value")
        .iter()
        .cloned()
        .zip(form.all("means").iter().cloned());
    ColumnChoice {
        identity: form.text("identity").to_owned(),
        tier: form.text("tier").to_owned(),
        tickets: form.text("tickets").to_owned(),
        tier_values: meanings.filter(|(_, tier)| !tier.is_empty()).collect(),
        skipped: form
            .all("skip")
            .iter()
            .filter_map(|line| line.parse().ok())
            .collect(),
        confirms_doubtful: form.is_set("confirm"),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_people_separate_them() {
        let read = |typed| numbers(typed).unwrap().into_iter().map(RowName::value);
        for typed in [
            "18,44",
            "１８；４４",
            "18，44",
            " 18 、44 ",
            "18\n44",
            "18号、44 号",
        ] {
            assert_eq!(read(typed).collect::<Vec<u64>>(), [18, 44], "{typed:?}");
        }
        assert!(numbers("").unwrap().is_empty());
        assert!(numbers("18, x").is_err());
        assert_eq!(digits("3 1,４，0").unwrap(), [3, 1, 4, 0]);
        assert!(digits("3x").is_err());
    }
}
