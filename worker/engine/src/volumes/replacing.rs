//! Sets volumes aside, and puts other data in their place. After a crash, the next start finishes either.

use std::path::Path;

use skep_durable::Batch;
use skep_model::{Labels, validate_volume_name};

use super::origin::{Origin, rename_synced};
use super::store::{VolumeStore, delete, encoded};
use super::{Volume, VolumeUsers};
use crate::error::EngineError;

/// The label of a volume that was set aside; its value is the earlier name.
pub const KEPT_FROM: &str = "skep.volume.kept-from";
/// Prefix of directories with data that is not a volume yet; no volume name starts with it.
pub(super) const STAGING: &str = ".staging-";

/// New data for a volume.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replacement<'a> {
    /// Contains `_data`, which is on disk.
    pub(crate) directory: &'a Path,
    pub(crate) name: &'a str,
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
            let renamed = self.rename(name, &aside);
            self.list_names();
            renamed.map(|()| Some(aside))
        })
    }

    /// Makes a directory a volume, unless its order was carried out already. Also returns whether it did.
    pub(super) fn install(
        &self,
        new: Replacement<'_>,
        now_ns: u64,
        users: &dyn VolumeUsers,
    ) -> Result<(Origin, bool), EngineError> {
        let Replacement { directory, name, labels, order, label, aside_suffix } = new;
        self.locks.with(name, || {
            if let Some(origin) = self.origin(name).filter(|origin| origin.order == order) {
                return Ok((origin, false));
            }
            let aside = self.aside_name(name, aside_suffix, users)?;
            let labels = labels.cloned().or_else(|| Some(self.get(name)?.labels)).unwrap_or_default();
            let volume = Volume { name: name.to_owned(), labels, options: Labels::new(), created_ns: now_ns };
            let origin = Origin { volume, order: order.to_owned(), label: label.to_owned(), aside };
            origin.write(directory)?;
            let placed = self.put_in_place(directory, &origin);
            self.list_names();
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
        volume.check_plain()?;
        let holders = users.holding_volume(name);
        if !holders.is_empty() {
            return Err(EngineError::State(format!(
                "volume {name} cannot be set aside while containers use it: remove {} first",
                holders.join(", ")
            )));
        }
        let wanted = format!("{name}{suffix}");
        let numbered = (2..).map(|number| format!("{wanted}-{number}"));
        let is_free = |name: &String| self.get(name).is_none() && !self.root().join(name).exists();
        let aside = std::iter::once(wanted.clone()).chain(numbered).find(is_free).unwrap_or_default();
        validate_volume_name("name", &aside).map_err(|error| EngineError::Invalid(error.reason))?;
        Ok(Some(aside))
    }

    /// Changes the records first. [`Self::finish_renames`] lets the directory follow after a crash.
    fn rename(&self, name: &str, aside: &str) -> Result<(), EngineError> {
        let Some(old) = self.get(name) else { return Ok(()) };
        if !self.root().join(name).exists() {
            // Its directory was lost, so there is nothing to keep.
            self.tree.remove(name.as_bytes())?;
            self.lock().remove(name);
            return Ok(());
        }
        let labels = Labels::from([(KEPT_FROM.to_owned(), name.to_owned())]);
        let new = Volume { name: aside.to_owned(), labels, ..old.clone() };
        self.exchange_record(name, &new)?;
        let from = self.root().join(name);
        let renamed = rename_synced(&from, &self.root().join(aside));
        if renamed.is_err() && from.exists() {
            self.exchange_record(aside, &old)?;
        }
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
        if let Some(aside) = origin.aside.as_ref().filter(|aside| self.get(aside).is_none()) {
            self.rename(name, aside)?;
        }
        rename_synced(directory, &self.root().join(name))?;
        self.lock().insert(name.clone(), origin.volume.clone());
        if let Err(error) = self.tree.put(name.as_bytes(), &encoded(&origin.volume)?) {
            tracing::warn!(volume = name, %error, "cannot record a volume; the next start reads its origin file");
        }
        Ok(())
    }

    /// Renames the directories of volumes that were set aside only in the database.
    pub(super) fn finish_renames(&self) {
        for volume in self.all() {
            let Some(earlier) = volume.labels.get(KEPT_FROM) else { continue };
            let (from, to) = (self.root().join(earlier), self.root().join(&volume.name));
            let is_left =
                validate_volume_name("name", earlier).is_ok() && self.get(earlier).is_none() && from.exists();
            if is_left
                && !to.exists()
                && let Err(error) = rename_synced(&from, &to)
            {
                tracing::warn!(volume = earlier, %error, "cannot finish setting a volume aside");
            }
        }
    }

    /// Installs a staging directory whose installation had begun, and removes any other.
    pub(super) fn finish_staging(&self, directory: &Path) {
        let finished = match Origin::read(directory) {
            Some(origin) => self.put_in_place(directory, &origin),
            None => delete(directory),
        };
        if let Err(error) = finished {
            tracing::warn!(%error, "cannot finish an interrupted restore; the next start tries again");
        }
    }
}
