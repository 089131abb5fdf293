//! Ends a wait for tasks that no node can take: only a person can change that.

use std::time::{Duration, Instant};

use skep_rest::Service;

use super::assess::ServiceProgress;

/// How long to wait for a node. One may be about to join or to become free.
const PATIENCE: Duration = Duration::from_secs(10);

/// Since when the unfinished services have only waited for nodes.
#[derive(Debug, Default)]
pub(super) struct Patience {
    since: Option<Instant>,
}

impl Patience {
    /// The services that have waited for too long, including the state given now.
    pub(super) fn look<'a>(
        &mut self,
        now: Instant,
        services: &'a [ServiceProgress],
    ) -> Vec<&'a ServiceProgress> {
        let open: Vec<_> =
            services.iter().filter(|service| !service.converged && !service.is_waiting_for_stack).collect();
        if open.is_empty() || !open.iter().all(|service| service.no_node.is_some()) {
            self.since = None;
            return Vec::new();
        }
        let since = *self.since.get_or_insert(now);
        if now.saturating_duration_since(since) < PATIENCE { Vec::new() } else { open }
    }
}

/// Whether the service is meant to end, and another one waits for that.
fn is_migration(stack: &[Service], service: &Service) -> bool {
    let may_end = service.spec.task_template.restart_policy.as_ref().is_some_and(|it| it.condition != "any");
    let mut dependencies = stack.iter().flat_map(|other| other.spec.depends_on.iter().flatten());
    may_end
        && dependencies
            .any(|it| it.service == service.spec.name && it.condition == "service_completed_successfully")
}

pub(super) fn is_migrating(stack: &[Service]) -> bool {
    let runs = |service: &Service| service.service_status.is_some_and(|status| status.running_tasks > 0);
    stack.iter().any(|service| runs(service) && is_migration(stack, service))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::progress::count::Count;

    #[test]
    fn a_migration_is_waited_for_only_while_it_runs_and_can_end() {
        let is = |condition: &str, running: u64| {
            let services = serde_json::json!([
                {"Spec": {"Name": "migrate", "TaskTemplate": {"RestartPolicy": {"Condition": condition}}}, "ServiceStatus": {"RunningTasks": running}},
                {"Spec": {"DependsOn": [{"Service": "migrate", "Condition": "service_completed_successfully"}]}},
            ]);
            is_migrating(&serde_json::from_value::<Vec<Service>>(services).unwrap())
        };
        assert_eq!([is("none", 1), is("none", 0), is("any", 1)], [true, false, false]);
    }

    #[test]
    fn only_a_wait_for_nodes_alone_ends() {
        let service = |no_node: Option<&str>, converged| ServiceProgress {
            name: "web".into(),
            count: Count { done: 0, wanted: 1, is_job: false },
            good: BTreeSet::new(),
            converged,
            has_crashed: false,
            has_verdict: true,
            is_waiting_for_stack: false,
            is_rolling_back: false,
            runs_step: false,
            way_out_of_outage: None,
            phase: String::new(),
            no_node: no_node
                .map(|why| crate::progress::assess::NoNode { why: why.into(), awaits_event: false }),
            unhealthy: None,
            ending: None,
        };
        let (mut patience, start) = (Patience::default(), Instant::now());
        let mut ends = |second, services: &[ServiceProgress]| {
            !patience.look(start + Duration::from_secs(second), services).is_empty()
        };
        let (stuck, done, works) = (service(Some("no"), false), service(None, true), service(None, false));
        assert!(!ends(0, &[stuck.clone(), done.clone()]));
        assert!(!ends(9, &[stuck.clone(), done.clone()]));
        assert!(ends(10, &[stuck.clone(), done.clone()]));
        assert!(!ends(11, &[stuck.clone(), works]), "another one still makes progress");
        assert!(!ends(12, &[stuck]), "the time starts again");
        assert!(!ends(30, &[done]));
    }
}
