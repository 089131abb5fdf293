//! The nft chains that choose a task.

use super::{Key, KeyKind};
use crate::kernel::family::{Family, octets};
use crate::kernel::nft::Element;

/// A chain that chooses tasks for all keys of a kind with the same last byte. Each kind has at most 256
/// chains, however many services there are, because for each new rule the kernel checks all rules of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ChoiceChain {
    pub(super) kind: KeyKind,
    last: u8,
}

impl ChoiceChain {
    /// The chain for this key.
    pub(super) fn of(key: Key) -> Self {
        let last = match key {
            Key::Vip(vip) => octets(vip).last().copied().unwrap_or(0),
            Key::Port(_, port, _) => port.to_be_bytes()[1],
        };
        Self { kind: key.kind(), last }
    }

    /// The name of its chain.
    pub(super) fn name(self) -> String {
        format!("{}-{}", self.kind.name(), self.last)
    }

    /// The map element that leads to the chain, in a table of this family.
    pub(super) fn element(self, family: Family) -> Element {
        Element::Chain { key: self.kind.chain_key(family, self.last), chain: self.name() }
    }
}
