//! Typed 128-bit ids, one type per kind of object.
//!
//! An id is a random value (UUID version 4, so that short prefixes differ), written as 25 base-36 digits like
//! Docker Swarm's ids. Users may refer to an object by its id, a unique prefix of the id, or its name.

use std::fmt;
use std::str::FromStr;

use crate::IdError;

/// Number of digits in a written id: 36^25 > 2^128 > 36^24.
pub const ID_DIGITS: usize = 25;

const ALPHABET: &[u8; 36] = b"0123456789abcdefghijklmnopqrstuvwxyz";

/// Writes `value` as 25 base-36 digits, most significant first.
pub fn to_base36(mut value: u128) -> [u8; ID_DIGITS] {
    let mut digits = [b'0'; ID_DIGITS];
    for digit in digits.iter_mut().rev() {
        *digit = ALPHABET[(value % 36) as usize];
        value /= 36;
    }
    digits
}

/// Reads up to 25 base-36 digits.
///
/// # Errors
/// If the text is empty or too long, has a character that is not a base-36 digit, or gives a value above
/// 2^128 - 1.
pub fn from_base36(text: &str) -> Result<u128, IdError> {
    if text.is_empty() || text.len() > ID_DIGITS {
        return Err(IdError::Length { text: text.into() });
    }
    let mut value: u128 = 0;
    for character in text.chars() {
        let digit = match character.to_digit(36) {
            Some(digit) if !character.is_ascii_uppercase() => digit,
            _ => return Err(IdError::Character { text: text.into(), character }),
        };
        value = value
            .checked_mul(36)
            .and_then(|shifted| shifted.checked_add(u128::from(digit)))
            .ok_or_else(|| IdError::Range { text: text.into() })?;
    }
    Ok(value)
}

macro_rules! id_types {
    ($($(#[$doc:meta])* $name:ident),+ $(,)?) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
        // The store's indexes hold ids in many small tuples. A 4-byte alignment avoids padding before the
        // 16-byte value.
        #[repr(Rust, packed(4))]
        pub struct $name(u128);

        impl $name {
            /// The id with this value. New values come from `skep_runtime`'s random numbers.
            pub const fn new(value: u128) -> Self {
                Self(value)
            }

            /// The numeric value.
            pub const fn value(self) -> u128 {
                self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
                let digits = to_base36(self.0);
                out.pad(std::str::from_utf8(&digits).unwrap_or_default())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(out, "{}({self})", stringify!($name))
            }
        }

        impl FromStr for $name {
            type Err = IdError;

            fn from_str(text: &str) -> Result<Self, IdError> {
                if text.len() != ID_DIGITS {
                    return Err(IdError::Length { text: text.into() });
                }
                from_base36(text).map(Self)
            }
        }
    )+};
}

id_types! {
    /// One swarm.
    ClusterId,
    /// One host in a swarm.
    NodeId,
    /// A group of services that were deployed together.
    StackId,
    ServiceId,
    /// One run of a service's container on one node.
    TaskId,
    /// A network that tasks attach to.
    NetworkId,
    /// The attachment of a standalone container to swarm networks.
    AttachmentId,
    SecretId,
    ConfigId,
    /// The record of a volume in one slot of a service.
    VolumeId,
    /// The volumes that are copied, saved and moved together.
    VolumeGroupId,
    /// A place for backups.
    BackupTargetId,
    /// A user or a token.
    CredentialId,
    /// An entry of the audit log.
    AuditId,
    /// The certificate for one name of routes.
    CertificateId,
    /// A call to one node that lasts as long as the user watches, such as following a log.
    CallId,
    /// The session of one agent with one dispatcher.
    SessionId,
}

/// The value of an id that follows from a name: FNV-1a with 128 bits.
pub(crate) fn hashed(bytes: impl Iterator<Item = u8>) -> u128 {
    const OFFSET: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
    const PRIME: u128 = (1 << 88) | 0x13b;
    bytes.fold(OFFSET, |hash, byte| (hash ^ u128::from(byte)).wrapping_mul(PRIME))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn shown_ids_read_back(value: u128) {
            let id = TaskId::new(value);
            prop_assert_eq!(id.to_string().len(), ID_DIGITS);
            prop_assert_eq!(id.to_string().parse::<TaskId>().unwrap(), id);
        }

        #[test]
        fn no_text_panics(text in ".{0,40}") {
            let _ = text.parse::<NodeId>();
            let _ = from_base36(&text);
        }
    }

    #[test]
    fn a_value_above_the_range_is_refused() {
        assert!(matches!("z".repeat(25).parse::<NodeId>(), Err(IdError::Range { .. })));
    }
}
