//! Tests of the history of stacks, and of taking a whole stack back.

use std::time::Duration;

use skep_model::{
    Change, Dependency, DependencyCondition, FailureAction, PreStartStep, ReleasePolicy, RevisionCause,
    RevisionOutcome, STACK_LABEL, Service, ServiceId, ServiceSpec, Task, TaskState, UpdateConfig,
    UpdateOrder, UpdateState, UpdateStatus,
};
use skep_store::Scratch;

use super::compose_test::{start_unhealthy, under_compose};
use super::fixture::{World, spec};
use super::volumes_test::db;
use crate::{
    NewRevision, StackState, Transition, current_revision, last_good, original, record, roll_back,
    service_changes, stack_state, unplaceable,
};

pub(super) const ALL_OR_NOTHING: ReleasePolicy = ReleasePolicy { rolls_back: true, timeout: None };

pub(super) fn service(number: u128, tag: u32) -> ServiceSpec {
    let mut spec = ServiceSpec {
        name: format!("shop_{number}"),
        labels: [(STACK_LABEL.into(), "shop".into())].into(),
        ..spec(2)
    };
    spec.task.container.image = format!("web:{tag}");
    spec.update = Some(UpdateConfig { order: UpdateOrder::StartFirst, ..UpdateConfig::default() });
    spec
}

/// Deploys services, whose ids are their positions from 1.
pub(super) fn deploy(world: &mut World, specs: Vec<ServiceSpec>, policy: ReleasePolicy) {
    record_deployment(world, specs, policy);
    world.work();
}

/// The same, but no task starts yet.
pub(super) fn record_deployment(world: &mut World, specs: Vec<ServiceSpec>, policy: ReleasePolicy) {
    let (view, at) = (world.view(), world.now);
    let mut scratch = Scratch::new(view.clone());
    for (spec, id) in specs.into_iter().zip((1..).map(ServiceId::new)) {
        if let Some(old) = view.service(id) {
            scratch.apply(Transition::to(&view, old, spec, at).changes());
        } else {
            let (service, revision) = Service::new(id, spec.into(), at);
            scratch.apply([Change::Create(service.into()), Change::Create(revision.into())]);
        }
    }
    scratch.apply(service_changes(&view, "shop", at));
    let new = NewRevision { policy, at, ..NewRevision::default() };
    scratch.apply(record(&scratch.view(), "shop", current_revision(&view, "shop") + 1, new));
    world.write(scratch.into_transaction().changes);
    world.wait(Duration::from_millis(1));
}

pub(super) fn first_release() -> World {
    let mut world = World::new(2);
    deploy(&mut world, vec![service(1, 1), service(2, 1)], ALL_OR_NOTHING);
    world.finish();
    world
}

pub(super) fn history(world: &World) -> Vec<(u64, RevisionCause, RevisionOutcome)> {
    world.view().stack_revisions("shop").map(|it| (it.revision, it.cause, it.outcome)).collect()
}

pub(super) fn images(world: &World) -> Vec<String> {
    let view = world.view();
    let running = view.tasks().filter(|task| task.status.state == TaskState::Running);
    running.map(|task| view.task_spec(task).unwrap().task.container.image.clone()).collect()
}

pub(super) fn crash(world: &mut World, service: u128, version: u64) {
    let fits = |task: &Task| {
        (task.service.value(), task.spec_version, task.status.state) == (service, version, TaskState::Running)
    };
    world.report(TaskState::Failed, fits);
}

#[test]
fn one_failed_service_takes_the_whole_stack_back() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2), service(2, 2), service(3, 2)], ALL_OR_NOTHING);
    crash(&mut world, 2, 2);
    // A new leader remembers nothing.
    world.settled.clear();
    world.finish();
    assert_eq!(images(&world), ["web:1"; 4]);
    assert_eq!(
        history(&world),
        [
            (1, RevisionCause::Deployment, RevisionOutcome::Succeeded),
            (2, RevisionCause::Deployment, RevisionOutcome::RolledBack),
            (3, RevisionCause::AutomaticRollback, RevisionOutcome::Succeeded),
        ]
    );
}

#[test]
fn a_new_service_that_keeps_crashing_or_finds_no_node_fails_the_release() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2), service(2, 1), service(3, 1)], ALL_OR_NOTHING);
    for _ in 0..3 {
        crash(&mut world, 3, 1);
        world.wait(Duration::from_secs(5));
        world.work();
    }
    world.finish();
    assert_eq!(images(&world), ["web:1"; 4]);
    let mut nowhere = service(2, 3);
    nowhere.task.placement.constraints.push("node.hostname==none".into());
    deploy(
        &mut world,
        vec![service(1, 3), nowhere],
        ReleasePolicy { timeout: Some(Duration::from_secs(60)), ..ALL_OR_NOTHING },
    );
    let waiting = unplaceable(&world.view(), &[1, 2].map(ServiceId::new), world.now);
    assert_eq!(waiting.iter().map(|(id, (count, _))| (id.value(), *count)).collect::<Vec<_>>(), [(2, 2)]);
    world.finish();
    assert_eq!(images(&world), ["web:1"; 4]);
}

#[test]
fn a_forecast_is_about_the_new_release_although_the_proven_one_stands_in() {
    let mut world = first_release();
    let service = world.service();
    let mut nowhere = ServiceSpec::clone(&service.spec);
    nowhere.task.placement.constraints.push("node.hostname==none".into());
    world.write(Transition::to(&world.view(), &service, nowhere, world.now).changes());
    assert_eq!(unplaceable(&world.view(), &[service.id], world.now).len(), 1);
}

#[test]
fn a_stack_in_which_only_the_old_version_runs_is_not_mixed() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2)], ReleasePolicy::default());
    crash(&mut world, 1, 2);
    world.finish();
    assert_eq!(images(&world), ["web:1"; 4]);
    assert!(matches!(stack_state(&world.view(), "shop"), StackState::Failed(why) if why.contains("shop_1")));
}

#[test]
fn without_that_policy_the_stack_is_mixed() {
    for failure_action in [FailureAction::Pause, FailureAction::Rollback] {
        let mut world = first_release();
        let mut second = service(2, 2);
        second.update = second.update.map(|update| UpdateConfig { failure_action, ..update });
        deploy(&mut world, vec![service(1, 2), second], ReleasePolicy::default());
        crash(&mut world, 2, 2);
        world.finish();
        assert!(
            matches!(stack_state(&world.view(), "shop"), StackState::Mixed(why) if why.contains("shop_2"))
        );
        assert_eq!(history(&world)[1], (2, RevisionCause::Deployment, RevisionOutcome::Failed));
    }
}

#[test]
fn changes_of_single_services_are_recorded_and_never_push_deployments_out() {
    let mut world = first_release();
    world.deploy_as(1, service(1, 2));
    world.deploy_as(2, service(2, 2));
    assert_eq!(history(&world).len(), 2, "Docker's client changes one service after the other");
    for tag in 3..30 {
        world.deploy_as(1, service(1, tag));
        world.finish();
    }
    let kept = history(&world);
    assert_eq!((kept.len(), kept[0].0), (12, 1));
    let view = world.view();
    assert!(view.release(ServiceId::new(1), 1).is_some() && view.release(ServiceId::new(1), 5).is_none());
}

#[test]
fn a_paused_update_replaces_no_further_task_and_is_no_version_to_go_back_to() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2)], ReleasePolicy::default());
    let hold = |world: &mut World, held| {
        let update = Some(Box::new(UpdateStatus { held, ..world.update() }));
        world.write(vec![Change::Update(Service { update, ..Service::clone(&world.service()) }.into())]);
        world.finish();
    };
    hold(&mut world, true);
    assert_eq!((images(&world).iter().filter(|image| *image == "web:2").count(), world.running()), (1, 4));
    let next = Transition::to(&world.view(), &world.service(), service(1, 3), world.now).service();
    assert_eq!(next.previous_spec.unwrap().task.container.image, "web:1");
    hold(&mut world, false);
    assert_eq!(world.update().state, UpdateState::Completed);
    assert_eq!(world.rollback_target().unwrap().task.container.image, "web:1");
}

fn migrating(tag: u32) -> ServiceSpec {
    ServiceSpec {
        pre_start: vec![PreStartStep { command: vec!["migrate".into()], ..PreStartStep::default() }],
        ..service(1, tag)
    }
}

fn end_step(world: &mut World, state: TaskState) {
    world.work();
    world.report(state, |task| {
        task.service == ServiceId::new(1).steps() && task.status.state == TaskState::Running
    });
}

#[test]
fn a_change_of_another_service_proves_no_release() {
    let mut world = first_release();
    deploy(&mut world, vec![migrating(2), service(2, 1)], ALL_OR_NOTHING);
    world.deploy_as(2, service(2, 7));
    world.finish();
    assert_eq!(history(&world)[2], (3, RevisionCause::ServiceChange, RevisionOutcome::Succeeded));
    deploy(&mut world, vec![migrating(3), service(2, 1)], ALL_OR_NOTHING);
    (0..2).for_each(|_| end_step(&mut world, TaskState::Failed));
    world.finish();
    assert_eq!(images(&world), ["web:1"; 4]);
}

#[test]
fn an_automatic_rollback_undoes_only_what_the_release_has_changed() {
    let mut world = first_release();
    deploy(&mut world, vec![migrating(2)], ALL_OR_NOTHING);
    world.deploy_as(2, service(2, 7));
    world.deploy_as(3, service(3, 7));
    world.finish();
    end_step(&mut world, TaskState::Failed);
    world.finish();
    let mut images = images(&world);
    images.sort();
    assert_eq!(images, ["web:1", "web:1", "web:7", "web:7", "web:7", "web:7"]);
}

#[test]
fn a_rollback_to_a_revision_whose_steps_have_failed_runs_them() {
    let mut world = first_release();
    deploy(&mut world, vec![migrating(2)], ALL_OR_NOTHING);
    end_step(&mut world, TaskState::Failed);
    world.finish();
    let view = world.view();
    let new = NewRevision { cause: RevisionCause::Rollback, at: world.now, ..NewRevision::default() };
    world.write(
        roll_back(&view, view.stack_revision("shop", 2).unwrap(), new, Default::default()).unwrap().changes,
    );
    world.settle();
    end_step(&mut world, TaskState::Failed);
    world.finish();
    assert_eq!(
        (images(&world), history(&world)[3].2),
        (vec!["web:1".to_owned(); 4], RevisionOutcome::Failed)
    );
}

#[test]
fn failed_releases_change_neither_the_way_back_nor_the_releases_that_are_kept() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2)], ALL_OR_NOTHING);
    world.finish();
    for tag in 3..15 {
        deploy(&mut world, vec![migrating(tag)], ALL_OR_NOTHING);
        end_step(&mut world, TaskState::Failed);
        world.finish();
        let view = world.view();
        let running = original(&view, view.stack_revisions("shop").next_back().unwrap()).revision;
        assert_eq!((running, last_good(&view, "shop", running).unwrap().revision), (2, 1));
    }
    assert!(history(&world).len() <= 14, "{:?}", history(&world));
}

pub(super) fn roll_back_first_service(world: &mut World) {
    let back = world.rollback_target().unwrap();
    world.write(
        Transition::back(&world.view(), &world.service(), back, Default::default(), world.now).changes(),
    );
    world.finish();
}

pub(super) fn with_step(spec: ServiceSpec) -> ServiceSpec {
    ServiceSpec {
        pre_start: vec![PreStartStep { command: vec!["migrate".into()], ..PreStartStep::default() }],
        ..spec
    }
}

#[test]
fn a_revision_whose_service_was_rolled_back_by_hand_has_not_succeeded() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2)], ReleasePolicy::default());
    roll_back_first_service(&mut world);
    assert_eq!(history(&world)[1].2, RevisionOutcome::Superseded);
}

#[test]
fn a_dependant_still_waits_when_the_service_that_went_back_is_scaled() {
    let mut world = first_release();
    let on = Dependency { service: "shop_1".into(), condition: DependencyCondition::Healthy, required: true };
    let worker = ServiceSpec { depends_on: vec![on], ..service(2, 2) };
    deploy(&mut world, vec![with_step(service(1, 2)), worker], ReleasePolicy::default());
    world.report(TaskState::Failed, |task| task.desired == TaskState::Complete);
    roll_back_first_service(&mut world);
    world.deploy_as(1, ServiceSpec { mode: spec(3).mode, ..service(1, 1) });
    world.finish();
    assert_eq!(images(&world), ["web:1"; 5]);
    for id in [1, 2] {
        let mut spec = ServiceSpec::clone(&world.view().service(ServiceId::new(id)).unwrap().spec);
        spec.task.container.environment.push("DEBUG=1".into());
        world.deploy_as(id, spec);
        world.finish();
        assert_eq!(images(&world), ["web:1"; 5], "nor does an update of another setting end the wait");
    }
}

#[test]
fn a_change_on_top_of_a_failed_release_is_no_target_however_many_follow() {
    let mut world = first_release();
    for tag in 2..15 {
        deploy(&mut world, vec![with_step(service(1, tag))], ReleasePolicy::default());
        world.report(TaskState::Failed, |task| task.desired == TaskState::Complete);
        if tag == 2 {
            world.deploy_as(2, service(2, 2));
        }
        world.finish();
    }
    assert_eq!(crate::last_good(&world.view(), "shop", u64::MAX).unwrap().revision, 1);
}

#[test]
fn a_deployment_that_works_on_a_retry_is_where_the_next_rollback_leads() {
    let mut world = first_release();
    deploy(&mut world, vec![migrating(2)], ReleasePolicy::default());
    end_step(&mut world, TaskState::Failed);
    world.deploy_as(1, migrating(2));
    end_step(&mut world, TaskState::Complete);
    world.finish();
    assert_eq!(history(&world)[1].2, RevisionOutcome::Failed);
    assert_eq!(last_good(&world.view(), "shop", u64::MAX).unwrap().revision, 3);
}

#[test]
fn a_rollback_to_a_revision_that_never_ran_stands_in_for_nothing() {
    let mut world = first_release();
    let on = Dependency { service: "shop_1".into(), condition: DependencyCondition::Healthy, required: true };
    let both = |tag| vec![migrating(tag), ServiceSpec { depends_on: vec![on.clone()], ..service(2, tag) }];
    deploy(&mut world, both(2), ReleasePolicy::default());
    deploy(&mut world, both(3), ReleasePolicy::default());
    let view = world.view();
    let new = NewRevision { cause: RevisionCause::Rollback, at: world.now, ..NewRevision::default() };
    world.write(
        roll_back(&view, view.stack_revision("shop", 2).unwrap(), new, Default::default()).unwrap().changes,
    );
    deploy(&mut world, both(4), ReleasePolicy::default());
    assert_eq!(world.view().service(ServiceId::new(2)).unwrap().proven, 1);
}

#[test]
fn a_rotation_during_a_conversion_succeeds_only_with_that() {
    let on_rows = |tag| {
        let spec =
            ServiceSpec { task: db("rows", 1).task, update: None, mode: spec(1).mode, ..service(1, 1) };
        vec![under_compose(spec, tag)]
    };
    let mut world = World::new(1);
    deploy(&mut world, on_rows("db:1"), ReleasePolicy::default());
    world.finish();
    record_deployment(&mut world, on_rows("db:2"), ReleasePolicy::default());
    start_unhealthy(&mut world);
    let (view, service) = (world.view(), world.service());
    let edit = |spec: &mut ServiceSpec| spec.task.container.hostname = "rotated".into();
    world.write(Transition::rotate(&view, &service, &edit, Default::default(), world.now).changes());
    start_unhealthy(&mut world);
    assert_eq!(history(&world)[2], (3, RevisionCause::ServiceChange, RevisionOutcome::InProgress));
    world.finish();
    assert_eq!(history(&world)[2].2, RevisionOutcome::Succeeded);
}

#[test]
fn a_service_without_an_earlier_release_goes_back_with_its_stack() {
    let mut world = first_release();
    deploy(&mut world, vec![service(1, 2), service(2, 1), service(3, 1)], ReleasePolicy::default());
    let view = world.view();
    let advice = [1, 3].map(|id| crate::way_back(&view, view.service(ServiceId::new(id)).unwrap()));
    assert_eq!(advice, ["skep service rollback shop_1", "skep stack rollback shop"]);
}

#[test]
fn a_rollback_leaves_the_backup_of_a_service_with_that_service_under_any_name() {
    let database = |number, tag| {
        let mut spec = service(number, tag);
        spec.task.container.mounts = super::volumes_test::db("rows", 1).task.container.mounts;
        spec
    };
    let mut renamed = database(3, 2);
    renamed.task.container.mounts[0].target = "/moved".into();
    renamed.volume_policies = vec![skep_model::VolumePolicy {
        volume: skep_model::VolumePolicy::ALL_DATA.into(),
        backup: Some(Box::new(skep_model::BackupPolicy { cron: "@daily".into(), ..Default::default() })),
        ..Default::default()
    }];
    let mut world = World::new(1);
    deploy(&mut world, vec![service(1, 1), database(2, 1)], ReleasePolicy::default());
    world.finish();
    let id = ServiceId::new(2);
    let version = world.view().service(id).unwrap().meta.version;
    world.write(vec![Change::Remove { key: skep_model::ObjectKey::Service(id), version }]);
    world.deploy_as(3, renamed);
    deploy(&mut world, vec![service(1, 2)], ReleasePolicy::default());
    world.finish();
    let view = world.view();
    let new =
        NewRevision { cause: skep_model::RevisionCause::Rollback, at: world.now, ..NewRevision::default() };
    world.write(
        crate::roll_back(&view, view.stack_revision("shop", 1).unwrap(), new, Default::default())
            .unwrap()
            .changes,
    );
    let has_backup = |name| world.view().service_named(name).unwrap().spec.policy_for_all_data().is_some();
    assert_eq!(["shop_1", "shop_2"].map(has_backup), [false, true]);
}
