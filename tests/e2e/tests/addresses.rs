//! Tests of hosts whose addresses are in the swarm's way, or are translated by a router.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use skep_harness::{Cluster, Database, Host, Ran, eventually};

    fn skep(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }

    fn subnet(host: &Host, network: &str) -> String {
        let shown: serde_json::Value =
            serde_json::from_str(&host.skep(&["network", "inspect", network]).ok()).unwrap();
        shown[0]["IPAM"]["Config"][0]["Subnet"].as_str().unwrap_or_default().to_owned()
    }

    fn until_contains(host: &Host, line: &str, wanted: bool, words: &str) {
        eventually(|| {
            let ran = skep(host, line);
            let has = ran.out.contains(words) || ran.err.contains(words);
            if has == wanted { Ok(()) } else { Err(format!("{words}: {ran:?}")) }
        });
    }

    /// Waits until so many tasks answer through the port of each host.
    fn until_all_answer(cluster: &Cluster, tasks: usize) {
        for number in 0..cluster.len() {
            eventually(|| {
                let mut seen = BTreeSet::new();
                for _ in 0..2 * tasks {
                    let answer = cluster
                        .host(number)
                        .get(8080, "/")
                        .map_err(|error| format!("host{number}: {error}"))?;
                    seen.insert(answer.line("Task").unwrap_or_default().to_owned());
                }
                if seen.len() == tasks { Ok(()) } else { Err(format!("host{number}: {seen:?}")) }
            });
        }
    }

    #[test]
    fn a_join_that_brings_an_overlap_says_so_and_the_cure_moves_the_networks() {
        let mut cluster = Cluster::new(1, 0);
        let _database = Database::start(cluster.switch());
        cluster.add_host();
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        skep(manager, "service create --name web --replicas 2 -p 8080:80 skep/whoami").ok();
        worker.namespaces().add_route("10.0.0.0/16");
        let token = skep(manager, "swarm join-token -q worker").ok();
        let joined =
            skep(worker, &format!("swarm join --token {} {}", token.trim(), manager.namespaces().address()));
        let fault = "the network ingress (10.0.0.0/16) overlaps the route to 10.0.0.0/16 on host1";
        let cure = "swarm update --default-addr-pool 10.0.0.0/8";
        assert!(joined.code == 0 && joined.err.contains(fault) && joined.err.contains(cure), "{joined:?}");
        until_contains(manager, "doctor", true, fault);

        manager.import_busybox("busybox");
        let ask = "run --rm busybox busybox nc -w 5 10.0.7.7 5432";
        assert!(!skep(manager, ask).out.contains(Database::GREETING));
        assert!(!skep(manager, cure).err.contains(fault));
        assert_eq!(subnet(manager, "ingress"), "10.16.0.0/16");
        until_all_answer(&cluster, 2);
        until_contains(manager, ask, true, Database::GREETING);

        // A route that appears later moves a network that nothing uses, without a new session.
        skep(manager, "network create -d overlay idle").ok();
        until_contains(manager, "network inspect idle", true, "10.1.0.0/24");
        worker.namespaces().add_route("10.1.0.0/20");
        until_contains(manager, "network inspect idle", true, "10.2.0.0/24");
        assert_eq!(worker.daemon_log().matches("description has changed").count(), 0);

        for driver in ["overlay --subnet 10.1.1.0/24 one", "bridge --subnet 10.98.0.128/25 two"] {
            let created = skep(manager, &format!("network create -d {driver}"));
            assert!(created.code == 0 && created.err.contains("choose another subnet"), "{created:?}");
        }
        for (pool, words) in
            [("10.200.0.1/16", "host bits"), ("10.200.0.0/24", "larger pool"), ("x", "not a subnet")]
        {
            let refused = skep(manager, &format!("swarm update --default-addr-pool {pool}")).failed();
            assert!(refused.contains(words), "{refused}");
        }
    }

    #[test]
    fn a_host_that_routes_the_whole_pool_gets_another_unless_the_user_names_it() {
        let cluster = Cluster::with(1, 0, |host| host.namespaces().add_route("10.0.0.0/8"));
        let host = cluster.host(0);
        assert_eq!(subnet(host, "ingress"), "172.16.0.0/16");
        skep(host, "swarm leave --force").ok();
        let made = skep(host, "swarm init --default-addr-pool 10.0.0.0/8");
        let warning = "the address pool 10.0.0.0/8 overlaps the route to 10.0.0.0/8 on host0";
        assert!(
            made.err.contains(warning) && made.err.contains("--default-addr-pool 172.16.0.0/12"),
            "{made:?}"
        );
        assert_eq!(subnet(host, "ingress"), "10.0.0.0/16");
    }

    #[test]
    fn hosts_behind_nat_work_and_one_that_nobody_reaches_gets_no_tasks() {
        let mut cluster = Cluster::with(1, 0, |host| host.namespaces_mut().translate(0));
        cluster.add_host();
        cluster.join(1, "worker");
        cluster.add_host();
        cluster.host_mut(2).namespaces_mut().translate(2);
        let [manager, public] = [0, 2].map(|number| cluster.host(number).namespaces().address());
        let token = skep(cluster.host(0), "swarm join-token -q worker").ok();
        skep(
            cluster.host(2),
            &format!("swarm join --data-path-addr {public} --token {} {manager}", token.trim()),
        )
        .ok();
        skep(cluster.host(0), "service create --name web --replicas 3 -p 8080:80 skep/whoami").ok();
        until_all_answer(&cluster, 3);
        skep(cluster.host(0), "swarm update --encrypt-networks=true").ok();
        cluster.host_mut(2).stop_daemon();
        cluster.host_mut(2).start();
        until_all_answer(&cluster, 3);
        let manager = cluster.host(0);
        until_contains(manager, "doctor --json", false, "\"paths\"");
        assert!(!skep(manager, "doctor").out.contains("cannot reach the manager"));

        cluster.set_rules(2, "udp dport { 4789, 4790 } drop");
        // The doctor makes all nodes probe now.
        until_contains(manager, "doctor", true, &format!("no other node reaches it at {public}"));
        until_contains(manager, "node ls", true, "other nodes cannot reach host2");
        until_contains(manager, "why web", true, "cannot be reached by other nodes");
        skep(manager, "service scale web=6").ok();
        let nodes = skep(manager, "service ps -f desired-state=running --format {{.Node}} web").ok();
        assert_eq!(nodes.matches("host2").count(), 1, "its task stays, and it gets no other: {nodes}");
        cluster.set_rules(2, "");
        until_contains(manager, "doctor", false, "no other node reaches it");
        until_all_answer(&cluster, 6);
    }
}
