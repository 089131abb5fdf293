//! Routes and canaries in a service's spec. Docker does not have them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::nanos;
use crate::Unsupported;

/// Requests for a host name and a path. The fields are those of `x-skep.http` in a stack file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Route {
    /// `https://` may be left out.
    #[serde(rename = "URL")]
    pub url: String,
    pub port: u16,
    pub strip: bool,
    pub redirect: String,
    /// `https`, `h2c`, `h2`, or empty for HTTP/1.1.
    pub protocol: String,
    pub allow: Vec<String>,
    pub basic_auth: Option<RouteSecret>,
    pub certificate: Option<RouteSecret>,
    pub request_headers: BTreeMap<String, String>,
    pub response_headers: BTreeMap<String, String>,
    /// In bytes.
    pub max_body: u64,
    /// In nanoseconds, like the next one.
    pub timeout: Option<u64>,
    pub idle_timeout: Option<u64>,
    /// A path that must answer before a task is ready.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub check: String,
    pub sticky: bool,
    pub access_log: bool,
    pub maintenance_page: String,
    pub deny: bool,
    pub internal: bool,
    pub forward_auth: Option<ForwardAuth>,
    pub rate_limit: Option<RateLimit>,
    pub compress: bool,
    pub buffer: bool,
    pub redirect_status: u16,
    pub redirect_patterns: Vec<RedirectPattern>,
}

/// A service that decides about each request.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ForwardAuth {
    #[serde(rename = "URL")]
    pub url: String,
    pub headers: Vec<String>,
    pub sign_in: String,
}

/// How many requests each client may send.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RateLimit {
    pub requests: u32,
    /// In nanoseconds.
    pub period: u64,
    pub burst: u32,
}

/// Redirects the requests whose URL matches a regular expression.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RedirectPattern {
    pub from: String,
    pub to: String,
    pub status: u16,
}

/// A secret that the proxies read.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RouteSecret {
    pub secret_name: String,
    /// 0 for the current one.
    pub secret_version: u64,
}

/// How a new version is tried on some clients first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Canary {
    /// The share of clients, in percent.
    pub share: f64,
    /// In nanoseconds.
    pub period: u64,
}

impl From<&model::Route> for Route {
    fn from(route: &model::Route) -> Self {
        let secret = |it: &model::SecretReference| RouteSecret {
            secret_name: it.name.clone(),
            secret_version: it.version,
        };
        let patterns = route.redirect_patterns.iter().cloned();
        Self {
            url: route.url(),
            port: route.port,
            strip: route.strip,
            redirect: route.redirect.clone(),
            protocol: Some(route.protocol()).filter(|word| *word != "http").unwrap_or_default().into(),
            allow: route.allow.clone(),
            basic_auth: route.basic_auth.as_ref().map(secret),
            certificate: route.certificate.as_ref().map(secret),
            request_headers: route.request_headers.clone(),
            response_headers: route.response_headers.clone(),
            max_body: route.max_body,
            timeout: route.timeout.map(nanos),
            idle_timeout: route.idle_timeout.map(nanos),
            check: route.check.clone(),
            sticky: route.sticky,
            access_log: route.access_log,
            maintenance_page: route.maintenance_page.clone(),
            deny: route.deny,
            internal: route.internal,
            forward_auth: route
                .forward_auth
                .clone()
                .map(|model::ForwardAuth { url, headers, sign_in }| ForwardAuth { url, headers, sign_in }),
            rate_limit: route.rate_limit.map(|it| RateLimit {
                requests: it.requests,
                period: nanos(it.period),
                burst: it.burst,
            }),
            compress: route.compress,
            buffer: route.buffer,
            redirect_status: route.redirect_status,
            redirect_patterns: patterns
                .map(|model::RedirectPattern { from, to, status }| RedirectPattern { from, to, status })
                .collect(),
        }
    }
}

impl TryFrom<Route> for model::Route {
    type Error = Unsupported;

    fn try_from(route: Route) -> Result<Self, Unsupported> {
        let place = Self::at(&route.url).map_err(|reason| Unsupported::value("Routes.URL", reason))?;
        let protocol = if route.protocol.is_empty() { "http" } else { &route.protocol };
        let model::Route { host, path, plain, port, h2c, tls_to_tasks, .. } =
            Self { port: route.port, ..place }
                .with_protocol(protocol)
                .map_err(|reason| Unsupported::value("Routes.Protocol", reason))?;
        let patterns = route.redirect_patterns.into_iter();
        let secret = |RouteSecret { secret_name: name, secret_version: version }| model::SecretReference {
            id: None,
            name,
            version,
            file: model::FileTarget::default(),
        };
        Ok(Self {
            host,
            path,
            plain,
            port,
            strip: route.strip,
            redirect: route.redirect,
            h2c,
            allow: route.allow,
            basic_auth: route.basic_auth.map(secret),
            certificate: route.certificate.map(secret),
            request_headers: route.request_headers,
            response_headers: route.response_headers,
            max_body: route.max_body,
            timeout: route.timeout.map(Duration::from_nanos),
            idle_timeout: route.idle_timeout.map(Duration::from_nanos),
            check: route.check.clone(),
            sticky: route.sticky,
            access_log: route.access_log,
            maintenance_page: route.maintenance_page,
            tls_to_tasks,
            deny: route.deny,
            internal: route.internal,
            forward_auth: route
                .forward_auth
                .map(|ForwardAuth { url, headers, sign_in }| model::ForwardAuth { url, headers, sign_in }),
            rate_limit: route.rate_limit.map(|it| model::RateLimit {
                requests: it.requests,
                period: Duration::from_nanos(it.period),
                burst: it.burst,
            }),
            compress: route.compress,
            buffer: route.buffer,
            redirect_status: route.redirect_status,
            redirect_patterns: patterns
                .map(|RedirectPattern { from, to, status }| model::RedirectPattern { from, to, status })
                .collect(),
        })
    }
}

impl From<model::Canary> for Canary {
    fn from(canary: model::Canary) -> Self {
        Self { share: f64::from(canary.share_ppm) / 10_000.0, period: nanos(canary.period) }
    }
}

impl From<Canary> for model::Canary {
    fn from(canary: Canary) -> Self {
        Self {
            share_ppm: (canary.share * 10_000.0).round() as u32,
            period: Duration::from_nanos(canary.period),
        }
    }
}
