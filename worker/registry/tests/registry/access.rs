//! Tests logins and tokens, and that credentials are not sent to other servers.

use skep_registry::testing::{Login, Server};
use skep_registry::{Credentials, Error, Registries, Settings};
use tokio::io::AsyncReadExt;

const LAYER: &str = "application/vnd.oci.image.layer.v1.tar";

fn client() -> Registries {
    Registries::new(Settings::default()).unwrap()
}

fn ann(password: &str) -> Credentials {
    let mut credentials = Credentials::default();
    credentials.username = "ann".into();
    credentials.password = password.into();
    credentials
}

fn with_tokens() -> Server {
    let server = Server::start();
    server.require(Login::Tokens("ann".into(), "secret".into()));
    server
}

#[tokio::test]
async fn everybody_gets_a_token_for_reading() {
    let server = with_tokens();
    let digest = server.push_image("app", "v1", &[]);
    let repository = client().repository(server.address(), "app", None);
    assert_eq!(repository.resolve("v1").await.unwrap().digest, digest);
    repository.manifest("v1").await.unwrap();
    let tokens = server.requests().iter().filter(|request| request.path.starts_with("/token")).count();
    assert_eq!(tokens, 1, "a token is used again: {:?}", server.requests());
}

#[tokio::test]
async fn a_token_that_ends_is_renewed_during_a_transfer() {
    let server = with_tokens();
    let bytes = vec![7; 100_000];
    let descriptor = server.put_blob("app", LAYER, bytes.clone());
    server.faults(|faults| (faults.cut_after, faults.requests_per_token) = (Some(10_000), Some(3)));
    let mut read = Vec::new();
    let mut blob = client().repository(server.address(), "app", None).blob(&descriptor);
    blob.read_to_end(&mut read).await.unwrap();
    assert!(read == bytes);
    let tokens = server.requests().iter().filter(|request| request.path.starts_with("/token")).count();
    assert!(tokens > 2, "{tokens}");
}

#[tokio::test]
async fn credentials_do_not_follow_a_blob_to_its_storage() {
    for login in [Login::Basic("ann".into(), "secret".into()), Login::Tokens("ann".into(), "secret".into())] {
        let server = Server::start();
        server.require(login);
        server.faults(|faults| faults.redirect_blobs = true);
        let descriptor = server.put_blob("app", LAYER, "content");
        let mut read = String::new();
        let repository = client().repository(server.address(), "app", Some(ann("secret")));
        repository.blob(&descriptor).read_to_string(&mut read).await.unwrap();
        assert_eq!(read, "content");
        let requests = server.requests();
        let (storage, registry): (Vec<_>, Vec<_>) = requests.iter().partition(|request| request.to_storage);
        assert!(storage.iter().all(|request| request.authorization.is_none()) && !storage.is_empty());
        assert!(registry.iter().any(|request| request.authorization.is_some()));
    }
}

#[tokio::test]
async fn a_refused_login_is_followed_by_an_anonymous_try() {
    let server = with_tokens();
    let digest = server.push_image("app", "v1", &[]);
    let repository = client().repository(server.address(), "app", Some(ann("expired")));
    assert_eq!(repository.resolve("v1").await.unwrap().digest, digest);
    repository.manifest("v1").await.unwrap();
    let headers = server.requests().into_iter().filter_map(|request| request.authorization);
    assert_eq!(headers.filter(|header| header.starts_with("Basic")).count(), 1, "the password is tried once");
    let error = repository.push_manifest("v2", "application/json", "{}".into()).await.unwrap_err();
    assert!(matches!(error, Error::Unauthorized { .. }), "{error}");
}

#[tokio::test]
async fn a_server_behind_a_redirect_cannot_ask_for_the_password() {
    let (server, other) = (Server::start(), with_tokens());
    server.push_image("app", "v1", &[]);
    server.faults(|faults| faults.manifests_at = Some(other.url()));
    client().repository(server.address(), "app", Some(ann("secret"))).manifest("v1").await.unwrap_err();
    let requests = other.requests();
    assert!(!requests.is_empty() && requests.iter().all(|it| it.authorization.is_none()), "{requests:?}");
}

#[tokio::test]
async fn redirects_end_after_ten() {
    let server = Server::start();
    server.faults(|faults| (faults.redirect_blobs, faults.endless_redirects) = (true, true));
    let descriptor = server.put_blob("app", LAYER, "content");
    let mut blob = client().repository(server.address(), "app", None).blob(&descriptor);
    let error = blob.read_to_end(&mut Vec::new()).await.unwrap_err().to_string();
    assert!(error.contains("too many redirects"), "{error}");
    assert_eq!(server.requests().iter().filter(|request| request.to_storage).count(), 10);
}

#[tokio::test]
async fn a_login_is_checked() {
    for login in [Login::Basic("ann".into(), "secret".into()), Login::Tokens("ann".into(), "secret".into())] {
        let server = Server::start();
        server.require(login.clone());
        let identity = client().log_in(server.address(), &ann("secret")).await.unwrap();
        assert_eq!(identity.is_some(), matches!(login, Login::Tokens(..)));
        let error = client().log_in(server.address(), &ann("guess")).await.unwrap_err();
        assert!(matches!(error, Error::Unauthorized { .. }), "{error}");
        assert!(!error.to_string().contains("guess"), "{error}");
    }
}

#[tokio::test]
async fn an_identity_token_takes_the_passwords_place() {
    let server = with_tokens();
    let mut credentials = Credentials::default();
    credentials.identity_token = client().log_in(server.address(), &ann("secret")).await.unwrap().unwrap();
    let repository = client().repository(server.address(), "app", Some(credentials));
    let manifest = r#"{"schemaVersion":2}"#;
    repository
        .push_manifest("v1", "application/vnd.oci.image.manifest.v1+json", manifest.into())
        .await
        .unwrap();
    let token = server.requests().into_iter().rfind(|request| request.path.starts_with("/token")).unwrap();
    assert_eq!((token.method.as_str(), token.authorization), ("POST", None));
}

#[tokio::test]
async fn who_may_only_read_is_denied_a_push() {
    let server = with_tokens();
    let repository = client().repository(server.address(), "app", None);
    let error = repository.push_manifest("v1", "application/json", "{}".into()).await.unwrap_err();
    assert!(matches!(error, Error::Denied { .. }), "{error}");
}

#[test]
fn secrets_are_not_shown() {
    assert!(!format!("{:?}", ann("secret")).contains("secret"));
}
