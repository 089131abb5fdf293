//! Remembers on which ports tasks listen, and derives from that where a new task has to listen.
//!
//! A route is a promise that a server listens. A published port is not: many are never used. It is required only if
//! clients would lose it otherwise.

use std::collections::BTreeSet;

use skep_model::{ExpectedPorts, Protocol, ReleaseCause, ServiceSpec, Task, TaskState, TaskStatus};
use skep_store::View;

/// How many tasks of the slot, and of the service, are looked at. So a large service costs no more than a small one.
const SAMPLE: usize = 32;

pub(super) fn expected(view: &View, task: &Task) -> ExpectedPorts {
    let has_clients = |spec: &ServiceSpec| spec.uses_ingress() || spec.hands_over_unnamed_ports();
    let Some(spec) = view.task_spec(task).filter(|spec| has_clients(spec) && !spec.mode.is_job()) else {
        return ExpectedPorts::default();
    };
    // Nothing says that a task without named ports listens, so it waits for that only while another one serves.
    let counts = |other: &&Task| if spec.uses_ingress() { has_run(other) } else { serves(other) };
    let others: Vec<&Task> = siblings(view, task).filter(counts).collect();
    let is_same_program =
        |other: &Task| view.task_spec(other).is_some_and(|own| own.task.container == spec.task.container);
    let predecessor = others
        .iter()
        .copied()
        .max_by_key(|other| (is_same_program(other), serves(other), other.meta.created_at));
    let previous = predecessor.map_or(&[][..], open_ports);
    // A service that has been running with a dead route must be able to restart.
    let routed_before =
        predecessor.and_then(|other| view.task_spec(other)).into_iter().flat_map(|own| own.routed_ports());
    let dead: BTreeSet<u16> = routed_before.filter(|port| !previous.contains(port)).collect();
    let mut required = served_meanwhile(task, spec, &others);
    required.extend(spec.routed_ports().filter(|port| !dead.contains(port)));
    let replaces_server = !previous.is_empty() && !predecessor.is_some_and(is_same_program);
    // The server may be in a task that shares this one's network, and waits until this one runs.
    let is_shared = view.network_sharers(&spec.name).next().is_some();
    let is_compared = spec.is_proxied() && is_compared(view, task);
    let old =
        others.iter().find(|other| is_compared && serves(other) && !skep_plan::replaces_proven(view, other));
    ExpectedPorts {
        must_listen: !is_shared && (spec.is_proxied() || replaces_server || !required.is_empty()),
        required: required.into_iter().collect(),
        previous: previous.to_vec(),
        previous_http: match predecessor {
            _ if !spec.needs_http_port() => 0,
            Some(other) => http_port(&other.status),
            None => recorded_http_port(view, task),
        },
        old_version_at: old.and_then(|old| old.address_on(view.ingress()?.id)),
        is_another_attempt: is_compared
            && siblings(view, task)
                .any(|other| other.slot == task.slot && !has_run(other) && is_same_program(other)),
    }
}

/// A rollback is not compared with the version that it leaves.
fn is_compared(view: &View, task: &Task) -> bool {
    view.service(task.service).is_some_and(|service| service.releases.wanted.cause != ReleaseCause::Rollback)
        && skep_plan::replaces_proven(view, task)
}

/// Adds the known ports to a reported status. An agent forgets them when it restarts.
pub(super) fn merge(known: &TaskStatus, reported: &mut TaskStatus) {
    let Some(new) = &mut reported.container else { return };
    if let Some(old) = &known.container {
        if old.http_port != 0 {
            new.http_port = old.http_port;
        }
        new.open_ports.extend(&old.open_ports);
        new.open_ports.sort_unstable();
        new.open_ports.dedup();
    }
}

/// A task whose release has no route without a port does not look for one. While such a route from before is kept, that leads to
/// the port of the task's predecessors.
pub(super) fn inherit_http_port(view: &View, task: &Task, reported: &mut TaskStatus) {
    let Some(container) = reported.container.as_mut().filter(|container| container.http_port == 0) else {
        return;
    };
    let before = view.service(task.service).and_then(|service| service.spec_before());
    if before.is_some_and(|before| before.needs_http_port())
        && view.task_spec(task).is_some_and(|spec| !spec.needs_http_port())
    {
        let latest = siblings(view, task)
            .filter(|other| http_port(&other.status) != 0)
            .max_by_key(|other| other.meta.created_at);
        container.http_port =
            latest.map_or_else(|| recorded_http_port(view, task), |other| http_port(&other.status));
    }
}

/// Some other tasks of its slot, and of its service.
fn siblings<'v>(view: &'v View, task: &Task) -> impl Iterator<Item = &'v Task> {
    let in_slot = view.slot_tasks(task.service, task.slot).take(SAMPLE);
    in_slot
        .chain(view.wanted_tasks(task.service).take(SAMPLE))
        .map(|other| &**other)
        .filter(|other| other.id != task.id)
}

/// The published ports that all other tasks serve while this one starts. Waiting for them keeps no client waiting.
fn served_meanwhile(task: &Task, spec: &ServiceSpec, others: &[&Task]) -> BTreeSet<u16> {
    let stops_first = |other: &Task| {
        task.desired == TaskState::Ready
            && other.slot == task.slot
            && (task.slot != 0 || other.node == task.node)
    };
    let serving: Vec<_> = others.iter().filter(|other| serves(other) && !stops_first(other)).collect();
    let is_served =
        |port: &u16| !serving.is_empty() && serving.iter().all(|other| open_ports(other).contains(port));
    spec.target_ports(Protocol::Tcp).filter(is_served).collect()
}

/// For a service that was stopped, and so has no tasks left.
fn recorded_http_port(view: &View, task: &Task) -> u16 {
    let records =
        view.task_records().filter(|record| record.service == task.service && http_port(&record.status) != 0);
    records.max_by_key(|record| record.made_at).map_or(0, |record| http_port(&record.status))
}

fn has_run(task: &Task) -> bool {
    task.status.state == TaskState::Running
        || task.timeline.iter().any(|(state, _)| *state == TaskState::Running)
}

fn serves(task: &Task) -> bool {
    task.is_wanted() && task.status.state == TaskState::Running
}

fn open_ports(task: &Task) -> &[u16] {
    task.status.container.as_ref().map_or(&[], |container| &container.open_ports)
}

fn http_port(status: &TaskStatus) -> u16 {
    status.container.as_ref().map_or(0, |container| container.http_port)
}

#[cfg(test)]
mod tests {
    use skep_model::{
        Change, ContainerStatus, PortConfig, Route, Service, ServiceId, ServiceRelease, Timestamp,
    };
    use skep_store::Store;

    use super::*;
    use crate::objects_test::{service, task, write};

    fn listening(open: &[u16]) -> TaskStatus {
        let container = ContainerStatus {
            open_ports: open.to_vec(),
            http_port: open.first().copied().unwrap_or(0),
            ..ContainerStatus::default()
        };
        TaskStatus { state: TaskState::Running, container: Some(container.into()), ..TaskStatus::default() }
    }

    fn spec(image: &str, routed: &[u16]) -> ServiceSpec {
        let mut spec = ServiceSpec::default();
        let published = service(1, &[], 8080).endpoint.ports[0];
        spec.endpoint.ports = vec![published, PortConfig { target: 443, ..published }];
        spec.routes =
            routed.iter().map(|&port| Route { port, host: format!("h{port}"), ..Route::default() }).collect();
        spec.task.container.image = image.into();
        spec
    }

    /// What is expected of the successor of a task that has opened these ports.
    fn after(old: ServiceSpec, open: &[u16], new: ServiceSpec, desired: TaskState) -> ExpectedPorts {
        let store = Store::default();
        let (service, first) = Service::new(ServiceId::new(1), old.into(), Timestamp::from_nanos(1));
        let second = ServiceRelease { spec_version: 2, spec: new.into(), ..first.clone() };
        let running = Task { status: listening(open), ..task(1, 1, 1, &[]) };
        write(
            &store,
            [service.into(), first.into(), second.into(), running.into()].map(Change::Create).into(),
        );
        expected(&store.view(), &Task { spec_version: 2, desired, ..task(2, 1, 1, &[]) })
    }

    #[test]
    fn a_published_port_is_required_only_if_clients_would_lose_it() {
        let needs = |open, image, desired| {
            let expected = after(spec("old", &[]), open, spec(image, &[]), desired);
            (expected.must_listen, expected.required)
        };
        assert_eq!(needs(&[80], "new", TaskState::Running), (true, vec![80]));
        assert_eq!(needs(&[80, 443], "new", TaskState::Ready), (true, vec![]), "nobody serves meanwhile");
        assert_eq!(needs(&[], "new", TaskState::Running), (false, vec![]), "it has never listened");
        assert_eq!(needs(&[80], "old", TaskState::Ready), (false, vec![]), "a restart must not get stuck");
    }

    #[test]
    fn routed_ports_are_required_unless_they_were_dead_before() {
        let expected =
            after(spec("old", &[0, 81, 82]), &[81], spec("new", &[0, 81, 82, 83]), TaskState::Ready);
        assert_eq!(
            (expected.must_listen, expected.required, expected.previous_http),
            (true, vec![81, 83], 81)
        );
    }

    #[test]
    fn ports_are_kept() {
        let mut reported = listening(&[443]);
        merge(&listening(&[80]), &mut reported);
        assert_eq!((http_port(&reported), reported.container.unwrap().open_ports), (80, vec![80, 443]));
    }

    #[test]
    fn a_kept_route_leads_to_the_port_that_the_release_before_has_found() {
        let store = Store::default();
        let (mut service, release) =
            Service::new(ServiceId::new(1), spec("new", &[]).into(), Timestamp::from_nanos(1));
        let deferred = service.releases.deferred.get_or_insert_default();
        deferred.before = Some(spec("old", &[0]).into());
        let old = Task { status: listening(&[3000]), ..task(1, 1, 1, &[]) };
        write(&store, [service.into(), release.into(), old.into()].map(Change::Create).into());
        let mut reported = listening(&[]);
        inherit_http_port(&store.view(), &task(2, 1, 1, &[]), &mut reported);
        assert_eq!(http_port(&reported), 3000);
    }
}
