//! zstd for blobs and files.

use std::io::Read;
use std::panic::catch_unwind;

use ruzstd::decoding::StreamingDecoder;
use ruzstd::encoding::{CompressionLevel, FrameCompressor, Matcher, Sequence};

use super::matcher::QuickMatcher;

/// For less, building the encoder's tables takes longer than all else that is done with a file.
const INPUT_MIN: usize = 4 << 10;
const SAMPLE_BYTES: usize = 16 << 10;
/// About what a match takes when it is encoded.
const MATCH_COST: usize = 3;

/// Whether a sample from the middle has enough repetitions to pay for the time of compressing.
pub(crate) fn is_promising(plain: &[u8]) -> bool {
    if plain.len() < INPUT_MIN {
        return false;
    }
    let length = plain.len().min(SAMPLE_BYTES);
    let mut matcher = QuickMatcher::new(length);
    matcher.commit_space(plain[(plain.len() - length) / 2..][..length].to_vec());
    let mut cost = 0;
    matcher.start_matching(|sequence| match sequence {
        Sequence::Triple { literals, .. } => cost += literals.len() + MATCH_COST,
        Sequence::Literals { literals } => cost += literals.len(),
    });
    cost < length * 2 / 3
}

/// None if the bytes are better stored as they are.
///
/// The encoder is young. So its result is used only if it decompresses to the same bytes, and a panic is survived.
pub(crate) fn compress(plain: &[u8]) -> Option<Vec<u8>> {
    if plain.len() < INPUT_MIN {
        return None;
    }
    let checked = || Some(encode(plain)).filter(|packed| packed.len() < plain.len() && holds(packed, plain));
    catch_unwind(checked).ok()?
}

/// Compares piece by piece, since a tree may be too large for a second copy.
fn holds(packed: &[u8], plain: &[u8]) -> bool {
    let Ok(mut decoder) = StreamingDecoder::new(packed) else { return false };
    let mut buffer = [0; 8 << 10];
    let is_same = plain.chunks(buffer.len()).all(|piece| {
        let found = &mut buffer[..piece.len()];
        decoder.read_exact(found).is_ok() && found == piece
    });
    is_same && decoder.read(&mut buffer).is_ok_and(|length| length == 0)
}

fn encode(plain: &[u8]) -> Vec<u8> {
    let mut packed = Vec::new();
    let matcher = QuickMatcher::new(plain.len());
    let mut encoder = FrameCompressor::new_with_matcher(matcher, CompressionLevel::Fastest);
    encoder.set_source(plain);
    encoder.set_drain(&mut packed);
    encoder.compress();
    packed
}

/// None if the bytes are not a zstd frame, or if it holds more than `max_bytes`.
pub(crate) fn decompress(packed: &[u8], max_bytes: usize) -> Option<Vec<u8>> {
    // The decoder fills its window before it gives anything out.
    let window = max_bytes.max(16 << 20) as u64;
    let decode = || {
        let decoder = StreamingDecoder::new_with_max_window_size(packed, window).ok()?;
        let mut plain = Vec::with_capacity(max_bytes.min(packed.len().saturating_mul(16)));
        decoder.take(max_bytes as u64 + 1).read_to_end(&mut plain).ok()?;
        (plain.len() <= max_bytes).then_some(plain)
    };
    catch_unwind(decode).ok()?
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
    fn the_encoder_copes_with_what_the_matcher_finds() {
        let mut rng = SmallRng::seed_from_u64(1);
        for round in 0..100 {
            let plain = mixture(&mut rng);
            assert!(decompress(&encode(&plain), plain.len()) == Some(plain), "{round}");
        }
    }

    #[test]
    fn noise_is_left_alone() {
        let mut noise = vec![0; 100_000];
        SmallRng::seed_from_u64(1).fill_bytes(&mut noise);
        assert!(!is_promising(&noise) && compress(&noise).is_none());
        let text = b"the same words again, ".repeat(5000);
        assert!(is_promising(&text) && compress(&text).unwrap().len() < 1000);
    }

    #[test]
    fn more_than_the_limit_is_refused() {
        let packed = compress(&vec![0; 1 << 20]).unwrap();
        assert!(decompress(&packed, 1 << 20).is_some());
        assert!(!holds(&packed, &[0; 100]) && !holds(&packed, &vec![1; 1 << 20]));
        assert!(decompress(&packed, (1 << 20) - 1).is_none());
        assert!(decompress(&packed[..packed.len() / 2], 1 << 20).is_none());
    }
}
