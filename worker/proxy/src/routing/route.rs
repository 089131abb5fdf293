//! A route that has been checked.

use std::sync::Arc;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri, header};
use ipnet::IpNet;
use regex_lite::Regex;

use super::rate::RateLimiter;
use super::users::Users;
use super::{RouteCounters, normal_prefix};
use crate::exchange::fields;
use crate::{Action, Forward, ForwardAuth, HeaderRules, RedirectPattern, Route, limits};

/// Checks all that the proxy would report about a route on its own.
pub fn check_route(route: &Route) -> Result<(), String> {
    route.basic_auth.iter().try_for_each(|text| super::check_users(&text.0))?;
    ReadyRoute::new(route, None, Arc::default()).map(drop)
}

pub(crate) struct ReadyRoute {
    pub(crate) id: String,
    pub(crate) prefix: String,
    pub(crate) tls: bool,
    pub(crate) action: RouteAction,
    pub(crate) allow: Vec<IpNet>,
    pub(crate) rate: Option<Arc<RateLimiter>>,
    pub(crate) users: Option<Arc<Users>>,
    pub(crate) auth: Option<Box<ReadyAuth>>,
    pub(crate) patterns: Vec<ReadyPattern>,
    pub(crate) internal: bool,
    pub(crate) request_rules: Rules,
    pub(crate) response_rules: Rules,
    pub(crate) access_log: bool,
    pub(crate) counters: Arc<RouteCounters>,
}

pub(crate) enum RouteAction {
    Forward(Forward),
    /// The URL has no slash at its end.
    Redirect {
        url: String,
        strip_prefix: bool,
        status: StatusCode,
    },
    Deny,
    Maintenance(Option<Bytes>),
    Invalid,
}

pub(crate) struct ReadyAuth {
    pub(crate) settings: ForwardAuth,
    pub(crate) headers: Vec<HeaderName>,
}

pub(crate) struct ReadyPattern {
    pub(crate) from: Regex,
    pub(crate) to: String,
    pub(crate) status: StatusCode,
}

#[derive(Default)]
pub(crate) struct Rules {
    set: Vec<(HeaderName, HeaderValue)>,
    /// Also has the names in `set`, so that a name can be set to several values.
    remove: Vec<HeaderName>,
}

impl ReadyRoute {
    pub(super) fn new(
        route: &Route,
        users: Option<Arc<Users>>,
        counters: Arc<RouteCounters>,
    ) -> Result<Self, String> {
        let name = route.host.strip_prefix("*.").unwrap_or(&route.host);
        if fields::host_name(name.as_bytes()).is_none_or(|host| host.len() < name.trim_end_matches('.').len())
        {
            return Err(format!(
                "{:?} is not a host name: write it without scheme, port and path",
                route.host
            ));
        }
        let action = match &route.action {
            Action::Forward(forward) => RouteAction::Forward(forward.clone()),
            Action::Redirect { url, strip_prefix, status } => RouteAction::Redirect {
                url: base_url(url)?,
                strip_prefix: *strip_prefix,
                status: redirect_status(*status)?,
            },
            Action::Deny => RouteAction::Deny,
            Action::Maintenance { html } => RouteAction::Maintenance(html.clone().map(Bytes::from)),
        };
        let auth = |settings: &ForwardAuth| -> Result<_, String> {
            let headers = settings.headers.iter().map(|name| field_name(name)).collect::<Result<_, _>>()?;
            Ok(Box::new(ReadyAuth { settings: settings.clone(), headers }))
        };
        let pattern = |it: &RedirectPattern| -> Result<_, String> {
            let from = skep_model::RedirectPattern::compile(&it.from)?;
            Ok(ReadyPattern { from, to: it.to.clone(), status: redirect_status(it.status)? })
        };
        Ok(Self {
            auth: route.forward_auth.as_ref().map(auth).transpose()?,
            patterns: route.redirect_patterns.iter().map(pattern).collect::<Result<_, _>>()?,
            prefix: normal_prefix(&route.path)?,
            action,
            users,
            request_rules: Rules::new(&route.request_headers)?,
            response_rules: Rules::new(&route.response_headers)?,
            ..Self::invalid(route, counters)
        })
    }

    pub(super) fn invalid(route: &Route, counters: Arc<RouteCounters>) -> Self {
        Self {
            id: route.id.clone(),
            prefix: normal_prefix(&route.path).unwrap_or_else(|_| route.path.clone()),
            tls: route.tls,
            action: RouteAction::Invalid,
            allow: route.allow.clone(),
            rate: None,
            users: None,
            auth: None,
            patterns: Vec::new(),
            internal: route.internal,
            request_rules: Rules::default(),
            response_rules: Rules::default(),
            access_log: route.access_log,
            counters,
        }
    }

    /// Whether the route keeps some clients from its paths.
    pub(crate) fn is_guarded(&self) -> bool {
        self.asks_for_credentials()
            || !self.allow.is_empty()
            || self.rate.is_some()
            || self.internal
            || matches!(self.action, RouteAction::Deny | RouteAction::Maintenance(_) | RouteAction::Invalid)
    }

    pub(crate) fn asks_for_credentials(&self) -> bool {
        self.users.is_some() || self.auth.is_some()
    }

    /// Some servers merge a request's trailers into its headers. So a header that the proxy sets, removes or has checked
    /// must not come again as a trailer.
    pub(crate) fn forbids_trailer(&self, name: &HeaderName) -> bool {
        let is_credential = name == header::AUTHORIZATION || name == header::COOKIE;
        fields::is_harmful(name)
            || (is_credential && self.asks_for_credentials())
            || fields::is_among(name, &self.request_rules.remove)
            || self.auth.as_ref().is_some_and(|auth| fields::is_among(name, &auth.headers))
    }
}

impl Rules {
    fn new(rules: &HeaderRules) -> Result<Self, String> {
        if rules.set.len() + rules.remove.len() > limits::HEADER_RULES {
            return Err(format!("more than {} headers are set or removed", limits::HEADER_RULES));
        }
        let mut ready = Self::default();
        for (name, value) in &rules.set {
            let value = HeaderValue::from_str(value.trim())
                .map_err(|_| format!("the value of the header {name:?} has a control character"))?;
            ready.set.push((field_name(name)?, value));
        }
        for name in rules.remove.iter().chain(rules.set.iter().map(|(name, _)| name)) {
            ready.remove.push(field_name(name)?);
        }
        Ok(ready)
    }

    pub(crate) fn apply(&self, fields: &mut HeaderMap) {
        if !self.remove.is_empty() {
            fields::remove_if(fields, |name| fields::is_among(name, &self.remove));
        }
        for (name, value) in &self.set {
            fields.append(name, value.clone());
        }
    }
}

fn field_name(text: &str) -> Result<HeaderName, String> {
    let name = HeaderName::try_from(text).map_err(|_| format!("{text:?} is not the name of a header"))?;
    if fields::is_hop_by_hop(&name) || name == header::CONTENT_LENGTH {
        return Err(format!("the header {text} belongs to one connection, so a route cannot change it"));
    }
    Ok(name)
}

fn redirect_status(status: Option<u16>) -> Result<StatusCode, String> {
    let number = status.unwrap_or(308);
    let status = StatusCode::from_u16(number).ok().filter(StatusCode::is_redirection);
    status.ok_or_else(|| format!("{number} is not the status of a redirect"))
}

fn base_url(url: &str) -> Result<String, String> {
    let absolute = url.parse::<Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
    if !absolute || url.contains(['?', '#']) {
        return Err(format!("cannot redirect to {url:?}: write http:// or https://, a host, and no query"));
    }
    Ok(url.trim_end_matches('/').to_owned())
}
