//! Tests the order in which services end if they are stopped or removed together.

use std::time::Duration;

use skep_model::{
    Change, Dependency, DependencyCondition, NodeState, ObjectKey, STACK_LABEL, ServiceId, ServiceMode,
    ServiceSpec, TaskState,
};

use super::fixture::{World, spec};
use crate::Transition;

const NAMES: [&str; 4] = ["a", "b", "c", "d"];

fn member(name: &str, needs: &[&str]) -> ServiceSpec {
    let dependency = |name: &&str| Dependency {
        service: (*name).into(),
        condition: DependencyCondition::Started,
        required: true,
    };
    ServiceSpec {
        name: name.into(),
        labels: [(STACK_LABEL.into(), "shop".into())].into(),
        depends_on: needs.iter().map(dependency).collect(),
        ..spec(1)
    }
}

/// A stack with these dependencies, whose services have just been removed or stopped in one transaction.
fn ending(needs: &[&[&str]], removes: bool) -> World {
    let mut world = World::new(1);
    // Dependencies come second, so that those in a circle do not keep the services from starting.
    for has_dependencies in [false, true] {
        for (id, (name, needs)) in (1..).zip(NAMES.iter().zip(needs)) {
            world.deploy_as(id, member(name, if has_dependencies { needs } else { &[] }));
            world.finish();
        }
    }
    let view = world.view();
    let changes = view.services().flat_map(|service| {
        if removes {
            return vec![Change::Remove {
                key: ObjectKey::Service(service.id),
                version: service.meta.version,
            }];
        }
        let stopped =
            ServiceSpec { mode: ServiceMode::Replicated { replicas: 0 }, ..(*service.spec).clone() };
        Transition::to(&view, service, stopped, world.now).changes()
    });
    world.write(changes.collect());
    world.settle();
    world
}

fn stopping(world: &World) -> String {
    let is_stopping = |id| {
        world.count(|task| {
            task.service == ServiceId::new(id) && !task.is_wanted() && !task.status.state.is_ended()
        }) > 0
    };
    (1..).zip(NAMES).filter(|(id, _)| is_stopping(*id)).map(|(_, name)| name).collect()
}

fn order(mut world: World) -> Vec<String> {
    let mut groups = Vec::new();
    while world.running() > 0 && groups.len() < NAMES.len() {
        groups.push(stopping(&world));
        world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
    }
    groups
}

#[test]
fn a_service_stops_before_those_that_it_depends_on() {
    for removes in [false, true] {
        assert_eq!(order(ending(&[&[], &["a"], &["b"], &["a"]], removes)), ["cd", "b", "a"]);
        assert_eq!(order(ending(&[&["b"], &["a"], &["a"]], removes)), ["c", "ab"]);
    }
}

#[test]
fn nothing_waits_for_ever_for_a_task_that_does_not_end() {
    for removes in [false, true] {
        let mut world = ending(&[&[], &["a"]], removes);
        world.wait(Duration::from_secs(60));
        assert_eq!(stopping(&world), "b");
        world.wait(Duration::from_secs(11));
        assert_eq!(stopping(&world), "ab");

        let mut world = ending(&[&[], &["a"]], removes);
        world.change_node(1, |node| node.status.state = NodeState::Down);
        assert_eq!(world.count(|task| task.is_wanted()), 0);
    }
}

#[test]
fn a_removed_service_makes_way_for_a_new_one_with_its_name() {
    let mut world = ending(&[&[], &["a"]], true);
    world.deploy_as(9, member("a", &[]));
    assert_eq!(stopping(&world), "ab");
}

#[test]
fn the_specs_of_removed_services_go_with_their_tasks() {
    let mut world = ending(&[&[], &["a"]], true);
    world.finish();
    assert_eq!((world.view().tasks().count(), world.view().releases().count()), (0, 0));
}
