//! The devices that the node's files describe, and which file counts for each.

use std::path::{Path, PathBuf};

use super::error::CdiError;
use super::file::{CdiDevice, CdiFile};

/// All files that could be read, and what was wrong with the others.
#[derive(Debug, Default)]
pub(super) struct KnownDevices {
    /// Each with its path and the number of its directory.
    pub(super) files: Vec<(PathBuf, usize, CdiFile)>,
    pub(super) faults: Vec<String>,
}

impl KnownDevices {
    /// The files with the kinds of devices.
    pub(super) fn kinds(&self) -> impl Iterator<Item = &CdiFile> {
        self.files.iter().map(|(_, _, file)| file)
    }

    /// The device with this full name.
    ///
    /// # Errors
    /// When there is none, or two files of a directory describe it.
    pub(super) fn find(&self, name: &str) -> Result<(&Path, &CdiFile, &CdiDevice), CdiError> {
        let (kind, device) = name.split_once('=').ok_or_else(|| CdiError::NotFullName(name.to_owned()))?;
        let found =
            self.files.iter().filter(|(_, _, file)| file.kind == kind).flat_map(|(path, dir, file)| {
                let named = file.devices.iter().filter(|one| one.name == device);
                named.map(move |one| (*dir, path.as_path(), file, one))
            });
        let found: Vec<_> = found.collect();
        let last = found.iter().map(|(dir, ..)| *dir).max();
        let mut found = found.into_iter().filter(|(dir, ..)| Some(*dir) == last);
        match (found.next(), found.next()) {
            (Some((_, path, file, device)), None) => Ok((path, file, device)),
            (Some((_, one, ..)), Some((_, other, ..))) => {
                Err(CdiError::Ambiguous { name: name.to_owned(), one: one.into(), other: other.into() })
            }
            (None, _) => Err(self.missing(name)),
        }
    }

    /// The error for a device that no file describes.
    fn missing(&self, name: &str) -> CdiError {
        let names = self
            .kinds()
            .flat_map(|file| file.devices.iter().map(|device| format!("{}={}", file.kind, device.name)));
        let names: Vec<String> = names.take(10).collect();
        let there = match names.is_empty() {
            true => "there are no CDI files for other devices either".to_owned(),
            false => format!("there are {}", names.join(", ")),
        };
        let faults: String = self.faults.iter().map(|fault| format!("; {fault}")).collect();
        CdiError::NoDevice { name: name.to_owned(), others: there + &faults }
    }
}
