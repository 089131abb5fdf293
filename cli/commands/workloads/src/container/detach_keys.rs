//! The keys that detach from a container.

use clap::Args;
use skep_model::DetachKeys;

/// The flag for the keys.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct DetachFlag {
    /// Override the key sequence for detaching a container, e.g. 'ctrl-a,d'.
    #[arg(long, value_name = "KEYS")]
    detach_keys: Option<DetachKeys>,
}

impl DetachFlag {
    pub(super) fn keys(&self) -> DetachKeys {
        self.detach_keys.clone().unwrap_or_default()
    }
}
