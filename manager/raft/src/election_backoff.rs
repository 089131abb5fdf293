//! Makes a member wait longer for its leader after several short terms in a row.
//!
//! Managers that are short of CPU miss heartbeats of a leader that is alive. Each election then takes more of their CPU, and
//! ends in another leader that is just as slow. openraft's own timeouts are fixed, so this switches its elections off meanwhile.

use std::sync::Arc;
use std::time::Duration;

use openraft::Instant;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;

use crate::node::Inner;
use crate::types::TypeConfig;

/// A term is short if it ends within this time, beyond twice the present patience.
const SHORT_TERM: Duration = Duration::from_secs(3);
/// An ordinary change of leader may take a few terms.
const SHORT_TERMS_MIN: u32 = 4;
const PATIENCE_FIRST: Duration = Duration::from_secs(1);
/// A dead leader must still be replaced well within the lease of a task.
const PATIENCE_LONGEST: Duration = Duration::from_secs(4);
/// After a term of this length, the usual timeouts apply again.
const CALM: Duration = Duration::from_secs(60);

/// The number of short terms in a row.
#[derive(Clone, Copy, Debug, Default)]
struct ShortTerms(u32);

impl ShortTerms {
    fn after_term(self, length: Duration) -> Self {
        let is_patient = self.0 >= SHORT_TERMS_MIN && length < CALM;
        if length < SHORT_TERM + 2 * self.patience(Duration::ZERO) {
            Self(self.0.saturating_add(1))
        } else if is_patient {
            self
        } else {
            Self(0)
        }
    }

    /// For how long the leader must be silent before this member stands, at this age of the term. Zero for the usual timeouts.
    fn patience(self, age: Duration) -> Duration {
        match self.0.checked_sub(SHORT_TERMS_MIN) {
            Some(more) if age < CALM => {
                PATIENCE_FIRST.saturating_mul(2_u32.saturating_pow(more)).min(PATIENCE_LONGEST)
            }
            _ => Duration::ZERO,
        }
    }
}

/// Starts a task that ends with Raft.
pub(crate) fn watch(node: &Arc<Inner>) {
    let (mut metrics, heard) = (node.raft().server_metrics(), Arc::clone(&node.message_receiver.heard));
    // Members that are let go at the same moment would split the vote.
    let stagger = Duration::from_millis(node.raft().node_id() % 256);
    let node = Arc::downgrade(node);
    let allow_elections = move |allowed| {
        if let Some(node) = node.upgrade() {
            node.raft().runtime_config().elect(allowed);
        }
    };
    drop(TypeConfig::spawn(async move {
        let mut term = metrics.borrow_watched().vote.leader_id.term;
        let (mut began, mut short_terms, mut is_held) = (TypeConfig::now(), ShortTerms::default(), false);
        loop {
            let patience = short_terms.patience(began.elapsed());
            if is_held == patience.is_zero() {
                is_held = !is_held;
                allow_elections(!is_held);
            }
            let silence = async {
                TypeConfig::sleep(patience + stagger).await;
                is_held = false;
                allow_elections(true);
                std::future::pending().await
            };
            tokio::select! {
                biased;
                changed = metrics.changed() => if changed.is_err() { return },
                () = heard.notified(), if !patience.is_zero() => {}
                () = silence, if !patience.is_zero() => {}
            }
            let current = metrics.borrow_watched().vote.leader_id.term;
            if current != term {
                short_terms = short_terms.after_term(began.elapsed());
                (term, began) = (current, TypeConfig::now());
            }
        }
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patience_grows_with_short_terms_and_ends_with_a_long_one() {
        let mut terms = ShortTerms::default();
        let patience = [1, 1, 1, 20, 1, 1, 1, 1, 4, 6, 20, 1, 60].map(|seconds| {
            terms = terms.after_term(Duration::from_secs(seconds));
            terms.patience(Duration::ZERO).as_secs()
        });
        assert_eq!(patience, [0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 4, 4, 0]);
        assert_eq!(ShortTerms(9).patience(CALM), Duration::ZERO);
    }
}
