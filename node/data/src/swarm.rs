//! The backup of a swarm's state, and of the images that no registry has.
//!
//! They are two repositories, with the files that `skep swarm restore` and `skep load` take. Images rarely change, so they
//! are saved only when the list has changed. The state names the snapshot of the images that goes with it in a tag.

use std::fs::{self, DirBuilder, File};
use std::hash::{Hash, Hasher};
use std::io::{BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use skep_backup::{About, Error, Progress, Repository, Snapshot, Target, TargetKey};
use skep_image::ImageStore;
use skep_model::{BackupTarget, Retention};

use crate::saving::{pruned, retention};

const IMAGES_REPOSITORY: &str = "images";
const STATE_FILE: &str = "state";
const IMAGES_FILE: &str = "images.tar";
/// The beginnings of tags: the target's name in the swarm, the snapshot of the images, and a hash of their list.
const TARGET_TAG: &str = "target=";
const IMAGES_TAG: &str = "images=";
const LIST_TAG: &str = "list=";
/// Images are saved again after this time even if they are the same, which repairs any damage.
const IMAGES_RENEWED: jiff::SignedDuration = jiff::SignedDuration::from_hours(7 * 24);

/// One backup that is about to be written.
#[derive(Debug)]
pub(crate) struct SwarmBackup {
    pub(crate) target: String,
    pub(crate) hostname: String,
    pub(crate) time: jiff::Timestamp,
    pub(crate) state: Vec<u8>,
    pub(crate) store: ImageStore,
    /// The name and id of each.
    pub(crate) images: Vec<(String, String)>,
    pub(crate) scratch: PathBuf,
}

/// The newest backup of a swarm, in files that are removed when this is dropped.
#[derive(Debug)]
pub struct SavedSwarm {
    pub time: jiff::Timestamp,
    /// The name that the target has in it.
    pub target: String,
    pub state: PathBuf,
    pub images: Option<PathBuf>,
    _directory: tempfile::TempDir,
}

impl SwarmBackup {
    pub(crate) fn write(&self, target: &Target, key: &TargetKey, progress: &Progress) -> Result<(), Error> {
        let open = |path| Repository::open_or_create(target.storage(path), &key.repository(path));
        // The state is the more important part, so it is saved even if the images cannot be.
        let images = (!self.images.is_empty())
            .then(|| self.save_images(&open(IMAGES_REPOSITORY)?, progress))
            .transpose();
        let saved = images.as_ref().ok().and_then(Option::as_ref).map(|id| format!("{IMAGES_TAG}{id}"));
        let tags = saved.into_iter().chain([format!("{TARGET_TAG}{}", self.target)]).collect();
        let write = |out: &mut dyn Write| out.write_all(&self.state).map_err(Error::other);
        self.save(&open(BackupTarget::SWARM_REPOSITORY)?, STATE_FILE, tags, &write, progress)?;
        images.map(drop)
    }

    fn save_images(&self, repository: &Repository, progress: &Progress) -> Result<String, Error> {
        // If another version of the program hashes differently, the images are just saved once more.
        let mut hasher = std::hash::DefaultHasher::new();
        self.images.hash(&mut hasher);
        let tags = vec![format!("{LIST_TAG}{:016x}", hasher.finish())];
        let is_current =
            |last: &Snapshot| last.tags == tags && self.time.duration_since(last.time) < IMAGES_RENEWED;
        if let Some(last) = repository.snapshots()?.pop().filter(is_current) {
            return Ok(last.id);
        }
        let names: Vec<String> = self.images.iter().map(|(name, _)| name.clone()).collect();
        let write = |out: &mut dyn Write| {
            self.store.save(&names).map_err(Error::other)?.write(&mut &mut *out).map_err(Error::other)
        };
        self.save(repository, IMAGES_FILE, tags, &write, progress)
    }

    /// Saves one file, and returns the id of the snapshot.
    fn save(
        &self,
        repository: &Repository,
        name: &str,
        tags: Vec<String>,
        write: &dyn Fn(&mut dyn Write) -> Result<(), Error>,
        progress: &Progress,
    ) -> Result<String, Error> {
        let local = |error: std::io::Error| {
            Error::Local(format!("cannot write to {}: {error}", self.scratch.display()))
        };
        // What a crash has left.
        drop(skep_trees::remove(&self.scratch));
        DirBuilder::new().recursive(true).mode(0o700).create(&self.scratch).map_err(local)?;
        let directory = tempfile::tempdir_in(&self.scratch).map_err(local)?;
        let mut file = BufWriter::new(File::create(directory.path().join(name)).map_err(local)?);
        write(&mut file)?;
        file.flush().map_err(local)?;
        let about = About { time: self.time, hostname: self.hostname.clone(), name: "swarm".into(), tags };
        let saved = repository.backup(directory.path(), &about, progress)?;
        drop(directory);
        if let Err(error) = pruned(repository, &retention(Retention::default()), progress) {
            tracing::warn!(%error, "old backups of the swarm could not be removed");
        }
        Ok(saved.snapshot.id)
    }
}

/// Downloads the newest backup of a swarm into a directory below `scratch`. It blocks.
///
/// # Errors
/// If the key is wrong, or the target has no such backup or cannot be read.
pub fn read_swarm(target: &Target, key: &TargetKey, scratch: &Path) -> Result<SavedSwarm, Error> {
    target.check_key(key)?;
    let local =
        |error: std::io::Error| Error::Local(format!("cannot write to {}: {error}", scratch.display()));
    let directory = tempfile::Builder::new()
        .permissions(fs::Permissions::from_mode(0o700))
        .tempdir_in(scratch)
        .map_err(local)?;
    let open = |path| Repository::open(target.storage(path), &key.repository(path));
    let read = |repository: &Repository, id: &str, name: &str| {
        let into = directory.path().join(name);
        DirBuilder::new().mode(0o700).create(&into).map_err(local)?;
        repository.restore(id, &into, &Progress::default()).map(|()| into.join(name))
    };
    let repository = open(BackupTarget::SWARM_REPOSITORY)?;
    let last = repository.snapshots()?.pop().ok_or(Error::NoRepository)?;
    let tag = |start: &str| last.tags.iter().find_map(|tag| tag.strip_prefix(start));
    let images = tag(IMAGES_TAG).map(|id| read(&open(IMAGES_REPOSITORY)?, id, IMAGES_FILE)).transpose()?;
    let (state, target) =
        (read(&repository, &last.id, STATE_FILE)?, tag(TARGET_TAG).unwrap_or_default().to_owned());
    Ok(SavedSwarm { time: last.time, target, state, images, _directory: directory })
}
