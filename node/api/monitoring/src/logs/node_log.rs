//! Reads one node's lines of a service. If the log is followed, it goes on after an interruption, behind the last line.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use futures::{FutureExt, TryStreamExt};
use skep_api_base::host::logs::{LogLine, LogOrigin};
use skep_logstore::{FoundLine, LogQuery};
use skep_model::{CallPiece, Node, NodeCall, NodeId, NodeState, TaskId};
use tokio_util::codec::{FramedRead, LengthDelimitedCodec};
use tokio_util::io::StreamReader;

use super::merge::{LogSource, SourceLine};
use super::node_frame::NodeFrame;
use super::own_logs;
use super::service_log::ServiceLog;

/// How a line begins that is from Skep itself.
pub(super) const MARKER: &str = "skep: ";
/// A node that sends nothing for so long counts as silent. A host without power closes no connection.
const SILENCE_MAX: Duration = Duration::from_secs(10);
const RETRY: Duration = Duration::from_secs(1);
/// The longest that the keeper is expected to take between stamping a line and writing it.
const WRITE_LAG_NS: u64 = 10_000_000_000;

type Frames = BoxStream<'static, io::Result<NodeFrame>>;
type Position = (u64, TaskId, u32);

enum Connection {
    Closed,
    Open(Frames),
    Ended,
}

pub(super) struct NodeLog {
    log: ServiceLog,
    node: NodeId,
    hostname: String,
    connection: Connection,
    /// Interruptions and failed attempts since it last answered.
    failures: u32,
    /// Whether a line has said that it does not answer.
    is_reported: bool,
    /// All lines up to here were passed on.
    reached: Option<Position>,
    /// The same at the last interruption, until a later line comes.
    known: Option<Position>,
    /// The attributes of the task that wrote the last line.
    attributes: Option<(TaskId, Option<Arc<str>>)>,
}

impl NodeLog {
    pub(super) fn source(log: ServiceLog, node: &Node) -> LogSource {
        let (failures, is_reported, reached, known, attributes) = Default::default();
        let (node, hostname, connection) = (node.id, node.description.hostname.clone(), Connection::Closed);
        let own = Self { log, node, hostname, connection, failures, is_reported, reached, known, attributes };
        LogSource::of_tasks(
            stream::unfold(Box::new(own), async |mut own| Some((own.next().await?, own))).boxed(),
        )
    }

    async fn next(&mut self) -> Option<SourceLine> {
        loop {
            let line = match &mut self.connection {
                Connection::Ended => return None,
                Connection::Closed => Box::pin(self.connect()).await,
                Connection::Open(frames) => {
                    let frame = match frames.next().now_or_never() {
                        Some(frame) => Ok(frame),
                        None => self.log.api.env.timeout(SILENCE_MAX, frames.next()).await,
                    };
                    match frame {
                        Ok(Some(Ok(frame))) => self.take(frame),
                        Err(_) => self.fail(&format!("it has sent nothing for {} s", SILENCE_MAX.as_secs())),
                        Ok(Some(Err(error))) => self.fail(&error.to_string()),
                        Ok(None) => self.fail("it has stopped answering"),
                    }
                }
            };
            if line.is_some() {
                return line;
            }
        }
    }

    async fn connect(&mut self) -> Option<SourceLine> {
        if self.failures > 0 {
            self.log.api.env.sleep(RETRY).await;
        }
        let known = self
            .log
            .api
            .managing()
            .ok()
            .and_then(|own| Some((own.node, own.view().node(self.node)?.clone())));
        let Some((own, node)) = known.filter(|_| self.failures == 0 || self.log.exists()) else {
            self.connection = Connection::Ended;
            return None;
        };
        let query = self.query();
        if own == self.node {
            match own_logs::frames(&self.log.api, Arc::clone(&self.log.containers), query) {
                Ok(frames) => {
                    self.connection = Connection::Open(frames.flat_map(stream::iter).map(Ok).boxed())
                }
                Err(error) => {
                    self.connection = Connection::Ended;
                    return Some(Err(error));
                }
            }
            return None;
        }
        if node.status.state == NodeState::Down {
            let is_concerned = self.log.may_have_run_on(&node);
            let line = self.give_up(format!("node {} is down, and its lines are missing", self.hostname));
            return line.filter(|_| is_concerned);
        }
        match self.log.api.swarm.node_call(self.node, NodeCall::Report(own_logs::path(&query))).await {
            Ok(line) => self.connection = Connection::Open(decoded(line)),
            Err(error) => {
                return self.give_up(format!("lines of node {} are missing: {error}", self.hostname));
            }
        }
        None
    }

    /// After an interruption, it asks for the lines from the last one on.
    fn query(&mut self) -> LogQuery {
        let query = self.log.query.clone();
        self.known = self.reached;
        match self.reached {
            Some((at_ns, ..)) => LogQuery { since_ns: at_ns.max(query.since_ns), tail: None, ..query },
            None if self.failures > 0 => self.log.later().query,
            None => query,
        }
    }

    fn take(&mut self, frame: NodeFrame) -> Option<SourceLine> {
        match frame {
            NodeFrame::Alive if std::mem::take(&mut self.is_reported) => {
                return self.report(&format!("node {} answers again", self.hostname));
            }
            NodeFrame::Alive => {}
            NodeFrame::Line(line) => return self.show(line),
            NodeFrame::CaughtUp { at_ns, has_running_tasks } => {
                // The lines before a tail must not come after an interruption either.
                let lag = if self.log.query.tail.take().is_some() { 0 } else { WRITE_LAG_NS };
                self.reached = self.reached.max(Some((at_ns.saturating_sub(lag), TaskId::new(0), 0)));
                (self.known, self.failures) = (None, 0);
                if !has_running_tasks && !self.log.exists() {
                    self.connection = Connection::Ended;
                }
            }
            NodeFrame::End => self.connection = Connection::Ended,
        }
        None
    }

    fn show(&mut self, mut line: FoundLine) -> Option<SourceLine> {
        if self.known.is_some_and(|known| line.position() <= known) {
            return None;
        }
        (self.known, self.reached) = (None, Some(line.position()));
        if self.attributes.as_ref().is_none_or(|(task, _)| *task != line.task) {
            self.attributes = Some((line.task, self.log.attributes(self.node, line.task, line.slot)));
        }
        // Otherwise the last words of a task would wait for an end that never comes.
        if self.log.ends_lines && !line.is_continued() && !line.text.ends_with(b"\n") {
            line.text.push(b'\n');
        }
        let origin = if line.is_stderr { LogOrigin::Stderr } else { LogOrigin::Stdout };
        let attributes = self.attributes.as_ref()?.1.clone()?;
        Some(Ok((attributes, LogLine { at_ns: line.at_ns, origin, text: line.text.into() })))
    }

    /// A followed log says nothing of an interruption that the first attempt mends.
    fn fail(&mut self, reason: &str) -> Option<SourceLine> {
        if self.log.query.follow && self.failures == 0 {
            (self.connection, self.failures) = (Connection::Closed, 1);
            return None;
        }
        self.give_up(format!("further lines of node {} are missing: {reason}", self.hostname))
    }

    /// Ends the attempt, and names the node once.
    fn give_up(&mut self, text: String) -> Option<SourceLine> {
        let follows = self.log.is_following();
        self.connection = if follows { Connection::Closed } else { Connection::Ended };
        self.failures = self.failures.saturating_add(1);
        if std::mem::replace(&mut self.is_reported, true) {
            return None;
        }
        self.report(&if follows { format!("{text}; they follow when it answers") } else { text })
    }

    fn report(&self, text: &str) -> Option<SourceLine> {
        let at_ns = self.log.api.env.now().as_nanos();
        let line = LogLine { at_ns, origin: LogOrigin::Stderr, text: format!("{MARKER}{text}\n").into() };
        Some(Ok((self.log.node_attributes(self.node)?, line)))
    }
}

fn decoded(line: skep_runtime::Duplex<CallPiece>) -> Frames {
    let pieces = stream::unfold(line, async |mut line| match line.incoming.recv().await? {
        CallPiece::Output { bytes, .. } => Some((Ok(Bytes::from(bytes)), line)),
        CallPiece::Failed { reason, .. } => Some((Err(io::Error::other(reason)), line)),
        _ => None,
    });
    let frames = FramedRead::new(StreamReader::new(pieces.fuse().boxed()), LengthDelimitedCodec::new());
    let read = |bytes: bytes::BytesMut| {
        NodeFrame::read(bytes.freeze()).ok_or_else(|| io::Error::other("its answer is malformed"))
    };
    frames.and_then(move |bytes| std::future::ready(read(bytes))).boxed()
}
