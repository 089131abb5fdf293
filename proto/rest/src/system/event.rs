//! Events, as sent by `GET /events`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The action of a line in `GET /events?nodes=all` that names a node whose events cannot be read.
pub const MISSING_EVENTS: &str = "missing";

/// One event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Event {
    /// For containers and images: the same as `action`. Older clients read this field and the next two.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub status: String,
    /// For containers and images: their id.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub id: String,
    /// For containers: their image.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// The kind of object: `container`, `image`, `service`, `node`, `network`, `stack`.
    #[serde(rename = "Type")]
    pub kind: String,
    /// What happened to it: `create`, `start`, `die`, `update`, `remove`.
    #[serde(rename = "Action")]
    pub action: String,
    /// The object.
    #[serde(rename = "Actor")]
    pub actor: EventActor,
    /// `local` or `swarm`.
    pub scope: String,
    /// Seconds since the epoch.
    pub time: u64,
    /// Nanoseconds since the epoch.
    #[serde(rename = "timeNano")]
    pub time_nano: u64,
}

/// The object of an event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EventActor {
    #[serde(rename = "ID")]
    pub id: String,
    /// More information about it.
    pub attributes: BTreeMap<String, String>,
}

impl Event {
    /// Fills in the fields that older clients read.
    #[must_use]
    pub fn with_old_fields(mut self) -> Self {
        if matches!(self.kind.as_str(), "container" | "image") {
            (self.status, self.id) = (self.action.clone(), self.actor.id.clone());
        }
        if self.kind == "container" {
            self.from = self.actor.attributes.get("image").cloned().unwrap_or_default();
        }
        self
    }
}
