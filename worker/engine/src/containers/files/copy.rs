//! Copies files between containers and archives.

use std::ffi::OsStr;
use std::io::{self, Read, Write};
use std::sync::Arc;

use rustix::fs::{StatVfsMountFlags, fstatvfs};
use skep_archive::{FoundFile, Owners, UnpackOptions};
use skep_keeper::runtime::FileView;

use super::view::ContainerFiles;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// A file or directory in a container.
#[derive(Debug)]
pub struct ContainerFile {
    /// What it is.
    pub found: FoundFile,
    _view: FileView,
}

impl ContainerFile {
    /// Writes it to an archive, under its own name.
    ///
    /// # Errors
    /// If it cannot be read, or `out` fails.
    pub fn pack(self, out: impl Write) -> io::Result<()> {
        let name = self.found.name.clone();
        skep_archive::pack(self.found, &name, out).map(drop)
    }
}

/// How an archive is unpacked in a container.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unpacking {
    /// Whether it is an error if a directory would replace something else, or something else a directory.
    pub keeps_kinds: bool,
    /// Whether the files belong to the container's user, if it has one, instead of whom the archive names.
    pub to_user: bool,
}

impl ContainerFiles {
    /// Finds what is at a path in a container.
    ///
    /// # Errors
    /// If there is no such container, or nothing is there.
    pub async fn file(self: &Arc<Self>, reference: &str, path: &str) -> Result<ContainerFile, EngineError> {
        let container = self.table.find(reference)?;
        let (this, path) = (Arc::clone(self), path.to_owned());
        let found = skep_runtime::spawn_blocking(move || {
            let view = this.readable(&container)?;
            Ok(ContainerFile { found: find(&view, &container, &path)?, _view: view })
        });
        found.await?
    }

    /// The same for what is to be packed.
    ///
    /// # Errors
    /// As for [`Self::file`], and if it cannot be packed.
    pub async fn packable_file(
        self: &Arc<Self>,
        reference: &str,
        path: &str,
    ) -> Result<ContainerFile, EngineError> {
        let file = self.file(reference, path).await?;
        let checked = self
            .env
            .spawn_blocking("files", move || skep_archive::check_packable(file.found.file()).map(|()| file));
        checked.await?.map_err(|error| EngineError::Invalid(format!("cannot copy {path}: {error}")))
    }

    /// Unpacks an archive into a directory of a container. One that does not run cannot be started meanwhile.
    ///
    /// # Errors
    /// If there is no such container or directory, it is read-only, or the archive is damaged.
    pub async fn unpack(
        self: &Arc<Self>,
        reference: &str,
        path: &str,
        unpacking: Unpacking,
        archive: impl Read + Send + 'static,
    ) -> Result<(), EngineError> {
        let container = self.table.find(reference)?;
        let rests = container.state.get().phase != Phase::Running;
        let turn = if rests { Some(Arc::clone(&container.turn).lock_owned().await) } else { None };
        let container = self.table.find(&container.info.id)?;
        let (this, path) = (Arc::clone(self), path.to_owned());
        let unpacked = self.env.spawn_waiting("copying files", move || {
            let _turn = turn;
            let view = this.writable(&container)?;
            unpack(&view, &container, &path, unpacking, archive)?;
            this.store.announce("extract-to-dir", &container);
            Ok(())
        });
        unpacked.await?
    }

    /// Announces that somebody has read files of a container.
    pub fn announce_copy(&self, reference: &str) {
        if let Ok(container) = self.table.find(reference) {
            self.store.announce("archive-path", &container);
        }
    }
}

fn find(view: &FileView, container: &Container, path: &str) -> Result<FoundFile, EngineError> {
    skep_archive::find(view, OsStr::new(path)).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => {
            EngineError::NoFile { path: path.to_owned(), container: container.info.name.clone() }
        }
        _ => EngineError::file(format!("find {path} in container {}", container.info.name))(error),
    })
}

fn unpack(
    view: &FileView,
    container: &Container,
    path: &str,
    unpacking: Unpacking,
    archive: impl Read,
) -> Result<(), EngineError> {
    find(view, container, path)?;
    let inside = format!("{}/.", path.trim_end_matches('/'));
    let Ok(dir) = find(view, container, &inside) else {
        return Err(EngineError::Invalid("extraction point is not a directory".into()));
    };
    let mount =
        fstatvfs(dir.file()).map_err(|error| EngineError::file(format!("look at {path}"))(error.into()))?;
    if mount.f_flag.contains(StatVfsMountFlags::RDONLY) {
        return Err(EngineError::ReadOnly(format!(
            "cannot write to {path} in container {}: the container's root file system or the volume there is marked \
             read-only",
            container.info.name
        )));
    }
    let owners = match container.info.user.as_str() {
        user if unpacking.to_user && !user.is_empty() => {
            let (uid, gid) = view.owner(user).map_err(skep_keeper::Error::from)?;
            Owners::Fixed(uid, gid)
        }
        _ => Owners::Archived,
    };
    let rules = UnpackOptions {
        below: FoundFile::parts(OsStr::new(path)),
        owners,
        keeps_kinds: unpacking.keeps_kinds,
        ..UnpackOptions::default()
    };
    skep_image::unpack_archive(view, archive, rules)?;
    Ok(())
}
