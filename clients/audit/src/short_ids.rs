//! Tells apart the authors in one list that have the same name, by the beginnings of their ids.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_ledger::apps::spelling::name as spelling;

use crate::filter::Signer;

/// The number of hex digits that are shown, unless two ids begin with the same ones.
const MIN_DIGITS: usize = 8;

/// The short ids of those authors that share their name with another one.
#[derive(Debug)]
pub struct ShortIds(BTreeMap<Bytes, String>);

impl ShortIds {
    /// Compares the names of `signers`, which may repeat. Case, blanks and marks make no difference.
    pub fn among<'a>(signers: impl IntoIterator<Item = &'a Signer>) -> ShortIds {
        let authors =
            BTreeMap::from_iter(signers.into_iter().map(|signer| (&signer.id, &signer.name)));
        let mut by_name = BTreeMap::<_, Vec<&Bytes>>::new();
        for (id, name) in authors {
            by_name.entry(spelling::name(name)).or_default().push(id);
        }
        let mut short_ids = BTreeMap::new();
        for ids in by_name.into_values().filter(|ids| ids.len() > 1) {
            let shortened = |digits: usize| {
                ids.iter()
                    .map(move |id| hex::encode(id).chars().take(digits).collect::<String>())
            };
            let mut digits = MIN_DIGITS;
            while BTreeSet::from_iter(shortened(digits)).len() < ids.len() {
                digits += MIN_DIGITS;
            }
            short_ids.extend(ids.iter().copied().cloned().zip(shortened(digits)));
        }
        ShortIds(short_ids)
    }

    /// The beginning of the author's id, if its name alone is ambiguous.
    pub fn get(&self, signer: &Signer) -> Option<&str> {
        self.0.get(&signer.id).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use cairn_proto::v1::Role;

    use super::*;

    #[test]
    fn ids_that_begin_alike_are_shown_until_they_differ() {
        let signer = |name: &str, fifth_byte: u8| Signer {
            id: vec![1, 2, 3, 4, fifth_byte, 0, 0, 0, 0].into(),
            public_key: Bytes::new(),
            name: name.to_owned(),
            role: Role::Notary,
        };
        let signers = [
            signer("Office", 5),
            signer("office", 6),
            signer("Court", 7),
            signer("Court", 7),
        ];
        let short_ids = ShortIds::among(&signers);
        assert_eq!(
            signers.each_ref().map(|signer| short_ids.get(signer)),
            [
                Some("0102030405000000"),
                Some("0102030406000000"),
                None,
                None
            ]
        );
    }
}
