//! Connections that a client takes over from HTTP, to carry the input and output of a container.

use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use skep_model::DetachKeys;
use skep_runtime::Env;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, join};
use tokio::net::UnixStream;
use tokio::sync::mpsc::Sender;

use crate::http::refusal::Refusal;

/// Bytes of input read at once.
const TYPED_BYTES: usize = 16 * 1024;
/// Time between two looks at whether the client has read the answer.
const LOOK: Duration = Duration::from_micros(200);
/// How long to wait for that. A client may also wait for the first output.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// Raw data in both directions.
pub trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

/// Parses the keys with which a client detaches from a terminal; the default ones if the text is empty.
pub fn detach_keys(text: &str) -> Result<DetachKeys, Refusal> {
    if text.is_empty() {
        return Ok(DetachKeys::default());
    }
    text.parse().map_err(|reason| Refusal::malformed(format!("invalid detach keys '{text}': {reason}")))
}

/// How a client's input has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputEnd {
    /// It has no more, or nobody takes it.
    End,
    /// It has typed the keys that detach.
    Detach,
}

/// Sends a client's input on in pieces. `keys` detach; without a terminal there are none.
pub async fn type_in<T>(
    mut reading: impl AsyncRead + Unpin,
    mut keys: Option<DetachKeys>,
    input: &Sender<T>,
    piece: impl Fn(Vec<u8>) -> T,
) -> InputEnd {
    let mut buffer = vec![0; TYPED_BYTES];
    while let Ok(length @ 1..) = reading.read(&mut buffer).await {
        let read = buffer.get(..length).unwrap_or_default();
        let (typed, detaches) =
            keys.as_mut().map_or_else(|| (read.to_vec(), false), |keys| keys.filter(read));
        if !typed.is_empty() && input.send(piece(typed)).await.is_err() {
            break;
        }
        if detaches {
            return InputEnd::Detach;
        }
    }
    InputEnd::End
}

/// The response (status 101) after which the connection carries raw data.
pub fn switching(kind: &'static str) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
    let headers = response.headers_mut();
    headers.insert(header::CONNECTION, HeaderValue::from_static("Upgrade"));
    headers.insert(header::UPGRADE, HeaderValue::from_static("tcp"));
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}

/// The connection once the client has read that response. Docker's Python library loses output that arrives
/// together with it.
pub async fn taken_over(env: &Env, upgrade: OnUpgrade) -> Result<Box<dyn Connection>, hyper::Error> {
    let parts = match upgrade.await?.downcast::<TokioIo<UnixStream>>() {
        Ok(parts) => parts,
        Err(other) => return Ok(Box::new(TokioIo::new(other))),
    };
    let stream = parts.io.into_inner();
    let read = async {
        while unread(&stream).is_ok_and(|bytes| bytes > 0) {
            env.sleep(LOOK).await;
        }
    };
    let _ = env.timeout(READ_TIMEOUT, read).await;
    let (reading, writing) = stream.into_split();
    Ok(Box::new(join(io::Cursor::new(parts.read_buf).chain(reading), writing)))
}

/// Number of bytes that the other end has not read yet. For Unix sockets, the kernel counts some more for each
/// message.
#[expect(unsafe_code, reason = "rustix has no safe wrapper for SIOCOUTQ")]
fn unread(stream: &UnixStream) -> io::Result<i32> {
    /// SIOCOUTQ in linux/sockios.h.
    const OUTGOING_BYTES: rustix::ioctl::Opcode = 0x5411;
    // SAFETY: this call writes one C int, which is what the getter has room for.
    let answer =
        unsafe { rustix::ioctl::ioctl(stream.as_fd(), rustix::ioctl::Getter::<OUTGOING_BYTES, i32>::new()) };
    Ok(answer?)
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test]
    async fn it_is_known_whether_the_client_has_read_everything() {
        let (mut own, mut client) = UnixStream::pair().unwrap();
        assert_eq!(unread(&own).unwrap(), 0);
        own.write_all(b"answer").await.unwrap();
        assert!(unread(&own).unwrap() > 0);
        client.read_exact(&mut [0; 6]).await.unwrap();
        assert_eq!(unread(&own).unwrap(), 0);
    }
}
