//! Writes a container's secrets and configs to a tmpfs of its own.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use skep_keeper::config::Bind;

use super::file::ContentFile;
use crate::error::EngineError;

/// Inodes in addition to one for each file.
const INODES_SPARE: usize = 2;

/// Writes the files and returns a mount for each. Leaves nothing behind if it fails.
pub(super) fn write(dir: &Path, files: &[ContentFile]) -> Result<Vec<Bind>, EngineError> {
    let written = mounted(dir, files).and_then(|()| {
        let each = files.iter().enumerate();
        each.map(|(index, file)| put(dir, index, file)).collect::<io::Result<Vec<Bind>>>()
    });
    written.map_err(|error| {
        if let Err(left) = remove(dir) {
            tracing::warn!(error = %left, "cannot unmount the tmpfs of a container's secrets");
        }
        EngineError::file(format!("write secrets and configs to {}", dir.display()))(error)
    })
}

/// Unmounts and removes the tmpfs, if there is one.
pub(super) fn remove(dir: &Path) -> Result<(), EngineError> {
    let failed = || EngineError::file(format!("remove {}", dir.display()));
    if !dir.exists() {
        return Ok(());
    }
    // Somebody else may be removing the same container.
    match umount2(dir, MntFlags::MNT_DETACH) {
        // Nothing is mounted there.
        Ok(()) | Err(nix::errno::Errno::EINVAL | nix::errno::Errno::ENOENT) => {}
        Err(errno) => return Err(failed()(errno.into())),
    }
    skep_files::remove(dir).map_err(failed())
}

fn mounted(dir: &Path, files: &[ContentFile]) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    let options = options(files, page_bytes()?);
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
    Ok(mount(Some("tmpfs"), dir, Some("tmpfs"), flags, Some(options.as_str()))?)
}

/// The size of the kernel's pages: 4 KiB on x86_64, up to 64 KiB on other machines.
fn page_bytes() -> io::Result<usize> {
    let size = nix::unistd::sysconf(nix::unistd::SysconfVar::PAGE_SIZE)?;
    size.and_then(|size| usize::try_from(size).ok()).ok_or_else(|| io::ErrorKind::Unsupported.into())
}

/// The options for a tmpfs that has room for the files. It stores them in whole pages.
fn options(files: &[ContentFile], page_bytes: usize) -> String {
    let pages: usize = files.iter().map(|file| file.bytes.len().div_ceil(page_bytes)).sum();
    format!("mode=700,size={},nr_inodes={}", (pages + 1) * page_bytes, files.len() + INODES_SPARE)
}

fn put(dir: &Path, index: usize, file: &ContentFile) -> io::Result<Bind> {
    let path = dir.join(index.to_string());
    fs::write(&path, &file.bytes)?;
    // The owner first: changing it clears set-id bits.
    std::os::unix::fs::chown(&path, Some(file.uid), Some(file.gid))?;
    fs::set_permissions(&path, Permissions::from_mode(file.mode))?;
    Ok(Bind { readonly: true, ..Bind::new(path, &file.target) })
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    fn file(target: &str, bytes: usize) -> ContentFile {
        ContentFile { target: target.into(), uid: 3, gid: 4, mode: 0o440, bytes: vec![b'x'; bytes] }
    }

    #[test]
    fn room_is_counted_in_the_kernels_pages() {
        let files = [file("/a", 1), file("/b", 5000)];
        assert_eq!(options(&files, 4096), "mode=700,size=16384,nr_inodes=4");
        assert_eq!(options(&files, 65_536), "mode=700,size=196608,nr_inodes=4");
    }

    #[test]
    fn files_come_and_go_with_their_memory() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("c1");
        let binds = write(&dir, &[file("/a", 1), file("/b", 5000)]).unwrap();
        assert!(binds.iter().all(|bind| bind.readonly));
        let read = fs::metadata(&binds[1].source).unwrap();
        assert_eq!((read.len(), read.uid(), read.gid(), read.mode() & 0o7777), (5000, 3, 4, 0o440));
        remove(&dir).unwrap();
        assert!(!dir.exists());
        remove(&dir).unwrap();
    }

    #[test]
    fn two_may_remove_the_same_files_at_once() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("c1");
        for _ in 0..20 {
            write(&dir, &[file("/a", 1)]).unwrap();
            std::thread::scope(|scope| {
                scope.spawn(|| remove(&dir).unwrap());
                remove(&dir).unwrap();
            });
            assert!(!dir.exists());
        }
    }
}
