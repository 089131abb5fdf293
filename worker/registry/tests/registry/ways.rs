//! Tests how the client reaches a registry: through mirrors and proxies, with and without valid certificates.

use std::path::PathBuf;
use std::time::Duration;

use skep_registry::testing::{Login, Server, checking_registries, registries};
use skep_registry::{Credentials, Error, Registries, Settings};
use tokio::io::AsyncReadExt;

fn with_mirrors(mirrors: &[&Server], hub: &Server) -> Registries {
    let mirrors = mirrors.iter().map(|mirror| mirror.url()).collect();
    let settings = Settings { mirrors, ..Settings::default() };
    registries(settings, &hub.url(), Duration::from_secs(5)).unwrap()
}

fn ann() -> Credentials {
    let mut credentials = Credentials::default();
    credentials.username = "ann".into();
    credentials.password = "secret".into();
    credentials
}

#[tokio::test]
async fn mirrors_are_asked_in_order_and_docker_hub_last() {
    let (first, second, hub) = (Server::start(), Server::start(), Server::start());
    let digest = second.push_image("library/app", "v1", &[]);
    let only_hub = hub.push_image("library/other", "v1", &[b"x".to_vec()]);
    let client = with_mirrors(&[&first, &second], &hub);
    assert_eq!(
        client.repository("docker.io", "library/app", None).resolve("v1").await.unwrap().digest,
        digest
    );
    assert!(!first.requests().is_empty() && hub.requests().is_empty());
    let other = client.repository("docker.io", "library/other", None);
    assert_eq!(other.manifest("v1").await.unwrap().descriptor.digest, only_hub);
}

#[tokio::test]
async fn credentials_for_docker_hub_do_not_go_to_mirrors() {
    let (mirror, hub) = (Server::start(), Server::start());
    mirror.require(Login::Basic("ann".into(), "secret".into()));
    hub.require(Login::Basic("ann".into(), "secret".into()));
    hub.push_image("library/app", "v1", &[]);
    let client = with_mirrors(&[&mirror], &hub);
    client.repository("docker.io", "library/app", Some(ann())).resolve("v1").await.unwrap();
    assert!(!mirror.requests().is_empty());
    assert!(mirror.requests().iter().all(|request| request.authorization.is_none()));
}

#[tokio::test]
async fn a_blob_goes_on_at_the_next_place_when_a_mirror_is_lost() {
    let (mirror, hub) = (Server::start(), Server::start());
    let bytes: Vec<u8> = (0..50_000).map(|position| (position >> 4) as u8).collect();
    let blob = mirror.put_blob("library/app", "application/octet-stream", bytes.clone());
    hub.put_blob("library/app", "application/octet-stream", bytes.clone());
    mirror.faults(|faults| faults.cut_after = Some(20_000));
    let client = with_mirrors(&[&mirror], &hub);
    let mut reader = client.repository("docker.io", "library/app", None).blob(&blob);
    let mut first = vec![0; 20_000];
    reader.read_exact(&mut first).await.unwrap();
    drop(mirror);
    let mut rest = Vec::new();
    reader.read_to_end(&mut rest).await.unwrap();
    assert!([first, rest].concat() == bytes);
    let ranges: Vec<_> = hub.requests().into_iter().filter_map(|request| request.range).collect();
    assert_eq!(ranges, ["bytes=20000-"]);
}

#[tokio::test]
async fn a_mirror_that_restarts_is_waited_for_when_nobody_else_can_be_reached() {
    let (mirror, hub) = (Server::start(), Server::start());
    let bytes = vec![7; 50_000];
    let blob = mirror.put_blob("library/app", "application/octet-stream", bytes.clone());
    mirror.faults(|faults| faults.cut_after = Some(20_000));
    let client = with_mirrors(&[&mirror], &hub);
    hub.go_away(Duration::from_secs(60));
    let mut reader = client.repository("docker.io", "library/app", None).blob(&blob);
    let mut first = vec![0; 20_000];
    reader.read_exact(&mut first).await.unwrap();
    mirror.go_away(Duration::from_millis(1500));
    let mut rest = Vec::new();
    reader.read_to_end(&mut rest).await.unwrap();
    assert_eq!([first, rest].concat(), bytes);
}

#[tokio::test]
async fn a_mirror_with_wrong_content_is_left_out_afterwards() {
    let (mirror, hub) = (Server::start(), Server::start());
    let blob = mirror.put_blob("library/app", "application/octet-stream", "content");
    hub.put_blob("library/app", "application/octet-stream", "content");
    mirror.faults(|faults| faults.wrong_bytes = true);
    let repository = with_mirrors(&[&mirror], &hub).repository("docker.io", "library/app", None);
    let mut text = String::new();
    repository.blob(&blob).read_to_string(&mut text).await.unwrap_err();
    text.clear();
    repository.blob(&blob).read_to_string(&mut text).await.unwrap();
    assert_eq!(text, "content");
}

#[tokio::test]
async fn a_registrys_own_authority_is_trusted_once_it_is_in_certs_d() {
    let server = Server::start_tls();
    let digest = server.push_image("app", "v1", &[]);
    let dir = tempfile::tempdir().unwrap();
    let certificates = vec![PathBuf::from("/nonexistent"), dir.path().to_owned()];
    let client = checking_registries(Settings { certificates, ..Settings::default() }).unwrap();
    let repository = client.repository(server.address(), "app", None);
    let error = repository.resolve("v1").await.unwrap_err();
    assert!(matches!(error, Error::Certificate { .. }), "{error}");
    assert!(error.to_string().contains("certs.d/127.0.0.1:"), "{error}");
    let own = dir.path().join(server.address());
    std::fs::create_dir(&own).unwrap();
    std::fs::write(own.join("ca.crt"), server.authority().unwrap()).unwrap();
    assert_eq!(repository.resolve("v1").await.unwrap().digest, digest);
}

#[tokio::test]
async fn a_tag_is_not_looked_up_without_encryption() {
    let (server, plain) = (Server::start_tls(), Server::start());
    let digest = plain.push_image("app", "v1", &[]);
    server.faults(|faults| faults.manifests_at = Some(plain.url()));
    let dir = tempfile::tempdir().unwrap();
    let own = dir.path().join(server.address());
    std::fs::create_dir(&own).unwrap();
    std::fs::write(own.join("ca.crt"), server.authority().unwrap()).unwrap();
    let certificates = vec![dir.path().to_owned()];
    let client = checking_registries(Settings { certificates, ..Settings::default() }).unwrap();
    let repository = client.repository(server.address(), "app", None);
    for error in [repository.resolve("v1").await.unwrap_err(), repository.manifest("v1").await.unwrap_err()] {
        assert!(error.to_string().contains("without encryption"), "{error}");
    }
    // With a digest the client can check the content itself.
    repository.manifest(&digest).await.unwrap();
}

/// Set in the process that the proxy test starts.
const BEHIND_PROXY: &str = "SKEP_TEST_BEHIND_PROXY";

#[tokio::test]
async fn the_environment_names_proxies_and_exceptions() {
    if std::env::var_os(BEHIND_PROXY).is_some() {
        // No server listens at this address, so only the proxy can answer.
        let settings = Settings { mirrors: vec!["http://127.0.0.1:1".into()], ..Settings::default() };
        let client = checking_registries(settings).unwrap();
        client.repository("docker.io", "library/app", None).resolve("v1").await.unwrap();
        return;
    }
    let proxy = Server::start();
    proxy.push_image("library/app", "v1", &[]);
    for (exceptions, is_used) in [("", true), ("127.0.0.1", false)] {
        let before = proxy.requests().len();
        let mut child = std::process::Command::new(std::env::current_exe().unwrap());
        child.args(["--exact", "ways::the_environment_names_proxies_and_exceptions"]).env(BEHIND_PROXY, "1");
        child.env("HTTP_PROXY", proxy.url()).env("NO_PROXY", exceptions).env_remove("no_proxy");
        assert_eq!(child.output().unwrap().status.success(), is_used, "{exceptions}");
        assert_eq!(proxy.requests().len() > before, is_used);
    }
}

#[tokio::test]
async fn an_insecure_registry_needs_no_certificate_or_encryption() {
    for server in [Server::start_tls(), Server::start()] {
        let digest = server.push_image("app", "v1", &[]);
        let settings = Settings { insecure: vec![server.address().to_owned()], ..Settings::default() };
        let client = checking_registries(settings).unwrap();
        assert_eq!(
            client.repository(server.address(), "app", None).resolve("v1").await.unwrap().digest,
            digest
        );
    }
}

#[tokio::test]
async fn plain_http_is_not_spoken_to_others() {
    let server = Server::start();
    let client = checking_registries(Settings::default()).unwrap();
    let error = client.repository(server.address(), "app", None).resolve("v1").await.unwrap_err();
    assert!(error.to_string().contains("add it to insecure-registries"), "{error}");
    assert!(server.requests().is_empty());
}

#[test]
fn malformed_settings_are_refused_by_name() {
    let refused = |settings| Registries::new(settings).unwrap_err().to_string();
    let mirrors = Settings { mirrors: vec!["mirror".into()], ..Settings::default() };
    assert!(refused(mirrors).starts_with("invalid registry-mirrors \"mirror\""));
    let insecure = Settings { insecure: vec!["http://a".into()], ..Settings::default() };
    assert!(matches!(Registries::new(insecure), Err(Error::Setting { setting: "insecure-registries", .. })));
}
