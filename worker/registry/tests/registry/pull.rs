//! Tests reading from a registry, with many kinds of faults.

use std::time::Duration;

use skep_registry::testing::{Refusal, Server, registries};
use skep_registry::{Blob, Connection, Descriptor, Error, Registries, Repository, Settings};
use tokio::io::AsyncReadExt;

const LAYER: &str = "application/vnd.oci.image.layer.v1.tar";

fn client() -> Registries {
    Registries::new(Settings::default()).unwrap()
}

fn repository(server: &Server) -> Repository {
    client().repository(server.address(), "a/app", None)
}

/// Content in which every part is different.
fn content(size: usize) -> Vec<u8> {
    (0..size).map(|position| ((position * 7919) >> 5) as u8).collect()
}

async fn read(mut blob: Blob) -> Result<(Vec<u8>, u32), Error> {
    let mut bytes = Vec::new();
    match blob.read_to_end(&mut bytes).await {
        Ok(_) => Ok((bytes, blob.retries())),
        Err(error) => Err(*error.into_inner().unwrap().downcast::<Error>().unwrap()),
    }
}

fn stored(size: usize) -> (Server, Descriptor, Vec<u8>) {
    let (server, bytes) = (Server::start(), content(size));
    let descriptor = server.put_blob("a/app", LAYER, bytes.clone());
    (server, descriptor, bytes)
}

#[tokio::test]
async fn an_image_is_read_from_its_tag_to_its_layers() {
    let server = Server::start();
    let digest = server.push_image("a/app", "v1", &[b"layer".to_vec()]);
    let repository = repository(&server);
    let found = repository.resolve("v1").await.unwrap();
    assert_eq!(found.digest, digest);
    assert!(server.requests().iter().all(|request| request.method != "GET" || request.path == "/v2/"));
    for reference in ["v1", &digest] {
        let manifest = repository.manifest(reference).await.unwrap();
        assert_eq!(manifest.descriptor, found);
        assert_eq!(manifest.bytes.len() as u64, found.size);
    }
}

#[tokio::test]
async fn a_registry_that_tells_little_is_enough() {
    let server = Server::start();
    let digest = server.push_image("a/app", "v1", &[]);
    let expected = repository(&server).manifest("v1").await.unwrap().descriptor;
    let faults: [fn(&mut skep_registry::testing::Faults); 3] =
        [|faults| faults.no_digest = true, |faults| faults.no_length = true, |faults| faults.no_head = true];
    for fault in faults {
        server.faults(fault);
        assert_eq!(repository(&server).resolve("v1").await.unwrap(), expected);
        assert_eq!(repository(&server).resolve(&digest).await.unwrap(), expected);
    }
}

#[tokio::test]
async fn a_manifest_without_a_telling_type_names_its_own() {
    let server = Server::start();
    let index = "application/vnd.oci.image.index.v1+json";
    server.put_manifest("a/app", "v1", "application/json", r#"{"schemaVersion":2,"manifests":[]}"#);
    assert_eq!(repository(&server).resolve("v1").await.unwrap().media_type, index);
}

#[tokio::test]
async fn old_and_too_large_manifests_are_refused_by_name() {
    let server = Server::start();
    let old = "application/vnd.docker.distribution.manifest.v1+prettyjws";
    server.put_manifest("a/app", "old", old, r#"{"schemaVersion":1}"#);
    server.put_manifest("a/app", "plain", "application/json", r#"{"schemaVersion":1}"#);
    server.put_manifest("a/app", "large", LAYER, vec![b' '; (4 << 20) + 1]);
    let repository = repository(&server);
    for tag in ["old", "plain"] {
        assert!(matches!(repository.resolve(tag).await, Err(Error::Schema1 { .. })), "{tag}");
        assert!(matches!(repository.manifest(tag).await, Err(Error::Schema1 { .. })), "{tag}");
    }
    server.faults(|faults| faults.no_length = true);
    assert!(matches!(repository.manifest("large").await, Err(Error::TooLarge { .. })));
}

#[tokio::test]
async fn what_does_not_exist_is_distinguished() {
    let server = Server::start();
    server.push_image("a/app", "v1", &[]);
    let error = repository(&server).resolve("v2").await.unwrap_err();
    assert!(matches!(error, Error::NotFound { .. }), "{error}");
    assert!(error.to_string().contains("a/app:v2 was not found: manifest unknown"), "{error}");
    let other = client().repository(server.address(), "a/other", None);
    assert!(matches!(other.resolve("v1").await, Err(Error::RepositoryNotFound { .. })));
    assert!(matches!(client().repository("a b", "c", None).resolve("v1").await, Err(Error::Name { .. })));
}

#[tokio::test]
async fn a_transfer_that_breaks_goes_on_where_it_was() {
    let (server, descriptor, bytes) = stored(100_000);
    server.faults(|faults| faults.cut_after = Some(40_000));
    let (read, retries) = read(repository(&server).blob(&descriptor)).await.unwrap();
    assert!(read == bytes);
    assert_eq!(retries, 2);
    let ranges: Vec<_> = server.requests().into_iter().filter_map(|request| request.range).collect();
    assert_eq!(ranges, ["bytes=40000-", "bytes=80000-"]);
}

#[tokio::test]
async fn servers_that_send_another_part_are_understood() {
    for shift in [-1000, 1000] {
        let (server, descriptor, bytes) = stored(100_000);
        server.faults(|faults| (faults.cut_after, faults.shift_range) = (Some(60_000), shift));
        let repository = repository(&server);
        let mut blob = repository.blob(&descriptor);
        let mut first = vec![0; 60_000];
        blob.read_exact(&mut first).await.unwrap();
        server.faults(|faults| faults.cut_after = None);
        let (rest, _) = read(blob).await.unwrap();
        assert!([first, rest].concat() == bytes, "{shift}");
    }
}

#[tokio::test]
async fn a_server_without_ranges_begins_again_and_nothing_comes_twice() {
    let (server, descriptor, bytes) = stored(100_000);
    server.faults(|faults| (faults.cut_after, faults.ignore_range) = (Some(60_000), true));
    let mut blob = repository(&server).blob(&descriptor);
    let mut first = vec![0; 60_000];
    blob.read_exact(&mut first).await.unwrap();
    server.faults(|faults| faults.cut_after = None);
    let (rest, _) = read(blob).await.unwrap();
    assert!([first, rest].concat() == bytes);
}

#[tokio::test]
async fn a_registry_that_restarts_does_not_end_a_pull() {
    let (server, descriptor, bytes) = stored(100_000);
    server.faults(|faults| faults.cut_after = Some(50_000));
    let mut blob = repository(&server).blob(&descriptor);
    let mut first = vec![0; 50_000];
    blob.read_exact(&mut first).await.unwrap();
    server.go_away(Duration::from_secs(4));
    let (rest, retries) = read(blob).await.unwrap();
    assert!([first, rest].concat() == bytes);
    // More attempts than for a registry that has never answered.
    assert!(retries > 4, "{retries}");
}

#[tokio::test]
async fn a_registry_that_does_not_come_back_ends_a_pull() {
    let (server, descriptor, _) = stored(100_000);
    server.faults(|faults| faults.cut_after = Some(50_000));
    let client = registries(Settings::default(), &server.url(), Duration::ZERO).unwrap();
    let mut blob = client.repository(server.address(), "a/app", None).blob(&descriptor);
    blob.read_exact(&mut vec![0; 50_000]).await.unwrap();
    drop(server);
    let error = read(blob).await.unwrap_err();
    assert!(matches!(error, Error::Unreachable { .. }), "{error}");
}

#[tokio::test]
async fn wrong_content_is_found() {
    let (server, descriptor, _) = stored(1000);
    server.faults(|faults| faults.wrong_bytes = true);
    let error = read(repository(&server).blob(&descriptor)).await.unwrap_err();
    assert!(matches!(error, Error::WrongDigest { .. }), "{error}");
    server.faults(|faults| faults.wrong_bytes = false);
    for no_length in [false, true] {
        server.faults(|faults| faults.no_length = no_length);
        for size in [999, 1001] {
            let wrong = Descriptor { size, ..descriptor.clone() };
            let error = read(repository(&server).blob(&wrong)).await.unwrap_err();
            assert!(matches!(error, Error::WrongSize { .. }), "{size} {no_length}: {error}");
        }
    }
}

#[tokio::test]
async fn an_empty_blob_is_read() {
    let (server, descriptor, _) = stored(0);
    assert_eq!(read(repository(&server).blob(&descriptor)).await.unwrap(), (Vec::new(), 0));
}

#[tokio::test]
async fn a_registry_that_is_busy_is_asked_again() {
    let server = Server::start();
    let digest = server.push_image("a/app", "v1", &[]);
    for status in [408, 429, 500, 503] {
        let refusal = Refusal { retry_after: Some("0".into()), ..Refusal::new(status) };
        // The first refusal is for the request that finds out whether the registry uses HTTPS.
        server.faults(|faults| faults.refusals = vec![refusal.clone(), refusal]);
        assert_eq!(repository(&server).resolve("v1").await.unwrap().digest, digest, "{status}");
    }
}

#[tokio::test]
async fn a_limit_is_said_to_be_one_and_what_to_do() {
    let server = Server::start();
    server.push_image("a/app", "v1", &[]);
    let limit = Refusal {
        status: 429,
        code: "TOOMANYREQUESTS".into(),
        message: "You have reached your pull rate limit.".into(),
        retry_after: Some("3600".into()),
    };
    let repository = repository(&server);
    repository.resolve("v1").await.unwrap();
    server.faults(|faults| faults.refusals = vec![limit; 2]);
    let error = repository.manifest("v1").await.unwrap_err().to_string();
    assert!(error.contains("limits requests: You have reached your pull rate limit"), "{error}");
    assert!(error.contains("Wait 3600 seconds, log in for a higher limit, or set a mirror"), "{error}");
}

#[tokio::test]
async fn who_does_not_listen_is_said_to_refuse() {
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let error = client().repository(&port.to_string(), "a", None).resolve("v1").await.unwrap_err();
    assert!(matches!(error, Error::Unreachable { reason: Connection::Refused, .. }), "{error}");
    assert_eq!(error.to_string(), format!("cannot reach {port}: connection refused"));
}

#[tokio::test]
async fn tags_come_from_all_pages() {
    let server = Server::start();
    for tag in ["a", "b", "c", "d", "e"] {
        server.push_image("a/app", tag, &[]);
    }
    server.faults(|faults| faults.tags_per_page = Some(2));
    assert_eq!(repository(&server).tags().await.unwrap(), ["a", "b", "c", "d", "e"]);
}
