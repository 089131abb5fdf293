//! A user of `skep up` who never gives a consent: edits a project, pulls, renames its database and drains hosts, while its tag moves.
//!
//! The containers on the hosts must show that:
//!
//! - A task finds all that was written to its volume, and all tasks that write to it are on one host.
//! - The database never runs under two names.
//! - No task has a newer image than the user has asked for, and a deployment gives all services of a tag one version.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_compose::Dialect;
use skep_executor::fake::FakeEvent;
use skep_executor::fake_volumes::FakeData;
use skep_manager::intent::nodes::UpdateNode;
use skep_manager::intent::project::{Project, ServiceTags};
use skep_manager::intent::stacks::{DeployStack, RemoveStack, StackRequest};
use skep_manager::intent::{Decision, Intent};
use skep_manager::{ControlError, ProjectOrigin};
use skep_model::{
    Availability, COMPOSE_LABEL, NodeSpec, PullPolicy, ReleaseState, TaskAssignment, TaskState,
};
use skep_store::View;

use crate::chance::Chance;
use crate::compose::convert;
use crate::invariants::includes;
use crate::mover::{until, view};
use crate::plant::Plant;
use crate::programs::Programs;
use crate::world::{Stream, World};

const STACK: &str = "wiki";
const TAG: &str = "wiki:1";
/// The services with that tag. Only the first has data.
const TAGGED: [&str; 2] = ["wiki_web", "wiki_worker"];
/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(20);
/// How long the project may take to run again when all faults are over.
const RECOVERY: Duration = Duration::from_secs(240);

/// What the user has asked for, and what the tasks have written.
#[derive(Debug, Default)]
pub(crate) struct WikiLedger {
    /// The version that the tag had at the last pull.
    pulled: u64,
    written: BTreeMap<String, FakeData>,
}

impl WikiLedger {
    pub(crate) fn check(&mut self, world: &World, programs: &Programs) -> Result<(), String> {
        // A recovery without a quorum may forget what was acknowledged.
        if world.managers.epoch() != 0 {
            return Ok(());
        }
        let is_own = |task: &&TaskAssignment| task.spec.stack() == Some(STACK);
        let started = programs.events.iter().filter(|(event, _)| *event == FakeEvent::Started);
        for task in started.map(|(_, task)| task).filter(is_own) {
            let digest = task.spec.task.container.image.split_once("@sha256:").map(|(_, digest)| digest);
            if let Some(version) = digest.and_then(|digest| digest.parse::<u64>().ok())
                && version > self.pulled
            {
                return Err(format!("upgraded unasked: {} starts with version {version}", task.spec.name));
            }
        }
        let (machines, mut first) = (world.agents.machines(), BTreeMap::<&str, &TaskAssignment>::new());
        for task in programs.writers.values().filter(is_own) {
            let Some((_, volume)) = task.spec.named_volumes().next() else { continue };
            let (name, other) = (&volume.name, *first.entry(&volume.name).or_insert(task));
            if other.node != task.node {
                return Err(format!(
                    "split volume: {name} is written on {} and on {}",
                    other.node, task.node
                ));
            }
            if other.spec.name != task.spec.name {
                return Err(format!(
                    "second writer: {} and {} write {name}",
                    other.spec.name, task.spec.name
                ));
            }
            let machine = machines.iter().find(|(id, _)| *id == task.node);
            let Some(found) = machine.and_then(|(_, machine)| machine.volumes().remove(name)) else {
                continue;
            };
            let before = self.written.insert(name.clone(), found.clone()).unwrap_or_default();
            if !includes(&found, &before) {
                return Err(format!(
                    "other data: {} finds {found:?} in {name}, not {before:?}",
                    task.spec.name
                ));
            }
        }
        Ok(())
    }
}

#[derive(Debug)]
struct User {
    world: Arc<World>,
    ledger: Arc<Mutex<WikiLedger>>,
    chance: Chance,
    /// The version that the tag has in its registry.
    newest: u64,
    replicas: u64,
    database: &'static str,
}

/// The flags of one `skep up`.
#[derive(Clone, Copy, Debug, Default)]
struct Flags {
    only: Option<&'static str>,
    pulls: bool,
    prunes: bool,
}

/// Works until this time of the run, waits until the project runs, and removes it.
pub(crate) async fn keep_wiki(world: Arc<World>, ledger: Arc<Mutex<WikiLedger>>, limit: Duration) {
    let chance = world.stream(Stream::Wiki, 0);
    let mut user = User { world: Arc::clone(&world), ledger, chance, newest: 0, replicas: 1, database: "db" };
    while world.events.elapsed() < limit {
        // The image of a first release that has never worked is nothing to keep.
        match view(&world)
            .is_some_and(|view| view.service_named(TAGGED[0]).is_some_and(|web| web.proven != 0))
        {
            true => user.give_command().await,
            false => drop(user.up(Flags::default()).await),
        }
        tokio::time::sleep(user.chance.millis(100, 3_000)).await;
    }
    world.network.heal();
    user.finish().await;
}

impl User {
    async fn give_command(&mut self) {
        let only = TAGGED.get(self.chance.index(4)).copied();
        match self.chance.below(6) {
            0 | 1 => {
                self.newest += 1;
                let pulls = self.chance.below(2) == 0;
                self.up(Flags { only, pulls, prunes: false }).await;
            }
            2 => {
                self.replicas = 1 + self.chance.below(4);
                self.up(Flags::default()).await;
            }
            3 => {
                self.database = if self.database == "db" { "postgres" } else { "db" };
                if !self.up(Flags::default()).await {
                    self.up(Flags { prunes: true, ..Flags::default() }).await;
                }
            }
            _ => {
                let (host, drains) =
                    (self.chance.index(self.world.agents.count()), self.chance.below(2) == 0);
                self.set(host, if drains { Availability::Drain } else { Availability::Active }).await;
            }
        }
    }

    fn file(&self) -> String {
        let (image, Self { replicas, database, .. }) = (format!("{TAG}@sha256:{:064}", self.newest), self);
        // Managers have no agents here.
        let rest = "placement: {constraints: [node.role==worker]}, update_config: {monitor: 1s}";
        format!(
            "services:\n  web: {{image: '{image}', volumes: ['uploads:/uploads'], deploy: {{replicas: {replicas}, {rest}}}}}\n  \
             worker: {{image: '{image}', deploy: {{{rest}}}}}\n  \
             {database}: {{image: 'db:1', volumes: ['rows:/rows'], deploy: {{{rest}}}}}\nvolumes: {{uploads: , rows: }}\n"
        )
    }

    fn request(&self, flags: Flags) -> StackRequest {
        let (mut spec, plant) = (convert(STACK, Dialect::Compose, &self.file()), self.world.plant);
        for service in spec.services.iter_mut().filter(|_| plant == Some(Plant::SplitVolume)) {
            service.labels.insert(COMPOSE_LABEL.into(), "false".into());
        }
        let tags = TAGGED.map(|name| {
            let pulls = flags.pulls && flags.only.is_none_or(|only| only == name);
            let policy = (pulls || plant == Some(Plant::FollowedTag)).then_some(PullPolicy::Always);
            (name.to_owned(), ServiceTags { image: TAG.into(), policy, ..ServiceTags::default() })
        });
        let project = Project { declared: spec.services.clone(), tags: tags.into(), ..Project::default() };
        let others =
            spec.services.extract_if(.., |service| flags.only.is_some_and(|only| service.name != only));
        let left_out = others.map(|service| service.name).collect();
        let origin = Some(ProjectOrigin { node: Some(self.world.agents.node(0)), is_local: false });
        StackRequest { prune: flags.prunes, left_out, origin, project: Some(project), ..spec.into() }
    }

    /// Returns whether it was acknowledged.
    async fn up(&self, flags: Flags) -> bool {
        let Self { newest, replicas, database, .. } = self;
        self.world
            .events
            .note(format_args!("wiki: up {flags:?}, version {newest}, {replicas} replicas, {database}"));
        if flags.pulls {
            self.ledger.lock().pulled = self.newest;
        }
        let random = skep_runtime::Random::seeded(self.chance.number());
        let Some(done) = self.submit(DeployStack::new(self.request(flags), &|| random.id())).await else {
            return false;
        };
        if has_one_version(&done.before) && !has_one_version(&done.after) && !has_failed_release(&done.before)
        {
            self.world.violate("two versions: a deployment has upgraded only one service of a tag");
        }
        true
    }

    async fn submit<I: Intent<Outcome: Sync> + 'static>(&self, intent: I) -> Option<Decision<I::Outcome>> {
        let leader = self.world.managers.leader()?;
        let (control, insists) = (leader.core.control(), self.world.plant == Some(Plant::SecondWriter));
        let call = async move {
            match control.carry_out(&intent, &[]).await {
                Err(ControlError::NeedsConsent(_)) if insists => control.insist(intent).await,
                answer => answer,
            }
        };
        let answer = tokio::time::timeout(PATIENCE, leader.life.spawn(call)).await.ok()?.ok()?;
        answer.inspect_err(|error| self.world.events.note(format_args!("wiki: refused: {error}"))).ok()
    }

    async fn set(&self, host: usize, availability: Availability) {
        let node = view(&self.world).and_then(|view| view.node(self.world.agents.node(host)).cloned());
        let Some(node) = node.filter(|node| node.spec.availability != availability) else { return };
        self.world.events.note(format_args!("wiki: {availability:?} host{host}"));
        let spec = NodeSpec { availability, ..node.spec.clone() };
        self.submit(UpdateNode { reference: node.id.to_string(), version: node.meta.version, spec }).await;
    }

    async fn finish(&self) {
        let (world, end) = (&self.world, self.world.events.elapsed() + RECOVERY);
        loop {
            for host in 0..world.agents.count() {
                self.set(host, Availability::Active).await;
            }
            let is_deployed = self.up(Flags { prunes: true, ..Flags::default() }).await;
            if until(world, Duration::from_secs(15), |view| is_deployed && unfinished(view).is_empty()).await
            {
                break;
            }
            if world.events.elapsed() > end {
                return world.violate(&format!(
                    "the project does not run again: {:?}",
                    view(world).as_ref().map(unfinished)
                ));
            }
        }
        while view(world).is_none_or(|view| view.has_stack(STACK)) {
            self.submit(RemoveStack { name: STACK.into() }).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
}

fn has_one_version(view: &View) -> bool {
    let [one, other] =
        TAGGED.map(|name| view.service_named(name).map(|service| &service.spec.task.container.image));
    one == other
}

fn has_failed_release(view: &View) -> bool {
    view.stack_services(STACK).iter().any(|service| service.releases.wanted.state == ReleaseState::Failed)
}

fn unfinished(view: &View) -> Vec<String> {
    let tasks = view.stack_services(STACK).into_iter().flat_map(|service| view.wanted_tasks(service.id));
    let waiting = tasks.filter(|task| task.status.state != TaskState::Running);
    let drained = view.nodes().filter(|node| node.spec.availability != Availability::Active);
    let busy = view.volume_groups().filter(|group| group.active().is_some() || !group.leftovers.is_empty());
    waiting
        .map(|task| format!("task {} is {}: {}", task.id, task.status.state, task.status.error_text()))
        .chain(drained.map(|node| format!("node {} is not active", node.id)))
        .chain(busy.map(|group| format!("{:?} are busy", group.names())))
        .collect()
}
