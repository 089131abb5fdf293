//! Notices when another process gives up a port that is to be published.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::{Duration, Instant};

use skep_model::Protocol;

use super::services::Key;
use crate::PortInUse;
use crate::kernel::reserve::is_free;

/// The pause between two tries doubles. A port that is being handed over, as the proxy does with port 80, is free almost at once.
const FIRST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

type Port = (Protocol, u16, IpAddr);

/// The published ports that other processes use.
#[derive(Debug, Default)]
pub(super) struct AwaitedPorts(BTreeMap<Port, Tries>);

#[derive(Debug)]
struct Tries {
    last: Instant,
    pause: Duration,
    was_free: bool,
}

impl AwaitedPorts {
    /// Notes which ports were refused when those of `keys` were reserved. None means all.
    pub(super) fn note(&mut self, keys: Option<&BTreeSet<Key>>, refused: &[PortInUse]) {
        let refused: BTreeSet<Port> =
            refused.iter().map(|port| (port.protocol, port.port, port.address)).collect();
        let was_tried = |(protocol, port, _): Port| {
            keys.is_none_or(|keys| keys.iter().any(|key| key.is_port(protocol, port)))
        };
        self.0.retain(|port, _| refused.contains(port) || !was_tried(*port));
        for port in refused {
            self.0.entry(port).or_insert_with(|| Tries {
                last: Instant::now(),
                pause: FIRST_PAUSE,
                was_free: false,
            });
        }
    }

    /// When the next port is to be tried.
    pub(super) fn due(&self) -> Option<Instant> {
        self.0.values().map(|tries| tries.last + tries.pause).min()
    }

    /// Tries the ports that are due. One has to be free twice in a row, so that a server which only restarts keeps it.
    pub(super) fn has_free_port(&mut self) -> bool {
        let now = Instant::now();
        let mut found = false;
        for ((protocol, port, address), tries) in &mut self.0 {
            if now < tries.last + tries.pause {
                continue;
            }
            let is_free = is_free(*protocol, *address, *port);
            found |= is_free && tries.was_free;
            let has_become_free = is_free && !tries.was_free;
            let pause = if has_become_free { tries.pause } else { LONGEST_PAUSE.min(2 * tries.pause) };
            *tries = Tries { last: now, pause, was_free: is_free };
        }
        found
    }
}
