//! A light stack, `tests/hosts/web`, that has one web server on each of two hosts.

use std::net::SocketAddr;

use anyhow::{Result, ensure};

use crate::lab::Lab;
use crate::patience::eventually;
use crate::site::Site;
use crate::variant::Variant;

/// The ports of the server on the manager and of that on the worker.
const PORTS: [u16; 2] = [8081, 8082];

pub(super) fn networks(site: &Site<'_>) -> Result<()> {
    deploy(site)?;
    // `skep up` has said that all is ready, so there is no second try.
    answers(site)?;
    reaches_out(site)
}

/// Deploys the stack, unless it is there.
pub(super) fn deploy(site: &Site<'_>) -> Result<()> {
    site.manager()
        .run("[ -e /var/tmp/deployed ] || skep up /mnt/web/compose.yml; touch /var/tmp/deployed")
        .map(drop)
}

/// Waits until all that `networks` checks works.
pub(super) fn await_traffic(site: &Site<'_>) -> Result<()> {
    eventually(|| answers(site))?;
    eventually(|| reaches_out(site))
}

/// Each port on each host: half of them lead to the other host.
pub(super) fn targets(site: &Site<'_>) -> Vec<SocketAddr> {
    site.machines.iter().flat_map(|machine| PORTS.map(|port| (machine.address, port).into())).collect()
}

fn answers(site: &Site<'_>) -> Result<()> {
    let with_docker = site.machines.iter().filter(|machine| machine.variant == Variant::Docker);
    let dockers = with_docker.map(|machine| (machine.address, Variant::DOCKER_PORT).into());
    for target in targets(site).into_iter().chain(dockers) {
        let page = site.lab.request(target, "GET", "/")?;
        ensure!(page == "hello\n", "{target} answers {page:?}");
    }
    Ok(())
}

/// Each task reaches both services and a server outside the swarm, all by name.
fn reaches_out(site: &Site<'_>) -> Result<()> {
    let urls = format!("on-manager on-worker {}/v2/", Lab::REGISTRY);
    let inside = format!("for url in {urls}; do busybox timeout 30 wget -q -O - http://$url; done");
    let script = format!("skep exec $(skep ps -q -f name=web_on-) sh -ec '{inside}'");
    site.each(|machine| machine.prints(&script, "hello\nhello\n{}")).map(drop)
}
