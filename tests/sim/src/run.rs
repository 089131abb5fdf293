//! Runs the simulated cluster once.

use std::cell::RefCell;
use std::sync::{Arc, Once};
use std::time::Duration;

use parking_lot::Mutex;
use skep_runtime::sim::spawn_outside;
use tokio::task::JoinHandle;

use crate::birth;
use crate::client::Client;
use crate::contender::contend;
use crate::deployer::deploy_with_tokens;
use crate::healing;
use crate::invariants::{Always, SurvivingWrites};
use crate::mover::move_around;
use crate::nemesis::Nemesis;
use crate::operator::{Desk, operate};
use crate::options::{Options, STEP};
use crate::outcome::Outcome;
use crate::owner::own;
use crate::programs::Programs;
use crate::releaser::release;
use crate::restarter;
use crate::rival::Rival;
use crate::scenario::Scenario;
use crate::visitor::visit;
use crate::wiki::{WikiLedger, keep_wiki};
use crate::world::World;

/// Number of users with their own services.
const CLIENTS: u64 = 3;
/// Number of users who change the same services.
const RIVALS: u64 = 3;

thread_local! {
    /// The panics of the run on this thread; none between runs.
    static PANICS: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Runs a cluster with this seed, first with faults and then without.
///
/// # Errors
/// If the async runtime cannot be created.
pub(crate) fn run(options: &Options) -> std::io::Result<Outcome> {
    watch_panics();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
    PANICS.set(Some(Vec::new()));
    let outcome = runtime.block_on(live(options));
    drop(runtime);
    PANICS.set(None);
    Ok(outcome)
}

async fn live(options: &Options) -> Outcome {
    let world = World::new(options);
    if let Err(wrong) = whole_life(&world, options.steps).await {
        world.violate(&wrong);
    }
    let simulated = world.events.elapsed();
    let (hash, events) = world.events.identity();
    let (lines, violation) = (world.events.lines(), world.violation());
    world.end();
    let (acknowledged, histories) = (world.ledger.count(), world.histories.counts());
    let commands = world.desk().commands();
    let Desk { overlaps, .. } = std::mem::take(&mut *world.desk());
    Outcome { hash, events, simulated, acknowledged, histories, violation, commands, overlaps, lines }
}

async fn whole_life(world: &Arc<World>, steps: u64) -> Result<(), String> {
    birth::begin(world).await?;
    let faults_end = world.events.elapsed() + STEP * u32::try_from(steps).unwrap_or(u32::MAX);
    world.faults.switch(!world.scenario.is_calm());
    let wiki = Arc::new(Mutex::new(WikiLedger::default()));
    let mut busy = start_users(world, &wiki, faults_end);
    let (mut always, mut programs) = (Always::default(), Programs::new(world));
    let (mut healing, mut surviving, mut epoch) = (None, SurvivingWrites::default(), 0);
    loop {
        tokio::time::sleep(STEP).await;
        programs.step(world);
        if world.scenario == Scenario::Disasters {
            surviving.check(world)?;
            // A restored swarm has a new log, which owes nothing to the old one.
            if epoch != world.managers.epoch() {
                (always, epoch) = (Always::default(), world.managers.epoch());
            }
        }
        if world.scenario == Scenario::Projects {
            wiki.lock().check(world, &programs)?;
        }
        always.check(world, &programs)?;
        if let Some(panic) = PANICS.with_borrow(|panics| panics.as_ref()?.first().cloned()) {
            return Err(format!("panic: {panic}"));
        }
        if let Some(violation) = world.violation() {
            return Err(violation);
        }
        // A night takes as long as its failure, which must not be repaired early.
        let is_over = match world.scenario {
            Scenario::Nights | Scenario::Disasters => busy.iter().all(JoinHandle::is_finished),
            _ => world.events.elapsed() >= faults_end,
        };
        if healing.is_none() && is_over {
            let (own, busy) = (Arc::clone(world), std::mem::take(&mut busy));
            healing = Some(spawn_outside(async move { healing::heal(&own, busy).await }));
        }
        if let Some(healed) = healing.take_if(|healing| healing.is_finished()) {
            return healed.await.map_err(|error| error.to_string())?;
        }
    }
}

fn start_users(
    world: &Arc<World>,
    wiki: &Arc<Mutex<WikiLedger>>,
    faults_end: Duration,
) -> Vec<JoinHandle<()>> {
    let nemesis = || (!world.scenario.is_calm()).then(|| spawn_outside(Nemesis::new(world).run(faults_end)));
    if world.scenario == Scenario::Nights {
        // The other user has finished before the failure begins.
        let client = Client::new(world, 0).run(world.events.elapsed() + Duration::from_secs(8));
        return vec![spawn_outside(client), spawn_outside(visit(Arc::clone(world)))];
    }
    if world.scenario == Scenario::Disasters {
        return vec![spawn_outside(crate::disasters::survive(Arc::clone(world)))];
    }
    if world.scenario == Scenario::Projects {
        let client = spawn_outside(Client::new(world, 0).run(faults_end));
        let user = spawn_outside(keep_wiki(Arc::clone(world), Arc::clone(wiki), faults_end));
        return [client, user].into_iter().chain(nemesis()).collect();
    }
    if world.scenario.has_operator() {
        let client = spawn_outside(Client::new(world, 0).run(faults_end));
        return [client, spawn_outside(operate(Arc::clone(world), faults_end))]
            .into_iter()
            .chain(nemesis())
            .collect();
    }
    let clients = (0..CLIENTS).map(|number| spawn_outside(Client::new(world, number).run(faults_end)));
    let mut busy: Vec<_> = clients.collect();
    busy.extend((0..RIVALS).map(|number| spawn_outside(Rival::new(world, number).run(faults_end))));
    busy.push(spawn_outside(contend(Arc::clone(world), faults_end)));
    busy.push(spawn_outside(own(Arc::clone(world), faults_end)));
    busy.push(spawn_outside(release(Arc::clone(world), faults_end)));
    busy.extend(nemesis());
    busy.push(spawn_outside(move_around(Arc::clone(world), faults_end)));
    busy.push(spawn_outside(deploy_with_tokens(Arc::clone(world), faults_end)));
    busy.extend(restarter::start(world, faults_end));
    busy
}

/// Records panics of all tasks. Otherwise only the code that waits for a task would learn of its panic.
fn watch_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let usual = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICS.with_borrow_mut(|panics| match panics {
                Some(panics) => panics.push(panic.to_string().replace('\n', " ")),
                None => usual(panic),
            });
        }));
    });
}
