//! The kinds of keys that lead to services, each with its own nft maps.

use crate::host::ruleset::{
    PUBLISHED, PUBLISHED_AT, PUBLISHED_AT_TARGETS, PUBLISHED_AT_TURNS, PUBLISHED_TARGETS, PUBLISHED_TURNS,
    VIP_TARGETS, VIP_TURNS, VIPS, destination,
};
use crate::kernel::family::{Family, octets};
use crate::kernel::nft::{Base, Expression, Field, MetaKey, Register, Set};

/// The kinds of keys that lead to services. Each has its own maps and its own way to read the key from a
/// packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyKind {
    /// A virtual address.
    Vip,
    /// A port on all addresses of the host.
    Port,
    /// A port on one address of the host.
    PortAt,
}

impl KeyKind {
    pub(crate) const ALL: [Self; 3] = [Self::Vip, Self::Port, Self::PortAt];

    /// The set with a number for each key that determines how a task is chosen.
    pub(crate) fn choices(self) -> &'static Set {
        match self {
            Self::Vip => &VIPS,
            Self::Port => &PUBLISHED,
            Self::PortAt => &PUBLISHED_AT,
        }
    }

    /// The map from a key and an index to a target.
    pub(crate) fn targets(self) -> &'static Set {
        match self {
            Self::Vip => &VIP_TARGETS,
            Self::Port => &PUBLISHED_TARGETS,
            Self::PortAt => &PUBLISHED_AT_TARGETS,
        }
    }

    /// The map to the chains that choose a task.
    pub(crate) fn chains(self) -> &'static Set {
        match self {
            Self::Vip => &VIP_TURNS,
            Self::Port => &PUBLISHED_TURNS,
            Self::PortAt => &PUBLISHED_AT_TURNS,
        }
    }

    /// Reads the key from a packet into the first registers, four bytes each. Also returns the next free
    /// register, for what follows the key in sets and maps.
    pub(super) fn read(self, family: Family) -> (Vec<Expression>, Register) {
        let mut behind = 0;
        let mut read = Vec::new();
        for field in self.choices().fields {
            let to = Register(behind);
            read.push(match field {
                Field::Address => destination(family, to),
                Field::Protocol => Expression::Meta { key: MetaKey::Layer4, to },
                Field::Port => port(to),
                _ => break,
            });
            behind += field.length(family) / 4;
        }
        (read, Register(behind))
    }

    /// Sends a packet to the chain that chooses its task, by the last byte of the address or port.
    pub(crate) fn find_turn(self, family: Family) -> Vec<Expression> {
        let register = Register(0);
        let read = match self {
            Self::Vip => destination(family, register),
            Self::Port | Self::PortAt => port(register),
        };
        let mask = self.chain_key(family, u8::MAX);
        let find = Expression::VerdictMap { set: self.chains().name, from: register };
        vec![read, Expression::Mask { register, mask }, find]
    }

    /// The last byte, in the form that the map of [`Self::chains`] uses.
    pub(super) fn chain_key(self, family: Family, last: u8) -> Vec<u8> {
        let mut key = match self {
            Self::Vip => octets(family.unspecified()),
            Self::Port | Self::PortAt => vec![0, 0],
        };
        if let Some(byte) = key.last_mut() {
            *byte = last;
        }
        key
    }

    /// Prefix of the names of its chains.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Vip => "vip",
            Self::Port => "port",
            Self::PortAt => "port-at",
        }
    }
}

fn port(to: Register) -> Expression {
    Expression::Payload { base: Base::Transport, offset: 2, length: 2, to }
}
