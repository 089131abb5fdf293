//! HTTP/2, from clients and to tasks.

use bytes::Bytes;
use h2::client::SendRequest;
use h2::server::SendResponse;
use h2::{Reason, RecvStream};
use http::{HeaderMap, Request, Response};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use crate::door::Door;
use crate::wire::PATIENCE;

async fn connect(door: &Door) -> (SendRequest<Bytes>, JoinHandle<Result<(), h2::Error>>) {
    let stream = TcpStream::connect(door.proxy.http_address()).await.unwrap();
    stream.set_nodelay(true).unwrap();
    let (sender, connection) = h2::client::handshake(stream).await.unwrap();
    (sender, tokio::spawn(connection))
}

fn run<T>(door: &Door, test: impl Future<Output = T>) -> T {
    door.runtime.block_on(async { tokio::time::timeout(PATIENCE, Box::pin(test)).await.unwrap() })
}

async fn get(sender: &SendRequest<Bytes>, path: &str) -> Result<u16, h2::Error> {
    let request =
        Request::get(format!("http://a.test{path}")).header("cookie", "a=1").header("cookie", "b=2");
    let (response, _) = sender.clone().ready().await?.send_request(request.body(()).unwrap(), true)?;
    Ok(response.await?.status().as_u16())
}

/// Starts a task that sends each message back, and then trailers. It refuses its first stream.
fn route_to_grpc(door: &mut Door) {
    let listener = door.runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let port = listener.local_addr().unwrap().port();
    door.route("a.test", |_, forward| (forward.h2c, forward.port) = (true, port));
    door.runtime.spawn(async move {
        for earlier in 0.. {
            let mut connection = h2::server::handshake(listener.accept().await.unwrap().0).await.unwrap();
            tokio::spawn(async move {
                while let Some(Ok((request, mut respond))) = connection.accept().await {
                    match earlier {
                        0 => respond.send_reset(Reason::REFUSED_STREAM),
                        _ => drop(tokio::spawn(echo(request, respond))),
                    }
                }
            });
        }
    });
}

async fn echo(mut request: Request<RecvStream>, mut respond: SendResponse<Bytes>) {
    assert_eq!(request.headers()["te"], "trailers");
    let mut outgoing = respond.send_response(Response::new(()), false).unwrap();
    while let Some(Ok(message)) = request.body_mut().data().await {
        request.body_mut().flow_control().release_capacity(message.len()).unwrap();
        outgoing.send_data(message, false).unwrap();
    }
    let status = request.headers().get("wanted-status").cloned().unwrap_or(0.into());
    let trailers = HeaderMap::from_iter([("grpc-status".parse().unwrap(), status)]);
    outgoing.send_trailers(trailers).unwrap();
}

#[test]
fn grpc_streams_both_ways_and_ends_with_trailers() {
    let mut door = Door::open(1);
    route_to_grpc(&mut door);
    run(&door, async {
        let request = Request::post("http://a.test/a.B/C").header("te", "trailers").body(()).unwrap();
        let (response, mut outgoing) = connect(&door).await.0.send_request(request, false).unwrap();
        outgoing.send_data("first".into(), false).unwrap();
        let mut incoming = response.await.unwrap().into_body();
        assert_eq!(incoming.data().await.unwrap().unwrap(), "first");
        outgoing.send_data(vec![7; 3_000_000].into(), true).unwrap();
        let mut count = 0;
        while let Some(bytes) = incoming.data().await.transpose().unwrap() {
            incoming.flow_control().release_capacity(bytes.len()).unwrap();
            count += bytes.len();
        }
        assert_eq!(count, 3_000_000);
        assert_eq!(incoming.trailers().await.unwrap().unwrap()["grpc-status"], "0");
    });
}

#[test]
fn grpc_calls_are_counted_by_their_status() {
    let mut door = Door::open(1);
    route_to_grpc(&mut door);
    run(&door, async {
        let mut sender = connect(&door).await.0;
        for status in [0, 5, 13, 14] {
            let request =
                Request::post("http://a.test/a.B/C").header("te", "trailers").header("wanted-status", status);
            let (response, _) = sender.send_request(request.body(()).unwrap(), true).unwrap();
            response.await.unwrap().into_body().trailers().await.unwrap();
        }
    });
    assert!(door.drained(1, PATIENCE));
    let counts = door.counts("a.test", Some(1)).unwrap();
    assert_eq!((counts.requests, counts.errors, counts.client_errors, counts.abandoned), (4, 2, 1, 0));
}

#[test]
fn a_task_with_http1_gets_one_cookie_field_and_a_host() {
    let door = Door::open(1);
    assert_eq!(run(&door, async { get(&connect(&door).await.0, "/").await }).unwrap(), 200);
    let seen = door.tasks.last();
    assert_eq!(["host", "cookie"].map(|name| seen.field(name).unwrap()), ["a.test", "a=1; b=2"]);
}

#[test]
fn a_flood_of_resets_ends_only_its_own_connection() {
    let door = Door::open(1);
    run(&door, async {
        let ((mut flooder, flooding), (other, _)) = (connect(&door).await, connect(&door).await);
        // The probe gives each round time to reach the proxy.
        let mut silent =
            || flooder.send_request(Request::get("http://a.test/silent").body(()).unwrap(), true);
        let probe = connect(&door).await.0;
        while let Ok(streams) = (0..20).map(|_| silent()).collect::<Result<Vec<_>, _>>() {
            get(&probe, "/").await.unwrap();
            drop(streams);
        }
        assert_eq!(silent().unwrap_err().reason(), Some(Reason::ENHANCE_YOUR_CALM));
        flooding.abort();
        assert_eq!(get(&other, "/").await.unwrap(), 200);
    });
    assert!(door.drained(1, PATIENCE));
}

#[test]
fn a_retired_proxy_finishes_its_streams_and_then_says_goodbye() {
    let mut door = Door::open(1);
    let (mut sender, connection) = run(&door, connect(&door));
    let (response, mut outgoing) =
        sender.send_request(Request::post("http://a.test/duplex").body(()).unwrap(), false).unwrap();
    let mut incoming = run(&door, response).unwrap().into_body();
    door.reopen("2");
    outgoing.send_data("late".into(), true).unwrap();
    assert_eq!(run(&door, incoming.data()).unwrap().unwrap(), "late");
    assert!(run(&door, connection).is_ok());
}

#[test]
fn a_stream_that_is_not_read_stalls_only_its_own_task() {
    let door = Door::open(1);
    run(&door, async {
        let mut sender = connect(&door).await.0;
        let _unread =
            sender.send_request(Request::get("http://a.test/endless").body(()).unwrap(), true).unwrap();
        while door.tasks.seen().len() < 2 {
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
        assert_eq!(get(&sender, "/").await.unwrap(), 200);
    });
}

#[test]
fn large_headers_fail_only_their_own_stream() {
    let door = Door::open(1);
    run(&door, async {
        let mut sender = connect(&door).await.0;
        for (size, status) in [(40_000, 200), (skep_proxy::limits::HEAD_BYTES, 431), (1, 200)] {
            let half = "x".repeat(size / 2);
            let request =
                Request::get("http://a.test/").header("a", &half).header("b", &half).body(()).unwrap();
            sender = sender.ready().await.unwrap();
            assert_eq!(sender.send_request(request, true).unwrap().0.await.unwrap().status(), status);
        }
    });
}

#[test]
fn a_slow_client_gets_the_last_response_of_a_retired_proxy() {
    let mut door = Door::open(1);
    let (mut sender, _) = run(&door, connect(&door));
    let request = Request::post("http://a.test/").body(()).unwrap();
    let (response, mut outgoing) = sender.send_request(request, false).unwrap();
    run(&door, get(&sender, "/")).unwrap();
    door.reopen("2");
    outgoing.send_data(vec![b'x'; 500_000].into(), true).unwrap();
    let count = run(&door, async {
        let (mut incoming, mut count) = (response.await.unwrap().into_body(), 0);
        while let Some(bytes) = incoming.data().await.transpose().unwrap() {
            std::thread::sleep(std::time::Duration::from_millis(2));
            incoming.flow_control().release_capacity(bytes.len()).unwrap();
            count += bytes.len();
        }
        count
    });
    assert_eq!(count, 500_001);
}
