//! A visitor who knows nothing of the swarm, and asks a shop every second through one long failure. It checks two promises: an outage
//! is reported, and it ends by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_compose::Dialect;
use skep_executor::fake::{FakeContainer, FakeExecutor};
use skep_macros::boxed_async;
use skep_manager::alerts::Courier;
use skep_model::{Alert, Channel, Notice, Receiver, TaskId, Timestamp};
use skep_plan::health::{ServiceHealth, ServiceState, findings};
use skep_runtime::Clock;

use crate::mover::{cut_off, give, view};
use crate::plant::Plant;
use crate::site::Site;
use crate::storage::DiskFault;
use crate::world::{Stream, World};
use crate::{agents, compose, freeze};

/// After so long without an answer, every view and an alert must tell of it.
const REPORTED_AFTER: Duration = Duration::from_secs(90);
/// So long after the failure's end, the shop must serve and its alerts must have ended.
const HEALED_AFTER: Duration = Duration::from_secs(180);
/// So long after a disk has broken, an alert must tell of it, and tasks without data must have left.
const RELIEVED_AFTER: Duration = Duration::from_secs(150);
const SECOND: Duration = Duration::from_secs(1);

const DATABASE: &str = "shop_db";
const SITE: &str = "shop_web";
const FILE: &str = "
services:
  db: {image: db, volumes: ['rows:/rows'], restart: always}
  web: {image: web, depends_on: [db], restart: 'on-failure:3', deploy: {replicas: 2}}
volumes: {rows: }
";

/// What happens to the database or its host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    PowerCut,
    /// All other hosts lose their power too, but return at once.
    Blackout,
    Partition,
    /// Its containers go on.
    StalledDaemon,
    Crashes,
    CleanExits,
    Hangs,
    /// Its containers go on too.
    Disk(DiskFault),
}

const FAILURES: [Failure; 9] = [
    Failure::PowerCut,
    Failure::Crashes,
    Failure::Blackout,
    Failure::Partition,
    Failure::StalledDaemon,
    Failure::CleanExits,
    Failure::Hangs,
    Failure::Disk(DiskFault::ReadOnly),
    Failure::Disk(DiskFault::Frozen),
];

/// The receiver of alerts, with the last state of each.
#[derive(Debug, Default)]
struct Pager(Mutex<BTreeMap<String, Alert>>);

#[boxed_async]
impl Courier for Pager {
    async fn send(&self, _: &Receiver, notice: &Notice) -> Result<(), skep_model::SendFailure> {
        self.0.lock().extend(notice.alerts.iter().map(|alert| (alert.key.clone(), alert.clone())));
        Ok(())
    }
}

impl Pager {
    /// The keys of the open alerts about the shop and its hosts. The managers have no agents here, and so are always missed.
    fn open(&self) -> Vec<String> {
        let is_ours = |alert: &Alert| alert.place.starts_with("shop") || alert.place.starts_with("host");
        let all = self.0.lock();
        all.values()
            .filter(|alert| alert.ended_at.is_none() && is_ours(alert))
            .map(|alert| alert.key.clone())
            .collect()
    }
}

struct Visitor {
    world: Arc<World>,
    pager: Arc<Pager>,
    /// The lives of managers that send alerts.
    alerting: BTreeSet<(Site, u64)>,
    /// The service of each container.
    services: BTreeMap<TaskId, String>,
    /// The present failure, and the agent with the database.
    failure: Option<(Failure, usize)>,
    served_at: Duration,
}

pub(crate) async fn visit(world: Arc<World>) {
    let (pager, alerting, services, failure, served_at) = Default::default();
    let mut visitor = Visitor { world: world.clone(), pager, alerting, services, failure, served_at };
    if let Err(wrong) = visitor.night().await {
        world.violate(&wrong);
    }
}

impl Visitor {
    async fn night(&mut self) -> Result<(), String> {
        let (world, chance) = (self.world.clone(), self.world.stream(Stream::Visitor, 0));
        self.deploy().await?;
        self.watch(chance.millis(15_000, 50_000)).await?;
        self.check_well().map_err(|wrong| format!("before any failure, {wrong}"))?;
        let failure = FAILURES[(world.seed % FAILURES.len() as u64) as usize];
        let host = self.running(DATABASE).first().ok_or("the database does not run")?.0;
        let length = match failure {
            Failure::Disk(_) => RELIEVED_AFTER,
            _ if chance.below(4) == 0 => chance.millis(3_000, 60_000),
            _ => chance.millis(95_000, 130_000),
        };
        world.events.note(format_args!("visitor: {failure:?} of a{host} for {length:?}"));
        if chance.below(3) == 0
            && let Some(leader) = world.managers.leader()
        {
            leader.life.kill();
        }
        self.begin(failure, host, length);
        self.watch(length).await?;
        if matches!(failure, Failure::Disk(_)) {
            self.check_relieved(host).await?;
        }
        self.failure = None;
        world.agents.disk_fault(host).set(None);
        world.network.heal();
        world.agents.hold(host, false);
        agents::start(&world, host);
        self.watch(HEALED_AFTER).await?;
        self.check_well().map_err(|wrong| format!("three minutes after {failure:?}, {wrong}"))
    }

    async fn deploy(&self) -> Result<(), String> {
        let plant = self.world.plant;
        let file = if plant == Some(Plant::NoDependency) {
            FILE.replace("depends_on: [db], ", "")
        } else {
            FILE.into()
        };
        let stack = compose::convert("shop", Dialect::Compose, &file);
        let done = give(&self.world, move |control| async move {
            if plant != Some(Plant::NoAlerts) {
                control.put_receiver("pager", Channel::Webhook, "https://pager.example.com").await?;
            }
            control.deploy_stack(stack, true).await.map(drop)
        });
        done.await.then_some(()).ok_or_else(|| "the shop cannot be deployed".into())
    }

    fn begin(&mut self, failure: Failure, host: usize, length: Duration) {
        self.failure = Some((failure, host));
        let world = &self.world;
        match failure {
            Failure::PowerCut => {
                world.agents.hold(host, true);
                world.agents.crash(host, true);
            }
            Failure::Blackout => {
                world.agents.hold(host, true);
                (0..world.agents.count()).for_each(|agent| world.agents.crash(agent, true));
                (0..world.managers.count()).for_each(|manager| world.managers.crash(manager));
            }
            Failure::Partition => cut_off(world, host, true),
            Failure::StalledDaemon => freeze::freeze(world, Site::Agent(host), length),
            Failure::Disk(fault) => world.agents.disk_fault(host).set(Some(fault)),
            Failure::Crashes | Failure::CleanExits | Failure::Hangs => {}
        }
    }

    /// Asks every second for this long.
    async fn watch(&mut self, time: Duration) -> Result<(), String> {
        let end = self.world.events.elapsed() + time;
        while self.world.events.elapsed() < end {
            tokio::time::sleep(SECOND).await;
            self.follow_managers();
            self.run_programs();
            let now = self.world.events.elapsed();
            if self.is_served() {
                self.served_at = now;
            } else if now >= self.served_at + REPORTED_AFTER {
                self.check_reported()?;
            } else if matches!(self.failure, Some((Failure::StalledDaemon | Failure::Disk(_), _))) {
                return Err("the shop is down although the host's containers could go on".into());
            }
        }
        Ok(())
    }

    /// Lets new managers send alerts, and learns the names of new containers.
    fn follow_managers(&mut self) {
        for manager in self.world.managers.all_running() {
            if self.alerting.insert((manager.site, manager.start)) {
                drop(manager.life.spawn(manager.core.send_alerts(self.pager.clone())));
            }
        }
        if let Some(view) = view(&self.world) {
            self.services
                .extend(view.tasks().filter_map(|task| Some((task.id, view.task_spec(task)?.name.clone()))));
        }
    }

    /// The database suffers its failure, and the site exits whenever it cannot reach it.
    fn run_programs(&self) {
        for (_, machine, task) in self.running(DATABASE) {
            match self.failure {
                Some((Failure::Crashes, _)) => machine.end(task, 1),
                Some((Failure::CleanExits, _)) => machine.end(task, 0),
                Some((Failure::Hangs, _)) => machine.sicken(task, "no answer"),
                _ => {}
            }
        }
        for (host, machine, task) in self.running(SITE) {
            let table = machine.endpoints();
            let is_listed =
                |database| table.services.iter().flat_map(|it| it.serving()).any(|it| it.task == database);
            let reaches = |other: usize| self.is_cut_off(other) == self.is_cut_off(host);
            if !self
                .running(DATABASE)
                .into_iter()
                .any(|(other, _, database)| reaches(other) && is_listed(database))
            {
                machine.end(task, 1);
            }
        }
    }

    fn is_served(&self) -> bool {
        self.running(SITE).iter().any(|(host, ..)| !self.is_cut_off(*host))
    }

    fn is_cut_off(&self, host: usize) -> bool {
        self.failure == Some((Failure::Partition, host))
    }

    /// The running containers of a service, each with its agent and machine.
    fn running(&self, service: &str) -> Vec<(usize, FakeExecutor, TaskId)> {
        let mut found = Vec::new();
        for (host, (_, machine)) in self.world.agents.machines().into_iter().enumerate() {
            for (task, state) in machine.containers() {
                if state == FakeContainer::Running
                    && self.services.get(&task).is_some_and(|name| name == service)
                {
                    found.push((host, machine.clone(), task));
                }
            }
        }
        found
    }

    /// Whether `doctor` and `why` show trouble. All other views are made from one of these.
    fn shown_trouble(&self) -> Result<[bool; 2], String> {
        let view = view(&self.world).ok_or("nobody leads")?;
        let now = self.world.managers.clock(0).map_or(Timestamp::NEVER, |clock| clock.now());
        let services = view.stack_services("shop");
        Ok([
            services.iter().any(|service| !findings(&view, service, now).is_empty()),
            services.iter().any(|service| ServiceHealth::of(&view, service, now).state != ServiceState::Ok),
        ])
    }

    fn check_reported(&self) -> Result<(), String> {
        let (shown, open) = (self.shown_trouble()?, self.pager.open());
        if shown.contains(&false) || open.is_empty() {
            return Err(format!(
                "an outage is not reported: doctor and why show {shown:?}, and the alerts are {open:?}"
            ));
        }
        Ok(())
    }

    /// A host that cannot write is one alert, keeps the database, and gets none of the site's tasks.
    async fn check_relieved(&mut self, host: usize) -> Result<(), String> {
        let open = self.pager.open();
        if open.len() != 1 {
            return Err(format!("a broken disk is not reported once: the alerts are {open:?}"));
        }
        let stack = compose::convert("shop", Dialect::Compose, &FILE.replace("replicas: 2", "replicas: 4"));
        if !give(&self.world, move |control| async move { control.deploy_stack(stack, true).await.map(drop) })
            .await
        {
            return Err("the site cannot be scaled".into());
        }
        self.watch(20 * SECOND).await?;
        let hosts = |service| Vec::from_iter(self.running(service).into_iter().map(|(host, ..)| host));
        let (site, database) = (hosts(SITE), hosts(DATABASE));
        if site.len() != 4 || site.contains(&host) || database != [host] {
            return Err(format!(
                "a{host} cannot write, and the site runs on {site:?}, the database on {database:?}"
            ));
        }
        Ok(())
    }

    fn check_well(&self) -> Result<(), String> {
        let (shown, open) = (self.shown_trouble()?, self.pager.open());
        if !self.is_served() {
            return Err("the shop does not serve".into());
        }
        if shown.contains(&true) || !open.is_empty() {
            return Err(format!(
                "the shop serves, but doctor and why show trouble ({shown:?}), or alerts are open: {open:?}"
            ));
        }
        Ok(())
    }
}
