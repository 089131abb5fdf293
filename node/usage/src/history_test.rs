//! Tests of the history, with real files and made-up times.

use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use crate::record::{UsageSample, key};
use crate::{ContainerReading, Counters, History, Reading, Subject, Window};

const START: u64 = 1_800_000_000;
const DAY: u64 = 86_400;

/// Runs a daemon for these seconds after [`START`]. The node and each container send 5 bytes a second, and every
/// second container belongs to `web`.
fn run(dir: &Path, time: Range<u64>, containers: usize) {
    let mut history = History::new(dir.to_owned());
    let mut now = START + time.start;
    while now <= START + time.end {
        let (at, counters) =
            (Duration::from_secs(now), Counters { sent_bytes: now * 5, ..Counters::default() });
        let one = |number: usize| {
            let service = ["web", ""][number % 2].into();
            (number.to_string(), ContainerReading { service, age: at, counters, ..Default::default() })
        };
        let containers = (0..containers).map(one).collect();
        history.add(Reading { at, node: counters, containers, ..Reading::default() }, now).unwrap();
        now = history.due(now);
    }
}

fn sent(dir: &Path, subject: &Subject, seconds: u64, until: u64) -> Vec<Option<u32>> {
    let read = History::new(dir.to_owned()).read(subject, Window::new(seconds, START + until).unwrap());
    read.unwrap().points.iter().map(|point| point.map(|load| load.sent.round() as u32)).collect()
}

fn web() -> Subject {
    Subject::Service("web".into())
}

#[test]
fn a_whole_day_fits_into_ten_megabytes_however_many_containers_run() {
    for (containers, together) in [(100, 250), (250, 625)] {
        let dir = tempfile::tempdir().unwrap();
        let end = DAY + 3600;
        run(dir.path(), 0..end, containers);
        let files = std::fs::read_dir(dir.path()).unwrap();
        assert!(files.map(|file| file.unwrap().metadata().unwrap().len()).sum::<u64>() < 10_000_000);
        assert_eq!(sent(dir.path(), &web(), DAY, end), [Some(together); 180]);
        assert_eq!(sent(dir.path(), &Subject::Container("7".into()), 900, end), [Some(5); 90]);
    }
}

#[test]
fn a_restart_leaves_a_gap_and_tasks_that_are_gone_still_count() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(sent(dir.path(), &web(), 20, 20), [None, None]);
    run(dir.path(), 0..20, 4);
    run(dir.path(), 33..50, 0);
    assert_eq!(sent(dir.path(), &web(), 50, 57), [Some(10), Some(10), None, Some(0), Some(0)]);
    assert_eq!(sent(dir.path(), &Subject::Node, 30, 50), [None, Some(5), Some(5)]);
}

#[test]
fn damage_costs_only_the_damaged_records() {
    let dir = tempfile::tempdir().unwrap();
    run(dir.path(), 0..40, 0);
    let path = dir.path().join("recent.1");
    let mut bytes = std::fs::read(&path).unwrap();
    bytes[..4].fill(0xff);
    bytes[2 * 64 + 30] ^= 1;
    std::fs::write(&path, &bytes[..bytes.len() - 9]).unwrap();
    run(dir.path(), 40..50, 0);
    assert_eq!(sent(dir.path(), &Subject::Node, 50, 50), [Some(5), None, Some(5), None, Some(5)]);
}

#[test]
fn any_window_is_answered_or_refused() {
    let dir = tempfile::tempdir().unwrap();
    run(dir.path(), 0..120, 1);
    assert_eq!([0, DAY + 1, u64::MAX].map(|seconds| Window::new(seconds, START)), [None; 3]);
    for (seconds, until) in [(1, 0), (901, 5), (DAY, 0), (DAY, u64::MAX)] {
        let read = History::new(dir.path().to_owned()).read(&web(), Window::new(seconds, until).unwrap());
        assert!(read.unwrap().points.iter().all(Option::is_none));
    }
}

#[test]
fn the_stored_form_stays_as_it_is() {
    let load = skep_rest::Load::from_array(std::array::from_fn(|at| at as f32));
    let mut bytes = Vec::new();
    UsageSample { until: 1, seconds: 2, container: key("a"), service: 3, load }.encode(&mut bytes);
    let text: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(
        text,
        "0100000002008cec01864cdc63af0300000000000000000000000000803f0000\
         004000004040000080400000a0400000c0400000e04000000041000010419a1d"
    );
}
