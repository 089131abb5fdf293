//! Fills the lists that managers keep at a fixed length, and that have no setting. An hour would not fill them, and
//! their growth would hide a leak.

use anyhow::{Context, Result, anyhow, ensure};
use serde_json::json;
use skep_harness::Api;

use super::swarm::Swarm;
use crate::interrupt;

/// The lengths in proto/model/src/limits.rs.
const AUDIT_CHANGES: u32 = 10_000;
const AUDIT_ACCESSES: u32 = 2_000;
const TASK_RECORDS: u32 = 2_000;
/// So few that a busy machine ends each job in the time that a command has.
const JOB_TASKS: u32 = 200;
/// Writes of several clients share their syncs.
const CLIENTS: u32 = 20;

pub(super) fn fill(swarm: &Swarm) -> Result<()> {
    eprintln!("filling the audit log");
    std::thread::scope(|scope| {
        let start = |client| {
            let api = Api::new(swarm.cluster.host(0).socket());
            scope.spawn(move || audited(&api, client))
        };
        let clients: Vec<_> = (0..CLIENTS).map(start).collect();
        clients.into_iter().try_for_each(|client| client.join().map_err(|_| anyhow!("a client panicked"))?)
    })?;
    let entries = swarm.skep(0, "audit --format json")?.lines().count();
    ensure!(entries >= (AUDIT_CHANGES + AUDIT_ACCESSES) as usize, "the audit log has {entries} entries");
    eprintln!("filling the records of tasks");
    let job = format!("--mode replicated-job --replicas {JOB_TASKS} --max-concurrent 6");
    for _ in 0..TASK_RECORDS / JOB_TASKS {
        interrupt::check()?;
        swarm.skep(0, &format!("service create --quiet --name past {job} bb true"))?;
        swarm.skep(0, "service rm past")?;
    }
    Ok(())
}

/// One client's share of the entries.
fn audited(api: &Api, client: u32) -> Result<()> {
    for _ in 0..AUDIT_CHANGES / CLIENTS / 2 {
        interrupt::check()?;
        let made =
            api.post("/configs/create", &json!({ "Name": format!("past{client}"), "Data": "YQ==" }))?;
        api.delete(&format!("/configs/{}", made["ID"].as_str().context("the new config has no ID")?))?;
    }
    // Changes of a node's volumes count as accesses.
    for number in 0..AUDIT_ACCESSES / CLIENTS / 2 {
        let name = format!("past{client}-{number}");
        api.post("/volumes/create", &json!({ "Name": name }))?;
        api.delete(&format!("/volumes/{name}"))?;
    }
    Ok(())
}
