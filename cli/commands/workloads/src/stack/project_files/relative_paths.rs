//! Gives the project's data paths their places ([`super::places`]), and says where they are.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use skep_client::{Failure, Query};
use skep_model::{Mount, MountKind, NewSubpath, ProjectFile, ServiceSpec, VolumeMount, limits};
use skep_rest::{StackPath, SwarmVolume};
use skep_terminal::output;
use skep_terminal::stack_services::stack_path;

use super::places::{DataPath, KnownPlaces, Place, place_beside, shown, stack_volume, subpath};
use super::project_paths::ProjectPaths;

const OUTSIDE_ADVICE: &str = "To have it sent, move it into the project's directory and mount it with :ro";

impl ProjectPaths<'_> {
    pub(super) fn known_places(&self) -> KnownPlaces<'_> {
        KnownPlaces {
            project: &self.directory.path,
            stack: self.stack,
            declared: self.declared,
            deployed: self.deployed,
        }
    }

    pub(super) async fn place(
        &self,
        paths: &[DataPath],
        services: &mut [ServiceSpec],
    ) -> Result<(), Failure> {
        if paths.is_empty() {
            return Ok(());
        }
        let known = self.known_places();
        let mut places: Vec<Option<Place>> =
            paths.iter().map(|path| self.deployed_place(&known, path)).collect();
        follow_nested(paths, &mut places);
        if places.contains(&None) {
            self.find_earlier_data(paths, &mut places).await?;
        }
        if self.node.is_none() {
            self.find_on_nodes(paths, &mut places).await?;
        }
        for (path, place) in paths.iter().zip(places) {
            let Some(spec) = services.iter_mut().find(|spec| spec.name == path.service) else { continue };
            match place {
                Some(Place::Host(there)) if there != path.source() => {
                    self.move_to_host_path(spec, path, &there).await?
                }
                Some(Place::StackVolume) => self.move_to_volume(spec, path, &known).await?,
                Some(Place::Host(_)) | None => {}
            }
            let mount = spec.task.container.mounts.iter().find(|mount| mount.target == path.mount.target);
            if let Some(source) = mount.and_then(Mount::bind_source).map(str::to_owned) {
                spec.note_relative_path(&source, &shown(&path.relative));
            }
        }
        Ok(())
    }

    /// On a node, the client's paths are real ones, so only data in the stack's volume is elsewhere.
    fn deployed_place(&self, known: &KnownPlaces<'_>, path: &DataPath) -> Option<Place> {
        match known.deployed_mount(path).map(|mount| mount.bind_source()) {
            Some(Some(_)) if self.node.is_some() => Some(Place::Host(path.source().to_owned())),
            Some(Some(source)) => Some(Place::Host(source.into())),
            Some(None) => Some(Place::StackVolume),
            None => known.is_in_volume(path).then_some(Place::StackVolume),
        }
    }

    async fn swarm_volumes(&self) -> Result<Vec<SwarmVolume>, Failure> {
        self.client.get("/swarm/volumes").await
    }

    /// Finds the data that the project had before `skep down`: in a directory that a task has written, or in the stack's volume.
    async fn find_earlier_data(
        &self,
        paths: &[DataPath],
        places: &mut [Option<Place>],
    ) -> Result<(), Failure> {
        let (known, volumes, taken) = (self.known_places(), self.swarm_volumes().await?, places.to_vec());
        for (path, place) in open(paths, places) {
            match known.recorded_directory(path, paths, &volumes, &taken) {
                Some(there) if self.node.is_none() || there == path.source() => {
                    *place = Some(Place::Host(there))
                }
                Some(there) => warn_of_unused_data(path, &there.display().to_string()),
                None => {
                    for similar in known.similar_directories(path, paths, &volumes, &taken) {
                        warn_of_unused_data(path, &similar.directory);
                    }
                }
            }
        }
        follow_nested(paths, places);
        let name = stack_volume(self.stack);
        if volumes.iter().all(|volume| volume.name != name) {
            return Ok(());
        }
        let in_volume = |path: &DataPath| subpath(&path.relative).display().to_string();
        // A remote client has sent the others, which only a node keeps as they are.
        let was_data = |path: &&DataPath| {
            self.mounts.writer(path.source()).is_some()
                || path.relative.starts_with("..")
                || !has_content(path.source())
        };
        let asked = Vec::from_iter(open(paths, places).map(|(path, _)| path).filter(was_data).map(in_volume));
        let answers = self.ask_nodes(&asked, Some(&name)).await?;
        for (path, place) in open(paths, places) {
            if answers.iter().any(|answer| answer.path == in_volume(path) && !answer.hostnames.is_empty()) {
                *place = Some(Place::StackVolume);
            }
        }
        follow_nested(paths, places);
        if self.node.is_some() && !places.contains(&Some(Place::StackVolume)) && self.deployed.is_empty() {
            output::warning(&format!(
                "WARNING: volume {name} has data from a remote client's deployment, but this one uses the host's own directories."
            ));
        }
        Ok(())
    }

    /// Decides the places that are still open: where a node has the client's own path, or else in the volume.
    async fn find_on_nodes(&self, paths: &[DataPath], places: &mut [Option<Place>]) -> Result<(), Failure> {
        let asked = Vec::from_iter(open(paths, places).map(|(path, _)| path.source().display().to_string()));
        let answers = self.ask_nodes(&asked, None).await?;
        for (path, place) in open(paths, places) {
            let answer = answers.iter().find(|answer| Path::new(&answer.path) == path.source());
            let is_outside = path.relative.starts_with("..");
            // An empty place is of no use for files that are only read, and a migration would succeed there in doing nothing.
            let is_input = overlapping(path, paths)
                .all(|other| other.mount.read_only || self.is_awaited(&other.service));
            let needs_files = is_outside && is_input && has_content(path.source());
            let is_on_node = needs_files || answer.is_none_or(|answer| !answer.hostnames.is_empty());
            if is_on_node {
                output::warning(&format!(
                    "WARNING: service {}: {} is not sent with the release, so its node must have {}.",
                    path.service,
                    shown(&path.relative),
                    path.source().display()
                ));
            }
            // To leave the project takes the grant for that path, which the deployment then asks for.
            if is_on_node || (is_outside && answer.is_some_and(|answer| !answer.allowed)) {
                *place = Some(Place::Host(path.source().to_owned()));
            }
        }
        follow_nested(paths, places);
        open(paths, places).for_each(|(_, place)| *place = Some(Place::StackVolume));
        Ok(())
    }

    /// For a path that another checkout has deployed.
    async fn move_to_host_path(
        &self,
        spec: &mut ServiceSpec,
        path: &DataPath,
        there: &Path,
    ) -> Result<(), Failure> {
        let has_files = has_content(path.source());
        if has_files && self.is_input(path) {
            let is_written =
                self.swarm_volumes().await?.iter().any(|volume| Path::new(&volume.directory) == there);
            if !is_written && self.send_as_input(spec, path).await? {
                return Ok(());
            }
        }
        let (service, relative, there) = (&path.service, shown(&path.relative), there.display().to_string());
        output::warning(&if has_files {
            format!(
                "WARNING: service {service} keeps {relative} in {there}, as before. What it has here is not sent."
            )
        } else {
            format!("Service {service} keeps {relative} in {there}, as before")
        });
        let mut kind = path.mount.kind.clone();
        if let MountKind::Bind { source, .. } = &mut kind {
            *source = there;
        }
        set_kind(spec, path, kind);
        Ok(())
    }

    async fn ask_nodes(&self, paths: &[String], volume: Option<&str>) -> Result<Vec<StackPath>, Failure> {
        let call = Query::new(format!("{}/paths", stack_path(self.stack))).with_some("volume", volume);
        let mut answers = Vec::new();
        for some in paths.chunks(limits::ASKED_PATHS_MAX) {
            answers.extend(self.client.post::<Vec<StackPath>>(call.as_str(), &some).await?);
        }
        Ok(answers)
    }

    async fn move_to_volume(
        &self,
        spec: &mut ServiceSpec,
        path: &DataPath,
        known: &KnownPlaces<'_>,
    ) -> Result<(), Failure> {
        if let Some(deployed) =
            known.deployed_mount(path).filter(|deployed| !has_other_kind(&deployed.kind, path))
        {
            if self.mounts.writer(path.source()).is_none()
                && has_content(path.source())
                && !spec.labels.contains_key(ProjectFile::LABEL)
            {
                let advice = if path.relative.starts_with("..") {
                    OUTSIDE_ADVICE.to_owned()
                } else {
                    format!("To send it, set {}: \"true\" in deploy.labels", ProjectFile::LABEL)
                };
                let (service, relative) = (&path.service, shown(&path.relative));
                output::warning(&format!(
                    "WARNING: service {service}: {relative} is not sent, because it is deployed as data. {advice}."
                ));
            }
            set_kind(spec, path, deployed.kind.clone());
            return Ok(());
        }
        let (is_new, has_files) = (!known.is_in_volume(path), has_content(path.source()));
        if is_new && has_files && self.send_as_input(spec, path).await? {
            return Ok(());
        }
        let (service, relative, volume) = (&path.service, shown(&path.relative), stack_volume(self.stack));
        let advice = if path.relative.starts_with("..") {
            OUTSIDE_ADVICE
        } else {
            "If no service writes there, give all its mounts :ro"
        };
        output::warning(&if has_files {
            format!(
                "WARNING: service {service}: {relative} may be written, so it is data, and what it has here is not sent. It is \
                 kept in volume {volume}, where \"skep service cp\" can put files. {advice}."
            )
        } else {
            format!("Service {service} keeps {relative} in volume {volume}")
        });
        let volume = VolumeMount {
            name: volume,
            subpath: subpath(&path.relative).display().to_string(),
            labels: [(NewSubpath::LABEL.into(), new_subpath(path.source()).to_string())].into(),
            ..VolumeMount::default()
        };
        set_kind(spec, path, MountKind::Volume(volume));
        Ok(())
    }
}

fn warn_of_unused_data(path: &DataPath, directory: &str) {
    output::warning(&format!(
        "WARNING: service {}: {} does not get the earlier data in {directory}, unless you have moved it. If it should, mount that path instead.",
        path.service,
        shown(&path.relative)
    ));
}

/// The paths that have no place yet.
fn open<'p>(
    paths: &'p [DataPath],
    places: &'p mut [Option<Place>],
) -> impl Iterator<Item = (&'p DataPath, &'p mut Option<Place>)> {
    paths.iter().zip(places).filter(|(_, place)| place.is_none())
}

/// Gives each open path the place that follows from a path above or below it.
fn follow_nested(paths: &[DataPath], places: &mut [Option<Place>]) {
    let decided: Vec<(PathBuf, Place)> = paths
        .iter()
        .zip(&*places)
        .filter_map(|(path, place)| Some((path.relative.clone(), place.clone()?)))
        .collect();
    for (path, place) in open(paths, places) {
        *place = decided.iter().find_map(|(other, there)| place_beside(&path.relative, other, there));
    }
}

fn overlapping<'p>(path: &'p DataPath, all: &'p [DataPath]) -> impl Iterator<Item = &'p DataPath> {
    all.iter().filter(|other| {
        other.source().starts_with(path.source()) || path.source().starts_with(other.source())
    })
}

fn set_kind(spec: &mut ServiceSpec, path: &DataPath, kind: MountKind) {
    if let Some(mount) = spec.task.container.mounts.iter_mut().find(|mount| mount.target == path.mount.target)
    {
        mount.kind = kind;
    }
}

/// Whether the path was missing when it was deployed, and has turned out to be a file.
pub(super) fn has_other_kind(deployed: &MountKind, path: &DataPath) -> bool {
    let MountKind::Volume(volume) = deployed else { return false };
    NewSubpath::of(volume).is_some_and(|created| !created.is_file) && path.source().is_file()
}

/// Files such as `.gitkeep` only stand for an empty directory.
fn has_content(source: &Path) -> bool {
    match source.read_dir() {
        Ok(entries) => {
            entries.flatten().any(|entry| !entry.file_name().to_string_lossy().starts_with(".git"))
        }
        Err(_) => source.metadata().is_ok_and(|it| it.is_file() && it.len() > 0),
    }
}

/// An empty one with the owner and mode that the client's has, since a program may have been given just that.
fn new_subpath(source: &Path) -> NewSubpath {
    source.metadata().map_or(NewSubpath::DIRECTORY, |own| NewSubpath {
        is_file: own.is_file(),
        mode: own.mode() & 0o777,
        uid: own.uid(),
        gid: own.gid(),
    })
}
