//! The top-level sections of a file that services refer to.

use super::content::DeclaredContents;
use super::network::DeclaredNetworks;
use super::volume_names::VolumeNames;

/// The networks, volumes, secrets and configs that a file declares.
pub(super) struct DeclaredObjects {
    pub(super) networks: DeclaredNetworks,
    pub(super) volumes: VolumeNames,
    pub(super) secrets: DeclaredContents,
    pub(super) configs: DeclaredContents,
}
