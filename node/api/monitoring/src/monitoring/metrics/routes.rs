//! The metrics of routes: the requests that this node has served, and on managers the state of certificates.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_manager::routes::{RouteState, route_state};
use skep_model::{Timestamp, Traffic};
use skep_store::View;

use super::sheet::{Sheet, Values, labels};

pub(super) fn requests(sheet: &mut Sheet, counted: &BTreeMap<String, Traffic>) {
    let each = || counted.iter().map(|(route, traffic)| (labels([("route", route)]), traffic));
    let counters = |read: fn(&Traffic) -> u64| {
        Values::Counters(each().map(|(labels, traffic)| (labels, read(traffic) as f64)).collect())
    };
    sheet.add(
        "skep_route_requests",
        "Requests that this node has served.",
        counters(|traffic| traffic.requests),
    );
    sheet.add(
        "skep_route_errors",
        "Responses with 5xx, and requests that a task did not take or broke off.",
        counters(|it| it.errors),
    );
    let histograms = each().map(|(labels, traffic)| {
        let bounds = Traffic::BOUNDS_MICROS.map(|micros| micros as f64 / 1e6).into_iter().chain([f64::MAX]);
        let counts = traffic.latency.iter().copied().chain(std::iter::repeat(0));
        (labels, traffic.latency_sum_micros as f64 / 1e6, bounds.zip(counts).collect())
    });
    sheet.add(
        "skep_route_latency_seconds",
        "Time until a response began.",
        Values::Histograms(histograms.collect()),
    );
}

pub(super) fn states(sheet: &mut Sheet, view: &View, now: Timestamp) {
    let all: Vec<_> = view
        .routes()
        .map(|(service, route)| (service, route, route_state(view, service, route, None, now)))
        .collect();
    let mut add = |name: &str, help, read: fn(&RouteState) -> Option<u64>| {
        let values = all.iter().filter_map(|(service, route, state)| {
            Some((labels([("route", &route.name()), ("service", &service.spec.name)]), read(state)?))
        });
        sheet.gauges(name, help, values);
    };
    add("skep_route_tasks", "Tasks that take the requests of a route.", |state| {
        Some(state.ports.len() as u64)
    });
    add("skep_route_dns_wrong", "1 if its name does not resolve to the swarm.", |state| {
        Some(state.is_dns_wrong.into())
    });
    add("skep_route_certificate_failures", "Failures in a row to get its next certificate.", |state| {
        Some(state.failures.into())
    });
    add("skep_route_certificate_expiry_timestamp_seconds", "When its certificate expires.", |state| {
        Some(Duration::from_nanos(state.expires_at.as_nanos()).as_secs()).filter(|at| *at != 0)
    });
}
