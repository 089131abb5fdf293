//! The options of mounts, by type.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model as model;

use crate::Unsupported;

/// Options of a bind mount.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BindOptions {
    /// How new mounts propagate; `rprivate` if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub propagation: String,
    /// True if mounts below the source are not included.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub non_recursive: bool,
    /// True if mounts below the source stay writable although the bind mount is read-only.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub read_only_non_recursive: bool,
    /// True if the container must fail to start when a mount below the source cannot be made read-only.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub read_only_force_recursive: bool,
    /// True if a missing source is created as a directory. Only for standalone containers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub create_mountpoint: bool,
}

/// Options of a volume mount.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeOptions {
    /// True if a new volume stays empty. Otherwise the image's files at the target are copied into it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub no_copy: bool,
    /// Labels for a new volume.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<BTreeMap<String, String>>,
    /// Driver and options for a new volume.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver_config: Option<VolumeDriver>,
    /// The directory inside the volume to mount.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub subpath: String,
}

/// The driver of a new volume.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeDriver {
    /// The driver's name; `local` if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<BTreeMap<String, String>>,
}

/// Options of a tmpfs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TmpfsOptions {
    /// Maximum size in bytes; 0 for unlimited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,
    /// The mode bits of its root directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mode: Option<u32>,
    /// Further mount options, each as `[NAME]` or `[NAME, VALUE]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<Vec<Vec<String>>>,
}

/// Options of a mounted image.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ImageOptions {
    /// The part of the image to mount.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub subpath: String,
}

impl BindOptions {
    /// The options, or none if all have their default value.
    pub(super) fn new(propagation: model::Propagation, recursion: model::Recursion) -> Option<Self> {
        let word = if propagation == model::Propagation::default() { "" } else { propagation.word() };
        let options = Self {
            propagation: word.to_owned(),
            non_recursive: recursion == model::Recursion::Disabled,
            read_only_non_recursive: recursion == model::Recursion::Writable,
            read_only_force_recursive: recursion == model::Recursion::ReadOnly,
            create_mountpoint: false,
        };
        (options != Self::default()).then_some(options)
    }

    pub(super) fn into_model(self) -> Result<(model::Propagation, model::Recursion), Unsupported> {
        if self.create_mountpoint {
            let reason = "a missing directory is not created for a service, because it would be empty on each new node: \
                          create it there, or use a volume";
            return Err(Unsupported::value("Mounts.BindOptions.CreateMountpoint", reason));
        }
        let propagation = match self.propagation.as_str() {
            "" => model::Propagation::default(),
            word => {
                word.parse().map_err(|error| Unsupported::value("Mounts.BindOptions.Propagation", error))?
            }
        };
        let recursion =
            match (self.non_recursive, self.read_only_non_recursive, self.read_only_force_recursive) {
                (false, false, false) => model::Recursion::Enabled,
                (true, false, false) => model::Recursion::Disabled,
                (false, true, false) => model::Recursion::Writable,
                (false, false, true) => model::Recursion::ReadOnly,
                _ => {
                    let reason =
                        "NonRecursive, ReadOnlyNonRecursive and ReadOnlyForceRecursive exclude each other";
                    return Err(Unsupported::value("Mounts.BindOptions", reason));
                }
            };
        Ok((propagation, recursion))
    }
}

impl VolumeOptions {
    /// The options, or none if all have their default value.
    pub(super) fn new(volume: &model::VolumeMount) -> Option<Self> {
        let map = |labels: &model::Labels| (!labels.is_empty()).then(|| labels.clone());
        let driver = VolumeDriver { name: volume.driver.clone(), options: map(&volume.options) };
        let options = Self {
            no_copy: volume.no_copy,
            labels: map(&volume.labels),
            driver_config: (driver != VolumeDriver::default()).then_some(driver),
            subpath: volume.subpath.clone(),
        };
        (options != Self::default()).then_some(options)
    }

    pub(super) fn into_model(self, name: String) -> Result<model::VolumeMount, Unsupported> {
        let driver = self.driver_config.unwrap_or_default();
        Ok(model::VolumeMount {
            name,
            no_copy: self.no_copy,
            subpath: self.subpath,
            labels: self.labels.unwrap_or_default(),
            driver: driver.name,
            options: driver.options.unwrap_or_default(),
        })
    }
}
