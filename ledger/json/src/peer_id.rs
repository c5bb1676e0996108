//! Peer ids, which identify nodes to each other, as text: `12D3KooW…`, as in cards and key files.

use libp2p_identity::PeerId;

/// A peer id as text. What is no valid one, or could be read as hex digits, is shown in hex.
pub fn text(bytes: &[u8]) -> String {
    let id = PeerId::from_bytes(bytes).map(|id| id.to_base58()).ok();
    let id = id.filter(|id| hex::decode(id).is_err());
    id.unwrap_or_else(|| hex::encode(bytes))
}

/// Parses a peer id.
pub fn parse(text: &str) -> Option<Vec<u8>> {
    text.parse::<PeerId>().ok().map(PeerId::to_bytes)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_id_is_read_back_as_it_is_shown() {
        // The identity hash of an Ed25519 key in protobuf.
        let bytes = [&[0, 36, 8, 1, 18, 32][..], &[7; 32]].concat();
        let shown = text(&bytes);
        assert!(shown.starts_with("12D3KooW"), "{shown}");
        assert_eq!(parse(&shown).unwrap(), bytes);
        assert_eq!(text(&[1; 3]), "010101");
    }
}
