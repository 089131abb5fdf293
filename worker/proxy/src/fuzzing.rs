//! Runs bytes through all handling of requests, in memory, for `tests/fuzz`.

use std::cell::RefCell;
use std::future::poll_fn;
use std::io::Cursor;
use std::net::IpAddr;
use std::rc::Rc;
use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use tokio::runtime::{Builder, LocalOptions};
use tokio::task::{spawn_local, yield_now};

use crate::exchange::{BodyChunk, Links, Peer, Request, Source, Transport};
use crate::process::{ProcessState, Thread};
use crate::routing::Compiler;
use crate::{Action, Backend, Canary, Forward, Pool, Route, Secret, Table, http1};

/// What follows this in the input is the task's response to each request.
const SEPARATOR: &[u8] = b"\n=====\n";
const RESPONSE: &[u8] = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
const INPUT_BYTES: usize = 256 * 1024;
const PIPE_BYTES: usize = 4096;
const CLIENT: [u8; 4] = [192, 0, 2, 1];
const TASK: [u8; 4] = [192, 0, 2, 2];

/// Sends the bytes as one client's connection, in HTTP/1 or HTTP/2, for the host `a.test`.
///
/// # Panics
///
/// If a task gets a malformed or forbidden request, or a request stays open after its client has left.
pub fn requests(bytes: &[u8]) {
    forwarded(bytes);
}

/// What the proxy reads in a message: its method or status, and its body.
pub type Message = (String, Vec<u8>);

/// The whole requests that the proxy finds in a client's bytes, up to the first that it refuses.
pub fn read_requests(bytes: &[u8]) -> Vec<Message> {
    let mut found = Vec::new();
    in_runtime(async {
        let thread = Thread::new(Arc::new(ProcessState::new(443, 1, None)), Arc::default(), Links::default());
        let take = |request: &Request, body| found.push((request.method.to_string(), body));
        http1::read_all(&Peer::new(thread, CLIENT.into(), false, None), replayed(bytes), take).await;
    });
    found
}

/// The same for a task's final response to GET.
pub fn read_response(bytes: &[u8]) -> Vec<Message> {
    let (mut found, mut link) = (Vec::new(), http1::ToTask::new(replayed(bytes)));
    in_runtime(async {
        while let Ok(response) = poll_fn(|context| link.poll_head(context)).await
            && let Some(body) = whole_body(&mut link.wire).await
        {
            if !response.status.is_informational() {
                found.push((response.status.as_str().into(), body));
                break;
            }
        }
    });
    found
}

pub(crate) async fn whole_body(source: &mut dyn Source) -> Option<Vec<u8>> {
    let mut body = Vec::new();
    loop {
        match poll_fn(|context| source.poll_piece(context)).await.ok()? {
            BodyChunk::More(bytes) => body.extend(bytes),
            BodyChunk::Last(bytes) => return Some([body, bytes.into()].concat()),
            BodyChunk::Trailers(_) => return Some(body),
        }
    }
}

/// The bytes come in two parts, which end at a place that depends on them.
fn replayed(bytes: &[u8]) -> Box<dyn Transport> {
    let middle = bytes.iter().map(|byte| usize::from(*byte)).sum::<usize>() % (bytes.len() + 1);
    let [first, second] = [&bytes[..middle], &bytes[middle..]].map(|part| Cursor::new(part.to_vec()));
    Box::new(tokio::io::join(first.chain(second), tokio::io::sink()))
}

fn in_runtime(work: impl Future<Output = ()>) {
    if let Ok(runtime) = Builder::new_current_thread().enable_time().build_local(LocalOptions::default()) {
        runtime.block_on(work);
    }
}

/// Returns the number of requests that reached a task.
fn forwarded(bytes: &[u8]) -> usize {
    let bytes = &bytes[..bytes.len().min(INPUT_BYTES)];
    let (sent, response) = match memchr::memmem::find(bytes, SEPARATOR) {
        Some(at) => (&bytes[..at], &bytes[at + SEPARATOR.len()..]),
        None => (bytes, RESPONSE),
    };
    let Ok(runtime) = Builder::new_current_thread().enable_time().build_local(LocalOptions::default()) else {
        return 0;
    };
    let mut compiler = Compiler::default();
    let routing = Arc::new(compiler.compile(&table()).0);
    let tasks = Rc::new(RefCell::new(Vec::new()));
    let (started, response) = (Rc::clone(&tasks), Rc::<[u8]>::from(response));
    let links = Links::in_memory(move || {
        let (ours, theirs) = duplex(PIPE_BYTES);
        started.borrow_mut().push(spawn_local(task(theirs, Rc::clone(&response))));
        Box::new(ours)
    });
    let thread = Thread::new(Arc::new(ProcessState::new(443, 1, None)), routing, links);
    runtime.block_on(async {
        let (ours, theirs) = duplex(PIPE_BYTES);
        let peer = Peer::new(Rc::clone(&thread), CLIENT.into(), false, None);
        tokio::join!(http1::serve(peer, Box::new(theirs)), client(ours, sent));
        settle().await;
        assert_eq!(compiler.open_requests(TASK.into()), 0, "a request outlives its client");
        thread.links.keep_only(|_| false);
        let mut count = 0;
        for task in tasks.take() {
            count += task.await.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()));
        }
        count
    })
}

fn table() -> Table {
    let forward = Forward { pool: "p".into(), port: 80, max_body: Some(100_000), ..Forward::default() };
    let route =
        |path: &str, action| Route { host: "a.test".into(), path: path.into(), action, ..Route::default() };
    let plain = Action::Forward(forward.clone());
    let routes = vec![
        Route { access_log: true, ..route("/", plain.clone()) },
        route("/strip", Action::Forward(Forward { strip_prefix: true, sticky: true, ..forward })),
        Route { allow: vec![IpAddr::from(TASK).into()], ..route("/private", plain.clone()) },
        Route { basic_auth: Some(Secret("user:password".into())), ..route("/login", plain.clone()) },
        Route { tls: true, ..route("/tls", plain) },
        route("/moved", Action::Redirect { url: "https://b.test".into(), strip_prefix: true, status: None }),
        route("/closed", Action::Maintenance { html: None }),
    ];
    let backends = vec![Backend { address: TASK.into(), port: 0, version: 1 }];
    let pools = vec![Pool {
        name: "p".into(),
        backends,
        awaits_task: false,
        canary: Some(Canary { version: 1, share: 500_000 }),
    }];
    Table { routes, pools, challenges: [("token".into(), "proof".into())].into(), ..Table::default() }
}

/// Writes parts of a size that depends on the input, and leaves when the proxy stops reading or all is sent.
async fn client(stream: DuplexStream, sent: &[u8]) {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let write = async {
        for part in sent.chunks(1 + sent.len() / 16 + sent.len() % 61) {
            tokio::select! {
                biased;
                _ = writer.write_all(part) => yield_now().await,
                () = settle() => break,
            }
        }
        settle().await;
    };
    let mut sink = tokio::io::sink();
    tokio::select! {
        biased;
        _ = tokio::io::copy(&mut reader, &mut sink) => {}
        () = write => {}
    }
}

async fn settle() {
    for _ in 0..64 {
        yield_now().await;
    }
}

/// Reads requests with code of its own. With another response than the usual one, it closes after the first.
async fn task(mut stream: DuplexStream, response: Rc<[u8]>) -> usize {
    let (mut input, mut count) = (Vec::new(), 0);
    while stream.read_buf(&mut input).await.is_ok_and(|read| read > 0) {
        if let Some(length) = checked_request(&input) {
            assert_eq!(length, input.len(), "bytes follow a request before its response");
            input.clear();
            count += 1;
            if stream.write_all(&response).await.is_err() || *response != *RESPONSE {
                break;
            }
        }
    }
    count
}

/// Returns the length of the request, once it is complete.
fn checked_request(input: &[u8]) -> Option<usize> {
    let end = memchr::memmem::find(input, b"\r\n\r\n")?;
    let head = String::from_utf8_lossy(&input[..end]);
    let lines: Vec<&str> = head.split("\r\n").collect();
    assert!(!lines.iter().any(|line| line.contains(['\r', '\n', '\0'])), "a control in {head:?}");
    let values = |name: &str| -> Vec<&str> {
        let fields = lines[1..].iter().filter_map(|line| line.split_once(": "));
        fields
            .filter(|(one, _)| one.replace('_', "-").eq_ignore_ascii_case(name))
            .map(|(_, value)| value)
            .collect()
    };
    let exactly = |name: &str| lines.iter().filter_map(|line| line.strip_prefix(name)).collect::<Vec<_>>();
    let words: Vec<&str> = lines[0].split(' ').collect();
    assert!(matches!(words[..], [_, target, "HTTP/1.1"] if target.starts_with('/')), "{head:?}");
    let segments: Vec<&str> = words[1].split('?').next()?.split('/').collect();
    assert!(!segments.iter().any(|segment| matches!(*segment, "." | "..")), "dots in {head:?}");
    let stripped = !values("x-forwarded-prefix").is_empty();
    assert!(stripped || !matches!(segments[1], "private" | "tls" | "closed"), "past a guard: {head:?}");
    assert!(stripped || segments[1] != "login" || !values("authorization").is_empty(), "no login: {head:?}");
    assert_eq!(values("host").len(), 1, "{head:?}");
    assert_eq!(values("x-forwarded-for"), ["192.0.2.1"], "{head:?}");
    assert_eq!(values("x-forwarded-proto"), ["http"], "{head:?}");
    assert!(matches!(values("connection")[..], [] | ["Upgrade"]), "{head:?}");
    match (&exactly("Content-Length: ")[..], &exactly("Transfer-Encoding: ")[..]) {
        ([], []) => Some(end + 4),
        ([length], []) => Some(end + 4 + length.parse::<usize>().ok()?).filter(|all| *all <= input.len()),
        ([], ["chunked"]) => end_of_chunks(input, end + 4),
        _ => panic!("two lengths in {head:?}"),
    }
}

fn end_of_chunks(input: &[u8], mut at: usize) -> Option<usize> {
    loop {
        let line = memchr::memmem::find(input.get(at..)?, b"\r\n")?;
        let size = usize::from_str_radix(&String::from_utf8_lossy(&input[at..at + line]), 16);
        match size.unwrap_or_else(|_| panic!("no chunk size at byte {at}")) {
            0 => return Some(at + memchr::memmem::find(&input[at..], b"\r\n\r\n")? + 4),
            size => at += line + 2 + size + 2,
        }
        assert_eq!(input.get(at - 2..at)?, b"\r\n", "a chunk has another size than it says");
    }
}

#[cfg(test)]
#[path = "fuzzing_test.rs"]
mod tests;
