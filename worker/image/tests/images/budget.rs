//! Tests of removing images to free space, of a full disk, and of stores from older versions.

use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use skep_image::{Error, ImageId, ImageStore, Removed};
use skep_model::ImageReference;

use crate::archives::{architecture, config, digest, docker_archive, tar};

fn load(store: &ImageStore, name: &str, layers: &[&[u8]]) -> ImageId {
    let config = config(name, architecture(), layers);
    store.load(docker_archive(&[name], &config, layers).as_slice()).unwrap().remove(0).id
}

#[test]
fn the_images_that_nobody_used_for_longest_go_first() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let base = tar(&[("base", &[b'b'; 1000])]);
    let images: Vec<ImageId> = (0..4)
        .map(|number| {
            let own = tar(&[("own", [vec![b'o'; 999], vec![number]].concat().as_slice())]);
            load(&store, &format!("image-{number}"), &[&base, &own])
        })
        .collect();
    let age = |id: &ImageId, hours: u64| {
        let config = directory.path().join("configs").join(format!("{}.json", id.digits()));
        let then = SystemTime::now() - Duration::from_secs(3600 * hours);
        File::options().write(true).open(config).unwrap().set_modified(then).unwrap();
    };
    images.iter().zip([5, 9, 8, 7]).for_each(|(id, hours)| age(id, hours));
    store.used(&images[2]);
    assert_eq!(store.collect(5000, |_| false).unwrap(), []);
    // Together they take 5000 bytes. The second image is the oldest, but in use; the third was used a moment
    // ago.
    let removed = store.collect(3500, |image| image.id == images[1]).unwrap();
    let gone = |number: usize| Removed::Deleted(images[number].clone());
    assert_eq!(removed.len(), 4);
    assert!(removed.contains(&gone(3)) && removed.contains(&gone(0)), "{removed:?}");
    assert_eq!(store.collect(0, |image| image.id == images[1]).unwrap()[1], gone(2));
    let pruned = store.prune(&[images[1].to_string(), images[0].to_string()], |_| false).unwrap();
    assert_eq!((pruned.freed_bytes, pruned.removed.len()), (2000, 2));
    assert!(store.list().is_empty());
}

#[test]
fn names_by_digest_go_with_the_tags_of_their_repository() {
    let directory = tempfile::tempdir().unwrap();
    let store = ImageStore::open(directory.path()).unwrap();
    let id = load(&store, "web:1", &[&tar(&[("a", b"1")])]);
    let pinned = format!("web@sha256:{}", "0".repeat(64));
    let other = format!("other@sha256:{}", "1".repeat(64));
    let name = |names: &[&str]| {
        let raw = store.raw_config(&id).unwrap();
        let names: Vec<ImageReference> = names.iter().map(|name| name.parse().unwrap()).collect();
        let layer = skep_image::RemoteLayer::default();
        store.receive(&raw, vec![layer]).unwrap().finish(&names, None).unwrap();
    };
    name(&[&pinned, &other]);
    assert_eq!(store.find(&pinned).unwrap().id, id);
    assert!(matches!(store.remove(id.digits(), false), Err(Error::Conflict { .. })));
    let refused = store.remove_unused(id.digits(), true, |_| Some("0123456789abcdef".to_owned()));
    assert!(refused.unwrap_err().to_string().contains("container 0123456789ab uses it"));
    let untagged = |name: &str| Removed::Untagged(name.to_owned());
    assert_eq!(store.remove("web:1", false).unwrap(), [untagged("web:1"), untagged(&pinned)]);
    assert_eq!(store.remove(&other, false).unwrap(), [untagged(&other), Removed::Deleted(id)]);
}

/// A small disk; unmounted when this is dropped.
struct Disk(tempfile::TempDir);

impl Disk {
    fn new(size: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let options = format!("size={size}");
        mount(Some("tmpfs"), directory.path(), Some("tmpfs"), MsFlags::empty(), Some(options.as_str()))
            .unwrap();
        Self(directory)
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        let _ = umount2(self.0.path(), MntFlags::MNT_DETACH);
    }
}

#[test]
fn a_full_disk_is_named_and_leaves_nothing() {
    let disk = Disk::new("2m");
    let root = disk.0.path().join("images");
    for binary in [None, Some(env!("CARGO_BIN_EXE_skep-unpack").into())] {
        let store = ImageStore::open_with(&root, binary).unwrap();
        let layer = tar(&[("a", &vec![b'x'; 3_000_000])]);
        let archive = docker_archive(&["web"], &config("a", architecture(), &[&layer]), &[&layer]);
        let errors = [
            store.import(layer.as_slice(), None, &[]).unwrap_err(),
            store.load(archive.as_slice()).unwrap_err(),
        ];
        for error in errors {
            assert!(matches!(&error, Error::Full { dir } if *dir == root), "{error}");
            assert!(error.to_string().contains("no space left"), "{error}");
        }
        for part in ["layers", "archives", "images", "configs", "making"] {
            assert_eq!(fs::read_dir(root.join(part)).map_or(0, Iterator::count), 0, "{part}");
        }
    }
}

#[test]
fn a_store_of_an_older_version_opens() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let layer = tar(&[("a", b"1")]);
    let config = config("run", architecture(), &[&layer]);
    let (id, digest) = (digest(&config), digest(&layer));
    let name = digest.strip_prefix("sha256:").unwrap();
    // Exactly what version 0.1 wrote.
    let record = format!(
        r#"{{"id":"{id}","references":["docker.io/library/web:1"],"created":"2024-01-02T03:04:05Z","size_bytes":1,"config":{{"user":"1:2","env":["A=b"],"entrypoint":[],"cmd":["run"],"working_dir":"/w","exposed_ports":["80/tcp"],"volumes":[],"labels":{{"k":"v"}},"stop_signal":"SIGINT","healthcheck":null}},"architecture":"{}","os":"linux","layers":["{name}"],"layer_bytes":[1]}}"#,
        architecture()
    );
    for (path, content) in [
        (format!("images/{}.json", id.strip_prefix("sha256:").unwrap()), record.as_bytes()),
        (format!("configs/{}.json", id.strip_prefix("sha256:").unwrap()), &config),
        (format!("layers/{name}/a"), b"1"),
    ] {
        let path = root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
    let store = ImageStore::open(root).unwrap();
    let image = store.find("web:1").unwrap();
    assert_eq!((image.id.to_string(), image.config.cmd.as_slice()), (id, ["run".to_owned()].as_slice()));
    assert_eq!(store.history(&image).unwrap()[0].size_bytes, 1);
    store.used(&image.id);
    assert!(!store.send("web:1").unwrap().is_original(), "its archive is not known");
    let other = load(&store, "other", &[&layer]);
    assert_eq!(store.find("other").unwrap().id, other);
    assert_eq!(store.remove("web:1", false).unwrap().len(), 2);
}
