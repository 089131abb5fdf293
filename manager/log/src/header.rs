//! The header of every file: its type, the number of its key, and a tag that proves that the key is the right
//! one.
//!
//! ```text
//! 0  magic 8 | 8 format 1 | 9 key number 1 | 10 zero 6 | 16 first index 8 | 24 salt 32 | 56 tag 16 | 72 crc32 4
//! ```
//! Numbers are little endian. The tag authenticates the bytes before it; it is made by sealing an empty
//! message.

use crate::cipher::{Cipher, HEADER_NONCE, SALT, TAG, random_salt};
use crate::error::Error;
use crate::key::Key;
use crate::keys::Keys;

/// Length of the header in bytes.
pub(crate) const HEADER: usize = 76;
/// Length of the header up to and including the key number, in bytes.
pub(crate) const KEY_NUMBER_END: usize = 10;
/// The newest format that can be read. The file layout is the same in all formats; only the stored content
/// differs.
pub(crate) const FORMAT: u8 = 11;

/// The type of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Magic {
    Segment,
    Sealed,
}

impl Magic {
    fn bytes(self) -> &'static [u8; 8] {
        match self {
            Self::Segment => b"SKEPLOGS",
            Self::Sealed => b"SKEPSEAL",
        }
    }
}

/// Why a header was refused.
#[derive(Debug)]
pub(crate) enum Refused {
    /// The header is incomplete, is of another file type, or its checksum is wrong.
    Broken(&'static str),
    WrongKey {
        found: u8,
    },
    Format {
        found: u8,
    },
    Crypto(Error),
}

impl Refused {
    /// The error for a file that must have a valid header.
    pub(crate) fn into_error(self, file: String, keys: &Keys) -> Error {
        match self {
            Self::Broken(reason) => Error::Damaged { file, offset: 0, reason: reason.to_owned() },
            Self::WrongKey { found } => Error::WrongKey { file, found, given: keys.current().number() },
            Self::Format { found } => Error::Format { file, found, supported: FORMAT },
            Self::Crypto(error) => error,
        }
    }
}

/// Creates a header with a new salt.
pub(crate) fn create(
    magic: Magic,
    (key, format): (&Key, u8),
    first: u64,
) -> Result<(Vec<u8>, Cipher), Error> {
    let salt = random_salt()?;
    let cipher = Cipher::derive(key, &salt)?;
    let mut bytes = Vec::with_capacity(HEADER);
    bytes.extend_from_slice(magic.bytes());
    bytes.extend_from_slice(&[format, key.number(), 0, 0, 0, 0, 0, 0]);
    bytes.extend_from_slice(&first.to_le_bytes());
    bytes.extend_from_slice(&salt);
    let tag = cipher.seal(HEADER_NONCE, &bytes, &mut [])?;
    bytes.extend_from_slice(&tag);
    bytes.extend_from_slice(&crc32fast::hash(&bytes).to_le_bytes());
    Ok((bytes, cipher))
}

/// The number of the key that a file was sealed with; `None` when the bytes are not the start of a log file.
pub(crate) fn key_number(bytes: &[u8; KEY_NUMBER_END]) -> Option<u8> {
    [Magic::Segment, Magic::Sealed].iter().any(|magic| bytes.starts_with(magic.bytes())).then_some(bytes[9])
}

/// Reads a header. Returns the file's cipher, the number of its key and its first index.
pub(crate) fn read(magic: Magic, keys: &Keys, bytes: &[u8]) -> Result<(Cipher, u8, u64), Refused> {
    let Some(bytes) = bytes.first_chunk::<HEADER>() else {
        return Err(Refused::Broken("the file ends within its header"));
    };
    let (body, crc) = bytes.split_at(HEADER - 4);
    if crc32fast::hash(body).to_le_bytes() != crc {
        return Err(Refused::Broken("the header's checksum is wrong"));
    }
    if &body[..8] != magic.bytes() {
        return Err(Refused::Broken("this is a file of another type"));
    }
    if body[8] > FORMAT || body[8] == 0 {
        return Err(Refused::Format { found: body[8] });
    }
    let found = body[9];
    let mut first = [0; 8];
    first.copy_from_slice(&body[16..24]);
    let mut salt = [0; SALT];
    salt.copy_from_slice(&body[24..56]);
    let key = keys.find(found).ok_or(Refused::WrongKey { found })?;
    let cipher = Cipher::derive(&key, &salt).map_err(Refused::Crypto)?;
    if cipher.open(HEADER_NONCE, &body[..56], &body[56..56 + TAG]).is_none() {
        return Err(Refused::WrongKey { found });
    }
    keys.raise_format(body[8]);
    Ok((cipher, found, u64::from_le_bytes(first)))
}
