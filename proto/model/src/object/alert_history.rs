//! The problems that were reported, and how far each receiver has got.

use crate::{Channel, ClusterId, NodeId, Receiver, Timestamp};

/// The open alerts, those that ended lately, and their delivery.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct AlertHistory {
    pub alerts: Vec<Alert>,
    pub deliveries: Vec<Delivery>,
}

/// A finding that has lasted long enough to be sent. Its texts are those of that moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Alert {
    /// The [`crate::Finding::key`].
    pub key: String,
    pub is_fault: bool,
    pub place: String,
    pub failed: String,
    pub cause: String,
    pub fix: String,
    /// It does not end while one of these nodes is not heard.
    pub nodes: Vec<NodeId>,
    /// When the problem was first seen.
    pub began_at: Timestamp,
    /// Since when it has not been seen; none while the alert is open.
    pub ended_at: Option<Timestamp>,
    /// When it was opened, got worse or was closed. It orders the changes, even if the clock goes back.
    pub changed_at: Timestamp,
    /// How often in a row it came back soon after its end.
    pub relapses: u32,
}

/// What one receiver has got.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Delivery {
    /// The [`Receiver::id`].
    pub receiver: u64,
    /// It has all changes up to this [`Alert::changed_at`].
    pub sent_until: Timestamp,
    /// Why the last attempt failed; empty if it did not. It holds no part of the URL.
    pub error: String,
    /// The first of the failed attempts in a row.
    pub failing_since: Timestamp,
}

/// One message to a receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The same if the same message is sent again.
    pub id: String,
    pub swarm: ClusterId,
    /// Those that have changed. A test and a heartbeat have none.
    pub alerts: Vec<Alert>,
}

/// Why a message has not reached all of a receiver. The text holds no part of the URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendFailure {
    pub reason: String,
    /// Whether other recipients have it, so that it must not be sent again.
    pub reached_others: bool,
}

impl From<String> for SendFailure {
    fn from(reason: String) -> Self {
        Self { reason, reached_others: false }
    }
}

impl AlertHistory {
    pub fn delivery(&self, receiver: &Receiver) -> Option<&Delivery> {
        self.deliveries.iter().find(|delivery| delivery.receiver == receiver.id)
    }

    /// The alerts whose last change the receiver has not got, without those that ended before it was added.
    pub fn unsent<'a>(&'a self, receiver: &'a Receiver) -> impl Iterator<Item = &'a Alert> {
        let sent_until = self.delivery(receiver).map(|delivery| delivery.sent_until);
        let is_unsent = move |alert: &&Alert| {
            receiver.channel != Channel::Heartbeat
                && sent_until.is_none_or(|until| alert.changed_at > until)
                && (alert.ended_at.is_none() || alert.changed_at > receiver.added_at)
        };
        self.alerts.iter().filter(is_unsent)
    }

    /// Notes the outcome of an attempt to send a notice to a receiver.
    pub fn note_attempt(
        &mut self,
        receiver: &Receiver,
        sent: &Notice,
        failure: Option<SendFailure>,
        now: Timestamp,
    ) {
        let old = self.deliveries.extract_if(.., |delivery| delivery.receiver == receiver.id).next();
        let old = Delivery { receiver: receiver.id, ..old.unwrap_or_default() };
        let is_sent = failure.as_ref().is_none_or(|failure| failure.reached_others);
        let changes = sent.alerts.iter().map(|alert| alert.changed_at);
        let sent_until = if is_sent { changes.fold(old.sent_until, Ord::max) } else { old.sent_until };
        self.deliveries.push(match failure {
            Some(failure) => {
                let failing_since = if old.error.is_empty() { now } else { old.failing_since };
                Delivery { receiver: receiver.id, sent_until, error: failure.reason, failing_since }
            }
            None => Delivery { receiver: receiver.id, sent_until, ..Delivery::default() },
        });
        self.deliveries.sort_by_key(|delivery| delivery.receiver);
    }
}
