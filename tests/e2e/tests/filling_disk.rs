//! Fills a node's disk at one write of a daemon's start or of a deployment, for one write after the other.
//!
//! Only a few writes are tried, unless `SKEP_TEST_EVERY_WRITE` is set.

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use skep_harness::{Cluster, DiskTrap, Host, Ran, eventually, until};

    /// How long the disk stays full after a deployment.
    const FULL: Duration = Duration::from_secs(1);

    #[test]
    fn the_start_of_a_manager_recovers() {
        sweep(0, start);
    }

    #[test]
    fn the_start_of_a_worker_recovers() {
        sweep(1, start);
    }

    #[test]
    fn a_deployment_on_a_manager_recovers() {
        sweep(0, deployment);
    }

    #[test]
    fn a_deployment_on_a_worker_recovers() {
        sweep(1, deployment);
    }

    /// The node whose disk fills, the number of writes before that, and whether it runs out of inodes too.
    #[derive(Clone, Copy, Debug)]
    struct Round {
        node: u8,
        writes: usize,
        inodes: bool,
    }

    /// `work` returns whether it has come to that write.
    fn sweep(node: u8, work: fn(&mut Cluster, Round) -> bool) {
        let mut cluster = Cluster::with_own_disks(1, node, 96);
        cluster.host(node).import_busybox("bb");
        create(&cluster, node, "kept").ok();
        until_serves(&cluster, node, "kept");
        let kept = container(cluster.host(node), "kept");
        let is_whole = std::env::var_os("SKEP_TEST_EVERY_WRITE").is_some();
        for inodes in [false, true] {
            let (first, step, most) =
                if is_whole { (0, 1, usize::MAX) } else { (usize::from(!inodes), 4, 2) };
            for writes in (first..).step_by(step).take(most) {
                let round = Round { node, writes, inodes };
                let was_full = work(&mut cluster, round);
                println!("{round:?}: filled: {was_full}");
                assert_eq!(container(cluster.host(node), "kept"), kept);
                until_serves(&cluster, node, "kept");
                if !was_full {
                    assert!(writes > 0);
                    break;
                }
            }
        }
        // What only the disk knows is right too.
        cluster.host_mut(node).kill_everything();
        cluster.host_mut(node).start();
        until_serves(&cluster, node, "kept");
        assert_eq!(on(cluster.host(0), "service ls --format {{.Name}}").ok(), "kept\n");
        assert_eq!(on(cluster.host(node), "volume ls -q").ok(), "kept\n");
    }

    fn start(cluster: &mut Cluster, round: Round) -> bool {
        let host = cluster.host_mut(round.node);
        host.kill_daemon();
        let trap = DiskTrap::set(host, round.writes, round.inodes);
        host.start();
        assert_eq!(on(host, "info --format {{.Swarm.LocalNodeState}}").ok(), "active\n");
        // The start ends when the node has got its tasks again.
        until("the start has ended", || {
            let answered = on(cluster.host(0), "service logs kept").out.contains("started");
            answered.then_some(())
        });
        let was_full = trap.has_sprung();
        drop(trap);
        let name = format!("after{}{}", round.writes, round.inodes);
        create(cluster, round.node, &name).ok();
        serves_and_goes(cluster, round.node, &name);
        was_full
    }

    fn deployment(cluster: &mut Cluster, round: Round) -> bool {
        let (host, name) = (cluster.host(round.node), format!("new{}{}", round.writes, round.inodes));
        let trap = DiskTrap::set(host, round.writes, round.inodes);
        let created = create(cluster, round.node, &name);
        until("it runs, or the disk is full", || {
            (trap.has_sprung() || serves(cluster, round.node, &name)).then_some(())
        });
        let (was_full, since) = (trap.has_sprung(), Instant::now());
        until("it has tried", || {
            (since.elapsed() > FULL || serves(cluster, round.node, &name)).then_some(())
        });
        drop(trap);
        if created.code != 0 {
            assert!(created.code == 1 && created.err.contains("the disk is full"), "{created:?}");
            // The name would be taken if the refused one had been made after all.
            create(cluster, round.node, &name).ok();
        }
        serves_and_goes(cluster, round.node, &name);
        was_full
    }

    /// A service that writes its name into its volume once.
    fn create(cluster: &Cluster, node: u8, name: &str) -> Ran {
        let line = format!(
            "service create -d --name {name} --constraint node.hostname==host{node} --no-resolve-image --restart-delay 200ms \
             --stop-signal KILL --mount src={name},dst=/data bb sh -c"
        );
        let write = if name == "kept" { "test -e /data/file || echo kept" } else { "echo new" };
        let script = format!("{write} > /data/file && echo started && exec sleep 3600");
        cluster.host(0).skep(&line.split(' ').chain([script.as_str()]).collect::<Vec<_>>())
    }

    fn serves_and_goes(cluster: &Cluster, node: u8, name: &str) {
        until_serves(cluster, node, name);
        on(cluster.host(0), &format!("service rm {name}")).ok();
        until("its volume is removed", || {
            (on(cluster.host(node), &format!("volume rm {name}")).code == 0).then_some(())
        });
    }

    fn until_serves(cluster: &Cluster, node: u8, name: &str) {
        eventually(|| match serves(cluster, node, name) {
            true => Ok(()),
            false => Err(format!("{:?}", on(cluster.host(0), &format!("why {name}")))),
        });
    }

    /// Whether one task runs with its data, and the manager knows it.
    fn serves(cluster: &Cluster, node: u8, name: &str) -> bool {
        let file =
            std::fs::read_to_string(cluster.host(node).path(&format!("data/volumes/{name}/_data/file")));
        file.is_ok_and(|text| text == if name == "kept" { "kept\n" } else { "new\n" })
            && container(cluster.host(node), name).lines().count() == 1
            && on(cluster.host(0), &format!("service ls --filter name={name} --format {{{{.Replicas}}}}")).out
                == "1/1\n"
    }

    fn container(host: &Host, service: &str) -> String {
        on(host, &format!("ps -q --filter name={service}")).ok()
    }

    fn on(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }
}
