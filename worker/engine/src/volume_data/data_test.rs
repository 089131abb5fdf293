//! Two nodes with real volumes, whose containers are only entries in the table.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_durable::Database;
use skep_keeper::config::ProcessConfig;
use skep_macros::boxed_async;
use skep_model::{BoundVolume, Labels};
use skep_runtime::Env;

use super::data::Result;
use super::writers::Writers;
use super::{PointOptions, SendRequest, Sent, Source, VolumeData};
use crate::containers::exec::run_program::ProgramResult;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::state::{ContainerState, Phase};
use crate::containers::store::table::ContainerTable;
use crate::volumes::{KEPT_FROM, Volumes};
use crate::{EngineEvents, StoredMount};

/// Notes what it is asked to do. A command's exit code is its first word, and a freeze with `fragile` does not hold.
#[derive(Debug, Default)]
struct Calls(Mutex<Vec<String>>);

#[boxed_async]
impl Writers for Calls {
    async fn run(
        &self,
        id: &str,
        process: &ProcessConfig,
        _: Duration,
        _: Option<std::os::fd::OwnedFd>,
    ) -> Result<ProgramResult> {
        self.0.lock().push(format!("run {id}"));
        let mut ended = ProgramResult::default();
        ended.exit_code = process.args[0].parse().ok();
        Ok(ended)
    }

    fn freeze(&self, ids: &[String], _: Duration) -> skep_keeper::Result<u64> {
        self.0.lock().push(format!("freeze {}", ids.join(" ")));
        Ok(ids.iter().any(|id| id == "fragile").into())
    }

    fn thaw(&self, freeze: u64) -> skep_keeper::Result<bool> {
        self.0.lock().push("thaw".into());
        Ok(freeze == 0)
    }
}

pub(super) struct Node {
    pub(super) home: tempfile::TempDir,
    database: Database,
    pub(super) table: Arc<ContainerTable>,
    calls: Arc<Calls>,
    pub(super) data: VolumeData,
}

impl Node {
    pub(super) async fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let database = Database::open(home.path().join("node")).unwrap();
        Self::open(home, database).await
    }

    async fn open(home: tempfile::TempDir, database: Database) -> Self {
        let (table, calls) = (Arc::new(ContainerTable::default()), Arc::new(Calls::default()));
        let place = (home.path().join("volumes"), database.clone());
        let volumes = Volumes::open(&Env::real(), &EngineEvents::new(), place, table.clone()).await.unwrap();
        let data = VolumeData::open(Arc::new(volumes), table.clone(), calls.clone()).await.unwrap();
        Self { home, database, table, calls, data }
    }

    pub(super) async fn restarted(self) -> Self {
        Self::open(self.home, self.database).await
    }

    pub(super) fn path(&self, below: &str) -> PathBuf {
        self.home.path().join("volumes").join(below)
    }

    pub(super) async fn write(&self, volume: &str, text: &str) {
        let labels = Labels::from([("first".to_owned(), text.to_owned())]);
        self.data.volumes.create(volume, labels, Labels::new()).await.unwrap();
        fs::write(self.data.volumes.path(volume).join("file"), text).unwrap();
    }

    /// Each volume as `name=content`.
    pub(super) fn contents(&self) -> Vec<String> {
        let read = |name: &String| fs::read_to_string(self.data.volumes.path(name).join("file")).unwrap();
        self.data.volumes.report().get().names.iter().map(|name| format!("{name}={}", read(name))).collect()
    }

    pub(super) fn label(&self, volume: &str, label: &str) -> String {
        self.data.volumes.get(volume).unwrap().labels[label].clone()
    }

    pub(super) fn container(&self, id: &str, of_task: bool, phase: Phase) {
        let mounts = vec![StoredMount { name: "db".into(), ..StoredMount::default() }];
        let task = of_task.then(|| id.to_owned());
        let info = ContainerInfo { id: id.into(), name: id.into(), task, mounts, ..ContainerInfo::default() };
        self.table.insert(info, ContainerState { phase, ..ContainerState::default() });
    }

    pub(super) async fn send(
        &self,
        to: &Self,
        source: Source<'_>,
        label: &str,
    ) -> (Result<Sent>, Result<()>) {
        let ((ours, theirs), volumes) = (UnixStream::pair().unwrap(), group());
        let sending = SendRequest {
            key: "k",
            volumes: &volumes,
            source,
            label,
            taken_at: skep_model::Timestamp::from_nanos(1),
        };
        tokio::join!(
            self.data.send(sending, ours, Arc::default()),
            to.data.receive("k", &volumes, Vec::new(), theirs)
        )
    }
}

/// A volume with whatever data.
pub(super) fn any(name: &str) -> BoundVolume {
    BoundVolume { name: name.into(), ..BoundVolume::default() }
}

fn group() -> Vec<String> {
    vec!["db".into(), "wal".into()]
}

pub(super) fn options(before: &[&str], freeze_limit: Duration) -> PointOptions {
    PointOptions {
        before: before
            .iter()
            .map(|word| super::BackupCommand {
                words: vec![(*word).to_owned()],
                volume: "db".into(),
                runs_in: Vec::new(),
            })
            .collect(),
        before_timeout: LONG,
        freeze_limit,
    }
}

pub(super) const LONG: Duration = Duration::from_secs(600);

pub(super) async fn with_group() -> Node {
    let node = Node::new().await;
    node.write("db", "rows").await;
    node.write("wal", "log").await;
    node
}

#[tokio::test]
async fn a_point_in_time_freezes_all_users_and_always_thaws() {
    let (node, volumes) = (with_group().await, group());
    let take =
        async |before: &[&str], limit| node.data.point_in_time("k", &volumes, &options(before, limit)).await;
    let calls = || std::mem::take(&mut *node.calls.0.lock());
    assert_eq!(take(&["1"], Duration::ZERO).await.unwrap().cost.frozen_ms, 0);
    node.container("alone", false, Phase::Running);
    node.container("task", true, Phase::Running);
    node.container("ended", true, Phase::Exited);
    let point = take(&["0", "0"], LONG).await.unwrap();
    node.write("db", "later").await;
    assert_eq!(fs::read_to_string(point.path("db").join("file")).unwrap(), "rows");
    assert_eq!(calls(), ["run task", "run task", "freeze task alone", "thaw"]);
    drop(point);

    let failure = take(&["3"], LONG).await.unwrap_err().to_string();
    assert_eq!(failure, "the command before the copy, in task, ended with exit code 3");
    assert!(take(&[], Duration::ZERO).await.unwrap_err().to_string().contains("writes a dump"));
    assert_eq!(calls(), ["run task", "freeze task alone", "thaw"]);
    node.container("fragile", false, Phase::Running);
    assert!(take(&[], LONG).await.unwrap_err().to_string().contains("started or killed"));

    node.data.keep_mirrors(&BTreeSet::from(["k".to_owned()])).await;
    assert!(node.path(".mirrors/k").exists());
    node.data.keep_mirrors(&BTreeSet::new()).await;
    assert!(!node.path(".mirrors/k").exists());
}

#[tokio::test]
async fn volumes_are_read_in_place_only_if_none_of_them_is_in_use_or_changes() {
    let (node, volumes) = (Node::new().await, group());
    for name in &volumes {
        node.data.volumes.create(name, Labels::new(), Labels::new()).await.unwrap();
    }
    node.container("task", true, Phase::Running);
    assert!(node.data.stopped(&volumes).await.is_none());
    node.container("task", true, Phase::Exited);
    let stopped = node.data.stopped(&volumes).await.unwrap();
    assert_eq!(stopped.path("db"), Some(node.path("db/_data")));
    assert!(node.data.are_unchanged(stopped).await);
    let stopped = node.data.stopped(&volumes).await.unwrap();
    node.write("wal", "log").await;
    assert!(!node.data.are_unchanged(stopped).await);
}

#[tokio::test]
async fn a_group_moves_and_the_old_data_is_kept() {
    let (from, to, volumes) = (with_group().await, Node::new().await, ["db", "wal"].map(any));
    to.write("db", "old").await;
    from.container("task", true, Phase::Running);
    from.send(&to, Source::Live, "").await.0.unwrap();
    let promote = async |label, order| to.data.promote("k", &volumes, label, order, "-old").await;
    assert_eq!(promote(None, "o1").await.unwrap_err().to_string(), "this node has no whole copy of db, wal");
    let (sent, received) = from.send(&to, Source::Stopped, "last").await;
    assert!(sent.is_err() && received.unwrap_err().to_string().contains("container task still runs"));

    from.write("db", "more rows").await;
    from.container("task", true, Phase::Exited);
    assert_eq!(from.send(&to, Source::Stopped, "last").await.0.unwrap().size_bytes, 12);
    assert!(promote(Some("other"), "o1").await.unwrap_err().to_string().ends_with("is last, not other"));
    to.container("alone", false, Phase::Exited);
    assert!(promote(None, "o1").await.unwrap_err().to_string().ends_with("remove alone first"));
    to.table.remove("alone");
    for _ in 0..2 {
        assert_eq!(promote(Some("last"), "o1").await.unwrap(), "last");
        assert_eq!(to.contents(), ["db=more rows", "db-old=old", "wal=log"]);
    }
    assert!(promote(None, "o2").await.is_err());
    let to = to.restarted().await;
    assert_eq!((to.label("db", "first"), to.label("db-old", KEPT_FROM)), ("rows".into(), "db".into()));

    assert_eq!(from.data.set_aside(&any("db"), "-moved").await.unwrap().unwrap(), "db-moved");
    assert_eq!(from.data.set_aside(&any("db"), "-moved").await.unwrap(), None);
    from.write("db", "again").await;
    assert_eq!(from.data.set_aside(&any("db"), "-moved").await.unwrap().unwrap(), "db-moved-2");
    from.data.volumes.remove("db-moved", false).await.unwrap();
    assert_eq!(from.restarted().await.contents(), ["db-moved-2=again", "wal=log"]);
}

#[tokio::test]
async fn a_promotion_that_stops_halfway_is_finished_at_the_next_start() {
    let (from, to) = (with_group().await, Node::new().await);
    let point = from.data.point_in_time("k", &group(), &options(&[], LONG)).await.unwrap();
    from.send(&to, Source::Point(&point), "p1").await.0.unwrap();
    fs::write(to.path("wal"), "in the way").unwrap();
    assert!(to.data.promote("k", &["db", "wal"].map(any), None, "o1", "-old").await.is_err());
    assert_eq!(to.contents(), ["db=rows"]);
    fs::remove_file(to.path("wal")).unwrap();
    let to = to.restarted().await;
    assert_eq!(to.contents(), ["db=rows", "wal=log"]);
    assert_eq!(to.data.promote("k", &["db", "wal"].map(any), None, "o1", "-old").await.unwrap(), "p1");
}

#[tokio::test]
async fn a_restore_replaces_a_volume_once() {
    let node = with_group().await;
    for text in ["restored", "repeated"] {
        let staging = node.data.staging(&any("db")).await.unwrap();
        fs::write(staging.path().join("file"), text).unwrap();
        assert_eq!(node.data.install(staging, &any("db"), "o1", "-old").await.unwrap().unwrap(), "db-old");
    }
    assert_eq!(node.contents(), ["db=restored", "db-old=rows", "wal=log"]);
    assert!(
        node.data.installed("db", "o1")
            && !node.data.installed("db", "o2")
            && !node.data.installed("wal", "o1")
    );
    assert_eq!(node.label("db", "first"), "rows");

    // A crash after the records were changed, with neither directory renamed yet; and a restore that had not ended.
    node.database.tree("volumes").unwrap().remove(b"db").unwrap();
    fs::rename(node.path("db"), node.path(".staging-1")).unwrap();
    fs::rename(node.path("db-old"), node.path("db")).unwrap();
    fs::create_dir_all(node.path(".staging-2/_data")).unwrap();
    let node = node.restarted().await;
    assert_eq!(node.contents(), ["db=restored", "db-old=rows", "wal=log"]);
    assert!(node.data.installed("db", "o1") && !node.path(".staging-2").exists());
}

#[tokio::test]
async fn volumes_with_driver_options_are_refused() {
    let node = Node::new().await;
    let tmpfs = ["type", "device"].map(|name| (name.to_owned(), "tmpfs".to_owned())).into();
    node.data.volumes.create("db", Labels::new(), tmpfs).await.unwrap();
    let errors = [
        node.data.point_in_time("k", &["db".into()], &options(&[], LONG)).await.unwrap_err(),
        node.data.staging(&any("db")).await.unwrap_err(),
        node.data.set_aside(&any("db"), "-old").await.unwrap_err(),
    ];
    assert!(errors.iter().all(|error| error.to_string().contains("driver options")), "{errors:?}");
}
