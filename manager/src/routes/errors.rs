//! Judges a route by its requests. Its tasks may look healthy, and still fail them.

use skep_model::{Check, Finding, Route, Service, Traffic};
use skep_store::View;

use super::table::backends;

/// Fewer failures are no reason to wake anybody.
const FAILURES_MIN: u64 = 5;
/// It is high, because clients of a sound site give up too, and it answers 404.
const NEARLY_ALL_PERCENT: f64 = 90.0;
/// This many fail if one of a few replicas hangs.
const MANY_PERCENT: f64 = 25.0;
/// The number of requests from which their 4xx responses are worth a word.
const REFUSALS_MIN: u64 = 20;

/// A route that is paused or has no ready task is left out: that is its state, or its service's problem.
pub(super) fn request_problem(
    view: &View,
    service: &Service,
    route: &Route,
    traffic: &Traffic,
) -> Option<Finding> {
    let unanswered = traffic.errors.saturating_add(traffic.abandoned);
    let fails = traffic.errors >= FAILURES_MIN && traffic.errors > traffic.requests / 2;
    let hangs = unanswered >= FAILURES_MIN && traffic.percent(unanswered) >= NEARLY_ALL_PERCENT;
    // Refusing is the job of an internal route.
    let refuses = traffic.requests >= REFUSALS_MIN
        && !route.internal
        && traffic.percent(traffic.unsuccessful()) >= NEARLY_ALL_PERCENT;
    let is_impaired = unanswered >= FAILURES_MIN && traffic.percent(unanswered) >= MANY_PERCENT;
    if !(fails || is_impaired || refuses) || service.paused_routes.contains(&route.name()) {
        return None;
    }
    let (name, url, port) = (&service.spec.name, route.url(), backends(view, service, route).first()?.port);
    let mut fix = format!("read \"skep logs {name}\"");
    let finding = if fails {
        Finding::fault(Check::Services, format!("most requests to {url} fail")).cause(format!(
            "{name} answers with 5xx errors, refuses connections, or does not speak {} on port {port}",
            route.protocol()
        ))
    } else if hangs {
        fix += &format!(", and run \"skep restart {name}\"; a healthcheck would do that for you");
        Finding::fault(Check::Services, format!("visitors of {url} give up waiting"))
            .cause(format!("{name} takes their connections, but does not answer"))
    } else {
        // One scanner is enough for this at night.
        let share = if refuses { "nearly all" } else { "many" };
        Finding::warning(Check::Services, format!("{share} requests to {url} do not succeed"))
            .cause(traffic.to_string())
            .advice()
    };
    if let Some(rollback) = skep_plan::rollback_advice(view, service) {
        fix += &format!("; if it began with a deployment, run \"{rollback}\"");
    }
    Some(finding.fix(fix).at(name).about(format!("errors of {}", route.name())))
}
