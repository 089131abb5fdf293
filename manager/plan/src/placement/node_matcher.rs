//! Checks whether a node meets a service's placement constraints and platforms.

use skep_model::{Constraint, Node, Placement, Platform, StopReason};

/// The constraints and platforms of a placement, parsed once for many nodes. Resources used by other tasks
/// are not considered.
#[derive(Clone, Debug)]
pub struct NodeMatcher {
    /// None if one of them is invalid. Then no node matches.
    constraints: Option<Vec<Constraint>>,
    platforms: Vec<Platform>,
}

impl NodeMatcher {
    /// Parses a placement.
    pub fn new(placement: &Placement) -> Self {
        let constraints = placement.constraints.iter().map(|text| text.parse().ok()).collect();
        Self { constraints, platforms: placement.platforms.clone() }
    }

    /// Whether the node meets every constraint and has one of the platforms.
    pub fn node(&self, node: &Node) -> bool {
        self.constraints(node) && self.platform(node)
    }

    /// Whether the node meets every constraint.
    pub fn constraints(&self, node: &Node) -> bool {
        let meets = |all: &Vec<Constraint>| all.iter().all(|constraint| constraint.is_met_by(node));
        self.constraints.as_ref().is_some_and(meets)
    }

    /// Whether the node has one of the platforms.
    pub fn platform(&self, node: &Node) -> bool {
        self.platforms.is_empty() || self.platforms.iter().any(|platform| has_platform(node, platform))
    }

    /// The first constraint that the node does not meet; none if it meets all, or if one of them is invalid.
    pub fn first_unmet(&self, node: &Node) -> Option<&Constraint> {
        self.constraints.iter().flatten().find(|constraint| !constraint.is_met_by(node))
    }

    /// The part of the placement that the node does not meet, for users.
    pub(crate) fn stop_reason(&self, node: &Node) -> StopReason {
        let host = node.description.hostname.clone();
        match self.first_unmet(node) {
            Some(constraint) => StopReason::ConstraintUnmet { host, constraint: constraint.to_string() },
            None if self.constraints.is_some() => {
                StopReason::WrongPlatform { host, platforms: self.platform_words() }
            }
            None => StopReason::ConstraintInvalid,
        }
    }

    /// The platforms, for users.
    pub fn platform_words(&self) -> String {
        let word = |text: &str| if text.is_empty() { "any".to_owned() } else { text.to_owned() };
        let words = self
            .platforms
            .iter()
            .map(|platform| format!("{}/{}", word(&platform.os), word(&platform.architecture)));
        words.collect::<Vec<_>>().join(" or ")
    }
}

/// Whether the node has this platform. Empty fields of a platform match everything.
fn has_platform(node: &Node, platform: &Platform) -> bool {
    let same = |wanted: &str, has: &str| wanted.is_empty() || canonical(wanted) == canonical(has);
    same(&platform.architecture, &node.description.architecture) && same(&platform.os, &node.description.os)
}

/// Makes architecture names comparable: images say `amd64` where kernels say `x86_64`.
fn canonical(word: &str) -> &str {
    match word {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}
