//! Texts for people, in Chinese and in English.

use std::fmt;

use cairn_client::failure::Failure;

/// A language in which people are told something.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Language {
    /// Chinese, in simplified characters.
    #[default]
    Chinese,
    /// English.
    English,
}

/// A fixed text in both languages. Where only one is printed, it is the English one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Text {
    /// In Chinese.
    pub zh: &'static str,
    /// In English.
    pub en: &'static str,
}

impl Text {
    /// The text in one language.
    pub fn in_language(self, language: Language) -> &'static str {
        match language {
            Language::Chinese => self.zh,
            Language::English => self.en,
        }
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.en)
    }
}

/// A text in Chinese and in English.
#[derive(Debug, Clone, PartialEq, Eq)]
#[doc(alias = "Bilingual")]
pub struct Both {
    /// In Chinese.
    pub zh: String,
    /// In English.
    pub en: String,
}

impl Both {
    /// Creates a text from its two versions.
    pub fn of(zh: impl Into<String>, en: impl Into<String>) -> Both {
        Both {
            zh: zh.into(),
            en: en.into(),
        }
    }

    /// The text in one language.
    #[doc(alias = "localize")]
    pub fn told(&self, language: Language) -> &str {
        match language {
            Language::Chinese => &self.zh,
            Language::English => &self.en,
        }
    }

    /// A failure of this `kind`, such as `Failure::usage`. Its message is the English text, and
    /// [`Failure::chinese`] returns the Chinese one.
    pub fn into_failure(self, kind: impl FnOnce(String) -> Failure) -> Failure {
        kind(self.en).in_chinese(self.zh)
    }
}

impl From<Text> for Both {
    fn from(text: Text) -> Both {
        Both::of(text.zh, text.en)
    }
}
