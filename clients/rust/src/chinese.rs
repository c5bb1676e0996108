//! The reason of a [`Failure`] in Chinese, for front ends that speak it.

use cairn_proto::schema::Field;

use crate::annotations;
use crate::failure::Failure;

impl Failure {
    /// Adds what the message says in Chinese: what is wrong, and what to do. It names no flag and no command.
    pub fn in_chinese(self, zh: impl Into<String>) -> Failure {
        let zh = zh.into().into();
        annotations::update(&self.to_string(), |it| it.chinese = Some(zh));
        self
    }

    /// Says in Chinese which field is invalid, if the parser knows it, with the name and the help that forms show.
    #[doc(hidden)]
    pub fn about_field(self, field: Option<&Field>) -> Failure {
        match field.map(|field| &field.label) {
            Some(label) => self.in_chinese(format!("“{}”填得不对。\n{}", label.zh, label.help)),
            None => self,
        }
    }

    /// The text that [`in_chinese`](Failure::in_chinese) added, also after [`map`](Failure::map) or
    /// [`during`](Failure::during). Ask for it when the failure arrives: only recent texts are kept.
    pub fn chinese(&self) -> Option<String> {
        annotations::of(&self.to_string())
            .chinese
            .map(|zh| zh.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cause::Cause;

    #[test]
    fn the_chinese_text_stays_when_the_message_is_extended() {
        let taken = |unit: &str| {
            Failure::Usage(format!("flat {unit} is taken")).in_chinese(format!("{unit} 已被选定"))
        };
        let (first, second) = (taken("1-101"), taken("1-102"));
        let first = first.during("line 3").because(Cause::NoLottery);
        assert_eq!(first.to_string(), "line 3: flat 1-101 is taken");
        assert_eq!(first.chinese().as_deref(), Some("1-101 已被选定"));
        assert_eq!(second.chinese().as_deref(), Some("1-102 已被选定"));
        // An outer translation says more than the one that it contains.
        let outer = second
            .during("line 4")
            .in_chinese("第 4 行：1-102 已被选定");
        assert_eq!(outer.chinese().as_deref(), Some("第 4 行：1-102 已被选定"));
        assert_eq!(Failure::Usage("flat 7 is taken".into()).chinese(), None);
        let quoting = Failure::Usage("no column \"flat 1-101 is taken\"".into());
        assert_eq!(quoting.chinese(), None);
    }
}
