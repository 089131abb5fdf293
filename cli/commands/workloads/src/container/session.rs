//! What a client asks of a container that it is attached to, and how its output is shown.

use std::io::IsTerminal;

use skep_client::{Channel, Failure};
use skep_model::DetachKeys;
use skep_terminal::output;

use super::signals::OnSignal;

/// Options for attaching to a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Session {
    /// The container is removed when it exits (`--rm`).
    pub(super) removes: bool,
    /// The container has a terminal (`--tty`).
    pub(super) terminal: bool,
    /// Standard input goes to the container (`--interactive`).
    pub(super) types: bool,
    /// What signals do that reach this program.
    pub(super) on_signal: OnSignal,
    /// The keys that detach.
    pub(super) detach: DetachKeys,
}

impl Session {
    /// Fails if a terminal is requested but standard input is not one. The message is Docker's.
    pub(super) fn check(&self) -> Result<(), Failure> {
        if self.terminal && self.types && !std::io::stdin().is_terminal() {
            return Err(Failure::Invalid("the input device is not a TTY".into()));
        }
        Ok(())
    }
}

/// Writes a piece of output to standard output or standard error.
pub(super) fn show(channel: Channel, bytes: &[u8]) -> Result<(), Failure> {
    match channel {
        Channel::Out => output::raw(bytes),
        Channel::Error => output::raw_error(bytes),
    }
}
