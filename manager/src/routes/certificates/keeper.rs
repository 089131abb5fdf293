//! Finds the names that need something, and works on a few of them at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use skep_model::Timestamp;
use skep_runtime::Env;
use skep_store::{StoreWriter, View};

use super::Acme;
use super::issuing::Issuing;
use super::schedule::{due_at, server_for};
use crate::routes::Proxies;

const AT_ONCE: usize = 8;
/// After this many names, it looks again for more urgent ones.
const QUEUED: usize = 256;
/// Longest sleep, so that a clock that was set right is noticed.
const SLEEP_MAX: Duration = Duration::from_secs(600);

/// Runs until it is dropped.
pub(crate) async fn keep_certificates(env: &Env, writer: &StoreWriter, proxies: &Proxies, acme: &dyn Acme) {
    let issuing = Issuing { env, writer, proxies, acme, account: tokio::sync::Mutex::default() };
    let (mut running, mut busy, mut queue) = (FuturesUnordered::new(), BTreeSet::new(), Vec::new());
    // When DNS and the server's renewal window are next looked at. A new leader looks at once.
    let mut checks = BTreeMap::<String, Timestamp>::new();
    let mut wake = Duration::MAX;
    loop {
        let (seen, now) = (proxies.wishes.get_versioned().0, env.now());
        if queue.is_empty() {
            let view = writer.view();
            checks.retain(|name, _| view.certificate(name).is_some());
            let times = times(&view, &checks).into_iter().filter(|(_, name)| !busy.contains(name));
            let (due, later): (Vec<_>, Vec<_>) = times.partition(|(at, _)| *at <= now);
            wake = later.first().map_or(Duration::MAX, |(at, _)| at.since(now).min(SLEEP_MAX));
            queue = due.into_iter().take(QUEUED).rev().map(|(_, name)| name).collect();
        }
        while running.len() < AT_ONCE
            && let Some(name) = queue.pop()
        {
            let (issuing, is_checked) = (&issuing, checks.get(&name).is_some_and(|at| *at > now));
            busy.insert(name.clone());
            running.push(async move { (issuing.keep_valid(&name, is_checked).await, name) });
        }
        tokio::select! {
            biased;
            Some((again, name)) = running.next() => {
                busy.remove(&name);
                checks.extend(again.map(|again| (name, env.now().plus(again))));
            }
            _ = proxies.wishes.changed(seen) => {}
            () = env.sleep(wake.min(SLEEP_MAX)), if wake != Duration::MAX && queue.is_empty() => {}
        }
    }
}

/// When each name needs something next, in that order. Names without a certificate come first.
fn times(view: &View, checks: &BTreeMap<String, Timestamp>) -> BTreeSet<(Timestamp, String)> {
    let hosts: BTreeSet<&String> = view.routes().map(|(_, route)| &route.host).collect();
    let new =
        hosts.into_iter().filter(|host| view.certificate(host).is_none() && view.needs_certificate(host));
    let known = view.certificates().map(|certificate| {
        let (name, server) = (&certificate.name, server_for(view, &certificate.name));
        let check = || checks.get(name).copied().unwrap_or(certificate.meta.created_at);
        let at = match view.needs_certificate(name) {
            true if server.is_empty() => due_at(certificate, server),
            true => due_at(certificate, server).min(check()),
            // It is kept for a route that comes back, because authorities limit how often they issue the same one.
            false if !server.is_empty() => certificate.expires_at,
            false => Timestamp::NEVER,
        };
        (at, name.clone())
    });
    new.map(|host| (Timestamp::NEVER, host.clone())).chain(known).collect()
}
