//! Notes on a project's directory which stack it has named, so that renaming it does not start the project again without its data.
//!
//! The note is an extended attribute. It also has the directory's inode, because `cp -a` takes it along, and a copy is another project.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::fs::{XattrFlags, getxattr, setxattr};

const ATTRIBUTE: &str = "user.skep.stack";

fn noted_name(directory: &Path) -> Option<String> {
    let mut buffer = [0; 512];
    let length = getxattr(directory, ATTRIBUTE, &mut buffer).ok()?;
    let (inode, name) = str::from_utf8(buffer.get(..length)?).ok()?.split_once(' ')?;
    (inode.parse() == Ok(directory.metadata().ok()?.ino())).then(|| name.to_owned())
}

/// The stack that this directory has named, if it names another one now.
pub(super) fn former_name(directory: &Path, name: &str) -> Option<String> {
    noted_name(directory).filter(|former| former != name)
}

/// A directory that takes no note is a new project once it is renamed, as for Compose.
pub(super) fn remember_name(directory: &Path, name: &str) {
    if noted_name(directory).as_deref() != Some(name)
        && let Ok(found) = directory.metadata()
    {
        let _ =
            setxattr(directory, ATTRIBUTE, format!("{} {name}", found.ino()).as_bytes(), XattrFlags::empty());
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_rename_keeps_the_note_and_a_copy_of_it_says_nothing() {
        let home = tempfile::tempdir().unwrap();
        let [shop, store, copy] = ["shop", "store", "copy"].map(|name| home.path().join(name));
        fs::create_dir(&shop).unwrap();
        fs::create_dir(&copy).unwrap();
        remember_name(&shop, "shop");
        let note = format!("{} shop", shop.metadata().unwrap().ino());
        setxattr(&copy, ATTRIBUTE, note.as_bytes(), XattrFlags::empty()).unwrap();
        fs::rename(&shop, &store).unwrap();
        assert_eq!(
            [former_name(&store, "store"), former_name(&store, "shop"), former_name(&copy, "copy")],
            [Some("shop".into()), None, None]
        );
    }
}
