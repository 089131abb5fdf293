//! Container logs, for the API.

use futures::StreamExt;
use skep_api::{HostError, HostErrorKind, LogLine, LogOptions, LogOrigin, LogStream};
use skep_engine::{Containers, EngineError, LogLines, LogRequest};

use crate::api::engine::refused;

/// A container's log as a stream.
pub(crate) async fn read(
    containers: &Containers,
    reference: &str,
    options: LogOptions,
) -> Result<LogStream, HostError> {
    let LogOptions { since_ns, until_ns, tail, follow } = options;
    let request = LogRequest { since_ns, until_ns, tail, follow };
    let lines = containers.logs.read(reference, request).await.map_err(refused)?;
    Ok(futures::stream::unfold(Some(lines), next).boxed())
}

/// The next line. The stream ends after an error.
async fn next(lines: Option<LogLines>) -> Option<(Result<LogLine, HostError>, Option<LogLines>)> {
    let mut lines = lines?;
    match lines.next().await {
        Ok(line) => line.map(|line| (Ok(shown(line)), Some(lines))),
        Err(error) => Some((Err(failed(&error)), None)),
    }
}

fn shown(line: skep_engine::LogLine) -> LogLine {
    let mut text = line.bytes;
    if !line.partial {
        text.push(b'\n');
    }
    LogLine { at_ns: line.timestamp_ns, origin: origin(line.stream), text: text.into() }
}

/// The output that a line was written to.
pub(crate) fn origin(stream: skep_engine::LogOrigin) -> LogOrigin {
    match stream {
        skep_engine::LogOrigin::Stdout => LogOrigin::Stdout,
        skep_engine::LogOrigin::Stderr => LogOrigin::Stderr,
    }
}

fn failed(error: &EngineError) -> HostError {
    HostError::new(HostErrorKind::Internal, error)
}
