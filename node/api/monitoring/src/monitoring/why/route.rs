//! Explains what becomes of a request for a URL.

use std::collections::BTreeSet;

use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::routes::{REQUESTS_UNKNOWN, proxy_status, shown, state};
use skep_manager::routes::{request_problems, route_for};
use skep_model::units::compact_duration;
use skep_model::{RateLimit, Route};
use skep_rest::{Why, WhyLink, rfc3339};
use skep_store::View;

use super::service;

/// None if the reference is no URL, nor a host that has a route.
pub async fn explain_url(api: &Api, view: &View, reference: &str) -> Option<Result<Why, Refusal>> {
    let asked = Route::at(reference.split(['?', '#']).next()?).ok()?;
    let host = asked.host.split(':').next()?;
    let Some((service, route)) = route_for(view, host, &asked.path) else {
        let paths: Vec<String> = view.routes_of(host).iter().map(|(_, route)| route.url()).collect();
        let others = if paths.is_empty() {
            "see skep route ls".to_owned()
        } else {
            format!("this host has only {}", paths.join(", "))
        };
        let is_url = reference.contains("://") || !paths.is_empty();
        return is_url.then(|| Err(Refusal::not_found(format!("no route matches {reference}: {others}"))));
    };
    if route.plain && !asked.plain && reference.contains("://") {
        let url = route.url();
        return Some(Err(Refusal::not_found(format!(
            "no route matches {reference}: that path belongs to {url}, which has no TLS"
        ))));
    }
    let (proxies, now) = (proxy_status(api).await, api.env.now());
    let traffic =
        proxies.iter().flat_map(|it| &it.traffic).find(|it| it.route == route.name()).map(|it| &it.traffic);
    let state = state(api, view, (service, route), proxies.as_ref());
    let status = shown(service, route, &state, traffic, proxies.as_ref());
    let ports: Vec<String> = BTreeSet::from_iter(&state.ports).iter().map(ToString::to_string).collect();
    let target = match route.forwards() {
        true => format!(
            "requests go to {} of the tasks of {}, on port {}",
            status.tasks,
            status.service,
            ports.join(" or ")
        ),

        false => format!("it redirects to {}", route.redirect),
    };
    let facts = [
        ("dns", !status.addresses.is_empty(), format!("{host} resolves to {}", status.addresses.join(", "))),
        (
            "certificate",
            !status.issuer.is_empty(),
            format!("from {}, valid until {}", status.issuer, status.expires_at.get(..10).unwrap_or("?")),
        ),
    ];
    let facts = facts.into_iter().filter(|fact| fact.1).map(|(by, _, what)| (by, what));
    let of_proxy = settings(route).chain([format!("in the last minute: {}", status.traffic())]);
    let facts = facts.chain(of_proxy.map(|what| ("proxy", what)));
    let problems =
        state.findings.iter().map(|finding| ("doctor", format!("{}: {}", finding.failed, finding.cause)));
    let chain = facts.chain(problems).map(|(by, what)| WhyLink { at: rfc3339(now), by: by.into(), what });
    let next = match status.state.as_str() {
        "paused" => format!("to serve it again, run: skep route resume {}", route.name()),
        _ => state
            .findings
            .iter()
            .min_by_key(|finding| finding.severity)
            .map(|finding| finding.fix.clone())
            .unwrap_or_default(),
    };
    let parts =
        route.forwards().then(|| service::explain(view, service, now)).filter(|why| why.state != "ok");
    Some(Ok(Why {
        kind: "route".into(),
        name: status.url.clone(),
        state: status.state.clone(),
        reason: if status.reason.is_empty() { target } else { status.reason.clone() },
        chain: chain.collect(),
        next,
        parts: parts.into_iter().collect(),
        ..Why::default()
    }))
}

/// Corrects the explanation of a service or stack whose tasks run, but fail their requests.
pub async fn add_failing_routes(api: &Api, view: &View, why: &mut Why) {
    if !view.has_routes() || !["service", "stack"].contains(&why.kind.as_str()) {
        return;
    }
    let Some(proxies) = proxy_status(api).await else { return doubt_routed_services(view, why) };
    for (service, problem) in request_problems(view, &proxies, api.env.now()) {
        let correct = |why: &mut Why| {
            let is_wrong = why.kind == "service" && why.name == service.spec.name && why.state == "ok";
            if is_wrong {
                why.reason = format!("{}: {}; {}", problem.failed, problem.cause, why.reason);
                (why.state, why.next) = ("failing".into(), problem.fix.clone());
            }
            is_wrong
        };
        if !correct(why) && why.parts.iter_mut().any(correct) && why.state == "ok" {
            (why.state, why.reason) = ("not ok".into(), problem.failed);
        }
    }
}

/// Takes "ok" away from a service with routes, and from its stack.
fn doubt_routed_services(view: &View, why: &mut Why) {
    why.parts.iter_mut().for_each(|part| doubt_routed_services(view, part));
    let is_routed = why.kind == "service" && view.service_named(&why.name).is_some_and(|it| it.has_routes());
    if why.state == "ok" && (is_routed || why.parts.iter().any(|part| part.state == "unknown")) {
        (why.state, why.reason) = ("unknown".into(), format!("{REQUESTS_UNKNOWN}; {}", why.reason));
    }
}

/// What the route does to a request, in that order.
fn settings(route: &Route) -> impl Iterator<Item = String> {
    let rate = |limit: RateLimit| {
        format!(
            "a client may send {} requests in {}; more get 429",
            limit.requests,
            compact_duration(limit.period)
        )
    };
    let first = [
        route.plain.then(|| "it is served on port 80 only, without TLS".to_owned()),
        route
            .internal
            .then(|| "only the forward_auth of other routes reaches it; clients get 404".to_owned()),
        (!route.allow.is_empty())
            .then(|| format!("only {} may use it; others get 403", route.allow.join(", "))),
        route.rate_limit.map(rate),
        route.basic_auth.as_ref().map(|_| "it asks for a password".to_owned()),
        route.forward_auth.as_ref().map(|auth| format!("{} decides about each request", auth.url)),
    ];
    let patterns = route
        .redirect_patterns
        .iter()
        .map(|it| format!("a URL that matches {} is redirected to {}", it.from, it.to));
    first
        .into_iter()
        .flatten()
        .chain(patterns)
        .chain(route.strip.then(|| format!("{} is removed from the path", route.path)))
}
