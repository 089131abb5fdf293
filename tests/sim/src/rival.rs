//! A user who changes the same few services as other users, through any manager, and records the outcomes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use skep_manager::{ControlError, Core};
use skep_model::{ServiceMode, ServiceSpec};
use skep_store::View;

use crate::chance::Chance;
use crate::client::is_certain;
use crate::faults::AT_ANSWER;
use crate::history::{Intent, Reply, Seen, Value};
use crate::managers::Running;
use crate::plant::Plant;
use crate::world::{Stream, World};

/// Timeout for a read.
const READ_LIMIT: Duration = Duration::from_secs(4);
/// How long a patient user waits for an answer.
const PATIENCE: Duration = Duration::from_secs(15);
/// Number of services that are shared at a time.
const SHARED: u64 = 2;
/// The label that contains the value.
const LABEL: &str = "value";

/// One of these users.
pub(crate) struct Rival {
    world: Arc<World>,
    chance: Chance,
    /// The last value that the user wrote.
    value: Value,
    /// What the user last read of each service.
    seen: BTreeMap<String, Seen>,
}

impl Rival {
    /// The user with this number.
    pub(crate) fn new(world: &Arc<World>, number: u64) -> Self {
        let chance = world.stream(Stream::Rivals, number);
        Self { world: Arc::clone(world), chance, value: number * 1_000_000, seen: BTreeMap::new() }
    }

    /// Sends requests until this time of the run.
    pub(crate) async fn run(mut self, limit: Duration) {
        loop {
            tokio::time::sleep(self.chance.millis(40, 700)).await;
            if self.world.events.elapsed() >= limit {
                return;
            }
            let running = self.world.managers.all_running();
            let Some(manager) = self.chance.pick(&running).cloned() else { continue };
            let object = self.world.histories.current(self.chance.below(SHARED));
            let intent = self.intent(&object);
            self.ask(&manager, object, intent).await;
        }
    }

    fn intent(&mut self, object: &str) -> Intent {
        self.value += 1;
        match (self.chance.below(12), self.seen.get(object)) {
            (0..=4, _) => Intent::Read,
            (5..=6, _) => Intent::Create(self.value),
            (7..=8, Some(seen)) => Intent::Update(*seen, self.value),
            (11, _) => Intent::Remove,
            _ => Intent::Replace(self.value),
        }
    }

    /// Sends a request, waits for a random time, and records the outcome.
    async fn ask(&mut self, manager: &Running, object: String, intent: Intent) {
        let (histories, site) = (&self.world.histories, manager.site);
        let number = histories.asked(&object, intent);
        let plant = self.world.plant;
        let asked = manager.life.spawn(perform(Arc::clone(&manager.core), object.clone(), intent, plant));
        let patience = if self.chance.below(4) == 0 { self.chance.millis(10, 500) } else { PATIENCE };
        let reply = match (tokio::time::timeout(patience, asked).await, intent) {
            (Ok(Ok(reply)), _) => reply,
            (_, Intent::Read) => Reply::Failed,
            _ => Reply::Unknown,
        };
        histories.reply(&object, number, reply);
        self.world.events.note(format_args!("{object} {number} {intent:?} at {site}: {reply:?}"));
        if let Reply::Found(Some(seen)) = reply {
            self.seen.insert(object, seen);
        }
        if reply == Reply::Done && self.world.faults.strike(&manager.life, AT_ANSWER) {
            manager.life.kill();
        }
    }
}

/// Carries out a request on a manager. Like the API, it waits for all earlier acknowledged writes before it
/// reads the state.
async fn perform(core: Arc<Core>, name: String, intent: Intent, plant: Option<Plant>) -> Reply {
    let waits = match intent {
        Intent::Create(_) => false,
        Intent::Read => !skips_barrier(plant, &core),
        Intent::Update(..) | Intent::Replace(_) | Intent::Remove => true,
    };
    if waits && core.quorum().read_barrier(READ_LIMIT).await.is_err() {
        return Reply::Failed;
    }
    let control = core.control();
    let result = match intent {
        Intent::Read => return Reply::Found(found(&control.view(), &name)),
        Intent::Create(value) => control.create_service(spec(&name, value)).await.map(drop),
        Intent::Update((_, version), value) => {
            control.update_service(&name, Some(version), spec(&name, value)).await
        }
        Intent::Replace(value) => control.update_service(&name, None, spec(&name, value)).await,
        Intent::Remove => control.remove_service(&name).await.map(drop),
    };
    match result {
        Ok(()) => Reply::Done,
        Err(ControlError::NotFound(_)) => Reply::Missing,
        Err(ControlError::NameTaken { .. }) => Reply::Taken,
        Err(ControlError::OutOfSequence) => Reply::Changed,
        Err(ControlError::Unavailable(error)) if !is_certain(&error) => Reply::Unknown,
        Err(_) => Reply::Failed,
    }
}

/// Whether a read does not wait for earlier writes (a planted bug).
fn skips_barrier(plant: Option<Plant>, core: &Core) -> bool {
    match plant {
        Some(Plant::StaleRead) => true,
        Some(Plant::LeaderRead) => core.raft().is_leader(),
        _ => false,
    }
}

/// A service without tasks that contains a value.
fn spec(name: &str, value: Value) -> ServiceSpec {
    let mut spec = ServiceSpec { name: name.to_owned(), ..ServiceSpec::default() };
    spec.labels.insert(LABEL.to_owned(), value.to_string());
    spec.task.container.image = "web:1".to_owned();
    spec.mode = ServiceMode::Replicated { replicas: 0 };
    spec
}

/// The value and version of a service in this state, if it exists.
pub(crate) fn found(view: &View, name: &str) -> Option<Seen> {
    let service = view.service_named(name)?;
    let value = service.spec.labels.get(LABEL)?.parse().ok()?;
    Some((value, service.meta.version))
}
