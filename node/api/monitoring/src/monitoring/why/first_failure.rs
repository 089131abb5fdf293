//! Adds the first failure of a crash loop to the explanation of its service. Managers have forgotten that task by then.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_api_base::context::api::Api;
use skep_logstore::FailureSeries;
use skep_model::{NodeId, Role, ServiceId, TaskState, Timestamp};
use skep_rest::{Why, WhyLink, rfc3339};
use skep_store::View;

use crate::logs::kept_services;

/// The explanation is useful without it, so it does not wait long.
const PATIENCE: Duration = Duration::from_secs(2);

/// Asks nodes only while the service has a failed task.
pub async fn add_first_failure(api: &Api, view: &View, why: &mut Why) {
    let Some(service) = why.id.parse::<ServiceId>().ok().filter(|_| why.kind == "service") else { return };
    let tasks = view.service_tasks(service).map(|task| (task.status.state, task.node));
    if !view.service_tasks(service).any(|task| task.status.state == TaskState::Failed) {
        return;
    }
    let records = view.task_records().filter(|record| record.service == service);
    let all = tasks.chain(records.map(|record| (record.status.state, record.node)));
    let nodes: BTreeSet<_> =
        all.filter(|task| task.0 == TaskState::Failed).filter_map(|task| task.1).collect();
    let kept = kept_services(api, nodes.into_iter().collect(), &why.id, PATIENCE).await;
    let all =
        kept.into_iter().flat_map(|(node, kept)| kept.failures.into_iter().map(move |series| (node, series)));
    let Some((node, series)) = latest_series(all.collect()) else { return };
    if series.count < 2 || why.parts.iter().any(|part| part.id == series.task) {
        return;
    }
    let hostname = view.node(node).map_or_else(|| node.to_string(), |node| node.description.hostname.clone());
    let reads_logs = api.confined().is_none_or(|call| call.caller.rights.role >= Role::Operate);
    why.parts.push(explain(&why.name, &hostname, series, reads_logs));
}

/// Joins the series of different nodes that belong to the one with the latest failure. Returns the node where it began.
fn latest_series(mut all: Vec<(NodeId, FailureSeries)>) -> Option<(NodeId, FailureSeries)> {
    all.sort_by_key(|(_, series)| series.last_ns);
    let (mut node, mut whole) = all.pop()?;
    for (other, series) in all.into_iter().rev() {
        if series.goes_on_with(&whole.first) {
            let (count, last_ns) = (whole.count.saturating_add(series.count), whole.last_ns);
            if series.first.at_ns < whole.first.at_ns {
                (node, whole) = (other, series);
            }
            (whole.count, whole.last_ns) = (count, last_ns);
        }
    }
    Some((node, whole))
}

fn explain(service: &str, hostname: &str, series: FailureSeries, reads_logs: bool) -> Why {
    let FailureSeries { task, slot, first, count, last_ns } = series;
    let what = match first.exit_code {
        _ if first.out_of_memory => format!("it ran out of memory on {hostname}"),
        Some(code) => format!("it ended on {hostname} with exit code {code}"),
        None => format!("it failed on {hostname}"),
    };
    let link = |at_ns, what| WhyLink { at: rfc3339(Timestamp::from_nanos(at_ns)), by: "node".into(), what };
    Why {
        kind: "task".into(),
        id: task,
        name: if slot == 0 { format!("{service}.{hostname}") } else { format!("{service}.{slot}") },
        state: "failed".into(),
        reason: format!("the first of a series of {count} failures"),
        chain: vec![link(first.at_ns, what), link(last_ns, "the latest task of the series failed".into())],
        log_tail: if reads_logs { first.last_lines } else { Vec::new() },
        ..Why::default()
    }
}

#[cfg(test)]
mod tests {
    use skep_logstore::TaskFailure;

    use super::*;

    #[test]
    fn a_series_goes_on_across_nodes_but_not_across_releases_or_pauses() {
        let series = |node, spec: &str, minutes: std::ops::Range<u64>| {
            let [at_ns, last_ns] = [minutes.start, minutes.end].map(|minute| minute * 60_000_000_000);
            let first = TaskFailure { at_ns, spec: spec.into(), ..TaskFailure::default() };
            (NodeId::new(node), FailureSeries { first, count: 2, last_ns, ..FailureSeries::default() })
        };
        let all = vec![
            series(1, "b", 0..5),
            series(2, "a", 20..29),
            series(3, "b", 30..40),
            series(4, "b", 45..60),
        ];
        let (node, whole) = latest_series(all).unwrap();
        assert_eq!((node, whole.count), (NodeId::new(3), 4));
    }
}
