//! The database example on the smallest servers that providers rent out.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use skep_harness::{Bucket, POSTGRES, example};

use super::laptop::{admitted, run_on};
use crate::patience::eventually;
use crate::program::output;
use crate::site::Site;

const SERVER: &str = "host=127.0.0.1 user=postgres password=change-me";
/// About 300 MB, which with its log, its snapshot and its image is more than a host can cache.
const FILL: &str =
    "create table filling as select n, repeat(md5(n::text), 56) from generate_series(1, 150000) n";

/// Pulls, builds, fills, copies and backs it up, and upgrades Skep under it. Returns the daemons' peak memory.
pub(super) fn run_database(site: &Site<'_>) -> Result<String> {
    let laptop = admitted(site)?;
    let run = |line: &str| run_on(&laptop, line);
    let sql = |query: &str| {
        output(&mut laptop.command(&format!("skep service exec ledger_db psql '{SERVER}' -At -c '{query}'")))
    };
    let _bucket = site.lab.start_bucket();
    site.lab.publish(&POSTGRES, "postgres:15");
    output(
        Command::new("cp").arg("-r").arg(example("database").with_file_name("")).arg(laptop.path("ledger")),
    )?;
    site.each(|machine| site.use_registry(machine))?;

    let hosts =
        Vec::from_iter(site.machines.iter().map(|machine| format!("root@{}", machine.name))).join(" ");
    run(&format!("skep node add {hosts}"))?;
    output(laptop.command(&format!("skep backup target add {}", Bucket::URL)).envs(Bucket::CREDENTIALS))?;
    run("skep up --timeout 20m ledger")?;
    eventually(|| sql("select count(*) from entries"))?;
    sql(FILL)?;
    let dockerfile = laptop.path("ledger/clerk/Dockerfile");
    fs::write(&dockerfile, fs::read_to_string(&dockerfile)? + "RUN busybox cp -a /usr/lib /copied\n")?;
    run("skep up --timeout 20m ledger")?;
    run("skep backup now")?;
    run("skep backup verify")?;
    let peaks = site.each(|machine| {
        machine.run("awk '/VmHWM/ { print int($2 / 1024) }' /proc/$(systemctl show -P MainPID skep)/status")
    })?;

    let started = sql("select pg_postmaster_start_time()")?;
    run("cp bin/skep new; echo >> new; skep swarm upgrade --binary new")?;
    ensure!(sql("select pg_postmaster_start_time()")? == started, "the upgrade has restarted the database");
    ensure!(sql("select count(*) from filling")? == "150000", "rows are missing");
    site.each(|machine| machine.prints("grep oom_kill /proc/vmstat", "oom_kill 0"))?;
    Ok(format!("the daemons' peaks are {} MiB", peaks.join(", ")))
}
