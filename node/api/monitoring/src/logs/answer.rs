//! Responses of calls that read logs.

use std::io;

use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::{Stream, StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::http::version::ApiVersion;

use super::frame::{failure, framed, prefixed};
use super::merge::{LogMerge, SourceLine};
use super::request::LogRequest;

const RAW: &str = "application/vnd.docker.raw-stream";
const MULTIPLEXED: &str = "application/vnd.docker.multiplexed-stream";

/// How log lines are encoded in a response.
#[derive(Clone, Debug)]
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
        let LogRequest { timestamps, details, kept, ref pattern, .. } = self.request;
        let (kind, lines) =
            (self.content_type(), lines.with_whole_lines(timestamps || details || pattern.is_some()));
        // Skep's client must be able to tell a shutdown from the log's end, so that it can resume.
        let shutdown = api.shutdown.clone();
        let end =
            stream::once(
                async move { (kept && shutdown.is_cancelled()).then(|| io::Error::other("shutdown")) },
            );
        let pieces = self.pieces(api, lines).map(Ok).chain(end.filter_map(async |error| error.map(Err)));
        ([(CONTENT_TYPE, kind)], Body::from_stream(pieces)).into_response()
    }

    /// The encoded lines, until they end or the daemon shuts down.
    pub(super) fn pieces(
        self,
        api: &Api,
        lines: impl Stream<Item = SourceLine> + Send + 'static,
    ) -> impl Stream<Item = Bytes> + Send + 'static {
        let ended = Box::pin(api.shutdown.clone().cancelled_owned());
        lines.filter_map(move |line| std::future::ready(self.piece(line))).take_until(ended)
    }

    pub(super) fn content_type(&self) -> &'static str {
        if self.terminal || self.version < ApiVersion::MULTIPLEXED { RAW } else { MULTIPLEXED }
    }

    fn piece(&self, line: SourceLine) -> Option<Bytes> {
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
