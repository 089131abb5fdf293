//! Extended attributes of files, such as the capabilities of programs. Archives have them as PAX records.

use std::io::{self, Read};
use std::path::Path;

use skep_files::Xattrs;
use tar::Entry;

/// What comes before an attribute's name in archives.
const PREFIX: &str = "SCHILY.xattr.";
/// What overlayfs notes for itself.
const OVERLAY: &str = "trusted.overlay.";

/// Names and values as archives have them.
pub(crate) type Attributes = Vec<(String, Vec<u8>)>;

/// The attributes of a file, sorted by name.
pub(crate) fn of_file(path: &Path) -> io::Result<Attributes> {
    let all = Xattrs::At(path).read(|name| !name.starts_with(OVERLAY.as_bytes()))?;
    Ok(all
        .into_iter()
        .filter_map(|(name, value)| Some((format!("{PREFIX}{}", name.to_str().ok()?), value)))
        .collect())
}

/// The attributes of a file in an archive. Records that can't be read are left out.
pub(crate) fn of_entry(entry: &mut Entry<'_, impl Read>) -> Attributes {
    let records = entry.pax_extensions().ok().flatten().into_iter().flatten().flatten();
    let wanted = |name: &str| name.strip_prefix(PREFIX).is_some_and(|name| !name.starts_with(OVERLAY));
    let named =
        records.filter_map(|record| Some((record.key().ok()?.to_owned(), record.value_bytes().to_vec())));
    named.filter(|(name, _)| wanted(name)).collect()
}

#[cfg(test)]
mod tests {
    use rustix::fs::{XattrFlags, setxattr};

    use super::*;

    #[test]
    fn attributes_are_read_from_files_and_archives() {
        let file = tempfile::NamedTempFile::new().unwrap();
        setxattr(file.path(), "trusted.b", b"2", XattrFlags::empty()).unwrap();
        setxattr(file.path(), "trusted.a", b"1", XattrFlags::empty()).unwrap();
        let found = of_file(file.path()).unwrap();
        let text = |name: &str, value: &str| (format!("SCHILY.xattr.{name}"), value.as_bytes().to_vec());
        assert_eq!(found, [text("trusted.a", "1"), text("trusted.b", "2")]);
        let mut archive = tar::Builder::new(Vec::new());
        let more = [("SCHILY.xattr.trusted.overlay.opaque", b"y".as_slice()), ("comment", b"x")];
        let records = found.iter().map(|(name, value)| (name.as_str(), value.as_slice())).chain(more);
        archive.append_pax_extensions(records).unwrap();
        let mut header = tar::Header::new_gnu();
        header.set_size(0);
        archive.append_data(&mut header, "a", io::empty()).unwrap();
        let bytes = archive.into_inner().unwrap();
        let mut archive = tar::Archive::new(bytes.as_slice());
        assert_eq!(of_entry(&mut archive.entries().unwrap().next().unwrap().unwrap()), found);
    }
}
