//! A server in the hosts' private network that is not part of the swarm.

use std::io::Write;
use std::net::{Ipv4Addr, SocketAddrV4, TcpListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::{Namespaces, Switch};

/// A server in a switch's namespace that greets every client with [`Self::GREETING`]. It stops when this is dropped.
#[derive(Debug)]
pub struct Database {
    stop: Arc<AtomicBool>,
    serving: Option<JoinHandle<()>>,
}

impl Database {
    /// Where it listens: in the range that most clouds use for private networks.
    pub const ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(10, 0, 7, 7), 5432);
    /// What it sends.
    pub const GREETING: &'static str = "the database answers";

    /// Starts it.
    ///
    /// # Panics
    /// If it cannot listen.
    pub fn start(switch: &Switch) -> Self {
        switch.add_address(*Self::ADDRESS.ip());
        let listener = Namespaces::inside(&switch.namespace(), || TcpListener::bind(Self::ADDRESS));
        let listener = listener.expect("the port is free");
        listener.set_nonblocking(true).expect("a socket option");
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let serving = std::thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                match listener.accept() {
                    Ok((mut client, _)) => drop(writeln!(client, "{}", Self::GREETING)),
                    Err(_) => std::thread::sleep(Duration::from_millis(50)),
                }
            }
        });
        Self { stop, serving: Some(serving) }
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        drop(self.serving.take().map(JoinHandle::join));
    }
}
