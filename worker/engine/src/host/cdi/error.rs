//! Why a device cannot be used.

use std::path::PathBuf;

use thiserror::Error;

use crate::error::EngineError;

/// What is wrong with a request for a device, or with the file that describes it.
#[derive(Debug, Error)]
pub(super) enum CdiError {
    #[error(transparent)]
    Read(#[from] std::io::Error),
    #[error("it has more than {megabytes} MB")]
    TooLarge { megabytes: u64 },
    #[error(transparent)]
    Syntax(#[from] serde_yaml::Error),
    #[error("cdiVersion is missing")]
    NoVersion,
    #[error("kind: '{0}' is not of the form vendor.com/class")]
    InvalidKind(String),
    #[error("devices: '{0}' is not a name")]
    InvalidName(String),
    #[error("'{0}' is not a device's full name like vendor.com/class=name")]
    NotFullName(String),
    #[error("no CDI file of this node describes the device {name}: {others}")]
    NoDevice { name: String, others: String },
    #[error("both {} and {} describe the device {name}: remove one of them", one.display(), other.display())]
    Ambiguous { name: String, one: PathBuf, other: PathBuf },
    #[error(
        "no CDI file of this node describes graphics cards: make one with the vendor's tool, for example \
         nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml"
    )]
    NoGpus,
    #[error("this node has graphics cards of several kinds ({}): name them with --device KIND=NAME", .0.join(", "))]
    SeveralGpuKinds(Vec<String>),
    #[error("{wanted} graphics cards are wanted, and this node has {present}")]
    TooFewGpus { wanted: u64, present: usize },
    #[error("netDevices are not supported: use --network host")]
    NetDevices,
    #[error("a mount of the type '{0}' is not supported")]
    MountType(String),
    #[error("the hook {name} ({path}) is not supported, only createContainer is: remove it from the file")]
    Hook { name: String, path: String },
}

impl From<CdiError> for EngineError {
    fn from(error: CdiError) -> Self {
        Self::Device(error.to_string())
    }
}
