//! Finds routes whose tasks look healthy, but fail their requests.

use skep_model::{Check, Finding, ProxyStatus, Route, Service, Traffic};
use skep_store::View;

use super::table::backends;

/// Fewer requests a minute are shown with their route, but are no reason to wake anybody.
const REQUESTS_MIN: u64 = 20;

/// The routes that fail most of a meaningful number of requests, each with its service.
pub(super) fn error_problems<'v>(view: &'v View, proxies: &ProxyStatus) -> Vec<(&'v Service, Finding)> {
    let failing =
        proxies.traffic.iter().filter(|it| it.traffic.requests >= REQUESTS_MIN && fails(&it.traffic));
    let failing: std::collections::BTreeMap<_, _> = failing.map(|it| (&it.route, &it.traffic)).collect();
    if failing.is_empty() {
        return Vec::new();
    }
    let found = view.routes().filter_map(|(service, route)| {
        Some((&**service, error_problem(view, service, route, failing.get(&route.name())?)?))
    });
    found.collect()
}

fn fails(traffic: &Traffic) -> bool {
    traffic.errors > traffic.requests / 2
}

/// A route that is paused or has no ready task is left out: that is its state, or its service's problem.
pub fn error_problem(view: &View, service: &Service, route: &Route, traffic: &Traffic) -> Option<Finding> {
    if !fails(traffic) || service.paused_routes.contains(&route.name()) {
        return None;
    }
    let (name, port) = (&service.spec.name, backends(view, service, route).first()?.port);
    let mut fix = format!("read \"skep logs {name}\"");
    if let Some(rollback) = skep_plan::rollback_advice(view, service) {
        fix += &format!("; if it began with a deployment, run \"{rollback}\"");
    }
    let finding = Finding::fault(
        Check::Services,
        format!("most requests to {} failed in the last minute", route.url()),
    )
    .cause(format!("{name} answers with 5xx errors, or does not speak {} on port {port}", route.protocol()))
    .fix(fix);
    Some(finding.at(name).about(format!("errors of {}", route.name())))
}
