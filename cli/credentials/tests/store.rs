//! Tests logins in a file written by Docker, and in credential helpers.
#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::tests_outside_test_module, clippy::unwrap_used, reason = "all of this file is a test")]

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};

use skep_credentials::{CredentialStore, Error};
use skep_rest::AuthConfig;
use tempfile::TempDir;

fn auth(username: &str, password: &str) -> AuthConfig {
    AuthConfig { username: username.into(), password: password.into(), ..AuthConfig::default() }
}

fn with(text: &str) -> (TempDir, CredentialStore) {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("config.json"), text).unwrap();
    let store = CredentialStore::open(Some(dir.path())).unwrap();
    (dir, store)
}

fn found(store: &CredentialStore, domain: &str) -> Option<(String, String)> {
    store.get(domain).unwrap().map(|auth| (auth.username, auth.password))
}

#[test]
fn what_docker_wrote_is_read() {
    // "YW5uOmE6Yg==" is "ann:a:b".
    let (_dir, store) = with(
        r#"{"auths": {"https://index.docker.io/v1/": {"auth": "YW5uOmE6Yg=="}, "https://reg:5000/v2/": {"auth": "YW5uOmE6Yg=="},
        "token": {"auth": "YW5uOg==", "identitytoken": "x"}, "empty": {}}}"#,
    );
    let ann = Some(("ann".to_owned(), "a:b".to_owned()));
    assert_eq!(found(&store, "docker.io"), ann);
    assert_eq!(found(&store, "reg:5000"), ann);
    assert_eq!(found(&store, "reg"), None);
    assert_eq!(found(&store, "empty"), None);
    assert_eq!(store.get("token").unwrap().unwrap().identity_token, "x");
    let all: Vec<String> = store.all(|error| panic!("{error}")).unwrap().into_keys().collect();
    assert_eq!(all, ["docker.io", "reg:5000", "token"]);
}

#[test]
fn all_else_in_the_file_stays_as_it_is() {
    let before = "{\n\t\"zeta\": 1.5,\n\t\"auths\": {\n\t\t\"old\": {\n\t\t\t\"auth\": \"YW5uOmE6Yg==\",\n\t\t\t\"email\": \"a@b\"\n\t\t}\n\t},\n\t\"alpha\": [\n\t\tnull,\n\t\ttrue,\n\t\t{\n\t\t\t\"z\": -1,\n\t\t\t\"a\": 18446744073709551615\n\t\t}\n\t]\n}";
    let (dir, store) = with(before);
    store.store("new", &auth("bob", "secret")).unwrap();
    assert_eq!(found(&store, "new"), Some(("bob".into(), "secret".into())));
    store.store("old", &auth("ann", "a:b")).unwrap();
    assert!(store.erase("new").unwrap());
    assert!(!store.erase("new").unwrap());
    assert_eq!(fs::read_to_string(dir.path().join("config.json")).unwrap(), before);
}

#[test]
fn the_file_is_for_its_owner_alone_and_links_stay() {
    let (dir, store) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let link = dir.path().join("config.json");
    symlink(store.path().join("real.json"), &link).unwrap();
    let credentials = CredentialStore::open(Some(dir.path())).unwrap();
    credentials.store("reg", &auth("ann", "secret")).unwrap();
    assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
    assert_eq!(fs::metadata(&link).unwrap().mode() & 0o777, 0o600);
    assert_eq!(fs::read_dir(store.path()).unwrap().count(), 1, "nothing else is left");
}

#[test]
fn a_broken_file_is_refused_and_kept() {
    for text in ["{\"auths\": ", "[]", r#"{"auths": {"reg": {"auth": "%%"}}}"#] {
        let (dir, store) = with(text);
        assert!(matches!(store.get("reg"), Err(Error::Malformed { .. })), "{text}");
        assert_eq!(fs::read_to_string(dir.path().join("config.json")).unwrap(), text);
    }
}

#[test]
fn a_helper_that_is_missing_is_named() {
    let (_dir, store) = with(r#"{"credsStore": "skep-test-missing"}"#);
    let error = store.get("reg").unwrap_err().to_string();
    assert!(
        error.contains("docker-credential-skep-test-missing") && error.contains("config.json"),
        "{error}"
    );
    assert!(!store.is_plain("reg").unwrap());
}

#[test]
fn a_failing_helper_costs_only_its_own_logins() {
    for helpers in [
        r#""credHelpers": {"other": "skep-test-missing"}"#,
        r#""credsStore": "skep-test-missing", "credHelpers": {"reg": ""}"#,
    ] {
        let (_dir, store) =
            with(&format!(r#"{{"auths": {{"reg": {{"auth": "YW5uOmE6Yg=="}}}}, {helpers}}}"#));
        let mut skipped = Vec::new();
        assert_eq!(store.all(|error| skipped.push(error)).unwrap()["reg"].username, "ann");
        assert!(matches!(skipped[..], [Error::NoProgram { .. }]), "{skipped:?}");
    }
}

/// Set in the child process that tests credential helpers: the directory of `config.json`.
const DIRECTORY: &str = "SKEP_TEST_CREDENTIALS";

/// A credential helper that stores one login in a file beside itself.
const PROGRAM: &str = r#"#!/bin/sh
login="$(dirname "$0")/login"
case "$1" in
    store) cat > "$login" ;;
    erase) rm -f "$login" ;;
    get) [ -f "$login" ] && exec cat "$login"; echo "credentials not found in native keychain"; exit 1 ;;
    list) [ -f "$login" ] && echo '{"reg": "ann"}' || echo '{}' ;;
esac
"#;

#[test]
fn a_helper_keeps_logins_out_of_the_file() {
    if let Some(dir) = std::env::var_os(DIRECTORY) {
        return use_helper(&CredentialStore::open(Some(dir.as_ref())).unwrap());
    }
    let (dir, _) = with(r#"{"credHelpers": {"reg": "skep-test"}}"#);
    let program = dir.path().join("docker-credential-skep-test");
    fs::write(&program, PROGRAM).unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    // The helper is found through PATH, which can only be set for a new process.
    let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());
    let mut child = std::process::Command::new(std::env::current_exe().unwrap());
    child
        .args(["--exact", "a_helper_keeps_logins_out_of_the_file"])
        .env("PATH", path)
        .env(DIRECTORY, dir.path());
    let output = child.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

fn use_helper(store: &CredentialStore) {
    assert_eq!(store.get("reg").unwrap(), None);
    store.store("reg", &auth("ann", "secret")).unwrap();
    assert_eq!(found(store, "reg"), Some(("ann".into(), "secret".into())));
    let text = fs::read_to_string(store.path()).unwrap();
    assert!(!text.contains("auth\""), "{text}");
    let token = AuthConfig { identity_token: "token".into(), ..AuthConfig::default() };
    store.store("reg", &token).unwrap();
    assert_eq!(store.all(|error| panic!("{error}")).unwrap()["reg"].identity_token, "token");
    store.erase("reg").unwrap();
    assert!(store.all(|error| panic!("{error}")).unwrap().is_empty());
}
