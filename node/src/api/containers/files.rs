//! The API's calls for the files of containers.

use std::collections::BTreeMap;
use std::ffi::OsString;

use futures::TryStreamExt;
use skep_api::{ContainerFiles, DiskUse, Download, FilesUpload, HostError, Upload};
use skep_engine::{ContainerFile, Unpacking};
use skep_image::Difference;
use skep_macros::boxed_async;
use skep_model::Timestamp;
use skep_rest::{FileChange, PathStat, rfc3339};
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::inspect::refused;
use super::lifecycle::{engine, known, through};
use crate::api::download::download;
use crate::api::images::store::blocking;
use crate::state::node::Node;

#[boxed_async]
impl ContainerFiles for Node {
    async fn container_path(&self, reference: &str, path: &str) -> Result<PathStat, HostError> {
        let file = known(self, reference)?.file(reference, path).await.map_err(refused)?;
        Ok(described(&file))
    }

    async fn container_archive(
        &self,
        reference: &str,
        path: &str,
    ) -> Result<(PathStat, Download), HostError> {
        let containers = known(self, reference)?;
        let file = containers.packable_file(reference, path).await.map_err(refused)?;
        containers.announce_copy(reference);
        let stat = described(&file);
        Ok((stat, download(&self.env, "copying files", move |out| file.pack(out))))
    }

    async fn container_unpack(&self, upload: FilesUpload, archive: Upload) -> Result<(), HostError> {
        let containers = known(self, &upload.container)?;
        let archive = SyncIoBridge::new(Box::pin(StreamReader::new(archive.into_stream())));
        let FilesUpload { container, path, keeps_kinds, to_user } = upload;
        let unpacking = Unpacking { keeps_kinds, to_user };
        through(self, async move { containers.unpack_files(&container, &path, unpacking, archive).await })
            .await
    }

    async fn container_changes(&self, reference: &str) -> Result<Vec<FileChange>, HostError> {
        let found = known(self, reference)?.differences(reference).await.map_err(refused)?;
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
        let files = known(self, reference)?.root_files(reference).await.map_err(refused)?;
        Ok(download(&self.env, "exporting a container", move |out| files.pack(out)))
    }

    async fn disk_use(&self, containers: bool, volumes: bool) -> Result<DiskUse, HostError> {
        let images = blocking(self, |images| Ok(images.list())).await?;
        let own = images.iter().filter(|image| !image.is_build_layer());
        let layers = own.flat_map(|image| image.layers.iter().zip(&image.layer_bytes));
        let layers_bytes = layers.collect::<BTreeMap<_, _>>().into_values().sum();
        let mut used = DiskUse { layers_bytes, ..DiskUse::default() };
        // Volumes are there before the first container.
        let started = match volumes && self.has_files("volumes") {
            true => Some(engine(self).await?),
            false => self.engine(),
        };
        let Some(engine) = started else { return Ok(used) };
        if containers {
            used.containers = engine.containers.sizes().await.map_err(refused)?;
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
