//! The daemon's handle on the proxy.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::io::AsyncReadExt;

use super::directory::Directory;
use super::processes::{self, Processes};
use super::{Options, stored};
use crate::control::Order;
use crate::{Error, Problem, Stats, Table};

/// The pause between two questions whether a task is drained.
const DRAINED_AGAIN: Duration = Duration::from_millis(50);
/// The pause before a process is watched again, after a failure to watch it.
const WATCH_AGAIN: Duration = Duration::from_millis(200);

/// Dropping it leaves the proxy running. Only one daemon may use a directory.
#[derive(Clone, Debug)]
pub struct Proxy {
    processes: Arc<Processes>,
}

impl Proxy {
    /// The table that was applied last, unless the proxy was stopped since. If it cannot be read, `open`
    /// keeps the file under another name.
    pub async fn stored_table(directory: &Path) -> Result<Option<Table>, Error> {
        let directory = directory.to_owned();
        blocking(move || stored::load(&directory)).await
    }

    /// Finds the running proxy, replaces it if it does not fit the options, or starts one. Then applies the
    /// table. If a new process fails to start, the earlier one goes on serving.
    pub async fn open(options: &Options, table: &Table) -> Result<Self, Error> {
        let (options, table) = (options.clone(), Arc::new(table.clone()));
        let processes = blocking(move || Processes::open(&options, &table)).await?;
        Ok(Self { processes: Arc::new(processes) })
    }

    /// Returns when all new requests use the table and it is stored. Open requests are not touched.
    pub async fn apply(&self, table: &Table) -> Result<Vec<Problem>, Error> {
        let table = Arc::new(table.clone());
        self.with(move |processes| processes.apply(&table)).await
    }

    /// Waits until no process has an open request, stream or tunnel to a task. Returns false if the time
    /// ends first. Apply a table without the task before, or it gets new requests.
    pub async fn drained(&self, task: IpAddr, limit: Duration) -> Result<bool, Error> {
        let began = Instant::now();
        while self.with(move |processes| processes.open_requests(task)).await? > 0 {
            let Some(left) = limit.checked_sub(began.elapsed()) else { return Ok(false) };
            tokio::time::sleep(left.min(DRAINED_AGAIN)).await;
        }
        Ok(true)
    }

    /// The sum over all processes. Counters only rise while this handle lives, until their route or version
    /// leaves the table. What a retired process counts after the last call before its end is lost. A new
    /// handle knows only the processes that still run, so its counters may be lower.
    pub async fn stats(&self) -> Result<Stats, Error> {
        self.with(Processes::stats).await
    }

    /// Returns when the process that accepts connections has ended. `open` then starts another.
    pub async fn ended(&self) {
        loop {
            let watch =
                |processes: &Processes| processes.directory.converse(processes.current, &Order::Watch);
            match self.with(watch).await {
                Err(Error::Gone) => return,
                Ok((_, _, stream)) => {
                    let stream =
                        stream.set_nonblocking(true).and_then(|()| tokio::net::UnixStream::from_std(stream));
                    if let Ok(mut stream) = stream
                        && stream.read(&mut [0]).await.is_ok()
                    {
                        continue;
                    }
                }
                Err(error) => tracing::warn!(%error, "the proxy is not watched"),
            }
            tokio::time::sleep(WATCH_AGAIN).await;
        }
    }

    /// Ends all processes with their connections, frees the ports and removes the stored table.
    pub async fn stop(&self) -> Result<(), Error> {
        self.with(|processes| processes::stop(&processes.directory)).await
    }

    /// Like `stop`, without a handle. It does nothing if the directory does not exist.
    pub async fn stop_in(directory: &Path) -> Result<(), Error> {
        let path = directory.to_owned();
        blocking(move || if path.exists() { processes::stop(&Directory::create(&path)?) } else { Ok(()) })
            .await
    }

    /// Like `stop_in`, but keeps the table for the next start.
    pub async fn suspend_in(directory: &Path) -> Result<(), Error> {
        let path = directory.to_owned();
        blocking(move || if path.exists() { processes::end(&Directory::create(&path)?) } else { Ok(()) })
            .await
    }

    pub fn http_address(&self) -> SocketAddr {
        self.processes.addresses[0]
    }

    pub fn https_address(&self) -> SocketAddr {
        self.processes.addresses[1]
    }

    /// The process that accepts connections.
    pub fn pid(&self) -> u32 {
        self.processes.pid
    }

    async fn with<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Processes) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let processes = Arc::clone(&self.processes);
        blocking(move || work(&processes)).await
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|error| Error::io("calling the proxy")(io::Error::other(error)))?
}
