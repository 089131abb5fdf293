//! The two links to other nodes, and the constants that distinguish them.

/// The two links to other nodes. They work in the same way, side by side, and their entries in the kernel are
/// kept apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    /// VXLAN, for networks that are not encrypted.
    Unencrypted,
    /// WireGuard (see `wireguard/`), for encrypted networks.
    Encrypted,
}

impl Kind {
    pub(crate) const ALL: [Self; 2] = [Self::Unencrypted, Self::Encrypted];
    /// The bits of a link's group that both links share.
    pub(crate) const GROUP_MASK: u32 = !1;
    pub(crate) const ON_KERNEL_WIREGUARD: &str = "skep-wg-vx";

    /// The link's name.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Unencrypted => "skep-vx",
            Self::Encrypted => "skep-wg",
        }
    }

    /// All names that the link may have. That on top of the kernel's WireGuard has its own, because it exists beside the
    /// other while one takes over.
    pub(crate) const fn names(self) -> &'static [&'static str] {
        match self {
            Self::Unencrypted => const { &[Self::Unencrypted.name()] },
            Self::Encrypted => const { &[Self::Encrypted.name(), Self::ON_KERNEL_WIREGUARD] },
        }
    }

    /// The group of the link ("sv", "sw"); the rules match on it.
    pub(crate) fn group(self) -> u32 {
        match self {
            Self::Unencrypted => 0x7376,
            Self::Encrypted => 0x7377,
        }
    }

    /// Prefix of the hardware addresses on the link; locally administered. On both links its last two bytes
    /// are those of the unencrypted link's marks. The rules use them to store where a connection came from.
    pub(crate) fn mac_prefix(self) -> [u8; 4] {
        let [first, second] = Self::Unencrypted.mark_prefix();
        match self {
            Self::Unencrypted => [0x02, 0x78, first, second],
            Self::Encrypted => [0x02, 0x79, first, second],
        }
    }

    /// The first bytes of a mark that leads back through the link, in memory order ("sk", "sl").
    pub(crate) fn mark_prefix(self) -> [u8; 2] {
        match self {
            Self::Unencrypted => [0x73, 0x6b],
            Self::Encrypted => [0x73, 0x6c],
        }
    }

    /// The upper half of the numbers of the routing tables for such marks ("sk", "sl").
    pub(crate) fn table_prefix(self) -> u32 {
        match self {
            Self::Unencrypted => 0x736b_0000,
            Self::Encrypted => 0x736c_0000,
        }
    }
}
