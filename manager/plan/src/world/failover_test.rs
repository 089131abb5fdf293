//! Tests when a volume fails over by itself, and what its new node must have.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    Change, DataId, Device, KEEP_DATA_LABEL, Mount, MountKind, Node, NodeId, NodeState, NodeVolume,
    STOPPED_LABEL, ServiceMode, ServiceSpec, VolumeStep, directory_volume,
};

use super::fixture::World;
use super::groups_test::copies;
use crate::groups::{Request, duties};
use crate::readopt_tasks;

const MINUTE: Duration = Duration::from_secs(60);

#[test]
fn an_automatic_failover_waits_for_the_lease_and_the_old_node_does_not_get_its_task_back() {
    let mut world = World::protected(Some(copies(2, true)));
    world.go_to(None);
    world.set_state(3, NodeState::Down);
    world.wait(60 * MINUTE);
    assert_eq!((world.step(), world.homes()), (None, vec![0]));
    world.change_node(3, |node| node.status.lease_expired = true);
    let (VolumeStep::Promote, to) = world.step().unwrap() else { panic!("{:?}", world.group()) };
    assert_eq!(duties(&world.view(), NodeId::new(3 - to), |_, _| Default::default()).inbound, []);
    assert_eq!(readopt_tasks(&world.view(), world.view().node(NodeId::new(3)).unwrap(), &[], world.now), []);
    world.order_ends("");
    assert_eq!(world.homes(), [to]);
    world.set_state(3, NodeState::Ready);
    assert_eq!(
        duties(&world.view(), NodeId::new(3), |_, _| Default::default()).orders,
        [],
        "its task has not reported its end"
    );
    world.work();
    assert_eq!(
        duties(&world.view(), NodeId::new(3), |_, _| Default::default()).orders[0].step,
        VolumeStep::SetAside
    );
}

#[test]
fn an_automatic_failover_tries_each_copy_until_a_node_has_the_paths() {
    let mut world = World::protected(Some(copies(3, true)));
    let fourth = Node { id: NodeId::new(4), ..Node::clone(world.view().node(NodeId::new(1)).unwrap()) };
    world.write(vec![Change::Create(fourth.into())]);
    let mut spec = ServiceSpec::clone(&world.service().spec);
    let certificates = Mount { target: "/c".into(), kind: MountKind::bind("/etc/certs"), read_only: true };
    spec.task.container.mounts.push(certificates);
    world.deploy(spec);
    world.finish();
    world.go_to(None);
    world.wait(MINUTE);
    world.go_to(None);
    assert_eq!(world.holders().len(), 3);
    world.set_state(3, NodeState::Down);
    world.change_node(3, |node| node.status.lease_expired = true);
    let mut tried = BTreeSet::new();
    for _ in 0..3 {
        let (VolumeStep::Promote, to) = world.step().unwrap() else { panic!("{:?}", world.group()) };
        assert_eq!(world.duties_of(to).orders[0].paths, ["/etc/certs"]);
        tried.insert(to);
        world.order_ends("/etc/certs does not exist");
        assert!(world.volume_problems().contains("/etc/certs does not exist"), "{}", world.volume_problems());
        assert_eq!((world.homes(), world.holders().len()), (vec![0], 3));
        world.wait(Duration::from_secs(20));
    }
    assert_eq!(tried.len(), 3);
    world.order_ends("/etc/certs does not exist");

    world.request(Request::Failover { to: None, force: true }).unwrap();
    assert!(world.duties_of(world.step().unwrap().1).orders[0].paths.is_empty(), "the operator decides");
}

#[test]
fn a_move_and_a_failover_ask_for_devices_and_for_paths_with_their_templates_filled_in() {
    let mut world = World::protected(Some(copies(2, true)));
    let mut spec = ServiceSpec::clone(&world.service().spec);
    let kind = MountKind::bind("/srv/{{.Node.Hostname}}/{{.Task.Slot}}");
    spec.task.container.mounts.push(Mount { target: "/c".into(), kind, read_only: true });
    let device = Device { source: "/dev/fuse".into(), target: "/dev/f".into(), permissions: "rw".into() };
    spec.task.container.devices.push(device);
    world.deploy(spec);
    world.finish();
    world.go_to(None);
    world.request(Request::Move(Some(NodeId::new(2)))).unwrap();
    assert_eq!(world.duties_of(2).inbound[0].paths, ["/dev/fuse", "/srv/host2/1"]);
    world.order_ends("it does not exist");
    world.set_state(3, NodeState::Down);
    world.change_node(3, |node| node.status.lease_expired = true);
    let (_, to) = world.step().unwrap();
    assert_eq!(world.duties_of(to).orders[0].paths, ["/dev/fuse".into(), format!("/srv/host{to}/1")]);
}

#[test]
fn a_failover_does_not_ask_for_a_written_directory_even_if_no_task_runs() {
    for is_stopped in [false, true] {
        let mut world = World::protected(Some(copies(2, true)));
        let mut spec = ServiceSpec::clone(&world.service().spec);
        spec.labels.insert(KEEP_DATA_LABEL.into(), "true".into());
        for path in ["/srv/logs", "/srv/unwritten"] {
            let mount = Mount { target: path.into(), kind: MountKind::bind(path), read_only: false };
            spec.task.container.mounts.push(mount);
        }
        world.deploy(spec.clone());
        world.finish();
        let logs = NodeVolume {
            name: directory_volume("/srv/logs"),
            directory: "/srv/logs".into(),
            id: DataId { history: 1, branch: 0 },
            ..NodeVolume::default()
        };
        world.change_node(3, |node| {
            node.description.data.get_or_insert_default();
            node.description.put_volume(logs);
        });
        if is_stopped {
            spec.labels.insert(STOPPED_LABEL.into(), "1".into());
            world.deploy(ServiceSpec { mode: ServiceMode::Replicated { replicas: 0 }, ..spec });
            world.finish();
        }
        world.go_to(None);
        world.set_state(3, NodeState::Down);
        world.change_node(3, |node| node.status.lease_expired = true);
        let (VolumeStep::Promote, to) = world.step().unwrap() else { panic!("{:?}", world.group()) };
        assert_eq!(world.duties_of(to).orders[0].paths, ["/srv/unwritten"], "stopped: {is_stopped}");
    }
}

#[test]
fn a_failover_that_is_refused_leaves_the_task_to_its_old_node() {
    let mut world = World::protected(Some(copies(2, true)));
    world.go_to(None);
    world.set_state(3, NodeState::Down);
    world.change_node(3, |node| node.status.lease_expired = true);
    world.order_ends("/etc/certs does not exist");
    world.set_state(3, NodeState::Ready);
    world.work();
    assert_eq!(world.homes(), [3]);
}

#[test]
fn a_copy_beyond_max_loss_is_used_only_by_force() {
    let mut world = World::protected(Some(copies(1, true)));
    world.order_ends("");
    world.wait(6 * MINUTE);
    world.set_state(3, NodeState::Down);
    world.change_node(3, |node| node.status.lease_expired = true);
    assert!(
        world.step().is_none() && world.volume_problems().contains("lacks up to 6m of writes"),
        "{}",
        world.volume_problems()
    );
    assert!(world.request(Request::Failover { to: None, force: false }).unwrap_err().contains("--force"));
    world.request(Request::Failover { to: None, force: true }).unwrap();
    world.go_to(None);
    assert_ne!(world.homes(), [0]);
}
