//! Events of this node's containers, images and volumes.

use std::collections::BTreeMap;

use tokio::sync::broadcast;

/// Number of events that a slow listener may lag behind.
const EVENTS_KEPT: usize = 1024;

/// Something that happened to a container or image of this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EngineEvent {
    /// `container`, `image`, `volume` or `daemon`.
    pub kind: &'static str,
    /// `create`, `start`, `die`, `oom`, `destroy`, `health_status: healthy`, `load`, `import`, `tag`,
    /// `untag`, `delete`.
    pub action: &'static str,
    /// The object's id.
    pub id: String,
    /// Further facts, such as the name and the labels.
    pub attributes: BTreeMap<String, String>,
    /// When, nanoseconds since the epoch.
    pub at_ns: u64,
}

/// Where a node's events go. It outlives the engine, which is opened again when the node joins or leaves a swarm.
#[derive(Clone, Debug)]
pub struct EngineEvents(broadcast::Sender<EngineEvent>);

impl EngineEvents {
    /// Creates it without listeners.
    pub fn new() -> Self {
        Self(broadcast::channel(EVENTS_KEPT).0)
    }

    /// Subscribes to events from now on.
    pub fn subscribe(&self) -> broadcast::Receiver<EngineEvent> {
        self.0.subscribe()
    }

    /// Sends an event to all listeners.
    pub fn announce(&self, event: EngineEvent) {
        // Fails if nobody listens.
        drop(self.0.send(event));
    }
}

impl Default for EngineEvents {
    fn default() -> Self {
        Self::new()
    }
}
