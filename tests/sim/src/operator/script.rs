//! Draws the commands of a run, and gives each at its time, whatever the others are doing.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{NodeState, TaskState};
use skep_runtime::sim::spawn_outside;
use skep_store::View;

use super::commands::Command;
use super::file::{File, JOB, STACK};
use super::ledger::DataLedger;
use super::overlaps::Overlaps;
use super::shop::{ReleaseLedger, ShopFile};
use super::writes::{Verb, WEIGHTS};
use crate::chance::Chance;
use crate::mover::{until, view};
use crate::programs::Programs;
use crate::world::{Stream, World};

/// How long the stack may take to run again when all faults are over.
pub(super) const RECOVERY: Duration = Duration::from_secs(240);
/// How long a command whose answer was lost may still take effect.
const LAST_WORDS: Duration = Duration::from_secs(30);

/// What the operator knows.
#[derive(Debug, Default)]
pub(crate) struct Desk {
    pub(super) file: File,
    pub(super) ledger: DataLedger,
    pub(super) shop: ShopFile,
    pub(super) releases: ReleaseLedger,
    pub(crate) overlaps: Overlaps,
    /// The commands so far, each with its number.
    pub(crate) given: Vec<(u64, String)>,
}

impl Desk {
    /// `view` is the newest state of any manager.
    pub(crate) fn check(&mut self, world: &World, programs: &Programs, view: &View) -> Result<(), String> {
        self.ledger.check(world, programs, view)?;
        self.releases.check(world, programs, view, &self.shop)
    }
}

/// Gives commands until this time of the run. Then the stacks must run again, and are removed.
pub(crate) async fn operate(world: Arc<World>, limit: Duration) {
    let chance = world.stream(Stream::Operator, 0);
    let own = Command { world: Arc::clone(&world), chance: chance.clone(), number: 0 };
    let file = File::random(&chance);
    own.say(format_args!("stack deploy {file:?}"));
    world.desk().file = file;
    own.add_target().await;
    own.deploy().await;
    let shop = Command { world: Arc::clone(&world), chance: world.stream(Stream::Shop, 0), number: 0 };
    shop.open_shop().await;
    let of_data = draw(&world, &chance, limit, 1, |verb| verb < Verb::Release);
    let of_shop = draw(&world, &shop.chance, limit, 501, |verb| verb >= Verb::Release);
    futures::future::join(of_data, of_shop).await;
    world.network.heal();
    tokio::time::sleep(LAST_WORDS).await;
    own.finish().await;
    shop.close_shop().await;
}

/// Gives some of the commands, numbered from `first`, and waits for their ends.
async fn draw(world: &Arc<World>, chance: &Chance, limit: Duration, first: u64, is_own: fn(Verb) -> bool) {
    let own = WEIGHTS.iter().filter(|(verb, _)| is_own(*verb));
    let verbs: Vec<Verb> = own.flat_map(|(verb, weight)| [*verb].repeat(*weight)).collect();
    let mut running = Vec::new();
    for number in first.. {
        tokio::time::sleep(chance.millis(0, [0, 600, 3_000, 6_000][chance.index(4)])).await;
        let (verb, seed) = (verbs[chance.index(verbs.len())], chance.number());
        if world.events.elapsed() >= limit {
            break;
        }
        if world.only.as_ref().is_none_or(|only| only.contains(&number)) {
            let command = Command { world: Arc::clone(world), chance: Chance::new(seed, 0), number };
            running.push(spawn_outside(command.give(verb)));
        }
    }
    futures::future::join_all(running).await;
}

impl Command {
    async fn finish(&self) {
        let (world, end) = (&self.world, self.world.events.elapsed() + RECOVERY);
        world.events.note(format_args!("operator: brings all hosts back, and deploys without constraints"));
        world.desk().file.finish();
        while !self.deploy().await {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        loop {
            self.bring_back_hosts().await;
            self.follow_advice().await;
            if until(world, Duration::from_secs(5), |view| self.unfinished(view).is_empty()).await {
                break;
            }
            if world.events.elapsed() > end {
                let left = view(world)
                    .map(|view| (self.unfinished(&view), Vec::from_iter(view.volume_groups().cloned())));
                return world.violate(&format!("the stack does not run again: {left:?}"));
            }
        }
        while view(world).is_none_or(|view| view.has_stack(STACK)) {
            self.ask(|control| async move { control.remove_stack(STACK).await }).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    fn unfinished(&self, view: &View) -> Vec<String> {
        let mut left = Vec::new();
        for service in view.stack_services(STACK).into_iter().filter(|service| service.spec.name != JOB) {
            for task in view.wanted_tasks(service.id) {
                let is_new = view.task_spec(task).is_some_and(|spec| spec.task == service.spec.task);
                if !is_new || task.status.state != TaskState::Running {
                    left.push(format!(
                        "{} is {}: {}",
                        service.spec.name,
                        task.status.state,
                        task.status.error_text()
                    ));
                }
            }
        }
        let is_ready =
            |id| view.node(id).is_some_and(|it| it.status.state == NodeState::Ready && it.keeps_tasks());
        let away = self.world.agents.machines().into_iter().filter(|(id, _)| !is_ready(*id));
        left.extend(away.map(|(id, _)| format!("node {id} is away")));
        let earlier = view.nodes().filter(|node| self.world.agents.has_left(node.id));
        left.extend(earlier.map(|node| format!("node {} is not removed", node.id)));
        let busy =
            view.volume_groups().filter(|group| group.active().is_some() || !group.leftovers.is_empty());
        left.extend(busy.map(|group| format!("{:?} are busy", group.names())));
        left
    }
}
