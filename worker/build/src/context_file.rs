//! Reads the Dockerfile and the ignore rules from a build's context. Blocks.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use skep_dockerfile::MAX_FILE;
use skep_model::decode;

use crate::BuildError;

/// The text of a Dockerfile in a context, and that of the `NAME.dockerignore` beside it, if there is one. Links do not
/// lead out of the context.
///
/// # Errors
///
/// The Dockerfile is missing, or one of the files is not a regular file, is too large or can't be read.
pub fn read_dockerfile(context: &Path, name: &str) -> Result<(String, Option<String>), BuildError> {
    let root = context.canonicalize().map_err(BuildError::file("read", context))?;
    let read = |name: &str| match root.join(name.trim_start_matches('/')).canonicalize() {
        Ok(path) if path.starts_with(&root) => read_text(&path, name),
        _ => Ok(None),
    };
    let missing = || BuildError::Refused(format!("the build context has no file {name}"));
    Ok((read(name)?.ok_or_else(missing)?, read(&format!("{name}.dockerignore"))?))
}

/// The text of a regular file, decoded as the command line does it; `None` if nothing is there.
pub(crate) fn read_text(path: &Path, name: &str) -> Result<Option<String>, BuildError> {
    let metadata = match fs::symlink_metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        found => found.map_err(BuildError::file("read", path))?,
    };
    // A link could lead out of the context, and opening a pipe would wait forever.
    if !metadata.is_file() {
        return Err(BuildError::Refused(format!(
            "{name} must be a plain file, not a link, directory, pipe or device"
        )));
    }
    check_size(metadata.len(), name)?;
    decode_file(&fs::read(path).map_err(BuildError::file("read", path))?, name).map(Some)
}

/// The text of a Dockerfile or `.dockerignore` file with this name.
///
/// # Errors
///
/// If it is too large.
pub fn decode_file(bytes: &[u8], name: &str) -> Result<String, BuildError> {
    check_size(bytes.len() as u64, name)?;
    // Comments in an old code page do not stop a build.
    Ok(decode(bytes.to_vec()).unwrap_or_else(|_| String::from_utf8_lossy(bytes).into_owned()))
}

fn check_size(bytes: u64, name: &str) -> Result<(), BuildError> {
    if bytes <= MAX_FILE as u64 {
        return Ok(());
    }
    let limit = MAX_FILE >> 20;
    Err(BuildError::Refused(format!("{name} has {bytes} bytes, more than the limit of {limit} MiB")))
}
