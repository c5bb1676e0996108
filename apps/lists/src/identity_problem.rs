//! Why a text is no valid identity, for the people who keep the list.

use cairn_client::language::Bilingual;
use cairn_ledger::apps::lottery::identity::IdentityError;
use cairn_ledger::apps::spelling::document::{self, DocumentError};
use cairn_ledger::apps::spelling::document_number;
use cairn_ledger::apps::spelling::resident_id::{self, ResidentIdError};

use crate::shape::{self, SEVERAL};

const OLD_NUMBER: Bilingual<&str> = Bilingual {
    zh: "这是第一代身份证的 15 位旧号码；请填写本人现在身份证上的 18 位号码",
    en: "this is an old resident-ID number of 15 digits, as on cards of the first generation; enter the \
         18 characters on the person's current card",
};
const COMPANY: Bilingual<&str> = Bilingual {
    zh: "这是单位的统一社会信用代码，不是个人的证件号码；请填写本人的证件号码",
    en: "this is the unified social credit code of an organisation; enter the number of the person's own \
         document",
};
const TAIWAN: Bilingual<&str> = Bilingual {
    zh: "这是台湾身份证的号码，不能用于登记；请填写本人台湾居民来往大陆通行证的 8 位号码，或居住证的 18 位号码",
    en: "this is the number of a Taiwanese identity card, which cannot be registered; enter the 8 digits of \
         the person's travel permit, or the 18 characters of the residence permit",
};
const OTHER_OR_WRONG: Bilingual<&str> = Bilingual {
    zh: "这十位既不是带正确校验位的护照号码，也不是其他可以登记的证件号码；请对照原件，如果是别的证件，请改填护照、通行证或居住证的号码",
    en: "these ten characters are neither a passport's number with its check digit, nor that of another \
         document that can be registered; compare them with the document, and if that is of another kind, \
         enter the number of a passport, a travel permit or a residence permit",
};
/// The first letters of Taiwanese identity numbers, in the order of their values from 10.
const TAIWAN_LETTERS: &[u8] = b"ABCDEFGHJKLMNPQRSTUVXYWZIO";
/// The characters of a unified social credit code, in the order of their values (GB 32100).
const CREDIT_CODE: &[u8] = b"0123456789ABCDEFGHJKLMNPQRTUWXY";

/// The error in both languages: what is wrong, and behind a semicolon what to do, if that is not obvious.
pub(crate) fn describe(error: &IdentityError, written: &str) -> Bilingual {
    let number = document_number(written);
    if is_old_number(&number) {
        return OLD_NUMBER.into();
    }
    if is_credit_code(&number) {
        return COMPANY.into();
    }
    if shape::is_several(written, None) {
        return SEVERAL.into();
    }
    match error {
        IdentityError::Document(_) if is_taiwanese(&number) => return TAIWAN.into(),
        // Only the fillers of the machine-readable zone show that the last digit is a check digit.
        IdentityError::Document(DocumentError::Check) if !number.contains('<') => {
            return OTHER_OR_WRONG.into();
        }
        _ => {}
    }
    if let (IdentityError::ResidentId(_), Some(kind)) = (error, other_document(written)) {
        return Bilingual::new(
            format!(
                "这像是{}的号码，而本次摇号只接受 18 位的身份证号；请填写本人的身份证号。要接受其他证件，须在发起摇号时选用相应的身份规则",
                kind.zh
            ),
            format!(
                "this looks like the number of {}, and this lottery takes only resident-ID numbers; enter \
                 that of the person. Other documents need a lottery with the identity rule \"document\"",
                kind.en
            ),
        );
    }
    let zh = match error {
        IdentityError::Empty => "没有填写身份信息；请补上".to_owned(),
        IdentityError::ResidentId(error) => resident_id(error),
        IdentityError::Document(error) => document(error),
    };
    Bilingual::new(zh, error.to_string())
}

/// Whether this is a number from before 1999, which has neither a century nor a check character.
fn is_old_number(number: &str) -> bool {
    let parts = number.split_at_checked(6).filter(|_| number.len() == 15);
    let checked = parts.map(|(region, rest)| resident_id::check(&format!("{region}19{rest}0")));
    matches!(checked, Some(Ok(()) | Err(ResidentIdError::Check)))
}

/// Codes without letters are left out: one in 31 mistyped resident-ID numbers would pass for one.
fn is_credit_code(number: &str) -> bool {
    let value = |byte| CREDIT_CODE.iter().position(|it| *it == byte);
    let values: Option<Vec<usize>> = number.bytes().map(value).collect();
    let Some((check, values)) = values.as_deref().and_then(<[_]>::split_last) else {
        return false;
    };
    // The weights are the powers of three.
    let sum = values
        .iter()
        .rev()
        .fold(0_usize, |sum, value| (3 * sum + value) % 31);
    values.len() == 17 && values.iter().any(|value| *value > 9) && (sum + check).is_multiple_of(31)
}

/// Whether this is a letter and nine digits that pass the check of Taiwan's identity and resident cards.
fn is_taiwanese(number: &str) -> bool {
    let [letter, digits @ ..] = number.as_bytes() else {
        return false;
    };
    let letter = TAIWAN_LETTERS.iter().position(|it| it == letter);
    let has_form = digits.len() == 9 && digits.iter().all(u8::is_ascii_digit);
    let Some(letter) = letter.filter(|_| has_form).map(|at| at + 10) else {
        return false;
    };
    let weighted = digits.iter().zip([8, 7, 6, 5, 4, 3, 2, 1, 1]);
    let weighted = weighted.map(|(digit, weight)| usize::from(digit - b'0') * weight);
    (letter / 10 + letter % 10 * 9 + weighted.sum::<usize>()).is_multiple_of(10)
}

/// The kind of document whose numbers have this form.
fn other_document(written: &str) -> Option<Bilingual<&'static str>> {
    let printed = document_number(written);
    if is_taiwanese(&printed) {
        let (zh, en) = ("台湾身份证", "a Taiwanese identity card");
        return Some(Bilingual { zh, en });
    }
    let number = document::number(written).ok()?;
    let letters = number.bytes().take_while(u8::is_ascii_uppercase).count();
    let (zh, en) = match (letters, number.len()) {
        // Their check digit is in brackets.
        (_, 8 | 9) if printed.ends_with(')') && printed.len() == number.len() + 2 => {
            ("香港或澳门身份证", "an identity card of Hong Kong or Macao")
        }
        (3, 15) => (
            "旧版外国人永久居留身份证",
            "a permanent residence card from before 2023",
        ),
        (1, 9) if number.starts_with(['H', 'M']) => (
            "港澳居民来往内地通行证或护照",
            "a travel permit for Hong Kong and Macao, or of a passport",
        ),
        (0, 8) => ("台湾居民来往大陆通行证", "a travel permit for Taiwan"),
        (_, 7..=9) => (
            "护照或其他旅行证件",
            "a passport or another travel document",
        ),
        _ => return None,
    };
    Some(Bilingual { zh, en })
}

fn resident_id(error: &ResidentIdError) -> String {
    match error {
        ResidentIdError::Length(found) => {
            format!("身份证号应为 18 位，这里有 {found} 位；请对照原件")
        }
        ResidentIdError::NotADigit(at) => format!("身份证号第 {at} 位不是数字；请对照原件"),
        ResidentIdError::Region => "身份证号以 0 开头，没有这样的地区；请对照原件".to_owned(),
        ResidentIdError::Date(date) => {
            format!("身份证号中的出生日期 {date:08} 不存在；请对照原件")
        }
        ResidentIdError::Check => "身份证号校验位不对；有一位输错了，请对照原件".to_owned(),
    }
}

fn document(error: &DocumentError) -> String {
    match error {
        DocumentError::ResidentId(error) => resident_id(error),
        DocumentError::Check => "证件号码校验位不对；有一位输错了，请对照原件".to_owned(),
        DocumentError::Ambiguous => {
            "这十位数字可能是带校验位的护照号码，也可能是旧版台湾居民来往大陆通行证号码；\
                                     护照只填前 9 位，通行证只填前 8 位"
                .to_owned()
        }
        DocumentError::Character(found) => {
            format!("证件号码中不会有“{found}”；只用字母 A 到 Z 和数字")
        }
        DocumentError::NoDigits => "这不是证件号码，因为其中没有数字；请对照原件".to_owned(),
        DocumentError::TooShort(found) => format!(
            "没有字母的证件号码至少有 8 位数字，这里有 {found} 位；如果表格软件去掉了开头的 0，请先把这一列设为“文本”再重新填写"
        ),
        DocumentError::Unknown => {
            "这不是身份证、护照、港澳台居民来往内地（大陆）通行证或永久居留身份证的号码；请对照原件"
                .to_owned()
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::apps::lottery::identity::IdentityRule::{Document, ResidentId};

    use crate::entered::{Cell, holder, identity};

    #[test]
    fn a_number_of_another_kind_is_called_what_it_is() {
        for (number, what) in [
            ("690101600102108", "old resident-ID number"),
            ("91690101MA0000001T", "social credit code"),
            ("690101601302108", "has 18 characters, this has 15"),
            ("690202196909171072", "mistyped"),
        ] {
            let cell = Cell::typed(number);
            let errors = [ResidentId, Document].map(|rule| identity(cell, rule).unwrap_err());
            assert!(errors[0].en.contains(what), "{number}: {errors:?}");
            assert_eq!(errors[0], errors[1]);
        }
        let old = holder(Cell::typed("690101600102108")).unwrap_err();
        assert!(old.en.contains("old resident-ID number"), "{old:?}");
        for (number, what) in [
            ("E00000042", "a passport or"),
            ("H0000004201", "Hong Kong and Macao"),
            ("00000042", "Taiwan"),
            ("A123456789", "a Taiwanese identity card"),
            ("A123456(3)", "identity card of Hong Kong"),
            ("1234567(8)", "or Macao"),
            ("690101196001051000/690101196302061077", "several numbers"),
            ("UTO690160010210", "permanent residence card"),
            ("69010119600101107", "has 18 characters, this has 17"),
        ] {
            let error = identity(Cell::typed(number), ResidentId).unwrap_err();
            assert!(error.en.contains(what), "{number}: {error:?}");
        }
        for (number, what) in [
            ("A123456789", "a Taiwanese identity card"),
            ("a123456789", "a Taiwanese identity card"),
            ("AB12345670", "of another kind"),
            ("E0000004<1", "mistyped"),
        ] {
            let cell = Cell::typed(number);
            for error in [
                identity(cell, Document).unwrap_err(),
                holder(cell).unwrap_err(),
            ] {
                assert!(error.en.contains(what), "{number}: {error:?}");
                assert_eq!(error.en.contains("mistyped"), what == "mistyped");
            }
        }
    }
}
