//! One load as it is stored: the fields of [`UsageSample`] in their order, little-endian, and then the lower half of their
//! CRC-32.

use skep_rest::Load;

/// The size of a stored record.
pub(crate) const RECORD_BYTES: usize = 64;

/// What the node or one container used in some seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct UsageSample {
    /// When they ended, in seconds since 1970.
    pub(crate) until: u32,
    pub(crate) seconds: u16,
    /// The [`key`] of the container; 0 for the node.
    pub(crate) container: u64,
    /// The key of its service; 0 if it has none.
    pub(crate) service: u64,
    pub(crate) load: Load,
}

/// A short form of an id (FNV-1a); 0 for the empty one.
pub(crate) fn key(id: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    if id.is_empty() { 0 } else { id.bytes().fold(0xcbf2_9ce4_8422_2325, step) }
}

impl UsageSample {
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend(self.until.to_le_bytes());
        out.extend(self.seconds.to_le_bytes());
        out.extend(self.container.to_le_bytes());
        out.extend(self.service.to_le_bytes());
        out.extend(self.load.to_array().map(f32::to_le_bytes).as_flattened());
        out.extend(checksum(&out[start..]));
    }

    /// None if the bytes are damaged or were never written.
    pub(crate) fn decode(bytes: &[u8; RECORD_BYTES]) -> Option<Self> {
        let (fields, _) = bytes.split_last_chunk().filter(|(fields, sum)| checksum(fields) == **sum)?;
        let (until, rest) = fields.split_first_chunk()?;
        let (seconds, rest) = rest.split_first_chunk()?;
        let (container, rest) = rest.split_first_chunk()?;
        let (service, rest) = rest.split_first_chunk()?;
        let load: [[u8; 4]; 10] = rest.as_chunks().0.try_into().ok()?;
        Some(Self {
            until: u32::from_le_bytes(*until),
            seconds: u16::from_le_bytes(*seconds),
            container: u64::from_le_bytes(*container),
            service: u64::from_le_bytes(*service),
            load: Load::from_array(load.map(f32::from_le_bytes)),
        })
    }
}

fn checksum(fields: &[u8]) -> [u8; 2] {
    let [first, second, ..] = crc32fast::hash(fields).to_le_bytes();
    [first, second]
}
