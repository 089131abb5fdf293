//! Finds the `skep` binary.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The root directory of the workspace.
pub fn workspace() -> &'static Path {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.parent().and_then(Path::parent).unwrap_or(own)
}

/// The compose file of an example.
pub fn example(name: &str) -> PathBuf {
    workspace().join("stacks-examples").join(name).join("compose.yml")
}

/// The `skep` binary to test: the one named by `SKEP_TEST_BINARY`. By default, `tests/runner` builds that of
/// this workspace and names it.
///
/// # Panics
/// If none is named.
pub fn skep_binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| {
        std::env::var_os("SKEP_TEST_BINARY").expect("SKEP_TEST_BINARY names the program").into()
    })
}
