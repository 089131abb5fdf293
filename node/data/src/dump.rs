//! Uploads the output of a command as the backup of a volume.

use std::io::{self, Read};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures::TryFutureExt;
use skep_backup::Progress;
use skep_executor::ShowProgress;
use skep_model::{BackupPlace, VolumeOrder, limits};
use tokio::net::unix::pipe::Receiver;
use tokio::runtime::Handle;

use crate::saving::Uploaded;
use crate::worker::{DataWorker, bound, command_of};

/// How often a read that waits looks whether the backup was cancelled.
const CANCEL_LOOK: Duration = Duration::from_millis(200);

impl DataWorker {
    /// Succeeds only if the command does too, so that half a dump never becomes a backup.
    pub(crate) async fn upload_dump(
        &self,
        order: &VolumeOrder,
        place: &BackupPlace,
        show: ShowProgress<'_>,
    ) -> Uploaded {
        let volume = &place.volume;
        self.data.check_data(vec![bound(order, volume)]).await.map_err(|error| error.to_string())?;
        let lineages =
            self.data.next_generations(vec![volume.clone()]).await.map_err(|error| error.to_string())?;
        let opened = io::pipe()
            .and_then(|(reader, writer)| Ok((Arc::new(Receiver::from_owned_fd(reader.into())?), writer)));
        // It stays open here. Otherwise a failed upload could be reported as the command's broken pipe.
        let (reader, writer) = opened.map_err(|error| format!("cannot make a pipe: {error}"))?;
        let (pipe, runtime) = (Arc::clone(&reader), Handle::current());
        let uploading = self.upload(order, place, &lineages, show, move |repository, about, progress| {
            repository.upload_dump(&mut Output { pipe: &pipe, runtime: &runtime, progress }, about, progress)
        });
        let command = command_of(place, &place.command);
        let running = self.data.dump(&command, writer.into()).map_err(|error| error.to_string());
        // A process that the command has left behind may keep the pipe open.
        let both = self
            .links
            .env
            .timeout(limits::DUMP_MAX, Box::pin(futures::future::try_join(uploading, running)))
            .await;
        let (pending, ()) = both.map_err(|late| format!("the backup command did not finish: {late}"))??;
        if pending.is_empty() {
            return Err("the backup command wrote nothing to its standard output".into());
        }
        Ok(pending)
    }
}

/// The command's standard output. Its reads block.
struct Output<'a> {
    pipe: &'a Receiver,
    runtime: &'a Handle,
    progress: &'a Progress,
}

impl Read for Output<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !self.progress.cancelled.load(Relaxed) {
            match self.pipe.try_read(buffer) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                read => return read,
            }
            let readable = async { tokio::time::timeout(CANCEL_LOOK, self.pipe.readable()).await };
            self.runtime.block_on(readable).unwrap_or(Ok(()))?;
        }
        Err(io::Error::other("it was cancelled"))
    }
}
