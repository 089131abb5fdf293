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
}

impl Inquiry {
    /// Whether managers answer from what they know, without asking the nodes.
    #[must_use]
    pub fn is_passive(self) -> bool {
        matches!(self, Self::Recall | Self::Overlaps)
    }
}
