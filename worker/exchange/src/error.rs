//! Why an image did not arrive.

use skep_model::ImageHolder;
use thiserror::Error;

/// Why an image could not be had from other nodes.
#[derive(Debug, Error)]
pub enum ExchangeError {
    /// No node that has the image sent it.
    #[error("other nodes have it but did not send it: {}", reasons(.0))]
    Peers(Vec<(ImageHolder, PeerError)>),
    /// The image store refused the image, or its disk failed.
    #[error(transparent)]
    Image(#[from] skep_image::Error),
    /// The directory for unfinished layers cannot be used.
    #[error("cannot keep parts of the image in {dir}: {source}")]
    Directory {
        /// The directory.
        dir: String,
        source: std::io::Error,
    },
    /// The daemon is shutting down.
    #[error("the daemon is shutting down")]
    Stopped,
}

/// Why one node did not send something.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum PeerError {
    /// It cannot be reached, or the connection broke.
    #[error("cannot be reached ({0}): open this TCP port between all nodes")]
    Unreachable(String),
    /// It answered, but not as it should.
    #[error("answers: {0}")]
    Refused(String),
}

fn reasons(failed: &[(ImageHolder, PeerError)]) -> String {
    let reason = |(holder, error): &(ImageHolder, PeerError)| format!("{} {error}", holder.address);
    failed.iter().map(reason).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use skep_model::NodeId;

    use super::*;

    #[test]
    fn a_blocked_port_is_named() {
        let holder = ImageHolder { node: NodeId::new(1), address: "10.0.0.1:7946".into() };
        let error = ExchangeError::Peers(vec![(holder, PeerError::Unreachable("no route to host".into()))]);
        let text = "other nodes have it but did not send it: 10.0.0.1:7946 cannot be reached (no route to host): open this \
                    TCP port between all nodes";
        assert_eq!(error.to_string(), text);
    }
}
