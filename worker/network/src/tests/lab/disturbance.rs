//! Disturbs packets between the lab's hosts. The lab's client forwards them.

use std::io::Write;
use std::os::fd::OwnedFd;
use std::process::{Command, Stdio};

use super::{Lab, Node, inside};
use crate::host::links;
use crate::kernel::netlink::NetlinkSocket;

impl Lab {
    /// Sets the MTU of the link between the client and a host, in both directions.
    pub(crate) fn set_wire_mtu(&self, node: &Node, mtu: u32) {
        let far = if node.number == 1 { "up0".to_owned() } else { format!("up{}", node.number) };
        let set = |name: &str| {
            let mut socket = NetlinkSocket::route().unwrap();
            let index = links::find(&mut socket, name).unwrap().unwrap();
            socket.all(&[links::set_mtu(index, mtu)], &[]).unwrap();
        };
        inside(&self.client, || set(&far));
        inside(&node.namespace, || set("up0"));
    }

    /// Sets these nft rules for all packets forwarded between hosts, replacing earlier ones.
    pub(crate) fn set_wire_rules(&self, rules: &str) {
        set_rules(&self.client, "forward", rules);
    }
}

/// Sets these nft rules at a hook of a namespace, replacing earlier ones of this function.
pub(crate) fn set_rules(namespace: &OwnedFd, hook: &str, rules: &str) {
    let text = format!(
        "table ip wire {{}}\ndelete table ip wire\ntable ip wire {{ chain lost {{ type filter hook {hook} priority -400; policy \
         accept;\n{rules}\n}}\n}}\n"
    );
    inside(namespace, || {
        let mut nft = Command::new("nft").args(["-f", "-"]).stdin(Stdio::piped()).spawn().unwrap();
        nft.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
        assert!(nft.wait().unwrap().success(), "{text}");
    });
}

/// Runs a command in a namespace, and returns its output. It must succeed.
pub(crate) fn run(namespace: &OwnedFd, line: &str) -> String {
    inside(namespace, || {
        let words: Vec<&str> = line.split(' ').collect();
        let done = Command::new(words[0]).args(&words[1..]).output().unwrap();
        assert!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8_lossy(&done.stdout).into_owned()
    })
}
