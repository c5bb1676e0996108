//! Detects equivocation: cosignatures of one member for two headers at one height.
//!
//! A valid cosignature of another header than this node's is reported at once. Together with the
//! same key's cosignature of this node's header, it is a proof that anybody can verify. The two may
//! arrive in either order. One contradicting cosignature per key is held for each height for which
//! cosignatures are collected. Proofs are stored in `cairn_storage::evidence`; people decide what
//! to do about them.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1;

/// Cosignatures of other headers than this node's at one height, by public key.
#[derive(Debug, Default)]
pub(crate) struct Contradictions(BTreeMap<Bytes, v1::CosignatureNotice>);

impl Contradictions {
    pub(crate) fn note(&mut self, key: &Bytes, theirs: &v1::CosignatureNotice) {
        let theirs = || theirs.clone();
        self.0.entry(key.clone()).or_insert_with(theirs);
    }

    /// Returns a proof if the owner of this key, who cosigned `header`, also cosigned another one.
    pub(crate) fn proof(
        &self,
        header: &Bytes,
        cosignature: &v1::Cosignature,
    ) -> Option<v1::Equivocation> {
        let theirs = self.0.get(&cosignature.public_key)?;
        Some(proof(header, cosignature, theirs))
    }
}

/// Combines two cosignatures of one key into a proof.
pub(crate) fn proof(
    header: &Bytes,
    cosignature: &v1::Cosignature,
    theirs: &v1::CosignatureNotice,
) -> v1::Equivocation {
    v1::Equivocation {
        header_a: header.clone(),
        cosignature_a: Some(cosignature.clone()),
        header_b: theirs.header.clone(),
        cosignature_b: theirs.cosignature.clone(),
    }
}
