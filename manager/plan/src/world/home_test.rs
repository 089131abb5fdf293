//! Tests that a project stays on one node, and which one that is.

use skep_model::{
    Availability, HOME_LABEL, KEEP_DATA_LABEL, Mount, MountKind, NodeId, NodeState, PROJECT_NODE_LABEL,
    PROJECT_PATHS_LABEL, PortConfig, PortMode, ProjectFile, Protocol, STACK_LABEL, ServiceMode, ServiceSpec,
    StackSpec, TaskState,
};

use super::fixture::{World, spec};
use crate::{ProjectOrigin, give_homes};

fn service(stack: &str, key: &str) -> ServiceSpec {
    let mut spec = ServiceSpec { name: format!("{stack}_{key}"), ..spec(1) };
    spec.endpoint.ports.clear();
    spec.labels.extend([(STACK_LABEL.into(), stack.into()), (KEEP_DATA_LABEL.into(), "true".into())]);
    spec
}

fn mounting(mut spec: ServiceSpec, path: &str) -> ServiceSpec {
    spec.task.container.mounts.push(Mount {
        target: "/d".into(),
        kind: MountKind::bind(path),
        read_only: false,
    });
    spec
}

fn at_home(mut spec: ServiceSpec, node: u128) -> ServiceSpec {
    spec.labels.insert(HOME_LABEL.into(), NodeId::new(node).to_string());
    spec
}

/// The homes that these services get from a client that talks to this node.
fn given(world: &World, services: Vec<ServiceSpec>, node: u128, is_local: bool) -> Vec<u128> {
    let name = services[0].stack().unwrap().to_owned();
    let mut stack = StackSpec { name, services, ..StackSpec::default() };
    give_homes(&world.view(), &mut stack, ProjectOrigin { node: Some(NodeId::new(node)), is_local });
    stack.services.iter().map(|spec| spec.home().map_or(0, NodeId::value)).collect()
}

fn release(world: &mut World, spec: &ServiceSpec, version: u32) {
    let mut spec = spec.clone();
    spec.task.container.image = format!("web:{version}");
    world.deploy(spec);
    world.finish();
}

#[test]
fn a_single_task_stays_home_through_releases_and_crashes() {
    let mut with_port = service("shop", "web");
    let port = PortConfig {
        protocol: Protocol::Tcp,
        target: 80,
        published: 80,
        mode: PortMode::Host,
        address: None,
    };
    with_port.endpoint.ports.push(port);
    for web in [service("shop", "web"), with_port] {
        let mut world = World::new(3);
        for version in 1..=3 {
            release(&mut world, &at_home(web.clone(), 2), version);
            assert_eq!((world.homes(), world.running()), (vec![2], 1));
        }
        world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
        world.finish();
        assert_eq!(world.homes(), [2]);
    }
}

#[test]
fn only_a_path_that_is_not_sent_keeps_a_task_from_its_home() {
    for (is_sent, wanted) in [(true, 2), (false, 1)] {
        let checkout = NodeId::new(1);
        let mut web = mounting(service("shop", "web"), "/srv/shop/conf");
        web.labels.extend([
            (PROJECT_PATHS_LABEL.into(), "/d".into()),
            (PROJECT_NODE_LABEL.into(), checkout.to_string()),
        ]);
        web.task.container.mounts[0].read_only = true;
        if is_sent {
            let file = ProjectFile {
                target: "/d".into(),
                source: "/srv/shop/conf".into(),
                node: Some(checkout),
                ..ProjectFile::default()
            };
            web.task.container.project_files.push(file);
        }
        let mut world = World::new(3);
        for id in 1..=3 {
            world.change_node(id, |node| node.description.data = Some(Default::default()));
        }
        release(&mut world, &at_home(web, 2), 1);
        assert_eq!(world.homes(), [wanted]);
    }
}

#[test]
fn replicas_and_constraints_ask_for_more() {
    let web = at_home(service("shop", "web"), 2);
    let mut world = World::new(3);
    release(&mut world, &ServiceSpec { mode: ServiceMode::Replicated { replicas: 3 }, ..web.clone() }, 1);
    let mut nodes = world.homes();
    nodes.sort_unstable();
    assert_eq!(nodes, [1, 2, 3]);

    let (mut world, mut constrained) = (World::new(3), web);
    constrained.task.placement.constraints.push(format!("node.id=={}", NodeId::new(3)));
    release(&mut world, &constrained, 1);
    assert_eq!(world.homes(), [3]);
}

#[test]
fn a_task_that_has_left_a_dead_home_returns_with_its_next_release_unless_it_uses_its_host() {
    for (path, returns) in [("/var/run/docker.sock", true), ("/srv/logs", false)] {
        let web = at_home(mounting(service("shop", "web"), path), 2);
        let mut world = World::new(3);
        release(&mut world, &web, 1);
        world.change_node(2, |node| node.status.state = NodeState::Down);
        world.finish();
        let elsewhere = world.homes();
        assert!(elsewhere == [1] || elsewhere == [3]);
        world.change_node(2, |node| node.status.state = NodeState::Ready);
        world.finish();
        release(&mut world, &web, 2);
        assert_eq!(world.homes(), if returns { vec![2] } else { elsewhere }, "{path}");
    }
}

#[test]
fn a_successor_that_has_never_started_draws_no_later_task_to_its_node() {
    let db = at_home(mounting(service("shop", "db"), "/srv/pg"), 2);
    let mut world = World::new(3);
    release(&mut world, &db, 1);
    world.prepares = false;
    world.change_node(2, |node| node.spec.availability = Availability::Pause);
    let mut next = db.clone();
    next.task.container.image = "web:2".into();
    world.deploy(next);
    assert_eq!(world.count(|task| task.is_assigned() && task.node != Some(NodeId::new(2))), 1);
    world.change_node(2, |node| node.spec.availability = Availability::Active);
    world.prepares = true;
    release(&mut world, &db, 3);
    assert_eq!(world.homes(), [2]);
}

#[test]
fn the_first_home_is_where_up_has_run_or_else_beside_what_the_project_shares() {
    let mut world = World::new(3);
    world.deploy(at_home(mounting(service("proxy", "traefik"), "/var/run/docker.sock"), 1));
    world.deploy_as(78, at_home(mounting(service("media", "fetch"), "/srv/media"), 2));
    world.finish();
    let alone = || {
        let mut spec = service("shop", "web");
        spec.task.networks.clear();
        spec
    };
    assert_eq!(given(&world, vec![alone()], 1, true), [1]);
    assert_eq!(given(&world, vec![alone()], 1, false), [3], "the least busy one");
    assert_eq!(given(&world, vec![service("shop", "web")], 3, false), [1], "on the proxy's network");
    assert_eq!(given(&world, vec![mounting(alone(), "/srv/media")], 1, false), [2]);
    assert_eq!(given(&world, vec![mounting(alone(), "/srv/other")], 1, false), [1]);
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
    assert_ne!(given(&world, vec![alone()], 1, true), [1]);
}

#[test]
fn a_project_keeps_its_home_until_that_is_drained() {
    let mut world = World::new(3);
    release(&mut world, &at_home(service("shop", "web"), 2), 1);
    let file = || vec![service("shop", "web"), service("shop", "new")];
    world.change_node(2, |node| node.status.state = NodeState::Down);
    world.finish();
    assert_eq!(given(&world, file(), 1, true), [2, 2]);
    world.change_node(2, |node| node.spec.availability = Availability::Drain);
    assert_eq!(given(&world, file(), 1, true), [world.homes()[0]; 2]);
}

#[test]
fn a_file_may_name_the_home_of_a_service() {
    let world = World::new(3);
    let host = world.view().node(NodeId::new(2)).unwrap().description.hostname.clone();
    let services = [host.as_str(), "none", "typo"].map(|home| {
        let mut spec = service("shop", home);
        spec.labels.insert(HOME_LABEL.into(), home.into());
        spec
    });
    assert_eq!(given(&world, services.to_vec(), 1, true), [2, 0, 0]);
    let mut stack = StackSpec { name: "shop".into(), services: services.into(), ..StackSpec::default() };
    let warnings = give_homes(&world.view(), &mut stack, ProjectOrigin::default());
    assert!(warnings.len() == 1 && warnings[0].0 == "shop_typo", "{warnings:?}");
}

#[test]
fn services_from_before_there_were_homes_keep_their_nodes() {
    let mut world = World::new(3);
    let file = vec![service("shop", "web"), service("shop", "db")];
    for (id, spec) in (78..).zip(&file) {
        world.deploy_as(id, spec.clone());
    }
    world.finish();
    assert_ne!(world.homes()[0], world.homes()[1]);
    assert_eq!(given(&world, file, 3, true), world.homes());
}

#[test]
fn a_home_that_data_or_directories_overrule_gets_a_warning() {
    let warnings = |world: &World, spec: &ServiceSpec, home| {
        let services = vec![at_home(spec.clone(), home)];
        let mut stack = StackSpec { name: "shop".into(), services, ..StackSpec::default() };
        String::from_iter(
            give_homes(&world.view(), &mut stack, ProjectOrigin::default()).into_iter().map(|(_, text)| text),
        )
    };
    let mut in_project = mounting(service("shop", "db"), "/srv/shop/data");
    in_project.labels.insert(PROJECT_NODE_LABEL.into(), NodeId::new(1).to_string());
    let world = World::with_data();
    assert!(warnings(&world, &in_project, 2).contains("on host2, because it uses paths or devices of host1"));
    assert_eq!(warnings(&world, &in_project, 1), "");
    assert!(warnings(&world, &world.service().spec, 2).contains("its volume data is on host3"));
    assert_eq!(warnings(&world, &world.service().spec, 3), "");
}
