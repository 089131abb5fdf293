//! The proxy's HTTP/1 beside hyper's: where both accept a message, they agree on its method or status and on its body. So
//! neither finds a request that the other takes for a part of a body.
#![cfg_attr(feature = "libfuzzer", no_main)]

use std::cell::RefCell;
use std::io::Cursor;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt, Empty};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use skep_fuzz::fuzz_target;
use skep_proxy::fuzzing::{Message, read_requests, read_response};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

fuzz_target!(|bytes: &[u8]| {
    let response =
        bytes.windows(7).position(|part| part == b"\n=====\n").map_or(bytes, |at| &bytes[at + 7..]);
    let (our_requests, our_response) = (read_requests(bytes), read_response(response));
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().build() else { return };
    for (ours, theirs) in our_requests.iter().zip(runtime.block_on(requests(bytes))) {
        assert_eq!(*ours, theirs);
    }
    if let Some((ours, theirs)) = our_response.first().zip(runtime.block_on(final_response(response))) {
        assert_eq!(*ours, theirs);
    }
});

async fn requests(bytes: &[u8]) -> Vec<Message> {
    let found = RefCell::new(Vec::new());
    let service = service_fn(async |request: Request<Incoming>| {
        let method = request.method().to_string();
        let body = request.into_body().collect().await?.to_bytes();
        found.borrow_mut().push((method, body.into()));
        Ok::<_, hyper::Error>(Response::new(Empty::<Bytes>::new()))
    });
    let stream = TokioIo::new(tokio::io::join(Cursor::new(bytes.to_vec()), tokio::io::sink()));
    let _ =
        hyper::server::conn::http1::Builder::new().half_close(true).serve_connection(stream, service).await;
    found.take()
}

async fn final_response(bytes: &[u8]) -> Option<Message> {
    let (ours, mut theirs) = tokio::io::duplex(bytes.len() + 1024);
    let mut builder = hyper::client::conn::http1::Builder::new();
    builder
        .allow_spaces_after_header_name_in_responses(true)
        .allow_obsolete_multiline_headers_in_responses(true);
    let (mut sender, connection) = builder.handshake(TokioIo::new(ours)).await.ok()?;
    let task = async {
        theirs.read_u8().await?;
        theirs.write_all(bytes).await?;
        theirs.shutdown().await
    };
    let client = async move {
        let response = sender.send_request(Request::new(Empty::<Bytes>::new())).await.ok()?;
        Some((
            response.status().as_str().into(),
            response.into_body().collect().await.ok()?.to_bytes().into(),
        ))
    };
    tokio::join!(client, connection, task).0
}
