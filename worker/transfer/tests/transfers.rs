//! Tests pulls and pushes between an image store and a test registry.
#![expect(clippy::tests_outside_test_module, clippy::unwrap_used, reason = "all of this file is a test")]

use std::time::Duration;

use serde_json::json;
use skep_image::ImageStore;
use skep_model::ImageReference;
use skep_registry::Settings;
use skep_registry::testing::{Faults, Server};
use skep_transfer::{
    LayerStep, Platform, PullRequest, PushRequest, TransferError, TransferSettings, Transfers,
};
use tempfile::TempDir;

/// A layer with one file, whose bytes look random.
fn layer(name: &str, size: usize) -> Vec<u8> {
    let content: Vec<u8> =
        (0..size).map(|at| (at.wrapping_mul(2_654_435_761) >> 13) as u8 ^ name.len() as u8).collect();
    let mut builder = tar::Builder::new(Vec::new());
    let mut header = tar::Header::new_gnu();
    header.set_size(content.len() as u64);
    header.set_mode(0o644);
    builder.append_data(&mut header, name, content.as_slice()).unwrap();
    builder.into_inner().unwrap()
}

struct Node {
    _directory: TempDir,
    images: ImageStore,
    transfers: Transfers,
}

impl Node {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let images = ImageStore::open(directory.path()).unwrap();
        let registries = skep_registry::testing::registries(
            Settings::default(),
            "http://127.0.0.1:1",
            Duration::from_secs(20),
        );
        let transfers = Transfers::new(images.clone(), registries.unwrap(), TransferSettings::default());
        Self { _directory: directory, images, transfers }
    }

    async fn pull(&self, name: &str) -> Result<skep_transfer::Pulled, std::sync::Arc<TransferError>> {
        self.transfers.pull(PullRequest::new(reference(name), None)).outcome().await
    }
}

fn reference(name: &str) -> ImageReference {
    name.parse().unwrap()
}

fn manifest_requests(server: &Server, method: &str) -> usize {
    let requests = server.requests();
    requests.iter().filter(|request| request.method == method && request.path.contains("/manifests/")).count()
}

/// Stores an index of `team/app` with these manifests or indexes and their architectures. Returns its digest.
fn index(server: &Server, tag: &str, entries: &[(&str, &str)]) -> String {
    let entry = |(digest, architecture): &(&str, &str)| {
        let (kind, bytes) = server.manifest("team/app", digest).unwrap();
        let platform =
            (!architecture.is_empty()).then(|| json!({"os": "linux", "architecture": architecture}));
        json!({"mediaType": kind, "digest": digest, "size": bytes.len(), "platform": platform})
    };
    let index = json!({"schemaVersion": 2, "manifests": entries.iter().map(entry).collect::<Vec<_>>()});
    server.put_manifest("team/app", tag, "application/vnd.oci.image.index.v1+json", index.to_string())
}

/// This machine's architecture, and its 32-bit one.
const ARCHITECTURES: (&str, &str) =
    if cfg!(target_arch = "aarch64") { ("arm64", "arm") } else { ("amd64", "386") };

#[tokio::test(flavor = "multi_thread")]
async fn an_image_is_pulled_once_and_known_by_tag_and_digest() {
    let (server, node) = (Server::start(), Node::new());
    let digest =
        server.push_image("team/app", "1", &[layer("a", 100_000), layer("b", 10), layer("a", 100_000)]);
    let name = format!("{}/team/app:1", server.address());
    let pulled = node.pull(&name).await.unwrap();
    assert_eq!((pulled.digest.as_str(), pulled.is_new), (digest.as_str(), true));
    let image = node.images.find(&name).unwrap();
    assert_eq!(node.images.layers(&image).len(), 2, "the same layer counts once");
    assert_eq!(node.images.find(&format!("{}/team/app@{digest}", server.address())).unwrap().id, image.id);
    let before = server.requests().len();
    assert!(!node.pull(&name).await.unwrap().is_new);
    let again: Vec<String> = server.requests()[before..].iter().map(|request| request.path.clone()).collect();
    let layers = again.iter().filter(|path| path.contains("/blobs/")).count();
    assert!(layers <= 1, "no layer comes again: {again:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn who_asks_for_the_same_image_joins_its_pull() {
    let (server, node) = (Server::start(), Node::new());
    server.push_image("team/app", "1", &[layer("a", 300_000)]);
    server.faults(|faults| faults.delay = Duration::from_millis(50));
    let request = PullRequest::new(reference(&format!("{}/team/app:1", server.address())), None);
    let both = [node.transfers.pull(request.clone()), node.transfers.pull(request)];
    let (one, other) = tokio::join!(both[0].outcome(), both[1].outcome());
    assert_eq!(one.unwrap(), other.unwrap());
    assert_eq!((manifest_requests(&server, "HEAD"), manifest_requests(&server, "GET")), (1, 1));
    assert!(both[0].progress().snapshot().layers.iter().all(|layer| layer.step == LayerStep::Done));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_registry_that_restarts_in_the_middle_does_not_end_a_pull() {
    let (server, node) = (Server::start(), Node::new());
    server.push_image("team/app", "1", &[layer("a", 3_000_000), layer("b", 2_000_000)]);
    server.faults(|faults| faults.cut_after = Some(700_000));
    let name = format!("{}/team/app:1", server.address());
    let transfer = node.transfers.pull(PullRequest::new(reference(&name), None));
    while transfer.progress().snapshot().bytes().0 == 0 {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    server.go_away(Duration::from_secs(1));
    transfer.outcome().await.unwrap();
    assert!(node.images.find(&name).is_ok());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_layer_leaves_nothing() {
    let (server, node) = (Server::start(), Node::new());
    server.push_image("team/app", "1", &[layer("a", 100_000)]);
    let name = format!("{}/team/app:1", server.address());
    server.faults(|faults| faults.wrong_bytes = true);
    let refused = node.pull(&name).await.unwrap_err().to_string();
    assert!(refused.contains("digest") || refused.contains("wrong content"), "{refused}");
    assert!(node.images.list().is_empty());
    server.faults(|faults| *faults = Faults::default());
    node.pull(&name).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn another_platform_is_pulled_only_when_it_is_asked_for() {
    let (server, node) = (Server::start(), Node::new());
    let own = server.push_image("team/app", "own", &[layer("a", 10)]);
    index(&server, "1", &[(&own, "s390x")]);
    let name = reference(&format!("{}/team/app:1", server.address()));
    let refused = node.pull(&name.to_string()).await.unwrap_err();
    assert!(
        matches!(&*refused, TransferError::Platform { offered, .. } if offered == "linux/s390x"),
        "{refused}"
    );
    let (found, platforms) = node.transfers.look_up(&name, None).await.unwrap();
    assert!(found.media_type.contains("index"));
    assert_eq!(platforms, ["linux/s390x".parse::<Platform>().unwrap()]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pushed_image_comes_back_as_it_was_and_is_not_sent_twice() {
    let (server, node) = (Server::start(), Node::new());
    server.push_image("team/app", "1", &[layer("a", 200_000), layer("b", 10)]);
    let name = format!("{}/team/app:1", server.address());
    let id = node.pull(&name).await.unwrap().id;

    // A push to another repository of the same registry sends no layers: the registry mounts them from the
    // first one.
    let copy = reference(&format!("{}/other/app:2", server.address()));
    node.images.tag(&name, &copy).unwrap();
    let request = PushRequest { image: copy.clone(), login: None };
    let push = node.transfers.push(request.clone());
    push.outcome().await.unwrap();
    assert!(push.progress().snapshot().layers.iter().all(|layer| layer.step == LayerStep::Exists));

    // Another registry gets all layers with the first push. With the second push it has them already.
    let second = Server::start();
    let far = reference(&format!("{}/other/app:2", second.address()));
    node.images.tag(&name, &far).unwrap();
    for expected in [LayerStep::Done, LayerStep::Exists] {
        let push = node.transfers.push(PushRequest { image: far.clone(), login: None });
        push.outcome().await.unwrap();
        assert!(push.progress().snapshot().layers.iter().all(|layer| layer.step == expected));
    }
    let elsewhere = Node::new();
    assert_eq!(elsewhere.pull(&far.to_string()).await.unwrap().id, id);
}

#[tokio::test(flavor = "multi_thread")]
async fn manifests_of_an_unchanged_image_are_downloaded_once() {
    let (server, node) = (Server::start(), Node::new());
    let publish = |file| {
        let image = server.push_image("team/app", "own", &[layer(file, 10)]);
        index(&server, "1", &[(&image, ARCHITECTURES.0)])
    };
    let (first, name) = (publish("a"), format!("{}/team/app:1", server.address()));
    for _ in 0..3 {
        assert_eq!(node.pull(&name).await.unwrap().digest, first);
        assert_eq!(manifest_requests(&server, "GET"), 2, "the index and the image's manifest");
    }
    node.pull(&format!("{name}@{first}")).await.unwrap();
    assert_eq!(node.transfers.look_up(&reference(&name), None).await.unwrap().0.digest, first);
    assert_eq!(manifest_requests(&server, "GET"), 2);
    let second = publish("b");
    assert_eq!(node.pull(&name).await.unwrap().digest, second, "a moved tag is noticed");
    server.faults(|faults| faults.no_head = true);
    assert!(!node.pull(&name).await.unwrap().is_new);
}

#[tokio::test(flavor = "multi_thread")]
async fn indexes_may_be_nested_and_32_bit_images_are_the_second_choice() {
    let (server, node) = (Server::start(), Node::new());
    let (wide, narrow) = ARCHITECTURES;
    let own = server.push_image("team/app", "own", &[layer("a", 10)]);
    let blob = server.put_blob("team/app", "", layer("b", 10));
    let config = json!({"architecture": narrow, "os": "linux", "rootfs": {"type": "layers", "diff_ids": [blob.digest]}});
    let config = server.put_blob("team/app", "", config.to_string());
    let [config, blob] = [config, blob].map(|part| json!({"digest": part.digest, "size": part.size}));
    let small = json!({"schemaVersion": 2, "config": config, "layers": [blob]}).to_string();
    let small = server.put_manifest("team/app", "small", "application/vnd.oci.image.manifest.v1+json", small);
    let (only_narrow, only_wide) =
        (index(&server, "narrow", &[(&small, narrow)]), index(&server, "wide", &[(&own, wide)]));
    index(&server, "nested", &[(&only_narrow, ""), (&only_wide, "")]);
    for (tag, expected) in [("nested", wide), ("narrow", narrow)] {
        let name = format!("{}/team/app:{tag}", server.address());
        node.pull(&name).await.unwrap();
        assert_eq!(node.images.find(&name).unwrap().architecture, expected);
    }
    (0..40).fold(only_wide, |inner, _| index(&server, "deep", &[(&inner, "")]));
    let refused = node.pull(&format!("{}/team/app:deep", server.address())).await.unwrap_err();
    assert!(refused.to_string().contains("other indexes"), "{refused}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_layer_that_may_not_be_mounted_is_uploaded() {
    let (server, node) = (Server::start(), Node::new());
    server.push_image("team/app", "1", &[layer("a", 10)]);
    let name = format!("{}/team/app:1", server.address());
    let id = node.pull(&name).await.unwrap().id;
    server.faults(|faults| faults.no_mounts = true);
    let copy = reference(&format!("{}/other/app:2", server.address()));
    node.images.tag(&name, &copy).unwrap();
    node.transfers.push(PushRequest { image: copy.clone(), login: None }).outcome().await.unwrap();
    assert_eq!(Node::new().pull(&copy.to_string()).await.unwrap().id, id);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_malformed_digest_fails_only_its_pull() {
    let (server, node) = (Server::start(), Node::new());
    let good = server.push_image("team/app", "good", &[layer("a", 10)]);
    let (kind, bytes) = server.manifest("team/app", &good).unwrap();
    let image: serde_json::Value = serde_json::from_slice(&bytes).unwrap();
    for digest in ["", "sha256:", "sha256:ä", "sha256:../../marker", "none:00"] {
        let entry = json!({"digest": digest, "size": 1});
        for bad in [
            json!({"manifests": [entry]}),
            json!({"config": entry}),
            json!({"config": image["config"], "layers": [entry]}),
        ] {
            server.put_manifest("team/app", "bad", &kind, bad.to_string());
            let error = node.pull(&format!("{}/team/app:bad", server.address())).await.unwrap_err();
            assert!(!matches!(*error, TransferError::Stopped), "{bad} caused a panic");
        }
    }
    node.pull(&format!("{}/team/app:good", server.address())).await.unwrap();
}
