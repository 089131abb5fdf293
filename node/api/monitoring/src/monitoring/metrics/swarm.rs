//! The metrics of the swarm. Every manager reports them from its own copy of the state.

use std::time::Duration;

use skep_api_base::context::majority::is_led;
use skep_api_base::host::parts::Host;
use skep_api_base::host::swarm::SwarmState;
use skep_api_base::views::routes::{FailingRequests, failing_requests};
use skep_manager::health::{Shortfall, problems, task_counts};
use skep_manager::{Delays, RaftMetrics};
use skep_model::{NodeState, STACK_LABEL, Service, TaskState};
use skep_runtime::Env;
use skep_store::View;

use super::sheet::{Sheet, Values, labels};

/// Leaves a scrape time for the rest.
const REQUESTS_PATIENCE: Duration = Duration::from_secs(3);

/// What a manager has to ask the leader for.
pub(super) struct LeaderAnswers {
    /// Whether a leader with a majority answers.
    led: bool,
    failing: Option<FailingRequests>,
}

impl LeaderAnswers {
    pub(super) async fn ask(host: &Host, env: &Env) -> Self {
        let failing = async {
            let SwarmState::Member(member) = host.swarm.swarm() else { return None };
            failing_requests(&*host.swarm, &member.control.as_ref()?.view(), env.now()).await
        };
        let (led, failing) = tokio::join!(is_led(&*host.swarm, env), env.timeout(REQUESTS_PATIENCE, failing));
        Self { led, failing: failing.ok().flatten().filter(|_| led) }
    }
}

pub(super) fn all(sheet: &mut Sheet, host: &Host, answers: LeaderAnswers, env: &Env) {
    let LeaderAnswers { led, failing } = answers;
    let now = env.now();
    let member = if let SwarmState::Member(member) = host.swarm.swarm() { Some(member) } else { None };
    let view = member.as_ref().and_then(|member| Some(member.control.as_ref()?.view()));
    let leads = led && member.is_some_and(|member| member.leader == Some(member.node));
    sheet.gauge("swarm_node_manager", "1 on a manager.", view.is_some().into());
    sheet.gauge("swarm_manager_leader", "1 on the leader.", leads.into());
    let Some(view) = view else { return };
    sheet.gauge("skep_raft_has_leader", "1 if this manager reaches a leader with a majority.", led.into());
    objects(sheet, &view);
    services(sheet, &view);
    sheet.gauge(
        "skep_service_problems_known",
        "0 if no leader answers, so that skep_service_problem may be incomplete.",
        failing.is_some().into(),
    );
    service_problems(sheet, &view, &failing.unwrap_or_default(), now);
    super::releases::all(sheet, &view);
    super::volumes::all(sheet, &view, now);
    super::routes::states(sheet, &view, now);
    let Some((state, delays)) = host.monitoring.manager_figures() else { return };
    raft(sheet, &view, &state);
    if let Some(Delays { sum, counts }) = delays {
        let values = Values::Histogram(sum.as_secs_f64(), Delays::BOUNDS.into_iter().zip(counts).collect());
        sheet.add(
            "skep_planner_delay_seconds",
            "From the start of a round of planning to its commit.",
            values,
        );
    }
}

fn objects(sheet: &mut Sheet, view: &View) {
    let states = [NodeState::Ready, NodeState::Down, NodeState::Disconnected, NodeState::Unknown];
    let nodes = |state| view.nodes().filter(|node| node.status.state == state).count() as u64;
    let nodes = states.map(|state| (labels([("state", &state.to_string())]), nodes(state)));
    sheet.gauges("swarm_manager_nodes", "Nodes by state.", nodes);
    let mut tasks = vec![0; TaskState::all().len()];
    view.tasks().for_each(|task| tasks[usize::from(task.status.state.index())] += 1);
    let states = TaskState::all().iter().map(|state| labels([("state", state.word())]));
    sheet.gauges("swarm_manager_tasks_total", "Tasks by state.", states.zip(tasks));
    sheet.gauge("swarm_manager_services_total", "Services.", view.services().count() as u64);
    sheet.gauge("swarm_manager_networks_total", "Networks.", view.networks().count() as u64);
    sheet.gauge("swarm_manager_secrets_total", "Secrets.", view.secrets().count() as u64);
    sheet.gauge("swarm_manager_configs_total", "Configs.", view.configs().count() as u64);
    let ready = view.nodes().map(|node| {
        let named = labels([
            ("node", &node.description.hostname),
            ("node_id", &node.id.to_string()),
            ("role", &node.role.to_string()),
        ]);
        (named, (node.status.state == NodeState::Ready).into())
    });
    sheet.gauges("skep_swarm_node_ready", "1 if the node answers the leader.", ready);
}

fn services(sheet: &mut Sheet, view: &View) {
    let counted: Vec<_> = view.services().map(|service| (service, task_counts(view, service))).collect();
    let mut add = |name: &str, help, read: &dyn Fn(&Service, (u64, u64)) -> u64| {
        let values = counted.iter().map(|(service, counts)| {
            let spec = &service.spec;
            let stack = spec.labels.get(STACK_LABEL).map_or("", String::as_str);
            (
                labels([("service", &spec.name), ("stack", stack), ("mode", spec.mode.word())]),
                read(service, *counts),
            )
        });
        sheet.gauges(name, help, values);
    };
    add("skep_service_running_tasks", "Tasks that run; of a job, complete ones.", &|_, counts| counts.0);
    add("skep_service_desired_tasks", "Tasks that should run, or complete.", &|_, counts| counts.1);
    add("skep_service_unplaced_tasks", "Tasks that wait for a node.", &|service, _| {
        view.task_counts(service.id).unplaced.into()
    });
    add("skep_service_restarts", "Restarts of its tasks since the last release.", &|service, _| {
        view.wanted_tasks(service.id).map(|task| u64::from(task.restart_count())).sum()
    });
    add("skep_service_update_running", "1 during an update or rollback.", &|service, _| {
        service.update.as_ref().is_some_and(|update| update.shown_state().is_running()).into()
    });
    add("skep_service_update_paused", "1 if an update or rollback is paused.", &|service, _| {
        service.update.as_ref().is_some_and(|update| update.shown_state().is_paused()).into()
    });
}

fn service_problems(sheet: &mut Sheet, view: &View, failing: &FailingRequests, now: skep_model::Timestamp) {
    let all = view.services().flat_map(|service| {
        let (name, stack) = (&service.spec.name, service.spec.stack().unwrap_or_default());
        let problems = problems(view, service, now);
        let symptom = Shortfall::of(view, service, &problems, now).map(|shortfall| shortfall.code());
        let errors = failing.contains_key(&service.id).then_some("requests-fail");
        let codes =
            symptom.into_iter().chain(errors).chain(problems.into_iter().map(|problem| problem.code()));
        codes.map(move |code| (labels([("service", name), ("stack", stack), ("problem", code)]), 1))
    });
    sheet.gauges("skep_service_problem", "1 for each problem that skep doctor reports about a service.", all);
}

fn raft(sheet: &mut Sheet, view: &View, raft: &RaftMetrics) {
    let voters = raft.members.values().filter(|member| member.voter).count();
    sheet.gauge("skep_raft_term", "Grows with each election.", raft.term);
    sheet.gauge("skep_raft_voters", "Managers that can vote.", voters as u64);
    sheet.gauge("skep_raft_committed_index", "The last committed entry.", raft.committed.unwrap_or(0));
    sheet.gauge("skep_raft_applied_index", "The last applied entry.", raft.applied.unwrap_or(0));
    sheet.gauge("skep_raft_snapshot_index", "The last entry in a snapshot.", raft.snapshot.unwrap_or(0));
    let behind = raft.members.iter().filter_map(|(id, member)| {
        let node = view.member(*id)?;
        let named = labels([("node", &node.description.hostname), ("node_id", &node.id.to_string())]);
        Some((named, raft.last_log?.saturating_sub(member.matched?)))
    });
    sheet.gauges("skep_raft_lag_entries", "Entries of the leader that a manager lacks.", behind);
}
