//! Tests that the newest data wins, whatever the managers remember.

use std::time::Duration;

use skep_model::{
    Change, DataId, Generation, HeldCopy, Lineage, ManagerStatus, Node, NodeId, NodeState, OrderReport,
    TaskState, VolumeDuties, VolumeGroup, VolumePolicy, VolumeStep,
};

use super::fixture::World;
use super::groups_test::{copies, hourly};
use crate::groups::{Request, duties, reported_copies, without_tasks_on_old_disk};

const MINUTE: Duration = Duration::from_secs(60);
const DATA: DataId = DataId { history: 1, branch: 0 };

fn generation(number: u64) -> Generation {
    Generation { data: DATA, run: 1, number }
}

impl World {
    /// The service runs on the first node, in the first run of its volumes.
    pub(super) fn with_generations(volumes: &[&str], policy: VolumePolicy) -> Self {
        let mut world = Self::running_on(volumes, Some(policy));
        world.set_lineage(Lineage::default().with_open_run(DATA, 1));
        world
    }

    /// The second node has generation 5.
    fn copied(policy: VolumePolicy) -> Self {
        let mut world = Self::with_generations(&["data"], policy);
        world.order_ends_with(OrderReport { generations: vec![generation(5)], ..OrderReport::default() });
        assert_eq!(world.holders(), [2]);
        world
    }

    pub(super) fn order_ends_with(&mut self, report: OrderReport) {
        let mut group = VolumeGroup::clone(&self.group());
        group.extra_copy.as_mut().or(group.order.as_mut()).unwrap().report =
            OrderReport { done: true, ..report };
        self.write(vec![Change::Update(group.into())]);
        self.settle();
    }

    fn set_lineage(&mut self, lineage: Lineage) {
        self.change_node(1, |node| node.description.data.as_mut().unwrap().volumes[0].lineage = lineage);
    }

    /// The first node boots from a disk with this generation.
    fn boots_with(&mut self, number: u64) {
        self.set_lineage(Lineage { runs: vec![generation(number)] }.with_open_run(DATA, 2));
        self.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
        self.wait(MINUTE / 6);
        self.work();
    }

    fn connects(&mut self, id: u128, held: Option<Generation>) {
        let mut node = Node::clone(self.view().node(NodeId::new(id)).unwrap());
        let copy =
            held.map(|held| HeldCopy { group: self.group().id, taken_at: self.now, generations: vec![held] });
        node.description.data.as_mut().unwrap().copies = Vec::from_iter(copy);
        node.status.state = NodeState::Ready;
        self.write([reported_copies(&self.view(), &node), vec![Change::Update(node.into())]].concat());
        self.settle();
    }

    pub(super) fn duties_of(&self, node: u128) -> VolumeDuties {
        duties(&self.view(), NodeId::new(node), |_, _| Default::default())
    }
}

#[test]
fn a_volume_that_is_behind_its_copy_waits_for_the_operator() {
    for (request, home) in [(Request::Failover { to: None, force: false }, 2), (Request::Keep, 1)] {
        let mut world = World::copied(VolumePolicy { copies: 1, max_loss: Some(2 * MINUTE), ..hourly() });
        world.boots_with(4);
        world.wait(90 * MINUTE);
        assert!(
            world.waits_for("skep volume keep data")
                && world.volume_problems().contains("is behind its copy")
        );
        assert_eq!((world.running(), world.step()), (0, None));
        for refused in [Request::Move(None), Request::Backup(String::new())] {
            assert!(world.request(refused).unwrap_err().contains("lacks writes"));
        }
        world.request(request).unwrap();
        world.go_to(None);
        world.work();
        assert_eq!((world.running(), world.homes()), (1, vec![home]));
    }
}

#[test]
fn a_node_with_an_old_disk_does_not_start_the_task_that_it_had() {
    for (number, was_known, keeps_task) in [(4, false, false), (5, false, true), (4, true, true)] {
        let mut world = World::copied(copies(1, false));
        let lineage = Lineage { runs: vec![generation(number)] }.with_open_run(DATA, 2);
        if was_known {
            world.set_lineage(lineage.clone());
        }
        let view = world.view();
        let known = view.node(NodeId::new(1)).unwrap();
        let mut node = Node::clone(known);
        node.description.data.as_mut().unwrap().volumes[0].lineage = lineage;
        world.write(without_tasks_on_old_disk(
            &view,
            known,
            vec![Change::Update(node.into())],
            &[],
            world.now,
        ));
        assert_eq!(world.count(|task| task.is_wanted() && task.is_assigned()), usize::from(keeps_task));
        world.work();
        assert!(keeps_task || world.waits_for("skep volume keep data"));
    }
}

#[test]
fn an_ordinary_reboot_waits_for_nothing() {
    let mut world = World::copied(copies(1, false));
    world.set_state(2, NodeState::Unknown);
    world.boots_with(5);
    assert_eq!(world.running(), 1);
    assert!(world.request(Request::Keep).unwrap_err().contains("nothing to decide"));
}

#[test]
fn the_only_manager_asks_the_holder_because_its_records_may_be_old() {
    for (held, running) in [(Some(5), 1), (Some(9), 0), (None, 1)] {
        let mut world = World::copied(copies(1, false));
        world.change_node(3, |node| node.manager = Some(ManagerStatus::default()));
        world.set_state(2, NodeState::Unknown);
        world.boots_with(5);
        assert!(world.waits_for("has a newer copy"));
        match held {
            Some(number) => world.connects(2, Some(generation(number))),
            None => world.set_state(2, NodeState::Down),
        }
        world.work();
        assert_eq!(world.running(), running);
    }
}

#[test]
fn a_recovery_takes_a_copy_that_is_newer_than_the_managers_remember() {
    for holder in [2, 3] {
        let mut world = World::copied(VolumePolicy { copies: 1, ..hourly() });
        world.wait(MINUTE / 2);
        world.go_to(None);
        assert!(world.group().volumes[0].backup.succeeded_at > world.group().copies[0].taken_at);
        world.set_state(holder, NodeState::Unknown);
        world.remove_node(1);
        world.wait(MINUTE / 6);
        assert!(world.request(Request::Recover).is_err());
        world.connects(holder, Some(generation(9)));
        world.request(Request::Recover).unwrap();
        assert_eq!(world.step(), Some((VolumeStep::Promote, holder)));
    }
}

#[test]
fn a_copy_that_its_holder_no_longer_has_does_not_count() {
    let mut world = World::copied(copies(1, false));
    world.connects(2, None);
    assert_eq!(world.holders(), [0; 0]);
}

#[test]
fn a_surplus_copy_is_expendable_only_while_a_node_has_its_descendant() {
    let mut world = World::copied(copies(1, false));
    let may_be_deleted = |world: &World| {
        let duties = world.duties_of(3);
        duties.unneeded.first().map(|copy| copy.may_be_replaced(&[], &duties.expendable))
    };
    world.connects(3, Some(generation(3)));
    assert_eq!(may_be_deleted(&world), Some(true));
    world.set_state(1, NodeState::Down);
    assert_eq!(may_be_deleted(&world), None);
    world.remove_node(1);
    assert_eq!(may_be_deleted(&world), Some(false));
}

#[test]
fn a_backup_that_was_ordered_before_a_rollback_fails() {
    let mut world = World::copied(VolumePolicy { copies: 1, ..hourly() });
    for _ in 0..2 {
        world.request(Request::Backup(String::new())).unwrap();
    }
    world.boots_with(4);
    let backup = world.group().volumes[0].backup.clone();
    assert!(world.step().is_none() && backup.requested.is_empty() && backup.error.contains("lacks writes"));
}

#[test]
fn a_failover_that_drops_the_writes_of_a_running_task_needs_force() {
    let mut world = World::copied(copies(1, false));
    world.boots_with(5);
    world.connects(2, Some(generation(9)));
    assert!(world.request(Request::Failover { to: None, force: false }).unwrap_err().contains("--force"));
    world.request(Request::Failover { to: None, force: true }).unwrap();
}

#[test]
fn a_removed_volume_takes_only_the_copies_with_it_that_it_descends_from() {
    for (removed, is_deleted) in [(5, true), (4, false)] {
        let mut world = World::copied(copies(1, false));
        world.connects(2, Some(generation(5)));
        world.change_node(1, |node| {
            node.description.remove_volume("data");
            let data = node.description.data.as_mut().unwrap();
            (data.removed, data.removed_runs) = (vec![DATA], vec![generation(removed)]);
        });
        world.settle();
        let duties = world.duties_of(2);
        assert_eq!(duties.unneeded[0].may_be_replaced(&[], &duties.expendable), is_deleted);
    }
}

#[test]
fn a_holder_that_cannot_list_its_copies_keeps_their_records() {
    let world = World::copied(copies(1, false));
    let mut holder = Node::clone(world.view().node(NodeId::new(2)).unwrap());
    holder.description.data.as_mut().unwrap().copies = vec![HeldCopy::UNLISTED];
    assert_eq!(reported_copies(&world.view(), &holder), []);
}

/// The state is from before a failover from the first node to the third, whose disk has been rolled back since.
#[test]
fn a_copy_on_the_former_home_counts_once_the_volume_is_found_elsewhere() {
    let mut world = World::copied(copies(1, false));
    world.wait(MINUTE / 6);
    let moved = DataId { branch: world.now.as_nanos(), ..DATA };
    let mut volume = world.view().node(NodeId::new(1)).unwrap().volume("data").unwrap().clone();
    volume.id = moved;
    volume.lineage = Lineage { runs: vec![generation(5)] }.with_open_run(moved, 3);
    world.change_node(1, |node| drop(node.description.remove_volume("data")));
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    world.connects(1, Some(Generation { data: moved, run: 2, number: 9 }));
    world.wait(MINUTE / 6);
    world.change_node(3, |node| {
        node.description.volumes.push("data".into());
        node.description.data.as_mut().unwrap().volumes.push(volume);
    });
    world.work();
    assert_eq!((world.running(), world.group().node), (0, NodeId::new(3)));
    assert!(world.waits_for("lacks writes"));
}

#[test]
fn a_copy_that_has_gone_during_a_failover_no_longer_counts_after_it() {
    let mut world = World::copied(copies(1, false));
    world.boots_with(4);
    world.request(Request::Failover { to: None, force: false }).unwrap();
    world.go_to(Some(VolumeStep::Promote));
    world.connects(2, None);
    world.order_ends("it has no such copy");
    assert!(!world.volume_problems().contains("is behind its copy"));
}

#[test]
fn the_copy_of_a_holder_counts_although_it_has_another_branch_of_the_volume() {
    let mut world = World::copied(copies(1, false));
    let mut volume = world.view().node(NodeId::new(1)).unwrap().volume("data").unwrap().clone();
    volume.id.branch = 1;
    world.change_node(2, |node| {
        node.description.volumes.push("data".into());
        node.description.data.as_mut().unwrap().volumes.push(volume);
    });
    world.connects(2, Some(generation(9)));
    world.boots_with(5);
    assert!(world.waits_for("lacks writes"));
}

#[test]
fn a_restored_order_does_not_replace_a_copy_whose_holder_has_yet_to_report() {
    let mut world = World::copied(copies(1, false));
    world.change_node(3, |node| node.manager = Some(ManagerStatus::default()));
    world.wait(MINUTE);
    assert_eq!(world.duties_of(1).orders.len(), 1);
    world.set_state(2, NodeState::Unknown);
    assert_eq!(world.duties_of(1).orders, []);
}

#[test]
fn the_operator_is_not_asked_again_about_an_earlier_state_of_an_overruled_copy() {
    let mut world = World::copied(copies(1, false));
    world.boots_with(3);
    world.request(Request::Keep).unwrap();
    world.connects(2, Some(generation(4)));
    assert!(!world.volume_problems().contains("is behind its copy"));
}
