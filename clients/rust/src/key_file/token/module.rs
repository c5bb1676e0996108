//! The PKCS#11 modules of this process, and their logins.
//!
//! A module is initialised once in a process. All sessions with a token share one login, during which
//! `C_Login` does not look at the PIN, and `C_Finalize` ends the sessions with all tokens. So only this file
//! logs in or ends a module, and a module serves one caller at a time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::error::{Error, RvError};
use cryptoki::session::{Session, UserType};
use cryptoki::slot::{Slot, TokenInfo};
use cryptoki::types::AuthPin;

use super::errors::{self, PinRules, token_error};
use super::objects;
use crate::cause::Cause;
use crate::failure::Failure;

static MODULES: Mutex<BTreeMap<PathBuf, SharedModule>> = Mutex::new(BTreeMap::new());

/// Somebody who needs a login: one opened key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct User(u64);

impl User {
    /// A new one.
    pub(crate) fn next() -> User {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        User(COUNT.fetch_add(1, Ordering::Relaxed))
    }
}

/// A module, for all threads.
#[derive(Clone)]
pub(super) struct SharedModule(Arc<Mutex<Module>>);

impl SharedModule {
    /// The module in this file. It is loaded when it is needed.
    pub(crate) fn of(path: &Path) -> SharedModule {
        // The system loads a library once, under whichever name.
        let file = std::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let new = || {
            SharedModule(Arc::new(Mutex::new(Module {
                path: path.to_owned(),
                logins: Vec::new(),
                context: None,
            })))
        };
        lock(&MODULES).entry(file).or_insert_with(new).clone()
    }

    /// Uses the module, when nobody else does.
    pub(crate) fn with<T>(
        &self,
        act: impl FnOnce(&mut Module) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let mut module = lock(&self.0);
        let result = act(&mut module);
        if result.as_ref().err().and_then(Failure::cause) == Some(&Cause::NoToken) {
            module.end_if_unused();
        }
        result
    }

    /// Notes that a user needs no login any more.
    pub(crate) fn leave(&self, user: User) {
        lock(&self.0).leave(user);
    }
}

/// A module.
pub(super) struct Module {
    path: PathBuf,
    /// At most one for each token.
    logins: Vec<Login>,
    /// None while it is not initialised.
    context: Option<Pkcs11>,
}

/// A token that is logged in, until its session is dropped.
struct Login {
    token: Connection,
    /// Those whose PINs the token has accepted.
    users: Vec<User>,
}

impl Module {
    /// The tokens that are plugged in. The error of one does not hide the others.
    pub(crate) fn tokens(&mut self) -> Result<Vec<Result<Connection, Failure>>, Failure> {
        let context = self.context()?;
        let slots = context.get_slots_with_token();
        let slots = slots.map_err(|error| token_error(&error))?.into_iter();
        let tokens = slots.filter_map(|slot| match Connection::open(&context, slot) {
            // Another kind of card, or one that was never set up.
            Err(Error::Pkcs11(RvError::TokenNotRecognized, _)) => None,
            opened => Some(opened.map_err(|error| token_error(&error))),
        });
        Ok(tokens.collect())
    }

    /// The token with this key.
    pub(crate) fn find(&mut self, public: &[u8; 32]) -> Result<Connection, Failure> {
        let was_running = self.context.is_some();
        let found = self.search(public);
        match found.is_err() && was_running && self.end_if_unused() {
            true => self.search(public),
            false => found,
        }
    }

    fn search(&mut self, public: &[u8; 32]) -> Result<Connection, Failure> {
        let mut failed = None;
        for token in self.tokens()? {
            let found = token.and_then(|token| {
                let key = objects::public_key(&token.session, public)?;
                Ok(key.map(|_| token))
            });
            match found {
                Ok(Some(token)) => return Ok(token),
                Ok(None) => {}
                Err(failure) => failed = Some(failure),
            }
        }
        // The token that does not answer may be the one.
        Err(failed.unwrap_or_else(|| errors::absent(public)))
    }

    /// Has the token with this key check the PIN. That ends the token's login: if the PIN is right, its
    /// users share the new one, and otherwise they have none.
    pub(crate) fn log_in(
        &mut self,
        user: User,
        public: &[u8; 32],
        pin: &str,
    ) -> Result<&Connection, Failure> {
        self.leave(user);
        let token = self.find(public)?;
        // Tokens count an empty PIN as a wrong one.
        if pin.is_empty() && token.needs_pin() {
            return Err(errors::no_pin());
        }
        let mut logins = self.logins.iter();
        let before = logins.position(|login| login.token.slot == token.slot);
        let mut users = before.map_or_else(Vec::new, |at| self.logins.remove(at).users);
        // Fails if nobody is logged in. If somebody stays logged in, the next call fails.
        let _ = token.session.logout();
        if token.needs_pin() || token.has_keypad() || !pin.is_empty() {
            token.present(UserType::User, pin)?;
        }
        users.push(user);
        self.logins.push(Login { token, users });
        Ok(&self.logins[self.logins.len() - 1].token)
    }

    /// The token to which this user is logged in.
    pub(crate) fn login_of(&self, user: User) -> Option<&Connection> {
        let login = self.logins.iter().find(|login| login.users.contains(&user));
        login.map(|login| &login.token)
    }

    fn leave(&mut self, user: User) {
        self.logins.retain_mut(|login| {
            login.users.retain(|other| *other != user);
            !login.users.is_empty()
        });
    }

    /// Ends the module, unless one of its tokens is logged in: some modules notice only at their next start
    /// that a token was plugged in. Returns whether it has ended.
    pub(crate) fn end_if_unused(&mut self) -> bool {
        let is_alive = |login: &Login| login.token.session.get_session_info().is_ok();
        self.logins.retain(is_alive);
        if !self.logins.is_empty() {
            return false;
        }
        if let Some(context) = self.context.take() {
            let _ = context.finalize();
        }
        true
    }

    fn context(&mut self) -> Result<Pkcs11, Failure> {
        if let Some(context) = &self.context {
            return Ok(context.clone());
        }
        let loaded = Pkcs11::new(&self.path);
        let context = loaded.map_err(|error| errors::load_error(&self.path, &error))?;
        let begun = context.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK));
        begun.map_err(|error| token_error(&error).during(&self.path.display().to_string()))?;
        self.context = Some(context.clone());
        Ok(context)
    }
}

/// A session with a token.
pub(super) struct Connection {
    /// The session.
    pub session: Session,
    /// What the token said about itself when the session began.
    pub about: TokenInfo,
    slot: Slot,
    context: Pkcs11,
}

impl Connection {
    fn open(context: &Pkcs11, slot: Slot) -> Result<Connection, Error> {
        Ok(Connection {
            session: context.open_ro_session(slot)?,
            about: context.get_token_info(slot)?,
            slot,
            context: context.clone(),
        })
    }

    /// Another session with the same token, and so with the same login.
    pub(crate) fn beside(&self) -> Result<Connection, Failure> {
        Connection::open(&self.context, self.slot).map_err(|error| token_error(&error))
    }

    /// Whether the program has to give the token a PIN.
    pub(crate) fn needs_pin(&self) -> bool {
        (self.about.login_required() || self.about.user_pin_initialized()) && !self.has_keypad()
    }

    fn has_keypad(&self) -> bool {
        self.about.protected_authentication_path()
    }

    /// Gives the token the PIN, or lets it ask on its keypad.
    pub(crate) fn present(&self, of: UserType, pin: &str) -> Result<(), Failure> {
        let typed = AuthPin::from(pin.to_owned());
        let typed = Some(&typed).filter(|_| !self.has_keypad());
        self.session.login(of, typed).map_err(|error| {
            let now = self.context.get_token_info(self.slot);
            let rules = PinRules {
                length: self.about.min_pin_length()..=self.about.max_pin_length(),
                is_last_try: now.is_ok_and(|about| about.user_pin_final_try()),
            };
            errors::login_error(&error, typed.map(|_| pin.len()), &rules)
        })
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
