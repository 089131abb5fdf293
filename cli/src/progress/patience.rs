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

/// Whether a service runs whose end another one waits for.
pub(super) fn is_migrating(services: &[Service]) -> bool {
    let awaited = services.iter().flat_map(|it| it.spec.depends_on.iter().flatten());
    let mut awaited = awaited.filter(|it| it.condition == "service_completed_successfully");
    let is_at_work = |service: &Service| {
        service.spec.task_template.restart_policy.as_ref().is_some_and(|it| it.condition != "any")
            && service.service_status.is_some_and(|it| it.running_tasks > 0)
    };
    awaited.any(|it| services.iter().any(|own| own.spec.name == it.service && is_at_work(own)))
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
            is_down: false,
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
