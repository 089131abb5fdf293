//! Starting, finding, replacing and stopping the process.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::MetadataExt;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use skep_proxy::{Error, Options, Proxy};

use crate::door::{Door, backend};
use crate::wire::{self, PATIENCE, Wire, wait_until};

fn has_ended(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).map_or(true, |stat| stat.contains(") Z "))
}

#[test]
fn the_process_has_no_privileges_and_a_session_of_its_own() {
    let door = Door::open(1);
    let pid = door.proxy.pid();
    let root = rustix::process::geteuid().is_root();
    for thread in fs::read_dir(format!("/proc/{pid}/task")).unwrap() {
        let path = thread.unwrap().path().join("status");
        let status = fs::read_to_string(&path).unwrap();
        assert!(
            status.contains("CapPrm:\t0000000000000000") && status.contains("NoNewPrivs:\t1"),
            "{status}"
        );
        assert!(!root || status.contains("Uid:\t65534\t65534\t65534\t65534"), "{status}");
        assert!(!root || status.contains("CapBnd:\t0000000000000000"), "{status}");
        assert_eq!(path.metadata().unwrap().uid(), 0, "the process is dumpable");
    }
    assert_eq!(rustix::process::getsid(Pid::from_raw(pid as i32)).unwrap().as_raw_pid(), pid as i32);
    for entry in fs::read_dir(&door.options.directory).unwrap() {
        let file = entry.unwrap().metadata().unwrap();
        assert_eq!(file.mode() & 0o777, if file.is_dir() { 0o700 } else { 0o600 });
    }
}

#[test]
fn a_new_daemon_finds_the_proxy_and_a_dead_one_starts_from_the_stored_table() {
    let mut door = Door::open(1);
    let pid = door.proxy.pid();
    door.route("b.test", |_, _| {});
    door.reopen("1");
    assert_eq!(door.proxy.pid(), pid);
    let proxy = door.proxy.clone();
    let ended = door.runtime.spawn(async move { proxy.ended().await });
    assert!(door.counts("b.test", None).is_none() && !ended.is_finished());
    kill_process(Pid::from_raw(pid as i32).unwrap(), Signal::KILL).unwrap();
    door.runtime.block_on(ended).unwrap();
    assert!(matches!(door.runtime.block_on(door.proxy.stats()), Err(Error::Gone)));
    door.table = door.runtime.block_on(Proxy::stored_table(&door.options.directory)).unwrap().unwrap();
    door.reopen("1");
    assert_eq!(door.get("b.test/", "").status(), 200);

    door.runtime.block_on(door.proxy.stop()).unwrap();
    wait_until("the process has ended", || has_ended(door.proxy.pid()));
    assert_eq!(door.runtime.block_on(Proxy::stored_table(&door.options.directory)).unwrap(), None);
}

#[test]
fn a_process_that_hangs_is_replaced() {
    let mut door = Door::open(1);
    let pid = door.proxy.pid();
    kill_process(Pid::from_raw(pid as i32).unwrap(), Signal::STOP).unwrap();
    let is_stopped = |thread: fs::DirEntry| {
        fs::read_to_string(thread.path().join("stat")).is_ok_and(|stat| stat.contains(") T "))
    };
    wait_until("it has stopped", || {
        fs::read_dir(format!("/proc/{pid}/task")).unwrap().flatten().all(is_stopped)
    });
    door.reopen("1");
    wait_until("the process has ended", || has_ended(pid));
    assert_eq!(door.get("a.test/", "").status(), 200);
}

#[test]
fn an_unreadable_table_is_reported_and_kept() {
    let mut door = Door::open(1);
    let path = door.options.directory.join("table.json");
    for text in ["{\"format\":1,\"ta", "{\"format\":99,\"table\":{}}"] {
        fs::write(&path, text).unwrap();
        let loaded = door.runtime.block_on(Proxy::stored_table(&door.options.directory));
        assert!(matches!(loaded, Err(Error::UnreadableTable { .. })));
        door.reopen("1");
        assert_eq!(fs::read_to_string(path.with_extension("json.unreadable")).unwrap(), text);
    }
}

#[test]
fn a_successor_that_cannot_start_leaves_the_proxy_serving() {
    let mut door = Door::open(1);
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let https = taken.local_addr().unwrap();
    let open = |options| door.runtime.block_on(Proxy::open(&options, &door.table)).unwrap_err();
    let error = open(Options { https, ..door.options.clone() });
    assert!(matches!(error, Error::PortTaken { port } if port == https.port()), "{error}");
    open(Options { program: "/bin/false".into(), build: "2".into(), ..door.options.clone() });
    assert_eq!(door.get("a.test/", "").status(), 200);
    door.reopen("2");
    assert_eq!(door.get("a.test/", "").status(), 200);
}

#[test]
fn a_retired_proxy_follows_the_table_and_counts_for_draining() {
    let mut door = Door::open(2);
    let (mut socket, mut kept, old) = (door.socket(), door.connect(), door.proxy.pid());
    kept.get("a.test/", "");
    door.reopen("2");
    door.table.pools[0].backends = vec![backend(2, 1)];
    door.apply();
    let last = kept.post("/", "x");
    assert_eq!((&*last.body, last.field("connection")), ("2x", Some("close")));
    assert!(!door.drained(1, Duration::from_millis(100)));
    socket.send("still there\n");
    assert_eq!(socket.line().unwrap(), "still there\n");
    assert_eq!(door.counts("a.test", Some(1)).unwrap().requests, 3);
    drop((socket, kept));
    assert!(door.drained(1, PATIENCE));
    wait_until("the old process has ended", || has_ended(old));
    assert_eq!(door.counts("a.test", Some(1)).map(|counts| (counts.requests, counts.open)), Some((3, 0)));
}

#[test]
fn no_request_fails_while_tables_and_processes_change() {
    let mut door = Door::open(2);
    let (address, done, sent) = (door.proxy.http_address(), AtomicBool::new(false), AtomicU64::new(0));
    let client = |keeps: bool| {
        let mut wire: Option<Wire<TcpStream>> = None;
        while !done.load(Relaxed) && sent.load(Relaxed) < 200_000 {
            let response = wire.get_or_insert_with(|| Wire::new(wire::connect(address))).post("/", "x");
            assert_eq!(response.status(), 200);
            wire.take_if(|_| !keeps || response.field("connection").is_some());
            sent.fetch_add(1, Relaxed);
        }
    };
    std::thread::scope(|scope| {
        let clients = [true, true, false].map(|keeps| scope.spawn(move || client(keeps)));
        for round in 2..8 {
            door.table.pools[0].backends = vec![backend(round % 2 + 1, round.into())];
            door.apply();
            door.reopen(&round.to_string());
            let before = sent.load(Relaxed);
            let failed = || clients.iter().any(|client| client.is_finished());
            wait_until("more requests are sent", || sent.load(Relaxed) > before + 30 || failed());
        }
        done.store(true, Relaxed);
    });
}

#[test]
fn the_unspecified_address_serves_ipv4_too() {
    let mut door = Door::open(1);
    door.options.http = "[::]:0".parse().unwrap();
    door.reopen("1");
    let address = ([127, 0, 0, 1], door.proxy.http_address().port()).into();
    Wire::new(wire::connect(address)).get("a.test/", "");
    assert_eq!(door.tasks.last().field("x-forwarded-for"), Some("127.0.0.1"));
}
