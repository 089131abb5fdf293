//! The parameters of calls that read logs.

use axum::http::StatusCode;
use skep_model::Timestamp;

use crate::host::logs::{LogLine, LogOptions, LogOrigin};
use crate::http::params::Params;
use crate::http::refusal::Refusal;
use crate::http::time_parameter::parse_time;

/// Which log lines a client wants, and what to put in front of them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogRequest {
    /// Selects the lines.
    pub(crate) options: LogOptions,
    /// Whether to put the time in front of each line.
    pub(crate) timestamps: bool,
    /// Whether to put the line's attributes (node, service and task) in front of it.
    pub(crate) details: bool,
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
        Ok(Self { options, timestamps, details, stdout, stderr })
    }

    /// Parses the parameters of a request to attach, which only chooses streams. A client that only types wants none.
    pub(crate) fn attached(params: &Params) -> Result<Self, Refusal> {
        let (stdout, stderr) = (params.flag("stdout"), params.flag("stderr"));
        if !stdout && !stderr && !params.flag("stdin") {
            return Err(no_stream());
        }
        Ok(Self { options: LogOptions::default(), timestamps: false, details: false, stdout, stderr })
    }

    /// Whether the client wants lines of this output stream.
    pub(crate) fn wants(&self, line: &LogLine) -> bool {
        self.wants_origin(line.origin)
    }

    /// Whether the client wants this output stream.
    pub(crate) fn wants_origin(&self, origin: LogOrigin) -> bool {
        match origin {
            LogOrigin::Stdout => self.stdout,
            LogOrigin::Stderr => self.stderr,
        }
    }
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
