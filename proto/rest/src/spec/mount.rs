//! The mount part of a container's spec.

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::filled;
use super::mount_options::{BindOptions, ImageOptions, TmpfsOptions, VolumeOptions};
use crate::Unsupported;

/// One mount.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Mount {
    /// `bind`, `volume` or `tmpfs`; for a standalone container also `image`.
    #[serde(rename = "Type")]
    pub kind: String,
    /// The path on the node, or the name of the volume or image.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// The path in the container.
    pub target: String,
    /// True if the container may not write to it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub read_only: bool,
    /// Has no effect on Linux.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub consistency: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bind_options: Option<BindOptions>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volume_options: Option<VolumeOptions>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tmpfs_options: Option<TmpfsOptions>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_options: Option<ImageOptions>,
}

impl From<&model::Mount> for Mount {
    fn from(mount: &model::Mount) -> Self {
        let common = Self { target: mount.target.clone(), read_only: mount.read_only, ..Self::default() };
        match &mount.kind {
            model::MountKind::Bind { source, propagation, recursion } => Self {
                kind: "bind".into(),
                source: source.clone(),
                bind_options: BindOptions::new(*propagation, *recursion),
                ..common
            },
            model::MountKind::Volume(volume) => Self {
                kind: "volume".into(),
                source: volume.name.clone(),
                volume_options: VolumeOptions::new(volume),
                ..common
            },
            model::MountKind::Tmpfs { size_bytes, mode, options } => {
                let parts = |option: &String| option.splitn(2, '=').map(str::to_owned).collect();
                let options = filled(options.iter().map(parts).collect());
                let options = TmpfsOptions { size_bytes: *size_bytes, mode: *mode, options };
                Self { kind: "tmpfs".into(), tmpfs_options: Some(options), ..common }
            }
        }
    }
}

impl TryFrom<Mount> for model::Mount {
    type Error = Unsupported;

    fn try_from(mount: Mount) -> Result<Self, Unsupported> {
        mount.refuse_options_of_others()?;
        let kind = match mount.kind.as_str() {
            "bind" => {
                let (propagation, recursion) = mount.bind_options.unwrap_or_default().into_model()?;
                model::MountKind::Bind { source: mount.source, propagation, recursion }
            }
            "volume" => {
                let volume = mount.volume_options.unwrap_or_default().into_model(mount.source)?;
                model::MountKind::Volume(volume)
            }
            "tmpfs" if !mount.source.is_empty() => {
                return Err(Unsupported::value("Mounts.Source", "a tmpfs has no source: leave it out"));
            }
            "tmpfs" => {
                let TmpfsOptions { size_bytes, mode, options } = mount.tmpfs_options.unwrap_or_default();
                let options = options.into_iter().flatten().map(|parts| parts.join("=")).collect();
                model::MountKind::Tmpfs { size_bytes, mode, options }
            }
            "image" => {
                return Err(Unsupported::value(
                    "Mounts.Type",
                    "only standalone containers can mount an image",
                ));
            }
            other => {
                let reason = format!("'{other}' is not one of bind, volume, tmpfs");
                return Err(Unsupported::value("Mounts.Type", reason));
            }
        };
        Ok(Self { target: mount.target, kind, read_only: mount.read_only })
    }
}

impl Mount {
    pub(crate) fn refuse_options_of_others(&self) -> Result<(), Unsupported> {
        let given = [
            ("bind", "Mounts.BindOptions", self.bind_options.is_some()),
            ("volume", "Mounts.VolumeOptions", self.volume_options.is_some()),
            ("tmpfs", "Mounts.TmpfsOptions", self.tmpfs_options.is_some()),
            ("image", "Mounts.ImageOptions", self.image_options.is_some()),
        ];
        match given.into_iter().find(|(kind, _, given)| *given && *kind != self.kind) {
            Some((kind, field, _)) => {
                let reason =
                    format!("these options are for type {kind}, but the mount has type '{}'", self.kind);
                Err(Unsupported::value(field, reason))
            }
            None => Ok(()),
        }
    }
}
