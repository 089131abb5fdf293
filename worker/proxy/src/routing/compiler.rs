//! Turns tables into routings, and keeps what outlasts a table: counters, open requests, checked passwords.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use rustls::sign::CertifiedKey;

use super::rate::RateLimiter;
use super::users::Users;
use super::{Balancer, ReadyRoute, RouteCounters, Routing, Task, certificate};
use crate::{Action, Problem, RateLimit, RouteStats, Table, limits};

#[derive(Default)]
pub(crate) struct Compiler {
    tasks: BTreeMap<IpAddr, Arc<Task>>,
    tallies: BTreeMap<String, Arc<RouteCounters>>,
    limiters: BTreeMap<String, Arc<RateLimiter>>,
    /// The lost tasks of the last table.
    lost: BTreeSet<IpAddr>,
    /// Until when each pool that awaits a task holds requests.
    holds: BTreeMap<String, Instant>,
    /// By the digest of their text.
    users: BTreeMap<[u8; 32], Arc<Users>>,
    keys: BTreeMap<[u8; 32], Arc<CertifiedKey>>,
}

impl Compiler {
    pub(crate) fn compile(&mut self, table: &Table) -> (Routing, Vec<Problem>) {
        let mut routing = Routing {
            trusted: table.trusted_proxies.clone(),
            proxy_protocol_from: table.proxy_protocol_from.clone(),
            challenges: table.challenges.clone(),
            unhealthy: table.unhealthy.clone(),
            ..Routing::default()
        };
        let mut problems = Vec::new();
        let held = std::mem::take(&mut self.holds);
        for pool in &table.pools {
            let end = || held.get(&pool.name).copied().unwrap_or_else(|| Instant::now() + limits::HOLD_TIME);
            let holds_until = pool.awaits_task.then(end);
            self.holds.extend(holds_until.map(|until| (pool.name.clone(), until)));
            let addresses = pool.backends.iter().map(|backend| backend.address);
            routing.tasks.extend(addresses.filter(|address| !table.lost.contains(address)));
            let task = |address| Arc::clone(self.tasks.entry(address).or_insert_with(|| Task::new(address)));
            routing.pools.insert(pool.name.clone(), Balancer::new(pool, table, holds_until, task));
        }
        for route in &table.routes {
            let mut report = |reason| problems.push(Problem::Route { id: route.id.clone(), reason });
            let counters = Arc::clone(self.tallies.entry(route.id.clone()).or_default());
            let users = route.basic_auth.as_ref();
            let users = users.map(|text| cached(&mut self.users, &[&text.0], || Users::parse(&text.0)));
            let ready =
                users.transpose().and_then(|users| ReadyRoute::new(route, users, Arc::clone(&counters)));
            let mut ready =
                ready.map_err(&mut report).unwrap_or_else(|()| ReadyRoute::invalid(route, counters));
            // Neither a redirect nor a 429 may take the place of a denial.
            if matches!(route.action, Action::Deny) {
                ready.patterns.clear();
            } else {
                ready.rate = route.rate_limit.map(|limit| self.limiter(&route.id, limit));
            }
            routing.has_guarded_paths |= ready.is_guarded() && !ready.prefix.is_empty();
            if !routing.hosts.entry(&route.host, Default::default).add(ready) {
                report("an earlier route has the same host and path".into());
            }
        }
        for one in &table.certificates {
            match cached(&mut self.keys, &[&one.chain, &one.key.0], || {
                certificate::load(&one.chain, &one.key.0)
            }) {
                Ok(key) => {
                    if !routing.trusted.is_empty() || !routing.proxy_protocol_from.is_empty() {
                        routing.default_certificate.get_or_insert_with(|| Arc::clone(&key));
                    }
                    for name in &one.names {
                        routing.certificates.entry(name, || Arc::clone(&key));
                    }
                }
                Err(reason) => problems.push(Problem::Certificate { names: one.names.clone(), reason }),
            }
        }
        (routing, problems)
    }

    /// It lasts as long as the route keeps its limit.
    fn limiter(&mut self, route: &str, limit: RateLimit) -> Arc<RateLimiter> {
        let known = self.limiters.get(route).filter(|known| known.limit == limit).cloned();
        let limiter = known.unwrap_or_else(|| Arc::new(RateLimiter::new(limit)));
        self.limiters.insert(route.to_owned(), Arc::clone(&limiter));
        limiter
    }

    /// Ends the open requests to tasks that are newly lost. All threads must have the table, so that those go elsewhere.
    pub(crate) fn give_up_lost(&mut self, table: &Table) {
        let tasks = table.lost.difference(&self.lost).filter_map(|address| self.tasks.get(address));
        tasks.for_each(|task| task.lost.notify_waiters());
        self.lost.clone_from(&table.lost);
    }

    /// To be called when no thread uses an earlier table any more.
    pub(crate) fn forget_unused(&mut self, table: &Table) {
        self.tasks.retain(|_, task| Arc::strong_count(task) > 1);
        self.limiters.retain(|_, limiter| Arc::strong_count(limiter) > 1);
        self.users.retain(|_, users| Arc::strong_count(users) > 1);
        self.keys.retain(|_, key| Arc::strong_count(key) > 1);
        let versions = versions_by_route(table);
        self.tallies.retain(|id, counters| {
            versions.get(id.as_str()).map(|known| counters.keep_only(known)).is_some()
        });
    }

    pub(crate) fn open_requests(&self, task: IpAddr) -> u64 {
        self.tasks.get(&task).map_or(0, |task| task.open())
    }

    pub(crate) fn stats(&self) -> Vec<RouteStats> {
        let mut all = Vec::new();
        for (route, counters) in &self.tallies {
            let versions = counters.read().into_iter();
            all.extend(versions.map(|(version, counts)| RouteStats {
                route: route.clone(),
                version,
                counts,
            }));
        }
        all
    }
}

/// The versions that each route id has counters for. A canary keeps its own while it has no task.
pub(crate) fn versions_by_route(table: &Table) -> BTreeMap<&str, BTreeSet<u64>> {
    let mut by_pool = BTreeMap::<&str, BTreeSet<u64>>::new();
    for pool in &table.pools {
        let versions = pool.backends.iter().map(|backend| backend.version);
        by_pool.insert(&pool.name, versions.chain(pool.canary.map(|canary| canary.version)).collect());
    }
    let mut by_route = BTreeMap::<&str, BTreeSet<u64>>::new();
    for route in &table.routes {
        let versions = by_route.entry(&route.id).or_default();
        if let Action::Forward(forward) = &route.action {
            versions.extend(by_pool.get(forward.pool.as_str()).into_iter().flatten());
        }
    }
    by_route
}

fn cached<T>(
    cache: &mut BTreeMap<[u8; 32], Arc<T>>,
    texts: &[&str],
    make: impl FnOnce() -> Result<T, String>,
) -> Result<Arc<T>, String> {
    let key = super::users::digest(texts.join("\0").as_bytes());
    let value = cache.get(&key).cloned().map_or_else(|| make().map(Arc::new), Ok)?;
    cache.insert(key, Arc::clone(&value));
    Ok(value)
}
