//! Finds the Ed25519 keys in a token.

use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::Session;

use super::errors::{self, token_error};
use crate::failure::Failure;

/// The Ed25519 public keys in a token, which need no PIN.
pub(super) fn public_keys(session: &Session) -> Result<Vec<(ObjectHandle, [u8; 32])>, Failure> {
    let wanted = [
        Attribute::Class(ObjectClass::PUBLIC_KEY),
        Attribute::KeyType(KeyType::EC_EDWARDS),
    ];
    let found = session
        .find_objects(&wanted)
        .map_err(|error| token_error(&error))?;
    let mut keys = Vec::new();
    for handle in found {
        let point = session.get_attributes(handle, &[AttributeType::EcPoint]);
        for point in point.map_err(|error| token_error(&error))? {
            if let Attribute::EcPoint(point) = point {
                keys.extend(plain_point(&point).map(|public| (handle, public)));
            }
        }
    }
    Ok(keys)
}

/// The key in a point: most modules put a DER header before it.
fn plain_point(point: &[u8]) -> Option<[u8; 32]> {
    let bare = point.strip_prefix(&[4, 32]).filter(|bare| bare.len() == 32);
    bare.unwrap_or(point).try_into().ok()
}

/// This public key, if the token has it.
pub(super) fn public_key(
    session: &Session,
    public: &[u8; 32],
) -> Result<Option<ObjectHandle>, Failure> {
    let mut all = public_keys(session)?.into_iter();
    Ok(all.find_map(|(handle, key)| (key == *public).then_some(handle)))
}

/// The private key that belongs to a public one: both have the same id.
pub(super) fn private_key(session: &Session, public: &[u8; 32]) -> Result<ObjectHandle, Failure> {
    let public = public_key(session, public)?.ok_or_else(|| errors::absent(public))?;
    let id = session.get_attributes(public, &[AttributeType::Id]);
    let mut wanted = vec![
        Attribute::Class(ObjectClass::PRIVATE_KEY),
        Attribute::KeyType(KeyType::EC_EDWARDS),
    ];
    wanted.extend(id.map_err(|error| token_error(&error))?);
    let found = session
        .find_objects(&wanted)
        .map_err(|error| token_error(&error))?;
    found.first().copied().ok_or_else(|| {
        Failure::failed("the token has only the public part of this key")
            .in_chinese("令牌里只有这个密钥的公钥，不能签名。")
    })
}

/// The label of a key. Empty if it has none.
pub(super) fn label(session: &Session, key: ObjectHandle) -> String {
    let label = session.get_attributes(key, &[AttributeType::Label]);
    match label.unwrap_or_default().first() {
        Some(Attribute::Label(label)) => String::from_utf8_lossy(label).into_owned(),
        _ => String::new(),
    }
}

/// Whether a private key wants the PIN for each signature.
pub(super) fn always_authenticates(session: &Session, key: ObjectHandle) -> bool {
    let found = session.get_attributes(key, &[AttributeType::AlwaysAuthenticate]);
    matches!(found.as_deref(), Ok([Attribute::AlwaysAuthenticate(true)]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_point_is_read_with_and_without_its_header() {
        let mut point = vec![4, 32];
        point.extend([9; 32]);
        assert_eq!(plain_point(&point), Some([9; 32]));
        assert_eq!(plain_point(&[9; 32]), Some([9; 32]));
        assert_eq!(plain_point(&[9; 31]), None);
    }
}
