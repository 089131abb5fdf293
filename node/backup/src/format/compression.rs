//! zstd for blobs and files.

use std::borrow::Cow;
use std::io::Read;
use std::panic::{AssertUnwindSafe, catch_unwind};

use zrip::{CompressContext, DecompressContext, FrameDecoder};

/// Higher ones save almost nothing on the files of a database.
const LEVEL: i32 = 1;
/// For less, the frame costs about what is saved.
const INPUT_MIN: usize = 128;
/// Only a tree or an index is larger. It may be too large for a second copy, or to keep a buffer for.
const BUFFERED_MAX: usize = 4 << 20;

/// Keeps its buffers from blob to blob: to get new pages from the kernel takes as long as to fill them.
#[derive(Default)]
pub(crate) struct Compressor {
    encoder: Option<CompressContext>,
    checker: Decompressor,
}

/// Likewise.
#[derive(Default)]
pub(crate) struct Decompressor(DecompressContext);

impl Compressor {
    /// None if the bytes are better stored as they are.
    ///
    /// The encoder is young. So its result is used only if it decompresses to the same bytes, and a panic is survived.
    pub(crate) fn compress(&mut self, plain: &[u8]) -> Option<Vec<u8>> {
        if plain.len() < INPUT_MIN {
            return None;
        }
        without_panic(|| {
            let mut encoder = self.encoder.take().or_else(|| CompressContext::new(LEVEL).ok())?;
            // Whoever reads a blob checks its SHA-256.
            encoder.set_content_checksum(false);
            let packed = encoder.compress(plain).ok()?;
            let is_good = packed.len() < plain.len() && self.checker.holds(&packed, plain);
            let packed = is_good.then(|| packed.into_owned());
            self.encoder = (plain.len() <= BUFFERED_MAX).then_some(encoder);
            packed
        })
    }
}

impl Decompressor {
    /// As [`decompress`].
    pub(crate) fn decompress(&mut self, packed: &[u8], max_bytes: usize) -> Option<Cow<'_, [u8]>> {
        if max_bytes > BUFFERED_MAX {
            return decompress(packed, max_bytes).map(Cow::Owned);
        }
        without_panic(|| self.0.decompress_with_limit(packed, max_bytes).ok())
    }

    fn holds(&mut self, packed: &[u8], plain: &[u8]) -> bool {
        if plain.len() <= BUFFERED_MAX {
            return self.decompress(packed, plain.len()).is_some_and(|found| *found == *plain);
        }
        let (mut decoder, mut buffer) = (FrameDecoder::with_limit(packed, plain.len()), [0; 8 << 10]);
        let is_same = plain.chunks(buffer.len()).all(|piece| {
            let found = &mut buffer[..piece.len()];
            decoder.read_exact(found).is_ok() && found == piece
        });
        is_same && decoder.read(&mut buffer).is_ok_and(|length| length == 0)
    }
}

/// As [`Compressor::compress`].
pub(crate) fn compress(plain: &[u8]) -> Option<Vec<u8>> {
    Compressor::default().compress(plain)
}

/// None if the bytes are not zstd, or if they hold more than `max_bytes`.
pub(crate) fn decompress(packed: &[u8], max_bytes: usize) -> Option<Vec<u8>> {
    without_panic(|| zrip::decompress_with_limit(packed, max_bytes).ok())
}

fn without_panic<T>(work: impl FnOnce() -> Option<T>) -> Option<T> {
    catch_unwind(AssertUnwindSafe(work)).ok()?
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{Rng, RngCore, SeedableRng};

    use super::*;

    /// Runs, repetitions and noise, of lengths and alphabets of all magnitudes.
    fn mixture(rng: &mut SmallRng) -> Vec<u8> {
        let length = INPUT_MIN + (rng.random_range(0..400_000) >> rng.random_range(0..8));
        let (longest, letters) = (2usize << rng.random_range(0..18), u8::MAX >> rng.random_range(0..8));
        let mut bytes = vec![1];
        while bytes.len() < length {
            let count = rng.random_range(1..longest);
            match rng.random_range(0..3) {
                0 => bytes.resize(bytes.len() + count, rng.random::<u8>() & letters),
                1 => bytes.extend((0..count).map(|_| rng.random::<u8>() & letters)),
                _ => {
                    let start = rng.random_range(0..bytes.len());
                    bytes.extend_from_within(start..bytes.len().min(start + count));
                }
            }
        }
        bytes
    }

    #[test]
    fn another_decoder_reads_what_is_written() {
        let (mut rng, mut compressor, mut count) = (SmallRng::seed_from_u64(1), Compressor::default(), 0);
        for round in 0..200 {
            let (plain, mut found) = (mixture(&mut rng), Vec::new());
            let Some(packed) = compressor.compress(&plain) else { continue };
            ruzstd::decoding::StreamingDecoder::new(&packed[..]).unwrap().read_to_end(&mut found).unwrap();
            assert!(found == plain, "{round}");
            count += 1;
        }
        assert!(count > 180, "{count}");
    }

    /// Version 0.5.0 has used that encoder. Its frames do not state their length, and their window may be longer.
    #[test]
    fn the_frames_of_ruzstd_are_read() {
        let (mut rng, mut decompressor) = (SmallRng::seed_from_u64(2), Decompressor::default());
        for round in 0..30 {
            let mut plain = mixture(&mut rng);
            plain.truncate(60_000);
            let packed =
                ruzstd::encoding::compress_to_vec(&plain[..], ruzstd::encoding::CompressionLevel::Fastest);
            assert!(decompressor.decompress(&packed, plain.len()).as_deref() == Some(&plain[..]), "{round}");
        }
    }

    #[test]
    fn noise_is_left_alone() {
        let mut noise = vec![0; 100_000];
        SmallRng::seed_from_u64(1).fill_bytes(&mut noise);
        assert!(compress(&noise).is_none());
        let text = b"the same words again, ".repeat(5000);
        assert!(compress(&text).unwrap().len() < 1000);
    }

    #[test]
    fn more_than_the_limit_is_refused() {
        let mut decompressor = Decompressor::default();
        for length in [1 << 20, 2 * BUFFERED_MAX] {
            let packed = compress(&vec![0; length]).unwrap();
            assert!(decompressor.decompress(&packed, length).is_some());
            assert!(!decompressor.holds(&packed, &vec![0; length - 1]));
            assert!(!decompressor.holds(&packed, &vec![1; length]));
            assert!(decompressor.decompress(&packed, length - 1).is_none());
            assert!(decompressor.decompress(&packed[..packed.len() / 2], length).is_none());
        }
    }
}
