//! Tests of updates with a canary.

use std::time::Duration;

use skep_model::{
    Canary, CanaryState, Change, Content, ContentSpec, ContentVersion, FileTarget, Meta, Route, Secret,
    SecretId, SecretReference, Service, ServiceSpec, TaskState, UpdateConfig, UpdateOrder, UpdateState,
};

use super::fixture::{World, spec};

fn version(tag: u32) -> ServiceSpec {
    let mut spec = spec(4);
    spec.task.container.image = format!("web:{tag}");
    spec.task.restart.delay = Duration::ZERO;
    spec.routes = vec![Route::at("shop.internal").unwrap()];
    spec.canary = Some(Canary { share_ppm: 100_000, period: Duration::from_secs(300) });
    spec.update = Some(UpdateConfig { order: UpdateOrder::StartFirst, ..UpdateConfig::default() });
    spec
}

/// The running tasks of the first and the second image.
fn serving(world: &World) -> [usize; 2] {
    let view = world.view();
    ["web:1", "web:2"].map(|image| {
        world.count(|task| {
            task.is_wanted()
                && task.status.state == TaskState::Running
                && view.task_spec(task).unwrap().task.container.image == image
        })
    })
}

fn pass_time(world: &mut World) {
    for _ in 0..12 {
        world.work();
        world.wait(Duration::from_secs(10));
    }
}

fn on_trial() -> World {
    let mut world = World::new(3);
    world.deploy(version(1));
    world.finish();
    world.deploy(version(2));
    pass_time(&mut world);
    assert_eq!(serving(&world), [4, 1]);
    world
}

fn decide(world: &mut World, state: CanaryState) {
    let update = Some(Box::new(world.update().with_canary(state, "it was judged".into())));
    world.write(vec![Change::Update(Service { update, ..Service::clone(&world.service()) }.into())]);
    pass_time(world);
}

#[test]
fn old_tasks_stay_and_heal_until_the_canary_is_promoted() {
    let mut world = on_trial();
    world.report(TaskState::Failed, |task| task.spec_version == 1 && task.status.state == TaskState::Running);
    decide(&mut world, CanaryState::TooFewRequests);
    assert_eq!((serving(&world), world.update().shown_state()), ([4, 1], UpdateState::Paused));
    decide(&mut world, CanaryState::Promoted);
    assert_eq!((serving(&world), world.update().state), ([0, 4], UpdateState::Completed));
}

#[test]
fn a_failed_canary_goes_without_a_restart_of_the_old_tasks() {
    let mut world = on_trial();
    decide(&mut world, CanaryState::Failed);
    assert_eq!((serving(&world), world.update().state), ([4, 0], UpdateState::RollbackCompleted));
    assert_eq!(world.count(|task| task.spec_version == 1 && task.is_wanted()), 4);
}

#[test]
fn a_restart_has_no_canary() {
    let mut world = World::new(3);
    world.deploy(version(1));
    world.finish();
    let mut restarted = version(1);
    restarted.task.force_update = 1;
    world.deploy(restarted);
    pass_time(&mut world);
    assert_eq!((world.update().state, world.update().canary), (UpdateState::Completed, CanaryState::None));
}

/// A proven release with a secret, whose second content an operator has set.
fn with_leaked_secret() -> World {
    let mut world = World::new(3);
    let content = |number| ContentVersion {
        number,
        created_at: world.now,
        content: Content::default(),
        rotated: number == 2,
    };
    let (id, spec) = (SecretId::new(1), ContentSpec { name: "key".into(), ..ContentSpec::default() });
    let secret = Secret {
        id,
        meta: Meta::default(),
        spec,
        purged: Vec::new(),
        versions: vec![content(1), content(2)],
    };
    world.write(vec![Change::Create(secret.into())]);
    let mut spec = version(1);
    spec.task.container.secrets.push(SecretReference {
        id: Some(id),
        name: "key".into(),
        version: 1,
        file: FileTarget::default(),
    });
    world.deploy(spec);
    world.finish();
    world
}

#[test]
fn a_rotation_has_no_canary_even_if_a_restart_comes_before_or_after_it() {
    let rotate: &dyn Fn(&mut ServiceSpec) = &|it| it.task.container.secrets[0].version = 2;
    for commands in [&["rotate"][..], &["restart", "rotate"], &["rotate", "restart"]] {
        let mut world = with_leaked_secret();
        for command in commands {
            let (view, service) = (world.view(), world.service());
            let change = match *command {
                "restart" => crate::Transition::restart(&view, &service, world.now),
                _ => crate::Transition::rotate(&view, &service, rotate, Default::default(), world.now),
            };
            world.write(change.changes());
            world.settle();
        }
        pass_time(&mut world);
        assert_eq!(
            (world.update().state, world.update().canary),
            (UpdateState::Completed, CanaryState::None)
        );
        let version = world.service().spec_version;
        assert_eq!(
            (world.running(), world.count(|task| task.is_wanted() && task.spec_version == version)),
            (4, 4)
        );
    }
}

#[test]
fn a_restart_of_the_proven_release_has_no_canary_while_an_abandoned_one_still_runs() {
    let mut world = on_trial();
    let mut restarted = version(1);
    restarted.task.force_update = 1;
    world.deploy(restarted);
    pass_time(&mut world);
    assert_eq!((serving(&world), world.update().state), ([4, 0], UpdateState::Completed));
}

#[test]
fn whatever_is_deployed_during_a_trial_the_way_back_leads_to_the_old_version() {
    let mut world = on_trial();
    let scaled = |tag, replicas| ServiceSpec {
        mode: skep_model::ServiceMode::Replicated { replicas },
        ..version(tag)
    };
    world.deploy(scaled(2, 12));
    pass_time(&mut world);
    assert_eq!(serving(&world), [12, 2]);
    let mut restarted = scaled(2, 6);
    restarted.task.force_update = 1;
    world.deploy(restarted);
    pass_time(&mut world);
    assert_eq!(serving(&world), [6, 1]);
    world.deploy(scaled(3, 8));
    pass_time(&mut world);
    assert_eq!(serving(&world), [8, 0]);
    assert_eq!(world.rollback_target(), Some(scaled(1, 8)));
    world.deploy(scaled(1, 8));
    pass_time(&mut world);
    assert_eq!((serving(&world), world.running(), world.update().state), ([8, 0], 8, UpdateState::Completed));
}

#[test]
fn a_canary_that_waits_for_requests_outlasts_a_restart() {
    let mut world = on_trial();
    decide(&mut world, CanaryState::TooFewRequests);
    world.write(crate::Transition::restart(&world.view(), &world.service(), world.now).changes());
    pass_time(&mut world);
    assert_eq!(serving(&world), [4, 1]);
}
