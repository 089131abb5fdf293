//! What the command line reads while it is attached: output in frames gives the same pieces however it arrives, or is
//! refused. The keys that detach are recognized however the terminal delivers them.
#![cfg_attr(feature = "libfuzzer", no_main)]

use bytes::Bytes;
use skep_client::{Channel, Frames};
use skep_fuzz::fuzz_target;
use skep_model::DetachKeys;

fuzz_target!(|bytes: &[u8]| {
    let (whole, open) = read(&[bytes]);
    let (parts, still_open) = read(&bytes.chunks(3).collect::<Vec<_>>());
    assert!(whole == parts && open == still_open, "the pieces depend on how the bytes arrive");
    let shown: usize = whole.iter().map(|(_, piece)| piece.len()).sum();
    assert!(shown <= bytes.len());

    // The first line chooses the keys, as `--detach-keys` does.
    let mut lines = bytes.splitn(2, |byte| *byte == b'\n');
    let (keys, typed) = (lines.next().unwrap_or_default(), lines.next().unwrap_or_default());
    let keys: DetachKeys = std::str::from_utf8(keys).unwrap_or_default().parse().unwrap_or_default();
    let (mut at_once, mut one_by_one) = (keys.clone(), keys);
    assert_eq!(at_once.filter(typed).1, typed.chunks(1).any(|byte| one_by_one.filter(byte).1));
});

/// All pieces of output, and whether the stream was not refused.
fn read(pieces: &[&[u8]]) -> (Vec<(Channel, Bytes)>, bool) {
    let (mut frames, mut output) = (Frames::default(), Vec::new());
    for piece in pieces {
        frames.push(piece);
        loop {
            match frames.next_frame() {
                Ok(Some(piece)) => output.push(piece),
                Ok(None) => break,
                Err(_) => return (output, false),
            }
        }
    }
    (output, true)
}
