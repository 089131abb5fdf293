//! A gate at which simulated tasks wait while it is shut.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use parking_lot::Mutex;

/// Tasks wait here while the gate is shut, for example those of a frozen node or those that write to a full
/// disk. Clones share the same gate.
#[derive(Clone, Debug, Default)]
pub struct Gate {
    state: Arc<Mutex<GateState>>,
}

#[derive(Debug, Default)]
struct GateState {
    shut: bool,
    waiting: Vec<Waker>,
}

impl Gate {
    /// Shuts the gate: tasks wait from now on.
    pub fn shut(&self) {
        self.state.lock().shut = true;
    }

    /// Opens the gate and wakes the waiting tasks in the order in which they came.
    pub fn open(&self) {
        let waiting = {
            let mut state = self.state.lock();
            state.shut = false;
            std::mem::take(&mut state.waiting)
        };
        waiting.into_iter().for_each(Waker::wake);
    }

    /// Whether the gate is shut.
    pub fn is_shut(&self) -> bool {
        self.state.lock().shut
    }

    /// Ready while the gate is open. Otherwise registers the task to be woken when the gate opens.
    pub fn poll_pass(&self, context: &Context<'_>) -> Poll<()> {
        let mut state = self.state.lock();
        if !state.shut {
            return Poll::Ready(());
        }
        state.waiting.push(context.waker().clone());
        Poll::Pending
    }
}
