//! A container's root file system as a whole.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::sync::Arc;

use skep_image::Difference;
use skep_keeper::runtime::FileView;

use super::view::ContainerFiles;
use crate::error::EngineError;

/// What every container gets from the engine.
const OWN: [&str; 7] =
    ["/.dockerenv", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf", "/proc", "/sys", "/dev"];

/// A container's root file system without its volumes.
#[derive(Debug)]
pub struct RootFiles(FileView);

impl RootFiles {
    /// Writes all of it to an archive.
    ///
    /// # Errors
    /// If something cannot be read, or `out` fails.
    pub fn pack(self, out: impl Write) -> io::Result<()> {
        skep_archive::pack_directory(&self.0, out)
    }
}

impl ContainerFiles {
    /// Opens a container's root file system.
    ///
    /// # Errors
    /// If there is no such container, its layers cannot be mounted, or its files cannot be packed.
    pub async fn root_files(self: &Arc<Self>, reference: &str) -> Result<RootFiles, EngineError> {
        let (this, container) = (Arc::clone(self), self.table.find(reference)?);
        let opened = skep_runtime::spawn_blocking(move || {
            let view = this.root_alone(&container)?;
            skep_archive::check_packable(&view).map_err(|error| {
                EngineError::Invalid(format!("cannot export container {}: {error}", container.info.name))
            })?;
            this.store.announce("export", &container);
            Ok(RootFiles(view))
        });
        opened.await?
    }

    /// How a container's files differ from those of its image, without its volumes.
    ///
    /// # Errors
    /// If there is no such container, or its files cannot be read.
    pub async fn differences(
        self: &Arc<Self>,
        reference: &str,
    ) -> Result<Vec<(OsString, Difference)>, EngineError> {
        let (this, container) = (Arc::clone(self), self.table.find(reference)?);
        let compared = skep_runtime::spawn_blocking(move || {
            let path = this.directories.of(&container.info.id).path("upper");
            let failed = || EngineError::file(format!("read {}", path.display()));
            let written = File::open(&path).map_err(failed())?;
            skep_image::compare(&written, this.image_files(&container)?, &OWN).map_err(failed())
        });
        compared.await?
    }
}
