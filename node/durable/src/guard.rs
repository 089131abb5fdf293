//! Wraps calls into sled and turns its panics and errors into [`Error`].

use std::any::Any;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use crate::error::Error;

/// Runs a call into sled. sled asserts that the data on disk is valid, so a panic means that its files are
/// damaged.
pub(crate) fn call<T>(directory: &Path, work: impl FnOnce() -> sled::Result<T>) -> Result<T, Error> {
    let directory = directory.to_path_buf();
    // After a panic only sled's own state may be inconsistent, and the database refuses all further writes.
    match catch_unwind(AssertUnwindSafe(work)) {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(sled::Error::Io(source))) => Err(Error::Io { directory, source: original(source) }),
        Ok(Err(sled::Error::Corruption { at, .. })) => {
            Err(Error::Damaged { directory, reason: format!("a page cannot be read ({at:?})") })
        }
        Ok(Err(error)) => Err(Error::Refused { directory, reason: error.to_string() }),
        Err(panic) => Err(Error::Damaged { directory, reason: text(&*panic) }),
    }
}

/// sled copies an error by printing it, as in `Os { code: 30, kind: ..`.
fn original(copy: io::Error) -> io::Error {
    let code = copy
        .to_string()
        .rsplit_once("Os { code: ")
        .and_then(|(_, rest)| rest.split_once(',')?.0.parse().ok());
    code.map_or(copy, io::Error::from_raw_os_error)
}

fn text(panic: &(dyn Any + Send)) -> String {
    let said =
        panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    format!("sled panicked: {}", said.unwrap_or("without a message"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_that_sled_has_copied_is_in_the_kernels_words() {
        let error = sled::Error::Io(io::Error::from_raw_os_error(30));
        let copied = call::<()>(Path::new("node"), || Err(error.clone().clone())).unwrap_err().to_string();
        assert!(copied.ends_with("read: Read-only file system (os error 30)"), "{copied}");
    }
}
