//! Keeps restricted values off a ledger that can never erase them.
//!
//! People put personal data as restricted because the granters can erase it. A genesis without granters stays without
//! them in every edition, so the genesis alone decides this, and no node is asked.

use cairn_proto::v1;

use crate::failure::Failure;
use crate::intent::Intent;

/// Putting a restricted value on a ledger that can never erase it.
pub const UNERASABLE: Intent = Intent {
    key: "LEDGER_CANNOT_ERASE",
    option: "allow-unerasable",
};

/// Fails if the ledger of this `genesis` can never erase a restricted value, unless the caller accepts that.
pub fn check(genesis: &v1::Genesis, allow_unerasable: bool) -> Result<(), Failure> {
    if allow_unerasable || genesis.mandate_policy.is_some() {
        return Ok(());
    }
    let effect =
        "nothing was put: this ledger has no granters, so a restricted value could never be erased";
    Err(UNERASABLE.refusal(effect))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_ledger_without_granters_needs_the_intent() {
        let mut genesis = v1::Genesis::default();
        let refusal = check(&genesis, false).err();
        assert!(refusal.is_some_and(|failure| failure.cause_key() == UNERASABLE.key));
        assert!(check(&genesis, true).is_ok());

        genesis.mandate_policy = Some(v1::MandatePolicy::default());
        assert!(check(&genesis, false).is_ok());
    }
}
