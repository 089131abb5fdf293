//! Sets volumes aside, and puts other data in their place. After a crash, the next start finishes either.

use std::path::Path;

use skep_durable::Batch;
use skep_model::{DataId, Labels, validate_volume_name};

use super::data_ids::write_id;
use super::files::{delete, numbered, rename_synced};
use super::origin::{self, Origin};
use super::store::{VolumeStore, encoded};
use super::swap::Swap;
use super::volume::bind_options;
use super::{ANONYMOUS, Volume, VolumeUsers, data_of, mounting};
use crate::error::EngineError;

/// The label of a volume that was set aside; its value is the earlier name.
pub const KEPT_FROM: &str = "skep.volume.kept-from";

/// New data for a volume.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replacement<'a> {
    /// Contains `_data`, which is on disk.
    pub(crate) directory: &'a Path,
    pub(crate) name: &'a str,
    /// If it is unknown, the data supersedes that of the volume that is replaced.
    pub(crate) id: DataId,
    /// None keeps those of the volume that is replaced.
    pub(crate) labels: Option<&'a Labels>,
    pub(crate) order: &'a str,
    /// See [`Origin::label`].
    pub(crate) label: &'a str,
    pub(crate) aside_suffix: &'a str,
}

impl VolumeStore {
    /// Renames a volume and returns its new name; none if there is no such volume.
    pub(super) fn set_aside(
        &self,
        name: &str,
        suffix: &str,
        users: &dyn VolumeUsers,
    ) -> Result<Option<String>, EngineError> {
        self.locks.with(name, || {
            let Some(aside) = self.aside_name(name, suffix, users)? else { return Ok(None) };
            let renamed = self.move_aside(name, &aside, None);
            self.publish();
            renamed.map(|()| Some(aside))
        })
    }

    /// Gives a volume another name at a user's request.
    pub(super) fn rename(&self, name: &str, new: &str, users: &dyn VolumeUsers) -> Result<(), EngineError> {
        validate_volume_name("name", new).map_err(|error| EngineError::Invalid(error.reason))?;
        let taken = || EngineError::State(format!("volume {new} exists already: choose another name"));
        let rename = || {
            let old = self.get(name).ok_or_else(|| EngineError::NoVolume(name.to_owned()))?;
            if !self.is_free(new) {
                return Err(taken());
            }
            check_unheld(name, "renamed", users)?;
            if !self.root().join(name).exists() {
                return Err(EngineError::State(format!(
                    "the data of volume {name} is missing: is its disk mounted?"
                )));
            }
            let mut volume = Volume { name: new.to_owned(), ..old.clone() };
            volume.labels.retain(|key, _| key != KEPT_FROM && key != ANONYMOUS);
            let renamed = self.move_to(&old, volume);
            self.publish();
            renamed
        };
        if name == new {
            return rename();
        }
        self.locks.with(name.min(new), || self.locks.with(name.max(new), rename))
    }

    /// Makes a directory a volume, unless its order was carried out already. Also returns whether it did.
    pub(super) fn install(
        &self,
        new: Replacement<'_>,
        now_ns: u64,
        users: &dyn VolumeUsers,
    ) -> Result<(Origin, bool), EngineError> {
        let Replacement { directory, name, id, labels, order, label, aside_suffix } = new;
        self.locks.with(name, || {
            if let Some(origin) = self.origin(name).filter(|origin| origin.order == order) {
                return Ok((origin, false));
            }
            let aside = self.aside_name(name, aside_suffix, users)?;
            let (old, swap) = (self.get(name).unwrap_or_default(), Swap::planned(directory, aside_suffix)?);
            let options = match &swap {
                Some(swap) if old.is_bound_to(&swap.device) => old.options.clone(),
                Some(swap) => bind_options(&swap.device),
                None => Labels::new(),
            };
            let id = if id.is_known() { id } else { self.successor(old.id) };
            let mut labels = labels.unwrap_or(&old.labels).clone();
            labels.remove(ANONYMOUS);
            let volume = Volume {
                name: name.to_owned(),
                labels,
                options,
                created_ns: now_ns,
                id,
                owner: old.owner,
                ..Volume::default()
            };
            let origin = Origin { volume, order: order.to_owned(), label: label.to_owned(), aside, swap };
            write_id(directory, id)?;
            origin.write(directory)?;
            let placed = self.put_in_place(directory, &origin);
            self.publish();
            placed.map(|()| (origin, true))
        })
    }

    pub(super) fn origin(&self, name: &str) -> Option<Origin> {
        self.get(name).and_then(|_| Origin::read(&self.root().join(name)))
    }

    /// Checks that a volume can be set aside, and finds a free name for it; none if there is no such volume.
    pub(super) fn aside_name(
        &self,
        name: &str,
        suffix: &str,
        users: &dyn VolumeUsers,
    ) -> Result<Option<String>, EngineError> {
        let Some(volume) = self.get(name) else { return Ok(None) };
        volume.check_savable()?;
        check_unheld(name, "set aside", users)?;
        self.free_name(name, suffix).map(Some)
    }

    /// `<name><suffix>`, with a number if that is taken.
    pub(crate) fn free_name(&self, name: &str, suffix: &str) -> Result<String, EngineError> {
        let free = numbered(&format!("{name}{suffix}"), |name| self.is_free(name));
        validate_volume_name("name", &free).map_err(|error| EngineError::Invalid(error.reason))?;
        Ok(free)
    }

    fn is_free(&self, name: &str) -> bool {
        self.get(name).is_none() && !self.root().join(name).exists()
    }

    /// If `swap` has renamed the volume's directory on the host, the volume follows it.
    fn move_aside(&self, name: &str, aside: &str, swap: Option<&Swap>) -> Result<(), EngineError> {
        let Some(old) = self.get(name) else { return Ok(()) };
        if !self.root().join(name).exists() {
            // Its directory was lost, so there is nothing to keep.
            self.tree.remove(name.as_bytes())?;
            self.lock().remove(name);
            return Ok(());
        }
        let labels = Labels::from([(KEPT_FROM.to_owned(), name.to_owned())]);
        let mut new = Volume { name: aside.to_owned(), labels, ..old.clone() };
        if let Some(swap) = swap.filter(|swap| old.is_bound_to(&swap.device)) {
            new.options.insert("device".to_owned(), swap.kept.clone());
        }
        self.move_to(&old, new)
    }

    /// Changes the records first. [`Self::finish_renames`] lets the directory follow after a crash.
    fn move_to(&self, old: &Volume, new: Volume) -> Result<(), EngineError> {
        if !old.options.is_empty() {
            mounting::unmount(&data_of(self.root(), &old.name))?;
        }
        let new = Volume { owner: None, unwritten: None, renamed_from: Some(old.name.clone()), ..new };
        self.exchange_record(&old.name, &new)?;
        let from = self.root().join(&old.name);
        let renamed = rename_synced(&from, &self.root().join(&new.name));
        if renamed.is_err() && from.exists() {
            self.exchange_record(&new.name, old)?;
        }
        self.identify(&new.name);
        renamed
    }

    fn exchange_record(&self, old: &str, new: &Volume) -> Result<(), EngineError> {
        let mut batch = Batch::new();
        batch.remove(old.as_bytes());
        batch.put(new.name.as_bytes(), &encoded(new)?);
        self.tree.apply(batch)?;
        let mut known = self.lock();
        known.remove(old);
        known.insert(new.name.clone(), new.clone());
        Ok(())
    }

    fn put_in_place(&self, directory: &Path, origin: &Origin) -> Result<(), EngineError> {
        let name = &origin.volume.name;
        let aside = origin.aside.as_ref().filter(|aside| self.get(aside).is_none());
        let set_aside = || aside.map_or(Ok(()), |aside| self.move_aside(name, aside, origin.swap.as_ref()));
        match &origin.swap {
            Some(swap) => swap.apply(set_aside)?,
            None => set_aside()?,
        }
        rename_synced(directory, &self.root().join(name))?;
        // If the record is not stored, the next start reads the origin file.
        let mut volume = Volume { is_elsewhere: self.is_elsewhere(&origin.volume), ..origin.volume.clone() };
        self.load_lineage(&mut volume);
        self.update(volume);
        Ok(())
    }

    /// Renames the directories of volumes that were renamed only in the database.
    pub(super) fn finish_renames(&self) {
        for volume in self.all() {
            let Some(earlier) = volume.renamed_from.as_ref().or(volume.labels.get(KEPT_FROM)) else {
                continue;
            };
            let (from, to) = (self.root().join(earlier), self.root().join(&volume.name));
            let is_left =
                validate_volume_name("name", earlier).is_ok() && self.get(earlier).is_none() && from.exists();
            if is_left
                && !to.exists()
                && let Err(error) = rename_synced(&from, &to)
            {
                tracing::warn!(volume = earlier, %error, "cannot finish renaming a volume");
            }
        }
    }

    /// Installs a staging directory whose installation had begun, and removes any other.
    pub(super) fn finish_staging(&self, directory: &Path) {
        let finished = match Origin::read(directory) {
            Some(origin) => self.put_in_place(directory, &origin),
            None => discard_staging(directory),
        };
        if let Err(error) = finished {
            tracing::warn!(%error, "cannot finish an interrupted restore; the next start tries again");
        }
    }
}

fn check_unheld(name: &str, action: &str, users: &dyn VolumeUsers) -> Result<(), EngineError> {
    let holders = users.holding_volume(name);
    if holders.is_empty() {
        return Ok(());
    }
    Err(EngineError::State(format!(
        "volume {name} cannot be {action} while containers use it: remove {} first",
        holders.join(", ")
    )))
}

/// Removes a staging directory with its data, wherever that is.
pub(crate) fn discard_staging(staging: &Path) -> Result<(), EngineError> {
    // With this file, the next start would install what a crash leaves.
    delete(&staging.join(origin::NAME))?;
    Swap::discard(staging)?;
    delete(staging)
}
