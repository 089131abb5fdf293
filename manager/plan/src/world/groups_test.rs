//! Tests the planning of moves, copies, backups and restores.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Availability, BackupPolicy, BackupTarget, Change, Mount, NodeId, NodeState, ObjectKey, OrderReport,
    ServiceSpec, TaskState, Timestamp, VolumeGroup, VolumePolicy, VolumeStep,
};

use super::fixture::{World, is_to_run};
use super::volumes_test::db;
use crate::groups::{Request, duties, protection, requested};

const MINUTE: Duration = Duration::from_secs(60);

pub(super) fn copies(copies: u32, auto_failover: bool) -> VolumePolicy {
    VolumePolicy { volume: "data".into(), copies, auto_failover, ..VolumePolicy::default() }
}

pub(super) fn hourly() -> VolumePolicy {
    let backup = Some(Box::new(BackupPolicy { cron: "@hourly".into(), ..BackupPolicy::default() }));
    VolumePolicy { backup, ..copies(0, false) }
}

impl World {
    /// Three nodes. The service runs on the last one with its volume `data`, which has this policy.
    pub(super) fn protected(policy: Option<VolumePolicy>) -> Self {
        let mut world = Self::with_data();
        world.write(vec![Change::Create(BackupTarget::new("s3", "/backups").into())]);
        world.deploy(ServiceSpec { volume_policies: policy.into_iter().collect(), ..db("data", 1) });
        world.work();
        world
    }

    pub(super) fn group(&self) -> Arc<VolumeGroup> {
        Arc::clone(self.view().volume_groups().max_by_key(|group| group.order.is_some()).unwrap())
    }

    pub(super) fn step(&self) -> Option<(VolumeStep, u128)> {
        self.group().order.as_ref().map(|order| (order.step, order.node.value()))
    }

    pub(super) fn request(&mut self, request: Request) -> Result<(), String> {
        let node =
            self.view().volumes().find(|record| record.name == "data" && record.slot == 1).unwrap().node;
        self.write(requested(&self.view(), self.now, node, "data", &request)?.0);
        self.settle();
        Ok(())
    }

    /// The node reports the end of the group's order.
    pub(super) fn order_ends(&mut self, error: &str) {
        let mut group = VolumeGroup::clone(&self.group());
        let order = group.order.as_mut().unwrap();
        order.report = OrderReport { data_at: order.data_at, ..OrderReport::ended(error) };
        let made = matches!(order.step, VolumeStep::Promote | VolumeStep::Install).then(|| order.clone());
        self.write(vec![Change::Update(group.into())]);
        match made.filter(|_| error.is_empty()) {
            Some(order) => self.has_installed(&order),
            None => self.settle(),
        }
    }

    /// Goes on until the group is at this step, or has nothing to do.
    pub(super) fn go_to(&mut self, wanted: Option<VolumeStep>) {
        while let Some((step, _)) = self.step().filter(|own| Some(own.0) != wanted) {
            if step == VolumeStep::Stop { self.work() } else { self.order_ends("") }
        }
    }

    pub(super) fn set_state(&mut self, node: u128, state: NodeState) {
        let since = self.now;
        self.change_node(node, |node| {
            (node.status.state, node.status.since, node.status.lease_expired) = (state, since, false)
        });
    }

    pub(super) fn remove_node(&mut self, id: u128) {
        let version = self.view().node(NodeId::new(id)).unwrap().meta.version;
        self.write(vec![Change::Remove { key: ObjectKey::Node(NodeId::new(id)), version }]);
        self.settle();
    }

    pub(super) fn volume_problems(&self) -> String {
        let group = self.group();
        format!("{:?}", protection(&self.view(), self.now, &group, &group.volumes[0]).problems)
    }

    pub(super) fn holders(&self) -> Vec<u128> {
        self.group().whole_copies().map(|copy| copy.node.value()).collect()
    }
}

#[test]
fn a_move_stops_the_task_only_for_the_last_pass_and_keeps_the_old_data() {
    let mut world = World::protected(None);
    assert_eq!(world.view().volume_groups().count(), 0, "a volume without a policy costs nothing");
    world.request(Request::Move(Some(NodeId::new(2)))).unwrap();
    assert_eq!((world.step(), world.homes()), (Some((VolumeStep::Presend, 3)), vec![3]));
    assert!(world.request(Request::Move(None)).unwrap_err().contains("in progress"));
    world.order_ends("");
    world.wait(60 * MINUTE);
    assert_eq!(
        (world.step(), world.homes()),
        (Some((VolumeStep::Stop, 3)), vec![0]),
        "the old task has not ended"
    );
    world.go_to(Some(VolumeStep::Promote));
    assert!(
        world.waits_for("waiting for volume data during its move")
            && duties(&world.view(), NodeId::new(2), |_, _| Default::default()).inbound.is_empty()
    );
    world.order_ends("");
    assert_eq!((world.homes(), world.warnings()), (vec![2], vec![]));
    assert_eq!(
        duties(&world.view(), NodeId::new(3), |_, _| Default::default()).orders[0].step,
        VolumeStep::SetAside
    );
    assert!(world.request(Request::Move(Some(NodeId::new(3)))).unwrap_err().contains("has not set aside"));
}

#[test]
fn whatever_fails_at_whichever_step_the_task_goes_where_the_whole_data_is() {
    for step in [VolumeStep::Presend, VolumeStep::Stop, VolumeStep::Send, VolumeStep::Promote] {
        for lost in
            [None, Some(2), Some(3)].into_iter().filter(|lost| lost.is_some() || step != VolumeStep::Stop)
        {
            let mut world = World::protected(None);
            world.request(Request::Move(Some(NodeId::new(2)))).unwrap();
            world.go_to(Some(step));
            match lost {
                Some(node) => world.set_state(node, NodeState::Down),
                None => world.order_ends("the disk is full"),
            }
            let goes_on = (step, lost) == (VolumeStep::Promote, Some(3));
            assert_eq!(world.group().active().is_some(), goes_on, "{step:?} {lost:?}");
            world.go_to(None);
            lost.into_iter().for_each(|node| world.set_state(node, NodeState::Ready));
            world.work();
            assert_eq!(
                (world.homes(), world.running()),
                (vec![if goes_on { 2 } else { 3 }], 1),
                "{step:?} {lost:?}"
            );
            let may_have_promoted = (step, lost) == (VolumeStep::Promote, Some(2));
            assert_eq!(
                world.group().leftovers.iter().any(|order| order.node.value() == 2),
                may_have_promoted
            );
        }
    }
}

#[test]
fn services_that_share_volumes_move_together_to_a_node_that_fits_all() {
    let mut world = World::protected(None);
    let mut other = ServiceSpec { name: "other".into(), ..db("files", 1) };
    other
        .task
        .container
        .mounts
        .push(Mount { target: "/shared".into(), ..db("data", 1).task.container.mounts[0].clone() });
    other.task.placement.constraints = vec!["node.hostname!=host1".into()];
    world.deploy_as(78, other);
    world.work();
    world.change_node(3, |node| node.description.volumes = vec!["data".into(), "files".into()]);
    assert!(
        world.request(Request::Move(Some(NodeId::new(1)))).unwrap_err().contains("host1 cannot run other")
    );
    world.request(Request::Move(None)).unwrap();
    world.go_to(None);
    assert_eq!((world.group().names(), world.homes()), (vec!["data".into(), "files".into()], vec![2, 2]));
}

#[test]
fn a_drain_keeps_the_task_running_until_a_node_has_taken_its_volume() {
    let mut world = World::protected(None);
    world.change_node(3, |node| node.spec.availability = Availability::Drain);
    let first = world.group().active().unwrap().to;
    world.order_ends("the disk is full");
    assert!(
        world.count(is_to_run) == 0
            && world.homes() == [3]
            && world.volume_problems().contains("the disk is full")
    );
    world.wait(MINUTE);
    let second = world.group().active().unwrap().to;
    world.go_to(None);
    assert!(first != second && world.homes() == [second.value()]);
}

#[test]
fn a_task_that_ends_before_its_volume_has_left_starts_again_on_the_drained_node() {
    let mut world = World::protected(None);
    world.change_node(3, |node| node.spec.availability = Availability::Drain);
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    world.wait(MINUTE);
    world.work();
    assert_eq!((world.running(), world.homes()), (1, vec![3]), "after a crash");
    world.go_to(Some(VolumeStep::Send));
    assert_eq!((world.running(), world.homes()), (0, vec![0]), "nothing writes during the last pass");
    world.order_ends("the disk is full");
    world.work();
    assert_eq!((world.running(), world.homes()), (1, vec![3]), "after a failed move");
    world.wait(MINUTE);
    world.go_to(None);
    world.work();
    assert!(world.running() == 1 && world.homes() != [3]);
}

#[test]
fn a_drain_that_is_taken_back_stops_nothing() {
    let mut world = World::protected(None);
    for availability in [Availability::Drain, Availability::Active] {
        world.change_node(3, |node| node.spec.availability = availability);
    }
    assert_eq!((world.step(), world.count(|task| !task.is_wanted())), (None, 0));
}

#[test]
fn a_copy_in_a_bad_place_stays_until_there_is_another() {
    let mut world = World::protected(Some(copies(1, false)));
    world.order_ends("");
    let [first] = world.holders()[..] else { panic!("one copy") };
    world.wait(MINUTE / 2);
    assert_eq!((world.step(), world.volume_problems().as_str()), (None, "[]"));
    world.change_node(first, |node| node.spec.availability = Availability::Drain);
    world.wait(MINUTE);
    world.order_ends("no room");
    assert!(world.holders() == [first] && world.group().copies.len() == 2);
    for _ in 0..2 {
        world.wait(MINUTE);
        world.order_ends("");
    }
    assert_eq!(world.holders(), [3 - first]);
    assert_eq!(duties(&world.view(), NodeId::new(first), |_, _| Default::default()).copies, []);
}

#[test]
fn copies_stay_while_they_may_be_all_that_is_left() {
    let mut world = World::protected(Some(copies(2, false)));
    world.order_ends("");
    world.set_state(3, NodeState::Down);
    world.remove_service();
    world.wait(600 * MINUTE);
    assert_eq!(world.holders().len(), 2);
    world.set_state(3, NodeState::Ready);
    world.work();
    assert_eq!(world.holders().len(), 2, "the stack may be deployed again");
    world.change_node(3, |node| node.description.volumes.clear());
    assert_eq!(world.view().volume_groups().count(), 0);
}

#[test]
fn a_task_on_a_file_server_is_replaced_only_when_its_lease_is_over() {
    let mut spec = ServiceSpec { volume_policies: vec![copies(0, true)], ..db("data", 1) };
    let skep_model::MountKind::Volume(volume) = &mut spec.task.container.mounts[0].kind else {
        panic!("a volume")
    };
    volume.options.insert("type".into(), "nfs".into());
    let mut world = World::new(2);
    world.deploy(spec);
    world.work();
    let home = world.homes()[0];
    world.set_state(home, NodeState::Down);
    world.wait(60 * MINUTE);
    let started =
        |world: &World| world.count(|task| task.desired == TaskState::Running && task.is_assigned());
    assert_eq!(started(&world), 0);
    world.change_node(home, |node| node.status.lease_expired = true);
    assert_eq!(started(&world), 1);
}

#[test]
fn a_backup_that_fails_is_reported_and_tried_again() {
    let mut world = World::protected(Some(hourly()));
    assert_eq!(world.step(), None);
    while world.step().is_none() {
        world.now = world.wake_at.unwrap();
        world.settle();
    }
    assert_eq!(world.group().order.as_ref().unwrap().backups[0].repository, "volumes/data/1");
    world.order_ends("the target is full");
    assert!(world.step().is_none() && world.volume_problems().contains("the target is full"));
    world.wait(MINUTE);
    let began = world.now;
    world.order_ends("");
    assert_eq!(
        (world.group().volumes[0].backup.succeeded_at, world.volume_problems().as_str()),
        (began, "[]")
    );
    world.wait(58 * MINUTE);
    assert_eq!(world.step(), None);
    world.wait(MINUTE);
    assert_eq!(world.step(), Some((VolumeStep::Backup, 3)));
}

#[test]
fn a_requested_backup_takes_turns_with_copies_that_outlast_their_period() {
    let mut world = World::protected(Some(VolumePolicy { copies: 1, ..hourly() }));
    let mut steps = Vec::new();
    for _ in 0..4 {
        if world.step().unwrap().0 == VolumeStep::Copy {
            world.request(Request::Backup(String::new())).unwrap();
            world.wait(5 * MINUTE);
        }
        world.order_ends("");
        steps.push(world.step().unwrap().0);
    }
    assert_eq!(steps, [VolumeStep::Backup, VolumeStep::Copy, VolumeStep::Backup, VolumeStep::Copy]);
}

#[test]
fn a_backup_that_a_user_asked_for_is_tried_again_too() {
    let mut world = World::protected(Some(hourly()));
    for error in ["", "the target is full"] {
        world.request(Request::Backup(String::new())).unwrap();
        world.order_ends(error);
    }
    assert!(world.step().is_none() && world.volume_problems().contains("the target is full"));
    world.wait(MINUTE);
    world.order_ends("");
    assert_eq!(world.volume_problems(), "[]");
}

#[test]
fn the_task_of_a_removed_node_waits_until_it_is_recovered_from_a_copy_or_else_a_backup() {
    for (count, step) in [(1, VolumeStep::Promote), (0, VolumeStep::Download)] {
        let mut world = World::protected(Some(VolumePolicy { copies: count, ..hourly() }));
        world.request(Request::Backup(String::new())).unwrap();
        world.go_to(None);
        assert_ne!(world.group().volumes[0].backup.succeeded_at, Timestamp::NEVER);
        world.remove_node(3);
        world.wait(60 * MINUTE);
        assert!(world.step().is_none() && world.volume_problems().contains("skep volume restore data"));
        world.request(Request::Recover).unwrap();
        assert_eq!(world.step().map(|own| own.0), Some(step));
        world.order_ends("the target cannot be reached");
        assert!(
            world.homes() == [0] && world.volume_problems().contains("cannot be reached"),
            "{}",
            world.volume_problems()
        );
        world.request(Request::Recover).unwrap();
        world.go_to(None);
        assert!(world.homes() != [0] && world.warnings().is_empty());
    }
}

#[test]
fn automatic_failover_also_takes_place_when_the_node_is_removed() {
    let mut world = World::protected(Some(copies(1, true)));
    world.go_to(None);
    world.remove_node(3);
    assert_eq!(world.step().map(|own| own.0), Some(VolumeStep::Promote));
}

#[test]
fn a_missing_copy_is_made_as_soon_as_a_node_can_take_it() {
    let mut world = World::protected(Some(VolumePolicy { every: Some(60 * MINUTE), ..copies(1, false) }));
    world.order_ends("");
    let first = world.holders()[0];
    world.change_node(3 - first, |node| node.spec.availability = Availability::Pause);
    world.remove_node(first);
    world.wait(MINUTE);
    assert_eq!(world.step(), None);
    world.change_node(3 - first, |node| node.spec.availability = Availability::Active);
    world.order_ends("the disk is full");
    assert!(world.volume_problems().contains("the snapshot on host3 failed"), "{}", world.volume_problems());
    world.wait(MINUTE);
    world.order_ends("");
    assert_eq!(world.holders(), [3 - first]);
}

#[test]
fn the_volumes_of_a_task_are_saved_from_one_snapshot_and_can_be_restored_together() {
    let mut world = World::protected(None);
    let mut spec = ServiceSpec {
        volume_policies: vec![hourly(), VolumePolicy { volume: "log".into(), ..hourly() }],
        ..db("data", 1)
    };
    spec.task
        .container
        .mounts
        .push(Mount { target: "/log".into(), ..db("log", 1).task.container.mounts[0].clone() });
    world.deploy(spec.clone());
    world.work();
    world.change_node(3, |node| node.description.volumes = vec!["data".into(), "log".into()]);
    world.request(Request::Backup(String::new())).unwrap();
    let places = world.group().order.clone().unwrap().backups;
    assert_eq!(places.len(), 2);
    world.order_ends("");
    world.remove_service();
    world.work();
    world.deploy_as(78, spec);
    world.work();
    assert!(world.group().volumes.iter().all(|volume| volume.backup.succeeded_at == world.now));
    let restore = |other: &str| Request::Restore {
        place: places[0].clone().into(),
        to: None,
        at: Timestamp::NEVER,
        others: vec![other.into()],
        found: vec![skep_model::BackupPlace { repository: "volumes/journal/1".into(), ..places[1].clone() }],
    };
    assert!(world.request(restore("other")).unwrap_err().contains("one by one"));
    world.request(restore("log")).unwrap();
    let read =
        Vec::from_iter(world.group().order.clone().unwrap().backups.into_iter().map(|it| it.repository));
    assert_eq!(read, [places[0].repository.as_str(), "volumes/journal/1"]);
}

#[test]
fn a_service_that_is_deployed_again_after_its_node_was_removed_starts_from_what_is_newest() {
    let mut world = World::protected(Some(VolumePolicy { copies: 1, every: Some(60 * MINUTE), ..hourly() }));
    let spec = ServiceSpec::clone(&world.service().spec);
    world.go_to(None);
    world.wait(MINUTE);
    world.request(Request::Backup(String::new())).unwrap();
    world.go_to(None);
    world.remove_service();
    world.work();
    world.remove_node(3);
    world.wait(600 * MINUTE);
    world.deploy_as(78, spec);
    world.request(Request::Recover).unwrap();
    assert_eq!((world.step().map(|own| own.0), world.homes()), (Some(VolumeStep::Download), vec![0]));
}

#[test]
fn a_failover_from_a_node_that_is_up_must_be_forced_and_stops_the_task_first() {
    let mut world = World::protected(Some(copies(1, false)));
    world.go_to(None);
    world.wait(MINUTE / 2);
    assert!(world.request(Request::Failover { to: None, force: false }).unwrap_err().contains("--force"));
    world.request(Request::Failover { to: None, force: true }).unwrap();
    assert_eq!(world.step(), Some((VolumeStep::Stop, 3)));
    world.work();
    world.order_ends("");
    assert!(world.homes() != [3] && world.homes() != [0]);
}

#[test]
fn standby_ends_with_the_start_of_a_failover_whatever_the_successor_waits_for() {
    let on_standby = |world: &World| world.count(|task| crate::is_on_standby(&world.view(), task));
    let mut world = World::protected(Some(copies(1, false)));
    world.go_to(None);
    world.falls_silent(3);
    assert_eq!(on_standby(&world), 1);
    world.request(Request::Failover { to: None, force: true }).unwrap();
    assert_eq!(on_standby(&world), 0);
    for node in [1, 2] {
        world.change_node(node, |node| node.spec.availability = Availability::Pause);
    }
    world.order_ends("");
    assert_eq!((world.homes(), on_standby(&world)), (vec![0], 0));
}
