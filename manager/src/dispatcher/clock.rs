//! Compares the clock of a node with the leader's.
//!
//! A greeting that was long on its way looks like one from a clock that is behind. So the node also says when
//! the first update arrived. Delays can only make that time later: if it is still behind, the clock is.

use skep_model::{Change, Node, NodeId, SessionId, Timestamp, Transaction, deadlines, limits};

use super::{DispatchError, Dispatcher};

/// How far a node's clock is ahead by its greeting, in milliseconds; negative if it is behind. None if the
/// greeting may just have been late.
pub(super) fn greeted_ahead_ms(clock: Timestamp, now: Timestamp) -> Option<i64> {
    // An agent gives up after this time, but a frozen leader may read its greeting a little later.
    let doubtful = limits::CLOCK_SKEW_SHOWN..deadlines::SESSION_OPENED * 2;
    (!doubtful.contains(&now.since(clock))).then(|| clock.ahead_ms(now))
}

/// Logs a difference.
pub(super) fn warn_of(node: NodeId, clock_ahead_ms: i64) {
    if clock_ahead_ms != 0 {
        tracing::warn!(%node, clock_ahead_ms, "the clock of the node or of this leader is wrong");
    }
}

impl Dispatcher {
    /// Takes the time at which a node got the first update of its session. It counts only if the greeting left a
    /// doubt.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn clock(
        &self,
        node: NodeId,
        session: SessionId,
        clock: Timestamp,
    ) -> Result<(), DispatchError> {
        let Some(sent) = self.sessions.take_clock_doubt(node, session) else { return Ok(()) };
        let clock_ahead_ms = clock.ahead_ms(sent).min(0);
        warn_of(node, clock_ahead_ms);
        let noted = self.writer.change(|view| {
            let known = view.node(node).filter(|known| known.status.clock_ahead_ms != clock_ahead_ms);
            let changes = known.map(|known| {
                let mut next = Node::clone(known);
                next.status.clock_ahead_ms = clock_ahead_ms;
                Change::Update(next.into())
            });
            Ok((Transaction { changes: changes.into_iter().collect() }, ()))
        });
        noted.await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_is_off_by_more_than_a_second_counts_unless_the_call_may_be_late() {
        let at = |ms: u64| Timestamp::from_nanos(ms * 1_000_000);
        let ahead = |ms| greeted_ahead_ms(at(ms), at(100_000));
        assert_eq!([100_000, 100_999, 99_001].map(ahead), [Some(0); 3]);
        assert_eq!([101_000, 40_000].map(ahead), [Some(1000), Some(-60_000)]);
        assert_eq!([99_000, 90_000].map(ahead), [None; 2]);
    }
}
