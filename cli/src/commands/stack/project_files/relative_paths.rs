//! Gives the project's data paths their places ([`super::places`]), and says where they are.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use skep_client::Failure;
use skep_model::{MountKind, NewSubpath, ServiceSpec, VolumeMount, limits};
use skep_rest::{StackPath, SwarmVolume};

use super::places::{DataPath, KnownPlaces, Place, place_beside, recorded_directory, stack_volume, subpath};
use super::project_paths::{ProjectPaths, shown};
use crate::commands::stack_services::stack_path;
use crate::output;

impl DataPath {
    /// Its path on the client.
    pub(super) fn source(&self) -> &Path {
        Path::new(self.mount.bind_source().unwrap_or_default())
    }
}

impl ProjectPaths<'_> {
    pub(super) fn known_places(&self) -> KnownPlaces<'_> {
        KnownPlaces {
            project: &self.directory.path,
            volume: stack_volume(self.stack),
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
            let volumes = self.swarm_volumes().await?;
            if self.node.is_none() {
                self.find_on_nodes(paths, &volumes, &mut places).await?;
            }
            warn_of_unused_volume(&known.volume, &volumes, &places);
        }
        for (path, place) in paths.iter().zip(places) {
            let Some(spec) = services.iter_mut().find(|spec| spec.name == path.service) else { continue };
            match place {
                Some(Place::Host(there)) => move_to_host_path(spec, path, &there),
                Some(Place::StackVolume) => self.move_to_volume(spec, path, &known).await?,
                None => {}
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
        match self.client.get("/swarm/volumes").await {
            // An older daemon has no such call.
            Err(failure) if failure.is_not_found() => Ok(Vec::new()),
            volumes => volumes,
        }
    }

    /// Decides the places that are still open: where a node has the data or the client's own path, or else in the volume.
    async fn find_on_nodes(
        &self,
        paths: &[DataPath],
        volumes: &[SwarmVolume],
        places: &mut [Option<Place>],
    ) -> Result<(), Failure> {
        for (path, place) in paths.iter().zip(&mut *places).filter(|(_, place)| place.is_none()) {
            *place = recorded_directory(path, paths, volumes).map(Place::Host);
        }
        follow_nested(paths, places);
        let open = paths.iter().zip(&*places).filter(|(_, place)| place.is_none());
        let asked: Vec<String> = open.map(|(path, _)| path.source().display().to_string()).collect();
        let answers = self.ask_nodes(&asked).await?;
        for (path, place) in paths.iter().zip(&mut *places).filter(|(_, place)| place.is_none()) {
            let answer = answers.iter().find(|answer| Path::new(&answer.path) == path.source());
            // To leave the project takes the grant for that path, which the deployment asks for.
            let is_outside = path.relative.starts_with("..");
            let is_hosts = answer.is_none_or(|it| !it.hostnames.is_empty() || (!it.allowed && is_outside))
                // An empty place is of no use for files that are only read.
                || (is_outside && has_content(path.source()) && is_only_read(path, paths));
            if is_hosts {
                output::warning(&format!(
                    "WARNING: service {}: {} is not sent with the release, so its node must have {}.",
                    path.service,
                    shown(&path.relative),
                    path.source().display()
                ));
                *place = Some(Place::Host(path.source().to_owned()));
            }
        }
        follow_nested(paths, places);
        for place in places {
            place.get_or_insert(Place::StackVolume);
        }
        Ok(())
    }

    /// Has no answers from an older daemon, which could not create the paths either.
    async fn ask_nodes(&self, paths: &[String]) -> Result<Vec<StackPath>, Failure> {
        let mut answers = Vec::new();
        for some in paths.chunks(limits::ASKED_PATHS_MAX) {
            match self
                .client
                .post::<Vec<StackPath>>(&format!("{}/paths", stack_path(self.stack)), &some)
                .await
            {
                Err(failure) if failure.is_not_found() => break,
                answer => answers.extend(answer?),
            }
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
            set_kind(spec, path, deployed.kind.clone());
            return Ok(());
        }
        let (is_new, has_files) = (!known.is_in_volume(path), has_content(path.source()));
        if is_new && has_files && self.send_as_input(spec, path).await? {
            return Ok(());
        }
        let (service, relative, volume) = (&path.service, shown(&path.relative), &known.volume);
        output::warning(&if has_files {
            format!(
                "WARNING: service {service}: {relative} may be written, so it is data, and what it has here is not sent. It is \
                 kept in volume {volume}. If it is only read, add :ro."
            )
        } else {
            format!("Service {service} keeps {relative} in volume {volume}")
        });
        let volume = VolumeMount {
            name: volume.clone(),
            subpath: subpath(&path.relative).display().to_string(),
            labels: [(NewSubpath::LABEL.into(), new_subpath(path.source()).to_string())].into(),
            ..VolumeMount::default()
        };
        set_kind(spec, path, MountKind::Volume(volume));
        Ok(())
    }
}

/// Gives each open path the place that follows from a path above or below it.
fn follow_nested(paths: &[DataPath], places: &mut [Option<Place>]) {
    let decided: Vec<(PathBuf, Place)> = paths
        .iter()
        .zip(&*places)
        .filter_map(|(path, place)| Some((path.relative.clone(), place.clone()?)))
        .collect();
    for (path, place) in paths.iter().zip(places).filter(|(_, place)| place.is_none()) {
        *place = decided.iter().find_map(|(other, there)| place_beside(&path.relative, other, there));
    }
}

fn is_only_read(path: &DataPath, all: &[DataPath]) -> bool {
    let overlaps = |other: &&DataPath| {
        other.source().starts_with(path.source()) || path.source().starts_with(other.source())
    };
    all.iter().filter(overlaps).all(|other| other.mount.read_only)
}

fn warn_of_unused_volume(name: &str, volumes: &[SwarmVolume], places: &[Option<Place>]) {
    let unused = volumes.iter().find(|volume| volume.name == name && !volume.in_use);
    if let Some(volume) = unused.filter(|_| !places.contains(&Some(Place::StackVolume))) {
        output::warning(&format!(
            "WARNING: a remote client has deployed this project before, and its data is in volume {name} on {}. This deployment \
             uses the host's own directories.",
            volume.hostname
        ));
    }
}

fn move_to_host_path(spec: &mut ServiceSpec, path: &DataPath, there: &Path) {
    let mut kind = path.mount.kind.clone();
    if let MountKind::Bind { source, .. } = &mut kind
        && there != path.source()
    {
        *source = there.display().to_string();
        output::warning(&format!(
            "Service {} keeps {} in {source}, as before",
            path.service,
            shown(&path.relative)
        ));
    }
    set_kind(spec, path, kind);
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
