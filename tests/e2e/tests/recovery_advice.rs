//! Damages what a node has stored, and does what the errors advise.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::PathBuf;

    use skep_harness::{Cluster, Host, Ran, eventually, until};

    #[test]
    fn a_node_whose_damaged_database_is_moved_away_stays_as_it_was() {
        let mut cluster = Cluster::new(1, 1);
        on(cluster.host(0), "service create --name web --mode global --mount src=data,dst=/data skep/whoami")
            .ok();
        for number in [1, 0] {
            let state = |host: &Host| {
                ["info --format {{.Swarm.NodeID}}", "ps -q", "volume ls -q"].map(|line| on(host, line).ok())
            };
            let host = cluster.host_mut(number);
            let before = state(host);
            host.kill_daemon();
            fs::write(host.path("data/node/conf"), "not what sled has written").unwrap();
            assert!(on(host, "daemon").failed().contains("move that directory away"));
            fs::rename(host.path("data/node"), host.path("damaged")).unwrap();
            host.start();
            until("it is repaired", || host.daemon_log().contains("restored from the copy").then_some(()));
            on(
                cluster.host(0),
                &format!("service create --name new --constraint node.hostname==host{number} skep/whoami"),
            )
            .ok();
            on(cluster.host(0), "service rm new").ok();
            eventually(|| match state(cluster.host(number)) {
                after if after == before => Ok(()),
                after => Err(format!("{after:?}, but before {before:?}")),
            });
        }
        // The copy does not bring back a membership that has ended.
        on(cluster.host(1), "swarm leave").ok();
        cluster.host_mut(1).kill_daemon();
        cluster.host_mut(1).start();
        assert_eq!(on(cluster.host(1), "info --format {{.Swarm.LocalNodeState}}").ok(), "inactive\n");
    }

    #[test]
    fn a_node_without_keys_or_one_that_was_removed_leaves_and_joins_again() {
        let mut cluster = Cluster::new(1, 1);
        let rejoin = |cluster: &Cluster, error: &str| {
            until_said(cluster.host(1), "info", error);
            until_said(cluster.host(1), "info", "skep swarm leave --force");
            on(cluster.host(1), "swarm leave --force").ok();
            cluster.join(1, "worker");
            let id = on(cluster.host(1), "info --format {{.Swarm.NodeID}}").ok().trim().to_owned();
            until_said(
                cluster.host(0),
                &format!("node inspect {id} --format {{{{.Status.State}}}}"),
                "ready",
            );
            id
        };
        cluster.host_mut(1).kill_daemon();
        fs::remove_file(cluster.host(1).path("data/swarm.keys")).unwrap();
        cluster.host_mut(1).start();
        let id = rejoin(&cluster, "are missing");
        on(cluster.host(0), &format!("node rm --force {id}")).ok();
        rejoin(&cluster, "removed");
    }

    #[test]
    fn the_only_manager_gets_its_log_back_or_is_restored() {
        let mut host = Host::started();
        on(&host, "swarm init").ok();
        on(&host, "service create -d --name web skep/whoami").ok();
        let backup = host.path("backup").display().to_string();
        on(&host, &format!("swarm backup {backup}")).ok();
        let log = entries(&host, "data/raft").remove(0);
        host.kill_daemon();
        fs::rename(&log, host.path("away")).unwrap();
        host.start();
        until_said(&host, "service ls", "Put it back");
        host.kill_daemon();
        fs::remove_dir_all(&log).unwrap();
        fs::rename(host.path("away"), &log).unwrap();
        host.start();
        until_said(&host, "service ls", "1/1");

        host.kill_daemon();
        fs::remove_file(log.join("meta")).unwrap();
        host.start();
        until_said(
            &host,
            "service ls",
            r#"only manager: "skep swarm leave --force", then "skep swarm restore""#,
        );
        on(&host, "swarm leave --force").ok();
        on(&host, &format!("swarm restore {backup}")).ok();
        until_said(&host, "service ls", "1/1");
    }

    #[test]
    fn a_manager_among_others_leaves_by_force_is_removed_and_joins_again() {
        let mut cluster = Cluster::new(3, 0);
        let id = on(cluster.host(2), "info --format {{.Swarm.NodeID}}").ok();
        let log = entries(cluster.host(2), "data/raft").remove(0);
        cluster.host_mut(2).kill_daemon();
        fs::write(log.join("meta"), "damaged").unwrap();
        cluster.host_mut(2).start();
        assert!(
            cluster
                .host(2)
                .daemon_log()
                .contains(r#""skep swarm leave --force" on this node, "skep node rm --force""#)
        );
        on(cluster.host(2), "swarm leave --force").ok();
        on(cluster.host(0), &format!("node rm --force {}", id.trim())).ok();
        cluster.join(2, "manager");
        cluster.until_whole(3);
    }

    #[test]
    fn a_join_succeeds_after_each_refusal_was_answered() {
        let mut cluster = Cluster::new(1, 0);
        let (added, right) = (cluster.add_host(), cluster.host(0).namespaces().address());
        let (manager, joiner) = (cluster.host(0), cluster.host(added));
        let token = || on(manager, "swarm join-token -q worker").ok();
        let join = |token: &str| on(joiner, &format!("swarm join --token {} {right}:2377", token.trim()));
        let old = token();
        on(manager, "swarm join-token --rotate worker").ok();
        on(joiner, "swarm init").ok();
        assert!(join(&old).failed().contains(r#"Use "skep swarm leave""#));
        // The last manager of a swarm is told to add the flag.
        assert!(on(joiner, "swarm leave").failed().contains("--force"));
        on(joiner, "swarm leave --force").ok();
        assert!(join(&old).failed().contains("skep swarm join-token"));

        let advertise =
            |address| on(manager, &format!("swarm init --force-new-cluster --advertise-addr {address}")).ok();
        // No host on the test's switch has this one.
        advertise((right.to_bits() + 100).into());
        let error = join(&token()).failed();
        assert!(error.contains("--force-new-cluster --advertise-addr ADDRESS"), "{error}");
        advertise(right);
        join(&token()).ok();
        cluster.until_ready();
    }

    #[test]
    fn unreadable_records_of_containers_and_images_are_removed() {
        let mut host = Host::started();
        host.import_busybox("bb");
        on(&host, "run --name old bb true").ok();
        host.stop_daemon();
        let (container, image) =
            (entries(&host, "data/containers").remove(0), entries(&host, "data/images/images").remove(0));
        fs::write(container.join("record.json"), "damaged").unwrap();
        fs::write(&image, "damaged").unwrap();
        host.start();
        on(&host, "swarm init").ok();
        let found = on(&host, "doctor").out;
        assert!(found.contains("remove this file and restart the daemon"), "{found}");
        let name = found.split("skep rm -f ").nth(1).and_then(|rest| rest.split_whitespace().next());
        on(&host, &format!("rm -f {}", name.unwrap())).ok();
        fs::remove_file(image).unwrap();
        host.stop_daemon();
        host.start();
        assert!(!on(&host, "doctor").out.contains("cannot be read"));
    }

    fn entries(host: &Host, directory: &str) -> Vec<PathBuf> {
        fs::read_dir(host.path(directory)).unwrap().map(|entry| entry.unwrap().path()).collect()
    }

    fn until_said(host: &Host, line: &str, wanted: &str) {
        eventually(|| match on(host, line) {
            ran if ran.out.contains(wanted) || ran.err.contains(wanted) => Ok(()),
            ran => Err(format!("no {wanted:?} in {ran:?}")),
        });
    }

    fn on(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }
}
