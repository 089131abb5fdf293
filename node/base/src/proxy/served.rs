//! Turns the leader's updates into the proxy's table.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use ipnet::IpNet;
use skep_model::{Content, Labels, LeavingTask, ProxyUpdate, ServedCertificate, ServedRoute, address_range};
use skep_proxy::{
    Action, Backend, Canary, Certificate, Forward, ForwardAuth, HeaderRules, Pool, RateLimit,
    RedirectPattern, Route, Secret, Table,
};

/// The sum of the updates of one stream.
#[derive(Debug, Default)]
pub(super) struct RouteTable {
    pub(super) version: u64,
    pub(super) leaving: Vec<LeavingTask>,
    routes: BTreeMap<String, Arc<ServedRoute>>,
    certificates: BTreeMap<String, Arc<ServedCertificate>>,
    trusted_proxies: Vec<String>,
    proxy_protocol_from: Vec<String>,
    draining: bool,
}

impl RouteTable {
    pub(super) fn merge(&mut self, update: ProxyUpdate) {
        let ProxyUpdate {
            version,
            routes,
            newer_routes,
            routes_gone,
            certificates,
            certificates_gone,
            trusted_proxies,
            proxy_protocol_from,
            draining,
            leaving,
        } = update;
        (self.version, self.leaving, self.trusted_proxies) = (version, leaving, trusted_proxies);
        (self.proxy_protocol_from, self.draining) = (proxy_protocol_from, draining);
        routes_gone.iter().for_each(|name| drop(self.routes.remove(name)));
        certificates_gone.iter().for_each(|name| drop(self.certificates.remove(name)));
        self.routes
            .extend(routes.into_iter().chain(newer_routes).map(|served| (served.route.name(), served)));
        self.certificates.extend(certificates.into_iter().map(|served| (served.name.clone(), served)));
    }

    pub(super) fn table(&self) -> Table {
        let own = self.routes.values().map(|served| (&served.route.host, &served.certificate));
        let bundles = own.chain(self.certificates.iter().map(|(name, served)| (name, &served.bundle)));
        let certificates = bundles.filter(|(_, bundle)| !bundle.0.is_empty()).map(|(name, bundle)| {
            let Secret(key) = text(bundle);
            let chain = key
                .split_inclusive("-----END CERTIFICATE-----")
                .filter_map(|part| Some(&part[part.find("-----BEGIN CERTIFICATE")?..]));
            Certificate {
                names: vec![name.clone()],
                chain: chain.collect::<Vec<_>>().join("\n"),
                key: Secret(key),
            }
        });
        let challenges = self.certificates.values().filter(|served| !served.token.is_empty());
        let pools: BTreeMap<String, Pool> =
            self.routes.values().map(|served| (pool_name(served), pool(served))).collect();
        Table {
            routes: self.routes.values().map(|served| route(served)).collect(),
            pools: pools.into_values().collect(),
            certificates: certificates.collect(),
            challenges: challenges.map(|served| (served.token.clone(), served.answer.clone())).collect(),
            trusted_proxies: ranges(&self.trusted_proxies),
            proxy_protocol_from: ranges(&self.proxy_protocol_from),
            unhealthy: self.draining.then(|| "this node is being drained".into()),
            ..Table::default()
        }
    }
}

/// The routes of a service to one port share a pool, and so their cookies.
fn pool_name(served: &ServedRoute) -> String {
    format!("{} {} {}", served.service, served.route.port, served.route.forwards())
}

fn pool(served: &ServedRoute) -> Pool {
    let backends = served.backends.iter().map(|it| Backend {
        address: it.address.into(),
        port: it.port,
        version: it.version,
    });
    let canary =
        (served.canary != 0).then_some(Canary { version: served.canary, share: served.canary_share_ppm });
    Pool { name: pool_name(served), backends: backends.collect(), canary, awaits_task: served.awaits_task }
}

fn route(served: &ServedRoute) -> Route {
    let route = &served.route;
    let action = match route.forwards() {
        _ if route.deny => Action::Deny,
        _ if served.paused => {
            Action::Maintenance { html: Some(route.maintenance_page.clone()).filter(|page| !page.is_empty()) }
        }
        false => Action::Redirect {
            url: route.redirect.clone(),
            strip_prefix: route.strip,
            status: status(route.redirect_status),
        },
        true => Action::Forward(Forward {
            pool: pool_name(served),
            port: 0,
            strip_prefix: route.strip,
            h2c: route.h2c,
            max_body: Some(route.max_body).filter(|bytes| *bytes != 0),
            response_timeout: route.timeout,
            idle_timeout: route.idle_timeout,
            sticky: route.sticky,
            tls: route.tls_to_tasks,
            buffer: route.buffer,
            compress: route.compress,
        }),
    };
    let patterns = route.redirect_patterns.iter().cloned();
    Route {
        id: route.name(),
        host: route.host.clone(),
        path: route.path.clone(),
        tls: !route.plain,
        action,
        allow: ranges(&route.allow),
        // Without the secret's content there are no users, and the proxy refuses the route.
        basic_auth: route.basic_auth.as_ref().map(|_| text(&served.users)),
        request_headers: rules(&route.request_headers),
        response_headers: rules(&route.response_headers),
        access_log: route.access_log,
        internal: route.internal,
        rate_limit: route.rate_limit.map(|limit| RateLimit {
            interval: limit.period / limit.requests.max(1),
            burst: if limit.burst == 0 { limit.requests } else { limit.burst },
        }),
        forward_auth: route.forward_auth.as_ref().map(|auth| {
            let ((host, target), sign_in) =
                (auth.place(), Some(auth.sign_in.clone()).filter(|url| !url.is_empty()));
            ForwardAuth { host, target, headers: auth.headers.clone(), sign_in }
        }),
        redirect_patterns: patterns
            .map(|it| RedirectPattern { from: it.from, to: it.to, status: status(it.status) })
            .collect(),
    }
}

fn status(number: u16) -> Option<u16> {
    Some(number).filter(|number| *number != 0)
}

fn rules(headers: &Labels) -> HeaderRules {
    let (remove, set): (Vec<_>, Vec<_>) =
        headers.clone().into_iter().partition(|(_, value)| value.is_empty());
    HeaderRules { set, remove: remove.into_iter().map(|(name, _)| name).collect() }
}

/// One that cannot be read matches no client. Leaving it out could open a route to all.
fn ranges(texts: &[String]) -> Vec<IpNet> {
    let range =
        |text: &String| address_range(text).and_then(|(address, bits)| IpNet::new(address, bits).ok());
    texts
        .iter()
        .map(|text| range(text).unwrap_or_else(|| std::net::IpAddr::from(Ipv4Addr::UNSPECIFIED).into()))
        .collect()
}

fn text(content: &Content) -> Secret {
    Secret(String::from_utf8_lossy(&content.0).into_owned())
}
