//! Tests writing to a registry.

use parking_lot::Mutex;
use skep_registry::testing::{Login, Refusal, Server};
use skep_registry::{Credentials, Descriptor, Error, Registries, Repository, Settings};
use tempfile::NamedTempFile;

const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";

fn repository(server: &Server) -> Repository {
    let mut credentials = Credentials::default();
    credentials.username = "ann".into();
    credentials.password = "secret".into();
    Registries::new(Settings::default()).unwrap().repository(server.address(), "a/app", Some(credentials))
}

/// A file with its descriptor and content.
fn file(server: &Server, size: usize) -> (NamedTempFile, Descriptor, Vec<u8>) {
    let bytes: Vec<u8> = (0..size).map(|position| (position >> 3) as u8).collect();
    let file = NamedTempFile::new().unwrap();
    std::fs::write(file.path(), &bytes).unwrap();
    // `put_blob` computes the digest. It stores the blob in another repository, so that the push still has to
    // send it.
    let descriptor = server.put_blob("elsewhere", "application/octet-stream", bytes.clone());
    (file, descriptor, bytes)
}

#[tokio::test]
async fn a_blob_arrives_whole_and_tells_how_far_it_is() {
    for only_parts in [false, true] {
        let server = Server::start();
        server.require(Login::Tokens("ann".into(), "secret".into()));
        server.faults(|faults| faults.only_parts = only_parts);
        let (file, descriptor, bytes) = file(&server, 1 << 20);
        let repository = repository(&server);
        assert!(!repository.has_blob(&descriptor.digest).await.unwrap());
        let reported = Mutex::new(Vec::new());
        repository.push_blob(&descriptor, file.path(), &|sent| reported.lock().push(sent)).await.unwrap();
        assert!(server.blob("a/app", &descriptor.digest).unwrap() == bytes, "{only_parts}");
        assert_eq!(reported.lock().last(), Some(&descriptor.size));
        assert!(repository.has_blob(&descriptor.digest).await.unwrap());
    }
}

#[tokio::test]
async fn a_push_that_fails_begins_again() {
    let server = Server::start();
    let (file, descriptor, _) = file(&server, 1000);
    let repository = repository(&server);
    repository.has_blob(&descriptor.digest).await.unwrap();
    server.faults(|faults| faults.refusals = vec![Refusal::new(500), Refusal::new(503)]);
    repository.push_blob(&descriptor, file.path(), &|_| {}).await.unwrap();
    assert!(server.blob("a/app", &descriptor.digest).is_some());
}

#[tokio::test]
async fn a_file_that_is_not_the_blob_is_refused() {
    let server = Server::start();
    let (file, descriptor, _) = file(&server, 1000);
    let wrong = Descriptor { size: 999, ..descriptor.clone() };
    let error = repository(&server).push_blob(&wrong, file.path(), &|_| {}).await.unwrap_err();
    assert!(matches!(error, Error::WrongSize { .. }), "{error}");
    std::fs::write(file.path(), [0; 1000]).unwrap();
    let error = repository(&server).push_blob(&descriptor, file.path(), &|_| {}).await.unwrap_err();
    assert!(matches!(&error, Error::Refused { code, .. } if code == "DIGEST_INVALID"), "{error}");
}

#[tokio::test]
async fn a_blob_is_taken_over_from_another_repository() {
    let server = Server::start();
    server.require(Login::Tokens("ann".into(), "secret".into()));
    let blob = server.put_blob("b/base", "application/octet-stream", "content");
    let repository = repository(&server);
    assert!(repository.mount_blob(&blob.digest, "b/base").await.unwrap());
    assert!(server.blob("a/app", &blob.digest).is_some());
    assert!(!repository.mount_blob(&blob.digest, "b/none").await.unwrap());
    let last = server.requests().pop().unwrap();
    assert_eq!(last.method, "DELETE", "the upload that was begun instead is ended: {last:?}");
}

#[tokio::test]
async fn a_manifest_is_pushed_by_tag_or_digest() {
    let server = Server::start();
    let text = r#"{"schemaVersion":2}"#;
    let repository = repository(&server);
    let digest = repository.push_manifest("v1", MANIFEST, text.into()).await.unwrap();
    assert_eq!(server.manifest("a/app", "v1").unwrap(), (MANIFEST.into(), text.into()));
    assert_eq!(repository.push_manifest(&digest, MANIFEST, text.into()).await.unwrap(), digest);
    let error = repository.push_manifest(&digest, MANIFEST, "{}".into()).await.unwrap_err();
    assert!(matches!(error, Error::WrongDigest { .. }), "{error}");
}
