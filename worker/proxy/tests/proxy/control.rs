//! The control protocol as later daemons rely on it. The texts in here must never change.

use std::io::{Read, Write};
use std::os::unix::net::UnixStream;

use crate::door::Door;

fn call(door: &Door, order: &str) -> String {
    let link = door.directory.path().join("short");
    let _ = std::os::unix::fs::symlink(&door.options.directory, &link);
    let mut stream = UnixStream::connect(link.join("proxy-1.sock")).unwrap();
    stream.write_all(&[&(order.len() as u32).to_be_bytes(), order.as_bytes()].concat()).unwrap();
    let mut reply = Vec::new();
    stream.read_to_end(&mut reply).unwrap();
    String::from_utf8(reply.split_off(4)).unwrap()
}

#[test]
fn a_later_daemon_can_replace_this_proxy() {
    let door = Door::open(1);
    let identity =
        r#"{"build":"1","listen":["127.0.0.1:0","127.0.0.1:0"],"user":65534,"group":65534,"threads":2}"#;
    let described = format!(r#"{{"Described":{{"identity":{identity},"pid":{}}}}}"#, door.proxy.pid());
    assert_eq!(call(&door, r#""Describe""#), described);
    let (mut socket, mut idle) = (door.socket(), door.connect());
    idle.get("other.test/", "");
    assert_eq!(call(&door, r#"{"Apply":{"later":1}}"#), r#"{"Applied":[]}"#);
    assert_eq!(call(&door, r#""Retire""#), r#""Done""#);
    for unknown in [r#""Later""#, r#"{"Apply":{"routes":[{"action":"Later"}]}}"#] {
        assert!(call(&door, unknown).starts_with(r#"{"Refused":"#));
    }
    assert_eq!(call(&door, r#""Close""#), r#""Done""#);
    assert!(idle.is_closed());
    socket.send("still there\n");
    assert_eq!(socket.line().unwrap(), "still there\n");
    assert_eq!(call(&door, r#"{"Open":"127.0.0.1"}"#), r#"{"Open":1}"#);
}
