//! The ids of data, and the anonymous volumes and directories of slots.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use skep_model::{
    AdoptedTask, BoundVolume, ContainerSpec, DataId, Labels, Mount, MountKind, NodeData, TaskData, TaskId,
    VolumeMount, directory_volume,
};

use super::CopySources;
use super::Source;
use super::data_test::{LONG, Node, any, options, with_group};
use crate::StoredMount;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::state::{ContainerState, Phase};
use crate::containers::store::id::container_id;
use crate::volumes::{KEPT_FROM, volume_name};

impl Node {
    fn reported(&self) -> NodeData {
        self.data.volumes.report().get().data
    }

    fn bound(&self, name: &str) -> BoundVolume {
        BoundVolume { id: self.reported().volume(name).unwrap().id, ..any(name) }
    }

    /// Starts task 1 with a mount.
    fn start(&self, mount: StoredMount) {
        let now = self.data.volumes.now_ns();
        let info = ContainerInfo {
            id: container_id(TaskId::new(1)),
            name: "db.1.x".into(),
            task: Some("x".into()),
            image_id: "v1".into(),
            labels: [("com.docker.swarm.service.name".to_owned(), "db".to_owned())].into(),
            mounts: vec![mount],
            created_ns: now,
            ..ContainerInfo::default()
        };
        self.table.insert(
            info,
            ContainerState { phase: Phase::Running, started_ns: now, ..ContainerState::default() },
        );
    }

    /// Starts it on an anonymous volume with a file from its image, and returns the volume's name.
    fn start_anonymous(&self) -> String {
        self.data.volumes.ready("c", &spec()).unwrap();
        let name = volume_name("c", &VolumeMount::default(), "/d");
        let file = fs::File::create(self.data.volumes.path(&name).join("of-image")).unwrap();
        file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
        self.start(StoredMount {
            name: name.clone(),
            target: "/d".into(),
            anonymous: true,
            ..StoredMount::default()
        });
        name
    }

    async fn remove_task(&self) {
        let container = self.table.remove(&container_id(TaskId::new(1))).unwrap();
        self.data.volumes.leave(&container.info.mounts, true).await.unwrap();
    }
}

fn spec() -> ContainerSpec {
    let mount =
        Mount { target: "/d".into(), kind: MountKind::Volume(VolumeMount::default()), read_only: false };
    ContainerSpec { mounts: vec![mount], ..ContainerSpec::default() }
}

fn task(number: u128) -> AdoptedTask {
    let data = TaskData { keeps_anonymous: true, ..TaskData::default() };
    AdoptedTask { task: TaskId::new(number), service: "db".into(), slot: 1, data }
}

fn read(directory: impl AsRef<Path>) -> String {
    fs::read_to_string(directory.as_ref().join("file")).unwrap()
}

#[tokio::test]
async fn an_id_outlives_its_directory_and_the_file_wins() {
    let node = with_group().await;
    let db = node.bound("db");
    skep_files::remove(node.path("db")).unwrap();
    fs::write(node.path("wal/id.json"), r#""7.1""#).unwrap();
    fs::create_dir_all(node.path("older/_data")).unwrap();
    let node = node.restarted().await;
    assert_eq!(node.bound("db"), db);
    assert_eq!(node.bound("wal").id, DataId { history: 7, branch: 1 });
    assert!(db.id.is_known() && node.bound("older").id.is_known());
    node.write("db", "anew").await;
    assert_ne!(node.bound("db"), db);
    assert_eq!(node.restarted().await.reported().removed, [db.id]);
}

#[tokio::test]
async fn a_task_needs_its_data_unless_that_was_removed() {
    let node = with_group().await;
    let data = TaskData { volumes: vec![node.bound("db"), any("new")], ..TaskData::default() };
    node.data.check_task(&data).await.unwrap();
    node.data.volumes.rename("db", "other").await.unwrap();
    assert!(node.data.check_task(&data).await.unwrap_err().to_string().contains("is missing"));
    node.write("db", "namesake").await;
    assert!(node.data.check_task(&data).await.unwrap_err().to_string().contains("other data"));
    assert_eq!(node.data.set_aside(&data.volumes[0], "-old").await.unwrap(), None);
    node.data.volumes.remove("other", false).await.unwrap();
    node.data.check_task(&data).await.unwrap();
}

#[tokio::test]
async fn a_rename_is_checked_and_outlives_a_crash() {
    let node = with_group().await;
    let id = node.bound("wal").id;
    node.container("task", true, Phase::Running);
    for (name, new) in [("db", "free"), ("wal", "db"), ("wal", "wal"), ("wal", "../x"), ("none", "free")] {
        assert!(node.data.volumes.rename(name, new).await.is_err(), "{name} {new}");
    }
    node.data.volumes.rename("wal", "free").await.unwrap();
    fs::rename(node.path("free"), node.path("wal")).unwrap();
    let node = node.restarted().await;
    assert_eq!(node.contents(), ["db=rows", "free=log"]);
    assert_eq!((node.bound("free").id, node.label("free", "first")), (id, "log".to_owned()));
}

#[tokio::test]
async fn an_anonymous_volume_outlives_its_container_only_if_written() {
    for writes in [false, true] {
        let node = Node::new().await;
        let name = node.start_anonymous();
        assert_eq!(node.reported(), NodeData::default());
        node.data.adopt(&task(1)).await.unwrap();
        assert!(node.reported().volume(&name).unwrap().dispensable && node.contents().is_empty());
        if writes {
            fs::write(node.data.volumes.path(&name).join("file"), "rows").unwrap();
        }
        node.remove_task().await;
        let node = node.restarted().await;
        let NodeData { volumes, removed, .. } = node.reported();
        assert_eq!([volumes.len(), node.contents().len()], [usize::from(writes); 2]);
        assert!(
            removed.is_empty() && volumes.iter().all(|volume| !volume.dispensable && volume.owner.is_some())
        );
    }
}

#[tokio::test]
async fn a_successor_reuses_a_volume_unless_it_only_has_another_images_files() {
    let (node, spec) = (Node::new().await, spec());
    let (name, data) = (node.start_anonymous(), &node.data);
    assert!(
        data.reused(AdoptedTask { slot: 2, ..task(2) }, &spec, "v1".into(), CopySources::new())
            .await
            .unwrap()
            .names
            .is_empty()
    );
    assert_eq!(data.reused(task(2), &spec, "v1".into(), CopySources::new()).await.unwrap().names["/d"], name);
    let fresh = data.reused(task(2), &spec, "v2".into(), CopySources::new()).await.unwrap();
    assert!(fresh.names.is_empty() && fresh.may_change);
    fs::write(data.volumes.path(&name).join("file"), "at SIGTERM").unwrap();
    assert_eq!(data.reused(task(2), &spec, "v2".into(), CopySources::new()).await.unwrap().names["/d"], name);
    node.write("moved", "rows").await;
    let mut bound = task(2);
    bound.data.volumes.push(BoundVolume { target: "/d/".into(), ..any("moved") });
    assert_eq!(
        data.reused(bound, &spec, "v1".into(), CopySources::new()).await.unwrap().names["/d"],
        "moved"
    );
}

#[tokio::test]
async fn a_written_directory_becomes_a_volume_even_after_a_restart() {
    let (node, mut task) = (Node::new().await, task(1));
    let directory = node.home.path().join("data");
    let path = directory.display().to_string();
    let name = directory_volume(&path);
    fs::create_dir(&directory).unwrap();
    fs::write(directory.join("file"), "checked out").unwrap();
    tokio::time::sleep(Duration::from_millis(20)).await;
    node.start(StoredMount { kind: "bind".into(), source: path.clone(), ..StoredMount::default() });
    task.data.directories.push(path.clone());
    node.data.adopt(&task).await.unwrap();
    node.data.volumes.look_at_all(&Default::default());
    assert_eq!((node.reported(), node.data.volumes.users(&name).len()), (NodeData::default(), 1));
    fs::write(directory.join("file"), "rows").unwrap();
    let node = node.restarted().await;
    node.data.volumes.start_watching().await;
    assert!(
        node.reported().volume(&name).is_some_and(|volume| volume.directory == path && !volume.dispensable)
    );
    node.data.volumes.remove(&name, false).await.unwrap();
    assert_eq!(read(&directory), "rows");
}

#[tokio::test]
async fn another_directory_in_the_place_of_the_data_begins_a_new_history() {
    let node = Node::new().await;
    let directory = node.home.path().join("data");
    let replace = |kept: &str| {
        fs::rename(&directory, directory.with_extension(kept)).unwrap();
        fs::create_dir(&directory).unwrap();
    };
    fs::create_dir(&directory).unwrap();
    let options = crate::volumes::bind_options(&directory.display().to_string());
    node.data.volumes.create("db", Labels::new(), options).await.unwrap();
    let first = node.bound("db");
    let data = TaskData { volumes: vec![first.clone()], ..TaskData::default() };
    replace("1");
    fs::write(directory.join("file"), "other rows").unwrap();
    node.start(StoredMount { name: "db".into(), ..StoredMount::default() });
    let refusal = node.data.check_data(vec![first.clone()]).await.unwrap_err().to_string();
    assert!(refusal.contains("while a container uses it") && node.bound("db") == first, "{refusal}");
    node.table.remove(&container_id(TaskId::new(1)));
    assert!(node.data.check_data(vec![first.clone()]).await.is_err(), "no backup takes it for the old data");
    node.data.check_task(&data).await.unwrap();
    assert!(node.bound("db").id.history != first.id.history && node.reported().removed == [first.id]);
}

#[tokio::test]
async fn a_directory_is_restored_and_saved_and_its_content_is_kept() {
    let node = Node::new().await;
    let path = node.home.path().canonicalize().unwrap().join("shop/data").display().to_string();
    let first = BoundVolume { id: DataId { history: 7, branch: 1 }, directory: path.clone(), ..any("db") };
    for (volume, order) in [(first.clone(), "o1"), (any("db"), "o2"), (any("db"), "o2")] {
        let staging = node.data.staging(&volume).await.unwrap();
        fs::write(staging.path().join("file"), order).unwrap();
        node.data.install(staging, &volume, order, "-old").await.unwrap();
    }
    assert!(node.bound("db").id.supersedes(first.id) && node.bound("db-old").id == first.id);
    assert_eq!(read(&node.reported().volume("db-old").unwrap().directory), "o1");
    let spelt = [("type", ""), ("o", "rw,rbind"), ("device", path.as_str())];
    let spelt = Labels::from(spelt.map(|(key, value)| (key.to_owned(), value.to_owned())));
    node.data.volumes.create("db", Labels::new(), spelt).await.unwrap();
    let point = node.data.point_in_time("k", &["db".into()], &options(&[], LONG)).await.unwrap();
    node.data.set_aside(&any("db"), "-gone").await.unwrap();
    assert_eq!([read(point.path("db")), read(&path)], ["o2", "o2"]);
    let around = BoundVolume { directory: node.home.path().display().to_string(), ..any("all") };
    assert!(node.data.staging(&around).await.unwrap_err().to_string().contains("--as"));
    node.start(StoredMount {
        kind: "bind".into(),
        source: format!("{path}-old/sub"),
        ..StoredMount::default()
    });
    let may_replace = |name: &str| node.data.check_only_tasks(&[name.to_owned()], true);
    assert!(may_replace("db-old").unwrap_err().to_string().contains("db.1.x mounts"));
    may_replace("db-gone").unwrap();
}

#[tokio::test]
async fn a_promotion_goes_by_history_and_keeps_the_rest() {
    let (from, to) = (with_group().await, Node::new().await);
    to.write("wal", "live").await;
    from.send(&to, Source::Stopped, "last").await.0.unwrap();
    let namesake = BoundVolume { id: DataId { history: 7, branch: 1 }, ..any("db") };
    assert!(to.data.promote("k", &[namesake], None, "o1", "-old").await.is_err());
    let id = DataId { branch: 5, ..from.bound("db").id };
    to.data.promote("k", &[BoundVolume { id, ..any("renamed") }], None, "o1", "-old").await.unwrap();
    assert_eq!(to.contents(), ["renamed=rows", "wal=live", "wal-old=log"]);
    assert_eq!([to.bound("renamed").id, to.bound("wal-old").id], [id, from.bound("wal").id]);
    assert_eq!(to.label("wal-old", KEPT_FROM), "wal");
}

#[tokio::test]
async fn a_promotion_of_an_older_version_is_finished() {
    let (from, to) = (with_group().await, Node::new().await);
    from.send(&to, Source::Stopped, "last").await.0.unwrap();
    let record = r#"{"order":"o1","label":"last","aside_suffix":"-old","volumes":{"db":{},"wal":{}}}"#;
    fs::write(to.path(".replicas/k/promotion.json"), record).unwrap();
    let to = to.restarted().await;
    assert_eq!(to.contents(), ["db=rows", "wal=log"]);
    assert!(to.bound("db").id.is_known());
}

#[tokio::test]
async fn a_mirror_takes_any_list_and_goes_only_when_idle() {
    let node = with_group().await;
    for (name, text) in [("db", "rows"), ("wal", "log")] {
        let point = node.data.point_in_time("k", &[name.into()], &options(&[], LONG)).await.unwrap();
        node.data.drop_idle_mirrors().unwrap();
        assert_eq!(read(point.path(name)), text);
    }
    node.data.drop_idle_mirrors().unwrap();
    assert!(!node.path(".mirrors/k").exists());
}

#[tokio::test]
async fn a_missing_bind_source_is_named() {
    let node = Node::new().await;
    let [there, missing] = ["", "missing"].map(|name| node.path(name).display().to_string());
    assert_eq!(node.data.missing_source(vec![there, missing.clone()]).await, Some(missing));
}

#[tokio::test]
async fn a_copy_takes_the_place_of_a_directory_on_any_file_system() {
    let (own_disk, other_disk) = (tempfile::tempdir().unwrap(), tempfile::tempdir_in("/dev/shm").unwrap());
    for disk in [own_disk.path(), other_disk.path()] {
        let (from, to, data) = (with_group().await, Node::new().await, disk.join("data"));
        fs::create_dir(&data).unwrap();
        fs::write(data.join("file"), "stale").unwrap();
        from.send(&to, Source::Stopped, "last").await.0.unwrap();
        let wanted = |directory: &Path| {
            [BoundVolume { directory: directory.display().to_string(), ..any("db") }, any("wal")]
        };
        let refusal =
            to.data.promote("k", &wanted(&data.join("file")), None, "o1", "-old").await.unwrap_err();
        assert!(refusal.to_string().contains("it is not a directory"), "{refusal}");
        to.data.promote("k", &wanted(&data), None, "o2", "-old").await.unwrap();
        assert_eq!([read(&data), read(disk.join("data-old"))], ["rows", "stale"]);
        assert_eq!(disk.read_dir().unwrap().count(), 2);
        assert_eq!(Path::new(&to.reported().volume("db").unwrap().directory), data);
    }
}
