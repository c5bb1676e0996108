//! A file of each kind that has a secret, and the search for that secret in what a program has said.
//!
//! The tests of `cairn-node` use this file, too.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use cairn_keys::{Locked, Purpose, Secret};
use cairn_ledger::hash;

/// So many characters of a secret count as a leak. Fewer would occur in ids by chance.
const PART: usize = 12;

pub struct SecretFile {
    pub kind: String,
    pub content: Vec<u8>,
    /// Whether programs can tell that it is a key.
    pub is_key: bool,
    /// All parts of its secrets, in each encoding, as `plain` makes them.
    parts: BTreeSet<Vec<u8>>,
}

/// Without case, blanks and line breaks.
fn plain(text: &str) -> Vec<u8> {
    let bytes = text.bytes().filter(|byte| !byte.is_ascii_whitespace());
    bytes.map(|byte| byte.to_ascii_lowercase()).collect()
}

impl SecretFile {
    fn new(kind: &str, content: impl Into<Vec<u8>>, secrets: &[&str]) -> SecretFile {
        let mut forms = Vec::from_iter(secrets.iter().map(|it| (*it).to_owned()));
        let decoded = secrets.iter().filter_map(|it| hex::decode(it).ok());
        for bytes in decoded.chain(secrets.iter().map(|it| it.as_bytes().to_vec())) {
            forms.extend([hex::encode(&bytes), format!("{bytes:?}")]);
            // Base64 depends on where the secret begins.
            for shifted in (0..3).map(|skipped| &bytes[skipped..]) {
                forms.extend([STANDARD_NO_PAD, URL_SAFE_NO_PAD].map(|it| it.encode(shifted)));
            }
        }
        let parts = forms.iter().map(|form| plain(form));
        let parts = parts.flat_map(|form| Vec::from_iter(form.windows(PART).map(<[u8]>::to_vec)));
        SecretFile {
            kind: kind.to_owned(),
            content: content.into(),
            is_key: kind.contains("key"),
            parts: parts.collect(),
        }
    }

    /// Writes it, with the mode that keys need.
    pub fn write(&self, path: &Path) {
        fs::write(path, &self.content).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    }

    /// Whether a text has any part of the secret.
    pub fn is_in(&self, text: &str) -> bool {
        let text = plain(text);
        text.windows(PART).any(|part| self.parts.contains(part))
    }
}

/// One of each kind, the plain keys first. A webhook's URL begins with `server`, which is the test's own.
pub fn all(server: &str) -> Vec<SecretFile> {
    let bytes = |name: &str| hash::plain(name.as_bytes()).0;
    let digits = |name: &str| hex::encode(bytes(name));
    let key = |purpose| cairn_keys::render(purpose, &Secret::new(bytes("key").into()));
    let mut all = Vec::from(Purpose::ALL.map(|purpose| {
        SecretFile::new(
            &format!("{purpose} key"),
            &**key(purpose),
            &[&digits("key")],
        )
    }));
    let mut add = |kind, content: &[u8], secrets: &[&str]| {
        all.push(SecretFile::new(kind, content, secrets));
    };

    let saved = format!("\u{feff}{}", *key(Purpose::Author));
    let saved = Vec::from_iter(saved.encode_utf16().flat_map(u16::to_le_bytes));
    add("key in UTF-16", &saved, &[&digits("key")]);
    let (folder, secret) = (tempfile::tempdir().unwrap(), Secret::new([7; 32].into()));
    let locked = Locked::new(Purpose::Author, &secret, &[9; 32], "a", [5; 16]).unwrap();
    cairn_keys::create_locked(&folder.path().join("key"), &locked).unwrap();
    let locked = fs::read_to_string(folder.path().join("key")).unwrap();
    let sealed = locked.split_whitespace().last().unwrap();
    add("key with a passphrase", locked.as_bytes(), &[sealed]);
    let tls = rcgen::KeyPair::generate().unwrap();
    // In PKCS#8, the secret of P-256 follows 36 bytes that all such keys share.
    let scalar = hex::encode(&tls.serialize_der()[36..68]);
    add("TLS key", tls.serialize_pem().as_bytes(), &[&scalar]);

    let phrase = "Qulm vexo, tarbiz 4 wopneg";
    add("passphrase", format!("{phrase}\n").as_bytes(), &[phrase]);
    let several = format!("{phrase}\noffice.key = {phrase}\n");
    add("passphrases", several.as_bytes(), &[phrase]);
    let unnamed = format!("{phrase}\noffice=other\n");
    add(
        "passphrases of files without an ending",
        unnamed.as_bytes(),
        &[phrase],
    );
    add("PIN", b"739184620557\n", &["739184620557"]);
    // A parser of JSON reads its beginning as a number.
    let seed = format!("8301957264418a{}", &digits("seed")[14..]);
    add("seed of salts", format!("{seed}\n").as_bytes(), &[&seed]);

    let (salt, secret, id) = (digits("salt"), digits("holder"), digits("id"));
    let holder = ed25519_dalek::SigningKey::from_bytes(&bytes("holder")).verifying_key();
    let holder = hex::encode(holder);
    let receipt = format!(
        r#"{{"format": "cairn-receipt-v1", "chain_id": "{id}", "lottery_id": "{id}", "serial": 0,
            "identity": "A1", "salt": "{salt}", "holder_key": "{holder}", "holder_secret": "{secret}"}}"#
    );
    add("receipt", receipt.as_bytes(), &[&salt, &secret]);
    let link = URL_SAFE_NO_PAD.encode(&receipt);
    let messages = format!("phone,text\n13812345670,https://a.example/#/receipt/{link}\n");
    add("links to receipts", messages.as_bytes(), &[&salt, &secret]);
    let receipts = format!(
        "serial in {id},identity,salt,holder_key,holder_secret\n0,A1,{salt},{holder},{secret}\n"
    );
    add("receipts", receipts.as_bytes(), &[&salt, &secret]);
    let codes = format!("code,salt\n{id},{salt}\n");
    add("health codes", codes.as_bytes(), &[&salt]);
    let link = format!("https://a.example/#/code/{}-{id}-{salt}\n", &id[..8]);
    add("holders' links", link.repeat(2).as_bytes(), &[&salt]);

    let token = STANDARD_NO_PAD.encode(&bytes("token")[..30]);
    add("token", format!("whsec_{token}\n").as_bytes(), &[&token]);
    let url = format!("{server}/send?access_token={token}");
    add("webhook", format!("{url}\n").as_bytes(), &[&token]);
    let settings = format!("webhook = [{{ url = \"{url}\" }}]\nevents = []\n");
    add("monitor's settings", settings.as_bytes(), &[&token]);
    let bucket = format!("AWS_SECRET_ACCESS_KEY={token}\nAWS_ACCESS_KEY_ID=A1\n");
    add("bucket's variables", bucket.as_bytes(), &[&token]);
    all
}

/// The settings that name files, in the source of the structs into which they are read.
pub fn settings_with_paths(source: &str) -> BTreeSet<&str> {
    let structs = source.split("Deserialize)]").skip(1);
    let lines = structs.flat_map(|rest| rest.lines().take_while(|line| *line != "}"));
    let fields = lines.filter(|line| line.contains("PathBuf"));
    let names = fields.filter_map(|line| line.split_once(':'));
    names.map(|(name, _)| name.trim()).collect()
}
