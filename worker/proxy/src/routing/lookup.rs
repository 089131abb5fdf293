//! Finds routes, pools and certificates.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use rustls::sign::CertifiedKey;

use super::names::Names;
use super::{Balancer, ReadyRoute, path};

#[derive(Default)]
pub(crate) struct Routing {
    pub(super) hosts: Names<Paths>,
    pub(super) certificates: Names<Arc<CertifiedKey>>,
    pub(super) tasks: HashSet<IpAddr>,
    pub(super) trusted: Vec<IpNet>,
    pub(super) proxy_protocol_from: Vec<IpNet>,
    /// Whether any route with a path keeps clients out.
    pub(super) has_guarded_paths: bool,
    /// For clients that name no server.
    pub(crate) default_certificate: Option<Arc<CertifiedKey>>,
    pub(crate) unhealthy: Option<String>,
    pub(crate) pools: HashMap<String, Balancer>,
    pub(crate) challenges: BTreeMap<String, String>,
}

/// The routes of one host.
#[derive(Default)]
pub(super) struct Paths {
    by_prefix: HashMap<Box<str>, Arc<ReadyRoute>>,
    /// The length of the longest prefix. It bounds the work for a path with many segments.
    longest: usize,
    /// The prefixes of those that keep clients out.
    guarded: Vec<Box<str>>,
}

impl Routing {
    /// The host must be in lower case, and the path in its normal form.
    pub(crate) fn route(&self, host: &str, path: &str) -> Option<&Arc<ReadyRoute>> {
        self.hosts.find(host, |paths| paths.find(path))
    }

    /// The route that a `forward_auth` with this URL asks: an internal one, or one with just that URL. When it goes away, no
    /// route for a shorter path or a wildcard takes its place, whose 200 would approve everything.
    pub(crate) fn asked_route(&self, host: &str, path: &str) -> Option<&Arc<ReadyRoute>> {
        let route = self.hosts.exactly(host)?.find(path)?;
        (route.internal || route.prefix == path.trim_end_matches('/')).then_some(route)
    }

    /// Whether a task may take this normal path of `route` for one of another, guarded route. Many servers read `%2F` and
    /// `\` as slashes, skip what follows `;`, or ignore case.
    pub(crate) fn is_ambiguous(&self, host: &str, path: &str, route: &Arc<ReadyRoute>) -> bool {
        let lenient = path::lenient(path);
        let read = lenient.as_ref().map_or(Some(route), |lenient| self.route(host, lenient));
        if read.is_some_and(|read| read.is_guarded() && !Arc::ptr_eq(read, route)) {
            return true;
        }
        let (path, matched) = (lenient.as_deref().unwrap_or(path), read.map_or(0, |read| read.prefix.len()));
        let covers = |prefix: &str| {
            let start = path
                .split_at_checked(prefix.len())
                .filter(|(_, rest)| rest.is_empty() || rest.starts_with('/'));
            start.is_some_and(|(start, _)| {
                prefix.len() >= matched && start != prefix && start.eq_ignore_ascii_case(prefix)
            })
        };
        let guards = |paths: &Paths| paths.guarded.iter().any(|prefix| covers(prefix)).then_some(());
        self.has_guarded_paths && self.hosts.find(host, guards).is_some()
    }

    /// Whether no route of this host has a path.
    pub(crate) fn is_undivided(&self, host: &str) -> bool {
        self.hosts.find(host, |paths| (paths.longest > 0).then_some(())).is_none()
    }

    pub(crate) fn takes_proxy_protocol(&self, address: IpAddr) -> bool {
        self.proxy_protocol_from.iter().any(|range| range.contains(&address))
    }

    pub(crate) fn is_load_balancer(&self, address: IpAddr) -> bool {
        self.trusts(address) || self.takes_proxy_protocol(address)
    }

    pub(crate) fn certificate(&self, name: &str) -> Option<&Arc<CertifiedKey>> {
        self.certificates.find(name.trim_end_matches('.'), Some)
    }

    pub(crate) fn trusts(&self, address: IpAddr) -> bool {
        self.trusted.iter().any(|range| range.contains(&address))
    }

    /// Ends the endless streams of tasks that have to stop before the pools of `next` get a task again.
    pub(crate) fn make_way_for(&self, next: &Self) {
        let holding = next.pools.iter().filter(|(_, pool)| pool.holds_until.is_some());
        let tasks = holding.filter_map(|(name, _)| self.pools.get(name)).flat_map(Balancer::tasks);
        tasks.for_each(|task| task.superseded.notify_waiters());
    }

    pub(crate) fn has_task(&self, address: IpAddr) -> bool {
        self.tasks.contains(&address)
    }
}

impl Paths {
    /// Returns false if the prefix has a route already.
    pub(super) fn add(&mut self, route: ReadyRoute) -> bool {
        let free = !self.by_prefix.contains_key(route.prefix.as_str());
        if free {
            self.longest = self.longest.max(route.prefix.len());
            self.guarded.extend(route.is_guarded().then(|| route.prefix.as_str().into()));
            self.by_prefix.insert(route.prefix.as_str().into(), Arc::new(route));
        }
        free
    }

    fn find(&self, path: &str) -> Option<&Arc<ReadyRoute>> {
        let ends_segment = |end: &usize| path.as_bytes().get(*end).is_none_or(|next| *next == b'/');
        let ends = (0..=path.len().min(self.longest)).rev().filter(ends_segment);
        ends.filter_map(|end| path.get(..end)).find_map(|prefix| self.by_prefix.get(prefix))
    }
}
