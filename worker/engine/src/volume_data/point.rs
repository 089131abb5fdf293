//! Takes a point in time of volumes while their containers run.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use skep_model::SnapshotCost;
use skep_snapshot::{Mirror, Roots, Stop};

use super::VolumeData;
use super::commands::BackupCommand;
use super::copy_note::Lineages;
use super::data::{CopyKind, LockedCopy, Result};
use crate::containers::model::state::Phase;
use crate::error::EngineError;
use crate::host::disk_space::DiskSpace;
use crate::volumes::ClosedGates;

/// How a point in time is taken.
#[derive(Clone, Debug)]
pub struct PointOptions {
    /// The commands that run first.
    pub before: Vec<BackupCommand>,
    pub before_timeout: Duration,
    /// The longest time for which containers are frozen.
    pub freeze_limit: Duration,
}

/// Copies of volumes as they were at one moment. They stay unchanged while this exists.
#[derive(Debug)]
pub struct Point {
    pub(super) turn: Arc<LockedCopy>,
    pub(super) roots: Roots,
    trees: PathBuf,
    taken_at: SystemTime,
    pub lineages: Lineages,
    pub cost: SnapshotCost,
}

impl Point {
    /// The moment that the copies show.
    pub fn taken_at(&self) -> SystemTime {
        self.taken_at
    }

    /// The directory with the copy of a volume's data. It is only for reading.
    pub fn path(&self, volume: &str) -> PathBuf {
        self.trees.join(volume)
    }
}

impl VolumeData {
    /// Copies volumes while they are written, freezes all containers that mount them, and copies what has changed.
    ///
    /// # Errors
    /// When a volume is missing or has driver options, the command fails, the disk has no room, or the freeze would
    /// pass its limit. The containers run again in any case.
    pub async fn point_in_time(
        &self,
        key: &str,
        volumes: &[String],
        options: &PointOptions,
    ) -> Result<Point> {
        let turn = self.lock_copy(CopyKind::Mirrors, key).await?;
        let sources = self.roots(volumes)?;
        for command in &options.before {
            self.run_before(command, options.before_timeout).await?;
        }
        let refresh = move |_: &Self, stop: &Stop| {
            let mut mirror = Mirror::open(&turn.directory)?;
            mirror.refresh(&sources, stop)?;
            Ok((turn, mirror))
        };
        let (turn, mut mirror) = self.blocking(refresh).await?;
        let closed = self.volumes.gates.close(volumes).await;
        let (volumes, limit) = (volumes.to_vec(), options.freeze_limit);
        self.blocking(move |data, stop| {
            let (taken_at, frozen_for) = data.capture(&mut mirror, &volumes, closed, limit, stop)?;
            let roots = volumes.iter().map(|name| (name.clone(), mirror.path(name))).collect();
            let cost = SnapshotCost {
                frozen_ms: frozen_for.as_millis() as u64,
                used_bytes: mirror.used_bytes(),
                free_bytes: DiskSpace::of(&turn.directory).map_or(u64::MAX, |disk| disk.bytes_free),
            };
            let lineages = data.advance(&volumes);
            Ok(Point { turn: Arc::new(turn), roots, trees: mirror.path(""), taken_at, lineages, cost })
        })
        .await
    }

    /// The last pass. Returns its moment, and for how long containers were frozen. Blocks.
    fn capture(
        &self,
        mirror: &mut Mirror,
        volumes: &[String],
        closed: ClosedGates,
        limit: Duration,
        stop: &Stop,
    ) -> Result<(SystemTime, Duration)> {
        let (sources, mut users) = (self.roots(volumes)?, self.users(volumes));
        users.retain(|container| container.state.get().phase != Phase::Exited);
        if users.is_empty() {
            let taken_at = SystemTime::now();
            mirror.capture(&sources, stop, || drop(closed))?;
            return Ok((taken_at, Duration::ZERO));
        }
        // Also those that are not known to run: a start may have reached the keeper although its caller gave up.
        let ids: Vec<String> = users.iter().map(|container| container.info.id.clone()).collect();
        let (names, began) = (volumes.join(", "), Instant::now());
        let freeze = self.writers.freeze(&ids, limit).map_err(|error| {
            EngineError::State(format!(
                "cannot freeze the containers that use {names} within {limit:?}: {error}"
            ))
        })?;
        let (taken_at, mut held, mut frozen_for) = (SystemTime::now(), Ok(false), Duration::ZERO);
        let stop = began.checked_add(limit).map_or_else(|| stop.clone(), |deadline| stop.at(deadline));
        let captured = mirror.capture(&sources, &stop, || {
            // The first connection may be one that the keeper has closed.
            held = self.writers.thaw(freeze).or_else(|_| self.writers.thaw(freeze));
            frozen_for = began.elapsed();
            drop(closed);
        });
        match (captured, held?) {
            (Ok(()), true) => Ok((taken_at, frozen_for)),
            (Err(skep_snapshot::Error::Deadline), _) => Err(too_long(&names, limit, mirror)),
            (Ok(()) | Err(skep_snapshot::Error::Changed(_)), false) if frozen_for >= limit => {
                Err(too_long(&names, limit, mirror))
            }
            (Ok(()) | Err(skep_snapshot::Error::Changed(_)), false) => Err(EngineError::State(format!(
                "a container that uses {names} was started or killed during the copy: try again"
            ))),
            (Err(error), _) => Err(error.into()),
        }
    }
}

fn too_long(names: &str, limit: Duration, mirror: &Mirror) -> EngineError {
    let remedy = match mirror.has_reflinks() {
        true => "allow a longer freeze",
        false => "put the node's data directory on XFS or btrfs, where changed files need not be read",
    };
    EngineError::FreezeLimit(format!(
        "copying {names} would freeze its containers for more than {limit:?}: {remedy}. A volume without copies can \
         also be backed up with a 'command' that writes a dump"
    ))
}
