//! One round: what a team does with its swarm. Names and contents are new in each round, so that whatever is
//! remembered by name adds up.

use std::fs;
use std::time::Duration;

use anyhow::{Result, ensure};

use super::swarm::{METRICS_PORT, NAME, Swarm};
use super::visits;
use crate::patience::until;

/// It gets the number of the round.
type Operation = fn(&Swarm, u32) -> Result<()>;

/// Each with the number of rounds from one time to the next.
const OPERATIONS: [(&str, u32, Operation); 14] = [
    ("releases built from source", 1, release),
    ("rollbacks", 3, rollback),
    ("failed releases, rolled back automatically", 5, bad_release),
    ("stacks made and removed", 1, preview),
    ("jobs run by hand", 1, job),
    ("backups by hand, each restored and removed", 2, backup),
    ("certificates renewed", 1, renewal),
    ("visits over HTTPS", 1, visits::https),
    ("dashboards opened and closed", 1, visits::dashboard),
    ("ports forwarded", 1, visits::port_forward),
    ("logs and events followed", 1, visits::follow),
    ("execs", 1, exec),
    ("standalone containers", 1, standalone),
    ("searches of logs, diagnoses and scrapes", 1, look),
];

/// The operations of the round with this number, from 1.
pub(super) fn operations(round: u32) -> impl Iterator<Item = (&'static str, Operation)> {
    OPERATIONS.into_iter().filter(move |own| round.is_multiple_of(own.1)).map(|own| (own.0, own.2))
}

/// The image, the config and the secret all change. Only the first manager has the base image.
fn release(swarm: &Swarm, round: u32) -> Result<()> {
    fs::write(swarm.project().join("source"), format!("version {round}\n"))?;
    swarm.skep(0, "up --detach --wait").map(drop)
}

fn rollback(swarm: &Swarm, round: u32) -> Result<()> {
    swarm.skep(round, "stack rollback shop").map(drop)
}

fn bad_release(swarm: &Swarm, round: u32) -> Result<()> {
    let broken = format!("services: {{web: {{environment: {{WHOAMI_PORT: wrong{round}}}}}}}");
    fs::write(swarm.project().join("broken.yml"), broken)?;
    let ran = swarm.manager(0).skep_at(&swarm.project(), "up --detach --wait -f compose.yml -f broken.yml");
    ensure!(ran.code == 5, "it was not rolled back: {ran:?}");
    Ok(())
}

fn preview(swarm: &Swarm, round: u32) -> Result<()> {
    let stack = format!(
        "name: pr{round}
services:
  web:
    image: skep/whoami
    ports: ['80']
    volumes: ['data:/data']
    configs: [own]
    environment: {{WHOAMI_LOG: '1'}}
    deploy: {{mode: global}}
    x-skep: {{http: {{url: pr{round}.localhost, port: 80}}}}
volumes: {{data: }}
configs: {{own: {{content: preview {round}}}}}
"
    );
    fs::write(swarm.project().join("preview.yml"), stack)?;
    swarm.skep(round, "up --detach --wait -f preview.yml")?;
    swarm.skep(round, "down --volumes --yes -f preview.yml").map(drop)
}

fn job(swarm: &Swarm, round: u32) -> Result<()> {
    let job = "--mode replicated-job --replicas 3";
    swarm.skep(round, &format!("service create --quiet --name job{round} {job} bb echo done"))?;
    swarm.skep(round, &format!("service rm job{round}")).map(drop)
}

fn backup(swarm: &Swarm, round: u32) -> Result<()> {
    swarm.skep(round, "backup now shop_db")?;
    swarm.skep(round, &format!("volume restore --as restored{round} shop_db"))?;
    let removed =
        swarm.hosts().any(|host| host.skep(&["volume", "rm", &format!("restored{round}")]).code == 0);
    ensure!(removed, "no host has the restored volume");
    let listed = swarm.skep(round, "backup ls --format {{.Manual}}:{{.ID}} shop_db")?;
    let mut manual = listed.lines().filter_map(|line| line.strip_prefix("true:"));
    manual.try_for_each(|id| swarm.skep(round, &format!("backup rm {id}")).map(drop))
}

fn renewal(swarm: &Swarm, round: u32) -> Result<()> {
    let expiry = || swarm.skep(round, "route ls --format {{.ExpiresAt}}");
    let latest = |listed: String| listed.lines().max().map(str::to_owned);
    let before = latest(expiry()?);
    swarm.skep(round, &format!("route renew {NAME}"))?;
    until("a new certificate", Duration::from_millis(300), || Ok((latest(expiry()?) > before).then_some(())))
}

fn exec(swarm: &Swarm, round: u32) -> Result<()> {
    swarm.skep(round, "exec shop_db true")?;
    swarm.skep(round, "exec shop_web.2 /skep whoami check").map(drop)
}

fn standalone(swarm: &Swarm, round: u32) -> Result<()> {
    swarm.skep(0, &format!("run --rm --name once{round} -p 80 -v /scratch bb echo done")).map(drop)
}

/// The service that crashes gives `doctor` and `why` something to find, so their exit codes say nothing.
fn look(swarm: &Swarm, round: u32) -> Result<()> {
    let found = swarm.skep(round, "logs --grep GET --since 1m --tail 50 shop_web")?;
    ensure!(found.contains("GET"), "the log has no requests");
    for command in [&["doctor"][..], &["why", "crashing"]] {
        let ran = swarm.manager(round).skep(command);
        ensure!(!ran.out.is_empty(), "skep {command:?}: {ran:?}");
    }
    for host in swarm.hosts() {
        ensure!(host.get(METRICS_PORT, "/metrics")?.status == 200, "there are no metrics");
    }
    Ok(())
}
