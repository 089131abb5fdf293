//! Tests of images that are received and sent layer by layer, as with a registry.

use std::fs;
use std::io::Read;
use std::path::Path;
use std::thread;

use skep_image::{Error, ImageStore, RemoteLayer};
use skep_model::ImageReference;

use crate::archives::{architecture, config, digest, docker_archive, gzip, tar};

const MANIFEST: &str =
    "docker.io/library/web@sha256:00000000000000000000000000000000000000000000000000000000000000aa";

fn remote(blob: &[u8]) -> RemoteLayer {
    let media_type = "application/vnd.oci.image.layer.v1.tar+gzip".to_owned();
    RemoteLayer { media_type, digest: digest(blob), size: blob.len() as u64 }
}

fn names(texts: &[&str]) -> Vec<ImageReference> {
    texts.iter().map(|text| text.parse().unwrap()).collect()
}

fn count(root: &Path, part: &str) -> usize {
    fs::read_dir(root.join(part)).map_or(0, Iterator::count)
}

/// Lets the store receive an image with these layers.
fn receive(store: &ImageStore, name: &str, layers: &[&[u8]]) -> skep_image::ImageId {
    let blobs: Vec<Vec<u8>> = layers.iter().map(|layer| gzip(layer)).collect();
    let config = config(name, architecture(), layers);
    let receiving = store.receive(&config, blobs.iter().map(|blob| remote(blob)).collect()).unwrap();
    for index in receiving.missing() {
        receiving.unpack(index, blobs[index].as_slice()).unwrap();
    }
    receiving.finish(&names(&[name]), None).unwrap()
}

fn sent(store: &ImageStore, name: &str) -> Vec<Vec<u8>> {
    let sending = store.send(name).unwrap();
    let layers = 0..sending.layers().len();
    let written = layers.map(|index| {
        let mut bytes = Vec::new();
        sending.tar(index, &mut bytes).unwrap();
        assert_eq!(sending.layers()[index].size, bytes.len() as u64);
        assert_eq!(sending.layers()[index].diff_id, digest(&bytes));
        bytes
    });
    written.collect()
}

#[test]
fn an_image_comes_in_and_goes_out_the_same() {
    let directory = tempfile::tempdir().unwrap();
    let binary = env!("CARGO_BIN_EXE_skep-unpack").into();
    let store = ImageStore::open_with(directory.path(), Some(binary)).unwrap();
    let (base, top) = (tar(&[("a", b"1"), ("b", &[b'x'; 5000])]), tar(&[(".wh.a", b""), ("c/d", b"2")]));
    let layers: [&[u8]; 3] = [&base, &top, &base];
    let blobs = [gzip(&base), gzip(&top), gzip(&base)];
    let raw = config("run", architecture(), &layers);
    let receiving = store.receive(&raw, blobs.iter().map(|blob| remote(blob)).collect()).unwrap();
    assert_eq!(receiving.missing(), [0, 1], "the same layer once");
    receiving.unpack(1, blobs[1].as_slice()).unwrap();
    assert_eq!(receiving.missing(), [0]);
    receiving.unpack(0, blobs[0].as_slice()).unwrap();
    let id = receiving.finish(&names(&["web:1"]), Some(MANIFEST.to_owned())).unwrap();
    drop(store);
    let store = ImageStore::open(directory.path()).unwrap();
    for name in [
        "web:1",
        MANIFEST,
        "web:other@sha256:00000000000000000000000000000000000000000000000000000000000000aa",
    ] {
        assert_eq!(store.find(name).unwrap().id, id, "{name}");
    }
    let sending = store.send("web:1").unwrap();
    assert!(sending.is_original() && sending.config() == raw);
    let source = &sending.layers()[1].sources[0];
    assert_eq!((source.repository.as_str(), &source.layer), ("docker.io/library/web", &remote(&blobs[1])));
    assert_eq!(sent(&store, "web:1"), layers);
    let elsewhere = RemoteLayer { size: 7, ..remote(&base) };
    store.note_remote(&digest(&base), "example.org/mine", elsewhere.clone()).unwrap();
    let sources = store.send("web:1").unwrap().layers()[0].sources.clone();
    assert_eq!((sources.len(), &sources[1].layer), (2, &elsewhere));
}

/// A connection that has broken.
struct Broken(std::io::Error);

impl Read for Broken {
    fn read(&mut self, _buffer: &mut [u8]) -> std::io::Result<usize> {
        Err(self.0.kind().into())
    }
}

#[test]
fn what_is_not_as_stated_is_refused_and_can_be_tried_again() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let layer = tar(&[("a", b"1")]);
    let (blob, other) = (gzip(&layer), gzip(&tar(&[("a", b"2")])));
    let raw = config("run", architecture(), &[&layer]);
    let receiving = store.receive(&raw, vec![remote(&blob)]).unwrap();
    let long = [blob.as_slice(), &[0; 100_000]].concat();
    for bad in [&blob[..20], &other, &long] {
        let error = receiving.unpack(0, bad).unwrap_err();
        assert!(matches!(error, Error::Mismatch { .. }), "{error}");
    }
    assert!(receiving.unpack(1, blob.as_slice()).is_err());
    let reset = || std::io::Error::from(std::io::ErrorKind::ConnectionReset);
    let broken = receiving.unpack(0, blob[..20].chain(Broken(reset()))).unwrap_err();
    assert!(matches!(&broken, Error::Source { source, .. } if source.kind() == reset().kind()), "{broken}");
    receiving.unpack(0, blob.as_slice()).unwrap();
    drop(receiving);
    let incomplete = store.receive(&raw, vec![remote(&blob)]).unwrap().finish(&names(&["web"]), None);
    assert!(matches!(incomplete, Err(Error::Incomplete(1))));
    for part in ["layers", "archives", "images", "configs", "making"] {
        assert_eq!(count(directory.path(), part), 0, "{part}");
    }
    let forged = store.receive(&raw, vec![remote(&other)]).unwrap().unpack(0, other.as_slice());
    assert!(forged.unwrap_err().to_string().contains("uncompressed"));
    let foreign = config("run", "s390x", &[&layer]);
    assert!(matches!(store.receive(&foreign, vec![remote(&blob)]), Err(Error::Platform { .. })));
    assert!(store.receive_for("linux/s390x", &foreign, vec![remote(&blob)]).is_ok());
    let error = store.receive_for("linux/arm64", &foreign, vec![remote(&blob)]).unwrap_err();
    assert!(error.to_string().contains("linux/s390x"), "{error}");
}

#[test]
fn two_bring_one_layer_and_a_removal_runs_meanwhile() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let shared = tar(&[("shared", b"1")]);
    let bring = |number: usize| {
        let name = format!("image-{number}");
        let own = tar(&[("own", name.as_bytes())]);
        for _ in 0..10 {
            receive(&store, &name, &[&shared, &own]);
            assert_eq!(sent(&store, &name), [shared.as_slice(), &own]);
            store.remove(&name, false).unwrap();
        }
        receive(&store, &name, &[&shared, &own]);
    };
    thread::scope(|scope| {
        for number in 0..4 {
            scope.spawn(move || bring(number));
        }
    });
    assert_eq!((store.list().len(), count(directory.path(), "layers")), (4, 5));
    assert_eq!((count(directory.path(), "archives"), count(directory.path(), "making")), (5, 0));
}

#[test]
fn a_layer_that_is_counted_on_outlives_its_image() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let layer = tar(&[("a", b"1")]);
    receive(&store, "old", &[&layer]);
    let raw = config("new", architecture(), &[&layer]);
    let receiving = store.receive(&raw, vec![remote(&gzip(&layer))]).unwrap();
    assert!(receiving.missing().is_empty());
    let sending = store.send("old").unwrap();
    store.remove("old", false).unwrap();
    let mut again = Vec::new();
    sending.tar(0, &mut again).unwrap();
    assert_eq!(again, layer);
    drop(sending);
    receiving.finish(&names(&["new"]), None).unwrap();
    assert_eq!(sent(&store, "new"), [layer.as_slice()]);
    let sending = store.send("new").unwrap();
    store.remove("new", false).unwrap();
    assert_eq!(count(directory.path(), "layers"), 1);
    drop(sending);
    assert_eq!((count(directory.path(), "layers"), count(directory.path(), "archives")), (0, 0));
}

#[test]
fn a_layer_without_its_outline_gets_a_new_archive() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let (base, twice) =
        (tar(&[("a", b"1"), ("gone", b"2")]), tar(&[(".wh.gone", b""), ("b", b"3"), ("b", b"4")]));
    let id = receive(&store, "web", &[&base, &twice]);
    let sending = store.send("web").unwrap();
    assert!(!sending.is_original() && sending.layers()[0].diff_id == digest(&base));
    // A store from an older version has no archives.
    skep_files::remove(directory.path().join("archives")).unwrap();
    drop(sending);
    let store = ImageStore::open(directory.path()).unwrap();
    let sending = store.send("web").unwrap();
    let layers = sent(&store, "web");
    let archive = docker_archive(&["copy"], sending.config(), &[&layers[0], &layers[1]]);
    let copy = store.load(archive.as_slice()).unwrap().remove(0).id;
    assert!(copy == *sending.id() && copy != id);
    let image = store.find("copy").unwrap();
    assert_eq!(image.config, store.find("web").unwrap().config);
    let top = store.layers(&image)[0].clone();
    assert_eq!(fs::read(top.join("b")).unwrap(), b"4");
    assert!(fs::symlink_metadata(top.join("gone")).is_ok(), "the mark is there again");
    assert!(store.send("copy").unwrap().is_original(), "now it has an archive");
}

#[test]
fn an_unchecked_blob_never_stands_for_a_layer() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let layer = tar(&[("a", b"1")]);
    receive(&store, "web", &[&layer]);
    receive(&store, "honest", &[&layer]);
    let claim = store.receive(&config("other", architecture(), &[&layer]), vec![remote(b"marker")]);
    claim.unwrap().finish(&names(&["other"]), None).unwrap();
    let sending = store.send("web").unwrap();
    let blobs: Vec<_> = sending.layers()[0].sources.iter().map(|source| &source.layer).collect();
    assert_eq!(blobs, [&remote(&gzip(&layer)); 2]);
}

#[test]
fn a_history_need_not_match_the_layers() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let layer = tar(&[("a", b"1")]);
    let rootfs = serde_json::json!({"type": "layers", "diff_ids": [digest(&layer)]});
    let raw = serde_json::json!({"rootfs": rootfs, "history": [{}, {"created": null}, {}]}).to_string();
    let receiving = store.receive(raw.as_bytes(), vec![remote(&layer)]).unwrap();
    receiving.unpack(0, layer.as_slice()).unwrap();
    receiving.finish(&names(&["web"]), None).unwrap();
    assert_eq!(store.history(&store.find("web").unwrap()).unwrap().len(), 3);
}
