//! Texts for people, in Chinese and in English.

use std::fmt;

use crate::failure::Failure;

/// A language in which people are told something.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Language {
    /// Chinese, in simplified characters.
    #[default]
    Chinese,
    /// English.
    English,
}

/// A text in Chinese and in English. Fixed texts are a `Bilingual<&str>`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bilingual<T = String> {
    /// In Chinese.
    pub zh: T,
    /// In English.
    pub en: T,
}

impl Bilingual {
    /// Creates a text from its two versions.
    pub fn new(zh: impl Into<String>, en: impl Into<String>) -> Bilingual {
        Bilingual {
            zh: zh.into(),
            en: en.into(),
        }
    }

    /// The text in one language.
    pub fn in_language(&self, language: Language) -> &str {
        Bilingual::borrowed(&self.zh, &self.en).in_language(language)
    }

    /// A failure with both messages. `create` is the constructor of its kind, such as `Failure::usage`.
    pub fn into_failure(self, create: impl FnOnce(String) -> Failure) -> Failure {
        create(self.en).in_chinese(self.zh)
    }
}

impl<'a> Bilingual<&'a str> {
    /// Creates a text that borrows its two versions.
    pub const fn borrowed(zh: &'a str, en: &'a str) -> Self {
        Bilingual { zh, en }
    }

    /// The text in one language.
    pub fn in_language(self, language: Language) -> &'a str {
        match language {
            Language::Chinese => self.zh,
            Language::English => self.en,
        }
    }
}

/// Prints the English version.
impl fmt::Display for Bilingual<&str> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.en)
    }
}

impl From<Bilingual<&str>> for Bilingual {
    fn from(text: Bilingual<&str>) -> Bilingual {
        Bilingual::new(text.zh, text.en)
    }
}
