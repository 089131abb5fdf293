//! Tests with files of their own and a DNS server on the loopback link. All addresses are loopback addresses.

use std::io::{Read, Write};
use std::net::{TcpListener, UdpSocket};

use hickory_proto::op::{Message, ResponseCode};
use hickory_proto::rr::{RData, Record, RecordType};

use super::*;

struct Lab {
    resolver: Resolver,
    _dir: tempfile::TempDir,
}

impl Lab {
    /// Its server is at 127.0.0.1, and ends with the test's process.
    fn new() -> Self {
        let both = || {
            let udp = UdpSocket::bind("127.0.0.1:0").unwrap();
            Some((TcpListener::bind(udp.local_addr().unwrap()).ok()?, udp))
        };
        let (tcp, udp) = std::iter::repeat_with(both).flatten().next().unwrap();
        let port = udp.local_addr().unwrap().port();
        std::thread::spawn(move || serve_udp(&udp));
        std::thread::spawn(move || serve_tcp(&tcp));
        let dir = tempfile::tempdir().unwrap();
        let (hosts, settings) = (dir.path().join("hosts"), dir.path().join("resolv.conf"));
        Self { resolver: Resolver { hosts, settings, port }, _dir: dir }
    }

    fn configure(&self, text: &str) {
        fs::write(&self.resolver.settings, text).unwrap();
    }

    fn find(&self, name: &str) -> Result<String, LookupError> {
        let found = self.resolver.addresses(name)?;
        Ok(found.iter().map(|address| address.ip().to_string()).collect::<Vec<_>>().join(" "))
    }
}

fn reply(query: &[u8], over_tcp: bool) -> Message {
    let query = Message::from_vec(query).unwrap();
    let mut reply = Message::response(query.metadata.id, query.metadata.op_code);
    let asked = query.queries[0].clone();
    let mut add = |address: &str| {
        let data = RData::from(address.parse::<IpAddr>().unwrap());
        reply.add_answer(Record::from_rdata(asked.name().clone(), 60, data));
    };
    match (asked.name().to_ascii().as_str(), asked.query_type()) {
        ("db.a.test.", RecordType::A) => add("127.0.0.10"),
        ("db.a.test.", _) => add("::1"),
        ("db.b.test.", RecordType::A) => add("127.0.0.11"),
        ("long.test.", RecordType::A) if over_tcp => add("127.0.0.12"),
        ("long.test.", RecordType::A) => reply.metadata.truncation = true,
        ("db.broken.test.", _) | ("db.b.test.", _) => reply.metadata.response_code = ResponseCode::ServFail,
        _ => reply.metadata.response_code = ResponseCode::NXDomain,
    }
    reply.add_query(asked);
    reply
}

/// Each reply comes after noise, and after a denial with another id.
fn serve_udp(socket: &UdpSocket) {
    let mut bytes = [0; 512];
    while let Ok((length, client)) = socket.recv_from(&mut bytes) {
        let reply = reply(&bytes[..length], false);
        let mut stray = reply.clone();
        stray.metadata.id ^= 1;
        stray.answers.clear();
        for datagram in [b"noise".to_vec(), stray.to_vec().unwrap(), reply.to_vec().unwrap()] {
            socket.send_to(&datagram, client).unwrap();
        }
    }
}

fn serve_tcp(listener: &TcpListener) {
    for mut stream in listener.incoming().flatten() {
        let mut length = [0; 2];
        stream.read_exact(&mut length).unwrap();
        let mut query = vec![0; u16::from_be_bytes(length).into()];
        stream.read_exact(&mut query).unwrap();
        let reply = reply(&query, true).to_vec().unwrap();
        stream.write_all(&[&u16::try_from(reply.len()).unwrap().to_be_bytes()[..], &reply].concat()).unwrap();
    }
}

#[test]
fn without_any_file_localhost_and_the_local_server_work() {
    let lab = Lab::new();
    for name in ["localhost", "LocalHost.", "app.localhost"] {
        assert_eq!(lab.find(name).unwrap(), "127.0.0.1 ::1", "{name}");
    }
    assert_eq!(lab.find("db.a.test").unwrap(), "127.0.0.10 ::1");
}

#[test]
fn the_hosts_file_comes_before_the_dns() {
    let lab = Lab::new();
    let hosts =
        b"nonsense db.a.test\n# \xff\n127.0.0.20\tone DB.a.test # two\n127.0.0.21 one\n127.0.0.1 localhost";
    fs::write(&lab.resolver.hosts, hosts).unwrap();
    assert_eq!(lab.find("db.a.test.").unwrap(), "127.0.0.20");
    assert_eq!(lab.find("one").unwrap(), "127.0.0.20 127.0.0.21");
    assert_eq!(lab.find("localhost").unwrap(), "127.0.0.1");
    assert_eq!(lab.find("two"), Err(LookupError::Unknown));
}

#[test]
fn search_domains_are_tried_in_turn_and_changes_apply_at_once() {
    let lab = Lab::new();
    lab.configure("nameserver 127.0.0.1\nsearch none.test broken.test a.test b.test");
    assert_eq!(lab.find("db").unwrap(), "127.0.0.10 ::1");
    lab.configure("nameserver 127.0.0.1\nsearch b.test a.test");
    assert_eq!(lab.find("db").unwrap(), "127.0.0.11", "the failed query for IPv6 does not matter");
}

#[test]
fn the_next_server_is_asked_when_one_is_silent() {
    let lab = Lab::new();
    let _silent = UdpSocket::bind(("127.0.0.2", lab.resolver.port)).unwrap();
    lab.configure("nameserver 127.0.0.2\nnameserver 127.0.0.1\noptions timeout:1 attempts:5");
    assert_eq!(lab.find("db.a.test").unwrap(), "127.0.0.10 ::1");
    lab.configure("nameserver 127.0.0.2\noptions timeout:1 attempts:1");
    assert_eq!(lab.find("db.a.test"), Err(LookupError::NoAnswer));
}

#[test]
fn a_truncated_answer_is_fetched_over_tcp() {
    let lab = Lab::new();
    assert_eq!(lab.find("long.test").unwrap(), "127.0.0.12");
    lab.configure("options use-vc no-aaaa");
    assert_eq!(lab.find("db.a.test").unwrap(), "127.0.0.10");
}

#[test]
fn a_failing_server_is_distinguished_from_an_unknown_name() {
    let lab = Lab::new();
    assert_eq!(lab.find("db.broken.test."), Err(LookupError::NoAnswer));
    for name in ["nothing.test", "", "a..b", "a b", &"x".repeat(300)] {
        assert_eq!(lab.find(name), Err(LookupError::Unknown), "{name}");
    }
}
