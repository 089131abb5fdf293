//! A volume with its repository, and the programs of others.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};
use nix::sched::{CloneFlags, unshare};
use skep_backup::{
    Credentials, Location, Progress, Repository, RepositoryKey, Result, Retention, Saved, SnapshotMetadata,
    Storage, Target, TargetKey,
};
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};

use crate::samples::listing;

pub(crate) const ROOT: &str = "volumes/db/db.1";
pub(crate) const NEWEST: Retention =
    Retention { last: 1, hourly: 0, daily: 0, weekly: 0, monthly: 0, yearly: 0 };

pub(crate) struct Volume {
    pub(crate) directory: TempDir,
    pub(crate) source: PathBuf,
    pub(crate) key: TargetKey,
    pub(crate) repository_key: RepositoryKey,
    /// Each backup is made 11 hours after the last.
    time: Cell<Timestamp>,
}

impl Volume {
    pub(crate) fn new() -> Self {
        let (directory, key) = (tempfile::tempdir().unwrap(), TargetKey::generate());
        let source = directory.path().join("db");
        fs::create_dir(&source).unwrap();
        let time = Cell::new("2024-12-26T00:00:00Z".parse().unwrap());
        Self { directory, source, repository_key: key.repository(ROOT), key, time }
    }

    pub(crate) fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        let path = self.source.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        // As in a mirror, a changed file is a new one.
        fs::write(path.with_extension("new"), bytes).unwrap();
        fs::rename(path.with_extension("new"), path).unwrap();
    }

    pub(crate) fn open(&self, storage: Arc<dyn Storage>) -> Repository {
        Repository::open_or_create(storage, &self.repository_key).unwrap()
    }

    pub(crate) fn location(&self) -> Location {
        Location::Directory(self.directory.path().join("target"))
    }

    pub(crate) fn in_directory(&self) -> Repository {
        let network = Network::new();
        let target = network.target(self.location(), None);
        target.prepare(Some(&self.key)).unwrap();
        self.open(target.storage(ROOT))
    }

    pub(crate) fn about(&self) -> SnapshotMetadata {
        self.time.set(self.time.get() + SignedDuration::from_hours(11));
        SnapshotMetadata {
            time: self.time.get(),
            hostname: "node1".into(),
            name: "db".into(),
            tags: vec!["daily".into()],
        }
    }

    pub(crate) fn backup(&self, repository: &Repository) -> Result<Saved> {
        repository.backup(&self.source, &self.about(), &Progress::default())
    }

    pub(crate) fn restore(&self, repository: &Repository, id: &str) -> Result<PathBuf> {
        let into = tempfile::tempdir_in(&self.directory).unwrap().keep();
        repository.restore(id, &into, &Progress::default()).map(|()| into)
    }

    pub(crate) fn restored(&self, repository: &Repository, id: &str) -> BTreeMap<PathBuf, String> {
        listing(&self.restore(repository, id).unwrap())
    }

    /// Runs restic, which must succeed, and returns its output.
    pub(crate) fn restic(&self, location: &Location, arguments: &[&str]) -> String {
        let Credentials { access_key, secret_key, .. } = credentials();
        let output = program("restic")
            .env("RESTIC_PASSWORD", self.key.to_string())
            .envs([("AWS_ACCESS_KEY_ID", access_key), ("AWS_SECRET_ACCESS_KEY", secret_key)])
            .current_dir(&self.directory)
            .args(["--no-cache", "-r", &location.restic_url(ROOT)])
            .args(arguments)
            .output()
            .unwrap();
        let (text, errors) =
            (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        assert!(output.status.success(), "restic {arguments:?}:\n{text}{errors}");
        text.into_owned()
    }

    /// restic must find nothing wrong, not even something harmless, and restore what the source has now.
    pub(crate) fn check_with_restic(&self, location: &Location) {
        let said = self.restic(location, &["check", "--read-data"]);
        assert!(said.contains("no errors were found") && !said.contains("non-critical"), "{said}");
        let into = tempfile::tempdir_in(&self.directory).unwrap();
        self.restic(location, &["restore", "--no-lock", "latest", "--target", into.path().to_str().unwrap()]);
        assert_eq!(listing(&into.path().join("db")), listing(&self.source));
    }
}

pub(crate) fn credentials() -> Credentials {
    Credentials {
        access_key: "test-access".into(),
        secret_key: "test/secret+key".into(),
        session_token: String::new(),
    }
}

pub(crate) fn program(name: &str) -> Command {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/backup-tools/bin").join(name);
    let mut command = Command::new(path);
    command.env_clear();
    command
}

/// What HTTP needs.
pub(crate) struct Network {
    pub(crate) runtime: Runtime,
    pub(crate) client: reqwest::Client,
}

impl Network {
    pub(crate) fn new() -> Self {
        let tls = skep_http::tls_trusting(Vec::new()).unwrap();
        let client = skep_http::client_builder(tls).no_proxy().build().unwrap();
        Self { runtime: Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap(), client }
    }

    /// Moves this thread, and all that it starts, to a network of its own that has only the loopback link.
    pub(crate) fn private() -> Self {
        unshare(CloneFlags::CLONE_NEWNET).unwrap();
        assert!(Command::new("ip").args(["link", "set", "lo", "up"]).status().unwrap().success());
        Self::new()
    }

    pub(crate) fn target(&self, location: Location, credentials: Option<Credentials>) -> Target {
        Target::new(location, credentials, self.runtime.handle().clone(), self.client.clone())
    }
}

/// For tests that change the namespaces of their thread.
pub(crate) fn on_own_thread(test: impl FnOnce() + Send + 'static) {
    std::thread::spawn(test).join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}
