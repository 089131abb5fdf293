//! Checks this host for `skep doctor`: disk, network, and the way to the managers.
//!
//! The leader requests it in the node's session. Outside a swarm, the node checks itself alone.
//! `manager/src/doctor` describes the whole diagnosis.

use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};

use skep_image::{ImageStore, Unreadable};
use skep_model::{Check, Checkup, Finding, ManagerReport, NodeReport, limits};
use skep_network::{Deviation, FirewallMode};
use skep_runtime::Env;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::doctor::boot::check_start_at_boot;
use crate::doctor::configuration::check_configuration;
use crate::doctor::confinement::check_confinement;
use crate::doctor::saved_ruleset::check_saved_ruleset;
use crate::engine::Engine;
use crate::host::disk_space::DiskSpace;

/// Number of timed writes, and the size of each.
const WRITES: usize = 20;
const WRITE_BYTES: usize = 4096;
/// No further writes are made after this time: the disk is known to be slow by then.
const WRITES_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout for a connection to a manager's port.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// Checks a host that is in no swarm and keeps its data in `data_root`.
pub async fn check_host(
    env: &Env,
    data_root: &Path,
    firewall: FirewallMode,
    engine: Option<&Engine>,
) -> Vec<Finding> {
    let upstreams = skep_network::DnsServers::OfHost;
    let (mut found, disk) =
        tokio::join!(skep_network::check_host(&upstreams, firewall), check_disk(env, data_root, engine));
    found.extend(disk);
    found.extend(check_confinement(env).await);
    found.extend(check_start_at_boot());
    found
}

impl Engine {
    /// Checks the host and the paths to all other nodes, and with `repair` fixes what it can. Takes a few
    /// seconds at most. The clock is not checked.
    pub async fn check(&self, checkup: &Checkup) -> NodeReport {
        if checkup.routine {
            return NodeReport { findings: self.check_routinely().await, ..NodeReport::default() };
        }
        let mut findings = self.check_network(checkup.repair).await;
        let web =
            async { if checkup.has_routes { skep_network::check_web_ports().await } else { Vec::new() } };
        let (web, paths, network, disk, managers, configuration) = tokio::join!(
            web,
            self.host_network().measure_paths(),
            self.host_network().check(),
            check_disk(&self.env, &self.data_root, Some(self)),
            reach(&checkup.managers),
            check_configuration(&self.env, &self.binary),
        );
        findings.extend(network.into_iter().chain(web).chain(disk).chain(configuration));
        findings.extend(self.check_shortages().await);
        findings.extend(self.check_volume_disks().await);
        findings.extend(self.check_volume_directories().await);
        findings.extend(self.downtime.finding(self.env.now()));
        findings.extend(check_confinement(&self.env).await);
        findings.extend(check_start_at_boot());
        findings.extend(check_saved_ruleset().await);
        findings.extend(self.unreadable_containers().chain(unreadable_images(&self.images.store)));
        findings.extend(self.images.swarm.get().into_iter().flat_map(|images| images.findings()));
        findings.extend(self.host_network().check_sessions(&paths).await);
        if paths.iter().any(|path| path.is_silent() || !path.heard) {
            findings.extend(self.host_network().check_unheard().await);
        }
        NodeReport { paths, managers, findings, ..NodeReport::default() }
    }

    /// The checks that cost next to nothing.
    async fn check_routinely(&self) -> Vec<Finding> {
        let room = check_room(&self.env, &self.data_root, Some(self));
        let (mut found, room) = tokio::join!(self.host_network().check_routinely(), room);
        found.extend(room);
        found.extend(self.check_shortages().await);
        found.extend(self.check_volume_disks().await);
        found.extend(self.check_volume_directories().await);
        found.extend(self.downtime.finding(self.env.now()));
        found.extend(self.unreadable_containers().chain(unreadable_images(&self.images.store)));
        found
    }

    /// The UDP port on which other nodes send the containers' traffic.
    pub async fn data_path_port(&self) -> u16 {
        self.host_network().tunnel_port().await
    }

    fn unreadable_containers(&self) -> impl Iterator<Item = Finding> {
        let all = self.containers.table.all().into_iter();
        all.filter_map(|container| {
            Some(judge_damage(&container.info.name, &container.damage.as_ref()?.reason))
        })
    }

    /// Compares the kernel's network configuration with the intended one, and reports what could not be set
    /// up.
    async fn check_network(&self, repair: bool) -> Vec<Finding> {
        let faults = self.host_network().tunnel_report().await.map(|report| report.faults);
        let unreached = |fault| {
            let fix = "see the daemon's log; the node tries again every few seconds";
            Finding::fault(Check::Network, "connections to tasks on other nodes are refused")
                .cause(fault)
                .fix(fix)
        };
        let mut found: Vec<_> = faults.unwrap_or_default().into_iter().map(unreached).collect();
        match self.host_network().audit(repair).await {
            Ok(deviations) => found.extend(deviations.into_iter().map(|one| judge_deviation(one, repair))),
            Err(error) => {
                let failed = "the network's rules and routes cannot be checked";
                let fix = "run the daemon as root; see its log";
                found.push(Finding::fault(Check::Network, failed).cause(error.to_string()).fix(fix));
            }
        }
        found
    }
}

fn judge_damage(container: &str, reason: &str) -> Finding {
    Finding::fault(Check::DiskSpace, format!("the record of container {container} cannot be read"))
        .about(container)
        .cause(format!("it is damaged, or was written by another version of skep: {reason}"))
        .fix(format!(
            "go back to the version that wrote it, or copy what you need and remove the container: skep rm -f {container}"
        ))
}

/// Findings for images whose records cannot be read: their layers take up disk space until somebody acts.
pub fn unreadable_images(images: &ImageStore) -> impl Iterator<Item = Finding> + use<> {
    images.unreadable().into_iter().map(|Unreadable { path, reason, .. }| {
        Finding::fault(Check::DiskSpace, format!("an image's record cannot be read: {}", path.display()))
            .about("image")
            .cause(format!("it is damaged, or was written by another version of skep: {reason}"))
            .fix("pull or load the image again, or remove this file and restart the daemon")
    })
}

fn judge_deviation(deviation: Deviation, repair: bool) -> Finding {
    let Deviation { what, repaired } = deviation;
    let cause = "another program or a user changed it";
    if repaired {
        return Finding::warning(Check::Network, what)
            .cause(cause)
            .fix("nothing to do: it has been restored");
    }
    let fix = if repair {
        "it could not be restored; see the daemon's log on that node"
    } else {
        "run \"skep doctor --repair\", or try again: each node restores it by itself"
    };
    Finding::fault(Check::Network, what).cause(cause).fix(fix)
}

async fn reach(addresses: &[String]) -> Vec<ManagerReport> {
    let mut reaching = JoinSet::new();
    for address in addresses.iter().cloned() {
        reaching.spawn(async move {
            let error = match timeout(CONNECT_TIMEOUT, TcpStream::connect(&address)).await {
                Ok(Ok(_)) => String::new(),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "no answer".to_owned(),
            };
            ManagerReport { address, error }
        });
    }
    reaching.join_all().await
}

async fn check_disk(env: &Env, data_root: &Path, engine: Option<&Engine>) -> Vec<Finding> {
    let own = data_root.to_owned();
    let writing = env.spawn_blocking("disk check", move || check_writes(&own));
    let (room, writes) = tokio::join!(check_room(env, data_root, engine), writing);
    room.into_iter().chain(writes.ok().flatten()).collect()
}

async fn check_room(env: &Env, data_root: &Path, engine: Option<&Engine>) -> Vec<Finding> {
    let (place, own) = (data_root.display().to_string(), data_root.to_owned());
    let room = match env.spawn_blocking("free space", move || DiskSpace::of(&own)).await {
        Ok(Ok(room)) => room,
        Ok(Err(error)) => return vec![unusable(&place, &error.to_string())],
        Err(_) => return Vec::new(),
    };
    let found = [judge_space(&place, room.bytes_free, room.bytes), judge_inodes(&place, room)];
    let largest = match engine {
        Some(engine) if found.iter().any(Option::is_some) => engine.largest_disk_user().await,
        _ => None,
    };
    let explained = |finding: Finding| match &largest {
        Some(largest) => finding.cause(largest.cause.clone()).fix(largest.fix.clone()),
        None => finding,
    };
    found.into_iter().flatten().map(explained).collect()
}

fn check_writes(data_root: &Path) -> Option<Finding> {
    let place = data_root.display().to_string();
    match slowest_write(data_root) {
        Ok(slowest) => judge_speed(&place, slowest),
        Err(error) => Some(unusable(&place, &error.to_string())),
    }
}

fn unusable(place: &str, error: &str) -> Finding {
    Finding::fault(Check::DiskSpace, format!("the data directory {place} cannot be written: {error}"))
        .cause("the disk is full, read-only or broken")
        .fix(format!("see \"df {place}\" and the kernel's log (dmesg)"))
}

fn judge_space(place: &str, free: u64, all: u64) -> Option<Finding> {
    let percent = free.saturating_mul(100) / all.max(1);
    let enough = free >= limits::DISK_FREE_BYTES_MIN && percent >= limits::DISK_FREE_PERCENT_MIN;
    (!enough).then(|| {
        let mib = free >> 20;
        Finding::fault(Check::DiskSpace, format!("the data directory {place} has {mib} MiB ({percent} %) left"))
            .cause("images, containers' files, logs or other programs' files fill the disk")
            .fix("remove images (skep rmi) and files that are not needed, or give the directory a bigger disk (--data-root)")
    })
}

fn judge_inodes(place: &str, room: DiskSpace) -> Option<Finding> {
    let percent = room.inodes_free.saturating_mul(100) / room.inodes.max(1);
    (room.inodes != 0 && percent < limits::DISK_FREE_PERCENT_MIN).then(|| {
        let failed = format!("the disk of {place} has {} inodes ({percent} %) left", room.inodes_free);
        Finding::fault(Check::DiskSpace, failed)
            .cause("images, containers or other programs have very many small files")
            .fix("remove images (skep rmi) and files that are not needed, or make a file system with more inodes")
    })
}

/// The slowest of several writes, each of which waits until the data is on the disk.
fn slowest_write(directory: &Path) -> std::io::Result<Duration> {
    let path = directory.join(format!(".doctor-{}", std::process::id()));
    let timed = File::create(&path).and_then(|mut file| {
        let (began, mut slowest) = (Instant::now(), Duration::ZERO);
        for _ in 0..WRITES {
            let start = Instant::now();
            file.write_all(&[0; WRITE_BYTES])?;
            file.sync_data()?;
            slowest = slowest.max(start.elapsed());
            if began.elapsed() > WRITES_TIMEOUT {
                break;
            }
        }
        Ok(slowest)
    });
    let removed = fs::remove_file(&path);
    let slowest = timed?;
    removed?;
    Ok(slowest)
}

fn judge_speed(place: &str, slowest: Duration) -> Option<Finding> {
    (slowest > limits::DISK_SYNC_SHOWN).then(|| {
        let ms = slowest.as_millis();
        Finding::warning(Check::DiskSpeed, format!("a small write to {place} took {ms} ms to reach the disk"))
            .cause("the disk is slow, or busy with other work; a manager waits for its disk before it acknowledges a change")
            .fix("use a local SSD for the data directory, or move other programs that write to it to another disk")
    })
}

#[cfg(test)]
mod tests {
    use skep_model::Severity;

    use super::*;

    #[test]
    fn a_disk_with_little_room_is_a_fault() {
        let gib = 1 << 30;
        assert_eq!(judge_space("/data", 10 * gib, 100 * gib), None);
        for (free, all) in [(gib - 1, gib), (4 * gib, 100 * gib), (0, 0)] {
            assert_eq!(judge_space("/data", free, all).unwrap().severity, Severity::Fault);
        }
        let room = DiskSpace { inodes: 100, inodes_free: 50, ..DiskSpace::default() };
        assert_eq!((judge_inodes("/data", room), judge_inodes("/data", DiskSpace::default())), (None, None));
        let few = judge_inodes("/data", DiskSpace { inodes_free: 1, ..room }).unwrap();
        assert!(few.failed.contains("/data has 1 inodes (1 %) left"));
        assert!(judge_space("/data", 0, 10 * gib).unwrap().failed.contains("/data has 0 MiB (0 %) left"));
    }

    #[test]
    fn a_slow_disk_is_a_warning() {
        assert_eq!(judge_speed("/data", Duration::from_millis(100)), None);
        let slow = judge_speed("/data", Duration::from_millis(101)).unwrap();
        assert!(slow.severity == Severity::Warning && slow.failed.contains("101 ms"), "{slow}");
    }

    #[test]
    fn writing_leaves_nothing() {
        let directory = tempfile::tempdir().unwrap();
        assert!(slowest_write(directory.path()).unwrap() > Duration::ZERO);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);
        let missing = check_writes(&directory.path().join("missing")).unwrap();
        assert!(missing.failed.contains("cannot be written"), "{missing:?}");
    }

    #[tokio::test]
    async fn a_manager_that_does_not_answer_is_named_with_the_reason() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let there = listener.local_addr().unwrap().to_string();
        let gone = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
        let mut found = reach(&[there.clone(), gone.clone()]).await;
        found.sort_by_key(|report| report.error.clone());
        assert_eq!((&found[0].address, found[0].error.as_str()), (&there, ""));
        assert!(found[1].address == gone && found[1].error.contains("refused"), "{found:?}");
    }
}
