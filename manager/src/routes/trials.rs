//! Has each canary, and each other update of a routed service, judged by its requests, and stores the verdict. The requests are
//! counted in memory, so a trial begins again under a new leader.

use std::time::Duration;

use skep_model::{CanaryState, Change, Service, ServiceId, Transaction};
use skep_plan::{fail_by_answers, is_judged_by_answers, judge_canary};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::Proxies;
use super::traffic::Trial;

const LOOK: Duration = Duration::from_secs(1);
/// New figures without a new verdict are stored at every so many looks.
const LOOKS_PER_NOTE: u32 = 10;

/// Runs until it is dropped.
pub(crate) async fn judge_trials(env: &Env, writer: &StoreWriter, proxies: &Proxies) {
    for look in (0..LOOKS_PER_NOTE).cycle() {
        if proxies.traffic().trials.is_empty() {
            proxies.table.until(|table| !table.compared.is_empty()).await;
        }
        let (view, now) = (writer.view(), env.uptime());
        let trials = {
            let mut traffic = proxies.traffic();
            traffic.begin_trials(&proxies.table.get(), now);
            traffic.trials.retain(|key, _| on_trial(&view, *key).is_some());
            traffic.trials.clone()
        };
        for (key, trial) in trials {
            let decide = |view: &View| {
                let changes = match on_trial(view, key) {
                    Some(service) if service.is_on_trial() => {
                        Vec::from_iter(verdict(service, &trial, now, look == 0))
                    }
                    Some(service) => {
                        fail_by_answers(view, service, [&trial.before, &trial.old, &trial.new], env.now())
                    }
                    None => Vec::new(),
                };
                Ok::<_, WriteError>((Transaction { changes }, ()))
            };
            if let Err(error) = writer.change(decide).await {
                tracing::debug!(%error, "the verdict on a release is not stored yet");
            }
        }
        env.sleep(LOOK).await;
    }
}

fn on_trial(view: &View, (id, version): (ServiceId, u64)) -> Option<&Service> {
    view.service(id).map(|service| &**service).filter(|service| {
        service.spec_version == version && (service.is_on_trial() || is_judged_by_answers(view, service))
    })
}

fn verdict(service: &Service, trial: &Trial, now: Duration, notes: bool) -> Option<Change> {
    let update = service.update.as_deref().filter(|update| update.canary != CanaryState::Failed)?;
    let left = service.spec.canary?.period.saturating_sub(now.saturating_sub(trial.began));
    let (state, message) = judge_canary(&trial.old, &trial.new, left);
    let is_news = state != update.canary || ((notes || now == trial.began) && *message != *update.message);
    let update = Some(Box::new(update.with_canary(state, message)));
    is_news.then(|| Change::Update(Service { update, ..service.clone() }.into()))
}
