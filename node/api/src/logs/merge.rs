//! Merges the logs of several containers by time.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures::stream::BoxStream;
use futures::{Stream, StreamExt};

use crate::host::error::HostError;
use crate::host::logs::LogLine;
use crate::host::logs::LogStream;

/// Longest line that is put together from its pieces.
const WHOLE_LINE_BYTES_MAX: usize = 1024 * 1024;

/// The log of one container.
pub(crate) struct LogSource {
    /// The attributes that `details` adds to each line.
    pub(crate) attributes: Arc<str>,
    pub(crate) lines: LogStream,
    head: Option<LogLine>,
    /// The beginnings of lines whose end has not arrived yet, one for each output stream.
    open: Vec<LogLine>,
}

impl LogSource {
    pub(crate) fn new(attributes: impl Into<Arc<str>>, lines: LogStream) -> Self {
        // After its end, it is asked again for each line that lacks its line end.
        Self { attributes: attributes.into(), lines: lines.fuse().boxed(), head: None, open: Vec::new() }
    }

    /// The next line. With `whole`, pieces of a line are collected until it ends or is very long.
    fn poll_line(
        &mut self,
        context: &mut Context<'_>,
        whole: bool,
    ) -> Poll<Option<Result<LogLine, HostError>>> {
        loop {
            let piece = match ready!(self.lines.poll_next_unpin(context)) {
                Some(Ok(piece)) if whole => piece,
                None => return Poll::Ready(self.open.pop().map(Ok)),
                other => return Poll::Ready(other),
            };
            let begun = self.open.iter().position(|line| line.origin == piece.origin);
            let line = match begun.map(|index| self.open.swap_remove(index)) {
                Some(begun) => LogLine { text: [begun.text, piece.text].concat().into(), ..begun },
                None => piece,
            };
            if line.text.ends_with(b"\n") || line.text.len() >= WHOLE_LINE_BYTES_MAX {
                return Poll::Ready(Some(Ok(line)));
            }
            self.open.push(line);
        }
    }
}

/// Merges log lines, oldest first. Logs that end are merged in exact order. Logs that are followed are merged
/// from the lines at hand, so that a quiet log does not delay the others.
pub(crate) struct LogMerge {
    sources: Vec<LogSource>,
    /// Whether the pieces of a long line are put together.
    whole_lines: bool,
    task_logs: Option<BoxStream<'static, LogSource>>,
    live: bool,
}

impl LogMerge {
    /// Merges logs that all have an end, in exact order.
    pub(crate) fn ending(sources: Vec<LogSource>) -> Self {
        Self { sources, whole_lines: false, task_logs: None, live: false }
    }

    /// Merges logs that are followed, including those that `task_logs` adds later.
    pub(crate) fn live(sources: Vec<LogSource>, task_logs: BoxStream<'static, LogSource>) -> Self {
        Self { sources, whole_lines: false, task_logs: Some(task_logs), live: true }
    }

    /// Puts the pieces of long lines together, because something is written before each line.
    #[must_use]
    pub(crate) fn with_whole_lines(self, whole_lines: bool) -> Self {
        Self { whole_lines, ..self }
    }

    fn welcome(&mut self, context: &mut Context<'_>) {
        while let Some(task_logs) = &mut self.task_logs {
            match task_logs.poll_next_unpin(context) {
                Poll::Ready(Some(source)) => self.sources.push(source),
                Poll::Ready(None) => self.task_logs = None,
                Poll::Pending => return,
            }
        }
    }

    /// Fetches the next line of each log. Returns true if some logs have no line yet.
    fn fill(&mut self, context: &mut Context<'_>) -> Result<bool, HostError> {
        let mut waiting = self.task_logs.is_some();
        let mut index = 0;
        while let Some(source) = self.sources.get_mut(index) {
            if source.head.is_none() {
                match source.poll_line(context, self.whole_lines) {
                    Poll::Ready(Some(line)) => source.head = Some(line?),
                    Poll::Ready(None) => {
                        self.sources.remove(index);
                        continue;
                    }
                    Poll::Pending => waiting = true,
                }
            }
            index += 1;
        }
        Ok(waiting)
    }

    fn oldest(&mut self) -> Option<(Arc<str>, LogLine)> {
        let with_head = self.sources.iter_mut().filter(|source| source.head.is_some());
        let oldest = with_head.min_by_key(|source| source.head.as_ref().map(|line| line.at_ns))?;
        Some((Arc::clone(&oldest.attributes), oldest.head.take()?))
    }
}

impl Stream for LogMerge {
    type Item = Result<(Arc<str>, LogLine), HostError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.welcome(context);
        let waiting = match self.fill(context) {
            Ok(waiting) => waiting,
            Err(error) => {
                // After an error the order can no longer be kept, so the merged log ends.
                self.sources.clear();
                self.task_logs = None;
                return Poll::Ready(Some(Err(error)));
            }
        };
        if waiting && !self.live {
            return Poll::Pending;
        }
        match self.oldest() {
            Some(line) => Poll::Ready(Some(Ok(line))),
            None if waiting => Poll::Pending,
            None => Poll::Ready(None),
        }
    }
}
