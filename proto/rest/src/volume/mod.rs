//! Volumes, their copies and their backups.

mod backup;
mod inspect;
mod protection;

pub use backup::{Backup, BackupKey, BackupRepository, BackupStatus, BackupTarget, BackupTargetCreate};
pub use inspect::{
    StackVolumes, SwarmVolume, Volume, VolumeCreate, VolumeOwner, VolumeUsage, Volumes, VolumesPruned,
};
pub use protection::{VolumeCopy, VolumeOperation, VolumeProtection, VolumeRequest};
