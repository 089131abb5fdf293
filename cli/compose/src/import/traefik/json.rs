//! Writes a route as Skep's API shows it, which is what stack files are made from.

use serde_json::{Value, json};
use skep_model::Route;

pub(super) fn route_json(route: &Route) -> Value {
    let patterns =
        route.redirect_patterns.iter().map(|it| json!({ "From": it.from, "To": it.to, "Status": it.status }));
    let auth = route.forward_auth.as_ref();
    let nanos = |period: std::time::Duration| u64::try_from(period.as_nanos()).unwrap_or(u64::MAX);
    json!({
        "URL": route.url(),
        "Port": route.port,
        "Protocol": Some(route.protocol()).filter(|word| *word != "http"),
        "Strip": route.strip,
        "Deny": route.deny,
        "Internal": route.internal,
        "Redirect": route.redirect,
        "RedirectStatus": route.redirect_status,
        "RedirectPatterns": Vec::from_iter(patterns),
        "Allow": route.allow,
        "BasicAuth": route.basic_auth.as_ref().map(|secret| json!({ "SecretName": secret.name })),
        "ForwardAuth": auth.map(|it| json!({ "URL": it.url, "Headers": it.headers, "SignIn": it.sign_in })),
        "RateLimit": route.rate_limit.map(|it| json!({ "Requests": it.requests, "Period": nanos(it.period), "Burst": it.burst })),
        "RequestHeaders": route.request_headers,
        "ResponseHeaders": route.response_headers,
        "MaxBody": route.max_body,
        "Sticky": route.sticky,
        "Compress": route.compress,
        "Buffer": route.buffer,
    })
}
