//! The types of values in nft sets and maps.

use crate::kernel::family::Family;

/// A part of a set's key or of a map's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Field {
    /// An address of the table's family.
    Address,
    /// A link's index.
    Link,
    /// A transport protocol.
    Protocol,
    Port,
    /// A number of four bytes in host byte order; the `nft` program shows it as a mark.
    Number,
}

impl Field {
    /// Length in a register in bytes; a multiple of four.
    pub(crate) fn length(self, family: Family) -> u32 {
        match self {
            Self::Address => u32::from(family.bits()) / 8,
            _ => 4,
        }
    }

    /// The `nft` program's number for the type, which it needs to list the set.
    pub(super) fn kind(self, family: Family) -> u32 {
        match (self, family) {
            (Self::Address, Family::V4) => 7,
            (Self::Address, Family::V6) => 8,
            (Self::Protocol, _) => 12,
            (Self::Port, _) => 13,
            (Self::Number, _) => 19,
            (Self::Link, _) => 20,
        }
    }
}
