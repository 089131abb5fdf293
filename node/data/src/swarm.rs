//! The backup of a swarm's state, and of the images that no registry has.
//!
//! They are two repositories, with the files that `skep swarm restore` and `skep load` take. Images rarely change, so they
//! are saved only when the list has changed. The state names the snapshot of the images that goes with it in a tag, and that is
//! kept as long as the state. A swarm removes only its own snapshots.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File};
use std::hash::{Hash, Hasher};
use std::io::{BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use skep_backup::{Error, Owner, Progress, Repository, Snapshot, SnapshotMetadata, Target, TargetKey};
use skep_image::ImageStore;
use skep_model::{BackupTarget, Retention};

use crate::expiry::{retention, unless_locked};

const IMAGES_REPOSITORY: &str = "images";
const STATE_FILE: &str = "state";
const IMAGES_FILE: &str = "images.tar";
/// The beginnings of tags: the target's name in the swarm, the snapshot of the images, and a hash of their list.
const TARGET_TAG: &str = "target=";
const IMAGES_TAG: &str = "images=";
const LIST_TAG: &str = "list=";

/// One backup that is about to be written.
#[derive(Debug)]
pub(crate) struct SwarmBackup {
    pub(crate) owner: Owner,
    pub(crate) target: String,
    pub(crate) hostname: String,
    pub(crate) time: jiff::Timestamp,
    pub(crate) state: Vec<u8>,
    pub(crate) store: ImageStore,
    /// The name and id of each.
    pub(crate) images: Vec<(String, String)>,
    pub(crate) scratch: PathBuf,
}

/// A backup of a swarm, in files that are removed when this is dropped.
#[derive(Debug)]
pub struct SavedSwarm {
    pub time: jiff::Timestamp,
    /// The name that the target has in it.
    pub target: String,
    pub state: PathBuf,
    /// None if it needs none. The state is of use even if they cannot be read.
    pub images: Option<Result<PathBuf, Error>>,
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
        let tags =
            saved.into_iter().chain([format!("{TARGET_TAG}{}", self.target), self.list_tag()]).collect();
        let write = |out: &mut dyn Write| out.write_all(&self.state).map_err(Error::other);
        self.save(&open(BackupTarget::SWARM_REPOSITORY)?, STATE_FILE, tags, &write, progress)?;
        // A state without its images must not push out one that has them.
        images?;
        if let Err(error) = self.prune(target, key, progress) {
            tracing::warn!(%error, "old backups of the swarm could not be removed");
        }
        Ok(())
    }

    fn prune(&self, target: &Target, key: &TargetKey, progress: &Progress) -> Result<(), Error> {
        let open = |path| target.open(key, path);
        let (states, keep) = (open(BackupTarget::SWARM_REPOSITORY)?, retention(Retention::default()));
        unless_locked(
            states.prune(&|all| keep.expired(all.iter().filter(|one| self.owner.owns(one))), progress),
        )?;
        let images = match open(IMAGES_REPOSITORY) {
            Err(Error::NoRepository) => return Ok(()),
            other => other?,
        };
        let (states, all) = (states.snapshots()?, images.snapshots()?);
        let used: BTreeSet<&str> = states.iter().filter_map(|state| images_of(state, &all)).collect();
        // Newer ones are those of another leader, which has yet to save its state.
        let is_unused =
            |one: &&Snapshot| self.owner.owns(one) && one.time < self.time && !used.contains(one.id.as_str());
        let unused: BTreeSet<String> = all.iter().filter(is_unused).map(|one| one.id.clone()).collect();
        if unused.is_empty() { Ok(()) } else { unless_locked(images.prune(&|_| unused.clone(), progress)) }
    }

    fn list_tag(&self) -> String {
        // If another version of the program hashes differently, the images are just saved once more.
        let mut hasher = std::hash::DefaultHasher::new();
        self.images.hash(&mut hasher);
        format!("{LIST_TAG}{:016x}", hasher.finish())
    }

    fn save_images(&self, repository: &Repository, progress: &Progress) -> Result<String, Error> {
        let list = self.list_tag();
        let same =
            repository.snapshots()?.into_iter().rfind(|one| self.owner.owns(one) && one.tags.contains(&list));
        if let Some(same) = &same
            && !repository.has_known_damage(&same.id, progress)?
        {
            return Ok(same.id.clone());
        }
        let names: Vec<String> = self.images.iter().map(|(name, _)| name.clone()).collect();
        let write = |out: &mut dyn Write| {
            self.store.save(&names).map_err(Error::other)?.write(&mut &mut *out).map_err(Error::other)
        };
        let id = self.save(repository, IMAGES_FILE, vec![list], &write, progress)?;
        if let Some(old) = same {
            // Storing its data again may have repaired it. Otherwise the new one takes its place.
            let lost: BTreeSet<_> =
                repository.has_known_damage(&old.id, progress)?.then_some(old.id).into_iter().collect();
            if let Err(error) = repository.prune(&|_| lost.clone(), progress) {
                tracing::warn!(%error, "damaged images were saved again, but their old packs could not be removed");
            }
        }
        Ok(id)
    }

    /// Saves one file, and returns the id of the snapshot.
    fn save(
        &self,
        repository: &Repository,
        name: &str,
        mut tags: Vec<String>,
        write: &dyn Fn(&mut dyn Write) -> Result<(), Error>,
        progress: &Progress,
    ) -> Result<String, Error> {
        let local = |error: std::io::Error| {
            Error::Local(format!("cannot write to {}: {error}", self.scratch.display()))
        };
        // What a crash has left.
        drop(skep_files::remove(&self.scratch));
        DirBuilder::new().recursive(true).mode(0o700).create(&self.scratch).map_err(local)?;
        let directory = tempfile::tempdir_in(&self.scratch).map_err(local)?;
        let mut file = BufWriter::new(File::create(directory.path().join(name)).map_err(local)?);
        write(&mut file)?;
        file.flush().map_err(local)?;
        tags.push(self.owner.tag());
        let about =
            SnapshotMetadata { time: self.time, hostname: self.hostname.clone(), name: "swarm".into(), tags };
        Ok(repository.backup(directory.path(), &about, progress)?.snapshot.id)
    }
}

/// The id of the snapshot with a state's images: the one that it names, or else the newest with the same list.
fn images_of<'a>(state: &Snapshot, all: &'a [Snapshot]) -> Option<&'a str> {
    let named = all.iter().find(|one| Some(one.id.as_str()) == state.tag(IMAGES_TAG));
    let same =
        || state.tag(LIST_TAG).and_then(|list| all.iter().rfind(|one| one.tag(LIST_TAG) == Some(list)));
    named.or_else(same).map(|one| one.id.as_str())
}

/// Downloads the backup of a swarm with this id into a directory below `scratch`. It blocks.
///
/// # Errors
/// If the key is wrong, or the target has no such backup or cannot be read.
pub fn read_swarm(target: &Target, key: &TargetKey, id: &str, scratch: &Path) -> Result<SavedSwarm, Error> {
    let local =
        |error: std::io::Error| Error::Local(format!("cannot write to {}: {error}", scratch.display()));
    let directory = tempfile::Builder::new()
        .permissions(fs::Permissions::from_mode(0o700))
        .tempdir_in(scratch)
        .map_err(local)?;
    let open = |path| target.open(key, path);
    let read = |repository: &Repository, id: &str, name: &str| {
        let into = directory.path().join(name);
        DirBuilder::new().mode(0o700).create(&into).map_err(local)?;
        repository.restore(id, &into, &Progress::default()).map(|()| into.join(name))
    };
    let repository = open(BackupTarget::SWARM_REPOSITORY)?;
    let found = repository.snapshots()?.into_iter().find(|snapshot| snapshot.id == id);
    let snapshot = found.ok_or_else(|| Error::NoSnapshot(id.to_owned()))?;
    Ok(SavedSwarm {
        time: snapshot.time,
        target: snapshot.tag(TARGET_TAG).unwrap_or_default().to_owned(),
        state: read(&repository, id, STATE_FILE)?,
        images: snapshot.tag(IMAGES_TAG).map(|id| {
            let images = open(IMAGES_REPOSITORY)?;
            read(&images, images_of(&snapshot, &images.snapshots()?).unwrap_or(id), IMAGES_FILE)
        }),
        _directory: directory,
    })
}
