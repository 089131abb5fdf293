//! A swarm with several hosts, as seen from outside.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use skep_harness::{Api, Cluster, Namespaces, Resolver, Switch, TaskLocation};

use super::client::{ask, line};
use crate::patience::{rest, until};

const PAUSE: Duration = Duration::from_millis(20);
/// Timeout for one request if nothing is wrong.
pub(crate) const PATIENCE: Duration = Duration::from_secs(10);
/// The daemons check the kernel's state every 20 seconds (`AUDIT_PERIOD` in worker/network), and log what
/// they had to restore. `AUDIT_SAYS` has the words of these messages.
const AUDIT_TIME: Duration = Duration::from_secs(25);
const AUDIT_SAYS: [&str; 2] = ["another program changed it; restored", "it cannot be restored"];

/// Hosts in one swarm, with functions to examine their services from outside.
#[derive(Debug)]
pub(crate) struct Field {
    // Dropped before the cluster, because it runs in the cluster's namespaces.
    _resolver: Resolver,
    pub(crate) cluster: Cluster,
    /// Hosts whose address has changed.
    moved: BTreeMap<u8, Ipv4Addr>,
}

impl Field {
    /// Starts a swarm and waits until it is ready.
    pub(crate) fn new(managers: u8, workers: u8) -> Self {
        let cluster = Cluster::new(managers, workers);
        Self { _resolver: Resolver::start(&cluster), cluster, moved: BTreeMap::new() }
    }

    /// The client's network namespace.
    pub(crate) fn client(&self) -> PathBuf {
        self.cluster.switch().namespace()
    }

    /// The address of a port on a host.
    pub(crate) fn entry(&self, host: u8, port: u16) -> SocketAddr {
        let first = self.cluster.host(host).namespaces().address();
        (self.moved.get(&host).copied().unwrap_or(first), port).into()
    }

    /// Changes a host's address while its daemon is down. The old address is removed.
    pub(crate) fn move_host(&mut self, host: u8, address: Ipv4Addr) -> Result<()> {
        let namespaces = self.cluster.host(host).namespaces();
        let (name, former) = (namespaces.host(), namespaces.address());
        let name = name.file_name().context("a namespace has a name")?.to_string_lossy().into_owned();
        self.cluster.host_mut(host).kill_daemon();
        for words in [
            format!("address delete {former}/24 dev eth0"),
            format!("address add {address}/24 dev eth0"),
            format!("route replace default via {}", Switch::GATEWAY),
        ] {
            let mut command = Command::new("ip");
            let output = command.args(["-n", &name]).args(words.split(' ')).output()?;
            ensure!(output.status.success(), "ip {words}: {}", String::from_utf8_lossy(&output.stderr));
        }
        self.moved.insert(host, address);
        self.cluster.host_mut(host).start();
        Ok(())
    }

    /// The addresses of a port on all hosts.
    pub(crate) fn entries(&self, port: u16) -> Vec<SocketAddr> {
        (0..self.cluster.len()).map(|host| self.entry(host, port)).collect()
    }

    /// The API of a manager.
    pub(crate) fn api(&self) -> Api {
        self.cluster.api(0)
    }

    /// Deploys a stack without waiting for it.
    pub(crate) fn deploy(&self, stack: &str, compose: &str) -> Result<()> {
        let file = self.cluster.host(0).path(&format!("{stack}.yml"));
        std::fs::write(&file, compose)?;
        let path = file.display().to_string();
        let ran = self.cluster.host(0).skep(&["stack", "deploy", "--detach", "-c", &path, stack]);
        ensure!(ran.code == 0, "deploy {stack}: {ran:?}");
        Ok(())
    }

    /// Waits until a service has one task on each host. A task that moved while a host was down is moved
    /// back.
    pub(crate) fn until_spread(&self, service: &str) -> Result<Vec<TaskLocation>> {
        let hosts = self.cluster.len();
        let scale = |replicas: u8| {
            let wanted = format!("{service}={replicas}");
            let ran = self.cluster.host(0).skep(&["service", "scale", "--detach", &wanted]);
            ensure!(ran.code == 0, "{ran:?}");
            self.until_running(service, usize::from(replicas))
        };
        until(&format!("{service} is on every host"), PAUSE, || {
            let found = self.until_running(service, usize::from(hosts))?;
            let places: BTreeSet<u8> = found.iter().map(|place| place.host).collect();
            if places.len() == usize::from(hosts) {
                return Ok(Some(found));
            }
            scale(1)?;
            scale(hosts)?;
            Ok(None)
        })
    }

    /// Removes a stack, and waits until all containers are gone.
    pub(crate) fn remove(&self, stack: &str) -> Result<()> {
        let ran = self.cluster.host(0).skep(&["stack", "rm", stack]);
        ensure!(ran.code == 0, "remove {stack}: {ran:?}");
        until("no container is left", PAUSE, || {
            let left = (0..self.cluster.len()).map(|host| self.cluster.api(host).get("/containers/json"));
            let none = left.collect::<Result<Vec<_>>>()?;
            Ok(none.iter().all(|list| list.as_array().is_some_and(Vec::is_empty)).then_some(()))
        })
    }

    /// Waits until this many tasks of a service run.
    pub(crate) fn until_running(&self, service: &str, count: usize) -> Result<Vec<TaskLocation>> {
        until(&format!("{count} tasks of {service} run"), PAUSE, || {
            let found = TaskLocation::of_service(&self.cluster, 0, service).unwrap_or_default();
            Ok(Some(found).filter(|found| found.len() == count))
        })
    }

    /// The ids of all tasks that should run.
    pub(crate) fn tasks(&self) -> Result<Vec<String>> {
        let tasks = self.api().list("/tasks", &json!({ "desired-state": ["running"] }))?;
        let mut ids: Vec<String> =
            tasks.iter().filter_map(|task| Some(task["ID"].as_str()?.to_owned())).collect();
        ids.sort();
        Ok(ids)
    }

    /// The nodes that are not ready, according to a manager.
    pub(crate) fn unready(&self) -> Vec<String> {
        let Ok(Value::Array(nodes)) = self.api().get("/nodes") else { return Vec::new() };
        let unready = nodes.iter().filter(|node| node["Status"]["State"] != "ready");
        unready.map(|node| format!("{} is {}", node["Description"]["Hostname"], node["Status"])).collect()
    }

    /// The virtual address of a service on a network.
    pub(crate) fn virtual_address(&self, service: &str, network: &str) -> Result<Ipv4Addr> {
        let id = self.api().get(&format!("/networks/{network}"))?["Id"].clone();
        let shown = self.api().get(&format!("/services/{service}"))?;
        let all = shown["Endpoint"]["VirtualIPs"].as_array().context("no virtual addresses")?;
        let own = all.iter().find(|one| one["NetworkID"] == id).and_then(|one| one["Addr"].as_str());
        let text = own.and_then(|text| text.split('/').next());
        text.context("no virtual address there")?.parse().context("the virtual address")
    }

    /// Sends one request from inside a network namespace. Returns the response's body.
    pub(crate) fn answer(from: &Path, address: SocketAddr) -> Result<String, String> {
        Namespaces::inside(from, || ask(address, PATIENCE)).map_err(|error| format!("{address}: {error}"))
    }

    /// Like `answer`, but returns the host name of the container that answered.
    pub(crate) fn task_at(from: &Path, address: SocketAddr) -> Result<String, String> {
        Ok(line(&Self::answer(from, address)?, "Hostname").to_owned())
    }

    /// The log lines of all daemons about things that they had to restore.
    pub(crate) fn brought_back(&self) -> Vec<String> {
        let all = (0..self.cluster.len()).flat_map(|host| {
            let log = self.cluster.host(host).daemon_log();
            let found = log.lines().filter(|line| AUDIT_SAYS.iter().any(|words| line.contains(words)));
            found.map(|line| format!("host{host}: {line}")).collect::<Vec<_>>()
        });
        all.collect()
    }

    /// Waits until every daemon has checked the kernel again. Returns what they had to restore since the
    /// first `before` log lines, and the faults that `skep doctor` finds now.
    pub(crate) fn audit_since(&self, before: usize) -> Result<Vec<String>> {
        rest(AUDIT_TIME)?;
        let mut found = self.brought_back().split_off(before);
        let ran = self.cluster.host(0).skep(&["doctor", "--json"]);
        let reported: Value = serde_json::from_str(&ran.out).with_context(|| format!("doctor: {ran:?}"))?;
        let findings = reported["Findings"].as_array().context("doctor tells no findings")?;
        let faults = findings.iter().filter(|finding| finding["Severity"] == "FAULT");
        found.extend(faults.map(|finding| format!("doctor: {} {}", finding["Place"], finding["Line"])));
        Ok(found)
    }
}
