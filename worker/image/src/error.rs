//! The errors of the image store.

use std::io;
use std::path::{Path, PathBuf};

use skep_archive::UnpackError;
use skep_model::InvalidReference;
use thiserror::Error;

/// An error of the image store.
#[derive(Debug, Error)]
pub enum Error {
    /// No image has the name or id.
    #[error("No such image: {0}")]
    NotFound(String),
    /// The ids of several images start with the text.
    #[error("image {0} is ambiguous: several ids start with it")]
    Ambiguous(String),
    /// A text is not an image reference.
    #[error(transparent)]
    Reference(#[from] InvalidReference),
    /// An image archive is damaged, or its format is not supported.
    #[error("cannot read the image archive: {0}")]
    Archive(String),
    /// A layer is damaged, or contains something that is not allowed.
    #[error("cannot unpack the layer: {0}")]
    Layer(String),
    /// An archive with files is damaged, or one of them cannot be written.
    #[error("cannot unpack the archive: {0}")]
    Unpack(String),
    /// The source of a layer failed: a connection broke, or the client went away.
    #[error("cannot read {what}: {source}")]
    Source {
        /// The thing that was read.
        what: String,
        /// Why that failed.
        source: io::Error,
    },
    /// Part of an archive does not match its digest or size: it was damaged in transit, or forged.
    #[error(
        "cannot read the image archive: {what} has {found}, but should have {expected}; get the archive again"
    )]
    Mismatch {
        /// The name of the part.
        what: String,
        /// The expected digest or size.
        expected: String,
        /// The actual digest or size.
        found: String,
    },
    /// The image is for another platform.
    #[error(
        "the image is made for {image}, but this machine is {machine}: use one that is made for {machine}"
    )]
    Platform {
        /// The image's platform, such as `linux/arm64`; several are separated by commas.
        image: String,
        /// This machine's platform.
        machine: String,
    },
    /// The image is not for the requested platform.
    #[error("the image is made for {image}, not for {asked} as requested")]
    OtherPlatform {
        /// The image's platform.
        image: String,
        /// The requested platform.
        asked: String,
    },
    /// A change to an imported image failed.
    #[error("cannot change the image by '{change}': {reason}")]
    Change {
        /// The instruction.
        change: String,
        /// What is wrong with it.
        reason: String,
    },
    /// A container uses the image.
    #[error(
        "unable to remove image {image}: container {container} uses it; remove its service first, or the container"
    )]
    InUse {
        /// The image's name, as given.
        image: String,
        /// The first digits of the container's id.
        container: String,
    },
    /// The image has several names but was given by its id.
    #[error(
        "conflict: unable to delete {id} (must be forced) - image is referenced by several names: {names}"
    )]
    Conflict {
        /// The id's first digits.
        id: String,
        names: String,
    },
    /// Files of a layer were changed on the disk after it was unpacked.
    #[error(
        "the layer {} was changed on the disk: its archive has {found}, but must have {expected}; remove the image and get \
         it again",
        layer.display()
    )]
    Damaged {
        /// The layer's directory.
        layer: PathBuf,
        /// The expected digest.
        expected: String,
        /// The actual digest.
        found: String,
    },
    /// Layers of an image were not supplied.
    #[error("cannot keep the image: {0} of its layers are missing; get the image again")]
    Incomplete(usize),
    /// The disk with the store is full.
    #[error(
        "no space left on the disk of {}: remove images that are not needed ('skep image prune'), or free space in another way",
        dir.display()
    )]
    Full {
        /// The store's directory.
        dir: PathBuf,
    },
    /// The process that unpacks layers failed.
    #[error("the process that unpacks layers: {0}")]
    Process(String),
    /// A file of the store cannot be used.
    #[error("{what}: {source}")]
    File {
        /// The action and the file.
        what: String,
        /// Why it failed.
        source: io::Error,
    },
}

impl Error {
    pub fn file(what: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::File { what: what.into(), source }
    }

    pub(crate) fn of_layer(error: UnpackError) -> Self {
        if error.is_disk_full() { Self::no_room("unpack the layer") } else { Self::Layer(error.to_string()) }
    }

    /// The error for an archive that is no layer.
    pub(crate) fn of_archive(error: UnpackError) -> Self {
        if error.is_disk_full() {
            Self::no_room("unpack the archive")
        } else {
            Self::Unpack(error.to_string())
        }
    }

    /// The error for a full disk, when the store's directory is not known.
    pub(crate) fn no_room(what: &str) -> Self {
        Self::file(what)(io::ErrorKind::StorageFull.into())
    }

    /// Adds the store's directory to the error if the disk is full.
    pub(crate) fn in_store(self, dir: &Path) -> Self {
        match self {
            Self::File { source, .. } if is_full(&source) => Self::Full { dir: dir.to_owned() },
            other => other,
        }
    }
}

/// Whether the error means a full disk or an exceeded quota.
pub(crate) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}
