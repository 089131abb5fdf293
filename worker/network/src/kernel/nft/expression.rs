//! The expressions that rules consist of.

use crate::kernel::netlink::Message;

/// The place of a value that expressions read or write: one of sixteen registers of four bytes, counted from
/// zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Register(pub(crate) u32);

impl Register {
    /// `NFT_REG32_00` and up. These registers of four bytes share their memory with those of sixteen bytes.
    pub(super) fn number(self) -> u32 {
        8 + self.0
    }
}

/// `NFT_META_*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MetaKey {
    Mark = 3,
    InterfaceIn = 4,
    Layer4 = 16,
    GroupIn = 21,
    GroupOut = 22,
}

/// `NFT_CT_*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CtKey {
    State = 0,
    Direction = 1,
    Status = 2,
    Mark = 3,
    Zone = 17,
    SourceIpv4 = 19,
    DestinationIpv4 = 20,
    SourceIpv6 = 21,
    DestinationIpv6 = 22,
}

/// The header that a payload's offset is relative to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Base {
    Link = 0,
    Network = 1,
    Transport = 2,
}

/// What happens to a packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Drop,
    Accept,
    Goto(String),
    /// Continues in that chain and returns if it does not decide.
    Jump(String),
}

impl Verdict {
    /// Appends the verdict to a data attribute (`NFTA_VERDICT_*`).
    pub(crate) fn encode(&self, message: &mut Message) {
        let code: i32 = match self {
            Self::Drop => 0,
            Self::Accept => 1,
            Self::Jump(_) => -3,
            Self::Goto(_) => -4,
        };
        message.nest(2, |verdict| {
            verdict.be32(1, code.cast_unsigned());
            if let Self::Goto(chain) | Self::Jump(chain) = self {
                verdict.text(2, chain);
            }
        });
    }
}

/// One expression of a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Expression {
    Meta {
        key: MetaKey,
        to: Register,
    },
    /// Sets a property of the packet to the register's value.
    SetMeta {
        key: MetaKey,
        from: Register,
    },
    Ct {
        key: CtKey,
        to: Register,
    },
    /// The address that the packet's connection leads to after all translation, which is the source address
    /// of its replies.
    LeadsTo {
        to: Register,
    },
    /// The address that the packet's connection was opened to, before any translation.
    AskedFor {
        to: Register,
    },
    /// Sets a property of the packet's connection to the register's value.
    SetCt {
        key: CtKey,
        from: Register,
    },
    /// Sets the connection tracking zone for packets in the original direction; replies are looked up in zone
    /// 0. Must come before connection tracking sees the packet.
    SetOriginalZone {
        from: Register,
    },
    Payload {
        base: Base,
        offset: u32,
        length: u32,
        to: Register,
    },
    /// The next hop of the packet's route, or the destination itself if it is on the link.
    NextHop {
        to: Register,
    },
    /// The type of the destination address (`RTN_*`), in host byte order.
    DestinationKind {
        to: Register,
    },
    /// The same for the source address.
    SourceKind {
        to: Register,
    },
    /// Continues only if the register contains `value`; without `equal`, only if it does not.
    Compare {
        from: Register,
        equal: bool,
        value: Vec<u8>,
    },
    Mask {
        register: Register,
        mask: Vec<u8>,
    },
    /// Flips these bits.
    Flip {
        register: Register,
        bits: Vec<u8>,
    },
    /// Looks up a key in a named set: continues only if it is in the set; with `inverted`, only if it is not.
    Member {
        set: &'static str,
        from: Register,
        inverted: bool,
    },
    /// Looks up a key in a named map: continues with the value, only if the key exists.
    Map {
        set: &'static str,
        from: Register,
        to: Register,
    },
    /// Looks up a verdict in a named map.
    VerdictMap {
        set: &'static str,
        from: Register,
    },
    Immediate {
        to: Register,
        value: Vec<u8>,
    },
    /// A counter that is incremented with each packet and runs from 0 to below `modulus`; in host byte order.
    Next {
        modulus: u32,
        to: Register,
    },
    /// The hash of `length` bytes, modulo `modulus`, in host byte order.
    Hash {
        from: Register,
        length: u32,
        modulus: u32,
        to: Register,
    },
    /// Changes the destination to the address in the register and, if given, the port in the other register.
    Dnat {
        address: Register,
        port: Option<Register>,
    },
    /// Changes the source to the address in the register.
    Snat {
        address: Register,
    },
    Masquerade,
    /// Excludes the packet from connection tracking. Must come before connection tracking sees the packet.
    NoTrack,
    RejectReset,
    /// Answers with an ICMP port unreachable.
    RejectPort,
    End(Verdict),
}
