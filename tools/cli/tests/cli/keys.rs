//! Key files: readable only by the owner, and secrets are never printed.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use cairn_client::key_file::{self, KeyFile};

use crate::command::{cairn, fails, json, key};

#[test]
fn keys_are_private_and_shown_without_their_secret() {
    let folder = tempfile::tempdir().unwrap();
    for (purpose, fields) in [
        ("network", &["public_key", "peer_id"][..]),
        ("cosign", &["public_key"]),
        ("seed", &["public_key", "proof_of_possession"]),
        ("author", &["public_key"]),
        ("tag", &["commitment"]),
    ] {
        let made = key(folder.path(), purpose, purpose);
        let file = folder.path().join(format!("{purpose}.key"));
        let mode = fs::metadata(&file).unwrap().permissions().mode();
        assert_eq!(mode & 0o7777, 0o600);
        let shown = json(&["key", "show", file.to_str().unwrap()]);
        assert_eq!(made, shown);
        for field in fields {
            assert!(shown[field].is_string(), "{purpose} has a {field}");
        }
        let line = fs::read_to_string(&file).unwrap();
        let secret = line.split_whitespace().nth(1).unwrap();
        assert!(!shown.to_string().contains(secret));
        let args = [
            "key",
            "new",
            "--purpose",
            purpose,
            "--out",
            file.to_str().unwrap(),
        ];
        assert!(fails(&args, 1).contains("never overwritten"));
        assert_eq!(fs::read_to_string(&file).unwrap(), line);
    }
}

#[test]
fn a_key_that_others_can_read_is_rejected_with_the_fix() {
    let folder = tempfile::tempdir().unwrap();
    key(folder.path(), "author", "author");
    let file = folder.path().join("author.key");
    fs::set_permissions(&file, Permissions::from_mode(0o644)).unwrap();
    let file = file.to_str().unwrap();
    let stderr = fails(&["key", "show", file], 1);
    assert!(stderr.contains("mode 0644"), "{stderr}");
    assert!(stderr.contains(&format!("chmod 0600 {file}")), "{stderr}");
    let id = "5c".repeat(32);
    let args = [
        "evidence",
        "record",
        "--key",
        file,
        "--file",
        file,
        "--chain-id",
        &id,
    ];
    assert!(fails(&args, 1).contains("chmod 0600"));
}

/// The second release of 0.1.0 took the byte order mark of a passphrase file as part of the passphrase.
#[test]
fn a_key_that_was_locked_with_a_byte_order_mark_opens_with_the_same_file() {
    let public = "ac02b9ffdd60e9475795481cb35f4e2fa1bc83179e993882f422230afc6a2db1";
    let stored = format!(
        "cairn-author-key-v2 {public} 9f034aa53c5d1ef00e4ffe955a1a5f94 \
         1935c9613e46943c7e3ea2b7868f9ff2e33813de1c3c47427aeb7b04b8b9673d779c9a0d69783a79ee62db514cb20625\n"
    );
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, content: &str| {
        let file = folder.path().join(name);
        fs::write(&file, content).unwrap();
        fs::set_permissions(&file, Permissions::from_mode(0o600)).unwrap();
        file.to_str().unwrap().to_owned()
    };
    let key = write("author.key", &stored);
    let right = write("right", "\u{feff}湖滨 2026\r\n");
    let wrong = write("wrong", "\u{feff}湖滨 2027\r\n");
    let shown = json(&["key", "show", &key, "--passphrase-file", &right]);
    assert_eq!(shown["public_key"], public);
    fails(&["key", "show", &key, "--passphrase-file", &wrong], 1);
}

#[test]
fn a_passphrase_file_protects_every_new_key_except_those_of_a_node() {
    let folder = tempfile::tempdir().unwrap();
    let command = |line: &str| {
        let mut command = cairn(&Vec::from_iter(line.split(' ')));
        command.current_dir(folder.path());
        command
    };
    let is_locked = |name: &str| {
        let file = key_file::open(&folder.path().join(name)).unwrap();
        matches!(file, KeyFile::Locked(_))
    };
    fs::write(folder.path().join("secret"), "correct horse\n").unwrap();
    fs::write(folder.path().join("empty"), "").unwrap();

    for line in [
        "key new --purpose tag --out tag.key",
        "key new --purpose cosign --out cosign.key",
        "author init --name Clerk --role notary --out author",
        "member init --institution Court --role notary --address court.example:7601 --author registrar --out member",
        "member rekey member/member.card --replace office --replace cosign --out new",
    ] {
        let mut command = command(line);
        command.env("CAIRN_PASSPHRASE_FILE", "secret");
        command.assert().success();
    }
    for name in [
        "tag.key",
        "author/author.key",
        "member/office.key",
        "member/seed.key",
        "member/registrar.key",
        "member/registrar-tag.key",
        "new/office.key",
    ] {
        assert!(is_locked(name), "{name}");
    }
    for name in [
        "cosign.key",
        "member/node/keys/network.key",
        "new/node/keys/cosign.key",
    ] {
        assert!(!is_locked(name), "{name}");
    }

    for (line, code) in [
        ("key show new/office.key --passphrase-file secret", 0),
        (
            "key new --purpose seed --out typed.key --passphrase-file secret",
            0,
        ),
        ("key new --purpose seed --out open.key", 0),
        (
            "key new --purpose cosign --out refused --passphrase-file secret",
            2,
        ),
        (
            "author init --name Clerk --role notary --out refused --passphrase-file empty",
            1,
        ),
    ] {
        command(line).assert().code(code);
    }
    assert!(is_locked("typed.key") && !is_locked("open.key"));
    assert!(!folder.path().join("refused").exists());
}
