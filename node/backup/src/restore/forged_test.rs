//! Restores repositories that a worker with the right key has filled with nonsense.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::format::{Blob, BlobKind, Id, compress};
use crate::repository::{Folder, Packer};
use crate::{Error, MemoryStorage, Progress, Repository, Result, TargetKey};

struct Forgery {
    repository: Repository,
    directory: tempfile::TempDir,
}

impl Forgery {
    fn new() -> Self {
        let key = TargetKey::generate().repository("a");
        let repository = Repository::open_or_create(Arc::new(MemoryStorage::default()), &key).unwrap();
        let directory = tempfile::tempdir().unwrap();
        fs::create_dir(directory.path().join("outside")).unwrap();
        fs::write(directory.path().join("outside/file"), "untouched").unwrap();
        Self { repository, directory }
    }

    fn store(&self, kind: BlobKind, id: Id, stored: &[u8], uncompressed_length: u32) -> Id {
        let progress = Progress::default();
        let files = self.repository.files(&progress);
        let packer = Packer::new(files);
        packer
            .add(Blob { id, kind, offset: 0, length: 0, uncompressed_length }, files.cipher.seal(stored))
            .unwrap();
        packer.finish().unwrap();
        id
    }

    fn data(&self, bytes: &[u8]) -> Id {
        self.store(BlobKind::Data, Id::of(bytes), bytes, 0)
    }

    fn tree(&self, nodes: &Value) -> Id {
        let json = format!(r#"{{"nodes":{nodes}}}"#).into_bytes();
        self.store(BlobKind::Tree, Id::of(&json), &json, 0)
    }

    /// Also checks that nothing beside the destination has changed.
    fn restore(&self, nodes: &Value) -> Result<()> {
        let progress = &Progress::default();
        let record = json!({"time": "2025-01-01T00:00:00Z", "tree": self.tree(nodes)});
        let id = self.repository.files(progress).write_json(Folder::Snapshots, &record).unwrap();
        let state = || {
            let changed = |name| fs::metadata(self.directory.path().join(name)).unwrap();
            ["outside", "outside/file"]
                .map(changed)
                .map(|found| (found.ctime_nsec(), found.mode(), found.uid(), found.len()))
        };
        let (before, into) = (state(), tempfile::tempdir_in(&self.directory).unwrap());
        let result = self.repository.restore(&id.to_string(), into.path(), progress);
        assert_eq!(state(), before);
        assert_eq!(fs::read_dir(self.directory.path().join("outside")).unwrap().count(), 1);
        assert_eq!(fs::read_dir(&self.directory).unwrap().count(), 2);
        drop(self.repository.verify(progress));
        result
    }
}

#[test]
fn nothing_is_written_outside() {
    let forgery = Forgery::new();
    let data = forgery.data(b"new");
    let file = |name: &str| json!({"name": name, "type": "file", "size": 3, "content": [data], "mode": 0o777, "uid": 7});
    let link =
        |target: &str| json!({"name": "a", "type": "symlink", "linktarget": target, "mode": 0o777, "uid": 7});
    let directory =
        |name: &str| json!({"name": name, "type": "dir", "subtree": forgery.tree(&json!([file("new")]))});
    for nodes in [
        json!([file("../outside/new")]),
        json!([directory("..")]),
        json!([link("../outside"), file("a/new")]),
        json!([link("../outside"), directory("a")]),
        json!([link("../outside/file"), file("a")]),
        json!([link("../outside"), directory(r"\x61")]),
    ] {
        assert!(matches!(forgery.restore(&nodes), Err(Error::Damaged(_))), "{nodes}");
    }
    // A file that claims to be a hard link to a symbolic link.
    let mut nodes = json!([link("../outside/file"), file("b")]);
    (nodes[0]["links"], nodes[1]["links"]) = (3.into(), 3.into());
    assert_eq!(forgery.restore(&nodes), Ok(()));
}

#[test]
fn wrong_lengths_and_references_are_damage() {
    let forgery = Forgery::new();
    let zeros = vec![0; 20 << 20];
    let packed = compress(&zeros).unwrap();
    let understated = forgery.store(BlobKind::Data, Id::of(b"1"), &packed, 10);
    let too_long = forgery.store(BlobKind::Data, Id::of(&zeros), &packed, 20 << 20);
    let misnamed = forgery.store(BlobKind::Data, Id::of(b"2"), b"ten bytes!", 0);
    let file = |id: Id, size: u64| json!([{"name": "a", "type": "file", "size": size, "content": [id]}]);
    for nodes in [
        file(understated, 10),
        file(too_long, 20 << 20),
        file(misnamed, 10),
        file(Id::of(b"absent"), 10),
        file(forgery.data(b"short"), u64::MAX),
        json!([{"name": "a", "type": "dir"}]),
        json!([{"name": "a", "type": "dir", "subtree": misnamed}]),
        json!([{"name": "a", "type": "file", "mtime": "never"}]),
    ] {
        assert!(matches!(forgery.restore(&nodes), Err(Error::Damaged(_))), "{nodes}");
    }
    let extremes = json!([{"name": "a", "type": "file", "uid": u32::MAX, "links": u64::MAX, "mtime": "9999-12-31T23:59:59Z"}]);
    assert_eq!(forgery.restore(&extremes), Ok(()));
}

#[test]
fn the_texts_of_a_snapshot_are_limited() {
    let repository = Forgery::new().repository;
    let (hostname, tags) = ("€".repeat(10_000), vec![""; 10_000]);
    let record =
        json!({"time": "2025-01-01T00:00:00Z", "tree": Id::of(b""), "hostname": hostname, "tags": tags});
    repository.files(&Progress::default()).write_json(Folder::Snapshots, &record).unwrap();
    let snapshot = repository.snapshots().unwrap().remove(0);
    assert_eq!((snapshot.hostname.len(), snapshot.tags.len()), (510, 32));
}
