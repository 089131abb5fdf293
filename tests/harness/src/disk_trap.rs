//! Fills the small disk of a host at a chosen write, whichever process makes it.
//!
//! fanotify reports the writes, and holds up each `open` until those before it are counted. The disk is filled by making
//! it as small as its content, which takes no time.

#![expect(unsafe_code, reason = "nix is built without fanotify")]

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use nix::libc;
use nix::mount::{MsFlags, mount};
use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::statvfs::statvfs;

use crate::Host;

/// The length of `struct fanotify_event_metadata`.
const EVENT_BYTES: usize = 24;

/// The disk has room again when this is dropped.
#[derive(Debug)]
pub struct DiskTrap {
    directory: PathBuf,
    /// The mount options that undo it.
    limits: String,
    has_sprung: Arc<AtomicBool>,
    is_over: Arc<AtomicBool>,
    counting: Option<JoinHandle<()>>,
}

impl DiskTrap {
    /// After so many more writes, the disk of [`Host::limit_disk`] has no free block; with `inodes`, no free inode either.
    ///
    /// # Panics
    /// If the kernel lacks fanotify with permission events.
    pub fn set(host: &Host, writes: usize, inodes: bool) -> Self {
        let directory = host.path("data");
        let disk = statvfs(&directory).expect("a disk");
        let limits = format!("nr_blocks={},nr_inodes={}", disk.blocks(), disk.files());
        let (has_sprung, is_over) = (Arc::new(AtomicBool::new(writes == 0)), Arc::<AtomicBool>::default());
        if writes == 0 {
            fill(&directory, inodes);
        }
        let counting = (writes > 0).then(|| {
            let (events, directory) = (watch(&directory), directory.clone());
            let (has_sprung, is_over) = (Arc::clone(&has_sprung), Arc::clone(&is_over));
            std::thread::spawn(move || {
                if count(&events, writes, &is_over) {
                    fill(&directory, inodes);
                    has_sprung.store(true, Ordering::Relaxed);
                }
            })
        });
        Self { directory, limits, has_sprung, is_over, counting }
    }

    /// Whether the disk has been filled.
    pub fn has_sprung(&self) -> bool {
        self.has_sprung.load(Ordering::Relaxed)
    }
}

impl Drop for DiskTrap {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        drop(self.counting.take().map(JoinHandle::join));
        if let Err(error) = remount(&self.directory, &self.limits) {
            eprintln!("{} stays full: {error}", self.directory.display());
        }
    }
}

fn watch(directory: &Path) -> File {
    // SAFETY: the call takes no pointer, and nothing else owns the descriptor that it returns.
    let events = unsafe {
        let fd = libc::fanotify_init(libc::FAN_CLASS_CONTENT | libc::FAN_CLOEXEC, libc::O_CLOEXEC as u32);
        assert!(fd >= 0, "fanotify: {}", std::io::Error::last_os_error());
        File::from_raw_fd(fd)
    };
    let (flags, mask) =
        (libc::FAN_MARK_ADD | libc::FAN_MARK_FILESYSTEM, libc::FAN_MODIFY | libc::FAN_OPEN_PERM);
    let top = File::open(directory).expect("a directory");
    // SAFETY: both descriptors are open. Without a path, the second one is marked.
    let marked =
        unsafe { libc::fanotify_mark(events.as_raw_fd(), flags, mask, top.as_raw_fd(), std::ptr::null()) };
    assert!(marked == 0, "fanotify: {}", std::io::Error::last_os_error());
    events
}

/// Returns true after so many writes. Whoever opens a file then waits until `events` is closed.
fn count(mut events: &File, mut writes: usize, is_over: &AtomicBool) -> bool {
    while writes > 0 && !is_over.load(Ordering::Relaxed) {
        let mut event = [0; EVENT_BYTES];
        let is_ready = poll(&mut [PollFd::new(events.as_fd(), PollFlags::POLLIN)], 20_u8) == Ok(1);
        if !is_ready || events.read_exact(&mut event).is_err() {
            continue;
        }
        let mask = u64::from_ne_bytes(event[8..16].try_into().expect("eight bytes"));
        let fd = i32::from_ne_bytes(event[16..20].try_into().expect("four bytes"));
        // SAFETY: the kernel has opened it for this event.
        let _file = (fd >= 0).then(|| unsafe { OwnedFd::from_raw_fd(fd) });
        if mask & libc::FAN_OPEN_PERM == 0 {
            writes -= 1;
        } else {
            events.write_all(&[fd.to_ne_bytes(), libc::FAN_ALLOW.to_ne_bytes()].concat()).expect("an answer");
        }
    }
    writes == 0
}

/// The kernel refuses it if more was written meanwhile.
fn fill(directory: &Path, inodes: bool) {
    let filled = (0..1000).any(|_| {
        let disk = statvfs(directory).expect("a disk");
        let files = disk.files() - if inodes { disk.files_free() } else { 0 };
        remount(directory, &format!("nr_blocks={},nr_inodes={files}", disk.blocks() - disk.blocks_free()))
            .is_ok()
    });
    assert!(filled, "{} cannot be made smaller", directory.display());
}

fn remount(directory: &Path, limits: &str) -> nix::Result<()> {
    mount(None::<&str>, directory, None::<&str>, MsFlags::MS_REMOUNT, Some(limits))
}
