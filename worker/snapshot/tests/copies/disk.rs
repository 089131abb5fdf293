//! A file system of a test's own, on a loop device.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::sched::{CloneFlags, unshare};

/// Only the calling thread and what it starts see it, so it goes with them even if they are killed.
pub(crate) struct Disk {
    home: tempfile::TempDir,
}

impl Disk {
    pub(crate) fn new(kind: &str, megabytes: u64) -> Self {
        unshare(CloneFlags::CLONE_NEWNS).unwrap();
        run(Command::new("mount").args(["--make-rprivate", "/"]));
        let disk = Self { home: tempfile::tempdir().unwrap() };
        File::create(disk.image()).unwrap().set_len(megabytes << 20).unwrap();
        fs::create_dir(disk.path()).unwrap();
        run(Command::new(format!("mkfs.{kind}")).arg("-q").arg(disk.image()));
        disk.mount();
        disk
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.home.path().join("mounted")
    }

    /// Copies what has reached the device, and goes on with that copy. Nothing may be open.
    pub(crate) fn cut_power(&self) {
        let copy = self.home.path().join("copy");
        run(Command::new("cp").arg("--sparse=always").arg(self.image()).arg(&copy));
        run(Command::new("umount").arg(self.path()));
        fs::rename(copy, self.image()).unwrap();
        self.mount();
    }

    fn image(&self) -> PathBuf {
        self.home.path().join("image")
    }

    fn mount(&self) {
        run(Command::new("mount").args(["-o", "loop"]).arg(self.image()).arg(self.path()));
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(self.path()).status();
    }
}

pub(crate) fn free_bytes(path: &Path) -> u64 {
    let disk = rustix::fs::statvfs(path).unwrap();
    disk.f_bavail * disk.f_frsize
}

fn run(command: &mut Command) {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}; run tests/prepare"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}
