//! Tests of saving images and loading them again.

use std::fs;

use serde_json::Value;
use skep_image::{Error, ImageStore, builtin};
use skep_model::ImageReference;

use crate::archives::{Layout, architecture, config, docker_archive, gzip, tar};

fn store() -> (tempfile::TempDir, ImageStore) {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    (directory, store)
}

fn saved(store: &ImageStore, names: &[&str]) -> Vec<u8> {
    let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
    let mut archive = Vec::new();
    store.save(&names).unwrap().write(&mut archive).unwrap();
    archive
}

/// The files of an archive, each with its path.
fn files(archive: &[u8]) -> Vec<(String, Vec<u8>)> {
    let mut found = Vec::new();
    for entry in tar::Archive::new(archive).entries().unwrap() {
        let mut entry = entry.unwrap();
        let mut content = Vec::new();
        std::io::copy(&mut entry, &mut content).unwrap();
        found.push((entry.path().unwrap().to_str().unwrap().to_owned(), content));
    }
    found
}

#[test]
fn saved_images_are_loaded_with_the_same_ids_and_names() {
    let (_directory, store) = store();
    let (base, top) = (tar(&[("a", b"1")]), tar(&[("b", &[b'x'; 3000])]));
    let load = |name: &str, layers: &[&[u8]]| {
        let config = config(name, architecture(), layers);
        store.load(gzip(&docker_archive(&[name], &config, layers)).as_slice()).unwrap().remove(0).id
    };
    let (web, api) = (load("web:1", &[&base, &top]), load("example.org/api:2", &[&base, &top, &base]));
    store.tag("web:1", &"web:other".parse::<ImageReference>().unwrap()).unwrap();
    let archive = saved(&store, &["web", "example.org/api:2"]);
    let found = files(&archive);
    let layers = found.iter().filter(|(_, content)| *content == base || *content == top).count();
    assert_eq!(layers, 2, "each layer once");
    let manifest = &found.iter().find(|(path, _)| path == "manifest.json").unwrap().1;
    let manifest: Value = serde_json::from_slice(manifest).unwrap();
    assert_eq!(manifest[0]["RepoTags"], serde_json::json!(["web:1", "web:other"]));
    assert_eq!(manifest[1]["Layers"].as_array().unwrap().len(), 3);
    // Also with only Docker's manifest, as older versions of Docker read it.
    let docker_alone = {
        let mut builder = tar::Builder::new(Vec::new());
        for (path, content) in found.iter().filter(|(path, _)| path != "index.json" && !path.ends_with('/')) {
            let mut header = tar::Header::new_gnu();
            header.set_size(content.len() as u64);
            builder.append_data(&mut header, path, content.as_slice()).unwrap();
        }
        builder.into_inner().unwrap()
    };
    for archive in [archive, docker_alone] {
        let (_directory, other) = self::store();
        let loaded = other.load(archive.as_slice()).unwrap();
        let names: Vec<String> =
            loaded.iter().map(|one| one.reference.as_ref().unwrap().to_string()).collect();
        assert_eq!(names, ["web:1", "web:other", "example.org/api:2"]);
        assert_eq!(
            (&other.find("web:other").unwrap().id, &other.find("example.org/api:2").unwrap().id),
            (&web, &api)
        );
    }
    let unnamed = saved(&store, &[web.digits()]);
    let (_directory, other) = self::store();
    let loaded = other.load(unnamed.as_slice()).unwrap().remove(0);
    assert!(loaded.id == web && loaded.reference.is_none());
    assert!(matches!(store.save(&["web:3".to_owned()]), Err(Error::NotFound(_))));
}

#[test]
fn the_built_in_image_can_be_saved() {
    let (directory, store) = store();
    builtin::ensure(&store).unwrap();
    let archive = saved(&store, &["skep/whoami"]);
    let (_other_directory, other) = self::store();
    let id = other.load(archive.as_slice()).unwrap().remove(0).id;
    let image = other.find("skep/whoami:latest").unwrap();
    assert_eq!(image.config, store.find("skep/whoami").unwrap().config);
    assert!(other.layers(&image)[0].join("skep").exists());
    assert_eq!(builtin::ensure(&other).unwrap(), id, "an image that a user brought stays");
    // An image made from another binary is updated when the store is opened.
    let old = store.find("skep/whoami").unwrap();
    let record = directory.path().join("images").join(format!("{}.json", old.id.digits()));
    let (layer, other_layer) = (&old.layers[0], "whoami-0-0-0-0");
    fs::write(&record, fs::read_to_string(&record).unwrap().replace(layer, other_layer)).unwrap();
    fs::rename(
        directory.path().join("layers").join(layer),
        directory.path().join("layers").join(other_layer),
    )
    .unwrap();
    drop(store);
    let store = ImageStore::open(directory.path()).unwrap();
    assert_eq!(&store.find("skep/whoami").unwrap().layers[0], layer);
}

#[test]
fn what_is_said_of_images_is_not_loaded() {
    let (_directory, store) = store();
    let layer = tar(&[("a", b"1")]);
    let mut layout = Layout::default();
    let image = layout.image(&config("a", architecture(), &[&layer]), &[&layer]);
    layout.name(image, "io.containerd.image.name", "docker.io/library/web:1");
    let mut payload = layout.blob(b"{\"critical\":{}}");
    payload["mediaType"] = "application/vnd.dev.cosign.simplesigning.v1+json".into();
    let config =
        layout.blob(br#"{"architecture":"","os":"","config":{},"rootfs":{"type":"layers","diff_ids":[]}}"#);
    let manifest = serde_json::json!({"schemaVersion": 2, "config": config, "layers": [payload]});
    let signature = layout.blob(manifest.to_string().as_bytes());
    layout.name(signature, "io.containerd.image.name", "docker.io/library/web:sha256-0a.sig");
    assert_eq!(store.load(layout.bytes().as_slice()).unwrap().len(), 1);
    assert_eq!(store.list().len(), 1);
}

#[test]
fn an_image_on_top_of_the_built_in_one_is_saved() {
    let ((directory, store), (_other_directory, other)) = (store(), store());
    builtin::ensure(&store).unwrap();
    let written = directory.path().join("written");
    fs::create_dir(&written).unwrap();
    fs::write(written.join("new"), "x").unwrap();
    let base = store.find(skep_model::BUILTIN_IMAGE).unwrap();
    store.commit(&base, &written, skep_image::Commit::default(), "mine".parse().ok()).unwrap();
    other.load(saved(&store, &["mine"]).as_slice()).unwrap();
    assert_eq!(other.find("mine").unwrap().layers.len(), 2);
}

#[test]
fn an_archive_that_ends_in_its_padding_is_imported_and_saved() {
    let ((_directory, store), (_other_directory, other)) = (store(), store());
    let id = store.import(&tar(&[("Dockerfile", b"FROM bases")])[..522], "cut".parse().ok(), &[]).unwrap();
    other.load(saved(&store, &["cut"]).as_slice()).unwrap();
    let image = other.find("cut").unwrap();
    assert_eq!((&image.id, image.shown_digests()), (&id, Vec::new()));
}
