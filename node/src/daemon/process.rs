//! Prepares the daemon's process, and returns free memory to the kernel.

use std::time::Duration;

use nix::sys::signal::SigSet;
use skep_runtime::Env;

/// How often free memory is checked.
const LOOK: Duration = Duration::from_secs(3);

/// Unblocks signals that the parent blocked, raises the limit of open files, and lets the allocator keep
/// little free memory.
pub(crate) fn prepare() {
    if let Err(error) = skep_engine::raise_open_files() {
        tracing::warn!(%error, "the limit on open files was not raised: it may be too low for many containers");
    }
    if let Err(error) = SigSet::empty().thread_set_mask() {
        tracing::warn!(%error, "signals that the parent blocked stay blocked");
    }
    skep_allocator::keep_heap_small();
    skep_allocator::cache_freed_blocks();
}

/// Undoes what [`prepare`] changed and another program would inherit.
pub(crate) fn undo() {
    skep_engine::restore_open_files();
}

/// Returns free memory to the kernel after each burst of work.
pub(crate) async fn give_back(env: Env) {
    let mut trimmer = skep_allocator::Trimmer::default();
    loop {
        env.sleep(LOOK).await;
        trimmer.trim();
    }
}
