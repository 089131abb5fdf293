//! Errors while an archive is unpacked.

use std::{fmt, io};

/// Why an archive cannot be unpacked.
#[derive(Debug)]
pub struct UnpackError {
    text: String,
    is_disk_full: bool,
}

impl UnpackError {
    /// Puts the subject in front of the text.
    #[must_use]
    pub fn context(self, what: &str) -> Self {
        Self { text: format!("{what}: {}", self.text), ..self }
    }

    /// Whether the disk is full, or a quota is exceeded.
    pub fn is_disk_full(&self) -> bool {
        self.is_disk_full
    }
}

impl fmt::Display for UnpackError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.text)
    }
}

impl std::error::Error for UnpackError {}

impl From<&str> for UnpackError {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<String> for UnpackError {
    fn from(text: String) -> Self {
        Self { text, is_disk_full: false }
    }
}

impl From<io::Error> for UnpackError {
    fn from(error: io::Error) -> Self {
        let is_disk_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
        Self { is_disk_full, text: error.to_string() }
    }
}
