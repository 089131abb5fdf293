//! The leader's lookout: it sees what the doctor sees.

use std::sync::Arc;

use skep_macros::boxed_async;
use skep_model::{AlertHistory, Alerting, Change, Transaction};
use skep_plan::alerts::Survey;
use skep_runtime::Env;
use skep_store::{Store, View, WriteError};

use super::rounds::Lookout;
use super::{Courier, Rounds};
use crate::dispatcher::Dispatcher;
use crate::leader::LeaderSlot;

/// Makes the leader's rounds in each term in which this manager leads. Runs until it is dropped.
pub(crate) async fn while_leading(env: Env, store: Arc<Store>, slot: LeaderSlot, courier: Arc<dyn Courier>) {
    loop {
        slot.until_leading().await;
        let Some(dispatcher) = slot.dispatcher() else { continue };
        let term = dispatcher.proxies();
        let lookout = Arc::new(LeaderLookout(dispatcher));
        let rounds = Rounds { env: env.clone(), store: store.clone(), courier: courier.clone(), lookout };
        tokio::select! {
            biased;
            () = slot.until_without(&term) => {}
            () = rounds.run() => {}
        }
    }
}

struct LeaderLookout(Arc<Dispatcher>);

#[boxed_async]
impl Lookout for LeaderLookout {
    async fn survey(&self) -> Survey {
        self.0.survey().await
    }

    async fn load(&self, settings: &Alerting) -> AlertHistory {
        settings.history.clone()
    }

    async fn save(&self, _: &Alerting, history: AlertHistory) -> Result<(), String> {
        let noted = |view: &View| {
            let current = view.alerting().filter(|settings| !settings.receivers.is_empty());
            let next =
                current.map(|current| Alerting { history: history.clone(), ..Alerting::clone(current) });
            let changes = next.into_iter().map(|next| Change::Update(next.into())).collect();
            Ok::<_, WriteError>((Transaction { changes }, ()))
        };
        self.0.writer().change(noted).await.map_err(|error| error.to_string())
    }

    fn sends_heartbeats(&self) -> bool {
        true
    }
}
