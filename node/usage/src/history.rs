//! Keeps what a node and its containers have used.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

use skep_rest::{Load, UsageHistory};

use crate::record::{UsageSample, key};
use crate::ring::Ring;
use crate::window::{DAY, DAY_STEP, Plot, RECENT, RECENT_STEP};
use crate::{Reading, Subject, Window};

/// The rings have room for the node and this many containers. With more, each record covers more time.
const CONTAINERS: usize = 100;

/// The history of one node. Times are seconds since 1970.
#[derive(Debug)]
pub struct History {
    dir: PathBuf,
    recent: Ring,
    day: Ring,
    last: Option<Reading>,
    /// The loads times their seconds that are not in `day` yet, by container and service.
    open: BTreeMap<(u64, u64), Load>,
    open_seconds: u16,
}

impl History {
    /// The history in this directory. Nothing is read or written yet.
    pub fn new(dir: PathBuf) -> Self {
        let ring =
            |name, steps: u64| Ring { path: dir.join(name), capacity: steps as usize * (CONTAINERS + 1) };
        // Another format gets other names.
        let (recent, day) = (ring("recent.1", RECENT / RECENT_STEP), ring("day.1", DAY / DAY_STEP));
        Self { dir, recent, day, last: None, open: BTreeMap::new(), open_seconds: 0 }
    }

    /// When the next reading is due. All nodes read at the same moments, so their loads can be added.
    pub fn due(&self, now: u64) -> u64 {
        let step = RECENT_STEP * stretch(self.last.as_ref().map_or(0, |last| last.containers.len()));
        (now / step + 1) * step
    }

    /// Stores what was used since the last reading.
    ///
    /// # Errors
    /// If the files cannot be written. Later readings are stored once they can.
    pub fn add(&mut self, reading: Reading, now: u64) -> io::Result<()> {
        let records = self.last.as_ref().map(|before| records(before, &reading, now)).unwrap_or_default();
        self.last = Some(reading);
        let Some(&UsageSample { seconds, until, .. }) = records.first() else { return Ok(()) };
        for record in &records {
            let sum = self.open.entry((record.container, record.service)).or_default();
            *sum = sum.plus(record.load, seconds.into());
        }
        self.open_seconds = self.open_seconds.saturating_add(seconds);
        let step = DAY_STEP * stretch(records.len() - 1);
        let closed = (now % step < u64::from(seconds)).then(|| self.close(until));
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.dir)?;
        self.recent.append(&records)?;
        closed.map_or(Ok(()), |records| self.day.append(&records))
    }

    fn close(&mut self, until: u32) -> Vec<UsageSample> {
        let seconds = std::mem::take(&mut self.open_seconds);
        let mean = |sum| Load::default().plus(sum, 1.0 / f32::from(seconds));
        let record =
            |((container, service), sum)| UsageSample { until, seconds, container, service, load: mean(sum) };
        std::mem::take(&mut self.open).into_iter().map(record).collect()
    }

    /// The points of a plot.
    ///
    /// # Errors
    /// If the files cannot be read.
    pub fn read(&self, subject: &Subject, window: Window) -> io::Result<UsageHistory> {
        let mut plot = Plot::new(subject, window);
        let ring = if window.is_recent() { &self.recent } else { &self.day };
        ring.each(|record| plot.add(&record))?;
        Ok(plot.finish())
    }
}

fn stretch(containers: usize) -> u64 {
    containers.div_ceil(CONTAINERS).max(1) as u64
}

/// The node's record, and then those of its containers.
fn records(before: &Reading, reading: &Reading, now: u64) -> Vec<UsageSample> {
    let seconds = (reading.at.saturating_sub(before.at).as_secs_f32().round() as u16).max(1);
    let until = u32::try_from(now).unwrap_or(u32::MAX);
    let node = UsageSample { until, seconds, container: 0, service: 0, load: reading.node_load(before) };
    let containers = reading.container_loads(before).map(|(id, container, load)| UsageSample {
        container: key(id),
        service: key(&container.service),
        load,
        ..node
    });
    std::iter::once(node).chain(containers).collect()
}
