//! The parameters of calls that read logs.

use std::sync::Arc;

use axum::http::StatusCode;
use skep_api_base::host::logs::{LogLine, LogOptions, LogOrigin};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::time_parameter::parse_time;
use skep_logstore::Pattern;
use skep_model::Timestamp;

use super::node_log::MARKER;

/// Longest text to search for, in bytes.
const PATTERN_BYTES_MAX: usize = 1024;

/// Which log lines a client wants, and what to put in front of them.
#[derive(Clone, Debug)]
pub(crate) struct LogRequest {
    /// Selects the lines.
    pub(crate) options: LogOptions,
    /// Whether to put the time in front of each line.
    pub(crate) timestamps: bool,
    /// Whether to put the line's attributes (node, service and task) in front of it.
    pub(crate) details: bool,
    /// The text that lines must contain.
    pub(crate) pattern: Option<Arc<Pattern>>,
    /// Whether the lines of tasks that are gone are wanted too.
    pub(crate) kept: bool,
    stdout: bool,
    stderr: bool,
}

impl LogRequest {
    /// Parses the parameters of a request for logs.
    pub(crate) fn new(params: &Params, now: Timestamp) -> Result<Self, Refusal> {
        let (stdout, stderr) = (params.flag("stdout"), params.flag("stderr"));
        if !stdout && !stderr {
            return Err(no_stream());
        }
        let moment = |key: &str| match params.get(key) {
            None | Some("0") => Ok(0),
            Some(text) => parse_time(key, text, now).map(Timestamp::as_nanos),
        };
        let options = LogOptions {
            since_ns: moment("since")?,
            until_ns: moment("until")?,
            tail: tail(params)?,
            follow: params.flag("follow"),
        };
        let (timestamps, details) = (params.flag("timestamps"), params.flag("details"));
        let (pattern, kept) = (pattern(params)?.map(Arc::new), params.flag("kept"));
        Ok(Self { options, timestamps, details, pattern, kept, stdout, stderr })
    }

    /// Parses the parameters of a request to attach, which only chooses streams. A client that only types wants none.
    pub(crate) fn attached(params: &Params) -> Result<Self, Refusal> {
        let (stdout, stderr) = (params.flag("stdout"), params.flag("stderr"));
        if !stdout && !stderr && !params.flag("stdin") {
            return Err(no_stream());
        }
        let (options, timestamps, details, pattern, kept) = Default::default();
        Ok(Self { options, timestamps, details, pattern, kept, stdout, stderr })
    }

    /// Whether the client wants this line. A line from Skep itself need not match the pattern.
    pub(crate) fn wants(&self, line: &LogLine) -> bool {
        let is_marker = line.origin == LogOrigin::Stderr && line.text.starts_with(MARKER.as_bytes());
        self.wants_origin(line.origin)
            && (is_marker || self.pattern.as_ref().is_none_or(|it| it.is_in(&line.text)))
    }

    /// Whether the client wants this output stream.
    pub(crate) fn wants_origin(&self, origin: LogOrigin) -> bool {
        match origin {
            LogOrigin::Stdout => self.stdout,
            LogOrigin::Stderr => self.stderr,
        }
    }
}

/// Parses `grep` and `ignorecase`.
pub(super) fn pattern(params: &Params) -> Result<Option<Pattern>, Refusal> {
    let pattern = params.get("grep").map(|text| Pattern::new(text, params.flag("ignorecase")));
    if pattern.as_ref().is_some_and(|it| it.text().len() > PATTERN_BYTES_MAX || it.text().contains(&b'\n')) {
        let limit = format!("the text to search for must be one line of at most {PATTERN_BYTES_MAX} bytes");
        return Err(Refusal::malformed(limit));
    }
    Ok(pattern)
}

fn no_stream() -> Refusal {
    Refusal::new(StatusCode::BAD_REQUEST, "Bad parameters: you must choose at least one stream")
}

/// Parses a number of lines. `all` and negative numbers mean all lines, as in Docker.
fn tail(params: &Params) -> Result<Option<u64>, Refusal> {
    match params.get("tail") {
        None | Some("all") => Ok(None),
        Some(text) => match text.parse::<i64>() {
            Ok(lines) => Ok(u64::try_from(lines).ok()),
            Err(_) => Err(Refusal::malformed(format!(
                "invalid value '{text}' for tail: use a number of lines, or all"
            ))),
        },
    }
}
