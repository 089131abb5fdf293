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
use super::schedule::{due_at, stale_records};
use super::source::{Rank, certified_name, issuer_for, kept_until};
use crate::routes::Proxies;

const AT_ONCE: usize = 8;
/// After this many names, it looks again for more urgent ones.
const QUEUED: usize = 256;
/// Longest sleep, so that a clock that was set right is noticed.
const SLEEP_MAX: Duration = Duration::from_secs(600);

/// Runs until it is dropped.
pub(crate) async fn keep_certificates(env: &Env, writer: &StoreWriter, proxies: &Proxies, acme: &dyn Acme) {
    let issuing = Issuing::new(env, writer, proxies, acme);
    // A route may lose its certificate at any time, so copies do not wait in line behind orders.
    let copying = async {
        loop {
            let seen = proxies.wishes.get_versioned().0;
            let own: BTreeSet<String> = writer
                .view()
                .routes()
                .filter(|(_, it)| it.certificate.is_some())
                .map(|(_, it)| it.host.clone())
                .collect();
            for host in &own {
                issuing.keep_copy(host).await;
            }
            proxies.wishes.changed(seen).await;
        }
    };
    tokio::select! {
    biased;
    () = copying => {}
    () = work_on_names(env, writer, proxies, &issuing) => {}
    }
}

async fn work_on_names(env: &Env, writer: &StoreWriter, proxies: &Proxies, issuing: &Issuing<'_>) {
    let (mut running, mut busy, mut queue) = (FuturesUnordered::new(), BTreeSet::new(), Vec::new());
    // When DNS and the server's renewal window are next looked at. A new leader looks at once, and so does one
    // with new settings.
    let mut checks = BTreeMap::<String, Timestamp>::new();
    let (mut wake, mut settings) = (Duration::MAX, None);
    loop {
        let (seen, now) = (proxies.wishes.get_versioned().0, env.now());
        if queue.is_empty() {
            let view = writer.view();
            let before =
                std::mem::replace(&mut settings, view.cluster().map(|it| it.spec.acme_fingerprint()));
            checks.retain(|name, _| before == settings && view.certificate(name).is_some());
            let times = times(&view, &checks).into_iter().filter(|(_, name)| !busy.contains(name));
            let (due, later): (Vec<_>, Vec<_>) = times.partition(|(at, _)| *at <= now);
            wake = later.first().map_or(Duration::MAX, |(at, _)| at.since(now).min(SLEEP_MAX));
            queue = due.into_iter().take(QUEUED).rev().map(|(_, name)| name).collect();
        }
        while running.len() < AT_ONCE
            && let Some(name) = queue.pop()
        {
            let is_checked = checks.get(&name).is_some_and(|at| *at > now);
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
    let names: BTreeSet<&str> = view
        .routes()
        .flat_map(|(_, route)| [route.host.as_str(), certified_name(view, &route.host)])
        .collect();
    let new =
        names.into_iter().filter(|name| view.certificate(name).is_none() && issuer_for(view, name).is_some());
    let known = view.certificates().filter_map(|certificate| {
        let (name, issuer) = (&certificate.name, issuer_for(view, &certificate.name));
        let step = match &issuer {
            Some(issuer) => due_at(view, certificate, issuer),
            None => certificate.records.is_empty().then(|| kept_until(view, certificate)),
        };
        let is_checked = issuer.as_deref().is_some_and(|it| Rank::of_issuer(it).is_ordered())
            || !stale_records(certificate, issuer.as_deref()).is_empty();
        let check = is_checked.then(|| checks.get(name).copied().unwrap_or(certificate.meta.created_at));
        Some((step.into_iter().chain(check).min()?, name.clone()))
    });
    new.map(|name| (Timestamp::NEVER, name.to_owned())).chain(known).collect()
}
