//! Draws the commands of a run, and gives each at its time, whatever the others are doing.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::intent::stacks::RemoveStack;
use skep_model::{NodeState, TaskState};
use skep_runtime::sim::spawn_outside;
use skep_store::View;

use super::choices::Choices;
use super::commands::Command;
use super::console::Runs;
use super::file::{File, JOB, STACK};
use super::ledger::DataLedger;
use super::list::{CommandList, ListedCommand};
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
    pub(super) runs: Runs,
    pub(crate) overlaps: Overlaps,
    /// The choices for the first files.
    first_files: CommandList,
    /// The commands so far.
    given: Vec<TimedCommand>,
}

#[derive(Debug)]
struct TimedCommand {
    at: Duration,
    verb: Verb,
    choices: Arc<Choices>,
}

impl Desk {
    /// The list that repeats what the operator has done.
    pub(crate) fn commands(&self) -> CommandList {
        let listed = |given: &TimedCommand| ListedCommand {
            at: given.at,
            verb: given.verb,
            choices: given.choices.made(),
        };
        CommandList { commands: self.given.iter().map(listed).collect(), ..self.first_files.clone() }
    }

    /// `view` is the newest state of any manager.
    pub(crate) fn check(&mut self, world: &World, programs: &Programs, view: &View) -> Result<(), String> {
        self.ledger.check(world, programs, view)?;
        self.releases.check(world, programs, view, &self.shop)
    }
}

/// Gives commands until this time of the run. Then the stacks must run again, and are removed.
pub(crate) async fn operate(world: Arc<World>, limit: Duration) {
    let (app, shop, commands) = match &world.commands {
        Some(list) => {
            let timed = |listed: &ListedCommand| TimedCommand {
                at: listed.at,
                verb: listed.verb,
                choices: Arc::new(Choices::listed(&listed.choices)),
            };
            (
                Choices::listed(&list.app),
                Choices::listed(&list.shop),
                list.commands.iter().map(timed).collect(),
            )
        }
        None => {
            let [app, shop] = [Stream::Operator, Stream::Shop].map(|stream| world.stream(stream, 0));
            let mut commands = draw(&app, limit, |verb| verb < Verb::Release);
            commands.extend(draw(&shop, limit, |verb| verb >= Verb::Release));
            commands.sort_by_key(|command| command.at);
            (Choices::drawn(app), Choices::drawn(shop), commands)
        }
    };
    let own = Command { world: Arc::clone(&world), choices: Arc::new(Choices::listed(&[])), number: 0 };
    let file = File::random(&app);
    own.say(format_args!("stack deploy {file:?}"));
    world.desk().file = file;
    let shop_file = ShopFile::random(&shop);
    world.desk().first_files = CommandList { app: app.made(), shop: shop.made(), commands: Vec::new() };
    own.add_target().await;
    own.deploy().await;
    own.open_shop(shop_file).await;
    give_all(&world, commands, limit).await;
    world.network.heal();
    tokio::time::sleep(LAST_WORDS).await;
    own.finish().await;
    own.close_shop().await;
}

/// Draws commands with some of the verbs, enough for this time.
fn draw(chance: &Chance, limit: Duration, is_own: fn(Verb) -> bool) -> Vec<TimedCommand> {
    let own = WEIGHTS.iter().filter(|(verb, _)| is_own(*verb));
    let verbs: Vec<Verb> = own.flat_map(|(verb, weight)| [*verb].repeat(*weight)).collect();
    let mut commands = Vec::new();
    let mut at = Duration::ZERO;
    while at < limit {
        at += Duration::from_millis(chance.below([0, 600, 3_000, 6_000][chance.index(4)]));
        let verb = verbs[chance.index(verbs.len())];
        commands.push(TimedCommand {
            at,
            verb,
            choices: Arc::new(Choices::drawn(Chance::new(chance.number(), 0))),
        });
    }
    commands
}

/// Gives the commands that are due before this time of the run, and waits for that time and their ends.
async fn give_all(world: &Arc<World>, commands: Vec<TimedCommand>, limit: Duration) {
    let start = world.events.elapsed();
    let mut running = Vec::new();
    for (number, timed) in (1..).zip(commands).take_while(|(_, timed)| start + timed.at < limit) {
        tokio::time::sleep((start + timed.at).saturating_sub(world.events.elapsed())).await;
        let command = Command { world: Arc::clone(world), choices: Arc::clone(&timed.choices), number };
        running.push(spawn_outside(command.give(timed.verb)));
        world.desk().given.push(timed);
    }
    tokio::time::sleep(limit.saturating_sub(world.events.elapsed())).await;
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
            self.submit(RemoveStack { name: STACK.into() }).await;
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
