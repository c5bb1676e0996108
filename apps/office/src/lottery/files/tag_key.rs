//! The tag keys of registrar and notary, which together blind the applicants' identities.

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_keys::Secret;
use cairn_ledger::apps::lottery::roster::{TagKey, tag_key_commitment};

/// The owner of a tag key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Office {
    /// The registrar, whose key blinds identities.
    Registrar,
    /// The notary, whose key blinds the registrar's inner tags.
    Notary,
}

/// Derives the tag key for this lottery. It must match the commitment in the rules, because other
/// tags would not reveal duplicates.
pub(crate) fn key_for(lottery: &Proven, office: Office, key: &Secret) -> Result<TagKey, Failure> {
    let rules = lottery.rules()?;
    let (name, committed) = match office {
        Office::Registrar => ("registrar", &rules.registrar_tag_key_commitment),
        Office::Notary => ("notary", &rules.notary_tag_key_commitment),
    };
    if tag_key_commitment(key).as_bytes().as_slice() == committed {
        return Ok(TagKey::new(key, &lottery.id));
    }
    Err(Failure::failed(format!(
        "this is not the {name}'s tag key to which the rules of lottery {} commit; use the file \
         with the right key",
        lottery.id
    ))
    .in_chinese("这不是规则中写的查重密钥。请换用正确的密钥文件。"))
}
