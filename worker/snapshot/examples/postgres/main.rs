//! Shows that PostgreSQL recovers from every point in time, and that it does not without the freeze.
//!
//!     cargo run -p skep-snapshot --example postgres [POINTS]
//!
//! Needs root, cgroup version 2 (alone or beside version 1), and Debian's `postgresql-15` and `xfsprogs`.
#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "it is a test that people run")]

#[path = "../../tests/copies/disk.rs"]
#[expect(dead_code, reason = "it is shared with the tests")]
mod disk;
mod server;

use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use disk::Disk;
use server::{Server, output};
use skep_snapshot::{Mirror, Roots, Stop};

/// Each transaction adds the same amount to all four.
const SUMS: &str = "select (select sum(abalance) from pgbench_accounts), (select sum(tbalance) from pgbench_tellers), \
                    (select sum(bbalance) from pgbench_branches), (select coalesce(sum(delta), 0) from pgbench_history)";
const TRANSACTIONS: &str = "select count(*) from pgbench_history";

fn main() -> ExitCode {
    let points = std::env::args().nth(1).map_or(50, |text| text.parse().unwrap());
    let proven = ["ext4", "xfs"].map(|kind| prove(kind, points));
    if proven.contains(&false) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

fn prove(kind: &str, points: usize) -> bool {
    let disk = Disk::new(kind, 2000);
    let data = disk.path().join("data");
    let mut server = Server::create(&data);
    output(server.client("pgbench").args(["--initialize", "--scale=5", "--quiet"])).unwrap();
    server.query("create extension amcheck").unwrap();
    server.load("-c 4 -R 300", None);
    server.load("-R 10", Some("checkpoint"));
    let (sources, stop) = (Roots::from([("data".to_owned(), data.clone())]), Stop::default());
    let mut mirror = Mirror::open(&disk.path().join("mirror")).unwrap();

    let (mut good, mut freezes) = (0, Vec::new());
    for _ in 0..points {
        mirror.refresh(&sources, &stop).unwrap();
        let confirmed = server.query(TRANSACTIONS).unwrap().parse().unwrap();
        let began = Instant::now();
        server.freeze(true);
        let thaw = || {
            server.freeze(false);
            freezes.push(began.elapsed());
        };
        mirror.capture(&sources, &stop, thaw).unwrap();
        good += usize::from(
            check(&mirror.path("data"), confirmed).inspect_err(|error| println!("  {error}")).is_ok(),
        );
    }
    freezes.sort();
    let [median, longest] = [freezes[points / 2], freezes[points - 1]].map(|time: Duration| time.as_millis());
    let (megabytes, transactions) =
        (skep_files::size_bytes(&data) / 1_000_000, server.query(TRANSACTIONS).unwrap());
    println!("{kind}: {good} of {points} good; frozen for {median} ms (median), {longest} ms (longest)");
    println!("{kind}: {megabytes} MB, {transactions} transactions, reflinks: {}", mirror.has_reflinks());

    // Most copies without a freeze are good by luck.
    let (mut tries, mut bad) = (0, 0);
    while tries < points / 2 || (bad == 0 && tries < 200) {
        tries += 1;
        // A last pass would notice the writers and fail, so this is another live one.
        (0..2).for_each(|_| mirror.refresh(&sources, &stop).unwrap());
        bad +=
            usize::from(check(&mirror.path("data"), 0).inspect_err(|error| println!("  {error}")).is_err());
    }
    println!("{kind}, without the freeze: {bad} of {tries} bad");
    good == points && bad > 0
}

/// Recovers a copy of a point in time, and checks its tables, its indexes and its sums.
fn check(point: &Path, confirmed: u64) -> Result<(), String> {
    let home = tempfile::tempdir_in("/dev/shm").unwrap();
    let data = home.path().join("data");
    output(Command::new("cp").arg("-a").arg(point).arg(&data))?;
    std::fs::remove_file(data.join("postmaster.pid")).unwrap();
    let server = Server::start(&data)?;
    output(server.client("pg_amcheck").args(["--heapallindexed", "--table=pgbench_*"]))?;
    let sums = server.query(SUMS)?;
    if sums.split('|').any(|sum| Some(sum) != sums.split('|').next()) {
        return Err(format!("the sums differ: {sums}"));
    }
    match server.query(TRANSACTIONS)?.parse::<u64>().unwrap() {
        found if found < confirmed => Err(format!("{found} of {confirmed} confirmed transactions")),
        _ => Ok(()),
    }
}
