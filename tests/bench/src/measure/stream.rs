//! Measures one TCP stream between containers on two hosts, on an encrypted network and on a plain one.

use std::path::Path;

use anyhow::{Result, ensure};
use skep_harness::Cluster;

use crate::arguments::Arguments;
use crate::command::{output, timed};
use crate::row::{Bound, Row};
use crate::sides::{Measured, SKEP, versions};
use crate::unit::Unit;

/// The side of the new Skep's plain network.
const PLAIN: &str = "not encrypted";
const MEBIBYTES: u32 = 1024;
/// With `-e`, nc hands its socket to dd, which has larger buffers. The answer comes when all is read.
const SERVER: &str =
    "busybox nc -ll -p 1 -e sh -c 'busybox dd of=/dev/null bs=1M count=COUNT iflag=fullblock && echo done'";
const CLIENT: &str =
    "busybox nc server-NETWORK 1 -e sh -c 'busybox dd if=/dev/zero bs=1M count=COUNT && read answer'";

pub(crate) fn stream(arguments: &Arguments) -> Result<Row> {
    let (rounds, count, mut measured) =
        (arguments.long_rounds(), arguments.size(MEBIBYTES), Measured::default());
    let swarms = versions(&arguments.peers).map(|(side, binary)| Ok((side, swarm(binary, count)?)));
    let swarms = swarms.collect::<Result<Vec<_>>>()?;
    for round in 1..=rounds {
        let about = format!("stream {round}/{rounds}");
        for (side, cluster) in &swarms {
            measured.take(&about, side, Unit::Seconds, || sent(cluster, "encrypted", count))?;
            if *side == SKEP {
                measured.take(&about, PLAIN, Unit::Seconds, || sent(cluster, "plain", count))?;
            }
        }
    }
    Ok(Row {
        name: "stream",
        title: "1 GiB through an encrypted network",
        unit: Unit::Seconds,
        measured,
        bounds: &[Bound::Part(PLAIN, 1.0, 0.3)],
        method: "`skep exec` of dd in a container on one host, until dd in a container on the other has read all",
    })
}

/// Two hosts, and on each network a server on the worker and a client on the manager.
fn swarm(binary: &Path, count: u32) -> Result<Cluster> {
    let cluster = Cluster::of(binary, 1, 1);
    (0..cluster.len()).for_each(|number| cluster.host(number).import_busybox("bb"));
    let skep =
        |line: String, more: &[&str]| output(cluster.host(0).command().args(line.split(' ')).args(more));
    for (network, flags) in [("plain", ""), ("encrypted", " --opt encrypted")] {
        skep(format!("network create --driver overlay{flags} {network}"), &[])?;
        let server = SERVER.replace("COUNT", &count.to_string());
        for (name, role, script) in [("server", "worker", &*server), ("client", "manager", "sleep 1000000")] {
            let place = format!("--network {network} --constraint node.role=={role} --stop-signal KILL");
            skep(format!("service create --quiet --name {name}-{network} {place} bb sh -c"), &[script])?;
        }
        let shown = skep(format!("network inspect {network}"), &[])?;
        ensure!(shown.contains("\"encrypted\":") == (network == "encrypted"), "wrong encryption: {shown}");
        // The first stream waits for neighbours and keys.
        sent(&cluster, network, count)?;
    }
    Ok(cluster)
}

fn sent(cluster: &Cluster, network: &str, count: u32) -> Result<f64> {
    let script = CLIENT.replace("NETWORK", network).replace("COUNT", &count.to_string());
    timed(cluster.host(0).command().args(["exec", &format!("client-{network}"), "sh", "-c", &script]))
}
