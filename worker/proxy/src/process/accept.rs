//! Accepts connections, and gives each to the thread that has the fewest.

use std::io::{Read, Write};
use std::net::{IpAddr, TcpListener, TcpStream};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use super::Thread;
use super::limiter::ConnectionPermit;
use super::thread::{Mailbox, Message};

/// The pause after a failure, such as a lack of files.
const PAUSE: Duration = Duration::from_millis(50);
const FULL: &[u8] = b"HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain; charset=utf-8\r\n\
    Content-Length: 21\r\nRetry-After: 1\r\nConnection: close\r\n\r\ntoo many connections\n";
/// A record with the fatal alert `internal_error` (RFC 8446, 6).
const FULL_TLS: &[u8] = &[21, 3, 3, 0, 2, 2, 80];

pub(super) struct Accepted {
    pub(super) stream: TcpStream,
    pub(super) address: IpAddr,
    pub(super) tls: bool,
    /// Its places in the limiter and in its thread's load.
    pub(super) places: (ConnectionPermit, Arc<()>),
}

pub(super) async fn accept(thread: Rc<Thread>, listener: TcpListener, tls: bool, threads: Vec<Mailbox>) {
    let listener = loop {
        match listener.try_clone().and_then(tokio::net::TcpListener::from_std) {
            Ok(listener) => break listener,
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
    };
    loop {
        // The stream leaves this thread's runtime, since another may serve it.
        let next = listener.accept().await.and_then(|(stream, from)| Ok((stream.into_std()?, from)));
        let Ok((stream, from)) = next else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        let address = from.ip().to_canonical();
        let trusted = thread.routing.borrow().is_load_balancer(address);
        let idlest = threads.iter().min_by_key(|thread| Arc::strong_count(&thread.load));
        if let Some((permit, idlest)) = thread.shared.limiter.admit(address, trusted).zip(idlest) {
            let places = (permit, Arc::clone(&idlest.load));
            idlest.send(Message::Connection(Accepted { stream, address, tls, places }));
        } else {
            thread.shared.refused_connections.fetch_add(1, Relaxed);
            refuse(&stream, tls);
        }
    }
}

fn refuse(mut stream: &TcpStream, tls: bool) {
    // Unread input would turn the close into a reset.
    let _ = stream.read(&mut [0; 4096]);
    let _ = stream.write(if tls { FULL_TLS } else { FULL });
}
