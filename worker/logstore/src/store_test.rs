//! Tests the store with files as the keeper writes them.

use std::fs::{self, File};
use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;
use skep_keeper::log::{PART_MAX, Stream, numbered, write_line};
use skep_model::{ServiceId, TaskId};

use crate::segment::{BLOCK_BYTES, nanoseconds};
use crate::upkeep::DIRECTORY_BYTES;
use crate::{ContainerLog, LogLimits, LogQuery, LogStore, Pattern, Progress, Search, TaskFailure};

const WEB: ServiceId = ServiceId::new(1);

struct Node {
    home: tempfile::TempDir,
    store: Arc<LogStore>,
    containers: Arc<Mutex<Vec<ContainerLog>>>,
}

impl Node {
    fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let store = Arc::new(LogStore::new(home.path().join("logs"), LogLimits::default()));
        Self { home, store, containers: Arc::default() }
    }

    fn start(&self, service: ServiceId, task: u128) -> ContainerLog {
        let directory = self.home.path().join(task.to_string());
        fs::create_dir(&directory).unwrap();
        let (task, path) = (TaskId::new(task), directory.join("container.log"));
        let log = ContainerLog { service, service_name: "web".into(), task, slot: 1, path, has_ended: false };
        self.containers.lock().push(log.clone());
        log
    }

    fn remove(&self, log: &ContainerLog) {
        self.store.keep(log).unwrap();
        skep_files::remove(log.path.parent().unwrap()).unwrap();
        self.containers.lock().retain(|other| other.task != log.task);
        self.store.release(log.service);
    }

    fn search(&self, query: LogQuery) -> Search {
        let (containers, service) = (Arc::clone(&self.containers), query.service);
        let list =
            move || Ok(containers.lock().iter().filter(|log| log.service == service).cloned().collect());
        Search::new(Arc::clone(&self.store), query, Box::new(list))
    }

    fn read(&self, query: LogQuery) -> Vec<String> {
        round(&mut self.search(query))
    }

    fn files(&self, extension: &str) -> Vec<PathBuf> {
        let all = fs::read_dir(self.store.directory(WEB)).unwrap().map(|entry| entry.unwrap().path());
        all.filter(|path| path.extension().is_some_and(|own| own == extension)).collect()
    }
}

fn round(search: &mut Search) -> Vec<String> {
    let mut all = Vec::new();
    loop {
        let (lines, progress) = search.step().unwrap();
        all.extend(lines.iter().map(|line| String::from_utf8_lossy(&line.text).trim_end().to_owned()));
        if progress != Progress::Reading {
            return all;
        }
    }
}

fn now() -> u64 {
    nanoseconds(SystemTime::now())
}

/// Writes entries with one time, as the keeper does with what it reads at once.
fn write_parts(log: &ContainerLog, parts: &[(&str, bool)]) {
    let (mut batch, at_ns) = (Vec::new(), now());
    for (text, partial) in parts {
        write_line(at_ns, Stream::Stdout, text.as_bytes(), *partial, &mut batch);
    }
    File::options().append(true).create(true).open(&log.path).unwrap().write_all(&batch).unwrap();
}

fn write(log: &ContainerLog, lines: std::ops::Range<u32>) {
    let lines = numbers(lines);
    write_parts(log, &lines.iter().map(|line| (line.as_str(), false)).collect::<Vec<_>>());
}

fn numbers(lines: std::ops::Range<u32>) -> Vec<String> {
    lines.map(|number| number.to_string()).collect()
}

/// Keeps two files.
fn rotate(log: &ContainerLog) {
    fs::rename(&log.path, numbered(&log.path, 1)).unwrap();
    File::create(&log.path).unwrap();
}

#[test]
fn every_line_is_there_once_at_each_step_and_for_a_follower() {
    let node = Node::new();
    let mut follower = node.search(LogQuery { follow: true, ..LogQuery::all(WEB) });
    let (mut written, mut followed) = (0, Vec::new());
    for task in 0..3 {
        let log = node.start(WEB, task);
        for _ in 0..4 {
            write(&log, written..written + 200);
            written += 200;
            let steps: [&dyn Fn(); 4] = [&|| (), &|| drop(node.store.keep(&log)), &|| rotate(&log), &|| {
                node.store.tidy_all().unwrap()
            }];
            for step in steps {
                step();
                assert_eq!(node.read(LogQuery::all(WEB)), numbers(0..written));
            }
            // The follower misses the second task's container altogether.
            if task != 1 {
                followed.extend(round(&mut follower));
            }
        }
        node.remove(&log);
    }
    node.store.tidy().unwrap();
    assert_eq!((node.files("log").len(), node.files("gz").len()), (0, 12));
    assert_eq!(node.read(LogQuery::all(WEB)), numbers(0..written));
    assert_eq!([followed, round(&mut follower)].concat(), numbers(0..written));
    assert_eq!(node.read(LogQuery { with_removed: false, ..LogQuery::all(WEB) }), [""; 0]);
}

#[test]
fn a_crash_during_compression_leaves_each_line_once() {
    let node = Node::new();
    let log = node.start(WEB, 1);
    write(&log, 0..500);
    node.remove(&log);
    let plain = node.files("log").remove(0);
    let content = fs::read(&plain).unwrap();
    node.store.tidy().unwrap();
    fs::write(&plain, content).unwrap();
    fs::write(plain.with_file_name("compressing"), "half").unwrap();
    assert_eq!(node.read(LogQuery::all(WEB)), numbers(0..500));
    node.store.tidy_all().unwrap();
    assert_eq!(fs::read_dir(node.store.directory(WEB)).unwrap().count(), 2, "its name and one segment");
    assert_eq!(node.read(LogQuery::all(WEB)), numbers(0..500));
}

#[test]
fn a_damaged_segment_is_reported_and_the_others_are_read() {
    let node = Node::new();
    let log = node.start(WEB, 1);
    write(&log, 0..500);
    rotate(&log);
    write(&log, 500..501);
    node.remove(&log);
    node.store.tidy().unwrap();
    fs::write(&node.files("gz")[0], "this is not what gzip writes").unwrap();
    let lines = node.read(LogQuery::all(WEB));
    assert!(lines[0].starts_with("skep: lines are missing here: a file cannot be read"), "{lines:?}");
    assert_eq!(lines[1..], ["500"]);
}

#[test]
fn tasks_are_merged_by_time_and_narrowed() {
    let node = Node::new();
    let logs = [3, 2, 1].map(|task| node.start(WEB, task));
    let mut times = Vec::new();
    for (round, log) in (0..6).zip(logs.iter().cycle()) {
        times.push(now());
        write(log, round * 2..round * 2 + 2);
    }
    logs[..2].iter().for_each(|log| node.remove(log));
    let all = || LogQuery::all(WEB);
    assert_eq!(node.read(all()), numbers(0..12));
    assert_eq!(node.read(LogQuery { since_ns: times[2], until_ns: times[4], ..all() }), numbers(4..8));
    assert_eq!(node.read(LogQuery { task: Some(logs[0].task), ..all() }), ["0", "1", "6", "7"]);
    assert_eq!(node.read(LogQuery { tail: Some(1), ..all() }), ["9", "11"]);
    assert_eq!(node.read(LogQuery { tail: Some(5), ..all() }).join(" "), "2 3 4 5 7 8 9 10 11");
    let ones = LogQuery { pattern: Some(Pattern::new("1", false)), ..all() };
    assert_eq!(node.read(ones.clone()), ["1", "10", "11"]);
    assert_eq!(node.read(LogQuery { tail: Some(1), ..ones }), ["1", "11"]);
    let mut new = node.search(LogQuery { tail: Some(0), follow: true, ..all() });
    assert_eq!(round(&mut new), [""; 0]);
    write(&logs[2], 12..13);
    assert_eq!(round(&mut new), ["12"]);
}

#[test]
fn a_text_is_found_across_parts_and_never_in_the_header() {
    let node = Node::new();
    let log = node.start(WEB, 1);
    let long = format!("{}nee", "x".repeat(PART_MAX - 3));
    write_parts(&log, &[(&long, true), ("dle", false), ("Größe", false), ("a last NEEDLE", true)]);
    let find = |text, any_case| {
        node.read(LogQuery { pattern: Some(Pattern::new(text, any_case)), ..LogQuery::all(WEB) })
    };
    assert_eq!(find("needle", false), [format!("{long}dle")]);
    assert_eq!(find("Needle", true).len(), 2);
    assert_eq!(find("GRÖ", true), ["Größe"]);
    assert_eq!(find("stdout", false), [""; 0]);
}

#[test]
fn a_noisy_service_loses_only_its_own_lines_and_not_its_first_failure() {
    let node = Node::new();
    let quiet = node.start(ServiceId::new(2), 100);
    write(&quiet, 0..1);
    node.remove(&quiet);
    node.store.set_limits(LogLimits { bytes: 2 * DIRECTORY_BYTES + 4 * BLOCK_BYTES, ..LogLimits::default() });
    for task in 0..10 {
        let log = node.start(WEB, task.into());
        write(&log, task..task + 1);
        let failure = TaskFailure { at_ns: now(), ..TaskFailure::default() };
        (0..2).for_each(|_| node.store.note_failure(&log, failure.clone()).unwrap());
        node.remove(&log);
        node.store.tidy().unwrap();
    }
    assert_eq!(node.read(LogQuery::all(WEB)), ["0", "8", "9"]);
    assert_eq!(node.read(LogQuery::all(quiet.service)), ["0"]);
    assert_eq!(node.store.usage(), (2, 2 * DIRECTORY_BYTES + 4 * BLOCK_BYTES));
    let [series] = &node.store.find(&WEB.to_string()).unwrap()[0].failures[..] else { panic!("one series") };
    assert_eq!((series.task.parse(), series.count), (Ok(TaskId::new(0)), 10));
    node.store.shrink_to(2 * DIRECTORY_BYTES + 2 * BLOCK_BYTES).unwrap();
    assert_eq!(node.read(LogQuery::all(WEB)), ["0"]);
}

#[test]
fn old_logs_go_with_their_directory() {
    let node = Node::new();
    let log = node.start(WEB, 1);
    write(&log, 0..500);
    node.remove(&log);
    let six_days_ago = SystemTime::now() - Duration::from_secs(6 * 24 * 3600);
    File::open(&node.files("log")[0]).unwrap().set_modified(six_days_ago).unwrap();
    node.store.tidy().unwrap();
    assert_eq!(node.store.find("web").unwrap().len(), 1);
    node.store.set_limits(LogLimits { age: Duration::from_secs(5 * 24 * 3600), ..LogLimits::default() });
    node.store.tidy_all().unwrap();
    assert_eq!(fs::read_dir(node.store.root()).unwrap().count(), 0);
}

#[test]
fn of_many_short_lived_services_the_newest_stay_within_the_budget() {
    let node = Node::new();
    let budget = 3 * (DIRECTORY_BYTES + BLOCK_BYTES);
    node.store.set_limits(LogLimits { bytes: budget, ..LogLimits::default() });
    for number in 1..=20 {
        let log = node.start(ServiceId::new(number), number);
        write(&log, 0..1);
        node.remove(&log);
        node.store.tidy().unwrap();
        let mut kept = node.store.services().unwrap();
        kept.sort();
        assert_eq!(kept, Vec::from_iter((number.max(3) - 2..=number).map(ServiceId::new)));
    }
    assert_eq!(node.store.usage(), (3, budget));
}
