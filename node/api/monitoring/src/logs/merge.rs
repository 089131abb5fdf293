//! Merges the logs of several containers by time.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures::stream::BoxStream;
use futures::{Stream, StreamExt};
use skep_api_base::host::error::HostError;
use skep_api_base::host::logs::LogLine;
use skep_api_base::host::logs::LogStream;

/// Longest line that is put together from its pieces.
const WHOLE_LINE_BYTES_MAX: usize = 1024 * 1024;

/// A line, with the attributes that `details` adds to it.
pub(crate) type SourceLine = Result<(Arc<str>, LogLine), HostError>;

/// The log of one container, or of the tasks on one node.
pub(crate) struct LogSource {
    lines: BoxStream<'static, SourceLine>,
    head: Option<(Arc<str>, LogLine)>,
    /// The beginnings of lines whose end has not arrived yet, one for each task and output stream.
    open: Vec<(Arc<str>, LogLine)>,
}

impl LogSource {
    pub(crate) fn new(attributes: impl Into<Arc<str>>, lines: LogStream) -> Self {
        let attributes = attributes.into();
        Self::of_tasks(lines.map(move |line| Ok((Arc::clone(&attributes), line?))).boxed())
    }

    pub(super) fn of_tasks(lines: BoxStream<'static, SourceLine>) -> Self {
        // After its end, it is asked again for each line that lacks its line end.
        Self { lines: lines.fuse().boxed(), head: None, open: Vec::new() }
    }

    /// The next line. With `whole`, pieces of a line are collected until it ends or is very long.
    fn poll_line(&mut self, context: &mut Context<'_>, whole: bool) -> Poll<Option<SourceLine>> {
        loop {
            let (attributes, piece) = match ready!(self.lines.poll_next_unpin(context)) {
                Some(Ok(piece)) if whole => piece,
                None => return Poll::Ready(self.open.pop().map(Ok)),
                other => return Poll::Ready(other),
            };
            let begun =
                self.open.iter().position(|(of, line)| line.origin == piece.origin && *of == attributes);
            let line = match begun.map(|index| self.open.swap_remove(index).1) {
                Some(begun) => LogLine { text: [begun.text, piece.text].concat().into(), ..begun },
                None => piece,
            };
            if line.text.ends_with(b"\n") || line.text.len() >= WHOLE_LINE_BYTES_MAX {
                return Poll::Ready(Some(Ok((attributes, line))));
            }
            self.open.push((attributes, line));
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
        with_head.min_by_key(|source| source.head.as_ref().map(|(_, line)| line.at_ns))?.head.take()
    }
}

impl Stream for LogMerge {
    type Item = SourceLine;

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
