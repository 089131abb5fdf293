//! Reads and writes Docker's `config.json`.

use std::fs;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, chown};
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde_json::Serializer;
use serde_json::ser::PrettyFormatter;
use tempfile::NamedTempFile;

use crate::Error;
use crate::json::Json;

/// Maximum number of symbolic links to follow. This ends loops.
const MOST_LINKS: usize = 40;

/// Reads the file. If there is none, returns an empty object.
pub(crate) fn read(path: &Path) -> Result<Json, Error> {
    let text = match fs::read(path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        Err(source) => return Err(Error::File { path: path.to_owned(), source }),
    };
    if text.trim_ascii().is_empty() {
        return Ok(Json::empty_object());
    }
    let malformed = |reason: String| Error::Malformed { path: path.to_owned(), reason };
    match serde_json::from_slice(&text).map_err(|error| malformed(error.to_string()))? {
        json @ Json::Object(_) => Ok(json),
        _ => Err(malformed("it is not a JSON object".into())),
    }
}

/// Replaces the file with a new one that only its owner can read. If the path is a symbolic link, the link
/// stays.
pub(crate) fn write(path: &Path, json: &Json) -> Result<(), Error> {
    write_whole(path, json).map_err(|source| Error::File { path: path.to_owned(), source })
}

fn write_whole(path: &Path, json: &Json) -> io::Result<()> {
    let path = target(path)?;
    let dir = path.parent().unwrap_or(Path::new("/"));
    fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
    let mut text = Vec::new();
    json.serialize(&mut Serializer::with_formatter(&mut text, PrettyFormatter::with_indent(b"\t")))?;
    // The temporary file is created with mode 0600.
    let mut file = NamedTempFile::new_in(dir)?;
    file.write_all(&text)?;
    file.as_file().sync_all()?;
    if let Ok(before) = fs::metadata(&path) {
        // With sudo, the file may belong to another user, who must still be able to use it.
        let _ = chown(file.path(), Some(before.uid()), Some(before.gid()));
    }
    file.persist(&path)?;
    Ok(())
}

/// Follows symbolic links to the final path, which need not exist.
fn target(path: &Path) -> io::Result<PathBuf> {
    let mut path = path.to_owned();
    for _ in 0..MOST_LINKS {
        match fs::read_link(&path) {
            Ok(next) => path = path.parent().unwrap_or(Path::new("/")).join(next),
            Err(_) => return Ok(path),
        }
    }
    Err(io::Error::other("too many symbolic links"))
}
