//! Tests what the services of a project get from the state of the swarm.

use std::path::Path;

use skep_model::{
    Change, Conventions, DataPath, Dependency, DependencyCondition, MountKind, NewSubpath, NodeId,
    ProjectFile, PullPolicy, RestartCondition, ServiceSpec, Volume,
};
use skep_plan::ProjectOrigin;

use super::{HostAnswer, Project, ProjectPath, ServiceTags};
use crate::fixture::{NONE, NOW, Swarm, changed, db, service, volume};
use crate::stacks::DeployStack;
use crate::{Context, ControlError, decide};

const CHECKOUT: &str = "/home/bob/shop";

/// `skep up` from a laptop. No node has any of its paths.
fn up(swarm: &Swarm, services: &[ServiceSpec], change: impl FnOnce(&mut Project)) -> DeployStack {
    let mut project =
        Project { directory: CHECKOUT.into(), declared: services.to_vec(), ..Project::default() };
    for spec in services {
        for mount in &spec.task.container.mounts {
            let Some(source) = mount.bind_source() else { continue };
            let relative = Path::new(source).strip_prefix(CHECKOUT).unwrap().to_owned();
            let path = DataPath { service: spec.name.clone(), mount: mount.clone(), relative };
            let empty = NewSubpath::DIRECTORY;
            project.paths.push(ProjectPath { path, has_content: false, has_writer: true, empty, copy: None });
            project.nodes.on_hosts.insert(source.into(), HostAnswer { is_allowed: true, exists: false });
        }
    }
    change(&mut project);
    let origin = ProjectOrigin { node: Some(NodeId::new(1)), is_local: false };
    swarm.file(services, |request| (request.origin, request.project) = (Some(origin), Some(project)))
}

fn deployed(swarm: &Swarm, intent: &DeployStack, name: &str) -> ServiceSpec {
    ServiceSpec::clone(&swarm.decide(intent).after.service_named(name).unwrap().spec)
}

fn with_data() -> ServiceSpec {
    service("shop_db", "postgres", &["/home/bob/shop/data"])
}

/// The directory of a host, or the subpath in the project's volume.
fn place(spec: &ServiceSpec) -> &str {
    match &spec.task.container.mounts[0].kind {
        MountKind::Volume(volume) => &volume.subpath,
        _ => spec.task.container.mounts[0].bind_source().unwrap(),
    }
}

#[test]
fn a_service_keeps_the_rules_with_which_it_was_created() {
    let seed = [service("shop_seed", "app", &[])];
    let without_policy = |swarm: &Swarm, uses_restart| {
        up(swarm, &seed, |project| {
            (project.without_restart, project.uses_restart) = (vec!["shop_seed".into()], uses_restart);
        })
    };
    for (uses_restart, condition) in [(true, RestartCondition::None), (false, RestartCondition::Any)] {
        let mut swarm = Swarm::with(&[]);
        let first = without_policy(&swarm, uses_restart);
        assert_eq!(swarm.reported(&first).len(), usize::from(uses_restart));
        let new = deployed(&swarm, &first, "shop_seed");
        assert_eq!((new.conventions(), new.task.restart.condition), (Conventions::COMPOSE, condition));
        swarm.view = swarm.decide(&first).after;
        assert_eq!(deployed(&swarm, &without_policy(&swarm, !uses_restart), "shop_seed"), new);
    }
    let swarm = Swarm::with(&seed);
    let earlier = deployed(&swarm, &without_policy(&swarm, true), "shop_seed");
    assert_eq!(
        (earlier.conventions(), earlier.task.restart.condition),
        (Conventions::default(), RestartCondition::Any)
    );
}

#[test]
fn a_new_path_is_in_the_projects_volume_unless_a_node_has_it_and_then_keeps_its_place() {
    for (exists, expected, said) in
        [(false, "project/data", "data-place:shop_db"), (true, "/home/bob/shop/data", "unsent-path:shop_db")]
    {
        let mut swarm = Swarm::with(&[]);
        let first = up(&swarm, &[with_data()], |project| {
            project
                .nodes
                .on_hosts
                .insert("/home/bob/shop/data".into(), HostAnswer { is_allowed: true, exists });
        });
        assert_eq!(place(&deployed(&swarm, &first, "shop_db")), expected);
        assert_eq!(swarm.reported(&first), [said]);
        swarm.view = swarm.decide(&first).after;
        let second = up(&swarm, &[with_data()], |project| project.nodes.on_hosts.clear());
        assert_eq!(swarm.decide(&second).outcome.unchanged, ["shop_db"]);
        assert_eq!(swarm.reported(&second), NONE);
    }
}

#[test]
fn a_path_gets_no_place_if_the_nodes_were_not_asked_for_it() {
    let swarm = Swarm::with(&[]);
    let intent = up(&swarm, &[with_data()], |project| project.nodes.on_hosts.clear());
    let refusal = decide(&swarm.view, &intent, Context { caller: None, now: NOW }).unwrap_err();
    assert_eq!(refusal, ControlError::OutOfSequence);
}

#[test]
fn a_path_returns_to_its_own_directory_and_to_no_other() {
    let nested = service("shop_other", "app", &["/home/bob/shop/db/data"]);
    for (service, stack, path_in_file, has_nested, expected) in [
        ("shop_pg", "shop", "./data", false, "found"),
        ("shop_pg", "shop", "./db/data", false, "ignored"),
        ("shop_db", "shop", "./db/data", false, "ignored"),
        ("shop_x_db", "shop_x", "./data", false, "ignored"),
        ("shop_db", "shop", "/srv/shop/db/data", false, "mentioned"),
        // Those of older versions.
        ("shop_db", "", "", false, "found"),
        ("shop_db", "", "", true, "ignored"),
        ("shop_x_db", "", "", false, "mentioned"),
        ("blog_db", "", "", false, "ignored"),
    ] {
        let (service, stack, path_in_file) = (service.into(), stack.into(), path_in_file.into());
        let record =
            Volume { service, stack, path_in_file, directory: "/srv/shop/db/data".into(), ..volume(1) };
        let mut swarm = Swarm::with(&[]);
        swarm.apply([Change::Create(record.clone().into())]);
        let services = Vec::from_iter([with_data()].into_iter().chain(has_nested.then(|| nested.clone())));
        let intent = up(&swarm, &services, |_| {});
        let outcome = if place(&deployed(&swarm, &intent, "shop_db")) == record.directory {
            "found"
        } else if swarm.reported(&intent).contains(&"left-data:shop_db".to_owned()) {
            "mentioned"
        } else {
            "ignored"
        };
        assert_eq!(outcome, expected, "{record:?}");
    }
}

#[test]
fn a_migration_gets_the_copy_of_its_files_unless_a_node_has_them() {
    let swarm = Swarm::with(&[]);
    let image = format!("{}@sha256:{}", ProjectFile::REPOSITORY, "0".repeat(64));
    let file =
        ProjectFile { target: "/data0".into(), source: "./data".into(), image, ..ProjectFile::default() };
    let offering = |copy, exists| {
        up(&swarm, &[with_data()], |project| {
            project.paths[0].copy = Some(copy);
            project
                .nodes
                .on_hosts
                .insert("/home/bob/shop/data".into(), HostAnswer { is_allowed: true, exists });
        })
    };
    let container = deployed(&swarm, &offering(Ok(file.clone()), false), "shop_db").task.container;
    assert_eq!((container.mounts, container.project_files), (Vec::new(), vec![file]));
    let too_large = || Err("too large".to_owned());
    assert_eq!(place(&deployed(&swarm, &offering(too_large(), true), "shop_db")), "/home/bob/shop/data");
    assert!(offering(too_large(), false).completed_spec(&swarm.view).is_err());
}

#[test]
fn a_database_and_its_partner_keep_their_image_until_somebody_asks_for_the_newer_one() {
    let pinned = |digit: &str| format!("postgres:16@sha256:{}", digit.repeat(64));
    let file = |digit: &str| {
        let needs_db = |spec: &mut ServiceSpec| {
            let condition = DependencyCondition::Started;
            spec.depends_on.push(Dependency { service: "shop_db".into(), condition, required: true });
        };
        [
            changed(db(), |spec| spec.task.container.image = pinned(digit)),
            changed(service("shop_vacuum", &pinned(digit), &["rows"]), needs_db),
            changed(service("shop_client", &pinned(digit), &[]), needs_db),
        ]
    };
    for (policy, expected) in [(None, ["1", "1", "2"]), (Some(PullPolicy::Always), ["2"; 3])] {
        let swarm = Swarm::with(&file("1"));
        let intent = up(&swarm, &file("2"), |project| {
            let tags = ServiceTags { image: "postgres:16".into(), policy, ..ServiceTags::default() };
            project.tags = file("2").map(|spec| (spec.name, tags.clone())).into();
        });
        let images = file("2").map(|spec| deployed(&swarm, &intent, &spec.name).task.container.image);
        assert_eq!(images, expected.map(pinned));
    }
}
