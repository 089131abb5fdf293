//! Shows the progress of `skep load`, `skep import` and `skep build`.

use http_body_util::BodyExt;
use hyper::body::Incoming;
use skep_client::Failure;
use skep_rest::ProgressLine;
use skep_terminal::output;

/// What is printed of the progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verbosity {
    All,
    /// Only the id of the image that was made.
    Id,
    Nothing,
}

impl Verbosity {
    /// For a command with the flag `--quiet`.
    pub(super) fn with(quiet: bool) -> Self {
        if quiet { Self::Id } else { Self::All }
    }
}

/// Prints the daemon's progress lines until the response ends. Returns the id of the image, if it built one.
///
/// # Errors
/// The error that the daemon reports in the stream.
pub(super) async fn follow(mut body: Incoming, shown: Verbosity) -> Result<Option<String>, Failure> {
    let (mut text, mut id) = (Vec::new(), None);
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| Failure::operation("lost the connection to the daemon", error))?;
        text.extend_from_slice(&frame.into_data().unwrap_or_default());
        while let Some(end) = text.iter().position(|&byte| byte == b'\n') {
            let line: Vec<u8> = text.drain(..=end).collect();
            show(&line, shown, &mut id)?;
        }
    }
    show(&text, shown, &mut id).map(|()| id)
}

fn show(line: &[u8], shown: Verbosity, id: &mut Option<String>) -> Result<(), Failure> {
    if line.trim_ascii().is_empty() {
        return Ok(());
    }
    let line: ProgressLine = serde_json::from_slice(line)
        .map_err(|error| Failure::operation("the daemon's answer cannot be read", error))?;
    if let Some(message) = line.error {
        return Err(Failure::daemon(500, message));
    }
    if let Some(built) = line.aux {
        let id = id.insert(built.id);
        return if shown == Verbosity::Id { output::line(&*id) } else { Ok(()) };
    }
    match (line.stream, line.status) {
        (Some(text), _) if shown == Verbosity::All => output::text(&text),
        (None, Some(status)) => output::line(status),
        _ => Ok(()),
    }
}
