//! A rehearsal: one program has the keys of all institutions that open a lottery and fill its roster.
//!
//! In a real lottery, each institution has its own keys and takes its own steps.

use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::key_file;
use cairn_keys::Secret;
use cairn_ledger::apps::lottery::roster::tag_key_commitment;
use cairn_ledger::chain::Chain;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;

use super::register::Registrar;

/// Time for contributions to the seed.
const CONTRIBUTION_WINDOW_MS: u64 = 60_000;

/// The keys of the institutions.
#[derive(Debug)]
pub struct Offices {
    /// The organiser's author key.
    pub organiser: SigningKey,
    /// The notary's author key.
    pub notary: SigningKey,
    /// The notary's tag key.
    pub notary_tag: Secret,
    /// The registrar's keys.
    pub registrar: Registrar,
}

impl Offices {
    /// Reads the keys from a folder, where they have the names that `testnet/up` gives them.
    pub fn read(folder: &Path) -> Result<Offices, Failure> {
        let key = |name: &str| folder.join(name).with_extension("key");
        Ok(Offices {
            organiser: key_file::signing_key(&key("organiser"))?,
            notary: key_file::signing_key(&key("author-1"))?,
            notary_tag: key_file::tag(&key("notary-tag"))?,
            registrar: Registrar {
                author: key_file::signing_key(&key("registrar"))?,
                tag: key_file::tag(&key("registrar-tag"))?,
            },
        })
    }

    /// Rules without a beacon, in which all members contribute to the seed and everybody can win one
    /// of the `prizes`. Identities are texts of any kind.
    pub fn rules(&self, chain: &Chain, title: &str, prizes: u32) -> v1::LotteryOpen {
        let mut authors = chain.genesis.authors.iter();
        let institute = authors.find(|author| author.role() == v1::Role::Institute);
        let contributor = |member: &v1::Member| v1::Contributor {
            institution: member.institution.clone(),
            seed_key: member.seed_key.clone(),
        };
        let public =
            |key: &SigningKey| -> bytes::Bytes { key.verifying_key().to_bytes().to_vec().into() };
        v1::LotteryOpen {
            title: title.to_owned(),
            identity_rule: "text: identity".to_owned(),
            seed_profile: v1::SeedProfile::Closed.into(),
            contributors: chain.members.members.iter().map(contributor).collect(),
            contribution_window_ms: CONTRIBUTION_WINDOW_MS,
            max_attempts: 1,
            max_rows: 1_000,
            rows_per_batch: 100,
            tiers: vec![v1::Tier {
                name: "everybody".to_owned(),
                quota: prizes,
                ..Default::default()
            }],
            notary: public(&self.notary),
            registrar: public(&self.registrar.author),
            institute: institute
                .map(|author| author.public_key.clone())
                .unwrap_or_default(),
            registrar_tag_key_commitment: tag_key_commitment(&self.registrar.tag).to_bytes(),
            notary_tag_key_commitment: tag_key_commitment(&self.notary_tag).to_bytes(),
            ..Default::default()
        }
    }
}
