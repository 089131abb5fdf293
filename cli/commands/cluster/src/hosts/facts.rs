//! What a host says about itself.

use std::net::Ipv4Addr;
use std::ops::RangeInclusive;

use skep_rest::{Info, Node};

/// The output of a script: lines of `KEY=VALUE`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lines<'a>(pub(crate) &'a str);

/// The answers to `login.sh` and `survey.sh`, and for `skep node add` to `network.sh`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facts {
    /// As the user named it for ssh.
    pub(crate) destination: String,
    output: String,
    /// This computer's time before and after the survey, in seconds since 1970.
    asked: (i64, i64),
    /// Of its daemon, if that runs.
    pub(crate) info: Option<Info>,
}

impl<'a> Lines<'a> {
    pub(crate) fn all(self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.lines().filter_map(move |line| line.strip_prefix(key)?.strip_prefix('='))
    }

    /// Empty if there is no such line.
    pub(crate) fn get(self, key: &'a str) -> &'a str {
        self.all(key).next().unwrap_or_default()
    }

    pub(crate) fn has(self, key: &'a str) -> bool {
        self.all(key).next().is_some()
    }
}

impl Facts {
    pub(crate) fn new(destination: &str, output: String, asked: (i64, i64)) -> Self {
        Self { destination: destination.to_owned(), output, asked, info: None }
    }

    pub(crate) fn get(&self, key: &'static str) -> &str {
        Lines(&self.output).get(key)
    }

    pub(crate) fn has(&self, key: &'static str) -> bool {
        Lines(&self.output).has(key)
    }

    pub(crate) fn all(&self, key: &'static str) -> impl Iterator<Item = &str> {
        Lines(&self.output).all(key)
    }

    /// Adds the output of another script.
    pub(crate) fn add(&mut self, output: &str) {
        self.output.extend(["\n", output]);
    }

    pub(crate) fn is_locked(&self) -> bool {
        self.info.as_ref().is_some_and(|info| info.swarm.local_node_state == "locked")
    }

    pub(crate) fn name(&self) -> &str {
        self.get("name")
    }

    /// The architecture as Debian names it.
    pub(crate) fn architecture(&self) -> &str {
        architecture(self.get("machine"))
    }

    /// Whether its daemon is in a swarm, or on its way into one.
    pub(crate) fn is_in_swarm(&self) -> bool {
        self.info.as_ref().is_some_and(|info| info.swarm.local_node_state != "inactive")
    }

    /// Empty outside a swarm.
    pub(crate) fn node_id(&self) -> &str {
        self.info.as_ref().map_or("", |info| &info.swarm.node_id)
    }

    /// Why it is not the host of this node although it has its id, for users. A host behind NAT lacks the node's address too, but has
    /// its name.
    pub(crate) fn clone_of(&self, node: &Node) -> Option<String> {
        let (name, address) = (&node.description.hostname, &node.status.addr);
        let has_address = self.addresses().any(|(_, own)| own.to_string() == *address);
        (node.id == self.node_id() && node.status.state == "ready" && self.name() != name && !has_address).then(|| {
            format!(
                "it has the identity of node {name}, which runs at {address}. If it was cloned from that host, run \"skep swarm leave \
                 --force\" on the clone first. If it is that host under a new name, restart its daemon"
            )
        })
    }

    /// Of its daemon; empty if none runs.
    pub(crate) fn version(&self) -> &str {
        self.info.as_ref().map_or("", |info| &info.server_version)
    }

    /// By how many seconds its clock is ahead of this computer's, at least and at most.
    pub(crate) fn clock_ahead(&self) -> RangeInclusive<i64> {
        let clock = self.get("clock").parse().unwrap_or(self.asked.0);
        clock.saturating_sub(self.asked.1)..=clock.saturating_sub(self.asked.0)
    }

    /// Its interfaces with their addresses, without the loopback's.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = (&str, Ipv4Addr)> {
        let all = Lines(&self.output).all("address").filter_map(|line| line.split_once(' '));
        all.filter_map(|(link, address)| Some((link, address.parse::<Ipv4Addr>().ok()?)))
            .filter(|it| !it.1.is_loopback())
    }

    pub(crate) fn listens_on(&self, port: u16) -> bool {
        Lines(&self.output).all("listening").any(|hex| u16::from_str_radix(hex, 16) == Ok(port))
    }
}

pub(super) fn architecture(machine: &str) -> &str {
    match machine {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}
