//! Tests services that share the network namespace of another one.

use std::time::Duration;

use skep_model::{
    Availability, Mount, MountKind, NetworkMode, NodeId, ServiceId, ServiceSpec, TaskError, TaskState,
    UpdateState, VolumeMount,
};

use super::fixture::{World, is_to_run, spec};

const VPN: u128 = 1;
const APP: u128 = 2;

fn vpn(replicas: u64) -> ServiceSpec {
    ServiceSpec { name: "vpn".into(), ..spec(replicas) }
}

fn app(replicas: u64) -> ServiceSpec {
    let mut app = ServiceSpec { name: "app".into(), ..spec(replicas) };
    app.task.networks.clear();
    (app.task.network_mode, app.task.network_of) = (NetworkMode::None, "vpn".into());
    app
}

impl World {
    /// The slot and node of the owner of each task of `app`. Checks that both run, and on the same node.
    fn owners(&self) -> Vec<(u32, u128)> {
        let view = self.view();
        let owners = view.wanted_tasks(ServiceId::new(APP)).map(|task| {
            let owner = view.task(**task.network_of.as_ref().unwrap()).unwrap();
            assert!(owner.is_wanted() && owner.node == task.node && task.networks.is_empty());
            assert_eq!((owner.status.state, task.status.state), (TaskState::Running, TaskState::Running));
            (owner.slot, owner.node.map_or(0, NodeId::value))
        });
        owners.collect()
    }

    fn owner_slots(&self) -> Vec<u32> {
        self.owners().into_iter().map(|owner| owner.0).collect()
    }
}

#[test]
fn each_slot_follows_its_owner_through_failures_and_drains() {
    let mut world = World::new(3);
    world.deploy_as(APP, app(3));
    let missing = TaskError::DependencyMissing { service: "vpn".into() };
    assert_eq!(world.count(|task| task.status.error.as_deref() == Some(&missing)), 3);
    world.deploy_as(VPN, vpn(2));
    assert_eq!(
        world.count(|task| task.status.error_text().starts_with("waiting for service vpn to start")),
        3
    );
    world.finish();
    assert_eq!(world.owner_slots(), [1, 2, 1]);
    world.report(TaskState::Failed, |task| task.service == ServiceId::new(VPN) && task.slot == 2);
    world.finish();
    assert_eq!(world.owner_slots(), [1, 2, 1]);
    let drained = world.owners()[0].1;
    world.change_node(drained, |node| node.spec.availability = Availability::Drain);
    world.finish();
    assert!(world.owners().iter().all(|owner| owner.1 != drained));
}

#[test]
fn both_can_be_updated_at_once() {
    let mut world = World::new(2);
    let (mut vpn, mut app) = (vpn(2), app(2));
    for version in 0..2 {
        (vpn.task.force_update, app.task.force_update) = (version, version);
        world.deploy_as(APP, app.clone());
        world.deploy_as(VPN, vpn.clone());
        world.finish();
        assert_eq!(world.owner_slots(), [1, 2]);
    }
    assert!(world.view().services().all(|one| one.update.as_ref().unwrap().state == UpdateState::Completed));
}

#[test]
fn the_owner_goes_where_the_others_may_run() {
    let mut world = World::new(3);
    let mut app = app(1);
    app.task.placement.constraints.push(format!("node.id == {}", NodeId::new(3)));
    world.deploy_as(APP, app);
    world.deploy_as(VPN, vpn(1));
    world.finish();
    assert_eq!(world.owners(), [(1, 3)]);
}

#[test]
fn the_owner_goes_where_the_others_have_their_data() {
    let mut world = World::new(3);
    world.change_node(2, |node| node.description.volumes = vec!["data".into()]);
    let (mut vpn, mut app) = (vpn(1), app(1));
    let kind = MountKind::Volume(VolumeMount { name: "data".into(), ..VolumeMount::default() });
    app.task.container.mounts = vec![Mount { target: "/data".into(), kind, read_only: false }];
    world.deploy_as(APP, app);
    for version in 0..2 {
        vpn.task.force_update = version;
        world.deploy_as(VPN, vpn.clone());
        world.finish();
        assert_eq!(world.owners(), [(1, 2)]);
    }
}

#[test]
fn an_update_of_the_owner_waits_for_the_others() {
    let mut world = World::new(2);
    let mut vpn = vpn(2);
    world.deploy_as(APP, app(2));
    world.deploy_as(VPN, vpn.clone());
    world.finish();
    vpn.task.force_update = 1;
    world.deploy_as(VPN, vpn);
    let running = |world: &World, service| {
        world.count(|task| {
            task.service == ServiceId::new(service)
                && task.is_wanted()
                && task.status.state == TaskState::Running
        })
    };
    world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
    world.report(TaskState::Running, |task| task.service == ServiceId::new(VPN) && is_to_run(task));
    world.wait(Duration::from_secs(60));
    assert_eq!((running(&world, VPN), running(&world, APP)), (2, 1));
    world.finish();
    assert_eq!(world.owner_slots(), [1, 2]);
    assert_eq!(world.update().state, UpdateState::Completed);
}
