//! Copies volumes into an engine.
//!
//! The copies are made in a scratch volume there, and are renamed into place when they are whole and on disk.

use std::fs::File;
use std::path::Path;

use http::Method;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use serde_json::{Value, json};
use skep_client::{Engine, Failure};
use skep_rest::{Volume, VolumeCreate};
use skep_snapshot::{Mirror, Roots, Stop};
use skep_terminal::output;

use super::plan::MovePlan;

/// The directory with the copies, in the scratch volume.
const MIRROR: &str = "mirror";

/// The scratch volume of one move.
pub(super) struct Staging<'a> {
    engine: &'a Engine,
    volume: Volume,
    /// Locked, so that a second command for the same project is refused.
    directory: File,
}

impl<'a> Staging<'a> {
    /// Discards what a killed command has left.
    pub(super) async fn open(engine: &'a Engine, project: &str) -> Result<Self, Failure> {
        let volume = create(engine, &named(format!("skep-moving-{project}"))).await?;
        let directory = File::open(&volume.mountpoint)
            .map_err(|error| Failure::file(volume.mountpoint.as_ref(), error))?;
        directory
            .try_lock()
            .map_err(|error| Failure::operation("another command is moving this project", error))?;
        skep_files::remove(Path::new(&volume.mountpoint).join(MIRROR)).map_err(failed)?;
        Ok(Self { engine, volume, directory })
    }

    /// Copies what has changed since the last call. Unless `in_use`, the result is exact.
    pub(super) async fn copy(&self, plan: &MovePlan, in_use: bool, stop: &Stop) -> Result<Mirror, Failure> {
        let roots: Roots = plan
            .volumes
            .iter()
            .filter_map(|(name, it)| Some((name.clone(), it.files.as_ref()?.into())))
            .collect();
        let directory = Path::new(&self.volume.mountpoint).join(MIRROR);
        let stop = stop.clone();
        let copied = tokio::task::spawn_blocking(move || {
            let mut mirror = Mirror::open(&directory)?;
            if in_use { mirror.refresh(&roots, &stop) } else { mirror.capture(&roots, &stop, || ()) }
                .map(|()| mirror)
        });
        let mirror = copied.await.map_err(failed)?.map_err(failed)?;
        rustix::fs::syncfs(&self.directory).map_err(failed)?;
        Ok(mirror)
    }

    /// Completes the copies and makes them volumes. What a volume held before is kept under another name.
    pub(super) async fn install(&self, plan: &MovePlan, stop: &Stop) -> Result<(), Failure> {
        let mirror = self.copy(plan, false, stop).await?;
        let time = jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S").to_string();
        for (name, copy) in &plan.volumes {
            let volume = create(self.engine, &copy.to).await?;
            if copy.files.is_none() {
                continue;
            }
            if !copy.replaces {
                std::fs::rename(mirror.path(name), &volume.mountpoint).map_err(failed)?;
                continue;
            }
            let aside = create(self.engine, &named(format!("{name}-before-{time}"))).await?;
            std::fs::rename(mirror.path(name), &aside.mountpoint).map_err(failed)?;
            renameat_with(CWD, &aside.mountpoint, CWD, &volume.mountpoint, RenameFlags::EXCHANGE)
                .map_err(failed)?;
            output::line(format!("The earlier data of {} is in volume {}", copy.shown, aside.name))?;
        }
        rustix::fs::syncfs(&self.directory).map_err(failed)
    }

    pub(super) async fn remove(self) {
        let path = format!("/volumes/{}", self.volume.name);
        if let Err(failure) = self.engine.json::<Value>(Method::DELETE, &path, &Value::Null).await {
            output::warning(&format!("WARNING: a scratch volume is left: {failure}"));
        }
    }
}

fn named(name: String) -> VolumeCreate {
    VolumeCreate { name, ..VolumeCreate::default() }
}

async fn create(engine: &Engine, request: &VolumeCreate) -> Result<Volume, Failure> {
    engine.json(Method::POST, "/volumes/create", &json!(request)).await
}

fn failed(error: impl std::fmt::Display) -> Failure {
    Failure::operation("cannot copy the volumes", error)
}
