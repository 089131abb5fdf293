//! Tests that `skep doctor` reports faults with cause and fix, and reports nothing else.

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::time::{Duration, Instant};

    use serde_json::Value;
    use skep_harness::{Cluster, Host, Resolver, eventually, until};

    /// Longer than the promised ten seconds, because other tests may keep the machine busy.
    const PATIENCE: Duration = Duration::from_secs(25);

    /// Size of each host's disk. The doctor wants 1 GiB and 5 % of free space, however full the machine's own
    /// disk is.
    const DISK_MIB: u32 = 2048;

    /// The group of the links to containers, 0x736b.
    const CONTAINER_LINKS: &str = "29547";

    /// The findings of `skep doctor --json` on this host, and its exit code.
    fn found(cluster: &Cluster, asked: u8) -> (Vec<Value>, i32) {
        let began = Instant::now();
        let ran = cluster.host(asked).skep(&["doctor", "--json"]);
        assert!(began.elapsed() < PATIENCE, "it took {:?}", began.elapsed());
        let reported: Value =
            serde_json::from_str(&ran.out).unwrap_or_else(|error| panic!("{error}: {ran:?}"));
        (reported["Findings"].as_array().cloned().unwrap_or_default(), ran.code)
    }

    /// Waits until the findings of one check concern exactly these places. Returns their lines.
    fn until_found(cluster: &Cluster, asked: u8, check: &str, places: &[&str]) -> Vec<String> {
        let mut lines = Vec::new();
        eventually(|| {
            let (findings, code) = found(cluster, asked);
            let text = |finding: &Value, key: &str| finding[key].as_str().unwrap_or_default().to_owned();
            let such: Vec<_> = findings.iter().filter(|finding| text(finding, "Check") == check).collect();
            let at: Vec<String> = such.iter().map(|finding| text(finding, "Place")).collect();
            lines = such.iter().map(|finding| text(finding, "Line")).collect();
            let faults = findings.iter().any(|finding| text(finding, "Severity") == "FAULT");
            if at == places && code == i32::from(faults) {
                Ok(())
            } else {
                Err(format!("exit {code}: {findings:#?}"))
            }
        });
        lines
    }

    fn until_healthy(cluster: &Cluster, asked: u8) {
        eventually(|| {
            let ran = cluster.host(asked).skep(&["doctor"]);
            let whole = "13 checks on 3 nodes and 6 pairs: no fault found";
            if ran.code == 0 && ran.out.starts_with(whole) { Ok(()) } else { Err(format!("{ran:?}")) }
        });
    }

    /// A node restores its rules by itself. What it cannot restore is a fault, until the task is replaced.
    fn damage_the_network_of_host2(cluster: &Cluster) {
        cluster.nft(2, "flush chain ip skep guard");
        let restored = "the rules of the nft chain guard were changed: another program changed it; restored";
        until("the rules are restored", || cluster.host(2).daemon_log().contains(restored).then_some(()));
        let mut delete = Command::new("ip");
        cluster.host(2).enter(delete.args(["link", "delete", "group", CONTAINER_LINKS]));
        assert!(delete.status().unwrap().success());
        for (flags, fix) in
            [(&["doctor"][..], "--repair"), (&["doctor", "--repair"], "could not be restored")]
        {
            let ran = cluster.host(0).skep(flags);
            let mut lines = ran.out.lines().skip_while(|line| !line.starts_with("FAULT  host2: the link sk"));
            assert!(
                ran.code == 1 && lines.nth(1).is_some_and(|line| line.starts_with("       cause: ")),
                "{ran:?}"
            );
            assert!(
                lines.next().is_some_and(|line| line.starts_with("       fix: ") && line.contains(fix)),
                "{ran:?}"
            );
        }
        let update = "service update --force --update-parallelism=0 --update-monitor=1ms shop_web";
        cluster.host(0).skep(&update.split(' ').collect::<Vec<_>>()).ok();
    }

    #[test]
    fn faults_are_named_and_a_healthy_swarm_has_none() {
        let cluster = Cluster::with_own_disks(1, 2, DISK_MIB);
        let _resolver = Resolver::start(&cluster);
        let file = cluster.host(0).path("compose.yml");
        let web = "{image: skep/whoami, ports: [\"8086:80\"], deploy: {replicas: 3}}";
        std::fs::write(&file, format!("services: {{web: {web}}}\n")).unwrap();
        cluster.host(0).skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "shop"]).ok();
        until_healthy(&cluster, 0);
        // A worker asks the managers.
        until_healthy(&cluster, 1);
        let addresses: Vec<_> = (0..3).map(|number| cluster.host(number).namespaces().address()).collect();

        cluster.set_rules(2, &format!("ip saddr {} udp dport 4789 drop", addresses[1]));
        // The doctor is not run here: the nodes must notice the problem by themselves.
        eventually(|| {
            let listed = cluster.host(0).skep(&["node", "ls"]);
            let warned = listed.code == 0 && listed.err.contains("host1 -> host2: no tunnel packets");
            if warned { Ok(()) } else { Err(format!("{listed:?}")) }
        });
        let lines = until_found(&cluster, 0, "paths", &["host1 -> host2"]);
        let reported = format!("allow incoming UDP port 4789 on host2 from {}", addresses[1]);
        assert!(
            lines[0].starts_with("FAULT") && lines[0].contains("cause: ") && lines[0].contains(&reported),
            "{lines:?}"
        );
        cluster.set_rules(2, "");
        until_healthy(&cluster, 0);
        assert_eq!(cluster.host(0).skep(&["node", "ls"]).err, "");

        cluster.switch().set_mtu(2, 1300);
        let lines = until_found(
            &cluster,
            0,
            "paths",
            &["host0 -> host2", "host1 -> host2", "host2 -> host0", "host2 -> host1"],
        );
        assert!(
            lines.iter().all(|line| line.starts_with("WARN") && line.contains("instead of 1450")),
            "{lines:?}"
        );
        cluster.switch().set_mtu(2, 1500);
        until_healthy(&cluster, 0);

        damage_the_network_of_host2(&cluster);
        until_healthy(&cluster, 1);
        let refused = cluster.host(1).skep(&["doctor", "--repair"]);
        assert!(refused.code == 1 && refused.out.contains("only a manager"), "{refused:?}");

        cluster.set_cut(2, true);
        let lines = until_found(&cluster, 0, "managers", &["host2", "swarm"]);
        assert!(lines[1].contains("only one manager"), "{lines:?}");
        assert!(lines[0].contains(&addresses[2].to_string()), "{lines:?}");
        // The disconnected host cannot ask any manager, and reports what it finds itself.
        let lines = until_found(&cluster, 2, "managers", &["host2"]);
        assert!(
            lines[0].contains("no manager answers") && lines[0].contains(&addresses[0].to_string()),
            "{lines:?}"
        );
        cluster.set_cut(2, false);
        cluster.until_ready();
        until_healthy(&cluster, 0);
        cluster.host(0).skep(&["stack", "rm", "shop"]).ok();
    }

    #[test]
    fn a_port_that_a_container_has_on_another_node_is_named() {
        let cluster = Cluster::with_own_disks(1, 1, DISK_MIB);
        cluster.host(1).skep(&["run", "-d", "--name", "plain", "-p", "8087:80", "skep/whoami"]).ok();
        cluster
            .host(0)
            .skep(&["service", "create", "-d", "--name", "web", "-p", "8087:80", "skep/whoami"])
            .ok();
        let lines = until_found(&cluster, 0, "ports", &["host1"]);
        assert!(lines[0].contains("of service web") && lines[0].contains("the container plain"), "{lines:?}");
        cluster.host(1).skep(&["rm", "-f", "plain"]).ok();
        until_found(&cluster, 0, "ports", &[]);
    }

    #[test]
    fn a_host_in_no_swarm_looks_at_itself() {
        let mut host = Host::new();
        host.limit_disk(DISK_MIB);
        host.start();
        let ran = host.skep(&["doctor"]);
        assert!(ran.out.starts_with("6 checks on 1 node: "), "{ran:?}");
        // The host cannot reach the machine's DNS servers, if there are any.
        assert!(ran.code == 1 && ran.out.contains("cannot resolve names outside the swarm"), "{ran:?}");
    }
}
