//! A user with a job that runs every second, and a stack with a migration that is released all or nothing.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::{ControlApi, ControlError};
use skep_model::{
    PreStartStep, ReleasePolicy, RestartCondition, STACK_LABEL, Schedule, ServiceMode, ServiceSpec,
    StackSpec, UpdateConfig,
};

use crate::owner::BAD_IMAGE;
use crate::world::{Stream, World};

pub(crate) const STACK: &str = "store";
/// The command of programs that end by themselves.
pub(crate) const FINITE: &str = "finish";

/// Deploys until this time of the run, and then removes the stack.
pub(crate) async fn release(world: Arc<World>, limit: Duration) {
    if !world.scenario.has_releases() {
        return;
    }
    let chance = world.stream(Stream::Releaser, 0);
    let mut bad = false;
    while world.events.elapsed() < limit {
        give(&world, Some(stack(chance.below(100), bad))).await;
        tokio::time::sleep(chance.millis(500, 9_000)).await;
        bad = chance.below(2) == 0;
    }
    for _ in 0..100 {
        if give(&world, None).await {
            return;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

async fn give(world: &World, spec: Option<StackSpec>) -> bool {
    let Some(leader) = world.managers.leader() else { return false };
    let answer = leader.life.spawn(carry_out(leader.core.control(), spec)).await;
    let done = matches!(answer, Ok(Ok(()) | Err(ControlError::NotFound(_))));
    world.events.note(format_args!("releaser: {done}"));
    done
}

async fn carry_out(control: ControlApi, spec: Option<StackSpec>) -> Result<(), ControlError> {
    match spec {
        Some(spec) => control.deploy_stack(spec, true).await.map(drop),
        None => control.remove_stack(STACK).await.map(drop),
    }
}

fn stack(version: u64, bad: bool) -> StackSpec {
    let service = |name: &str, image: String| {
        let labels = [(STACK_LABEL.to_owned(), STACK.to_owned())].into();
        let mut spec = ServiceSpec { name: format!("{STACK}_{name}"), labels, ..ServiceSpec::default() };
        spec.task.container.image = image;
        spec
    };
    let update = Some(UpdateConfig { monitor: Duration::from_secs(2), ..UpdateConfig::default() });
    let pre_start = vec![PreStartStep { command: vec![FINITE.into()], ..PreStartStep::default() }];
    let api = ServiceSpec { update, pre_start, ..service("api", format!("api:{version}")) };
    let web = ServiceSpec {
        update,
        ..service("web", if bad { BAD_IMAGE.into() } else { format!("web:{version}") })
    };
    let mut job = service("job", "job:1".into());
    job.mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    job.schedule = Some(Box::new(Schedule { cron: "@every 1s".into(), ..Schedule::default() }));
    (job.task.container.command, job.task.restart.condition) = (vec![FINITE.into()], RestartCondition::None);
    let release = Some(ReleasePolicy { rolls_back: true, timeout: None });
    StackSpec { name: STACK.into(), services: vec![api, job, web], release, ..StackSpec::default() }
}
