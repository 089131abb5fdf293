//! Changes the key of the log and the snapshot while the member is running.

use std::io;
use std::sync::Arc;

use skep_log::{Key, Keys};
use tokio::sync::mpsc::WeakUnboundedSender;
use tokio::sync::oneshot;

use crate::error::RekeyError;
use crate::log_writer::Job;
use crate::snapshots::Snapshots;
use crate::spawner::{Spawner, run_blocking};

/// Everything that is needed to seal the files again. It does not keep the log's writer alive.
pub(crate) struct Rekeying {
    pub(crate) keys: Keys,
    pub(crate) jobs: WeakUnboundedSender<Job>,
    pub(crate) snapshots: Snapshots,
    pub(crate) spawner: Arc<dyn Spawner>,
}

impl Rekeying {
    /// Makes this key the only one that the member's files need.
    pub(crate) async fn run(&self, key: Key) -> Result<(), RekeyError> {
        let number = key.number();
        self.keys.rotate(key);
        // One file per job, so that new entries wait for one file at most.
        while self.log_step().await? {}
        let snapshots = self.snapshots.clone();
        let in_use = run_blocking(&*self.spawner, "raft-rekey", move || {
            snapshots.reseal()?;
            snapshots.keys_in_use()
        });
        let older: Vec<u8> = in_use.await?.into_iter().filter(|used| *used != number).collect();
        if older.is_empty() { Ok(()) } else { Err(RekeyError::InUse { numbers: older }) }
    }

    /// Makes versions of Skep that do not know this format refuse to open the directory.
    pub(crate) async fn raise_format(&self, format: u8) -> io::Result<()> {
        self.keys.raise_format(format);
        // The last step writes the named values again. They are the first file that is read when the log is
        // opened.
        while self.log_step().await? {}
        Ok(())
    }

    async fn log_step(&self) -> io::Result<bool> {
        let stopped = || io::Error::other("the log has been closed");
        let (done, answer) = oneshot::channel();
        let jobs = self.jobs.upgrade().ok_or_else(stopped)?;
        jobs.send(Job::Reseal { done }).map_err(|_| stopped())?;
        drop(jobs);
        answer.await.map_err(|_| stopped())?
    }
}
