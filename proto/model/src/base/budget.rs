//! Bounds the memory and time that one input can cost when it expands.

use std::sync::atomic::{AtomicUsize, Ordering};

use thiserror::Error;

use crate::limits::{EXPANSION_BYTES_MAX, EXPANSION_STEPS_MAX};

/// How much one input may expand through templates, variables, aliases, port ranges and references.
///
/// A limit on each single value is not enough, because a short input can repeat a long value many times. So all
/// parts of one input, such as a stack or a build, draw on the same budget. Bytes stand for the text that is copied
/// or searched. Steps stand for the number of values, each of which costs memory and time however short it is.
#[derive(Debug)]
pub struct Budget {
    bytes_max: usize,
    bytes: AtomicUsize,
    steps: AtomicUsize,
}

/// An input expands beyond its [`Budget`]. The message needs the input's name in front.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum OverBudget {
    /// Too much text.
    #[error("expands to more than the limit of {mebibytes} MiB")]
    Bytes {
        /// The limit.
        mebibytes: usize,
    },
    /// Too many values.
    #[error("expands to more than the limit of {EXPANSION_STEPS_MAX} values")]
    Steps,
}

impl Default for Budget {
    /// A budget of [`EXPANSION_BYTES_MAX`] and [`EXPANSION_STEPS_MAX`].
    fn default() -> Self {
        Self::of_bytes(EXPANSION_BYTES_MAX)
    }
}

impl Budget {
    /// A budget with another limit for bytes, which is a whole number of MiB.
    pub fn of_bytes(bytes_max: usize) -> Self {
        Self { bytes_max, bytes: AtomicUsize::new(0), steps: AtomicUsize::new(0) }
    }

    /// Draws steps and bytes.
    ///
    /// # Errors
    /// If a limit is exceeded. All later calls fail, too.
    pub fn spend(&self, steps: usize, bytes: usize) -> Result<(), OverBudget> {
        // Nothing is added once a limit is exceeded, so the sums cannot overflow.
        self.check()?;
        self.steps.fetch_add(steps.min(EXPANSION_STEPS_MAX + 1), Ordering::Relaxed);
        self.bytes.fetch_add(bytes.min(self.bytes_max + 1), Ordering::Relaxed);
        self.check()
    }

    /// Checks the limits without drawing anything.
    ///
    /// # Errors
    /// If a limit is exceeded.
    pub fn check(&self) -> Result<(), OverBudget> {
        if self.bytes.load(Ordering::Relaxed) > self.bytes_max {
            return Err(OverBudget::Bytes { mebibytes: self.bytes_max >> 20 });
        }
        if self.steps.load(Ordering::Relaxed) > EXPANSION_STEPS_MAX {
            return Err(OverBudget::Steps);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_limit_can_be_reached_but_not_exceeded() {
        let budget = Budget::of_bytes(1 << 20);
        assert_eq!(budget.spend(EXPANSION_STEPS_MAX, 1 << 20), Ok(()));
        assert_eq!(budget.spend(0, 1).unwrap_err().to_string(), "expands to more than the limit of 1 MiB");
        assert!(budget.spend(0, 0).is_err() && budget.spend(usize::MAX, usize::MAX).is_err());
        let over = Budget::default().spend(usize::MAX, 0).unwrap_err();
        assert_eq!(over.to_string(), "expands to more than the limit of 1000000 values");
    }
}
