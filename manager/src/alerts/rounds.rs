//! Surveys the swarm again and again, and sends each receiver what it lacks.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_macros::boxed_async;
use skep_model::{AlertHistory, Alerting, Channel, Notice, Receiver, Timestamp};
use skep_plan::alerts::{AlertPlanner, Survey};
use skep_runtime::{Env, Task};
use skep_store::{Store, View};

use super::Courier;

const PAUSE: Duration = Duration::from_secs(10);
/// Added for each node, so that the leader gets fewer than 50 answers a second in a swarm of any size.
const PAUSE_FOR_A_NODE: Duration = Duration::from_millis(20);
/// How long messages wait for the history to be saved.
const SAVE_TIMEOUT: Duration = Duration::from_secs(3);
/// A heartbeat goes with the first round after this time, which makes about one a minute.
const HEARTBEAT: Duration = Duration::from_secs(52);
/// A receiver that fails is tried after a quarter of the time that it has failed, and at least this often.
const RETRY_LONGEST: Duration = Duration::from_secs(300);

/// The time between two surveys of this swarm.
pub(crate) fn survey_pause(view: &View) -> Duration {
    PAUSE + PAUSE_FOR_A_NODE * u32::try_from(view.nodes().count()).unwrap_or(u32::MAX)
}

/// Finds problems, and keeps the history of their alerts.
#[boxed_async]
pub(crate) trait Lookout: Send + Sync {
    async fn survey(&self) -> Survey;

    async fn load(&self, settings: &Alerting) -> AlertHistory;

    async fn save(&self, settings: &Alerting, history: AlertHistory) -> Result<(), String>;

    /// Whether its rounds show that the swarm works.
    fn sends_heartbeats(&self) -> bool;
}

/// The rounds of one lookout.
#[derive(Clone)]
pub(crate) struct Rounds {
    pub(crate) env: Env,
    pub(crate) store: Arc<Store>,
    pub(crate) courier: Arc<dyn Courier>,
    pub(crate) lookout: Arc<dyn Lookout>,
}

/// The history in memory, which is the one that counts while the rounds last.
struct Histories {
    current: Mutex<AlertHistory>,
    saved: tokio::sync::Mutex<AlertHistory>,
}

/// The latest attempt to reach a receiver.
struct Attempt {
    receiver: Receiver,
    /// The uptime at its start.
    began: Duration,
    /// The last change that it has told of.
    latest: Timestamp,
    task: Task<()>,
}

impl Rounds {
    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        let mut seen = 0;
        loop {
            match self.settings() {
                Some(settings) => Box::pin(self.while_there_are_receivers(&settings)).await,
                None => seen = self.store.version().changed(seen).await.0,
            }
        }
    }

    fn settings(&self) -> Option<Arc<Alerting>> {
        self.store.view().alerting().filter(|settings| !settings.receivers.is_empty()).cloned()
    }

    async fn while_there_are_receivers(&self, settings: &Alerting) {
        let loaded = self.lookout.load(settings).await;
        let histories = Arc::new(Histories { current: loaded.clone().into(), saved: loaded.into() });
        let (mut planner, mut attempts) = (AlertPlanner::default(), BTreeMap::<u64, Attempt>::new());
        while self.settings().is_some() {
            let survey = self.lookout.survey().await;
            let Some(settings) = self.settings() else { return };
            planner.plan(&mut histories.current.lock(), &settings, &survey, self.env.now());
            self.save(&histories, &settings).await;
            attempts.retain(|_, attempt| settings.receivers.contains(&attempt.receiver));
            for receiver in &settings.receivers {
                let due =
                    self.due(&histories.current.lock(), &settings, receiver, attempts.get(&receiver.id));
                if let Some(notice) = due {
                    let latest = notice.alerts.iter().map(|alert| alert.changed_at).max().unwrap_or_default();
                    let delivery =
                        self.clone().deliver(histories.clone(), settings.clone(), receiver.clone(), notice);
                    let (began, task) = (self.env.uptime(), self.env.spawn("alert", delivery));
                    attempts.insert(receiver.id, Attempt { receiver: receiver.clone(), began, latest, task });
                }
            }
            let pause = survey_pause(&self.store.view());
            self.env.sleep(pause).await;
        }
    }

    /// What to send to the receiver now.
    fn due(
        &self,
        history: &AlertHistory,
        settings: &Alerting,
        receiver: &Receiver,
        last: Option<&Attempt>,
    ) -> Option<Notice> {
        let alerts = Vec::from_iter(history.unsent(receiver).cloned());
        let failing = history.delivery(receiver).filter(|delivery| !delivery.error.is_empty());
        let pause = match (receiver.channel, failing) {
            (Channel::Heartbeat, _) if self.lookout.sends_heartbeats() => HEARTBEAT,
            _ if alerts.is_empty() => return None,
            // The message that has failed may have reached other recipients, who must get the next one at once.
            (_, Some(delivery))
                if delivery.sent_until >= last.map_or(Timestamp::NEVER, |last| last.latest) =>
            {
                Duration::ZERO
            }
            (_, Some(delivery)) => (self.env.now().since(delivery.failing_since) / 4).min(RETRY_LONGEST),
            (_, None) => Duration::ZERO,
        };
        let latest = alerts.iter().map(|alert| alert.changed_at).max().unwrap_or_default();
        let id = format!("msg_{:x}_{:x}", receiver.id, latest.as_nanos());
        let is_due =
            last.is_none_or(|last| last.task.is_finished() && self.env.uptime() >= last.began + pause);
        is_due.then_some(Notice { id, swarm: settings.id, alerts })
    }

    async fn deliver(
        self,
        histories: Arc<Histories>,
        settings: Arc<Alerting>,
        receiver: Receiver,
        notice: Notice,
    ) {
        let error = self.courier.send(&receiver, &notice).await.err();
        if let Some(error) = &error {
            tracing::warn!(
                receiver = receiver.name,
                error = error.reason,
                "a receiver of alerts did not get its message"
            );
        }
        histories.current.lock().note_attempt(&receiver, &notice, error, self.env.now());
        self.save(&histories, &settings).await;
    }

    /// If it fails, the next round tries again.
    async fn save(&self, histories: &Histories, settings: &Alerting) {
        let saving = async {
            let mut saved = histories.saved.lock().await;
            let current = histories.current.lock().clone();
            if current != *saved {
                self.lookout.save(settings, current.clone()).await?;
                *saved = current;
            }
            Ok::<(), String>(())
        };
        if let Err(error) =
            self.env.timeout(SAVE_TIMEOUT, saving).await.unwrap_or_else(|late| Err(late.to_string()))
        {
            tracing::warn!(error, "the history of alerts could not be saved, so some may be sent twice");
        }
    }
}
