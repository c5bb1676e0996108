//! What an authority may order in a region, and the region's rule.

use cairn_client::authors;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::{
    MANDATE_NAMESPACE, REGION_RULE_NAMESPACE, mandate_key,
};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// A mandate, also if it was revoked, as proven by the map.
#[derive(Debug)]
pub struct MandateStatus {
    /// The mandate. None if there never was one.
    pub mandate: Option<v1::MandateState>,
    /// The region's rule, if it has one.
    pub rule: Option<v1::RegionRule>,
    /// The checkpoint that certifies the mandate.
    pub checkpoint: CertifiedCheckpoint,
}

/// Reads the mandate of an authority for a region.
pub async fn mandate(
    session: &Session,
    authority: &Hash,
    region: &str,
) -> Result<MandateStatus, Failure> {
    let key = mandate_key(authority.as_bytes(), region);
    let (mandate, checkpoint) = session.proven_message(MANDATE_NAMESPACE, &key).await?;
    Ok(MandateStatus {
        mandate,
        rule: region_rule(session, region).await?,
        checkpoint,
    })
}

/// The mandate under which the author with this key acts now, if it has one.
pub async fn in_force(
    session: &Session,
    key: &dyn Signer,
    region: &str,
) -> Result<Option<v1::Mandate>, Failure> {
    let Some(authority) = authors::signer(session, key).await? else {
        return Ok(None);
    };
    let key = mandate_key(&authority.id, region);
    let state: Option<v1::MandateState> = session.map_message(MANDATE_NAMESPACE, &key).await?;
    Ok(state.filter(|it| !it.revoked).and_then(|it| it.mandate))
}

/// The rule of a region. None if it has none.
pub async fn region_rule(
    session: &Session,
    region: &str,
) -> Result<Option<v1::RegionRule>, Failure> {
    let state: Option<v1::RegionRuleState> = session
        .map_message(REGION_RULE_NAMESPACE, region.as_bytes())
        .await?;
    Ok(state.and_then(|state| state.rule))
}
