//! Tests a year of schedules in three zones, under leaders that change and whose clocks are wrong.
//!
//! A whole cluster would take days for that. This has its store and planners, and jumps from one event to the next.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_model::{
    Change, RunResult, Schedule, Service, ServiceId, ServiceMode, ServiceSpec, Task, TaskState, TaskStatus,
    Ticks, Timestamp, Transaction,
};
use skep_plan::{Jobs, Reaper, Reconciler, Schedules};
use skep_store::{Scratch, Store};

const START: Timestamp = Timestamp::from_nanos(1_798_761_600_000_000_000);
const DAY: u64 = 86_400;
const ZONES: [&str; 3] = ["Europe/Berlin", "America/New_York", "Australia/Lord_Howe"];
const LINES: [&str; 4] = ["30 2 * * *", "30 1,2 * * SUN", "0 */4 * * *", "@every 7h"];

struct Year {
    store: Store,
    seed: u64,
    now: Timestamp,
    /// How many seconds the leader's clock is ahead.
    wrong_by: i64,
    /// The number of the run that each tick got; 0 if it was skipped.
    taken: BTreeMap<(ServiceId, Timestamp), u64>,
    /// Times in which ticks were reported as missed.
    missed: BTreeSet<(ServiceId, Timestamp, Timestamp)>,
}

impl Year {
    fn draw(&mut self, below: u64) -> u64 {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.seed >> 33) % below
    }

    fn shown(&self) -> Timestamp {
        Timestamp::from_nanos(self.now.as_nanos().saturating_add_signed(self.wrong_by * 1_000_000_000))
    }

    fn write(&self, changes: Vec<Change>) {
        self.store.apply(self.store.view().version() + 1, self.shown(), Transaction { changes }).unwrap();
    }

    /// Plans until nothing changes, and returns how long the leader would sleep. Tasks end at once.
    fn lead(&mut self) -> Duration {
        loop {
            let (mut scratch, now) = (Scratch::new(self.store.view()), self.shown());
            for planner in [&Schedules as &dyn Reconciler, &Jobs, &Reaper] {
                scratch.apply(planner.plan(&scratch.view(), now).groups.into_iter().flatten());
            }
            let view = scratch.view();
            for task in view.tasks().filter(|task| !task.status.state.is_ended()) {
                let status = TaskStatus { state: TaskState::Complete, at: now, ..TaskStatus::default() };
                scratch.apply([Change::Update(Task { status, ..Task::clone(task) }.into())]);
            }
            let changes = scratch.into_transaction().changes;
            if changes.is_empty() {
                return view.jobs_by_tick().next().unwrap().0.since(now);
            }
            // A leader that is deposed loses what it has decided.
            if self.draw(10) > 0 {
                self.write(changes);
                self.note();
            }
        }
    }

    fn note(&mut self) {
        for service in self.store.view().services() {
            for record in service.runs.iter().flat_map(|runs| runs.records.iter().rev().take(3)) {
                if record.result == RunResult::Missed {
                    self.missed.insert((service.id, record.due_at, record.ended_at));
                } else {
                    let first = *self.taken.entry((service.id, record.due_at)).or_insert(record.run);
                    assert_eq!(first, record.run, "{} ran twice at {:?}", service.spec.name, record.due_at);
                }
            }
        }
    }
}

fn year(seed: u64, faults: bool) -> Year {
    let mut year = Year {
        store: Store::default(),
        seed,
        now: START,
        wrong_by: 0,
        taken: BTreeMap::new(),
        missed: BTreeSet::new(),
    };
    for (number, (zone, cron)) in (1..).zip(ZONES.into_iter().flat_map(|zone| LINES.map(|line| (zone, line))))
    {
        let schedule =
            Some(Box::new(Schedule { cron: cron.into(), zone: zone.into(), ..Schedule::default() }));
        let mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
        let spec = ServiceSpec { name: format!("{cron} {zone}"), mode, schedule, ..ServiceSpec::default() };
        let (service, revision) = Service::new(ServiceId::new(number), spec.into(), START);
        year.write(vec![Change::Create(service.into()), Change::Create(revision.into())]);
    }
    while year.now.since(START).as_secs() < 365 * DAY {
        let sleep = year.lead().min(Duration::from_secs(DAY / 4));
        year.now = year.now.plus(sleep);
        if faults && year.draw(if year.wrong_by == 0 { 100 } else { 10 }) == 0 {
            let (outage, error) = (
                [10, 10, 7200][year.draw(3) as usize],
                [1, 1, 1, 1, 60, 7200, 3 * DAY, 200 * DAY][year.draw(8) as usize],
            );
            year.now = year.now.plus(Duration::from_secs(year.draw(outage)));
            year.wrong_by = year.draw(error) as i64 * if year.draw(2) == 0 { 1 } else { -1 };
        }
    }
    year.wrong_by = 0;
    year.lead();
    year
}

/// The numbers of ticks that ran and that were reported as missed. Fails for a tick that is neither.
fn account(year: &Year) -> (usize, usize) {
    let (mut ran, mut missed) = (0, 0);
    for service in year.store.view().services() {
        let ticks = Ticks::of(service.spec.schedule.as_ref().unwrap()).unwrap();
        for tick in
            std::iter::successors(ticks.after(START), |at| ticks.after(*at)).take_while(|at| *at <= year.now)
        {
            let is_reported = || {
                year.missed.iter().any(|(id, from, to)| *id == service.id && (*from..=*to).contains(&tick))
            };
            match year.taken.contains_key(&(service.id, tick)) {
                true => ran += 1,
                false if is_reported() => missed += 1,
                false => panic!("{} lost {} in silence", service.spec.name, ticks.shown(tick)),
            }
        }
    }
    (ran, missed)
}

#[test]
fn without_faults_each_tick_runs_once() {
    let year = year(1, false);
    assert_eq!(account(&year).1, 0);
    let nightly = year.taken.keys().filter(|(id, _)| id.value() % LINES.len() as u128 == 1);
    assert_eq!(nightly.count(), 3 * 365, "also in the nights in which clocks change");
}

#[test]
fn with_faults_no_tick_runs_twice_and_none_is_lost_in_silence() {
    for seed in 1..=3 {
        let (ran, missed) = account(&year(seed, true));
        assert!(missed > 0 && ran > 4 * missed, "seed {seed}: {ran} ran, {missed} were missed");
    }
}
