//! What a ledger is: its name, its members and their quorum policy.

use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::ledger::Ledger;
use crate::text::escape;

/// The ledger by its genesis, and by the newest members that are known.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Overview {
    /// The ledger's name.
    #[wasm_bindgen(readonly)]
    pub name: String,
    /// The time in the genesis.
    #[wasm_bindgen(readonly, js_name = createdAtMs)]
    pub created_at_ms: f64,
    /// The keys of the members' roles, in the order of `Ledger.institutions`.
    #[wasm_bindgen(readonly)]
    pub roles: Vec<String>,
    /// How many members have to cosign.
    #[wasm_bindgen(readonly)]
    pub threshold: u32,
    /// How many roles they must have.
    #[wasm_bindgen(readonly, js_name = minRoles)]
    pub min_roles: u32,
    /// How often the members have changed.
    #[wasm_bindgen(readonly)]
    pub changes: f64,
    /// The edition of the rules at the newest verified checkpoint.
    #[wasm_bindgen(readonly)]
    pub edition: Option<u32>,
}

/// An author that the genesis names.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct FirstAuthor {
    /// Its id, in hex digits.
    #[wasm_bindgen(readonly)]
    pub id: String,
    /// Its name.
    #[wasm_bindgen(readonly)]
    pub name: String,
    /// The key of its role, such as "point-of-sale".
    #[wasm_bindgen(readonly)]
    pub role: String,
}

fn role_key(role: v1::Role) -> String {
    role.short_name().to_ascii_lowercase().replace('_', "-")
}

/// The key of the role with this number.
#[wasm_bindgen(js_name = roleKey)]
pub fn role_with_number(number: i32) -> String {
    role_key(v1::Role::try_from(number).unwrap_or_default())
}

#[wasm_bindgen]
impl Ledger {
    /// What the ledger is.
    #[wasm_bindgen(getter)]
    pub fn overview(&self) -> Overview {
        let members = self.pinned.epochs().newest();
        let policy = members.policy.unwrap_or_default();
        let role = |member: &v1::Member| role_key(member.role());
        Overview {
            name: escape(&self.chain.genesis.name),
            created_at_ms: self.chain.genesis.created_at_ms as f64,
            roles: members.members.iter().map(role).collect(),
            threshold: policy.threshold,
            min_roles: policy.min_roles,
            changes: members.epoch as f64,
            edition: self.newest().map(|newest| newest.header().rules_version),
        }
    }

    /// The authors that the genesis names.
    #[wasm_bindgen(getter, js_name = firstAuthors)]
    pub fn first_authors(&self) -> Vec<FirstAuthor> {
        let first = |author: &v1::Author| FirstAuthor {
            id: hex::encode(&author.public_key),
            name: escape(&author.name),
            role: role_key(author.role()),
        };
        self.chain.genesis.authors.iter().map(first).collect()
    }

    /// The name that the genesis gives to the author with this key, in hex digits.
    #[wasm_bindgen(js_name = firstAuthor)]
    pub fn first_author(&self, key: &str) -> Option<String> {
        let key = hex::decode(key).ok()?;
        let mut authors = self.chain.genesis.authors.iter();
        let found = authors.find(|author| author.public_key == key);
        found.map(|author| escape(&author.name))
    }
}
