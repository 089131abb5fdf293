//! The state of routes, with the traffic that the proxies have counted.

use std::collections::BTreeMap;

use skep_manager::routes::{RouteState, forward_auth_problem, request_problems, route_state};
use skep_model::{Finding, ProxyStatus, Route, Service, ServiceId, Severity, Timestamp, Traffic};
use skep_rest::{RouteStatus, rfc3339};
use skep_store::View;

use crate::context::api::Api;
use crate::host::swarm::SwarmHost;

/// The services whose requests fail although they may have ready tasks, each with that finding.
pub type FailingRequests = BTreeMap<ServiceId, Finding>;

/// What a view says in place of "ok" when it cannot know.
pub const REQUESTS_UNKNOWN: &str = "no leader says whether its requests succeed";

/// None if no leader answers.
pub async fn failing_requests(swarm: &dyn SwarmHost, view: &View, now: Timestamp) -> Option<FailingRequests> {
    if !view.has_routes() {
        return Some(FailingRequests::new());
    }
    let problems = request_problems(view, &swarm.proxy_status().await?, now);
    Some(problems.into_iter().map(|(service, finding)| (service.id, finding)).collect())
}

/// None if no leader answers.
pub async fn proxy_status(api: &Api) -> Option<ProxyStatus> {
    if api.has_no_quorum() {
        return None;
    }
    api.swarm.proxy_status().await
}

/// Without a leader, there are no figures.
pub async fn all(api: &Api, view: &View) -> Vec<RouteStatus> {
    if !view.has_routes() {
        return Vec::new();
    }
    let proxies = proxy_status(api).await;
    let traffic: BTreeMap<&String, &Traffic> =
        proxies.iter().flat_map(|it| &it.traffic).map(|it| (&it.route, &it.traffic)).collect();
    let each = view.routes().map(|(service, route)| {
        let traffic = traffic.get(&route.name()).copied();
        let state = state(api, view, (service, route), proxies.as_ref());
        shown(service, route, &state, traffic, proxies.as_ref())
    });
    each.collect()
}

pub fn state(
    api: &Api,
    view: &View,
    (service, route): (&Service, &Route),
    proxies: Option<&ProxyStatus>,
) -> RouteState {
    let mut state = route_state(view, service, route, proxies, api.env.now());
    // The route that it asks may be of a stack that the caller does not see.
    let whole = api.confined().and_then(|_| api.managing().ok()).map(|it| it.control.view());
    state.findings.extend(forward_auth_problem(whole.as_ref().unwrap_or(view), route));
    state
}

pub fn shown(
    service: &Service,
    route: &Route,
    state: &RouteState,
    traffic: Option<&Traffic>,
    proxies: Option<&ProxyStatus>,
) -> RouteStatus {
    let traffic = traffic.cloned().unwrap_or_default();
    let Traffic { requests, errors, .. } = traffic;
    let (word, reason) = match verdict(service, route, state) {
        ("ok", _) if proxies.is_none() => ("unknown", REQUESTS_UNKNOWN.into()),
        verdict => verdict,
    };
    RouteStatus {
        url: route.url(),
        service: service.spec.name.clone(),
        service_id: service.id.to_string(),
        redirect: route.redirect.clone(),
        state: word.into(),
        reason,
        tasks: state.ports.len() as u64,
        issuer: state.issuer.clone(),
        expires_at: if state.expires_at == Timestamp::NEVER {
            String::new()
        } else {
            rfc3339(state.expires_at)
        },
        addresses: state.addresses.clone(),
        requests_per_second: requests as f64 / proxies.map_or(1.0, |it| it.period.as_secs_f64().max(1.0)),
        error_percent: traffic.percent(errors),
        client_error_percent: traffic.percent(traffic.client_errors),
        abandoned_percent: traffic.percent(traffic.abandoned),
        latency_p95: traffic.percentile(95).map(|time| time.as_micros() as f64 / 1_000.0),
    }
}

fn verdict(service: &Service, route: &Route, state: &RouteState) -> (&'static str, String) {
    let worst = state.findings.iter().min_by_key(|finding| finding.severity);
    let said = worst.map(|finding| format!("{}: {}", finding.failed, finding.cause)).unwrap_or_default();
    match worst {
        _ if !service.served_routes().iter().any(|served| served.has_same_name(route)) => {
            ("waiting", format!("it is served when the new release of {} is proven", service.spec.name))
        }
        Some(finding) if finding.severity == Severity::Fault => ("failing", said),
        _ if service.paused_routes.contains(&route.name()) => {
            ("paused", "it serves its maintenance page".into())
        }
        _ if route.forwards() && state.ports.is_empty() => {
            ("failing", format!("no task of {} is ready", service.spec.name))
        }
        _ if !route.plain && state.issuer.is_empty() => {
            ("waiting", "its certificate is being ordered".into())
        }
        Some(_) => ("impaired", said),
        None if route.deny => ("ok", "it denies every request".into()),
        None if route.internal => ("ok", "only forward_auth reaches it".into()),
        None => ("ok", said),
    }
}
