//! Validation of routes, canaries and the swarm's settings for them.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use crate::{
    ClusterSpec, ForwardAuth, Invalid, Labels, NetworkMode, RateLimit, RedirectPattern, Route, ServiceSpec,
    UpdateOrder, address_range, is_private_name, limits,
};

const CHECKED_PATH_BYTES_MAX: usize = 1024;

/// Headers that belong to one connection (RFC 9110, 7.6.1), or frame a message.
const CONNECTION_HEADERS: [&str; 8] = [
    "connection",
    "content-length",
    "keep-alive",
    "proxy-connection",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

pub(super) fn validate_routes(spec: &ServiceSpec) -> Result<(), Invalid> {
    let wrong = |reason: String| Invalid::new("routes", reason);
    if spec.routes.len() > limits::ROUTES_MAX {
        return Err(wrong(format!("a service can have at most {} routes", limits::ROUTES_MAX)));
    }
    let mut names = BTreeSet::new();
    for route in &spec.routes {
        check_route(route).map_err(wrong)?;
        if !names.insert((&route.host, &route.path)) {
            return Err(wrong(format!("the route {} is given twice: remove one", route.name())));
        }
    }
    if !spec.routes.is_empty() && spec.mode.is_job() {
        return Err(wrong("a job cannot have routes: give them to a service that keeps running".into()));
    }
    if spec.is_proxied() && spec.task.network_mode != NetworkMode::Swarm {
        return Err(wrong("a service with a network_mode cannot have routes: remove one of the two".into()));
    }
    let Some(canary) = spec.canary else { return Ok(()) };
    let reason = if !spec.is_proxied() {
        "a canary is judged by its requests, so the service needs a route"
    } else if !(1..1_000_000).contains(&canary.share_ppm) {
        "the share must be more than 0% and less than 100%"
    } else if canary.period < Duration::from_secs(1) {
        "a canary must run for at least 1s"
    } else if spec.update.is_none_or(|update| update.order != UpdateOrder::StartFirst) {
        "a canary runs beside the old version: set the update order to start-first"
    } else {
        return Ok(());
    };
    Err(Invalid::new("canary", reason))
}

/// Checks one route on its own.
///
/// # Errors
/// What is wrong, and what to change.
pub fn check_route(route: &Route) -> Result<(), String> {
    check_host_and_path(route)?;
    let host = &route.host;
    let is_public = !route.plain && route.certificate.is_none() && !is_private_name(host);
    if !route.plain && host.parse::<Ipv4Addr>().is_ok() {
        return Err(format!("HTTPS needs a host name: use one, or write http://{host}"));
    } else if is_public && !host.contains('.') {
        return Err(format!(
            "no public authority certifies '{host}': write {host}.internal, {host}.localhost or http://{host}"
        ));
    } else if route.plain && route.certificate.is_some() {
        return Err(format!("{} has no TLS, so it cannot have a certificate: remove http://", route.url()));
    }
    check_ranges(&route.allow)?;
    check_headers(&route.request_headers)?;
    check_headers(&route.response_headers)?;
    if [route.timeout, route.idle_timeout].contains(&Some(Duration::ZERO)) {
        return Err("a timeout must be more than 0".into());
    } else if route.maintenance_page.len() > limits::MAINTENANCE_PAGE_BYTES_MAX {
        return Err(format!(
            "a maintenance page can have at most {} bytes",
            limits::MAINTENANCE_PAGE_BYTES_MAX
        ));
    }
    if let Some(auth) = &route.forward_auth {
        check_forward_auth(route, auth)?;
    }
    if let Some(limit) = route.rate_limit {
        check_rate_limit(limit)?;
    }
    check_patterns(&route.redirect_patterns)?;
    check_checked_path(route)?;
    check_action(route)
}

fn check_checked_path(route: &Route) -> Result<(), String> {
    let path = &route.check;
    let is_path = path.starts_with('/')
        && path.len() <= CHECKED_PATH_BYTES_MAX
        && path.bytes().all(|byte| byte.is_ascii_graphic());
    if path.is_empty() {
        Ok(())
    } else if !is_path {
        Err("check must be a path, like /up".into())
    } else if !route.forwards() || route.protocol() != "http" {
        Err("check needs a route that speaks plain HTTP to its tasks: use a healthcheck instead".into())
    } else {
        Ok(())
    }
}

/// Refuses the keys that would have no effect.
fn check_action(route: &Route) -> Result<(), String> {
    let has_task_settings = route.port != 0
        || route.protocol() != "http"
        || route.sticky
        || route.compress
        || route.buffer
        || route.max_body != 0
        || route.timeout.or(route.idle_timeout).is_some()
        || !route.request_headers.is_empty();
    let redirects = !route.redirect.is_empty();
    let reason = if !route.forwards() && has_task_settings {
        let what = if redirects { "a redirect" } else { "a route with deny" };
        return Err(format!(
            "{what} reaches no task: remove port, protocol, sticky, compress, buffer, max_body, request_headers and the timeouts"
        ));
    } else if route.deny && (redirects || route.asks_for_credentials() || !route.allow.is_empty()) {
        "deny refuses every request: remove it, or remove redirect, allow, basic_auth and forward_auth"
    } else if route.internal && (!route.plain || !route.forwards() || route.asks_for_credentials()) {
        "an internal route only takes the forward_auth of other routes to its tasks: write its url with http://, and remove redirect, deny, basic_auth and forward_auth"
    } else if !redirects && route.redirect_status != 0 {
        "redirect_status needs a redirect"
    } else {
        return if redirects { check_redirect(route) } else { Ok(()) };
    };
    Err(reason.into())
}

fn check_forward_auth(route: &Route, auth: &ForwardAuth) -> Result<(), String> {
    let is_url = |text: &str| {
        text.len() <= limits::ROUTE_PATH_BYTES_MAX
            && text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#')
    };
    let (host, target) = auth.place();
    let path = target.split('?').next().unwrap_or_default().trim_end_matches('/');
    let place = Route { host, path: path.to_owned(), ..Route::default() };
    let has_scheme = Route::at(auth.url.split('?').next().unwrap_or_default()).is_ok();
    if !has_scheme
        || !is_url(&auth.url)
        || place.host.starts_with('*')
        || check_host_and_path(&place).is_err()
    {
        return Err(format!(
            "forward_auth cannot ask '{}': name the URL of a route, without a port, like auth.example.com/api/authz/forward-auth. A service that has none can get one: {{url: http://auth.internal, internal: true}}",
            auth.url
        ));
    } else if (&place.host, &place.path) == (&route.host, &route.path) {
        return Err(format!("the forward_auth of {} leads to that route itself", route.url()));
    } else if !is_url(&auth.sign_in) || !(auth.sign_in.is_empty() || is_location(&auth.sign_in)) {
        return Err(format!(
            "'{}' is no URL for sign_in: write it like /oauth2/start, or begin with https://",
            auth.sign_in
        ));
    }
    check_headers(&auth.headers.iter().map(|name| (name.clone(), String::new())).collect())
}

fn is_location(text: &str) -> bool {
    ["/", "http://", "https://"].iter().any(|start| text.starts_with(start))
}

fn check_rate_limit(limit: RateLimit) -> Result<(), String> {
    let day = Duration::from_secs(24 * 3600);
    if limit.requests == 0 || limit.period < Duration::from_millis(1) || limit.period > day {
        return Err("a rate_limit needs at least 1 request, in a time from 1ms to 24h".into());
    }
    Ok(())
}

fn check_patterns(patterns: &[RedirectPattern]) -> Result<(), String> {
    if patterns.len() > limits::REDIRECT_PATTERNS_MAX {
        return Err(format!("a route can have at most {} redirect patterns", limits::REDIRECT_PATTERNS_MAX));
    }
    for RedirectPattern { from, to, status } in patterns {
        if from.is_empty() || to.is_empty() {
            return Err("a redirect pattern needs the keys 'from' and 'to'".into());
        } else if from.len().max(to.len()) > limits::ROUTE_PATH_BYTES_MAX {
            return Err(format!(
                "'from' and 'to' can have at most {} bytes each",
                limits::ROUTE_PATH_BYTES_MAX
            ));
        } else if !to.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(format!("cannot redirect to '{to}': a URL has no spaces, and only ASCII"));
        }
        RedirectPattern::compile(from)?;
        check_status(*status)?;
    }
    Ok(())
}

fn check_status(status: u16) -> Result<(), String> {
    match status {
        0 | 301..=303 | 307 | 308 => Ok(()),
        _ => Err(format!("{status} is not the status of a redirect: use 301, 302, 303, 307 or 308")),
    }
}

/// Only paths that are in the proxy's normal form are accepted, so that two routes conflict if their names are equal.
pub(super) fn check_host_and_path(route: &Route) -> Result<(), String> {
    let Route { host, path, .. } = route;
    let is_label = |label: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        (1..=63).contains(&label.len())
            && label.bytes().all(is_allowed)
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    if host.contains(':') {
        return Err(format!(
            "'{host}' is not a host name: routes are served on ports 80 and 443, and 'port' names that of the task"
        ));
    } else if host.len() > 253 || !host.strip_prefix("*.").unwrap_or(host).split('.').all(is_label) {
        return Err(format!(
            "'{host}' is not a host name: write it like shop.example.com, and an international name with xn--"
        ));
    }
    let is_segment = |segment: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~!$&'()+,=:@".contains(&byte);
        !matches!(segment, "" | "." | "..") && segment.bytes().all(is_allowed)
    };
    let is_path =
        path.is_empty() || path.strip_prefix('/').is_some_and(|rest| rest.split('/').all(is_segment));
    if is_path && path.len() <= limits::ROUTE_PATH_BYTES_MAX {
        return Ok(());
    }
    Err(format!(
        "'{path}' is not a path prefix: write it like /api/v1, without a query or patterns; it covers all paths below it"
    ))
}

fn check_redirect(route: &Route) -> Result<(), String> {
    let target = Route::at(&route.redirect)?;
    let (host, port) = target.host.split_once(':').unwrap_or((&target.host, "1"));
    check_host_and_path(&Route { host: host.to_owned(), ..target.clone() })?;

    if !route.redirect.contains("://") || port.parse::<u16>().is_err() || host.starts_with('*') {
        Err(format!("cannot redirect to '{}': write it like https://shop.example.com", route.redirect))
    } else if target.url() == route.url() {
        Err(format!("{} redirects to itself", route.url()))
    } else {
        check_status(route.redirect_status)
    }
}

fn check_ranges(ranges: &[String]) -> Result<(), String> {
    match ranges.iter().find(|text| address_range(text).is_none()) {
        Some(text) => Err(format!("'{text}' is not an address or a range like 192.0.2.0/24")),
        None => Ok(()),
    }
}

fn check_headers(headers: &Labels) -> Result<(), String> {
    if headers.len() > limits::ROUTE_HEADERS_MAX {
        return Err(format!("a route can change at most {} headers", limits::ROUTE_HEADERS_MAX));
    }
    for (name, value) in headers {
        if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        {
            return Err(format!("'{name}' is not the name of a header"));
        } else if CONNECTION_HEADERS.iter().any(|header| header.eq_ignore_ascii_case(name)) {
            return Err(format!("the header {name} belongs to one connection, so a route cannot change it"));
        } else if value.trim().contains(char::is_control) {
            return Err(format!("the value of the header {name} has a control character"));
        }
    }
    Ok(())
}

pub(super) fn validate_http_settings(spec: &ClusterSpec) -> Result<(), Invalid> {
    check_ranges(&spec.trusted_proxies).map_err(|reason| Invalid::new("HTTP.TrustedProxies", reason))?;
    check_ranges(&spec.proxy_protocol_from)
        .map_err(|reason| Invalid::new("HTTP.ProxyProtocolFrom", reason))?;
    let server = spec.acme_server();
    let email = &spec.acme_email;
    if server
        .strip_prefix("https://")
        .is_none_or(|rest| rest.is_empty() || rest.contains(char::is_whitespace))
    {
        Err(Invalid::new("HTTP.ACMEDirectory", format!("'{server}' is not a URL that begins with https://")))
    } else if !email.is_empty() && (!email.contains('@') || email.contains([' ', ',', ':'])) {
        Err(Invalid::new("HTTP.ACMEEmail", format!("'{email}' is not an e-mail address")))
    } else if spec.acme_roots.contains("PRIVATE KEY")
        || !(spec.acme_roots.is_empty() || spec.acme_roots.contains("BEGIN CERTIFICATE"))
    {
        Err(Invalid::new("HTTP.ACMERoots", "it must be certificates in PEM form, without a key"))
    } else {
        super::acme::validate_acme(spec)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_normalized_or_refused_with_the_right_form() {
        let checked = |url: &str| Route::at(url).and_then(|route| check_route(&route).map(|()| route.url()));
        assert_eq!(checked("Shop.Example.com./api/").unwrap(), "https://shop.example.com/api");
        for url in
            ["http://192.0.2.1", "https://*.shop.internal", "https://localhost", "http://*.example.com/a/b"]
        {
            assert_eq!(checked(url).unwrap(), url);
        }
        for (url, reason) in [
            ("shop.example.com:8080", "ports 80 and 443"),
            ("tcp://a.example.com", "not an HTTP address"),
            ("shop", "shop.internal"),
            ("192.0.2.1", "http://192.0.2.1"),
            ("a..example.com", "not a host name"),
            ("a.example.com/api/*", "path prefix"),
            ("a.example.com/a/../b", "path prefix"),
            ("", "not a host name"),
        ] {
            assert!(checked(url).unwrap_err().contains(reason), "{url}");
        }
    }

    #[test]
    fn keys_that_would_do_nothing_or_harm_are_refused() {
        let base = Route::at("a.example.com").unwrap();
        let auth = |url: &str| Route {
            forward_auth: Some(ForwardAuth { url: url.into(), ..ForwardAuth::default() }),
            ..base.clone()
        };
        let pattern = |from: &str, status| Route {
            redirect_patterns: vec![RedirectPattern { from: from.into(), to: "/$1".into(), status }],
            ..base.clone()
        };
        for route in [
            auth("a.example.com/oauth2/auth?rd=https://a"),
            auth("http://sso.internal"),
            pattern(r"^https://[^/]+/(\d+)$", 302),
        ] {
            assert_eq!(check_route(&route), Ok(()));
        }
        for (route, reason) in [
            (auth("http://authelia:9091/api/verify"), "without a port"),
            (auth("sso.example.com/a/../b"), "URL of a route"),
            (auth("https://a.example.com/"), "that route itself"),
            (pattern("(", 0), "regular expression"),
            (pattern("(a{100}){100}", 0), "regular expression"),
            (pattern("a", 200), "not the status of a redirect"),
            (Route { redirect_status: 302, ..base.clone() }, "needs a redirect"),
            (Route { deny: true, compress: true, ..base.clone() }, "reaches no task"),
            (Route { internal: true, ..base.clone() }, "http://"),
            (Route { rate_limit: Some(RateLimit::default()), ..base.clone() }, "at least 1 request"),
        ] {
            assert!(check_route(&route).unwrap_err().contains(reason), "{reason}");
        }
    }
}
