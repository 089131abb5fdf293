//! Tests of managers that lose their quorum, their address, or Raft's messages.

#[cfg(test)]
mod tests {
    use skep_harness::{Cluster, DiskTrap, Host, Ran, eventually, until};

    fn skep(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }

    fn until_shown(host: &Host, line: &str, wanted: &str) {
        eventually(|| {
            let ran = skep(host, line);
            if ran.out.contains(wanted) { Ok(()) } else { Err(format!("{wanted}: {ran:?}")) }
        });
    }

    #[test]
    fn a_manager_without_a_quorum_answers_reads_as_stale_and_refuses_changes() {
        let mut cluster = Cluster::new(2, 1);
        (0..3).for_each(|number| cluster.host(number).import_busybox("local"));
        let create = [
            "service",
            "create",
            "--name",
            "web",
            "--mode",
            "global",
            "--init",
            "--hostname",
            "{{.Node.Hostname}}",
        ];
        cluster
            .host(0)
            .skep(&[&create[..], &["local", "sh", "-c", "hostname; exec sleep 600"]].concat())
            .ok();
        cluster.set_cut(1, true);
        cluster.host_mut(1).kill_daemon();
        let (host, backup) = (cluster.host(0), cluster.host(0).path("swarm.backup"));
        for (line, wanted) in [
            ("service ls", "web"),
            ("node ls", "Unreachable"),
            ("service ps web", "host2"),
            ("service logs --raw web", "host0\n"),
            ("service logs --raw web", "host2\n"),
            (&format!("swarm backup {}", backup.display()), ""),
        ] {
            let began = std::time::Instant::now();
            let ran = skep(host, line);
            println!("{line}: {:?}", began.elapsed());
            assert!(ran.code == 0 && ran.out.contains(wanted), "{line}: {ran:?}");
            assert_eq!(
                ran.err.matches("may be stale. The swarm does not have a leader").count(),
                1,
                "{ran:?}"
            );
        }
        for line in ["service rm web", "service scale web=1", "stack rm unknown"] {
            let refused = skep(host, line).failed();
            assert!(
                refused.contains("does not have a leader") && !refused.contains("stale"),
                "{line}: {refused}"
            );
        }
        let other = Host::started();
        skep(&other, &format!("swarm restore {}", backup.display())).ok();
        until_shown(&other, "service ls", "web");

        cluster.set_cut(1, false);
        cluster.host_mut(1).start();
        eventually(|| {
            Some(skep(cluster.host(0), "service ls").err).filter(|err| !err.is_empty()).map_or(Ok(()), Err)
        });
    }

    #[test]
    fn a_full_leader_hands_over_and_an_update_that_skips_it_says_so() {
        let cluster = Cluster::with_own_disks(2, 0, 512);
        let (first, host) = (cluster.leader(), cluster.host(0));
        host.skep_with_input(&["secret", "create", "key", "-"], "old").ok();
        let global = "--mode global --constraint node.role==manager --secret key --update-monitor 1ms";
        skep(host, &format!("service create --name all {global} skep/whoami")).ok();
        let _full = DiskTrap::set(cluster.host(first), 0, false);
        until("the other manager leads", || (cluster.leader() != first).then_some(()));
        let leader = cluster.host(1 - first);
        let rotated = leader.skep_with_input(&["secret", "update", "--update-from", "-", "key"], "new");
        assert!(rotated.err.contains(&format!("host{first} still runs the old task of all")), "{rotated:?}");
    }

    #[test]
    fn a_node_restarts_its_task_while_the_leader_cannot_write() {
        let cluster = Cluster::with_own_disks(1, 1, 512);
        let (leader, worker) = (cluster.host(0), cluster.host(1));
        skep(leader, "service create --name web --constraint node.role==worker skep/whoami").ok();
        let _full = DiskTrap::set(leader, 0, false);
        let large = |number| format!("node update --label-add large={number}{} host1", "x".repeat(60_000));
        assert!((0..200).any(|number| skep(leader, &large(number)).code == 7), "the reserve has no end");
        let container = skep(worker, "ps -q").ok();
        skep(worker, &format!("kill {}", container.trim())).ok();
        until("the node restarts it", || {
            worker.daemon_log().contains("this node restarts the task").then_some(())
        });
        until_shown(worker, "ps -q", &container);
    }

    #[test]
    fn a_manager_is_followed_to_its_new_address_and_reachable_only_while_it_replicates() {
        let mut cluster = Cluster::new(3, 0);
        let leader = cluster.leader();
        let (moved, third) = ((leader + 1) % 3, (leader + 2) % 3);
        let status = format!(
            "node inspect host{moved} --format {{{{.ManagerStatus.Reachability}}}}@{{{{.ManagerStatus.Addr}}}}"
        );
        cluster.set_rules(moved, "iifname eth0 tcp dport 2377 drop");
        until_shown(cluster.host(third), &status, "unreachable@");
        assert!(
            skep(cluster.host(leader), &format!("node demote host{third}"))
                .failed()
                .contains("is unreachable")
        );
        cluster.set_rules(moved, "");
        cluster.until_whole(3);

        let host = cluster.host_mut(moved);
        host.kill_everything();
        let [a, b, c, _] = host.namespaces().address().octets();
        host.namespaces_mut().move_to([a, b, c, 77].into());
        host.start();
        until_shown(cluster.host(third), &status, &format!("{a}.{b}.{c}.77:2377"));
        cluster.until_whole(3);
        let leader = cluster.leader();
        cluster.host_mut(if leader == moved { third } else { leader }).kill_daemon();
        eventually(|| {
            let ran = skep(cluster.host(moved), &format!("node update --label-add moved=yes host{moved}"));
            if ran.code == 0 { Ok(()) } else { Err(ran.err) }
        });
    }

    #[test]
    fn a_worker_keeps_its_id_when_it_joins_its_only_manager_at_a_new_address() {
        let mut cluster = Cluster::new(1, 1);
        let nodes = skep(cluster.host(0), "node ls -q").ok();
        let manager = cluster.host_mut(0);
        manager.kill_everything();
        let [a, b, c, _] = manager.namespaces().address().octets();
        manager.namespaces_mut().move_to([a, b, c, 77].into());
        manager.start();
        until_shown(cluster.host(0), "node inspect self", &format!("{a}.{b}.{c}.77:2377"));
        until_shown(cluster.host(1), "doctor", "swarm join");
        cluster.join(1, "worker");
        cluster.until_ready();
        assert_eq!(skep(cluster.host(0), "node ls -q").ok(), nodes);
    }
}
