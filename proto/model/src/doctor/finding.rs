//! A problem that `skep doctor` found.

use std::fmt;

use crate::{Check, NodeId, Severity};

/// One problem, described for users.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Finding {
    /// How bad it is.
    pub severity: Severity,
    /// The check that found it.
    pub check: Check,
    /// Where it is: a hostname, or two with an arrow between them. Empty until a manager fills it in, because
    /// a node reports only on itself.
    pub place: String,
    pub failed: String,
    /// The cause, as far as it is known.
    pub cause: String,
    /// What to do.
    pub fix: String,
    /// Tells it from other findings of the same check and place. Unlike the texts, it stays the same while it lasts.
    pub topic: String,
    pub bearing: Bearing,
    /// The nodes that report it, or whose loss would explain it.
    pub nodes: Vec<NodeId>,
    /// Whether a service has no ready task. That is a fault of the application, but its severity is that of a warning: programs that
    /// deploy only to a sound swarm must still deploy the fix.
    pub is_outage: bool,
    /// Whether it tells of something that is over. It is sent once, and at once.
    pub is_notice: bool,
}

/// What a finding means for alerts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Bearing {
    /// Somebody should be told.
    #[default]
    Incident,
    /// It follows from another finding, or from what an operator did. It neither opens an alert nor ends one.
    Explained,
    /// It is about how the swarm is set up.
    Advice,
}

impl Finding {
    /// Something that does not work.
    pub fn fault(check: Check, failed: impl Into<String>) -> Self {
        Self::new(Severity::Fault, check, failed.into())
    }

    /// Something that works badly, or may soon not work.
    pub fn warning(check: Check, failed: impl Into<String>) -> Self {
        Self::new(Severity::Warning, check, failed.into())
    }

    fn new(severity: Severity, check: Check, failed: String) -> Self {
        Self {
            severity,
            check,
            place: String::new(),
            failed,
            cause: String::new(),
            fix: String::new(),
            topic: String::new(),
            bearing: Bearing::default(),
            nodes: Vec::new(),
            is_outage: false,
            is_notice: false,
        }
    }

    /// Adds the cause.
    #[must_use]
    pub fn cause(self, cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), ..self }
    }

    /// Adds what to do about it.
    #[must_use]
    pub fn fix(self, fix: impl Into<String>) -> Self {
        Self { fix: fix.into(), ..self }
    }

    /// Adds where it is.
    #[must_use]
    pub fn at(self, place: impl Into<String>) -> Self {
        Self { place: place.into(), ..self }
    }

    /// Adds its topic.
    #[must_use]
    pub fn about(self, topic: impl Into<String>) -> Self {
        Self { topic: topic.into(), ..self }
    }

    /// Adds nodes that it depends on.
    #[must_use]
    pub fn on(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.nodes.extend(nodes);
        self
    }

    /// Marks it as advice, which is never sent as an alert.
    #[must_use]
    pub fn advice(self) -> Self {
        Self { bearing: Bearing::Advice, ..self }
    }

    /// Whether something does not work, of the swarm or of an application.
    pub fn is_fault(&self) -> bool {
        self.severity == Severity::Fault || self.is_outage
    }

    /// Identifies the problem from one checkup to the next.
    pub fn key(&self) -> String {
        let place = match (self.check, self.nodes.as_slice()) {
            // The two ends notice a broken path one after the other, which changes the arrow in its place.
            (Check::Paths, [one, other]) => format!("{}-{}", one.min(other), one.max(other)),
            _ => self.place.clone(),
        };
        format!("{}/{place}/{}", self.check, self.topic).trim_end_matches('/').to_owned()
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { severity, place, failed, cause, fix, .. } = self;
        write!(out, "{severity:<5}  {place}: {failed}; cause: {cause}; fix: {fix}")
    }
}
