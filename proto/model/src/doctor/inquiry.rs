//! The kinds of checkups that can be requested from managers.

/// What `skep doctor` requests from the managers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Inquiry {
    /// All nodes check themselves now.
    #[default]
    Look,
    /// As `Look`, and they also repair what they can.
    Repair,
    /// No new checks: return what nodes measured in the background on the paths between them. This is about
    /// half a minute old at most.
    Recall,
    /// No new checks: return only the networks that overlap addresses or routes of nodes.
    Overlaps,
    /// Return the findings from which alerts are made. They come from cheap checks, and are some seconds old.
    Routine,
}

impl Inquiry {
    /// Whether managers answer without a full checkup of the nodes.
    #[must_use]
    pub fn is_passive(self) -> bool {
        matches!(self, Self::Recall | Self::Overlaps | Self::Routine)
    }
}
