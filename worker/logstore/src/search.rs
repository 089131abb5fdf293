//! Reads the lines of a service's tasks, oldest first. Only tasks that ran at the same time are open at the same time.
//!
//! A search goes in rounds. Each returns the lines from before its own beginning. The keeper stamps and writes the lines of
//! all containers in one thread, so the lines of a later round are newer, whichever task they are from.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;
use std::{fmt, io};

use skep_model::TaskId;

use crate::query::{FoundLine, LogQuery};
use crate::segment::{self, Segment, nanoseconds};
use crate::store::{ContainerLog, LogStore};
use crate::task_reader::TaskReader;

/// Bytes that one step reads, and bytes that it returns, roughly.
const READ_AT_ONCE: usize = 8 << 20;
const FOUND_AT_ONCE: usize = 48 << 10;
/// How far a file's time may be behind that of its last line.
const FILE_TIME_LAG_NS: u64 = 2_000_000_000;

/// Returns the logs of the service's containers.
pub type ListContainers = Box<dyn Fn() -> io::Result<Vec<ContainerLog>> + Send>;

/// How far a search has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// There is more to read now.
    Reading,
    /// All lines up to this time were returned. The next step looks for newer ones.
    CaughtUp {
        at_ns: u64,
        has_running_tasks: bool,
    },
    Ended,
}

/// A search in progress.
pub struct Search {
    store: Arc<LogStore>,
    containers: ListContainers,
    query: LogQuery,
    directory: Arc<Path>,
    readers: BTreeMap<TaskId, TaskReader>,
    /// The tasks that may have lines for this round, by the earliest possible time of the next one.
    queue: BinaryHeap<Reverse<(u64, TaskId)>>,
    tails: Vec<Tail>,
    /// When the current round began; none between rounds.
    round_ns: Option<u64>,
    has_running_tasks: bool,
    listed: Option<u64>,
}

/// Looks for the beginning of the last lines of one or more tasks.
struct Tail {
    /// The segments that were not counted yet, oldest first.
    segments: Vec<Segment>,
    missing: u64,
}

impl fmt::Debug for Search {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Search").field("query", &self.query).finish_non_exhaustive()
    }
}

impl Search {
    pub fn new(store: Arc<LogStore>, query: LogQuery, containers: ListContainers) -> Self {
        let (readers, queue, tails, round_ns, has_running_tasks, listed) = Default::default();
        let directory = store.directory(query.service).into();
        Self {
            store,
            containers,
            query,
            directory,
            readers,
            queue,
            tails,
            round_ns,
            has_running_tasks,
            listed,
        }
    }

    /// Does a bounded part of the work, and returns the lines that it has found. Blocks.
    ///
    /// # Errors
    /// If the containers or files cannot be listed or opened.
    pub fn step(&mut self) -> io::Result<(Vec<FoundLine>, Progress)> {
        let round_ns = match self.round_ns {
            Some(round_ns) => round_ns,
            None => self.begin_round()?,
        };
        if !self.tails.is_empty() {
            self.count_for_tail(round_ns)?;
            return Ok((Vec::new(), Progress::Reading));
        }
        let lines = self.merge(round_ns)?;
        if !self.queue.is_empty() {
            return Ok((lines, Progress::Reading));
        }
        self.round_ns = None;
        // A task may have written its last lines, and ended, as the round began.
        let has_running_tasks =
            self.has_running_tasks || self.readers.values().any(|reader| reader.head.is_some());
        let is_over = round_ns >= self.query.until_ns || (self.query.task.is_some() && !has_running_tasks);
        match self.query.follow && !is_over {
            true => Ok((lines, Progress::CaughtUp { at_ns: round_ns, has_running_tasks })),
            false => Ok((lines, Progress::Ended)),
        }
    }

    fn begin_round(&mut self) -> io::Result<u64> {
        let round_ns = *self.round_ns.insert(nanoseconds(SystemTime::now()));
        let mut containers = (self.containers)()?;
        containers.retain(|log| self.query.task.is_none_or(|task| task == log.task));
        self.has_running_tasks = containers.iter().any(|log| !log.has_ended);
        let segments = self.list(&containers)?;
        for Segment { task, slot, key } in segments.iter().copied() {
            let new = || TaskReader::new(task, slot, Arc::clone(&self.directory));
            self.readers.entry(task).or_insert_with(new).add(key);
        }
        let paths: BTreeMap<_, _> = containers.into_iter().map(|log| (log.task, log.path)).collect();
        for (task, reader) in &mut self.readers {
            reader.container = paths.get(task).cloned();
            self.queue.extend(reader.earliest_ns().map(|at_ns| Reverse((at_ns, *task))));
        }
        if let Some(missing) = self.query.tail.take() {
            let mut groups = BTreeMap::<_, Vec<Segment>>::new();
            for segment in segments {
                groups.entry(paths.get(&segment.task)).or_default().push(segment);
            }
            self.tails = groups.into_values().map(|segments| Tail { segments, missing }).collect();
            if missing == 0 {
                self.query.since_ns = self.query.since_ns.max(round_ns.saturating_add(1));
                self.tails.clear();
                self.readers.values_mut().for_each(TaskReader::skip_to_current);
            }
        }
        Ok(round_ns)
    }

    /// The segments that may have lines for the query. Those of a task are together and in order, and the task that began its
    /// last one latest comes last. Containers are listed first, since segments move from there to the store.
    fn list(&mut self, containers: &[ContainerLog]) -> io::Result<Vec<Segment>> {
        let mut segments = Vec::new();
        for log in containers {
            for found in segment::of_container(&log.path) {
                segments.push(Segment { task: log.task, slot: log.slot, key: found?.0 });
            }
        }
        let query = &self.query;
        for file in self.store.new_segments(query.service, &mut self.listed)? {
            let task = file.segment.task;
            let is_known =
                || self.readers.contains_key(&task) || containers.iter().any(|log| log.task == task);
            let is_wanted =
                query.task.is_none_or(|wanted| wanted == task) && (query.with_removed || is_known());
            if is_wanted && file.written_ns.saturating_add(FILE_TIME_LAG_NS) >= query.since_ns {
                segments.push(file.segment);
            }
        }
        segments.retain(|segment| segment.key.begin_ns < query.until_ns);
        segments.sort_unstable();
        segments.dedup();
        let last: BTreeMap<_, _> = segments.iter().map(|segment| (segment.task, segment.key)).collect();
        segments.sort_by_key(|segment| last.get(&segment.task).copied());
        Ok(segments)
    }

    /// Counts the lines of one more segment. When there are enough, all that is older is left out.
    fn count_for_tail(&mut self, round_ns: u64) -> io::Result<()> {
        let Some(mut tail) = self.tails.pop() else { return Ok(()) };
        let Some(segment) = tail.segments.pop() else { return Ok(()) };
        let Some(reader) = self.readers.get_mut(&segment.task) else { return Ok(()) };
        let until_ns = self.query.until_ns.min(round_ns.saturating_add(1));
        let count = reader.count(segment.key, &LogQuery { until_ns, ..self.query.clone() })?;
        let Some(skipped) = count.checked_sub(tail.missing) else {
            self.tails.push(Tail { missing: tail.missing - count, ..tail });
            return Ok(());
        };
        reader.skipped = skipped;
        for older in tail.segments {
            self.readers.get_mut(&older.task).and_then(|reader| reader.segments.pop_front());
        }
        Ok(())
    }

    fn merge(&mut self, round_ns: u64) -> io::Result<Vec<FoundLine>> {
        let (mut lines, mut found, mut allowance) = (Vec::new(), 0, READ_AT_ONCE);
        while allowance > 0 && found < FOUND_AT_ONCE {
            let Some(Reverse((at_ns, task))) = self.queue.pop() else { break };
            let Some(reader) = self.readers.get_mut(&task) else { continue };
            // A line from the future was written before the clock was set back. It would hold up those behind it.
            let is_due =
                |line: &mut FoundLine| at_ns <= round_ns || line.at_ns > nanoseconds(SystemTime::now());
            if reader.head.as_ref().is_some_and(|line| line.at_ns == at_ns) {
                let Some(line) = reader.head.take_if(is_due) else { continue };
                found += line.text.len() + size_of::<FoundLine>();
                lines.push(line);
                self.queue.push(Reverse((at_ns, task)));
                continue;
            }
            reader.advance(&self.query, &mut allowance)?;
            let next_ns = reader.head.as_ref().map(|line| line.at_ns).or((allowance == 0).then_some(at_ns));
            self.queue.extend(next_ns.map(|at_ns| Reverse((at_ns, task))));
        }
        Ok(lines)
    }
}
