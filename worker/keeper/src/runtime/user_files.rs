//! Reads a container's `/etc/passwd` and `/etc/group`. That happens with all privileges, and either name may lead to a
//! pipe, a device or a file of the kernel.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsRawFd, OwnedFd};

use nix::sys::statfs::{PROC_SUPER_MAGIC, SYSFS_MAGIC, fstatfs};
use rustix::fs::{FileType, Mode, OFlags, fstat, open, openat};
use rustix::io::Errno;

use super::root::Root;
use super::standard::is_null_device;
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// The largest file that is read, in MiB. It has room for more than 100,000 users.
const MEBIBYTES_MAX: u64 = 16;

/// Holds the directory of this thread's descriptors, through which a file is opened after it has been checked. No process
/// of a container may get it, because it is in the node's procfs.
pub(super) struct UserFiles(OwnedFd);

impl UserFiles {
    /// Must be called while `/proc` is still the node's.
    pub(super) fn new() -> Result<Self, Failure> {
        let path = "/proc/thread-self/fd";
        let directory = open(path, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty());
        directory.map(Self).step(FailureKind::System, || format!("opening {path}"))
    }

    /// The text of a file in `root`. A missing one counts as empty.
    pub(super) fn read(&self, root: &Root, path: &str) -> Result<String, Failure> {
        let bytes =
            self.bytes(root, path).step(FailureKind::Config, || format!("reading the container's {path}"))?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn bytes(&self, root: &Root, path: &str) -> io::Result<Vec<u8>> {
        let place = match root.place(path) {
            Err(Errno::NOENT | Errno::NOTDIR) => return Ok(Vec::new()),
            place => place?,
        };
        let found = fstat(&place)?;
        if is_null_device(&found) {
            return Ok(Vec::new());
        }
        let is_of_kernel = [PROC_SUPER_MAGIC, SYSFS_MAGIC].contains(&fstatfs(&place)?.filesystem_type());
        if is_of_kernel || FileType::from_raw_mode(found.st_mode) != FileType::RegularFile {
            return Err(io::Error::other("it is not a regular file"));
        }
        let size = found.st_size.cast_unsigned();
        if size > MEBIBYTES_MAX << 20 {
            return Err(io::Error::other(format!("it is larger than {MEBIBYTES_MAX} MiB")));
        }
        // Without O_NONBLOCK, a lease that the container holds on the file would make this wait.
        let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = File::from(openat(&self.0, place.as_raw_fd().to_string(), flags, Mode::empty())?);
        let mut bytes = Vec::with_capacity(usize::try_from(size).unwrap_or_default());
        file.take(size).read_to_end(&mut bytes)?;
        Ok(bytes)
    }
}
