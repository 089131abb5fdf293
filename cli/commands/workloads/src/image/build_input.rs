//! Finds out where the context and the Dockerfile of a build come from.

use std::collections::BTreeMap;
use std::io::{Cursor, Read, Write};
use std::path::{Path, PathBuf};

use skep_client::{Body, Failure, body_written};
use skep_model::limits::DOCKERFILE_BYTES_MAX;

use super::context::{self, ContextUpload, Destination};

/// How compressed archives begin: gzip, bzip2, xz and zstd.
const COMPRESSED: [&[u8]; 4] = [b"\x1f\x8b", b"BZh", b"\xfd7zXZ", b"\x28\xb5\x2f\xfd"];
/// Where the first header of a tar archive says what it is.
const TAR_MAGIC: std::ops::Range<usize> = 257..262;

/// The request's body, the Dockerfile's path in it, and what becomes of the packing. `-` is the standard input.
pub(super) fn read(
    path: &Path,
    file: Option<&Path>,
    more: BTreeMap<String, PathBuf>,
    destination: Destination<'_>,
) -> Result<(Body, String, Option<ContextUpload>), Failure> {
    let is_input = |path: &Path| path == Path::new("-");
    if !is_input(path) && !file.is_some_and(is_input) {
        return context::pack(path, file, more, Some(destination), ())
            .map(|(body, name, sending)| (body, name, Some(sending)));
    }
    let failed = |error| Failure::file(Path::new("standard input"), error);
    let mut start = Vec::new();
    std::io::stdin().take(DOCKERFILE_BYTES_MAX as u64 + 1).read_to_end(&mut start).map_err(failed)?;
    let is_archive =
        COMPRESSED.iter().any(|magic| start.starts_with(magic)) || start.get(TAR_MAGIC) == Some(b"ustar");
    match (is_input(path), file) {
        (true, _) if is_archive && !more.is_empty() => Err(Failure::Invalid(
            "a directory in --build-context needs a directory as the main context".into(),
        )),
        (true, file) if is_archive && !file.is_some_and(is_input) => {
            let (body, _) =
                body_written(|out| std::io::copy(&mut Cursor::new(start).chain(std::io::stdin()), out));
            Ok((body, file.unwrap_or(Path::new("Dockerfile")).display().to_string(), None))
        }
        (true, Some(_)) => Err(Failure::Invalid(
            "with -f, the standard input must be a tar archive that has this Dockerfile".into(),
        )),
        (has_no_context, _) => {
            let empty = tempfile::tempdir().map_err(failed)?;
            let mut dockerfile = tempfile::NamedTempFile::new().map_err(failed)?;
            dockerfile.write_all(&start).map_err(failed)?;
            let (dir, file) =
                (if has_no_context { empty.path() } else { path }.to_owned(), dockerfile.path().to_owned());
            let packed = context::pack(&dir, Some(&file), more, None, (empty, dockerfile));
            packed.map(|(body, name, sending)| (body, name, Some(sending)))
        }
    }
}
