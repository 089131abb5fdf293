//! The progress display of pulls and pushes.

use std::time::Instant;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use skep_client::Failure;
use skep_rest::TransferLine;
use skep_terminal::output;
use skep_terminal::progress::ProgressDisplay;

use super::layers::Layers;

/// Shows the progress of a pull or push: progress bars on a terminal, otherwise one line for each step.
///
/// # Errors
/// The error that the daemon reports in the stream.
pub(super) async fn follow(mut body: Incoming, quiet: bool) -> Result<(), Failure> {
    let (mut text, mut display) = (Vec::new(), TransferDisplay::new(quiet));
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| Failure::operation("lost the connection to the daemon", error))?;
        text.extend_from_slice(&frame.into_data().unwrap_or_default());
        while let Some(end) = text.iter().position(|&byte| byte == b'\n') {
            let line: Vec<u8> = text.drain(..=end).collect();
            display.take(&line)?;
        }
        display.refresh()?;
    }
    display.take(&text)?;
    display.refresh()
}

/// State of the progress display.
struct TransferDisplay {
    quiet: bool,
    display: ProgressDisplay,
    layers: Layers,
    began: Instant,
}

impl TransferDisplay {
    fn new(quiet: bool) -> Self {
        Self { quiet, display: ProgressDisplay::new(quiet), layers: Layers::default(), began: Instant::now() }
    }

    fn take(&mut self, line: &[u8]) -> Result<(), Failure> {
        if line.trim_ascii().is_empty() {
            return Ok(());
        }
        let line: TransferLine = serde_json::from_slice(line)
            .map_err(|error| Failure::operation("the daemon's answer cannot be read", error))?;
        if let Some(message) = line.error {
            return Err(Failure::daemon(500, message));
        }
        if self.quiet || line.aux.is_some() {
            return Ok(());
        }
        if output::stdout_is_terminal() && line.progress_detail.is_some() {
            self.layers.take(line);
            return Ok(());
        }
        match (line.id.as_str(), &line.progress_detail) {
            // Without a terminal, print each step once and skip the byte counts.
            (_, Some(detail)) if detail.total > 0 => Ok(()),
            ("", _) => output::line(line.status),
            (id, _) => output::line(format!("{id}: {}", line.status)),
        }
    }

    fn refresh(&mut self) -> Result<(), Failure> {
        if self.layers.is_empty() {
            Ok(())
        } else {
            self.display.show_lines(self.layers.lines(self.began.elapsed()))
        }
    }
}
