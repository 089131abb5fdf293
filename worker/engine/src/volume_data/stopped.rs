//! Lets volumes on which no container runs be read in place, with no room for a mirror.
//!
//! Containers may start meanwhile: an application must not wait for a long upload. So what was read counts only after a check.

use std::path::PathBuf;

use skep_snapshot::{Fingerprint, Roots};

use super::VolumeData;
use crate::containers::model::state::Phase;

/// Volumes as they were at a moment when no container ran on them.
#[derive(Debug)]
pub struct StoppedVolumes {
    roots: Roots,
    fingerprint: Fingerprint,
}

impl StoppedVolumes {
    /// The directory with a volume's data. It is only for reading.
    pub fn path(&self, volume: &str) -> Option<PathBuf> {
        self.roots.get(volume).cloned()
    }
}

impl VolumeData {
    /// None if they need a [point in time](Self::point_in_time). That also reports why they cannot be read, if so.
    pub async fn stopped(&self, volumes: &[String]) -> Option<StoppedVolumes> {
        if self.users(volumes).iter().any(|user| user.state.get().phase == Phase::Running) {
            return None;
        }
        let volumes = volumes.to_vec();
        let noted = self.blocking(move |data, stop| {
            let roots = data.roots(&volumes)?;
            let fingerprint = Fingerprint::take(&roots, stop)?;
            Ok(fingerprint.map(|fingerprint| StoppedVolumes { roots, fingerprint }))
        });
        noted.await.ok().flatten()
    }

    /// Whether all that was read of them so far is one point in time.
    pub async fn are_unchanged(&self, stopped: StoppedVolumes) -> bool {
        let checked = self.blocking(move |_, stop| Ok(stopped.fingerprint.matches(&stopped.roots, stop)?));
        checked.await.unwrap_or(false)
    }
}
