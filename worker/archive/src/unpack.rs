//! Unpacks an archive into a directory that is in use.

use std::io::Read;
use std::os::fd::AsFd;

use crate::{Extractor, TarReader, UnpackError, UnpackOptions};

/// Unpacks an uncompressed archive. Returns the total size of its files in bytes.
///
/// # Errors
/// If the archive is damaged, or a file cannot be written. What was written so far remains.
pub fn unpack(root: impl AsFd, archive: impl Read, options: UnpackOptions) -> Result<u64, UnpackError> {
    let mut reader = TarReader::new(archive);
    let mut extractor = Extractor::new(&root, options);
    while let Some(entry) = reader.next_entry()? {
        let named = |error: UnpackError| error.context(&String::from_utf8_lossy(&entry.path));
        extractor.put(&entry, &mut reader).map_err(named)?;
    }
    // The sender must get rid of the rest, too.
    std::io::copy(&mut reader.into_source(), &mut std::io::sink())?;
    extractor.finish().map(|(bytes, _)| bytes)
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::fs::{self, File};
    use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt, symlink};

    use rustix::fs::{CWD, FileType, Mode, mknodat};

    use super::*;
    use crate::{Owners, find, pack};

    #[test]
    fn a_copy_is_like_its_source() {
        let home = tempfile::tempdir().unwrap();
        let (from, to) = (home.path().join("from"), home.path().join("to"));
        let long = "ä".repeat(100);
        fs::create_dir_all(from.join(&long)).unwrap();
        fs::create_dir_all(to.join("inner")).unwrap();
        // In a layer, this name would remove another one.
        fs::write(from.join(".wh.a"), "kept").unwrap();
        fs::write(from.join(&long).join(&long), "deep").unwrap();
        fs::hard_link(from.join(".wh.a"), from.join("same")).unwrap();
        symlink(format!("/{long}/{long}"), from.join("link")).unwrap();
        mknodat(CWD, from.join("pipe"), FileType::Fifo, Mode::RUSR, 0).unwrap();
        fs::set_permissions(from.join("same"), fs::Permissions::from_mode(0o4751)).unwrap();
        File::open(from.join("same")).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        symlink("inner", to.join("way")).unwrap();
        let root = File::open(home.path()).unwrap();
        let copied = |source: &str, options: UnpackOptions| {
            let mut archive = Vec::new();
            let found = find(&root, OsStr::new(source)).unwrap();
            let name = found.name.clone();
            pack(found, &name, &mut archive).unwrap();
            unpack(
                &root,
                archive.as_slice(),
                UnpackOptions { owners: Owners::Own, keeps_kinds: true, ..options },
            )
        };
        let below = |path: &str| UnpackOptions {
            below: path.split('/').map(Into::into).collect(),
            ..UnpackOptions::default()
        };
        assert_eq!(copied("from", below("to/way/../way")).unwrap(), 8);
        let copy = to.join("inner/from");
        let same = fs::metadata(copy.join("same")).unwrap();
        assert_eq!((same.nlink(), same.mode() & 0o7777, same.mtime()), (2, 0o4751, 0));
        assert_eq!(fs::read_to_string(copy.join(".wh.a")).unwrap(), "kept");
        assert_eq!(fs::read_to_string(copy.join(&long).join(&long)).unwrap(), "deep");
        assert_eq!(fs::read_link(copy.join("link")).unwrap(), fs::read_link(from.join("link")).unwrap());
        assert!(fs::symlink_metadata(copy.join("pipe")).unwrap().file_type().is_fifo());
        // Again, over what is there; and with another name.
        copied("from", below("to/inner")).unwrap();
        copied("from/same", UnpackOptions { renamed: Some(("new".into(), true)), ..below("to") }).unwrap();
        assert_eq!(fs::read_to_string(to.join("new")).unwrap(), "kept");
        for (source, name) in [("from/same", "inner"), ("from", "new")] {
            let options = UnpackOptions { renamed: Some((name.into(), true)), ..below("to") };
            let refused = copied(source, options).unwrap_err().to_string();
            assert!(refused.contains("would replace"), "{refused}");
        }
        let untrusted = || UnpackOptions { is_untrusted: true, ..below("to") };
        copied("from/same", untrusted()).unwrap();
        assert_eq!(fs::metadata(to.join("same")).unwrap().mode() & 0o7777, 0o751);
        // A whiteout is the device that anybody may create.
        mknodat(CWD, from.join("device"), FileType::CharacterDevice, Mode::RUSR, 0).unwrap();
        assert!(copied("from/device", untrusted()).unwrap_err().to_string().contains("it is a device"));
    }

    #[test]
    fn no_link_leads_out_of_the_destination() {
        use tar::EntryType::{Link, Regular, Symlink};
        let home = tempfile::tempdir().unwrap();
        fs::create_dir(home.path().join("to")).unwrap();
        fs::write(home.path().join("marker"), "kept").unwrap();
        for entry in
            [(Regular, "link/marker", "-"), (Regular, "link/new/file", "-"), (Link, "same", "link/marker")]
        {
            let mut archive = tar::Builder::new(Vec::new());
            for (kind, path, target) in [(Symlink, "link", ".."), entry] {
                let mut header = tar::Header::new_gnu();
                header.set_entry_type(kind);
                header.set_mode(0o644);
                header.set_size(0);
                archive.append_link(&mut header, path, target).unwrap();
            }
            let options = UnpackOptions {
                below: vec!["to".into()],
                owners: Owners::Own,
                refuses_links: true,
                ..UnpackOptions::default()
            };
            let unpacked =
                unpack(File::open(home.path()).unwrap(), archive.into_inner().unwrap().as_slice(), options);
            assert!(unpacked.unwrap_err().to_string().contains(entry.1));
        }
        assert_eq!(fs::read_to_string(home.path().join("marker")).unwrap(), "kept");
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 2);
    }
}
