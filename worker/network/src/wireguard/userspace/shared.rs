//! The state that the main thread shares with the encryption threads.

use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};

use super::losses::Losses;
use super::members::Members;

/// The state that the main thread shares with the encryption threads.
#[derive(Debug, Default)]
pub(super) struct Shared {
    members: RwLock<Members>,
    pub(super) losses: Losses,
}

impl Shared {
    pub(super) fn members(&self) -> RwLockReadGuard<'_, Members> {
        self.members.read()
    }

    pub(super) fn change(&self) -> RwLockWriteGuard<'_, Members> {
        self.members.write()
    }
}
