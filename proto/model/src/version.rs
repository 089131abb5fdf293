//! Which versions of Skep work together: this one and the last release.
//!
//! Nodes and clients check each other once, when they connect. No other code asks for a peer's version. What older versions
//! have stored is another matter: it always opens.

use semver::Version;

/// The version of this program.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The oldest version of a node or client that this one works with.
pub const LAST_RELEASE: Version = Version::new(0, 6, 0);

/// The first version whose managers guard the changes to services and stacks. Clients rely on that.
const FIRST_WITH_GUARDS: &str = "0.7.0";

/// Whether a client may leave it to a daemon of this version to refuse harmful changes.
#[must_use]
pub fn has_guards(version: &str) -> bool {
    !is_older(version, FIRST_WITH_GUARDS)
}

/// Whether a node or client of this version works with this program. One that states no version is older than all that do.
#[must_use]
pub fn is_supported(version: &str) -> bool {
    Version::parse(version).is_ok_and(|version| version >= LAST_RELEASE)
}

/// Whether `version` belongs to an earlier release than `other`. A release candidate counts as its release, and a text that
/// is no version comes before all that are.
#[must_use]
pub fn is_older(version: &str, other: &str) -> bool {
    let release =
        |text| Version::parse(text).ok().map(|version| (version.major, version.minor, version.patch));
    release(version) < release(other)
}

/// The refusal of a node or client that is older than the last release.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TooOld {
    /// A daemon, named as in "node a" or "the daemon".
    #[error(
        "{0} runs a version of Skep before {LAST_RELEASE}, which {VERSION} does not work with. Install {VERSION} there and on \
         any other host that is as old, and restart those daemons together, or upgrade them to {LAST_RELEASE} first"
    )]
    Daemon(String),
    /// A daemon of the last release that was to change a service or a stack.
    #[error(
        "{0} runs a version of Skep before {FIRST_WITH_GUARDS}, which leaves it to its own client to protect the data of \
         services. Nothing was changed: upgrade the swarm (\"skep swarm upgrade\"), or use the client of its version"
    )]
    Unguarded(String),
    /// The client that has called this daemon.
    #[error(
        "this client is older than Skep {LAST_RELEASE}, and the daemon has {VERSION}: install {VERSION} on this computer"
    )]
    Client,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_compare_as_numbers() {
        assert!(is_older("0.9.0", "0.10.0") && is_older("0.99.1", "1.0.0"));
        assert!(!is_older("0.2.0-rc1", "0.2.0") && !is_older("0.2.0", "0.2.0-rc1"));
        assert!(is_older("", "0.1.0") && !is_older("0.1.0", ""));
    }

    #[test]
    fn only_versions_since_the_last_release_are_supported() {
        for version in [VERSION, "0.6.0", "0.6.1", "0.10.0", "1.0.0-rc1"] {
            assert!(is_supported(version), "{version}");
        }
        for version in ["", "0.1.0", "0.5.0", "0.5.12"] {
            assert!(!is_supported(version), "{version}");
        }
    }
}
