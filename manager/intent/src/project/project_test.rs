//! Tests what the services of a project get from the state of the swarm.

use std::path::Path;

use skep_model::{
    COMPOSE_LABEL, Change, Conventions, DataPath, MountKind, NewSubpath, NodeId, ProjectFile, PullPolicy,
    RestartCondition, ServiceSpec, Volume, VolumePolicy,
};
use skep_plan::ProjectOrigin;

use super::{HostAnswer, Project, ProjectPath, ServiceTags};
use crate::fixture::{NONE, NOW, Swarm, changed, db, record, service, volume};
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
    let seed = service("shop_seed", "app", &[]);
    let of_older_version =
        changed(seed.clone(), |spec| drop(spec.labels.insert(COMPOSE_LABEL.into(), "true".into())));
    for (before, conventions, condition) in [
        (vec![], Conventions::COMPOSE, RestartCondition::OnFailure),
        (vec![of_older_version], Conventions::COMPOSE, RestartCondition::Any),
        (vec![seed.clone()], Conventions::default(), RestartCondition::Any),
    ] {
        let mut swarm = Swarm::with(&before);
        for _ in 0..2 {
            let intent = up(&swarm, std::slice::from_ref(&seed), |project| {
                project.without_restart.push("shop_seed".into())
            });
            let new = deployed(&swarm, &intent, "shop_seed");
            assert_eq!((new.conventions(), new.task.restart.condition), (conventions, condition));
            assert_eq!(new.has_default_restart(), before.is_empty());
            swarm.view = swarm.decide(&intent).after;
        }
    }
}

#[test]
fn an_external_volume_must_exist() {
    let mut swarm = Swarm::with(&[]);
    assert_eq!(swarm.needs(&up(&swarm, &[db()], |_| {})), ["missing-volume:shop_db"]);
    assert_eq!(swarm.needs(&swarm.file(&[db()], |_| {})), NONE);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&up(&swarm, &[db()], |_| {})), NONE);
}

#[test]
fn a_project_that_gets_a_name_does_not_start_without_its_data() {
    let mut swarm = Swarm::with(&[db()]);
    swarm.apply([record(1)]);
    let renamed = [service("store_db", "postgres:16", &[])];
    assert_eq!(
        swarm.needs(&up(&swarm, &renamed, |it| it.default_stack = Some("shop".into()))),
        ["lost-data:store_db"]
    );
    assert_eq!(swarm.needs(&up(&swarm, &renamed, |_| {})), NONE, "it is named by a flag");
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
fn one_tag_is_one_version_and_waits_for_a_pull_if_one_of_its_services_has_data() {
    let pinned = |digit: char| format!("app:1@sha256:{}", digit.to_string().repeat(64));
    let file = |digit: char, places: &[&str]| {
        [("shop_db", places), ("shop_worker", &[]), ("shop_new", &[])]
            .map(|(name, places)| service(name, &pinned(digit), places))
    };
    for (places, policy, expected) in [
        (&["rows"][..], None, '1'),
        (&["rows"], Some(PullPolicy::Always), '2'),
        (&[], None, '2'),
        (&[], Some(PullPolicy::Missing), '1'),
    ] {
        let swarm = Swarm::with(&file('1', places)[..2]);
        let intent = up(&swarm, &file('2', places), |project| {
            for spec in file('2', places) {
                let policy = policy.filter(|_| spec.name == "shop_worker");
                project.tags.insert(
                    spec.name,
                    ServiceTags { image: "app:1".into(), policy, ..ServiceTags::default() },
                );
            }
        });
        let images = file('2', places).map(|spec| deployed(&swarm, &intent, &spec.name).task.container.image);
        assert_eq!(images, [expected; 3].map(pinned), "{places:?} {policy:?}");
    }
}

#[test]
fn the_services_that_a_deployment_leaves_out_follow_their_tag_and_change_in_nothing_else() {
    let pinned = |digit: char| format!("app:1@sha256:{}", digit.to_string().repeat(64));
    let file =
        |digit: char| [service("shop_web", &pinned(digit), &[]), service("shop_worker", &pinned(digit), &[])];
    for (policy, expected) in [(None, '2'), (Some(PullPolicy::Missing), '1')] {
        let swarm = Swarm::with(&file('1'));
        let intent = up(&swarm, &file('2')[..1], |project| {
            project.declared.push(changed(file('2')[1].clone(), |spec| {
                spec.task.container.command.push("edited".into())
            }));
            for (name, policy) in [("shop_web", Some(PullPolicy::Always)), ("shop_worker", policy)] {
                project.tags.insert(
                    name.into(),
                    ServiceTags { image: "app:1".into(), policy, ..ServiceTags::default() },
                );
            }
        });
        let worker = deployed(&swarm, &intent, "shop_worker").task.container;
        assert_eq!((worker.image, worker.command), (pinned(expected), Vec::new()));
    }
}

#[test]
fn a_backup_has_to_say_that_it_leaves_out_a_single_file() {
    let backup = skep_model::BackupPolicy { cron: "@daily".into(), ..Default::default() };
    let policy = VolumePolicy {
        volume: VolumePolicy::ALL_DATA.into(),
        backup: Some(backup.into()),
        ..Default::default()
    };
    let mut spec = ServiceSpec { volume_policies: vec![policy], ..with_data() };
    spec.labels.insert(skep_model::PROJECT_PATHS_LABEL.into(), "/data0".into());
    let swarm = Swarm::with(&[]);
    for (is_file, is_on_host, is_refused) in [(true, true, true), (false, true, false), (true, false, false)]
    {
        let intent = up(&swarm, std::slice::from_ref(&spec), |project| {
            project.paths[0].empty.is_file = is_file;
            project.nodes.on_hosts.values_mut().for_each(|answer| answer.exists = is_on_host);
        });
        assert_eq!(swarm.needs(&intent) == ["unsaved-data:shop_db"], is_refused, "{is_file} {is_on_host}");
    }
}

#[test]
fn after_down_only_a_new_path_with_files_on_the_client_needs_consent_to_start_empty() {
    for (written, needed) in
        [("project/data", &[][..]), ("", &[]), ("project/media", &["empty-path:shop_db"])]
    {
        let mut swarm = Swarm::with(&[]);
        let (service, name) = ("shop_web".into(), skep_model::project_volume("shop"));
        swarm.apply([Change::Create(
            Volume { service, name, path_in_file: written.into(), ..volume(1) }.into(),
        )]);
        assert_eq!(
            swarm.needs(&up(&swarm, &[with_data()], |project| project.paths[0].has_content = true)),
            needed
        );
    }
}

#[test]
fn a_moved_directory_is_followed_only_by_the_service_that_reaches_it() {
    let file = [with_data(), service("shop_web", "app", &["/home/bob/shop/old"])];
    for (path, needed) in [("/home/bob/shop/data", &[][..]), ("/home/bob/shop/old", &["lost-data:shop_db"])] {
        let mut swarm = Swarm::with(&[service("shop_db", "postgres", &["/srv/pg"])]);
        swarm.apply([crate::fixture::in_directory("/srv/pg")]);
        let intent = up(&swarm, &file, |project| {
            project.nodes.on_hosts.values_mut().for_each(|answer| answer.exists = true);
            (project.nodes.node, project.nodes.followed) =
                (Some(NodeId::new(1)), vec![(path.into(), "/srv/pg".into())]);
        });
        assert_eq!(swarm.needs(&intent), needed, "{path}");
    }
}

#[test]
fn the_data_in_a_renamed_directory_keeps_its_image() {
    let pinned = |digit: char| format!("postgres:17@sha256:{}", digit.to_string().repeat(64));
    let (name, directory) =
        (skep_model::directory_volume("/home/bob/old/data"), "/home/bob/old/data".to_owned());
    let mut swarm = Swarm::with(&[]);
    let earlier = Volume {
        name,
        directory: directory.clone(),
        service: "old_db".into(),
        image: pinned('1'),
        ..volume(1)
    };
    swarm.apply([Change::Create(earlier.into())]);
    let intent = up(&swarm, &[service("shop_db", &pinned('2'), &["/home/bob/shop/data"])], |project| {
        project
            .tags
            .insert("shop_db".into(), ServiceTags { image: "postgres:17".into(), ..ServiceTags::default() });
        project.nodes.on_hosts.values_mut().for_each(|answer| answer.exists = true);
        (project.nodes.node, project.nodes.followed) =
            (Some(NodeId::new(1)), vec![("/home/bob/shop/data".into(), directory)]);
    });
    assert_eq!(deployed(&swarm, &intent, "shop_db").task.container.image, pinned('1'));
}
