//! Writes to standard output and standard error.

use std::io::{ErrorKind, IsTerminal, Write};

use skep_client::Failure;
use skep_rest::ErrorCode;

use super::colour::{self, Colour};
use super::escape::{escaped, with_tabs};

/// Prints text with a newline to standard output. Control characters are escaped.
pub fn line(text: impl AsRef<str>) -> Result<(), Failure> {
    let mut out = std::io::stdout().lock();
    written(writeln!(out, "{}", escaped(text.as_ref())))
}

/// Like [`line`], but escapes newlines, too: a value in the text cannot pose as further lines.
pub fn single_line(text: impl AsRef<str>) -> Result<(), Failure> {
    line(with_tabs(text.as_ref()))
}

/// Prints text without a newline to standard output. Control characters are escaped.
pub fn text(text: &str) -> Result<(), Failure> {
    raw(escaped(text).as_bytes())
}

/// Writes bytes unchanged to standard output: the output of containers, or our own terminal control
/// sequences.
pub fn raw(bytes: &[u8]) -> Result<(), Failure> {
    let mut out = std::io::stdout().lock();
    written(out.write_all(bytes).and_then(|()| out.flush()))
}

/// Writes bytes unchanged to standard error.
pub fn raw_error(bytes: &[u8]) -> Result<(), Failure> {
    written(std::io::stderr().lock().write_all(bytes))
}

/// Prints text with a newline to standard error. Control characters are escaped.
pub fn warning(text: &str) {
    let is_warning = text.get(..8).is_some_and(|start| start.eq_ignore_ascii_case("warning:"));
    reported(text, is_warning.then_some(colour::YELLOW));
}

fn reported(text: &str, colour: Option<Colour>) {
    let text = escaped(text);
    let text = match colour.filter(|_| colour::stderr_has_colours()) {
        Some(colour) => colour::prefix(&text, colour),
        None => text.into_owned(),
    };
    let _ = writeln!(std::io::stderr().lock(), "{text}");
}

/// Prints why a command failed, unless the user has already seen it.
pub fn failure(failure: &Failure) {
    if !matches!(failure, Failure::OutputClosed | Failure::FaultsFound | Failure::Ended(_)) {
        reported(&failure.to_string(), Some(colour::RED));
    }
    if matches!(failure, Failure::Daemon { code: ErrorCode::NoSuchCall, .. }) {
        warning(
            "The daemon does not know this call. It may be older than this program: see \"skep version\".",
        );
    }
}

pub fn stdout_is_terminal() -> bool {
    std::io::stdout().is_terminal()
}

/// The width of the terminal that standard output is. `None` if it is something else.
pub(super) fn stdout_width() -> Option<usize> {
    let size = rustix::termios::tcgetwinsize(std::io::stdout()).ok()?;
    Some(usize::from(size.ws_col)).filter(|width| *width > 0)
}

fn written(done: std::io::Result<()>) -> Result<(), Failure> {
    match done {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Err(Failure::OutputClosed),
        Err(error) => Err(Failure::operation("cannot write the output", error)),
    }
}
