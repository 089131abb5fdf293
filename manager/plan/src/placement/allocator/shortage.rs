//! The reasons why a network has no address to allocate.

use skep_model::{TaskError, Timestamp};

use crate::rounds::reconciler::Plan;

/// Why no address could be allocated on a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shortage {
    /// The network was removed.
    NoNetwork,
    /// The network has no subnet yet.
    NoSubnet,
    /// Every address is in use.
    Full,
    /// The free addresses were released recently. The first one is available at this time.
    Resting(Timestamp),
}

impl Shortage {
    /// The message for users; `network` is the network's name. It contains no time, because a changing text
    /// would be written to the store again and again.
    pub(crate) fn error(self, network: String) -> TaskError {
        match self {
            Self::NoNetwork => TaskError::NetworkRemoved { network },
            Self::NoSubnet => TaskError::NetworkWithoutSubnet { network },
            Self::Full => TaskError::NetworkFull { network },
            Self::Resting(_) => TaskError::AddressesResting { network },
        }
    }

    /// Schedules another plan if waiting helps.
    pub(crate) fn wake(self, plan: &mut Plan) {
        if let Self::Resting(end) = self {
            plan.wake(end);
        }
    }
}
