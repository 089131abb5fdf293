//! Tests of version 1 alone, as on a node without a cgroup2 tree. (If there is one, tests/containers uses
//! both.)

use std::process::{Child, Command};

use super::*;

/// A process in a group of its own; killed and removed even if the test fails.
struct Held {
    hierarchies: Hierarchies,
    path: String,
    child: Child,
}

impl Held {
    fn new(name: &str) -> Self {
        let mut hierarchies = Hierarchies::detect().unwrap();
        hierarchies.unified = None;
        hierarchies.v1_root("freezer").expect("the machine has cgroup v1");
        let child = Command::new("/bin/busybox").args(["sleep", "1000"]).spawn().unwrap();
        // Each test has its own parent group, whose content is removed at the end.
        let path = format!("skep-group-test-{}-{name}/held", std::process::id());
        let held = Self { hierarchies, path, child };
        let resources = Resources { memory_bytes: Some(64 << 20), pids_max: Some(9), ..Resources::default() };
        held.group().create_v1(&resources, &[]).unwrap();
        for hierarchy in &held.hierarchies.v1 {
            let file = hierarchy.root.join(&held.path).join("cgroup.procs");
            write_file(&file, &held.child.id().to_string()).unwrap();
        }
        held
    }

    fn group(&self) -> Group<'_> {
        Group::new(&self.hierarchies, &self.path)
    }

    fn file(&self, controller: &str, file: &str) -> String {
        let root = self.hierarchies.v1_root(controller).unwrap();
        fs::read_to_string(root.join(&self.path).join(file)).unwrap().trim().to_owned()
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        let _ = self.group().freeze(false);
        let _ = self.child.kill();
        let _ = self.child.wait();
        let (parent, _) = self.path.split_once('/').unwrap();
        let left = tree::remove_children(&self.hierarchies, parent, Duration::from_secs(20));
        for root in self.hierarchies.roots() {
            let _ = fs::remove_dir(root.join(parent));
        }
        assert!(left.is_empty() || std::thread::panicking(), "{left:?}");
    }
}

#[test]
fn limits_devices_and_freezing() {
    let held = Held::new("limits");
    assert_eq!(held.file("memory", "memory.limit_in_bytes"), (64 << 20).to_string());
    assert_eq!(held.file("pids", "pids.max"), "9");
    assert!(held.file("devices", "devices.list").lines().any(|line| line == "c 1:3 rwm"));
    assert!(!held.file("devices", "devices.list").contains("a *:*"));
    held.group().freeze(true).unwrap();
    assert_eq!(held.file("freezer", "freezer.state"), "FROZEN");
    held.group().freeze(false).unwrap();
    assert_eq!(held.file("freezer", "freezer.state"), "THAWED");
}

#[test]
fn a_frozen_group_is_killed_and_removed() {
    let mut held = Held::new("frozen");
    held.group().freeze(true).unwrap();
    assert!(held.group().kill());
    held.child.wait().unwrap();
    for _ in 0..2000 {
        if held.group().remove().is_ok() {
            break;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    assert!(held.hierarchies.roots().all(|root| !root.join(&held.path).exists()));
}

#[test]
fn a_limit_without_its_controller_is_left_out() {
    let root = tempfile::tempdir().unwrap();
    fs::write(root.path().join("pids.max"), "").unwrap();
    let (unified, unified_controllers) = (Some(root.path().to_owned()), vec!["pids".into()]);
    let only_pids = Hierarchies { unified, unified_controllers, v1: Vec::new() };
    let wanted = Resources { pids_max: Some(5), memory_bytes: Some(64), ..Resources::default() };
    Group::new(&only_pids, "").update(&Resources::default(), &wanted).unwrap();
    assert_eq!(fs::read_to_string(root.path().join("pids.max")).unwrap(), "5");
    let nothing = Hierarchies::default();
    let group = Group::new(&nothing, "skep-none/x");
    group.update(&Resources::default(), &wanted).unwrap();
    assert_eq!(group.freeze(true).unwrap_err().kind, FailureKind::Limit);
}

#[test]
fn memory_is_limited_alone_where_swap_is_not_counted() {
    let group = tempfile::tempdir().unwrap();
    fs::write(group.path().join("memory.limit_in_bytes"), "").unwrap();
    let resources =
        Resources { memory_bytes: Some(64), memory_swap_bytes: Some(128), ..Resources::default() };
    for setting in v1::settings(&resources, None) {
        write_setting(group.path(), &setting).unwrap();
    }
    assert_eq!(fs::read_to_string(group.path().join("memory.limit_in_bytes")).unwrap(), "64");
    assert!(v2::settings(&resources).iter().any(|setting| setting.file == v2::SWAP_LIMIT));
    let other = Setting { controller: "pids", file: "pids.max", value: "9".into() };
    assert!(write_setting(group.path(), &other).is_err(), "other limits are needed");
}

#[test]
fn no_container_starts_without_a_device_filter() {
    let none = Hierarchies::default();
    let refused = Group::new(&none, "skep-test/none").create_v1(&Resources::default(), &[]).unwrap_err();
    assert!(refused.message.contains("the devices cgroup is not mounted"), "{refused}");
}
