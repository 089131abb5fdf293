//! A client that writes all the time.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::json;

use crate::api::Api;
use crate::record::{Acknowledged, Record};

/// Time from the start of one write to the next. If a write takes longer, the next one starts at once.
const PERIOD: Duration = Duration::from_millis(10);
/// Pause before trying the next manager.
const RETRY_PAUSE: Duration = Duration::from_millis(10);
/// Timeout for a response of a manager.
const PATIENCE: Duration = Duration::from_secs(2);

/// A client that creates services without replicas, one after the other, each through the next manager.
///
/// If the outcome of a write is unknown, the client asks the managers for it before it repeats the write. It
/// stops when this is dropped.
#[derive(Debug)]
pub struct Writer {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug, Default)]
struct Shared {
    stopped: AtomicBool,
    acknowledged: Mutex<Vec<Acknowledged>>,
}

impl Writer {
    /// Starts writing to the managers behind these sockets. Names of services start with `prefix`.
    pub fn start(sockets: Vec<PathBuf>, prefix: &str) -> Self {
        let shared = Arc::new(Shared::default());
        let client = Client {
            apis: sockets.into_iter().map(|socket| Api::new(socket).with_timeout(PATIENCE)).collect(),
            turn: 0,
            prefix: prefix.to_owned(),
            shared: Arc::clone(&shared),
        };
        let thread = std::thread::spawn(move || client.run());
        Self { shared, thread: Some(thread) }
    }

    /// The number of writes acknowledged so far.
    pub fn count(&self) -> usize {
        self.shared.acknowledged.lock().len()
    }

    /// Stops writing and returns the acknowledged writes.
    pub fn stop(mut self) -> Record {
        self.end();
        let mut acknowledged = self.shared.acknowledged.lock();
        Record::new(std::mem::take(&mut *acknowledged))
    }

    fn end(&mut self) {
        self.shared.stopped.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            drop(thread.join());
        }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.end();
    }
}

/// The state of the writing thread.
struct Client {
    apis: Vec<Api>,
    turn: usize,
    prefix: String,
    shared: Arc<Shared>,
}

impl Client {
    fn run(mut self) {
        for number in 0_u64.. {
            let begun = Instant::now();
            let name = format!("{}{number}", self.prefix);
            // The writer was stopped. The outcome of this write no longer matters.
            let Some(at) = self.write(&name) else { return };
            let acknowledged = Acknowledged { name, at };
            self.shared.acknowledged.lock().push(acknowledged);
            std::thread::sleep(PERIOD.saturating_sub(begun.elapsed()));
        }
    }

    /// Creates a service and returns when it was acknowledged. `None` if the writer was stopped.
    fn write(&mut self, name: &str) -> Option<Instant> {
        let spec = json!({
            "Name": name,
            "TaskTemplate": { "ContainerSpec": { "Image": "skep/whoami" } },
            "Mode": { "Replicated": { "Replicas": 0 } },
        });
        let body = spec.to_string();
        loop {
            let answer = self.next()?.answer("POST", "/services/create", "application/json", body.as_bytes());
            let done = match answer {
                Ok(answer) if answer.status / 100 == 2 => true,
                Err(error) if was_not_sent(&error) => false,
                Ok(_) | Err(_) => self.exists(name)?,
            };
            if done {
                return Some(Instant::now());
            }
            std::thread::sleep(RETRY_PAUSE);
        }
    }

    /// Asks managers until one knows whether the service exists.
    fn exists(&mut self, name: &str) -> Option<bool> {
        loop {
            let found = self.next()?.answer("GET", &format!("/services/{name}"), "application/json", b"");
            match found.map(|answer| answer.status) {
                Ok(200) => return Some(true),
                Ok(404) => return Some(false),
                Ok(_) | Err(_) => std::thread::sleep(RETRY_PAUSE),
            }
        }
    }

    /// The next manager. `None` if the writer was stopped.
    fn next(&mut self) -> Option<&Api> {
        self.turn = (self.turn + 1) % self.apis.len().max(1);
        if self.shared.stopped.load(Ordering::Relaxed) { None } else { self.apis.get(self.turn) }
    }
}

/// Whether the request was certainly not sent, because nothing listened.
fn was_not_sent(error: &anyhow::Error) -> bool {
    let kind = error.downcast_ref::<io::Error>().map(io::Error::kind);
    matches!(kind, Some(io::ErrorKind::ConnectionRefused | io::ErrorKind::NotFound))
}
