//! Writes a container's files in /etc, and keeps its resolv.conf in step with the host's: the search domains or, on the
//! host's network, the whole file.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use parking_lot::RwLock;

use super::keeper_config;
use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::ContainerInfo;
use crate::containers::store::directory::Directories;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::host::file_watch::FileWatch;

const OF_HOST: &str = "/etc/resolv.conf";
/// A copy of what the engine wrote last. It tells any daemon whether the container has edited its file.
const WRITTEN: &str = "resolv.conf.written";

#[derive(Debug)]
pub(crate) struct EtcFiles {
    table: Arc<ContainerTable>,
    directories: Arc<Directories>,
    /// Keeps an update from missing a container whose files are being made from the host's previous one.
    updating: RwLock<()>,
}

impl EtcFiles {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            table: shared.table.clone(),
            directories: shared.directories.clone(),
            updating: RwLock::default(),
        })
    }

    /// Writes the files for a container's start. Blocks.
    pub(super) fn write(&self, info: &ContainerInfo) -> Result<(), EngineError> {
        let _no_update = self.updating.read();
        let of_host = read_of_host();
        let mut files = keeper_config::etc_files(info, &of_host);
        files.push((WRITTEN, keeper_config::resolv_conf(info, &of_host)));
        self.directories.of(&info.id).create(&files)
    }

    /// Updates all containers now, and whenever the host's file changes.
    pub(crate) async fn follow_host(self: Arc<Self>) {
        loop {
            let (watch, this) = (FileWatch::start(Path::new(OF_HOST)), Arc::clone(&self));
            if skep_runtime::spawn_blocking(move || this.update_all()).await.is_err() {
                return;
            }
            watch.changed().await;
        }
    }

    fn update_all(&self) {
        let _alone = self.updating.write();
        let of_host = read_of_host();
        // One that shares a network has a hard link to its owner's file.
        for container in self.table.all().iter().filter(|container| container.info.network_owner().is_none())
        {
            let (info, directory) = (&container.info, self.directories.of(&container.info.id));
            let wanted = keeper_config::resolv_conf(info, &of_host);
            if container.damage.is_none()
                && let Err(error) = update(&directory.path("resolv.conf"), &directory.path(WRITTEN), &wanted)
                && error.kind() != io::ErrorKind::NotFound
            {
                tracing::warn!(container = info.name, %error, "cannot update its resolv.conf");
            }
        }
    }
}

fn read_of_host() -> String {
    String::from_utf8_lossy(&fs::read(OF_HOST).unwrap_or_default()).into_owned()
}

/// Gives a file the wanted content, unless it differs from its copy. A container of an earlier version has no copy, and
/// gets one if its file is up to date.
fn update(path: &Path, copy: &Path, wanted: &str) -> io::Result<()> {
    let written = fs::read_to_string(copy).ok();
    if written.as_deref() == Some(wanted) || !holds(path, written.as_deref().unwrap_or(wanted))? {
        return Ok(());
    }
    // It is mounted, so it cannot be replaced. Truncating it last keeps it from ever being empty.
    let file = File::options().write(true).open(path)?;
    file.write_all_at(wanted.as_bytes(), 0)?;
    file.set_len(wanted.len() as u64)?;
    fs::write(copy, wanted)
}

/// Whether a file has exactly this text. The container may have made it any size.
fn holds(path: &Path, text: &str) -> io::Result<bool> {
    let mut found = Vec::new();
    File::open(path)?.take(text.len() as u64 + 1).read_to_end(&mut found)?;
    Ok(found == text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_updated_until_its_container_edits_it() {
        let home = tempfile::tempdir().unwrap();
        let (path, copy) = (home.path().join("file"), home.path().join("copy"));
        let updated = |wanted| {
            update(&path, &copy, wanted).unwrap();
            fs::read_to_string(&path).unwrap()
        };
        fs::write(&path, "first").unwrap();
        assert_eq!(updated("other"), "first", "without a copy, it may have been edited");
        assert_eq!(["first", "", "longer", "last"].map(updated), ["first", "", "longer", "last"]);
        fs::write(&path, "last, edited").unwrap();
        assert_eq!(updated("other"), "last, edited");
    }
}
