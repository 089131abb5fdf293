//! Buffered requests and compressed responses.

use std::io::{BufRead, Read, Write};

use flate2::write::GzDecoder;
use skep_proxy::limits;

use crate::door::Door;
use crate::wire::Wire;

const CHUNKED: &str = "HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n";

/// Decodes the next chunk, and returns false after the last one.
fn unzip(wire: &mut Wire, decoder: &mut GzDecoder<Vec<u8>>) -> bool {
    let mut chunk = vec![0; usize::from_str_radix(wire.line().unwrap().trim(), 16).unwrap()];
    wire.0.read_exact(&mut chunk).unwrap();
    wire.0.skip_until(b'\n').unwrap();
    decoder.write_all(&chunk).and_then(|()| decoder.flush()).unwrap();
    !chunk.is_empty()
}

#[test]
fn a_buffered_body_reaches_the_task_whole_and_with_its_length() {
    let mut door = Door::open(1);
    door.route("a.test", |_, forward| (forward.buffer, forward.max_body) = (true, Some(1_000_000)));
    let mut wire = door.connect();
    // Without buffering, this task would answer before the body.
    assert_eq!(wire.ask(&format!("POST /early {CHUNKED}Expect: 100-continue\r\n\r\n")).status(), 100);
    assert_eq!(wire.ask("0\r\n\r\n").status(), 403);
    for length in [5, limits::BUFFER_MEMORY_BYTES + 1, 700_000] {
        let body: String = ('a'..='w').cycle().take(length).collect();
        let response = wire.ask(&format!("PUT / {CHUNKED}\r\n{length:x}\r\n{body}\r\n0\r\n\r\n"));
        assert!(response.body[1..] == body);
        assert_eq!(door.tasks.last().field("content-length"), Some(&*length.to_string()));
    }
    let too_large = format!("PUT / {CHUNKED}\r\nf4241\r\n{}\r\n0\r\n\r\n", "x".repeat(1_000_001));
    assert_eq!(wire.ask(&too_large).status(), 413);
    assert_eq!(std::fs::read_dir(door.options.directory.join("bodies")).unwrap().count(), 0);
}

#[test]
fn text_is_compressed_for_clients_that_take_it() {
    let mut door = Door::open(1);
    door.route("a.test", |_, forward| forward.compress = true);
    let text = "some text ".repeat(50_000);
    let ask = |accepted: &str, status: u16, fields: &str, body: &str| {
        let (mut wire, response) = (
            door.connect(),
            format!("HTTP/1.1 {status} X\r\n{fields}\r\nContent-Length: {}\r\n\r\n{body}", body.len()),
        );
        let length = response.len();
        wire.send(&format!("POST /raw HTTP/1.1\r\nHost: a.test\r\nAccept-Encoding: {accepted}\r\nContent-Length: {length}\r\n\r\n{response}"));
        (wire.head().unwrap(), wire)
    };
    let (head, mut wire) =
        ask("br, GZIP;q=0.5", 200, "Content-Type: application/ld+json; a=b\r\nETag: \"1\"", &text);
    let fields = ["content-encoding", "vary", "etag"].map(|name| head.field(name).unwrap());
    assert_eq!(fields, ["gzip", "Accept-Encoding", "W/\"1\""]);
    let mut decoder = GzDecoder::new(Vec::new());
    while unzip(&mut wire, &mut decoder) {}
    assert!(decoder.finish().unwrap() == text.as_bytes());
    let html = "Content-Type: text/html";
    for (accepted, status, fields, body) in [
        ("*, gzip;q=0", 200, html, &*text),
        ("gzip", 200, html, "short"),
        ("gzip", 206, html, &text),
        ("gzip", 200, "Content-Type: image/png", &text),
        ("gzip", 200, "Content-Type: text/html\r\nContent-Encoding: br", &text),
        ("gzip", 200, "Content-Type: text/html\r\nCache-Control: no-transform", &text),
    ] {
        let (head, mut wire) = ask(accepted, status, fields, body);
        assert!(wire.body(head).unwrap().body == body, "{accepted}, {status}, {fields}");
    }
}

#[test]
fn compression_holds_nothing_back() {
    let mut door = Door::open(1);
    door.route("a.test", |_, forward| forward.compress = true);
    let (mut wire, mut decoder) = (door.connect(), GzDecoder::new(Vec::new()));
    wire.send(&format!("POST /duplex {CHUNKED}Accept-Encoding: gzip\r\n\r\n"));
    assert_eq!(wire.head().unwrap().field("content-encoding"), Some("gzip"));
    for event in ["a", "b"] {
        wire.send(&format!("1\r\n{event}\r\n"));
        while !decoder.get_ref().ends_with(event.as_bytes()) {
            assert!(unzip(&mut wire, &mut decoder));
        }
    }
}

#[test]
fn the_proxy_starts_although_its_directory_for_bodies_cannot_be_made() {
    let mut door = Door::open(1);
    let path = door.options.directory.join("bodies");
    std::fs::remove_dir(&path).and_then(|()| std::fs::write(&path, "")).unwrap();
    door.reopen("2");
    door.route("a.test", |_, forward| forward.buffer = true);
    let status = |length| door.connect().post("/", &"x".repeat(length)).status();
    assert_eq!([1, limits::BUFFER_MEMORY_BYTES + 1].map(status), [200, 503]);
}
