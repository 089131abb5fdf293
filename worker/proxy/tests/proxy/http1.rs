//! Framing, streaming and tunnels in HTTP/1.

use std::io::Read;

use crate::door::Door;
use crate::wire::{Message, PATIENCE, wait_until};

const CHUNKED: &str = "HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n";

#[test]
fn fields_of_one_connection_are_not_passed_on() {
    let door = Door::open(1);
    let fields = "Connection: X-Own, x-forwarded-for, upgrade\r\nX-Own: 1\r\nKeep-Alive: 1\r\nTE: gzip\r\n\
        Proxy-Connection: 1\r\nUpgrade: h2c\r\n";
    door.get("a.test/", fields);
    let seen = door.tasks.last();
    for name in ["connection", "x-own", "keep-alive", "te", "proxy-connection", "upgrade"] {
        assert_eq!(seen.field(name), None, "{name}");
    }
    assert_eq!([seen.field("via"), seen.field("x-forwarded-for")], [None, Some("127.0.0.1")]);
    let response = door.connect().post("/raw", "HTTP/1.1 204 X\r\nConnection: x-own\r\nX-Own: 1\r\n\r\n");
    assert_eq!((response.status(), response.field("x-own")), (204, None));
}

#[test]
fn a_request_with_two_readings_is_refused_and_ends_its_connection() {
    let door = Door::open(1);
    for rest in [
        "Host: a.test\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "Host: a.test\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        "Host: a.test\r\nContent-Length: +1\r\n\r\na",
        "Host: a.test\r\nContent-Length : 1\r\n\r\na",
        "Host: a.test\r\nTransfer-Encoding: chunked, gzip\r\n\r\n0\r\n\r\n",
        "Host: a.test\r\nTransfer-Encoding: chunked\r\n\r\n1;a\nb\r\n0\r\n\r\n",
        "Host: a.test\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabc0\r\n\r\n",
        "Host: a.test\r\nTransfer-Encoding: chunked\r\n\r\n10000000000000000\r\n\r\n",
        "Host: a.test\r\nX: 1\r\n folded\r\n\r\n",
        "Host: a.test\r\nHost: b.test\r\n\r\n",
        "Host: x@a.test\r\n\r\n",
        "\r\n",
    ] {
        let mut wire = door.connect();
        let response = wire.ask(&format!("POST / HTTP/1.1\r\n{rest}GET / HTTP/1.1\r\nHost: a.test\r\n\r\n"));
        assert!(response.status() == 400 && wire.is_closed(), "{rest:?}: {response:?}");
    }
    assert!(door.tasks.seen().is_empty());
}

#[test]
fn bodies_are_framed_anew() {
    let door = Door::open(1);
    let mut wire = door.connect();
    let chunks = "1;x=y\r\na\r\n2\r\nbc\r\n0\r\nSum: 3\r\nX-Forwarded-For: 1\r\n\r\n";
    wire.send(&format!("PUT / {CHUNKED}{chunks}HEAD / HTTP/1.1\r\nHost: a.test\r\n\r\n"));
    assert_eq!(wire.message().unwrap().body, "1abc");
    assert_eq!(wire.head().unwrap().field("content-length"), Some("5"));
    assert!(door.tasks.seen()[0].head.ends_with("chunked\r\nSum: 3\r\n"));
    assert_eq!(wire.post("/raw-last", "HTTP/1.0 200 OK\r\n\r\nto the end").body, "to the end");
    let large = "0123456789abcdefg".repeat(500_000);
    assert!(wire.post("/", &large).body[1..] == large);

    let response = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n";
    wire.send(&format!(
        "POST /raw HTTP/1.0\r\nHost: a.test\r\nContent-Length: {}\r\n\r\n{response}",
        response.len()
    ));
    let mut all = String::new();
    wire.0.read_to_string(&mut all).unwrap();
    assert!(all.ends_with("Connection: close\r\n\r\nok"), "{all}");
}

#[test]
fn nothing_is_held_back_in_either_direction() {
    let door = Door::open(1);
    let mut wire = door.connect();
    wire.send(&format!("POST /duplex {CHUNKED}"));
    assert_eq!(wire.head().unwrap().status(), 200);
    for event in ["a", "b"] {
        wire.send(&format!("1\r\n{event}\r\n"));
        assert_eq!(wire.chunk().unwrap(), event);
    }
}

#[test]
fn early_responses_reach_the_client() {
    let door = Door::open(1);
    let mut wire = door.connect();
    let rest = "HTTP/1.1\r\nHost: a.test\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n";
    assert_eq!(wire.ask(&format!("POST / {rest}")).status(), 100);
    assert_eq!(wire.ask("x").body, "1x");
    let hints = "HTTP/1.1 103 X\r\nLink: </a>\r\n\r\nHTTP/1.1 204 X\r\n\r\n";
    assert_eq!(wire.post("/raw", hints).field("link"), Some("</a>"));
    assert_eq!(wire.message().unwrap().status(), 204);
    assert_eq!(wire.ask(&format!("POST /early {rest}")).status(), 403);
    assert!(wire.is_closed());
}

#[test]
fn a_tunnel_needs_the_wish_of_the_client_and_the_consent_of_the_task() {
    let door = Door::open(1);
    let mut wire = door.connect();
    assert_eq!(wire.get("a.test/", "Connection: upgrade\r\nUpgrade: websocket\r\n").status(), 200);
    assert_eq!(wire.get("other.test/", "").status(), 404);
    assert_eq!(wire.get("a.test/socket", "").status(), 502);
    let mut socket = door.socket();
    socket.send("last\n");
    socket.0.get_ref().shutdown(std::net::Shutdown::Write).unwrap();
    assert_eq!(socket.line().unwrap(), "last\n");
    assert!(socket.is_closed());
}

#[test]
fn a_wrong_response_harms_no_other_request() {
    let door = Door::open(1);
    let mut wire = door.connect();
    let two = "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\naHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nb";
    assert_eq!([wire.post("/raw", two).body, wire.get("a.test/", "").body], ["a", "1"]);
    let cause = "the task's response is not valid HTTP: it does not begin with HTTP/";
    assert!(wire.post("/raw", "SSH-2.0\r\n").body.starts_with(cause));
    let cut = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n";
    wire.send(&format!("POST /raw-last {CHUNKED}{:x}\r\n{cut}\r\n0\r\n\r\n", cut.len()));
    assert!(wire.message().is_none());
    assert_eq!(door.counts("a.test", Some(1)).unwrap().errors, 2);
}

#[test]
fn a_client_that_leaves_frees_its_task() {
    let door = Door::open(1);
    let mut wire = door.connect();
    wire.send("GET /silent HTTP/1.1\r\nHost: a.test\r\n\r\n");
    wait_until("the task has the request", || !door.tasks.seen().is_empty());
    drop(wire);
    assert!(door.drained(1, PATIENCE / 2));
    assert_eq!(door.counts("a.test", Some(1)).unwrap().errors, 0);
}

#[test]
fn a_client_that_closes_its_side_with_the_request_gets_the_response() {
    let door = Door::open(1);
    let mut wire = door.connect();
    wire.send("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n");
    wire.0.get_ref().shutdown(std::net::Shutdown::Write).unwrap();
    assert_eq!(wire.message().unwrap().body, "1");
    assert!(wire.is_closed());
}

#[test]
fn names_and_reasons_keep_their_spelling() {
    let door = Door::open(1);
    door.get("a.test/", "Sec-WebSocket-Key: 1\r\nx-lower: 1\r\n");
    let seen = door.tasks.last().head;
    assert!(seen.contains("\nSec-WebSocket-Key: 1") && seen.contains("\nx-lower: 1"), "{seen}");
    let response =
        door.connect().post("/raw", "HTTP/1.1 200 Fine\r\nETag: 1\r\nContent-Length: 0\r\n\r\n").head;
    assert!(response.starts_with("HTTP/1.1 200 Fine\r\nETag: 1\r\n"), "{response}");
}

#[test]
fn unusual_responses_are_mended_and_passed_on() {
    let door = Door::open(1);
    let mut wire = door.connect();
    let many =
        format!("X-Frame-Options : DENY\r\nFolded: a\r\n\t b\r\n{}", "Set-Cookie: a=b\r\n".repeat(140));
    let response = wire.post("/raw", &format!("HTTP/1.1 204 X\r\n{many}\r\n"));
    assert_eq!([response.field("x-frame-options"), response.field("folded")], [Some("DENY"), Some("a b")]);
    assert_eq!(response.head.matches("Set-Cookie").count(), 140);
    let refusal = wire
        .post("/raw", "HTTP/1.1 426 X\r\nConnection: upgrade\r\nUpgrade: x/2\r\nContent-Length: 0\r\n\r\n");
    assert_eq!([refusal.field("upgrade"), refusal.field("connection")], [Some("x/2"), Some("Upgrade")]);
    let mut response =
        wire.post("/raw", &format!("{}HTTP/1.1 204 X\r\n\r\n", "HTTP/1.1 102 X\r\n\r\n".repeat(500)));
    while response.status() == 102 {
        response = wire.message().unwrap();
    }
    assert_eq!(response.status(), 204);
}

#[test]
fn unusual_requests_get_the_answers_of_the_standard() {
    let door = Door::open(1);
    for (line, fields, status) in [
        ("OPTIONS * HTTP/1.1", "", 200),
        ("GET * HTTP/1.1", "", 400),
        ("GET / HTTP/1.2", "", 200),
        ("GET / HTTP/2.0", "", 400),
        ("GET HTTP://a.test?q HTTP/1.1", "", 200),
        ("CONNECT a.test:443 HTTP/1.1", "", 405),
        ("OPTIONS / HTTP/1.1", "Max-Forwards: 0\r\n", 200),
        ("TRACE / HTTP/1.1", "Max-Forwards: 0\r\n", 405),
        ("POST / HTTP/1.1", "Transfer-Encoding: gzip, chunked\r\n", 501),
        ("OPTIONS http://a.test/x HTTP/1.1", "Max-Forwards: 2\r\n", 200),
    ] {
        let response = door.connect().ask(&format!("{line}\r\nHost: a.test\r\n{fields}\r\n"));
        assert!(
            response.status() == status && (status != 405 || response.field("allow").is_some()),
            "{line}: {response:?}"
        );
    }
    assert_eq!(Vec::from_iter(door.tasks.seen().iter().map(Message::second_word)), ["/", "/?q", "/x"]);
    assert_eq!(door.tasks.last().field("max-forwards"), Some("1"));
    let mut wire = door.connect();
    wire.send("HEAD /5% HTTP/1.1\r\nHost: a.test\r\n\r\n");
    assert!(wire.head().unwrap().status() == 400 && wire.is_closed());
}
