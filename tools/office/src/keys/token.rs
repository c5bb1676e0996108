//! Signs with a key in a USB token, through its PKCS#11 module. The key never leaves the token.
//!
//! A module can be initialised once in a process, so each stays open.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_keys::TokenKey;
use cairn_ledger::entry::{NotSigned, Signer};
use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::error::{Error, RvError};
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::eddsa::{EddsaParams, EddsaSignatureScheme};
use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::{Session, UserType};
use cryptoki::slot::Slot;
use cryptoki::types::AuthPin;

static MODULES: Mutex<BTreeMap<PathBuf, Pkcs11>> = Mutex::new(BTreeMap::new());

/// An Ed25519 key that a token offers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// The key.
    pub key: TokenKey,
    /// The token's label.
    pub token: String,
    /// The key's label in the token.
    pub label: String,
}

/// The Ed25519 keys in all tokens of a module.
pub fn keys(module: &Path) -> Result<Vec<Found>, Failure> {
    let context = context(module)?;
    let mut found = Vec::new();
    for slot in context
        .get_slots_with_token()
        .map_err(|error| token_error(&error))?
    {
        let about = context
            .get_token_info(slot)
            .map_err(|error| token_error(&error))?;
        let Ok(session) = context.open_ro_session(slot) else {
            continue;
        };
        for (handle, public) in public_keys(&session)? {
            let label = session.get_attributes(handle, &[AttributeType::Label]);
            let label = label
                .unwrap_or_default()
                .into_iter()
                .find_map(|it| match it {
                    Attribute::Label(label) => Some(String::from_utf8_lossy(&label).into_owned()),
                    _ => None,
                });
            found.push(Found {
                key: TokenKey {
                    public,
                    module: module.to_owned(),
                },
                token: about.label().to_owned(),
                label: label.unwrap_or_default(),
            });
        }
    }
    Ok(found)
}

/// A key in a token that is ready to sign.
pub struct Token {
    public: [u8; 32],
    key: ObjectHandle,
    session: Mutex<Session>,
}

impl Token {
    /// Opens the key with the token's PIN.
    pub fn open(key: &TokenKey, pin: &str) -> Result<Token, Failure> {
        let opened = Token::open_in(&context(&key.module)?, key, pin);
        opened.inspect_err(|failure| {
            if failure.cause() == Some(&Cause::NoToken) {
                close_module(&key.module);
            }
        })
    }

    fn open_in(context: &Pkcs11, key: &TokenKey, pin: &str) -> Result<Token, Failure> {
        for slot in context
            .get_slots_with_token()
            .map_err(|error| token_error(&error))?
        {
            let Ok(session) = context.open_ro_session(slot) else {
                continue;
            };
            let mut all = public_keys(&session)?.into_iter();
            let Some((public, _)) = all.find(|(_, public)| *public == key.public) else {
                continue;
            };
            log_in(context, slot, &session, pin)?;
            return Ok(Token {
                public: key.public,
                key: private_key(&session, public)?,
                session: Mutex::new(session),
            });
        }
        let message = format!(
            "the token with the key {} is not plugged in: plug it in, and try again",
            hex::encode(key.public)
        );
        Err(Failure::Failed(message).because(Cause::NoToken))
    }
}

impl Signer for Token {
    fn public_key(&self) -> [u8; 32] {
        self.public
    }

    fn signature(&self, message: &[u8]) -> Result<[u8; 64], NotSigned> {
        let session = self.session.lock().unwrap_or_else(PoisonError::into_inner);
        let pure = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        let signed = session.sign(&pure, self.key, message);
        let signed = signed.map_err(|error| {
            NotSigned(format!(
                "the token did not sign ({error}): check that it is plugged in, and try again"
            ))
        })?;
        let signature = signed.try_into();
        signature.map_err(|_| NotSigned("the token gave no Ed25519 signature".to_owned()))
    }
}

/// Closes a module. Some of them notice only at the next start that a token was plugged in again.
fn close_module(module: &Path) {
    let mut open = MODULES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(context) = open.remove(module) {
        let _ = context.finalize();
    }
}

fn context(module: &Path) -> Result<Pkcs11, Failure> {
    let mut open = MODULES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(context) = open.get(module) {
        return Ok(context.clone());
    }
    let name = module.display();
    let context = Pkcs11::new(module).map_err(|error| {
        Failure::Failed(format!(
            "{name} is no PKCS#11 module ({error}): install the software of the token's manufacturer, and name \
             its module"
        ))
    })?;
    let begun = context.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK));
    begun.map_err(|error| Failure::Failed(format!("{name}: {error}")))?;
    open.insert(module.to_owned(), context.clone());
    Ok(context)
}

/// The Ed25519 public keys in a token, which need no PIN.
fn public_keys(session: &Session) -> Result<Vec<(ObjectHandle, [u8; 32])>, Failure> {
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

/// The private key that belongs to a public one: both have the same id.
fn private_key(session: &Session, public: ObjectHandle) -> Result<ObjectHandle, Failure> {
    let id = session.get_attributes(public, &[AttributeType::Id]);
    let mut wanted = vec![
        Attribute::Class(ObjectClass::PRIVATE_KEY),
        Attribute::KeyType(KeyType::EC_EDWARDS),
    ];
    wanted.extend(id.map_err(|error| token_error(&error))?);
    let found = session
        .find_objects(&wanted)
        .map_err(|error| token_error(&error))?;
    found
        .first()
        .copied()
        .ok_or_else(|| Failure::Failed("the token has only the public part of this key".to_owned()))
}

fn log_in(context: &Pkcs11, slot: Slot, session: &Session, pin: &str) -> Result<(), Failure> {
    let about = context
        .get_token_info(slot)
        .map_err(|error| token_error(&error))?;
    // The PIN is typed on the device.
    let has_keypad = about.protected_authentication_path();
    let pin = AuthPin::from(pin.to_owned());
    match session.login(UserType::User, Some(&pin).filter(|_| !has_keypad)) {
        Ok(()) | Err(Error::Pkcs11(RvError::UserAlreadyLoggedIn, _)) => Ok(()),
        Err(error) => {
            let about = context.get_token_info(slot);
            let is_last = about.is_ok_and(|about| about.user_pin_final_try());
            Err(login_error(&error, is_last))
        }
    }
}

/// Why the token does not accept the PIN. `is_last`: one more wrong PIN locks it.
fn login_error(error: &Error, is_last: bool) -> Failure {
    let (message, cause) = match error {
        Error::Pkcs11(RvError::PinLocked, _) => (
            "the token is locked after too many wrong PINs: unlock it with the software of its manufacturer, and \
             its PUK"
                .to_owned(),
            Cause::PinLocked,
        ),
        Error::Pkcs11(RvError::PinIncorrect | RvError::PinLenRange | RvError::PinInvalid, _) => {
            let warning = if is_last {
                "; another wrong PIN locks the token"
            } else {
                ""
            };
            (format!("the PIN is wrong{warning}"), Cause::WrongPin)
        }
        _ => return token_error(error),
    };
    Failure::Failed(message).because(cause)
}

/// Any other error of a token.
fn token_error(error: &Error) -> Failure {
    let message = format!("the token does not answer ({error}): check that it is plugged in");
    Failure::Failed(message).because(Cause::NoToken)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cryptoki::context::Function;

    use super::*;

    #[test]
    fn a_refused_pin_says_what_to_do() {
        let error = |of| Error::Pkcs11(of, Function::Login);
        for (of, is_last, cause, expected) in [
            (RvError::PinIncorrect, false, Cause::WrongPin, "is wrong"),
            (
                RvError::PinIncorrect,
                true,
                Cause::WrongPin,
                "locks the token",
            ),
            (RvError::PinLocked, false, Cause::PinLocked, "PUK"),
            (RvError::DeviceRemoved, false, Cause::NoToken, "plugged in"),
        ] {
            let failure = login_error(&error(of), is_last);
            assert_eq!(failure.cause(), Some(&cause));
            assert!(failure.to_string().contains(expected), "{failure}");
        }
    }

    #[test]
    fn a_point_is_read_with_and_without_its_header() {
        let mut point = vec![4, 32];
        point.extend([9; 32]);
        assert_eq!(plain_point(&point), Some([9; 32]));
        assert_eq!(plain_point(&[9; 32]), Some([9; 32]));
        assert_eq!(plain_point(&[9; 31]), None);
    }

    #[test]
    fn what_is_no_module_is_named() {
        let failure = keys(Path::new("/nowhere.so")).unwrap_err().to_string();
        assert!(
            failure.starts_with("/nowhere.so is no PKCS#11 module"),
            "{failure}"
        );
    }
}
