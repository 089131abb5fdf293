//! Finds out whether a layer refers to files of the layers below it.
//!
//! With `redirect_dir`, overlayfs renames a directory by noting its old name. With `metacopy`, it changes an owner or a mode
//! without copying the content (overlayfs.rst in the kernel's documentation). An image's archives can express neither, so
//! Skep turns both off. Older versions took the kernel's defaults, and what they wrote must still open.

use std::ffi::CString;
use std::io;
use std::path::Path;

use rustix::fs::CWD;

use crate::{Cursor, Walk, WalkEvent, Xattrs, entry_path};

/// Marks the root of a layer that was searched and has no references. Neither containers nor images can set an attribute
/// with overlayfs's prefix.
const SEARCHED: &[u8] = b"trusted.overlay.skep.self-contained";

/// What a layer takes from those below it. A mount that can read one kind can read the kinds before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LowerReferences {
    /// Nothing.
    None,
    /// The entries of directories that it has renamed.
    Redirects,
    /// The contents of files of which it has only the metadata.
    Metacopies,
}

impl LowerReferences {
    /// Those of the layer in this directory. One without any is searched only once, so it must not be given any later.
    ///
    /// # Errors
    /// If the directory cannot be read.
    pub fn of_layer(layer: &Path) -> io::Result<Self> {
        let of_root = Xattrs::At(layer).names()?;
        // overlayfs marks the parent of whatever it copies up. So unpacked layers and new containers need no search.
        if !has(&of_root, b"trusted.overlay.impure") || has(&of_root, SEARCHED) {
            return Ok(Self::None);
        }
        let mut walk = Walk::new(Cursor::open(CWD, layer)?)?;
        let mut found = Self::None;
        while let Some(event) = walk.step()? {
            if let WalkEvent::File(name) | WalkEvent::Left(name) = event {
                found = found.max(Self::of_file(&Xattrs::At(&entry_path(walk.here(), &name)).names()?));
            }
            if found == Self::Metacopies {
                break;
            }
        }
        if found == Self::None {
            // On a full disk, it is searched again the next time.
            let _ = Xattrs::At(layer).set(SEARCHED, b"");
        }
        Ok(found)
    }

    /// Those of a file or directory that has attributes with these names.
    #[must_use]
    pub fn of_file(attributes: &[CString]) -> Self {
        if has(attributes, b"trusted.overlay.metacopy") {
            Self::Metacopies
        } else if has(attributes, b"trusted.overlay.redirect") {
            Self::Redirects
        } else {
            Self::None
        }
    }
}

fn has(attributes: &[CString], name: &[u8]) -> bool {
    attributes.iter().any(|own| own.to_bytes() == name)
}
