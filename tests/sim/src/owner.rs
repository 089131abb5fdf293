//! A user who runs services with everyday commands: a database, a shop with bad releases, and some that never change.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::{ControlApi, ControlError};
use skep_model::{
    FailureAction, Mount, MountKind, ServiceMode, ServiceSpec, UpdateConfig, UpdateOrder, VolumeMount,
};

use crate::plant::Plant;
use crate::world::{Stream, World};

/// The name of the service with bad releases.
pub(crate) const SHOP: &str = "shop";
/// The image whose program crashes soon after its start.
pub(crate) const BAD_IMAGE: &str = "web:bad";
/// How the names of the services begin that are never changed.
pub(crate) const STEADY: &str = "steady-";
/// No id begins with this name, so a command never finds another service by it.
const DATABASE: &str = "postgres";
const GOOD_IMAGE: &str = "web:1";

#[derive(Debug)]
enum Command {
    Create(ServiceSpec),
    Update(ServiceSpec),
    Scale(u64),
    Rollback,
    Remove(&'static str),
}

/// Gives commands until this time of the run. Their outcomes do not matter: the invariants hold for any.
pub(crate) async fn own(world: Arc<World>, limit: Duration) {
    let (chance, plant) = (world.stream(Stream::Owner, 0), world.plant);
    let one = ServiceMode::Replicated { replicas: 1 };
    let mut kept = service(&format!("{STEADY}kept"), one);
    kept.task.container.mounts.push(volume("kept", plant));
    let steady =
        [kept, service(&format!("{STEADY}free"), one), service(&format!("{STEADY}all"), ServiceMode::Global)];
    for spec in steady.into_iter().chain([database(0, plant), shop(GOOD_IMAGE, FailureAction::Pause, plant)])
    {
        give(&world, Command::Create(spec)).await;
    }
    while world.events.elapsed() < limit {
        tokio::time::sleep(chance.millis(100, 2_500)).await;
        let command = match chance.below(12) {
            0..=1 => Command::Create(database(0, plant)),
            2..=3 => Command::Update(database(chance.below(100), plant)),
            4..=6 => Command::Scale(chance.below(3)),
            7 => Command::Rollback,
            8 => Command::Remove(DATABASE),
            9 => Command::Update(shop(BAD_IMAGE, FailureAction::Pause, plant)),
            10 => Command::Update(shop(BAD_IMAGE, FailureAction::Rollback, plant)),
            _ => Command::Update(shop(GOOD_IMAGE, FailureAction::Pause, plant)),
        };
        give(&world, command).await;
    }
    // Its last release may be one that never runs.
    for _ in 0..100 {
        if give(&world, Command::Remove(SHOP)).await {
            return;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Returns whether the command was carried out, or its service does not exist.
async fn give(world: &World, command: Command) -> bool {
    let Some(leader) = world.managers.leader() else { return false };
    let said = match &command {
        Command::Create(spec) => format!("create {}", spec.name),
        Command::Update(spec) => format!("update {} to {}", spec.name, spec.task.container.image),
        other => format!("{other:?}"),
    };
    let answer = leader.life.spawn(carry_out(leader.core.control(), command)).await;
    let done = matches!(answer, Ok(Ok(()) | Err(ControlError::NotFound(_))));
    world.events.note(format_args!("owner: {said}: {done}"));
    done
}

async fn carry_out(control: ControlApi, command: Command) -> Result<(), ControlError> {
    match command {
        Command::Create(spec) => control.create_service(spec).await.map(drop),
        Command::Update(spec) => control.update_service(&spec.name.clone(), None, spec).await,
        Command::Scale(replicas) => control.scale_service(DATABASE, replicas).await,
        Command::Rollback => control.rollback_service(DATABASE, None, Default::default()).await.map(drop),
        Command::Remove(name) => control.remove_service(name).await.map(drop),
    }
}

pub(crate) fn service(name: &str, mode: ServiceMode) -> ServiceSpec {
    let mut spec = ServiceSpec { name: name.to_owned(), mode, ..ServiceSpec::default() };
    spec.task.container.image = GOOD_IMAGE.into();
    spec.task.restart.delay = Duration::from_secs(1);
    spec
}

pub(crate) fn volume(name: &str, plant: Option<Plant>) -> Mount {
    let mut volume = VolumeMount { name: name.into(), ..VolumeMount::default() };
    if plant == Some(Plant::UnboundVolume) {
        volume.options.extend(
            [("type", "nfs"), ("o", "addr=192.0.2.9"), ("device", ":/srv")]
                .map(|it| (it.0.into(), it.1.into())),
        );
    }
    Mount { target: "/data".into(), kind: MountKind::Volume(volume), read_only: false }
}

fn database(version: u64, plant: Option<Plant>) -> ServiceSpec {
    let mut spec = service(DATABASE, ServiceMode::Replicated { replicas: 1 });
    spec.task.container.image = format!("db:{version}");
    spec.task.container.mounts.push(volume("data-{{.Task.Slot}}", plant));
    let order =
        if plant == Some(Plant::TwoWriters) { UpdateOrder::StartFirst } else { UpdateOrder::StopFirst };
    // Tasks fail at random here. Updates must continue anyway, so that the last spec is reached.
    spec.update =
        Some(UpdateConfig { order, failure_action: FailureAction::Continue, ..UpdateConfig::default() });
    spec.rollback = spec.update;
    spec
}

fn shop(image: &str, failure_action: FailureAction, plant: Option<Plant>) -> ServiceSpec {
    let mut spec = service(SHOP, ServiceMode::Replicated { replicas: 2 });
    spec.task.container.image = image.into();
    let mut update =
        UpdateConfig { order: UpdateOrder::StartFirst, failure_action, ..UpdateConfig::default() };
    if plant == Some(Plant::NoProof) {
        update.monitor = Duration::from_millis(1);
    }
    spec.update = Some(update);
    spec
}
