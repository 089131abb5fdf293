//! The loop that runs all planners and writes their decisions to the store.

use std::time::Duration;

use skep_model::Timestamp;
use skep_runtime::{Backoff, Env, Latest};
use skep_store::{ProposeError, StoreWriter, WriteError};

use crate::rounds::delays::Delays;
use crate::rounds::reconciler::{ROUND_OBJECTS_MAX, Reconciler};
use crate::rounds::round::{Round, transaction_of};

/// Delay before the first retry after a failed write. Conflicts are retried at once.
const RETRY_FIRST: Duration = Duration::from_millis(50);
/// Longest delay between retries.
const RETRY_LONGEST: Duration = Duration::from_secs(5);

/// Waits for changes or for a planned time, runs all planners in turn, and writes the result as one
/// transaction.
pub struct Driver {
    writer: StoreWriter,
    env: Env,
    planners: Vec<Box<dyn Reconciler>>,
    delays: Latest<Delays>,
}

impl std::fmt::Debug for Driver {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Driver").finish_non_exhaustive()
    }
}

impl Driver {
    /// Creates a driver for these planners.
    pub fn new(writer: StoreWriter, env: Env, planners: Vec<Box<dyn Reconciler>>) -> Self {
        Self { writer, env, planners, delays: Latest::new(Delays::default()) }
    }

    /// How long its rounds take.
    pub fn delays(&self) -> Latest<Delays> {
        self.delays.clone()
    }

    /// Runs until it is dropped, which happens when leadership is lost.
    pub async fn run(self) {
        let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
        let mut room = ROUND_OBJECTS_MAX;
        let mut settled = Vec::new();
        let mut must_plan_alone = false;
        loop {
            let began = self.env.uptime();
            self.writer.until_calm().await;
            let draft = self.writer.draft(std::mem::take(&mut must_plan_alone)).await;
            let round = Round::plan(&self.planners, draft.view(), self.env.now(), room, &settled);
            let seen = draft.view().version();
            let wake_at = round.wake_at;
            let transaction = transaction_of(round.scratch, draft.view());
            if transaction.changes.is_empty() {
                drop(draft);
                settled = round.settled;
                self.wait(seen, wake_at).await;
                continue;
            }
            let planned = transaction.changes.len();
            match draft.commit(transaction).await {
                Ok(_) => {
                    self.delays.update(|delays| delays.add(self.env.uptime().saturating_sub(began)));
                    settled = round.settled;
                    backoff.reset();
                    room = (room * 2).min(ROUND_OBJECTS_MAX);
                }
                Err(error) if error.is_conflict() => must_plan_alone = error.is_outdated(),
                // The transaction is too large, for example because many failed tasks carry their last lines
                // of output. Plan less.
                Err(WriteError::Propose(ProposeError::TooLarge { .. })) if planned > 1 && room > 1 => {
                    room = (room / 2).max(1);
                }
                Err(error) => {
                    tracing::warn!(%error, "a plan could not be written; planning again");
                    self.env.sleep(backoff.next_random_wait(self.env.random().fraction())).await;
                }
            }
        }
    }

    /// Waits for a change that a planner watches for, or until `wake_at`.
    async fn wait(&self, seen: u64, wake_at: Option<Timestamp>) {
        let version = self.writer.store().version();
        let changed = async {
            let mut signal = 0;
            loop {
                if self.has_changes(seen) {
                    return;
                }
                signal = version.changed(signal).await.0;
            }
        };
        match wake_at {
            Some(moment) => drop(self.env.timeout(moment.since(self.env.now()), changed).await),
            None => changed.await,
        }
    }

    /// Whether something that a planner watches has changed after this version.
    fn has_changes(&self, seen: u64) -> bool {
        let view = self.writer.view();
        self.planners.iter().flat_map(|planner| planner.watches()).any(|kind| view.changed_at(*kind) > seen)
    }
}
