//! Who is told of the swarm's problems, and what they were told.

use crate::{AlertHistory, ClusterId, Content, Meta, Timestamp};

/// The receivers of alerts, the silences, and what was sent. A swarm has at most one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Alerting {
    pub id: ClusterId,
    pub meta: Meta,
    pub receivers: Vec<Receiver>,
    pub silences: Vec<Silence>,
    /// Only the leader adds to it.
    pub history: AlertHistory,
}

/// A place to which alerts are sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Receiver {
    /// Tells it from an earlier receiver with the same name.
    pub id: u64,
    pub name: String,
    pub channel: Channel,
    /// Whoever knows it can send messages there, so no part of it leaves the managers.
    pub url: Content,
    /// The key with which a webhook's messages are signed.
    pub signing_key: Content,
    pub added_at: Timestamp,
}

/// The format and protocol of a receiver.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Channel {
    #[default]
    Webhook,
    Slack,
    Ntfy,
    Mail,
    /// It gets no alerts, but a request each minute. It is for a service that notices when they stop.
    Heartbeat,
}

/// A time in which no new alerts are sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Silence {
    /// The node, stack, service or other place of a finding. Empty for all.
    pub place: String,
    pub until: Timestamp,
}

impl Alerting {
    pub fn new(id: ClusterId) -> Self {
        Self {
            id,
            meta: Meta::default(),
            receivers: Vec::new(),
            silences: Vec::new(),
            history: AlertHistory::default(),
        }
    }

    pub fn receiver(&self, name: &str) -> Option<&Receiver> {
        self.receivers.iter().find(|receiver| receiver.name == name)
    }
}

impl Channel {
    pub const ALL: [Self; 5] = [Self::Webhook, Self::Slack, Self::Ntfy, Self::Mail, Self::Heartbeat];

    pub fn word(self) -> &'static str {
        match self {
            Self::Webhook => "webhook",
            Self::Slack => "slack",
            Self::Ntfy => "ntfy",
            Self::Mail => "mail",
            Self::Heartbeat => "heartbeat",
        }
    }
}

impl Silence {
    /// A stack's name covers its services and volumes, and a node's name the paths from and to it.
    pub fn covers(&self, place: &str) -> bool {
        let is_within = |name: &str| {
            name.strip_prefix(&self.place).is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
        };
        self.place.is_empty() || place.split(' ').any(is_within)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silence_covers_whole_names() {
        let places = ["shop", "shop_web", "shopping", "a <-> shop", "my_shop"];
        let covered = |name: &str| {
            let silence = Silence { place: name.into(), ..Silence::default() };
            places.map(|place| silence.covers(place))
        };
        assert_eq!(covered("shop"), [true, true, false, true, false]);
        assert_eq!(covered(""), [true; 5]);
    }
}
