//! A client's connection: its handshake, and the choice of its protocol.

use std::rc::Rc;
use std::sync::atomic::Ordering::Relaxed;

use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::server::TlsStream;

use super::accept::Accepted;
use super::tls::Acceptor;
use super::{Thread, proxy_protocol};
use crate::exchange::Peer;
use crate::{http1, http2, limits};

pub(super) async fn serve(thread: Rc<Thread>, accepted: Accepted, acceptor: Option<Acceptor>) {
    let Accepted { stream, mut address, places: _places, .. } = accepted;
    let Ok(mut stream) = TcpStream::from_std(stream) else { return };

    let is_balanced = thread.routing.borrow().is_load_balancer(address);
    if thread.routing.borrow().takes_proxy_protocol(address) {
        let Ok(Ok(client)) = Box::pin(timeout(limits::HEAD_TIME, proxy_protocol::read(&mut stream))).await
        else {
            thread.shared.failed_handshakes.fetch_add(1, Relaxed);
            return;
        };
        address = client.unwrap_or(address);
    }
    let Some(acceptor) = acceptor else {
        return http1::serve(Peer::new(thread, address, is_balanced, None), Box::new(stream)).await;
    };
    // Large futures are boxed, so that an idle connection does not hold their memory.
    let Some(stream) = Box::pin(handshake(&acceptor, stream)).await else {
        thread.shared.failed_handshakes.fetch_add(1, Relaxed);
        return;
    };
    let session = stream.get_ref().1;

    let peer = Peer::new(thread, address, is_balanced, Some(session.server_name().unwrap_or_default()));
    if session.alpn_protocol() == Some(b"h2") {
        Box::pin(http2::serve(peer, stream)).await;
    } else {
        http1::serve(peer, stream).await;
    }
}

async fn handshake(acceptor: &Acceptor, stream: TcpStream) -> Option<Box<TlsStream<TcpStream>>> {
    let mut stream = timeout(limits::HANDSHAKE_TIME, acceptor.accept(stream)).await.ok()?.ok()?;
    // What was read at once is written at once, with its head.
    stream.get_mut().1.set_buffer_limit(Some(limits::READ_BYTES + limits::HEAD_BYTES));
    Some(Box::new(stream))
}
