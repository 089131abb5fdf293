//! The proxy processes of a node. All calls block.

use std::io::Read;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::Arc;

use parking_lot::Mutex;

use super::directory::{Directory, unexpected};
use super::totals::CounterTotals;
use super::{Options, launch, listener, stored};
use crate::control::{Identity, Order, Reply};
use crate::{Error, Problem, Stats, Table};

#[derive(Debug)]
pub(super) struct Processes {
    pub(super) directory: Directory,
    /// The generation that accepts connections.
    pub(super) current: u64,
    pub(super) pid: u32,
    pub(super) addresses: [SocketAddr; 2],
    /// The table on disk. It is locked while one is applied, so that all processes end with the same one.
    stored: Mutex<Option<Arc<Table>>>,
    totals: Mutex<CounterTotals>,
}

/// A process that accepts connections.
struct ProxyProcess {
    generation: u64,
    identity: Identity,
    pid: u32,
    listeners: [TcpListener; 2],
}

impl Processes {
    pub(super) fn open(options: &Options, table: &Arc<Table>) -> Result<Self, Error> {
        let directory = Directory::create(&options.directory)?;
        stored::set_aside_if_unreadable(&directory.path);
        let generations = directory.generations()?;
        let mut newest_first = generations.iter().rev().map(|generation| describe(&directory, *generation));
        let serving = match newest_first.find_map(Result::transpose).transpose()? {
            Some(serving) if serving.identity == options.identity() => serving,
            earlier => {
                let generation = generations.last().map_or(1, |last| last + 1);
                let listeners = [reuse(earlier.as_ref(), options, 0)?, reuse(earlier.as_ref(), options, 1)?];
                launch::launch(options, &directory, generation, &listeners, table)?;
                describe(&directory, generation)?.ok_or(Error::Gone)?
            }
        };
        directory.note_pid(serving.generation, serving.pid);
        let address =
            |index: usize| serving.listeners[index].local_addr().map_err(Error::io("reading a port"));
        let processes = Self {
            directory,
            current: serving.generation,
            pid: serving.pid,
            addresses: [address(0)?, address(1)?],
            stored: Mutex::default(),
            totals: Mutex::default(),
        };
        for generation in processes.earlier()? {
            unless_gone(processes.directory.call(generation, &Order::Retire))?;
        }
        // A full disk must not keep the proxy from serving. The next `apply` reports it.
        processes.send(table)?;
        if let Err(error) = processes.store(&mut processes.stored.lock(), table) {
            tracing::warn!(%error, "the proxy serves, but would not after a reboot");
        }
        Ok(processes)
    }

    pub(super) fn apply(&self, table: &Arc<Table>) -> Result<Vec<Problem>, Error> {
        let mut stored = self.stored.lock();
        let mut problems = self.send(table)?;
        if let Err(error) = self.store(&mut stored, table) {
            problems.push(Problem::NotStored { reason: error.to_string() });
        }
        Ok(problems)
    }

    pub(super) fn open_requests(&self, task: IpAddr) -> Result<u64, Error> {
        let mut sum = 0;
        for generation in self.directory.generations()? {
            match unless_gone(self.directory.call(generation, &Order::Open(task)))? {
                Some(Reply::Open(count)) => sum += count,
                Some(other) => return Err(unexpected(&other)),
                None => {}
            }
        }
        Ok(sum)
    }

    pub(super) fn stats(&self) -> Result<Stats, Error> {
        let mut totals = self.totals.lock();
        let mut reports = match self.directory.call(self.current, &Order::Stats)? {
            Reply::Stats(stats) => vec![(self.current, stats)],
            other => return Err(unexpected(&other)),
        };
        for generation in self.earlier()? {
            if let Ok(Reply::Stats(stats)) = self.directory.call(generation, &Order::Stats) {
                reports.push((generation, stats));
            }
        }
        Ok(totals.sum(reports))
    }

    fn send(&self, table: &Arc<Table>) -> Result<Vec<Problem>, Error> {
        let order = Order::Apply(Arc::clone(table));
        // These come first, so that they get the table even if the current process has died.
        let mut failure = Ok(());
        for generation in self.earlier()? {
            let mut outcome = self.directory.call(generation, &order);
            if let Err(Error::Refused(reason)) = outcome {
                tracing::warn!(reason, "an earlier proxy cannot read the table, and takes no more requests");
                outcome = self.directory.call(generation, &Order::Close);
            }
            failure = failure.and(unless_gone(outcome).map(drop));
        }
        let reply = self.directory.call(self.current, &order)?;
        self.totals.lock().keep_only(table);
        match reply {
            Reply::Applied(problems) => failure.map(|()| problems),
            other => Err(unexpected(&other)),
        }
    }

    fn store(&self, stored: &mut Option<Arc<Table>>, table: &Arc<Table>) -> Result<(), Error> {
        if stored.as_ref() != Some(table) {
            // A failure may remove the old one.
            *stored = None;
            stored::store(&self.directory.path, table)?;
            *stored = Some(Arc::clone(table));
        }
        Ok(())
    }

    fn earlier(&self) -> Result<Vec<u64>, Error> {
        let mut generations = self.directory.generations()?;
        generations.retain(|generation| *generation != self.current);
        Ok(generations)
    }
}

/// Ends all processes of a directory, and forgets the table.
pub(super) fn stop(directory: &Directory) -> Result<(), Error> {
    stored::remove(&directory.path)?;
    end(directory)
}

/// Ends all processes of a directory.
pub(super) fn end(directory: &Directory) -> Result<(), Error> {
    for generation in directory.generations()? {
        if let Some((_, _, mut stream)) = unless_gone(directory.converse(generation, &Order::Stop))? {
            // The connection closes when the process ends. Another call then removes its socket.
            let _ = stream.read(&mut [0]);
            let _ = directory.call(generation, &Order::Stop);
        }
    }
    Ok(())
}

/// Returns `None` if the process has ended or is retired.
fn describe(directory: &Directory, generation: u64) -> Result<Option<ProxyProcess>, Error> {
    match unless_gone(directory.converse(generation, &Order::Describe))? {
        Some((Reply::Described { identity, pid }, files, _)) => {
            let listeners = <[_; 2]>::try_from(files).ok().map(|files| files.map(TcpListener::from));
            Ok(listeners.map(|listeners| ProxyProcess { generation, identity, pid, listeners }))
        }
        Some((other, ..)) => Err(unexpected(&other)),
        None => Ok(None),
    }
}

/// The earlier process's socket, if it was asked for the same address; else a new one.
fn reuse(earlier: Option<&ProxyProcess>, options: &Options, index: usize) -> Result<TcpListener, Error> {
    let address = [options.http, options.https][index];
    match earlier.filter(|earlier| earlier.identity.listen[index] == address) {
        Some(earlier) => earlier.listeners[index].try_clone().map_err(Error::io("taking over a socket")),
        None => listener::bind(address),
    }
}

fn unless_gone<T>(outcome: Result<T, Error>) -> Result<Option<T>, Error> {
    match outcome {
        Err(Error::Gone) => Ok(None),
        other => other.map(Some),
    }
}
