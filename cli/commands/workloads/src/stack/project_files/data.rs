//! Describes the relative paths that are not sent. The managers decide where their data is.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use skep_client::Failure;
use skep_model::{DataPath, DeployedPaths, NewSubpath, ServiceSpec};
use skep_rest::ProjectPath;

use super::project_paths::ProjectPaths;

impl ProjectPaths<'_> {
    pub(super) fn deployed_paths(&self) -> DeployedPaths<'_> {
        DeployedPaths {
            project: &self.directory.path,
            stack: self.stack,
            declared: self.declared,
            deployed: self.deployed,
        }
    }

    /// Whether tasks have this path as this computer has it, as far as the deployed services show.
    pub(super) fn stays_at_source(&self, path: &DataPath) -> bool {
        let deployed = self.deployed_paths();
        match deployed.mount_of(path).map(|mount| mount.bind_source()) {
            Some(Some(source)) => self.node.is_some() || Path::new(source) == path.source(),
            Some(None) => false,
            None => !deployed.is_in_volume(path),
        }
    }

    pub(super) async fn describe(&self, spec: &ServiceSpec, path: &DataPath) -> Result<ProjectPath, Failure> {
        let NewSubpath { is_file, mode, uid, gid } = like(path.source());
        let mut described = ProjectPath {
            service: path.service.clone(),
            target: path.mount.target.clone(),
            relative: path.relative.display().to_string(),
            has_content: has_content(path.source()),
            has_writer: self.mounts.writer(path.source()).is_some(),
            is_file,
            mode,
            uid,
            gid,
            ..ProjectPath::default()
        };
        let deployed = self.deployed_paths();
        let has_its_files =
            deployed.is_in_volume(path) || (deployed.mount_of(path).is_some() && self.stays_at_source(path));
        if described.has_content && !has_its_files {
            match self.send_as_input(spec, path).await {
                Ok(copy) => described.copy = copy.as_ref().map(Into::into),
                // The path may get a place that has the files.
                Err(Failure::Invalid(reason)) => described.copy_error = reason,
                Err(failure) => return Err(failure),
            }
        }
        Ok(described)
    }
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

fn like(source: &Path) -> NewSubpath {
    source.metadata().map_or(NewSubpath::DIRECTORY, |own| NewSubpath {
        is_file: own.is_file(),
        mode: own.mode() & 0o777,
        uid: own.uid(),
        gid: own.gid(),
    })
}
