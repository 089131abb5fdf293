//! Starts the unpacking process and communicates with it.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};

use serde::de::DeserializeOwned;
use skep_archive::UnpackOptions;

use super::{Binary, FILES_ARGUMENT, OUTLINE_ARGUMENT, UNPACK_ARGUMENT, UnpackFailure};
use crate::Error;
use crate::layers::extract::{self, Unpacked};

const BUFFER_BYTES: usize = 256 * 1024;
/// Most characters shown of the error output of a process that did not report a proper result.
const COMPLAINT_MAX_CHARS: usize = 500;

/// Unpacks a layer, plain or compressed, into a directory, and writes its outline to a new file.
///
/// # Errors
/// When the layer cannot be read or unpacked, or the process fails.
pub(crate) fn unpack(
    binary: &Binary,
    directory: &Path,
    outline: &Path,
    layer: impl Read,
) -> Result<Unpacked, Error> {
    let Some(binary) = binary else {
        let outline = File::create(outline).map_err(Error::file(format!("create {}", outline.display())))?;
        return extract::extract(&extract::open_directory(directory)?, layer, outline);
    };
    run(binary, directory, &[OUTLINE_ARGUMENT.as_ref(), outline.as_os_str()], layer)
}

/// Unpacks an archive that is no layer, plain or compressed, into a directory. Returns the total size of its files in
/// bytes.
///
/// # Errors
/// As for [`unpack`].
pub(crate) fn unpack_files(binary: &Binary, directory: &Path, archive: impl Read) -> Result<u64, Error> {
    match binary {
        None => {
            extract::unpack_archive(extract::open_directory(directory)?, archive, UnpackOptions::default())
        }
        Some(binary) => run(binary, directory, &[FILES_ARGUMENT.as_ref()], archive),
    }
}

fn run<T: DeserializeOwned>(
    binary: &Path,
    directory: &Path,
    more: &[&OsStr],
    mut archive: impl Read,
) -> Result<T, Error> {
    let mut process = Process::start(binary, directory, more)?;
    let sent = process.send(&mut archive);
    let output = process.wait()?;
    let outcome = serde_json::from_slice::<Result<T, UnpackFailure>>(&output.stdout);
    match (outcome, sent) {
        // Only this side knows why reading the layer failed; the process just saw it end early.
        (_, Err(PipeError::Read(error))) => Err(Error::Archive(error.to_string())),
        (Ok(Err(refused)), _) => Err(refused.into()),
        (Ok(Ok(unpacked)), Ok(())) if output.status.success() => Ok(unpacked),
        _ => Err(Error::Process(complaint(&output))),
    }
}

enum PipeError {
    Read(io::Error),
    /// The process has stopped reading.
    Write,
}

/// The running process; killed when this is dropped.
struct Process(Option<Child>);

impl Process {
    fn start(binary: &Path, directory: &Path, more: &[&OsStr]) -> Result<Self, Error> {
        let child = Command::new(binary)
            .args([UNPACK_ARGUMENT, "--root"])
            .arg(directory)
            .args(more)
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn();
        Ok(Self(Some(child.map_err(Error::file(format!("start {}", binary.display())))?)))
    }

    fn send(&mut self, layer: &mut impl Read) -> Result<(), PipeError> {
        let Some(mut stdin) = self.0.as_mut().and_then(|child| child.stdin.take()) else {
            return Err(PipeError::Write);
        };
        let mut buffer = vec![0; BUFFER_BYTES];
        loop {
            match layer.read(&mut buffer) {
                Ok(0) => return Ok(()),
                Ok(count) => {
                    let bytes = buffer.get(..count).unwrap_or_default();
                    stdin.write_all(bytes).map_err(|_| PipeError::Write)?;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(PipeError::Read(error)),
            }
        }
    }

    fn wait(mut self) -> Result<Output, Error> {
        let child = self.0.take().ok_or_else(|| Error::Process("it was waited for already".into()))?;
        child.wait_with_output().map_err(Error::file("wait for the process that unpacks layers"))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if let Some(child) = &mut self.0 {
            // The process may have ended already.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

fn complaint(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stderr);
    let shown: String = text.trim().chars().take(COMPLAINT_MAX_CHARS).collect();
    format!("{}, {}", output.status, if shown.is_empty() { "no error output" } else { &shown })
}
