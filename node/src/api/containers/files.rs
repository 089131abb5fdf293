//! The API's calls for the files of containers.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::Arc;

use futures::TryStreamExt;
use skep_api::{ContainerCommit, DiskUse, Download, FileHost, FilesUpload, HostError, Upload};
use skep_engine::{ContainerFile, Unpacking};
use skep_image::{Commit, Difference};
use skep_macros::boxed_async;
use skep_model::{ImageReference, Timestamp};
use skep_rest::{FileChange, PathStat, rfc3339};
use skep_runtime::Env;
use tokio_util::io::{StreamReader, SyncIoBridge};

use crate::api::download::download;
use crate::api::engine::{EngineAccess, refused};
use crate::api::images::store::{NodeImages, refused as not_named};

/// The files of this node's containers.
#[derive(Debug)]
pub(crate) struct NodeFiles {
    pub(crate) env: Env,
    pub(crate) engine: EngineAccess,
    pub(crate) images: Arc<NodeImages>,
}

#[boxed_async]
impl FileHost for NodeFiles {
    async fn container_path(&self, reference: &str, path: &str) -> Result<PathStat, HostError> {
        let file = self.engine.containers(reference)?.files.file(reference, path).await.map_err(refused)?;
        Ok(described(&file))
    }

    async fn container_archive(
        &self,
        reference: &str,
        path: &str,
    ) -> Result<(PathStat, Download), HostError> {
        let containers = self.engine.containers(reference)?;
        let file = containers.files.packable_file(reference, path).await.map_err(refused)?;
        containers.files.announce_copy(reference);
        let stat = described(&file);
        Ok((stat, download(&self.env, "copying files", move |out| file.pack(out))))
    }

    async fn container_unpack(&self, upload: FilesUpload, archive: Upload) -> Result<(), HostError> {
        let containers = self.engine.containers(&upload.container)?;
        let archive = SyncIoBridge::new(Box::pin(StreamReader::new(archive.into_stream())));
        let FilesUpload { container, path, keeps_kinds, to_user } = upload;
        let unpacking = Unpacking { keeps_kinds, to_user };
        self.engine
            .detached(async move { containers.files.unpack(&container, &path, unpacking, archive).await })
            .await
    }

    async fn container_changes(&self, reference: &str) -> Result<Vec<FileChange>, HostError> {
        let found = self.engine.containers(reference)?.files.differences(reference).await.map_err(refused)?;
        let change = |(path, difference): (OsString, Difference)| {
            let kind = match difference {
                Difference::Changed => FileChange::CHANGED,
                Difference::Added => FileChange::ADDED,
                Difference::Removed => FileChange::REMOVED,
            };
            FileChange { path: path.to_string_lossy().into_owned(), kind }
        };
        Ok(found.into_iter().map(change).collect())
    }

    async fn container_export(&self, reference: &str) -> Result<Download, HostError> {
        let files = self.engine.containers(reference)?.files.root_files(reference).await.map_err(refused)?;
        Ok(download(&self.env, "exporting a container", move |out| files.pack(out)))
    }

    async fn container_commit(&self, commit: ContainerCommit) -> Result<String, HostError> {
        let containers = self.engine.containers(&commit.container)?;
        let name = commit
            .name
            .as_deref()
            .map(str::parse::<ImageReference>)
            .transpose()
            .map_err(|error| not_named(error.into()))?;
        let named = name.as_ref().map(ToString::to_string);
        let settings = Commit {
            changes: commit.changes,
            comment: commit.comment,
            author: commit.author,
            ..Commit::default()
        };
        let made = self.engine.detached(async move {
            containers.commits.commit(&commit.container, settings, name, commit.pause).await
        });
        let id = made.await?.to_string();
        self.images.announce("commit", &id, named.as_deref());
        Ok(id)
    }

    async fn disk_use(&self, containers: bool, volumes: bool) -> Result<DiskUse, HostError> {
        let images = self.images.blocking(|images| Ok(images.list())).await?;
        let own = images.iter().filter(|image| !image.is_build_layer());
        let layers = own.flat_map(|image| image.layers.iter().zip(&image.layer_bytes));
        let layers_bytes = layers.collect::<BTreeMap<_, _>>().into_values().sum();
        let mut used = DiskUse { layers_bytes, ..DiskUse::default() };
        // Volumes are there before the first container.
        let started = match volumes && self.engine.has_files("volumes") {
            true => Some(self.engine.started().await?),
            false => self.engine.running(),
        };
        let Some(engine) = started else { return Ok(used) };
        if containers {
            used.containers = engine.containers.files.sizes().await.map_err(refused)?;
        }
        if volumes {
            used.volumes = engine.volumes.sizes().await.map_err(refused)?;
        }
        Ok(used)
    }
}

fn described(file: &ContainerFile) -> PathStat {
    let found = &file.found;
    let (seconds, nanos) = found.modified;
    let nanos = i128::from(seconds) * 1_000_000_000 + i128::from(nanos);
    let stat = PathStat {
        name: found.name.to_string_lossy().into_owned(),
        size: found.size,
        mtime: rfc3339(Timestamp::from_nanos(u64::try_from(nanos).unwrap_or_default())),
        link_target: found.link_target.to_string_lossy().into_owned(),
        ..PathStat::default()
    };
    stat.with_unix_mode(found.mode)
}
