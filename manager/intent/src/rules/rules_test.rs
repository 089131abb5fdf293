//! Tests which changes need consent, through each intent that can express them.

use skep_model::{
    Availability, Change, GroupVolume, MountKind, Node, NodeId, NodeRole, NodeSpec, NodeState,
    PROJECT_PATHS_LABEL, STACK_LABEL, STOPPED_LABEL, Task, TaskId, VolumeGroup, VolumeGroupId, VolumeMount,
    VolumePolicy,
};

use crate::fixture::{NONE, NOW, Swarm, changed, db, in_directory, node, record, routed, scaled, service};
use crate::nodes::{DrainNode, RebootNode, RemoveNode, UpdateNode};
use crate::services::{RemoveService, UpdateService};
use crate::stacks::{RemoveStack, RollBackStack};
use crate::{CONSENT_LABEL, Context, decide};

#[test]
fn the_same_program_on_the_same_data_needs_consent_with_and_without_a_file() {
    let stopped = changed(scaled(db(), 0), |spec| drop(spec.labels.insert(STOPPED_LABEL.into(), "1".into())));
    for (running, new) in [
        (db(), service("shop_pg", "postgres:16", &["rows"])),
        (db(), service("shop_pg", "docker.io/library/postgres:17", &["rows"])),
        (db(), service("shop_pg", "postgres:16", &["rows", "dumps"])),
        (db(), service("staging_db", "postgres:16", &["rows"])),
        (stopped, service("shop_pg", "postgres:16", &["rows"])),
        (service("shop_db", "postgres", &["/srv/pg"]), service("staging_db", "postgres", &["/srv/pg/"])),
    ] {
        let consent = vec![format!("second-writer:{}", new.name)];
        assert_eq!(Swarm::with(&[running]).needs_for(&new), [consent.clone(), consent], "{new:?}");
    }
}

#[test]
fn other_sharing_asks_nothing() {
    let pg = || service("shop_pg", "postgres:16", &["rows"]);
    let on = |spec, host: &str| {
        changed(spec, |spec| spec.task.placement.constraints.push(format!("node.hostname=={host}")))
    };
    for (running, new) in [
        (db(), service("shop_pg", "postgres:16", &["other"])),
        (db(), service("shop_backup", "restic", &["rows"])),
        (db(), changed(pg(), |spec| spec.task.container.command = vec!["pg_dump".into()])),
        (db(), changed(pg(), |spec| spec.task.container.mounts[0].read_only = true)),
        (db(), scaled(pg(), 0)),
        (scaled(db(), 0), pg()),
        (scaled(db(), 3), pg()),
        (on(db(), "a"), on(pg(), "b")),
        (service("a_web", "nginx", &["/var/log/nginx"]), service("b_web", "nginx", &["/var/log/nginx"])),
        (service("a_web", "app", &["a", "/srv/logs"]), service("b_web", "app", &["b", "/srv/logs"])),
        (service("a_agent", "app", &["/run/docker.sock"]), service("b_agent", "app", &["/run/docker.sock"])),
        (
            db(),
            changed(pg(), |spec| {
                drop(spec.labels.insert(CONSENT_LABEL.into(), "stranded, second-writer".into()))
            }),
        ),
    ] {
        assert_eq!(Swarm::with(&[running]).needs_for(&new), [NONE; 2], "{new:?}");
    }
}

#[test]
fn a_file_that_names_both_writers_or_prunes_one_asks_nothing() {
    let (swarm, pg) = (Swarm::with(&[db()]), [service("shop_pg", "postgres:16", &["rows"])]);
    assert_eq!(swarm.needs(&swarm.file(&[db(), pg[0].clone()], |_| {})), NONE);
    assert_eq!(swarm.needs(&swarm.file(&pg, |request| request.left_out.push("shop_db".into()))), NONE);
    assert_eq!(swarm.needs(&swarm.file(&pg, |request| request.prune = true)), NONE);
}

#[test]
fn without_a_file_other_variables_mean_another_service_only_while_both_are_new() {
    let worker = changed(service("shop_pg", "postgres:16", &["rows"]), |spec| {
        spec.task.container.environment.push("A=1".into())
    });
    let (mut swarm, consent) = (Swarm::with(&[db()]), vec!["second-writer:shop_pg"]);
    assert_eq!(swarm.needs_for(&worker), [consent.clone(), vec![]]);
    swarm.prove("shop_db");
    assert_eq!(swarm.needs_for(&worker), [consent.clone(), consent]);
}

#[test]
fn another_stacks_volume_is_shared_only_as_an_external_one() {
    let declaring = |name: &str, image: &str| {
        changed(service(name, image, &["rows"]), |spec| {
            let stack = (STACK_LABEL.into(), spec.stack().unwrap().into());
            let MountKind::Volume(volume) = &mut spec.task.container.mounts[0].kind else { return };
            volume.labels.extend([stack]);
        })
    };
    let (swarm, consent) = (Swarm::with(&[declaring("shop_db", "postgres")]), vec!["second-writer:blog_db"]);
    assert_eq!(swarm.needs_for(&declaring("blog_db", "mariadb")), [consent.clone(), consent]);
    assert_eq!(swarm.needs_for(&service("blog_db", "mariadb", &["rows"])), [NONE; 2]);
    assert_eq!(swarm.needs_for(&declaring("shop_backup", "restic")), [NONE; 2]);
    let shared = Swarm::with(&[declaring("shop_db", "postgres"), declaring("blog_db", "mariadb")]);
    assert_eq!(shared.needs_for(&declaring("blog_db", "mariadb:12")), [NONE; 2]);

    let mut down = Swarm::with(&[]);
    down.apply([record(1)]);
    assert_eq!(down.needs_for(&declaring("blog_db", "postgres")), [["second-writer:blog_db"]; 2]);
    assert_eq!(down.needs_for(&service("blog_db", "postgres", &["rows"])), [NONE; 2]);
    assert_eq!(down.needs_for(&declaring("shop_db", "postgres")), [NONE; 2]);
}

#[test]
fn sharing_that_exists_survives_updates() {
    let swarm = Swarm::with(&[db(), service("shop_pg", "postgres:16", &["rows"])]);
    assert_eq!(swarm.needs_for(&service("shop_pg", "postgres:17", &["rows", "dumps"])), [NONE; 2]);
}

#[test]
fn a_second_replica_on_a_volume_needs_consent_once_unless_a_file_names_it() {
    let mut swarm = Swarm::with(&[db()]);
    assert_eq!(swarm.needs_for(&scaled(db(), 2)), [NONE; 2], "it has no data yet");
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs_for(&scaled(db(), 2)), [vec![], vec!["shared-volume:shop_db"]]);
    let by_flag = swarm.file(&[scaled(db(), 2)], |request| request.scaled.push("shop_db".into()));
    assert_eq!(swarm.needs(&by_flag), ["shared-volume:shop_db"]);
    assert_eq!(
        swarm.needs_for(&scaled(service("shop_db", "postgres:16", &["rows{{.Task.Slot}}"]), 2)),
        [["lost-data:shop_db"]; 2],
        "each has its own, but the first has had another"
    );
    let mut removed = Swarm::with(&[]);
    removed.apply([record(1)]);
    assert_eq!(removed.needs_for(&scaled(db(), 2)), [vec![], vec!["shared-volume:shop_db"]]);
    swarm.apply([record(2)]);
    assert_eq!(swarm.needs_for(&scaled(db(), 2)), [NONE; 2]);
}

#[test]
fn a_restricted_route_does_not_go_while_what_it_guards_is_served() {
    let swarm = Swarm::with(&[routed("shop_web", "app", &["shop.test", "shop.test/admin!"])]);
    let consent = vec!["opened-route:shop_web"];
    assert_eq!(swarm.needs_for(&routed("shop_web", "app", &["shop.test"])), [consent.clone(), consent]);
    assert_eq!(swarm.needs_for(&routed("shop_web", "app", &["shop.test", "shop.test/admin"])), [NONE; 2]);
    assert_eq!(swarm.needs_for(&routed("shop_web", "app", &[])), [NONE; 2]);

    for (image, needed) in [("app", &["opened-route:shop_admin"][..]), ("adminer", &[])] {
        let web = routed("shop_web", "app", &["shop.test"]);
        let swarm = Swarm::with(&[web.clone(), routed("shop_admin", image, &["shop.test/admin!"])]);
        let removal = |with| RemoveService { reference: "shop_admin".into(), with };
        assert_eq!(swarm.needs(&removal(Vec::new())), needed);
        assert_eq!(swarm.needs(&removal(vec![swarm.view.service_named("shop_web").unwrap().id])), NONE);
        assert_eq!(swarm.needs(&swarm.file(&[web], |request| request.prune = true)), needed);
        assert_eq!(swarm.needs(&RemoveStack { name: "shop".into() }), NONE);
    }
}

#[test]
fn a_restricted_route_passes_to_the_service_that_would_get_its_requests() {
    let admin = routed("shop_admin", "app", &["shop.test/admin!"]);
    let consenting =
        changed(admin.clone(), |spec| drop(spec.labels.insert(CONSENT_LABEL.into(), "opened-route".into())));
    for (admin, restricted) in [(admin, vec!["http://shop.test/admin"]), (consenting, vec![])] {
        let mut swarm = Swarm::with(&[routed("shop_web", "app", &["shop.test"]), admin]);
        swarm.prove("shop_web");
        let removal = RemoveService { reference: "shop_admin".into(), with: Vec::new() };
        let after = swarm.decide(&removal).after;
        let served = after.service_named("shop_web").unwrap().served_routes().iter();
        assert_eq!(
            Vec::from_iter(served.filter(|route| route.is_restricted()).map(|route| route.url())),
            restricted
        );
        assert_eq!(swarm.needs(&removal), NONE);
    }
}

#[test]
fn the_rollback_of_a_release_that_has_never_worked_ends_its_restriction_unasked() {
    let mut swarm = Swarm::with(&[]);
    let deploy = |swarm: &mut Swarm, image, urls| {
        swarm.view = swarm.decide(&swarm.file(&[routed("shop_web", image, urls)], |_| {})).after;
    };
    deploy(&mut swarm, "app:1", &["shop.test"][..]);
    swarm.prove("shop_web");
    deploy(&mut swarm, "app:2", &["shop.test", "shop.test/admin!"]);
    let rollback = RollBackStack { name: "shop".into(), revision: Some(1), request: Default::default() };
    let findings = swarm.decide(&rollback).findings;
    assert_eq!(
        Vec::from_iter(findings.iter().map(|it| (it.code.word(), it.consent()))),
        [("opened-route", None)]
    );
}

#[test]
fn a_removal_takes_no_service_of_another_stack_with_it() {
    let swarm = Swarm::with(&[db(), service("blog_web", "app", &[])]);
    let with = vec![swarm.view.service_named("blog_web").unwrap().id];
    let removal = RemoveService { reference: "shop_db".into(), with };
    let refusal = decide(&swarm.view, &removal, Context { caller: None, now: NOW }).unwrap_err();
    assert!(matches!(&refusal, crate::ControlError::NotFound(text) if !text.contains("blog")), "{refusal}");
}

#[test]
fn a_drain_needs_consent_for_data_that_cannot_leave_and_for_no_other() {
    let drain = DrainNode::new;
    let mut swarm = Swarm::with(&[db()]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&drain("a")), NONE);
    for state in [NodeState::Unknown, NodeState::Down] {
        swarm.apply([node(1, "a", state)]);
        assert_eq!(swarm.needs(&drain("a")), ["stranded:shop_db"]);
    }
    assert_eq!(swarm.needs(&drain("b")), NONE);
    assert_eq!(
        swarm.needs_for(&service("shop_db", "postgres:16.1", &["rows"])),
        [NONE; 2],
        "a dead node blocks no hotfix"
    );

    for (in_project, needed) in [("/data0", &[][..]), ("", &["stranded:shop_db"])] {
        let mut spec = service("shop_db", "postgres", &["/srv/pg"]);
        spec.labels.insert(PROJECT_PATHS_LABEL.into(), in_project.into());
        let mut swarm = Swarm::with(&[spec]);
        swarm.apply([in_directory("/srv/pg")]);
        assert_eq!(swarm.needs(&drain("a")), needed);
    }
}

#[test]
fn a_job_does_not_run_unasked_because_it_has_lost_its_schedule() {
    let job = |cron: Option<&str>, total_completions| skep_model::ServiceSpec {
        mode: skep_model::ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions },
        schedule: cron.map(|cron| Box::new(skep_model::Schedule { cron: cron.into(), ..Default::default() })),
        ..service("shop_bill", "app", &[])
    };
    let swarm = Swarm::with(&[job(Some("@daily"), 1)]);
    assert_eq!(swarm.needs_for(&job(None, 1)), [["unscheduled-run:shop_bill"]; 2]);
    assert_eq!(swarm.needs_for(&job(Some("@weekly"), 1)), [NONE; 2]);
    assert_eq!(Swarm::with(&[]).needs_for(&job(None, 1)), [NONE; 2]);
}

#[test]
fn a_backup_has_to_say_whether_it_saves_a_path_outside_the_project() {
    let policy = VolumePolicy {
        volume: VolumePolicy::ALL_DATA.into(),
        backup: Some(Box::default()),
        ..Default::default()
    };
    let mut spec = service("shop_db", "postgres", &["/srv/pg"]);
    spec.volume_policies.push(policy);
    spec.volume_policies[0].backup.as_mut().unwrap().cron = "@daily".into();
    let swarm = Swarm::with(&[]);
    assert_eq!(swarm.needs(&swarm.file(std::slice::from_ref(&spec), |_| {})), ["unsaved-data:shop_db"]);
    let global = changed(spec.clone(), |own| {
        (own.mode, own.task.container.mounts) = (skep_model::ServiceMode::Global, db().task.container.mounts);
    });
    assert_eq!(swarm.needs(&swarm.file(&[global], |_| {})), ["unsaved-data:shop_db"]);
    spec.labels.insert(skep_model::BACKUP_EXCLUDE_LABEL.into(), "/data0".into());
    assert_eq!(swarm.needs(&swarm.file(&[spec], |_| {})), NONE);
}

#[test]
fn a_volume_in_a_directory_strands_its_service_before_the_node_has_reported_it() {
    let mut bound = db();
    let options = [("type", "none"), ("o", "bind"), ("device", "/srv/pg")]
        .map(|(key, value)| (key.into(), value.into()));
    bound.task.container.mounts[0].kind = MountKind::Volume(VolumeMount {
        name: "rows".into(),
        options: options.into(),
        ..VolumeMount::default()
    });
    let mut swarm = Swarm::with(&[bound]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&DrainNode::new("a")), ["stranded:shop_db"]);
}

#[test]
fn the_only_service_of_a_file_is_renamed_whatever_its_command() {
    for place in ["rows", "/srv/pg"] {
        let mut swarm = Swarm::with(&[]);
        swarm.view = swarm.decide(&swarm.file(&[service("shop_db", "postgres", &[place])], |_| {})).after;
        let renamed = changed(service("shop_pg", "postgres", &[place]), |spec| {
            spec.task.container.command.push("-F".into())
        });
        assert_eq!(swarm.needs(&swarm.file(&[renamed], |_| {})), ["second-writer:shop_pg"]);
    }
}

#[test]
fn a_new_host_name_does_not_lead_past_a_restriction_unless_it_names_that_path() {
    let swarm = Swarm::with(&[routed("shop_web", "app", &["shop.test", "shop.test/admin!"])]);
    for (urls, needed) in [
        (&["new.test", "shop.test/admin!"][..], &["opened-route:shop_web"][..]),
        (&["shop.test", "new.test", "shop.test/admin!"], &["opened-route:shop_web"]),
        (&["new.test", "new.test/admin!"], &[]),
        (&["new.test", "new.test/admin!", "other.test"], &[]),
        (&["shop.test", "new.test", "shop.test/admin!", "new.test/admin"], &[]),
    ] {
        assert_eq!(swarm.needs_for(&routed("shop_web", "app", urls)), [needed; 2], "{urls:?}");
    }
}

#[test]
fn every_client_hears_of_data_that_is_left_behind_and_only_a_file_of_its_risky_settings() {
    let mut swarm = Swarm::with(&[db()]);
    swarm.apply([record(1)]);
    let moved = service("shop_db", "postgres:16", &["other"]);
    let update = UpdateService::new("shop_db", None, moved.clone().into()).unwrap();
    assert_eq!(swarm.reported(&update), ["lost-data:shop_db"]);
    assert_eq!(swarm.reported(&swarm.file(&[moved], |_| {})), ["risky-setting:shop_db", "lost-data:shop_db"]);
    assert_eq!(swarm.reported(&RemoveStack { name: "shop".into() }), NONE);
}

#[test]
fn the_removal_of_a_node_names_its_data_and_needs_no_consent() {
    let mut swarm = Swarm::with(&[db()]);
    swarm.apply([record(1), node(1, "a", NodeState::Down)]);
    let removal = |name: &str| RemoveNode { reference: name.into(), force: true };
    assert_eq!(swarm.reported(&removal("a")), ["stranded:shop_db"]);
    assert_eq!(swarm.needs(&removal("a")), NONE);
    assert_eq!(swarm.reported(&removal("b")), NONE);
    let spec = NodeSpec { availability: Availability::Drain, ..NodeSpec::default() };
    let drain = UpdateNode { reference: "a".into(), version: 0, spec };
    for findings in [swarm.decide(&drain).findings, swarm.decide(&removal("a")).findings] {
        assert!(
            findings[0].is_asked_for
                && findings[0].consequence.contains("skep volume rm --force --node a rows")
        );
    }
}

#[test]
fn a_reboot_is_refused_for_data_that_would_fail_over_or_wait_on_a_paused_node() {
    let reboot = RebootNode { reference: "a".into() };
    let mut swarm = Swarm::with(&[db()]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&reboot), NONE);
    let spec = NodeSpec { availability: Availability::Pause, ..NodeSpec::default() };
    swarm.view = swarm.decide(&UpdateNode { reference: "a".into(), version: 0, spec }).after;
    assert_eq!(swarm.needs(&reboot), ["stranded:shop_db"]);

    let policy =
        VolumePolicy { volume: "rows".into(), copies: 1, auto_failover: true, ..VolumePolicy::default() };
    let mut swarm = Swarm::with(&[changed(db(), |spec| spec.volume_policies.push(policy))]);
    let mut group = VolumeGroup::new(VolumeGroupId::new(1), NodeId::new(1), "a".into());
    group.volumes.push(GroupVolume { name: "rows".into(), slot: 1, ..GroupVolume::default() });
    swarm.apply([record(1), Change::Create(group.into())]);
    assert_eq!(swarm.needs(&reboot), ["lost-data:shop_db"]);
}

#[test]
fn a_service_that_only_one_node_can_run_is_named_whenever_that_node_leaves_even_while_it_has_no_task() {
    let pinned = |spec| changed(spec, |spec| spec.task.placement.constraints.push("node.hostname==a".into()));
    let stopped = changed(scaled(db(), 0), |spec| drop(spec.labels.insert(STOPPED_LABEL.into(), "1".into())));
    let mut swarm = Swarm::with(&[pinned(stopped), pinned(scaled(service("shop_tool", "app", &[]), 0))]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs(&DrainNode::new("a")), ["stranded:shop_db"]);
    assert_eq!(swarm.needs(&DrainNode::new("b")), NONE);
    let spec = NodeSpec { availability: Availability::Drain, ..NodeSpec::default() };
    let drain = UpdateNode { reference: "a".into(), version: 0, spec };
    assert_eq!((swarm.reported(&drain), swarm.needs(&drain)), (vec!["stranded:shop_db".into()], vec![]));
}

#[test]
fn a_stopped_database_is_stranded_by_a_label_and_by_a_drain_while_the_other_node_is_paused() {
    let mut stopped = scaled(db(), 0);
    stopped.labels.insert(STOPPED_LABEL.into(), "1".into());
    stopped.task.placement.constraints.push("node.labels.old!=yes".into());
    let mut swarm = Swarm::with(&[stopped]);
    swarm.apply([record(1)]);
    let update = |name: &str, spec| UpdateNode { reference: name.into(), version: 0, spec };
    let labelled = NodeSpec { labels: [("old".into(), "yes".into())].into(), ..NodeSpec::default() };
    assert_eq!(swarm.needs(&update("a", labelled)), ["stranded:shop_db"]);
    assert_eq!(swarm.needs(&DrainNode::new("a")), NONE);
    swarm.view = swarm
        .decide(&update("b", NodeSpec { availability: Availability::Pause, ..NodeSpec::default() }))
        .after;
    assert_eq!(swarm.reported(&DrainNode::new("a")), ["stranded:shop_db"]);
}

#[test]
fn other_labels_or_another_role_need_consent_if_a_task_stops_and_cannot_leave() {
    let labelled = NodeSpec { labels: [("old".into(), "yes".into())].into(), ..NodeSpec::default() };
    let promoted = NodeSpec { role: NodeRole::Manager, ..NodeSpec::default() };
    for (constraint, spec) in [("node.labels.old!=yes", labelled), ("node.role==worker", promoted)] {
        let update = |name: &str| UpdateNode { reference: name.into(), version: 0, spec: spec.clone() };
        let running = || {
            let mut swarm =
                Swarm::with(&[changed(db(), |spec| spec.task.placement.constraints.push(constraint.into()))]);
            let task = Task::new(TaskId::new(1), swarm.view.service_named("shop_db").unwrap().id, 1, 1);
            swarm.apply([Change::Create(Task { node: Some(NodeId::new(1)), ..task }.into())]);
            swarm
        };
        let mut swarm = running();
        assert_eq!([swarm.needs(&update("a")), swarm.needs(&update("b"))], [NONE; 2]);
        swarm.apply([record(1)]);
        assert_eq!(swarm.needs(&update("a")), ["stranded:shop_db"]);
        swarm.apply([node(1, "a", NodeState::Down)]);
        assert_eq!(swarm.needs(&update("a")), NONE);

        let mut swarm = running();
        let other = Node::clone(swarm.view.node(NodeId::new(2)).unwrap());
        let paused = NodeSpec { availability: Availability::Pause, ..NodeSpec::default() };
        for useless in [
            Change::Update(Node { spec: spec.clone(), role: spec.role, ..other.clone() }.into()),
            Change::Update(Node { spec: paused, ..other }.into()),
            node(2, "b", NodeState::Down),
        ] {
            swarm.apply([useless]);
            assert_eq!(swarm.needs(&update("a")), ["stranded:shop_db"]);
        }
    }
}

#[test]
fn a_limit_of_replicas_per_node_needs_consent_if_more_have_their_data_on_one() {
    let limited = |limit| changed(scaled(db(), 3), |spec| spec.task.placement.max_replicas_per_node = limit);
    let mut swarm = Swarm::with(&[scaled(db(), 3)]);
    assert_eq!(swarm.needs_for(&limited(1)), [NONE; 2]);
    swarm.apply([record(1), record(2)]);
    assert_eq!(swarm.needs_for(&limited(1)), [["stranded:shop_db"]; 2]);
    assert_eq!(swarm.needs_for(&limited(2)), [NONE; 2]);
    for before in [vec![], vec![scaled(limited(1), 0)]] {
        let mut down = Swarm::with(&before);
        down.apply([record(1), record(2)]);
        assert_eq!(down.needs_for(&limited(1)), [["stranded:shop_db"]; 2]);
    }
}
