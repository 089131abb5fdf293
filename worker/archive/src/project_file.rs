//! Packs a file or directory of a project so that every checkout of it gives the same bytes.

use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use sha2::{Digest, Sha256};
use skep_files::PathWalk;
use skep_model::{ProjectFile, limits};
use tar::{Builder, EntryType, Header};

/// A tar archive with the content at [`ProjectFile::CONTENT`].
#[derive(Debug)]
pub struct ProjectArchive {
    pub bytes: Vec<u8>,
    pub digest: String,
    pub modified: u64,
}

impl ProjectArchive {
    /// The files keep the time of the deployed copy while they are the same. Otherwise they get a later one, because web
    /// servers tell caches by it that a file has changed.
    ///
    /// # Errors
    /// If it is too large, or has something that cannot be read or sent.
    pub fn of(source: &Path, deployed: Option<&ProjectFile>, now: u64) -> io::Result<Self> {
        let Some(deployed) = deployed else { return Self::at(source, now) };
        let same = Self::at(source, deployed.modified)?;
        if same.digest == deployed.digest {
            return Ok(same);
        }
        Self::at(source, now.max(deployed.modified.saturating_add(1)))
    }

    /// The archive in which all files have this time.
    ///
    /// # Errors
    /// See [`Self::of`].
    pub fn at(source: &Path, modified: u64) -> io::Result<Self> {
        let mut archive = Builder::new(Vec::new());
        let mut walk = PathWalk::new(source, ProjectFile::CONTENT);
        while let Some(entry) = walk.step() {
            if entry.name.ends_with(".git") {
                continue;
            }
            let failed = |error: io::Error| io::Error::other(format!("{}: {error}", entry.path.display()));
            let metadata = append(&mut archive, &entry.path, &entry.name, modified).map_err(failed)?;
            if metadata.is_dir() {
                walk.enter(&entry).map_err(failed)?;
            }
        }
        let bytes = archive.into_inner()?;
        let digest = hex::encode(Sha256::digest(&bytes));
        Ok(Self { bytes, digest, modified })
    }
}

/// Adds one entry, without the contents of a directory.
fn append(archive: &mut Builder<Vec<u8>>, path: &Path, name: &Path, modified: u64) -> io::Result<Metadata> {
    let metadata = path.symlink_metadata()?;
    if archive.get_ref().len() as u64 + metadata.len() > limits::PROJECT_FILE_BYTES_MAX as u64 {
        let limit = limits::PROJECT_FILE_BYTES_MAX >> 20;
        return Err(io::Error::other(format!("the mount exceeds the limit of {limit} MiB")));
    }
    if name.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".wh.")) {
        return Err(io::Error::other("names that begin with .wh. are reserved"));
    }
    let mut header = header(&metadata, modified);
    if metadata.is_dir() {
        header.set_entry_type(EntryType::Directory);
        archive.append_data(&mut header, name, io::empty())?;
    } else if metadata.is_symlink() {
        header.set_entry_type(EntryType::Symlink);
        archive.append_link(&mut header, name, fs::read_link(path)?)?;
    } else if metadata.is_file() {
        let content = fs::read(path)?;
        header.set_entry_type(EntryType::Regular);
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, name, content.as_slice())?;
    } else {
        return Err(io::Error::other("it is a socket, pipe or device"));
    }
    Ok(metadata)
}

/// Owner and umask differ between checkouts, and matter only for what not everybody may read.
fn header(metadata: &Metadata, modified: u64) -> Header {
    let (mode, uid, gid) = match metadata.mode() & 0o777 {
        private if private & 0o004 == 0 => (private, metadata.uid(), metadata.gid()),
        executable if executable & 0o100 != 0 => (0o755, 0, 0),
        _ => (0o644, 0, 0),
    };
    let mut header = Header::new_gnu();
    header.set_mode(mode);
    header.set_uid(uid.into());
    header.set_gid(gid.into());
    header.set_mtime(modified);
    header.set_size(0);
    header
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_an_edit_makes_a_new_version_and_that_has_a_later_time() {
        let checkout = |text: &str, mode: u32, deployed: Option<&ProjectFile>, now: u64| {
            let site = tempfile::tempdir().unwrap();
            fs::write(site.path().join(".git"), now.to_string()).unwrap();
            fs::write(site.path().join("page"), text).unwrap();
            fs::set_permissions(site.path().join("page"), fs::Permissions::from_mode(mode)).unwrap();
            let ProjectArchive { digest, modified, .. } =
                ProjectArchive::of(site.path(), deployed, now).unwrap();
            ProjectFile { digest, modified, ..ProjectFile::default() }
        };
        let first = checkout("a", 0o644, None, 10);
        assert_eq!(checkout("a", 0o664, Some(&first), 20), first);
        assert_eq!(checkout("a", 0o755, Some(&first), 20).modified, 20);
        assert_eq!(checkout("a", 0o600, Some(&first), 20).modified, 20);
        assert_eq!(checkout("b", 0o644, Some(&first), 5).modified, 11);
    }

    #[test]
    fn a_socket_is_not_left_out_in_silence() {
        let run = tempfile::tempdir().unwrap();
        let _socket = std::os::unix::net::UnixListener::bind(run.path().join("php")).unwrap();
        assert!(
            ProjectArchive::of(run.path(), None, 1)
                .err()
                .unwrap()
                .to_string()
                .contains("php: it is a socket")
        );
    }
}
