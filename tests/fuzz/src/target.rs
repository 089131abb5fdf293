//! Makes a target a usual program while libFuzzer is left out, so that every build of the workspace compiles it.

/// Defines a `main` that runs the target on the files that its arguments name, such as an input that has failed.
#[cfg(not(feature = "libfuzzer"))]
#[macro_export]
macro_rules! fuzz_target {
    (|$input:ident: &$kind:ty| $body:block) => {
        fn main() -> std::io::Result<()> {
            $crate::replay(|$input: &$kind| $body)
        }
    };
}

/// What a target reads.
pub trait Input {
    /// None if the bytes are no such input.
    fn from_bytes(bytes: &[u8]) -> Option<&Self>;
}

impl Input for [u8] {
    fn from_bytes(bytes: &[u8]) -> Option<&Self> {
        Some(bytes)
    }
}

/// Like libFuzzer, it takes the longest valid text at the beginning.
impl Input for str {
    fn from_bytes(bytes: &[u8]) -> Option<&Self> {
        bytes.utf8_chunks().next().map(|chunk| chunk.valid())
    }
}

/// Runs a target on each file that the program's arguments name.
///
/// # Errors
/// If a file cannot be read.
pub fn replay<T: Input + ?Sized>(target: impl Fn(&T)) -> std::io::Result<()> {
    for path in std::env::args_os().skip(1) {
        T::from_bytes(&std::fs::read(path)?).into_iter().for_each(&target);
    }
    Ok(())
}
