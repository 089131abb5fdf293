//! Tests what happens to the tasks of a node that is connected, but cannot write or gets no new tasks.

use std::time::Duration;

use skep_model::{
    Change, NodeId, RestartCondition, Task, TaskError, TaskMessage, TaskState, TaskStatus, VolumeStep,
};

use super::fixture::{World, is_to_run, spec};
use super::groups_test::copies;
use crate::groups::would_fail_over;

impl World {
    fn disk_fails(&mut self, node: u128) {
        self.change_node(node, |node| node.description.disk_fault = "Read-only file system".into());
    }

    /// Makes the node of the first wanted task that has one report this status.
    pub(super) fn first_task_says(&mut self, status: TaskStatus) {
        let task = self.view().tasks().find(|task| task.is_wanted() && task.is_assigned()).unwrap().clone();
        self.write(vec![Change::Update(
            Task { status: TaskStatus { at: self.now, ..status }, ..Task::clone(&task) }.into(),
        )]);
        self.settle();
    }

    fn serving_nodes(&self) -> Vec<u128> {
        let view = self.view();
        let serving = view.tasks().filter(|task| task.is_wanted() && task.status.state == TaskState::Running);
        serving.filter_map(|task| Some(task.node?.value())).collect()
    }
}

#[test]
fn a_task_leaves_a_broken_disk_or_turns_unhealthy_but_serves_until_its_successor_has_a_place() {
    for is_disk_broken in [true, false] {
        let mut world = World::new(2);
        world.deploy(spec(1));
        world.finish();
        let own = world.serving_nodes()[0];
        world.change_node(3 - own, |node| node.description.disk_full = true);
        if is_disk_broken {
            world.disk_fails(own);
        } else {
            world.change_node(own, |node| node.description.disk_full = true);
            let message = TaskMessage::Unhealthy { output: "no space".into() };
            world.first_task_says(TaskStatus { state: TaskState::Running, message, ..TaskStatus::default() });
        }
        world.finish();
        assert_eq!(world.serving_nodes(), [own]);
        world.change_node(3 - own, |node| node.description.disk_full = false);
        world.finish();
        assert_eq!((world.serving_nodes(), world.running()), (vec![3 - own], 1));
    }
}

#[test]
fn a_node_that_turns_a_task_away_costs_it_no_attempt() {
    let mut world = World::new(1);
    let mut once = spec(1);
    once.task.restart.condition = RestartCondition::None;
    world.deploy(once);
    for _ in 0..10 {
        let error = Some(TaskError::NodeCannotWrite { detail: "Read-only file system".into() }.into());
        world.first_task_says(TaskStatus { state: TaskState::Rejected, error, ..TaskStatus::default() });
        world.wait(Duration::from_secs(2));
        assert_eq!(world.count(|task| is_to_run(task) && task.restart_count() == 0), 1);
    }
    assert!(world.service().releases.wanted.state.is_open());
}

#[test]
fn a_copy_on_a_broken_disk_holds_no_other_up_and_a_lease_ends_only_for_a_usable_copy() {
    let mut world = World::protected(Some(copies(2, true)));
    world.go_to(None);
    let fails_over = |world: &World| would_fail_over(&world.view(), NodeId::new(3), world.now);
    world.wait(Duration::from_secs(60));
    let receivers = |world: &World| world.group().order.as_ref().map(|order| (order.step, order.to.clone()));
    assert_eq!(receivers(&world).unwrap().1.len(), 2);
    world.disk_fails(1);
    world.wait(Duration::from_secs(60));
    assert_eq!(receivers(&world), Some((VolumeStep::Copy, vec![NodeId::new(2)])));
    assert!(fails_over(&world));
    world.disk_fails(2);
    assert!(!fails_over(&world));
}

#[test]
fn of_the_unavailable_nodes_one_is_named_that_the_task_may_have() {
    let mut world = World::new(2);
    world.set_state(1, skep_model::NodeState::Down);
    world.change_node(2, |node| node.description.disk_full = true);
    let mut bound = spec(1);
    bound.task.placement.constraints.push(format!("node.id=={}", NodeId::new(2)));
    world.deploy(bound);
    let errors =
        Vec::from_iter(world.view().tasks().filter_map(|task| Some(task.status.error.as_ref()?.to_string())));
    assert!(matches!(&errors[..], [error] if error.ends_with("has a full disk")), "{errors:?}");
}
