//! Conversions of routes, their certificates, and the messages of proxies.

use super::{defaulted_words, message};

message!(Route {
    host,
    path,
    plain,
    port,
    strip,
    redirect,
    h2c,
    allow,
    basic_auth,
    certificate,
    request_headers,
    response_headers,
    max_body,
    timeout,
    idle_timeout,
    check,
    sticky,
    access_log,
    maintenance_page,
    tls_to_tasks,
    deny,
    internal,
    forward_auth,
    rate_limit,
    compress,
    buffer,
    redirect_status,
    redirect_patterns,
});
message!(ForwardAuth { url, headers, sign_in });
message!(RateLimit { requests, burst } nested { period });
message!(RedirectPattern { from, to, status });
message!(Canary { share_ppm } nested { period });
defaulted_words!(CanaryState { None, Trying, TooFewRequests, Promoted, Failed });

message!(Certificate { id, name, bundle, issuer, expires_at, renew_at, looked_up, addresses, records } nested { meta, request });
message!(CertificateRequest { server, order, failures, error, retry_at, is_limited, outages, settings });
message!(ChallengeRecord { name, value });
message!(AcmeOrder { url, key, token, answer });
message!(HttpKeys { root, account, account_of, earlier_accounts });
message!(EarlierAccount { account, account_of });
message!(DnsProvider { kind, domains, server, key, algorithm, secret, resolver, wait });
defaulted_words!(DnsProviderKind { Rfc2136, Cloudflare, Hook });
message!(ExternalAccount { key_id, secret });

message!(ProxyUpdate {
    version,
    routes,
    routes_gone,
    newer_routes,
    certificates,
    certificates_gone,
    trusted_proxies,
    proxy_protocol_from,
    draining,
    leaving
});
message!(ServedRoute { service, paused, users, certificate, backends, awaits_task, canary, canary_share_ppm } nested { route });
message!(RouteBackend { address, port, version });
message!(ServedCertificate { name, bundle, token, answer });
message!(LeavingTask { task, address });
message!(ProxyReport { applied, drained, problems, traffic });
message!(RouteProblem { route, reason });
message!(RouteTraffic { route, version } nested { traffic });
message!(Traffic { requests, errors, client_errors, abandoned, latency, latency_sum_micros });
message!(ProxyStatus { traffic, judged, problems } nested { period });
message!(NodeProblem { node } nested { problem });
