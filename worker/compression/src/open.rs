//! Recognizes compressed streams.

use std::io::{self, BufReader, Cursor, Read};

use bzip2::bufread::MultiBzDecoder;
use flate2::bufread::MultiGzDecoder;
use lzma_rust2::XzReader;

use crate::BUFFER_BYTES;
use crate::zstd::Zstd;

const MAGIC_BYTES: usize = 6;
const GZIP: &[u8] = &[0x1f, 0x8b];
const ZSTD: &[u8] = &[0x28, 0xb5, 0x2f, 0xfd];
const XZ: &[u8] = &[0xfd, b'7', b'z', b'X', b'Z', 0];
const BZIP2: &[u8] = b"BZh";
/// The first byte of a bzip2 block, which begins with digits of pi.
const BZIP2_BLOCK: u8 = 0x31;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Plain,
    Gzip,
    Bzip2,
    Xz,
    Zstd,
}

impl Format {
    /// The format of a stream that starts so.
    fn of(start: &[u8]) -> Self {
        if start.starts_with(GZIP) {
            Self::Gzip
        } else if start.starts_with(BZIP2) && start.get(4) == Some(&BZIP2_BLOCK) {
            Self::Bzip2
        } else if start.starts_with(XZ) {
            Self::Xz
        } else if start.starts_with(ZSTD) || is_skippable(start) {
            Self::Zstd
        } else {
            Self::Plain
        }
    }
}

/// Whether a stream that starts so is compressed with a format that [`open`] reads.
pub fn is_compressed(start: &[u8]) -> bool {
    Format::of(start) != Format::Plain
}

/// The uncompressed bytes of a stream that is plain or compressed with gzip, bzip2, xz or zstd.
///
/// # Errors
/// When it cannot be read. Damage shows while the result is read.
pub fn open<'a>(source: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    decoder(Box::new(source))
}

/// Not generic, so that the decoders are compiled once, and with this crate's optimisation.
fn decoder<'a>(mut source: Box<dyn Read + 'a>) -> io::Result<Box<dyn Read + 'a>> {
    let mut start = Vec::with_capacity(MAGIC_BYTES);
    source.by_ref().take(MAGIC_BYTES as u64).read_to_end(&mut start)?;
    let format = Format::of(&start);
    let whole = BufReader::with_capacity(BUFFER_BYTES, Cursor::new(start).chain(source));
    Ok(match format {
        Format::Plain => Box::new(whole),
        Format::Gzip => Box::new(MultiGzDecoder::new(whole)),
        Format::Bzip2 => Box::new(MultiBzDecoder::new(whole)),
        Format::Xz => Box::new(XzReader::new(whole, true)),
        Format::Zstd => Box::new(Zstd::new(whole)),
    })
}

/// Whether it starts with a zstd frame without content (RFC 8878, section 3.1.2).
fn is_skippable(start: &[u8]) -> bool {
    matches!(start, [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..])
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use bzip2::write::BzEncoder;
    use flate2::{Compression, write::GzEncoder};
    use lzma_rust2::{XzOptions, XzWriter};
    use ruzstd::encoding::{CompressionLevel, compress_to_vec};

    use super::*;

    fn read(bytes: &[u8]) -> io::Result<Vec<u8>> {
        let mut plain = Vec::new();
        open(bytes)?.read_to_end(&mut plain)?;
        Ok(plain)
    }

    #[test]
    fn each_form_is_read_also_in_several_members() {
        let text = b"some text ".repeat(50_000);
        assert_eq!(read(&text).unwrap(), text);
        assert_eq!(read(b"").unwrap(), b"");
        let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
        gzip.write_all(&text).unwrap();
        let gzip = gzip.finish().unwrap();
        assert_eq!(read(&gzip).unwrap(), text);
        assert_eq!(read(&gzip.repeat(2)).unwrap(), text.repeat(2));
        let zstd = compress_to_vec(text.as_slice(), CompressionLevel::Fastest);
        let skippable = [0x50, 0x2a, 0x4d, 0x18, 3, 0, 0, 0, 1, 2, 3].as_slice();
        assert_eq!(read(&[skippable, &zstd, skippable, &zstd].concat()).unwrap(), text.repeat(2));
        let mut bzip2 = BzEncoder::new(Vec::new(), bzip2::Compression::fast());
        bzip2.write_all(&text).unwrap();
        assert_eq!(read(&bzip2.finish().unwrap().repeat(2)).unwrap(), text.repeat(2));
        let mut xz = XzWriter::new(Vec::new(), XzOptions::with_preset(1)).unwrap();
        xz.write_all(&text).unwrap();
        assert_eq!(read(&xz.finish().unwrap().repeat(2)).unwrap(), text.repeat(2));
    }

    #[test]
    fn what_is_cut_or_unknown_is_an_error() {
        let zstd = compress_to_vec(b"text".repeat(100).as_slice(), CompressionLevel::Fastest);
        assert!(read(&zstd[..zstd.len() - 1]).is_err());
        let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
        gzip.write_all(b"text").unwrap();
        let gzip = gzip.finish().unwrap();
        assert!(read(&gzip[..gzip.len() - 1]).is_err());
        assert!(read(XZ).is_err() && read(b"BZh91AY&SY").is_err());
    }
}
