//! Goes through all sequences, shortest first. Each command comes when the one before has settled, and also in its middle.

use std::collections::BTreeSet;
use std::fmt::{Debug, Write};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use skep_model::{RevisionCause, RevisionOutcome, ServiceSpec, TaskState};
use skep_store::View;

use super::model::Model;
use super::project::{
    Command, DB, Project, Quality, REPORT, SCALED_REPLICAS, STACK, Version, WEB, WEB_REPLICAS, WORKER, cron,
    port,
};
use super::swarm::{Plant, Swarm, is_migration};

/// More than any command takes here.
const SETTLED: Duration = Duration::from_secs(600);

struct State {
    swarm: Swarm,
    model: Model,
    project: Project,
    commands: String,
}

fn version_of(spec: &ServiceSpec) -> Version {
    spec.task.container.image.split([':', '-']).nth(1).unwrap().parse().unwrap()
}

fn expect<T: PartialEq + Debug>(what: &str, found: T, wanted: T) -> Result<(), String> {
    if found == wanted { Ok(()) } else { Err(format!("{what}: {found:?} instead of {wanted:?}")) }
}

/// The specs of a service's running tasks.
fn running<'v>(view: &'v View, name: &str) -> impl Iterator<Item = &'v Arc<ServiceSpec>> + use<'v> {
    let tasks = view.wanted_tasks(view.service_named(name).unwrap().id);
    tasks.filter(|task| task.status.state == TaskState::Running).map(|task| view.task_spec(task).unwrap())
}

fn asks_for_password(view: &View) -> bool {
    view.service_named(WEB).unwrap().served_routes()[0].basic_auth.is_some()
}

/// The versions whose deployment the history calls a success.
fn succeeded(view: &View) -> BTreeSet<Version> {
    let all = view.stack_revisions(STACK);
    let good =
        all.filter(|it| it.cause == RevisionCause::Deployment && it.outcome == RevisionOutcome::Succeeded);
    good.map(|it| it.service(WEB).unwrap())
        .map(|it| version_of(&view.release(it.id, it.spec_version).unwrap().spec))
        .collect()
}

impl State {
    /// Two versions have succeeded, so that a rollback has a target.
    async fn first(project: Project, plant: Option<Plant>) -> Result<Self, String> {
        let mut state = Self {
            swarm: Swarm::new(project, plant).await,
            model: Model::default(),
            project,
            commands: String::new(),
        };
        for _ in 0..2 {
            state.give(Command::Deploy(Quality::Good)).await?;
            state.settle().await?;
        }
        state.commands.clear();
        Ok(state)
    }

    fn fork(&self) -> Self {
        Self { swarm: self.swarm.fork(), model: self.model.clone(), commands: self.commands.clone(), ..*self }
    }

    /// Gives a command, and runs to its middle: its first new tasks run, but none has ended or been proven.
    async fn give(&mut self, command: Command) -> Result<(), String> {
        write!(self.commands, " {command:?}").unwrap();
        let is_accepted = self.model.give(command, self.project);
        let answer = self.swarm.give(command, self.model.last_version).await;
        expect(&format!("accepted ({answer:?})"), answer.is_ok(), is_accepted)?;
        self.run(Duration::from_secs(match command {
            Command::Deploy(Quality::BadMigration) => 1,
            Command::Deploy(_) => 3,
            _ => 0,
        }))?;
        // Its migration may have had to wait for an earlier one.
        let has_new_task =
            running(&self.swarm.view(), WEB).any(|spec| version_of(spec) == self.model.last_version);
        if command == Command::Deploy(Quality::Good) && !has_new_task {
            self.run(Duration::from_secs(2))?;
        }
        Ok(())
    }

    /// Checks what has to hold at every moment.
    fn run(&mut self, time: Duration) -> Result<(), String> {
        let model = &mut self.model;
        self.swarm.run(time, |view, started| {
            for spec in started {
                let version = version_of(spec);
                if is_migration(spec) {
                    let due = model.due_migrations.iter().position(|due| *due == version);
                    model.due_migrations.remove(due.ok_or(format!("migration {version} runs again"))?);
                } else if spec.task.container.image.ends_with("BadMigration") {
                    return Err(format!("{} starts although its migration has failed", spec.name));
                } else if spec.name == DB && model.last_version > 1 {
                    return Err("the database restarts".into());
                } else if spec.name == WORKER && model.is_stopped {
                    let is_deployed =
                        model.deployment.is_some_and(|it| it.resets_stop) && version == model.last_version;
                    expect("the stopped worker starts for a deployment", is_deployed, true)?;
                }
            }
            if model.last_version > 1
                && !running(view, WEB).any(|spec| spec.task.container.image.ends_with("Good"))
            {
                return Err("the site is down".into());
            }
            let has_just_succeeded =
                || model.deployment.is_some() && succeeded(view).contains(&model.last_version);
            if model.has_proven_password && !asks_for_password(view) && !has_just_succeeded() {
                return Err("the site has lost its password".into());
            }
            Ok(())
        })
    }

    /// Runs until all is at rest, and checks what serves then.
    async fn settle(&mut self) -> Result<(), String> {
        self.commands.push('.');
        self.run(SETTLED)?;
        self.model.settle(self.project);
        self.model.due_migrations.clear();
        let (view, model) = (self.swarm.view(), &self.model);
        let version_and_rotations =
            |spec: &Arc<ServiceSpec>| (version_of(spec), spec.task.container.secrets[0].version - 1);
        let tasks = |name| Vec::from_iter(running(&view, name).map(version_and_rotations));
        expect("successful deployments", &succeeded(&view), &model.succeeded)?;
        let replicas = if model.is_scaled { SCALED_REPLICAS } else { WEB_REPLICAS };
        let mut web_tasks = vec![(model.proven.web, model.rotations); replicas as usize];
        if let Some((version, last)) = model.added_task.zip(web_tasks.last_mut()) {
            last.0 = version;
        }
        expect("web", tasks(WEB), web_tasks)?;
        expect(
            "worker",
            tasks(WORKER),
            vec![
                (model.started_worker.unwrap_or(model.proven.others), model.rotations);
                (!model.is_stopped).into()
            ],
        )?;
        expect("password", asks_for_password(&view), model.has_proven_password || model.has_new_password)?;

        let web = view.service_named(WEB).unwrap();
        let is_restarted =
            running(&view, WEB).all(|spec| spec.task.force_update == web.spec.task.force_update);
        expect("restarted", is_restarted, true)?;
        let mut ports = BTreeSet::from([port(model.exposed.web), port(model.proven.web)]);
        ports.extend(model.deployment.map(|_| port(model.wanted.web)));
        expect("ports", web.endpoint.ports.iter().map(|it| it.published).collect(), ports)?;
        expect(
            "schedule",
            &view.service_named(REPORT).unwrap().schedule().unwrap().cron,
            &cron(model.exposed.others),
        )?;
        let is_open = view.stack_revisions(STACK).any(|it| it.outcome == RevisionOutcome::InProgress);
        expect("a revision is in progress", is_open, model.deployment.is_some())?;

        let mut trial = self.swarm.fork();
        trial.control().run_job(REPORT).await.map_err(|error| error.to_string())?;
        trial.run(Duration::ZERO, |_, _| Ok(()))?;
        let runs = Vec::from_iter(running(&trial.view(), REPORT).map(version_and_rotations));
        expect("scheduled run", runs, vec![(model.report, model.rotations)])
    }

    /// All that decides what happens next, without ids and times.
    fn describe(&self) -> String {
        let view = self.swarm.view();
        let mut text = String::new();
        for service in view.services() {
            let releases = &service.releases;
            let update = service.update.as_ref().map(|it| (it.state, it.slots, it.failures));
            let steps = service.pre_start.as_ref().map(|it| (it.version, it.done));
            let previous = service.previous_spec.as_deref().map(version_of);
            let states = releases
                .earlier
                .iter()
                .chain([&releases.wanted])
                .map(|it| (it.number, it.cause, it.state, it.run));
            let tasks = view.wanted_tasks(service.id).chain(view.wanted_tasks(service.id.steps()));
            let tasks = tasks.map(|it| {
                (it.slot, it.spec_version, it.desired, it.status.state, it.status.error_text().to_string())
            });
            let numbers = (service.spec_version, service.proven, previous, releases.scale_reset());
            let (states, tasks) = (Vec::from_iter(states), BTreeSet::from_iter(tasks));
            writeln!(text, "{} {numbers:?} {update:?} {steps:?} {states:?} {tasks:?}", service.spec.name)
                .unwrap();
        }
        for revision in view.stack_revisions(STACK) {
            write!(text, "{} {} {}; ", revision.cause, revision.restores, revision.outcome).unwrap();
        }
        text
    }

    fn digest(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        (&self.model, self.describe()).hash(&mut hasher);
        hasher.finish()
    }
}

/// Returns the number of distinct states, or the shortest sequences that break a rule. In those, a full stop follows each
/// command that has settled.
async fn search(project: Project, length: usize, plant: Option<Plant>) -> Result<usize, Vec<String>> {
    let mut states = vec![State::first(project, plant).await.map_err(|error| vec![error])?];
    let mut seen = BTreeSet::from([states[0].digest()]);
    for remaining in (0..length).rev() {
        let mut failures = Vec::new();
        for state in std::mem::take(&mut states) {
            for command in Command::ALL {
                let mut next = state.fork();
                let mut result = next.give(command).await;
                if result.is_ok() && seen.insert(next.digest()) {
                    if remaining > 0 {
                        states.push(next.fork());
                    }
                    result = next.settle().await;
                }
                match result {
                    Err(error) => failures.push(format!(
                        "{project:?}:{} => {error}\n{}\n",
                        next.commands,
                        next.describe()
                    )),
                    Ok(()) if seen.insert(next.digest()) && remaining > 0 => states.push(next),
                    Ok(()) => {}
                }
            }
        }
        if !failures.is_empty() {
            return Err(failures);
        }
    }
    Ok(seen.len())
}

/// tests/long sets the variable to 4.
async fn check_all_sequences(project: Project) {
    let length = std::env::var("SKEP_TEST_SEQUENCE_LENGTH").map_or(3, |text| text.parse().unwrap());
    match search(project, length, None).await {
        Ok(states) => println!("{project:?}: {states} states after up to {length} commands"),
        Err(failures) => panic!("{} sequences fail:\n{}", failures.len(), failures.concat()),
    }
}

#[tokio::test]
async fn every_sequence_after_skep_up_ends_as_the_manual_says() {
    check_all_sequences(Project::Up).await;
}

#[tokio::test]
async fn every_sequence_after_stack_deploy_ends_as_the_manual_says() {
    check_all_sequences(Project::StackDeploy).await;
}

/// Each command with whether it settles before the next.
#[tokio::test]
async fn longer_sequences_that_found_a_bug_hold() {
    use Command::{Deploy, RollbackWeb, Rotate, StackRollback, StopWorker};
    let failure = (Deploy(Quality::Crashing), true);
    for sequence in [
        // The automatic rollback skipped the revision that served.
        [(Deploy(Quality::Good), true), (StackRollback, false), (RollbackWeb, true), failure],
        // The history called a rotation a success before it had replaced a task.
        [(RollbackWeb, false), (Rotate, false), (Rotate, false), failure],
        [(StackRollback, false), (Rotate, false), (Deploy(Quality::Good), true), (StackRollback, true)],
        // A rollback closed a port although no deployment without it had succeeded.
        [
            (Deploy(Quality::Good), false),
            (StopWorker, true),
            (Deploy(Quality::Good), false),
            (RollbackWeb, true),
        ],
    ] {
        let mut state = State::first(Project::StackDeploy, None).await.unwrap();
        for (command, settles) in sequence {
            state.give(command).await.unwrap();
            if settles {
                assert_eq!(state.settle().await, Ok(()), "{}", state.commands);
            }
        }
    }
}

#[tokio::test]
async fn a_bug_against_each_rule_is_found() {
    for (plant, finding) in [
        (Plant::DeploymentLiftsStopAtOnce, "=> the stopped worker starts"),
        (Plant::RollbackUndoesLastRevision, "StackRollback. StackRollback => accepted"),
        (Plant::RollbackLiftsRestrictions, "=> the site has lost its password"),
        (Plant::RollbackRunsMigration, "=> migration 1 runs again"),
        (Plant::ProofWithoutRunningTime, "Deploy(Crashing). =>"),
    ] {
        let failures = search(Project::Up, 2, Some(plant)).await.unwrap_err().concat();
        assert!(failures.contains(finding), "{plant:?}: {failures}");
    }
}
