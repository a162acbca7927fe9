//! The name and key of a server do not change.

use std::os::unix::fs::PermissionsExt as _;

use alphorn_model::SystemEntropy;

use crate::data_dir::{DataDir, DataDirError};
use crate::identity::{IdentityError, is_unnamed, parse_signing_key, server_name, signing_key};

fn folder() -> (tempfile::TempDir, DataDir) {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(&home.path().join("data")).unwrap();
    (home, folder)
}

#[test]
fn the_name_is_set_once() {
    let (_home, folder) = folder();
    assert_eq!(server_name(&folder, Some("a.example")).unwrap(), "a.example");
    assert_eq!(server_name(&folder, None).unwrap(), "a.example");
    let refusal = server_name(&folder, Some("b.example")).unwrap_err();
    assert!(matches!(refusal, IdentityError::OtherName { .. }));
    assert!(refusal.to_string().contains("cannot change"), "{refusal}");
}

#[test]
fn nobody_gets_a_name_unasked() {
    let (_home, folder) = folder();
    assert!(matches!(server_name(&folder, None), Err(IdentityError::Unnamed)));
    assert!(is_unnamed(folder.root()).unwrap());
    server_name(&folder, Some("a.example")).unwrap();
    assert!(!is_unnamed(folder.root()).unwrap());
}

#[test]
fn the_key_is_permanent_and_private() {
    let (_home, folder) = folder();
    let first = signing_key(&folder, &SystemEntropy).unwrap();
    let second = signing_key(&folder, &SystemEntropy).unwrap();
    assert_eq!((first.version, first.seed), (second.version, second.seed));
    let mode = std::fs::metadata(folder.path("signing.key")).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
    let mode = std::fs::metadata(folder.root()).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o700);
}

#[test]
fn damaged_keys_are_refused() {
    let good = "ed25519 a_abcd YJDBA9Xnr2sVqXD9Vj7XVUnmFZcZrlw8Md7kMW+3XA1";
    assert!(parse_signing_key(good).is_ok());
    for bad in [
        "",
        "ed25519 a_abcd",
        "rsa a_abcd YJDB",
        "ed25519 a_abcd YJDB",
        "ed25519 a:b YJDB",
        "ed25519 a_b ???",
    ] {
        assert!(parse_signing_key(bad).is_err(), "{bad}");
    }
}

#[test]
fn two_processes_cannot_use_the_same_directory() {
    let (_home, folder) = folder();
    assert!(matches!(DataDir::open(folder.root()), Err(DataDirError::Busy(_))));
    let root = folder.root().to_path_buf();
    drop(folder);
    assert!(DataDir::open(&root).is_ok());
    assert!(matches!(DataDir::open(&root.join("x")), Err(DataDirError::Missing(_))));
}
