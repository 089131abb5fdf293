//! Responses of calls that read logs.

use std::sync::Arc;

use axum::response::Response;
use bytes::Bytes;
use futures::{Stream, StreamExt};

use super::frame::{failure, framed, prefixed};
use super::merge::LogMerge;
use super::request::LogRequest;
use crate::context::api::Api;
use crate::host::error::HostError;
use crate::host::logs::LogLine;
use crate::http::body::streamed;
use crate::http::version::ApiVersion;

const RAW: &str = "application/vnd.docker.raw-stream";
const MULTIPLEXED: &str = "application/vnd.docker.multiplexed-stream";

/// How log lines are encoded in a response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogFormat {
    /// The request's parameters.
    pub(crate) request: LogRequest,
    /// The API version that the client uses.
    pub(crate) version: ApiVersion,
    /// Whether the container has a terminal. Its output is sent without frames.
    pub(crate) terminal: bool,
}

impl LogFormat {
    /// A response that streams the lines until they end or the daemon shuts down.
    pub(crate) fn answer(self, api: &Api, lines: LogMerge) -> Response {
        let has_prefixes = self.request.timestamps || self.request.details;
        streamed(self.content_type(), self.pieces(api, lines.with_whole_lines(has_prefixes)))
    }

    /// The encoded lines, until they end or the daemon shuts down.
    pub(super) fn pieces(
        self,
        api: &Api,
        lines: impl Stream<Item = Result<(Arc<str>, LogLine), HostError>> + Send + 'static,
    ) -> impl Stream<Item = Bytes> + Send + 'static {
        let ended = Box::pin(api.shutdown.clone().cancelled_owned());
        lines.filter_map(move |line| std::future::ready(self.piece(line))).take_until(ended)
    }

    pub(super) fn content_type(&self) -> &'static str {
        if self.terminal || self.version < ApiVersion::MULTIPLEXED { RAW } else { MULTIPLEXED }
    }

    fn piece(&self, line: Result<(Arc<str>, LogLine), HostError>) -> Option<Bytes> {
        let (attributes, line) = match line {
            Ok(read) => read,
            Err(error) => return Some(failure(&error)),
        };
        if !self.request.wants(&line) {
            return None;
        }
        let text = prefixed(&self.request, &attributes, &line);
        Some(if self.terminal { text } else { framed(line.origin, &text) })
    }
}
