//! Why a text is no valid identity, for the people who keep the list.

use cairn_ledger::lottery::identity::IdentityError;
use cairn_ledger::spelling::document::DocumentError;
use cairn_ledger::spelling::resident_id::ResidentIdError;

use crate::text::language::Both;

/// The error in both languages: what is wrong, and behind a semicolon what to do, if that is not obvious.
pub(crate) fn describe(error: &IdentityError) -> Both {
    let zh = match error {
        IdentityError::Empty => "没有填写身份信息；请补上".to_owned(),
        IdentityError::ResidentId(error) => resident_id(error),
        IdentityError::Document(error) => document(error),
    };
    Both::of(zh, error.to_string())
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
