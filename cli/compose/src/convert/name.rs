//! Determines the names of networks, volumes, secrets and configs in the swarm.

use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};

/// The name of a network, volume, secret or config in the swarm.
pub(super) struct ObjectName {
    pub(super) text: String,
    /// Whether it already exists and does not belong to the stack.
    pub(super) external: bool,
}

impl ObjectName {
    /// Reads `name` and `external`. Without a name, the name is derived from the key. An empty name, such as
    /// from an unset variable, is ignored: for a volume it would mean an anonymous one.
    pub(super) fn read(field: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        let entries = field.entries(out);
        let find = |key: &str| entries.iter().find(|entry| entry.key == key);
        let external = find("external").and_then(|entry| entry.switch(out)).unwrap_or_default();
        let fallback = if external { field.key.to_owned() } else { caller.full_name(field.key) };
        let Some(entry) = find("name") else { return Self { text: fallback, external } };
        let text = match entry.text(out) {
            Some(text) if text.is_empty() => {
                entry.warn(out, format!("is empty, so '{fallback}' is used"));
                fallback
            }
            text => text.unwrap_or(fallback),
        };
        Self { text, external }
    }
}
