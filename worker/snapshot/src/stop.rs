//! Ends work early.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use crate::{Error, Result};

/// Lets another thread cancel the work. Clones are cancelled together.
#[derive(Clone, Debug, Default)]
pub struct Stop {
    cancelled: Arc<AtomicBool>,
    deadline: Option<Instant>,
}

impl Stop {
    /// Makes the work end with [`Error::Cancelled`], after the system call that it is in.
    pub fn cancel(&self) {
        self.cancelled.store(true, Ordering::Relaxed);
    }

    /// A clone that also ends the work at a deadline, with [`Error::Deadline`].
    #[must_use]
    pub fn at(&self, deadline: Instant) -> Self {
        Self { deadline: Some(deadline), ..self.clone() }
    }

    pub(crate) fn check(&self) -> Result<()> {
        match self.deadline {
            _ if self.cancelled.load(Ordering::Relaxed) => Err(Error::Cancelled),
            Some(deadline) if Instant::now() >= deadline => Err(Error::Deadline),
            _ => Ok(()),
        }
    }
}
