//! Tests restarting and replacing the daemons of a swarm, host by host.
//!
//! It is an upgrade only if `SKEP_TEST_OLDER_BINARY` names the program of an earlier release, as in `tests/long`.
//! Otherwise the program replaces a copy of itself, which proves nothing about other versions.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs::Permissions;
    use std::net::SocketAddr;
    use std::os::unix::fs::{MetadataExt, PermissionsExt};
    use std::path::{Path, PathBuf};
    use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
    use std::time::Duration;

    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;
    use serde_json::{Value, json};
    use skep_harness::{Api, Census, Cluster, Connection, Host, Load, eventually, skep_binary, until};
    use skep_model::limits::{HEARTBEAT_PERIOD_DEFAULT, HEARTBEATS_MISSED_MAX};
    use skep_model::version::is_supported;

    const PORT: u16 = 8086;
    const HOSTS: u8 = 5;
    const OLDER_BINARY: &str = "SKEP_TEST_OLDER_BINARY";
    const ADVICE: &str = "restart those daemons together";
    const RESTARTING: &str = "unknown: the node's daemon is restarting\n";

    /// The version to start with: the one named by `SKEP_TEST_OLDER_BINARY`, or else a copy of the current
    /// one.
    fn older(dir: &std::path::Path) -> PathBuf {
        std::env::var_os(OLDER_BINARY).map_or_else(
            || {
                let copy = dir.join("skep");
                std::fs::copy(skep_binary(), &copy).unwrap();
                copy
            },
            PathBuf::from,
        )
    }

    fn status(manager: &Host, number: u8) -> String {
        let format = "{{.Status.State}}: {{.Status.Message}}";
        manager.skep(&["node", "inspect", "-f", format, &format!("host{number}")]).out
    }

    fn deploy(cluster: &Cluster) {
        let file = cluster.host(0).path("compose.yml");
        let text = format!(
            "services: {{web: {{image: skep/whoami, ports: [\"{PORT}:80\"], deploy: {{replicas: {HOSTS}}}}}}}\n"
        );
        std::fs::write(&file, text).unwrap();
        cluster.host(0).skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "app"]).ok();
    }

    /// Leaves the service `db` on the last host with nothing but its volume to hold it, and an empty twin on the first.
    fn add_database(cluster: &Cluster) {
        let create = "service create --name db --mount type=volume,src=records,dst=/data --constraint node.hostname==host4 skep/whoami";
        for line in
            [create, "service update --constraint-rm node.hostname==host4 db", "volume create records"]
        {
            cluster.host(0).skep(&line.split(' ').collect::<Vec<_>>()).ok();
        }
    }

    fn the_database_keeps_its_volume(manager: &Host) {
        until("the volume has a record", || {
            let listed =
                manager.skep(&["volume", "ls", "--swarm", "--format", "{{.Name}},{{.Node}},{{.UsedBy}}"]);
            listed.out.contains("records,host4,db.1").then_some(())
        });
        manager.skep(&["stop", "db"]).ok();
        manager.skep(&["start", "db"]).ok();
        let placed =
            manager.skep(&["service", "ps", "-f", "desired-state=running", "--format", "{{.Node}}", "db"]);
        assert_eq!(placed.ok(), "host4\n");
    }

    /// What must not change: the containers of each host, and the service's spec.
    fn state(cluster: &Cluster, asked: u8) -> (Vec<String>, Value) {
        let containers = (0..HOSTS).map(|number| cluster.host(number).skep(&["ps", "-q", "--no-trunc"]).ok());
        let service = cluster.host(asked).skep(&["service", "inspect", "app_web"]).ok();
        let service: Value = serde_json::from_str(&service).unwrap();
        (containers.collect(), service[0]["Spec"].clone())
    }

    fn scale(cluster: &Cluster, asked: u8, replicas: &str) {
        eventually(|| match cluster.host(asked).skep(&["service", "scale", "-d", replicas]) {
            scaled if scaled.code == 0 => Ok(()),
            refused => Err(format!("{refused:?}")),
        });
    }

    /// The program that a process runs.
    fn program(pid: u32) -> u64 {
        std::fs::metadata(format!("/proc/{pid}/exe")).unwrap().ino()
    }

    /// Puts a program in the place of another one, as a package does.
    fn put(program: &Path, place: &Path) -> u64 {
        let new = place.with_extension("new");
        std::fs::copy(program, &new).unwrap();
        std::fs::rename(&new, place).unwrap();
        std::fs::metadata(place).unwrap().ino()
    }

    #[test]
    fn daemon_and_keeper_replace_themselves_by_the_installed_program() {
        let mut host = Host::new();
        let place = host.path("skep");
        put(skep_binary(), &place);
        host.install(&place);
        host.start();
        host.skep(&["run", "-d", "--name", "web", "skep/whoami"]).ok();
        let running = |host: &Host| host.skep(&["inspect", "-f", "{{.State.Pid}}", "web"]).ok();
        let (before, pid) = (running(&host), host.daemon_pid().unwrap());

        let new = put(skep_binary(), &place);
        let version = env!("CARGO_PKG_VERSION");
        assert_eq!(host.skep(&["system", "restart"]).ok(), format!("The daemon runs version {version}.\n"));
        assert_eq!((program(pid), program(host.keeper_pid().unwrap())), (new, new));
        assert_eq!(running(&host), before, "the container ran on");
        host.skep(&["exec", "web", "/skep", "whoami", "check"]).ok();

        put(Path::new("/bin/true"), &place);
        host.install(skep_binary());
        let refused = host.skep(&["system", "restart"]).failed();
        assert!(refused.contains("does not work: it is not Skep"), "{refused}");
        assert_eq!((program(pid), running(&host)), (new, before));
    }

    #[test]
    fn no_container_starts_until_the_keeper_has_handed_over() {
        let mut host = Host::new();
        let place = host.path("skep");
        put(skep_binary(), &place);
        host.install(&place);
        host.start();
        host.install(skep_binary());
        host.skep(&["run", "-d", "--name", "web", "skep/whoami"]).ok();
        let running = || host.skep(&["inspect", "-f", "{{.State.Pid}}", "web"]).ok();
        let (before, daemon, keeper) = (running(), host.daemon_pid().unwrap(), host.keeper_pid().unwrap());
        let signal_keeper = |signal| kill(Pid::from_raw(keeper.cast_signed()), signal).unwrap();
        let set_mode = |mode| std::fs::set_permissions(&place, Permissions::from_mode(mode)).unwrap();

        // The daemon can still execute the new program, but the keeper cannot.
        let new = put(skep_binary(), &place);
        signal_keeper(Signal::SIGSTOP);
        let mut restart = host.command().args(["system", "restart"]).spawn().unwrap();
        until("the daemon runs the new program", || (program(daemon) == new).then_some(()));
        set_mode(0o644);
        signal_keeper(Signal::SIGCONT);
        restart.wait().unwrap();
        let refused = host.skep(&["run", "-d", "skep/whoami"]).failed();
        assert!(refused.contains("cannot switch to the daemon's version"), "{refused}");
        assert_eq!(running(), before);

        set_mode(0o755);
        host.skep(&["run", "-d", "skep/whoami"]).ok();
        assert_eq!((program(keeper), running()), (new, before));
    }

    #[test]
    fn a_slow_restart_costs_no_task() {
        const WORKER: u8 = 3;
        const DEAD: u8 = 4;
        let mut cluster = Cluster::new(3, 2);
        cluster.host(0).skep(&["node", "update", "--availability", "pause", "host4"]).ok();
        cluster.deploy(0, 4);
        let before = Census::until_as_wanted(&cluster, 0, 4);
        let leader = cluster.leader();
        let other = (leader + 1) % 3;
        cluster.host_mut(WORKER).stop_daemon();
        cluster.host_mut(leader).stop_daemon();
        cluster.host_mut(DEAD).kill_everything();
        until("the dead host is down", || {
            status(cluster.host(other), DEAD).starts_with("down").then_some(())
        });
        // This is how long a new leader waits for a node that has announced nothing.
        std::thread::sleep(HEARTBEAT_PERIOD_DEFAULT * HEARTBEATS_MISSED_MAX * 2);
        for number in [WORKER, leader] {
            assert_eq!(status(cluster.host(other), number), RESTARTING, "host{number}");
        }
        for number in [WORKER, leader, DEAD] {
            cluster.host_mut(number).start();
        }
        cluster.until_whole(3);
        assert_eq!(Census::until_as_wanted(&cluster, other, 4), before);
    }

    #[test]
    fn commands_know_that_a_daemon_restarts() {
        let mut cluster = Cluster::new(1, 2);
        for (index, options) in [(1, "db --mount src=db,dst=/db"), (2, "web")] {
            let create = format!(
                "service create --name {options} --constraint node.hostname==host{index} skep/whoami"
            );
            cluster.host(0).skep(&create.split(' ').collect::<Vec<_>>()).ok();
            cluster.host_mut(index).stop_daemon();
        }
        for (command, succeeds, words) in [
            ("node rm host2", true, "host2"),
            ("why db", true, "on host1 have to wait: the node's daemon is restarting"),
            ("why db", true, "0 of 1 tasks are known to run"),
            ("doctor", false, "its daemon was stopped or restarted"),
            ("node rm host1", false, "its tasks still write"),
            ("stop db", false, "may still write to its volume"),
            ("stop db", false, "may still write to its volume"),
            ("node rm host1", false, "its tasks still write"),
        ] {
            let ran = cluster.host(0).skep(&command.split(' ').collect::<Vec<_>>());
            assert!((ran.code == 0) == succeeds && format!("{ran:?}").contains(words), "{command}: {ran:?}");
        }
    }

    /// Creates configs through one manager until `stop` is dropped. Returns the names of those that were acknowledged.
    fn write_until(stop: &Receiver<()>, manager: &Api, prefix: u8) -> Vec<String> {
        let (mut acknowledged, mut count) = (Vec::new(), 0);
        while stop.recv_timeout(Duration::from_millis(50)) == Err(RecvTimeoutError::Timeout) {
            count += 1;
            let name = format!("written-{prefix}-{count}");
            if manager.post("/configs/create", &json!({ "Name": name, "Data": "eA==" })).is_ok() {
                acknowledged.push(name);
            }
        }
        acknowledged
    }

    /// Replaces each daemon while all managers take writes. None that was acknowledged may be lost.
    fn replace_daemons_under_writes(cluster: &mut Cluster) {
        let writers = [0, 1, 2].map(|number| {
            let ((stop, stopped), manager) = (mpsc::channel(), cluster.api(number));
            (stop, std::thread::spawn(move || write_until(&stopped, &manager, number)))
        });
        for number in 0..HOSTS {
            let host = cluster.host_mut(number);
            host.stop_daemon();
            host.install(skep_binary());
            host.start();
            cluster.until_ready();
        }
        for (stop, writer) in writers {
            drop(stop);
            let acknowledged = writer.join().unwrap();
            println!("{} writes were acknowledged", acknowledged.len());
            assert!(!acknowledged.is_empty());
            for number in 0..3 {
                let stored = cluster.host(number).skep(&["config", "ls", "--format", "{{.Name}}"]).ok();
                let stored: BTreeSet<&str> = stored.lines().collect();
                let lost: Vec<_> =
                    acknowledged.iter().filter(|name| !stored.contains(name.as_str())).collect();
                assert!(lost.is_empty(), "host{number} lacks {lost:?}");
            }
        }
    }

    #[test]
    fn daemons_are_replaced_host_by_host_under_load() {
        let dir = tempfile::tempdir().unwrap();
        let older = older(dir.path());
        let mut cluster = Cluster::of(&older, 3, 2);
        deploy(&cluster);
        add_database(&cluster);
        let before = state(&cluster, 0);
        let namespace = cluster.host(0).namespaces().client();
        let targets: Vec<SocketAddr> =
            (0..HOSTS).map(|number| (cluster.host(number).namespaces().address(), PORT).into()).collect();
        for address in &targets {
            until("the port is published", || Connection::open(&namespace, *address).ok()?.get("/").ok());
        }
        let load = Load::start(&namespace, &targets, 300);
        replace_daemons_under_writes(&mut cluster);
        load.stop();
        assert_eq!(state(&cluster, 1), before);
        the_database_keeps_its_volume(cluster.host(1));

        // One host is downgraded. Whether or not the older version can take part, the other hosts must keep
        // working, and so must this host after the next upgrade.
        let host = cluster.host_mut(2);
        host.stop_daemon();
        host.install(&older);
        host.start();
        scale(&cluster, 0, "app_web=6");
        let host = cluster.host_mut(2);
        println!("{}", host.skep(&["node", "ls"]).err);
        host.stop_daemon();
        host.install(skep_binary());
        host.start();
        cluster.until_ready();
        scale(&cluster, 2, "app_web=5");
        assert_eq!(state(&cluster, 2).1, before.1);
        // The sixth task may still be stopping there.
        until("it has the containers from before", || (state(&cluster, 2).0[2] == before.0[2]).then_some(()));
    }

    fn restart_with_this_version(cluster: &mut Cluster, numbers: &[u8]) {
        for number in numbers {
            cluster.host_mut(*number).stop_daemon();
        }
        for number in numbers {
            cluster.host_mut(*number).install(skep_binary());
            cluster.host_mut(*number).start();
        }
    }

    fn has_supported_version(host: &Host) -> bool {
        is_supported(host.skep(&["version", "--format", "{{.Server.Version}}"]).ok().trim())
    }

    /// What a swarm from before the last release says while only some of its daemons have this version.
    fn the_older_nodes_are_refused(cluster: &mut Cluster, older: &Path) {
        let leader = cluster.leader();
        let (first, second) = ((leader + 1) % 3, (leader + 2) % 3);
        let ask = |program: &Path, host: &Host| {
            let mut command = std::process::Command::new(program);
            let ran = command
                .arg("-H")
                .arg(format!("unix://{}", host.socket().display()))
                .arg("ps")
                .output()
                .unwrap();
            assert!(!ran.status.success());
            String::from_utf8(ran.stderr).unwrap()
        };
        assert!(ask(skep_binary(), cluster.host(first)).contains(ADVICE));

        restart_with_this_version(cluster, &[first]);
        assert!(ask(older, cluster.host(first)).contains("this client is older"));
        let refused = cluster.host(first).skep(&["service", "scale", "-d", "app_web=4"]).failed();
        assert!(refused.contains(ADVICE), "{refused}");
        cluster.host(leader).skep(&["network", "create", "-d", "overlay", "meanwhile"]).ok();

        restart_with_this_version(cluster, &[second]);
        for number in [leader, 3] {
            until("the older node is told", || {
                cluster.host(number).daemon_log().contains(ADVICE).then_some(())
            });
        }
    }

    #[test]
    fn a_swarm_of_any_release_comes_up_when_all_its_daemons_restart() {
        let dir = tempfile::tempdir().unwrap();
        let older = older(dir.path());
        let mut cluster = Cluster::of(&older, 3, 1);
        deploy(&cluster);
        let containers = |cluster: &Cluster| {
            Vec::from_iter((0..4).map(|number| cluster.host(number).skep(&["ps", "-q", "--no-trunc"]).ok()))
        };
        let before = containers(&cluster);
        restart_with_this_version(&mut cluster, &[3, 2, 1, 0]);
        cluster.until_whole(3);
        assert_eq!(containers(&cluster), before);
        cluster
            .host(1)
            .skep(&["service", "update", "--env-add", "NEW=1", "--update-parallelism", "0", "app_web"])
            .ok();
        for number in 0..4 {
            until("the port is served", || cluster.host(number).get(PORT, "/").ok());
        }
    }

    /// Nodes of the last release and later are not refused, and then this checks only that a mixed swarm works.
    #[test]
    fn a_swarm_of_any_release_comes_up_after_a_time_with_mixed_versions() {
        let dir = tempfile::tempdir().unwrap();
        let older = older(dir.path());
        let mut cluster = Cluster::of(&older, 3, 1);
        deploy(&cluster);
        if has_supported_version(cluster.host(0)) {
            restart_with_this_version(&mut cluster, &[1, 2]);
            scale(&cluster, 1, "app_web=4");
        } else {
            the_older_nodes_are_refused(&mut cluster, &older);
        }
        restart_with_this_version(&mut cluster, &[3, 2, 1, 0]);
        cluster.until_whole(3);
        cluster.host(0).skep(&["service", "scale", "app_web=6"]).ok();
    }

    /// In a swarm from before the last release, a manager of this version would have a vote, and refuse the leader.
    #[test]
    fn a_swarm_of_any_release_keeps_its_leader_when_this_version_joins_or_is_promoted() {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::of(&older(dir.path()), 1, 0);
        let (joining, promoted) = (cluster.add_host(), cluster.add_host());
        let leader = cluster.host(0);
        let token = leader.skep(&["swarm", "join-token", "-q", "manager"]).ok();
        let address = format!("{}:2377", leader.namespaces().address());
        let joined = cluster.host(joining).skep(&["swarm", "join", "--token", token.trim(), &address]);
        cluster.join(promoted, "worker");
        leader.skep(&["node", "promote", &format!("host{promoted}")]).ok();
        if has_supported_version(leader) {
            joined.ok();
            cluster.until_whole(3);
            return;
        }

        let refusal = joined.failed();
        assert!(refusal.contains(ADVICE) && refusal.contains("has not joined"), "{refusal}");
        until("the worker says why it stays one", || {
            cluster.host(promoted).daemon_log().contains(ADVICE).then_some(())
        });
        leader.skep(&["node", "rm", &format!("host{joining}")]).ok();
        restart_with_this_version(&mut cluster, &[0]);
        until("the swarm has a leader", || (cluster.host(0).skep(&["node", "ls"]).code == 0).then_some(()));
        cluster.join(joining, "manager");
        cluster.until_whole(3);
    }
}
