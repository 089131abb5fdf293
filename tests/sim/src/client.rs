//! A user who creates, changes, scales, removes and reads services that no other user changes.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::ControlError;
use skep_model::{FailureAction, ServiceMode, ServiceSpec, UpdateConfig};
use skep_store::{ProposeError, View};

use crate::chance::Chance;
use crate::faults::AT_ANSWER;
use crate::ledger::Intent;
use crate::managers::Running;
use crate::world::{Stream, World};

/// Timeout for a read.
const READ_LIMIT: Duration = Duration::from_secs(3);
/// Maximum number of services that a client has at a time.
const SERVICES_MAX: usize = 2;
/// Maximum number of replicas of a service.
const REPLICAS_MAX: u64 = 4;

pub(crate) struct Client {
    world: Arc<World>,
    chance: Chance,
    number: u64,
    names: u64,
    /// Existing services: name, replicas, and version of the image.
    services: Vec<(String, u64, u64)>,
    /// The highest version of the swarm's state that the client has read.
    seen: u64,
}

/// The outcome of a request.
enum Answer {
    Done,
    Refused(String),
    Unknown(String),
}

impl Client {
    /// The client with this number.
    pub(crate) fn new(world: &Arc<World>, number: u64) -> Self {
        let chance = world.stream(Stream::Clients, number);
        Self { world: Arc::clone(world), chance, number, names: 0, services: Vec::new(), seen: 0 }
    }

    /// Sends requests until this time of the run.
    pub(crate) async fn run(mut self, limit: Duration) {
        loop {
            tokio::time::sleep(self.chance.millis(50, 1_200)).await;
            if self.world.events.elapsed() >= limit {
                return;
            }
            let Some(manager) = self.manager() else { continue };
            match self.chance.below(10) {
                0..=2 => self.read(manager).await,
                3..=5 if self.services.len() < SERVICES_MAX => self.create(manager).await,
                3..=7 => self.change(manager).await,
                _ => self.remove(manager).await,
            }
        }
    }

    /// Usually the leader, but sometimes any manager.
    fn manager(&self) -> Option<Running> {
        let leader = self.world.managers.leader().filter(|_| self.chance.below(4) > 0);
        leader.or_else(|| self.chance.pick(&self.world.managers.all_running()).cloned())
    }

    async fn create(&mut self, manager: Running) {
        self.names += 1;
        let name = format!("c{}-{}", self.number, self.names);
        let replicas = 1 + self.chance.below(REPLICAS_MAX);
        let (spec, intent) = service(&name, replicas, 1);
        let control = manager.core.control();
        let answer = self.ask(&manager, async move { control.create_service(spec).await.map(drop) }).await;
        if self.record_reply(&manager, "create", &name, intent, answer) {
            self.services.push((name, replicas, 1));
        }
    }

    async fn change(&mut self, manager: Running) {
        let Some((name, replicas, image)) = self.chance.pick(&self.services).cloned() else { return };
        let control = manager.core.control();
        let own = name.clone();
        if self.chance.below(3) > 0 {
            let replicas = 1 + self.chance.below(REPLICAS_MAX);
            let intent = service(&name, replicas, image).1;
            let scaling = async move { control.scale_service(&own, replicas).await };
            let answer = self.ask(&manager, scaling).await;
            if self.record_reply(&manager, "scale", &name, intent, answer) {
                self.services.push((name, replicas, image));
            }
        } else {
            let (spec, intent) = service(&name, replicas, image + 1);
            let updating = async move { control.update_service(&own, None, spec).await };
            let answer = self.ask(&manager, updating).await;
            if self.record_reply(&manager, "update", &name, intent, answer) {
                self.services.push((name, replicas, image + 1));
            }
        }
    }

    async fn remove(&mut self, manager: Running) {
        let Some((name, _, _)) = self.chance.pick(&self.services).cloned() else { return };
        let control = manager.core.control();
        let own = name.clone();
        let removing = async move { control.remove_service(&own).await.map(drop) };
        let answer = self.ask(&manager, removing).await;
        self.record_reply(&manager, "remove", &name, None, answer);
    }

    /// Has a manager carry out a request. The manager may die right after its answer.
    async fn ask(
        &self,
        manager: &Running,
        work: impl Future<Output = Result<(), ControlError>> + Send + 'static,
    ) -> Answer {
        match manager.life.spawn(work).await {
            Ok(Ok(())) => Answer::Done,
            Ok(Err(ControlError::Unavailable(error))) if !is_certain(&error) => {
                Answer::Unknown(error.to_string())
            }
            Ok(Err(error)) => Answer::Refused(error.to_string()),
            Err(_) => Answer::Unknown("the manager died".to_owned()),
        }
    }

    /// Records the outcome before the client uses it. Returns true if the service exists as requested.
    fn record_reply(
        &mut self,
        manager: &Running,
        verb: &str,
        name: &str,
        intent: Intent,
        answer: Answer,
    ) -> bool {
        let (world, own, site) = (&self.world, self.number, manager.site);
        match answer {
            Answer::Done => {
                world.events.note(format_args!("c{own} {verb} {name} at {site}: done {intent:?}"));
                let stays = intent.is_some();
                world.ledger.acknowledged(name, intent);
                self.services.retain(|service| service.0 != name);
                if world.faults.strike(&manager.life, AT_ANSWER) {
                    manager.life.kill();
                }
                stays
            }
            Answer::Refused(text) => {
                world.events.note(format_args!("c{own} {verb} {name} at {site}: refused, {text}"));
                false
            }
            // The change may still take effect at any time, so the client never uses this service again.
            Answer::Unknown(text) => {
                world.events.note(format_args!("c{own} {verb} {name} at {site}: unknown, {text}"));
                world.ledger.unknown(name, intent);
                self.services.retain(|service| service.0 != name);
                false
            }
        }
    }

    async fn read(&mut self, manager: Running) {
        let core = Arc::clone(&manager.core);
        let reading = async move {
            let barrier = core.quorum().read_barrier(READ_LIMIT).await;
            barrier.map(|()| core.control().view())
        };
        if let Ok(Ok(view)) = manager.life.spawn(reading).await {
            self.check(&manager, &view);
        }
    }

    /// Checks that reads never go back in time, and include all acknowledged writes.
    fn check(&mut self, manager: &Running, view: &View) {
        let (own, site, version) = (self.number, manager.site, view.version());
        self.world.events.note(format_args!("c{own} read {version} at {site}"));
        if version < self.seen {
            let seen = self.seen;
            self.world.violate(&format!("reads go back: c{own} read {seen} before and {version} at {site}"));
        }
        self.seen = version;
        if let Err(wrong) = self.world.ledger.compare(view, &format!("c{own}-")) {
            self.world.violate(&format!("a read at {site} lacks what was acknowledged: {wrong}"));
        }
    }
}

/// Whether an error means that nothing was changed: this manager did not lead, or there was no leader.
pub(crate) fn is_certain(error: &ProposeError) -> bool {
    matches!(error, ProposeError::NotLeader { .. } | ProposeError::NoQuorum { .. })
}

fn service(name: &str, replicas: u64, image: u64) -> (ServiceSpec, Intent) {
    let mut spec = ServiceSpec { name: name.to_owned(), ..ServiceSpec::default() };
    spec.task.container.image = format!("web:{image}");
    spec.task.restart.delay = Duration::from_secs(1);
    spec.mode = ServiceMode::Replicated { replicas };
    // Tasks fail at random here. Updates must continue anyway, so that the last spec is reached.
    spec.update = Some(UpdateConfig { failure_action: FailureAction::Continue, ..UpdateConfig::default() });
    let spec = spec.normalized();
    let intent = (replicas, spec.task.container.image.clone());
    (spec, Some(intent))
}
