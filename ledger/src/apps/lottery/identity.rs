//! Normalises applicants' identities, so that each person has one spelling.
//!
//! A lottery's rules name the identity rule. Registration, receipts and verification all use it
//! before hashing or looking up an identity.

use std::borrow::Cow;

use crate::apps::spelling::document::{self, DocumentError};
use crate::apps::spelling::resident_id::{self, ResidentIdError};
use crate::apps::spelling::{self, name};
use crate::edition::{self, Feature};

/// A rule for normalising identities.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IdentityRule {
    /// A Chinese resident-ID number (GB 11643).
    ResidentId,
    /// Any other text.
    Text,
    /// The number of an identity document: a resident ID, a passport, a travel permit or a
    /// permanent residence card.
    Document,
    /// A person's name, usually with the date of birth.
    Name,
}

/// Why a text is no valid identity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum IdentityError {
    /// The text has no visible characters.
    #[error("the identity is empty")]
    Empty,
    /// The number is invalid, for example mistyped.
    #[error(transparent)]
    ResidentId(#[from] ResidentIdError),
    /// The text is not the number of an identity document.
    #[error(transparent)]
    Document(#[from] DocumentError),
}

impl IdentityRule {
    /// The identity rule with this name: `resident-id`, `document`, `name` or `text`, optionally
    /// followed by a colon and a description for people (`text: membership number`).
    pub fn named(rule: &str) -> Option<IdentityRule> {
        let name = rule.split_once(':').map_or(rule, |(name, _)| name);
        match name {
            "resident-id" => Some(IdentityRule::ResidentId),
            "text" => Some(IdentityRule::Text),
            "document" => Some(IdentityRule::Document),
            "name" => Some(IdentityRule::Name),
            _ => None,
        }
    }

    pub(super) fn feature(self) -> Feature {
        match self {
            IdentityRule::ResidentId | IdentityRule::Text => Feature::ORIGINAL,
            IdentityRule::Document | IdentityRule::Name => edition::DOCUMENT_AND_NAME_IDENTITIES,
        }
    }

    /// The normalised form of an identity.
    pub fn spell(self, written: &str) -> Result<Cow<'_, str>, IdentityError> {
        let identity = match self {
            IdentityRule::ResidentId => spelling::document_number(written),
            IdentityRule::Text => spelling::plain(written),
            IdentityRule::Document if spelling::plain(written).is_empty() => Cow::Borrowed(""),
            IdentityRule::Document => Cow::Owned(document::number(written)?),
            IdentityRule::Name => Cow::Owned(name::name(written)),
        };
        if identity.is_empty() {
            return Err(IdentityError::Empty);
        }
        if self == IdentityRule::ResidentId {
            resident_id::check(&identity)?;
        }
        Ok(identity)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_is_named_and_may_say_what_is_written() {
        for (rule, found) in [
            ("resident-id", Some(IdentityRule::ResidentId)),
            ("text", Some(IdentityRule::Text)),
            ("text: membership number", Some(IdentityRule::Text)),
            ("document", Some(IdentityRule::Document)),
            ("name: name and date of birth", Some(IdentityRule::Name)),
            ("18 digits, X in upper case", None),
            ("Text", None),
            ("", None),
        ] {
            assert_eq!(IdentityRule::named(rule), found, "{rule}");
        }
    }

    #[test]
    fn one_person_has_one_spelling() {
        let id = "11010519491231002X";
        for written in [
            id,
            "11010519491231002x",
            "１１０１０５１９４９１２３１００２Ｘ",
            " 110105 19491231 002X",
        ] {
            assert_eq!(
                IdentityRule::ResidentId.spell(written),
                Ok(id.into()),
                "{written}"
            );
        }
        assert_eq!(IdentityRule::Text.spell("\u{feff}José "), Ok("José".into()));
        assert_eq!(
            IdentityRule::Text.spell("\u{200b} "),
            Err(IdentityError::Empty)
        );
        let wrong = IdentityRule::ResidentId.spell("110105194912310021");
        assert_eq!(wrong, Err(ResidentIdError::Check.into()));
        assert_eq!(
            IdentityRule::Document.spell("p0000042<"),
            Ok("P0000042".into())
        );
        let name = IdentityRule::Name.spell("古丽•买买提 1991-05-06");
        assert_eq!(name, Ok("古丽买买提 1991-05-06".into()));
        for rule in [IdentityRule::Document, IdentityRule::Name] {
            assert_eq!(rule.spell(" \u{feff}"), Err(IdentityError::Empty));
        }
    }
}
