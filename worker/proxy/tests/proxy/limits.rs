//! Clients and tasks that are too slow or send too much.

use std::time::Duration;

use skep_proxy::limits;

use crate::door::Door;
use crate::wire::{self, Wire};

#[test]
fn what_is_too_large_gets_a_clear_answer() {
    let mut door = Door::open(1);
    door.route("a.test", |_, forward| forward.max_body = Some(4));
    assert_eq!(door.get("a.test/", &format!("X: {}\r\n", "x".repeat(limits::HEAD_BYTES))).status(), 431);
    assert_eq!(door.get("a.test/", &"X: x\r\n".repeat(limits::FIELDS)).status(), 431);
    assert_eq!(door.get(&format!("a.test/{}", "x".repeat(limits::TARGET_BYTES)), "").status(), 414);
    assert_eq!(door.connect().post("/", "12345").status(), 413);
    let chunked =
        "POST / HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n12345\r\n0\r\n\r\n";
    assert_eq!(door.connect().ask(chunked).status(), 413);
    assert!(door.tasks.seen().is_empty());
    assert_eq!(door.connect().post("/", "1234").status(), 200);
    assert_eq!(door.get("a.test/", &format!("Cookie: {}\r\n", "x".repeat(60_000))).status(), 200);
}

#[test]
fn slow_clients_are_sent_away_while_others_are_served() {
    let door = Door::open(1);
    let (mut slow, mut mute) = (door.connect(), door.connect());
    let mut no_handshake = Wire::new(wire::connect(door.proxy.https_address()));
    slow.send("GET / HTTP/1.1\r\nHost: a.te");
    let mut other = door.connect();
    assert_eq!(other.get("a.test/", "").status(), 200);
    assert_eq!(slow.message().unwrap().status(), 408);
    assert!(mute.is_closed() && no_handshake.is_closed());
    assert_eq!(other.get("a.test/", "").status(), 200);
}

#[test]
fn silence_is_limited() {
    let mut door = Door::open(1);
    let short = Some(Duration::from_millis(100));
    door.route("a.test", |_, forward| forward.response_timeout = short);
    assert_eq!(door.get("a.test/silent", "").status(), 504);
    door.route("a.test", |_, forward| forward.idle_timeout = short);
    let mut wire = door.connect();
    wire.send("POST /duplex HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n");
    assert!(wire.head().is_some() && wire.is_closed());
}

#[test]
fn an_upload_may_take_longer_than_the_limit_on_silence() {
    let mut door = Door::open(1);
    door.route("a.test", |_, forward| forward.response_timeout = Some(Duration::from_secs(8)));
    let mut wire = door.connect();
    wire.send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 90\r\n\r\n");
    for _ in 0..90 {
        std::thread::sleep(Duration::from_millis(100));
        wire.send("x");
    }
    assert_eq!(wire.message().unwrap().status(), 200);
}

#[test]
fn a_client_that_does_not_read_stalls_its_task() {
    let door = Door::open(1);
    let mut wire = door.connect();
    wire.send("GET /endless HTTP/1.1\r\nHost: a.test\r\n\r\n");
    wire::wait_until("the task stalls", || door.tasks.seen().len() == 2);
}

#[test]
fn connections_beyond_the_limit_are_told_so() {
    let mut door = Door::open(1);
    // Without the right to raise it again, 256 files leave room for 192 clients.
    let script =
        r#"ulimit -n 256; [ $(id -u) != 0 ] || exec setpriv --bounding-set -sys_resource "$0"; exec "$0""#;
    let program = std::mem::replace(&mut door.options.program, "/bin/sh".into());
    door.options.arguments = vec!["-c".into(), script.into(), program.into()];
    door.options.threads = Some(1);
    door.reopen("2");
    let mut admitted: Vec<Wire> = Vec::new();
    let refusal = loop {
        let mut wire = door.connect();
        match wire.get("unknown.test/", "") {
            answer if answer.status() == 404 => admitted.push(wire),
            answer => break answer,
        }
    };
    assert_eq!((admitted.len(), &*refusal.body), (192, "too many connections\n"));
    assert_eq!(admitted[0].get("a.test/", "").status(), 200);
}
