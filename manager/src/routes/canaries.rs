//! Has each canary judged by its requests, and stores the verdict for the updater. The requests are counted in
//! memory, so a trial begins again under a new leader.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{CanaryState, Change, Service, ServiceId, Transaction};
use skep_plan::judge_canary;
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::Proxies;
use super::table::Table;
use super::traffic::Trial;

const LOOK: Duration = Duration::from_secs(1);
/// New figures without a new verdict are stored at every so many looks.
const LOOKS_PER_NOTE: u32 = 10;

/// Runs until it is dropped.
pub(crate) async fn judge_canaries(env: &Env, writer: &StoreWriter, proxies: &Proxies) {
    let canaries = |table: &Table| -> BTreeSet<(ServiceId, u64)> {
        table
            .routes
            .values()
            .filter(|route| route.canary != 0)
            .map(|route| (route.service, route.canary))
            .collect()
    };
    for look in (0..LOOKS_PER_NOTE).cycle() {
        if proxies.traffic().trials.is_empty() {
            proxies.table.until(|table| table.routes.values().any(|route| route.canary != 0)).await;
        }
        let (view, serving, now) = (writer.view(), canaries(&proxies.table.get()), env.uptime());
        let trials = {
            let trials = &mut proxies.traffic().trials;
            for key in serving {
                trials.entry(key).or_insert_with(|| Trial { began: now, ..Trial::default() });
            }
            trials.retain(|key, _| on_trial(&view, *key).is_some());
            trials.clone()
        };
        for (key, trial) in trials {
            let decide = |view: &View| {
                let changes =
                    on_trial(view, key).and_then(|service| verdict(service, &trial, now, look == 0));
                Ok::<_, WriteError>((Transaction { changes: changes.into_iter().collect() }, ()))
            };
            if let Err(error) = writer.change(decide).await {
                tracing::debug!(%error, "the verdict on a canary is not stored yet");
            }
        }
        env.sleep(LOOK).await;
    }
}

fn on_trial(view: &View, (id, version): (ServiceId, u64)) -> Option<&Service> {
    view.service(id)
        .map(|service| &**service)
        .filter(|service| service.spec_version == version && service.is_on_trial())
}

fn verdict(service: &Service, trial: &Trial, now: Duration, notes: bool) -> Option<Change> {
    let update = service.update.as_deref().filter(|update| update.canary != CanaryState::Failed)?;
    let left = service.spec.canary?.period.saturating_sub(now.saturating_sub(trial.began));
    let (state, message) = judge_canary(&trial.old, &trial.new, left);
    let is_news = state != update.canary || ((notes || now == trial.began) && *message != *update.message);
    let update = Some(Box::new(update.with_canary(state, message)));
    is_news.then(|| Change::Update(Service { update, ..service.clone() }.into()))
}
