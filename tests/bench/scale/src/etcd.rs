//! An etcd cluster to compare with, at its default settings and without TLS.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::process::{Child, Command};
use tonic::transport::Channel;

use crate::manager::free_address;
use crate::put::call;

/// How long the members may take to elect a leader.
const ELECTED: Duration = Duration::from_secs(30);

/// The parts of etcd's `StatusResponse` that are needed.
#[derive(Clone, PartialEq, prost::Message)]
struct Status {
    #[prost(message, optional, tag = "1")]
    header: Option<Header>,
    #[prost(uint64, tag = "4")]
    leader: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Header {
    #[prost(uint64, tag = "2")]
    member_id: u64,
}

/// A running member. Dropping it kills it.
pub(crate) struct Member {
    url: String,
    _process: Child,
}

impl Member {
    pub(crate) fn connect(&self) -> Result<Channel> {
        Ok(Channel::from_shared(self.url.clone())?.connect_lazy())
    }

    /// Whether it leads, once it knows a leader.
    async fn leads(&self) -> Result<bool> {
        loop {
            match call(self.connect()?, "/etcdserverpb.Maintenance/Status", ()).await {
                Ok(Status { header: Some(own), leader }) if leader != 0 => return Ok(own.member_id == leader),
                _ => tokio::time::sleep(Duration::from_millis(100)).await,
            }
        }
    }
}

/// Starts a cluster with its data in `directory`. The leader comes first.
pub(crate) async fn start(directory: &Path, count: usize) -> Result<Vec<Member>> {
    let url = || anyhow::Ok(format!("http://{}", free_address()?));
    let peers = (0..count).map(|number| Ok((format!("etcd{number}"), url()?))).collect::<Result<Vec<_>>>()?;
    let all = peers.iter().map(|(name, peer)| format!("{name}={peer}")).collect::<Vec<_>>().join(",");
    let mut members = Vec::new();
    for (name, peer) in &peers {
        let (mut etcd, url) = (Command::new("etcd"), url()?);
        etcd.args(["--name", name, "--initial-cluster", &all, "--data-dir"]).arg(directory.join(name));
        etcd.args(["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer]);
        etcd.args(["--listen-client-urls", &url, "--advertise-client-urls", &url]);
        let process = etcd.stdout(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true).spawn();
        members.push(Member { url, _process: process.context("etcd: install Debian's etcd-server")? });
    }
    for at in 0..count {
        if tokio::time::timeout(ELECTED, members[at].leads()).await.context("etcd has no leader")?? {
            members.swap(0, at);
        }
    }
    Ok(members)
}
