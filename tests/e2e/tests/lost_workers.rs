//! Tests workers that are lost with all their containers and come back.

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use skep_harness::{Census, Cluster, Loss, eventually, until};

    /// Waits until no wanted task is on this host.
    fn until_elsewhere(cluster: &Cluster, lost: u8, count: usize) {
        eventually(|| {
            let format = "{{.Node}} {{.CurrentState}}";
            let filter = "desired-state=running";
            let listed = cluster.host(0).skep(&["stack", "ps", "-f", filter, "--format", format, "web"]);
            let running: Vec<&str> = listed.out.lines().filter(|line| line.contains(" Running ")).collect();
            let own = format!("host{lost} ");
            if running.len() == count && !running.iter().any(|line| line.starts_with(&own)) {
                Ok(())
            } else {
                Err(format!("{listed:?}"))
            }
        });
    }

    #[test]
    fn tasks_of_a_dead_worker_run_elsewhere() {
        let mut cluster = Cluster::new(1, 2);
        cluster.deploy(0, 9);
        cluster.host_mut(2).kill_everything();
        until_elsewhere(&cluster, 2, 9);
        Census::until_as_wanted(&cluster, 0, 9);
        cluster.host_mut(2).start();
        cluster.until_whole(1);
        Census::until_as_wanted(&cluster, 0, 9);
    }

    #[test]
    fn a_worker_that_is_cut_off_proves_no_release_and_its_script_is_not_repeated() {
        let cluster = Cluster::new(1, 1);
        let manager = cluster.host(0);
        let project = manager.path("shop");
        let skep = |line: &str| manager.skep_at(&project, line);
        manager.import_busybox("busybox");
        std::fs::create_dir(&project).unwrap();
        let file = "services: {script: {image: busybox, command: [sleep, '600'], init: true, restart: 'no'}, \
                    next: {image: busybox, scale: 0, depends_on: {script: {condition: service_completed_successfully}}}, \
                    web: {image: busybox, command: [sleep, '600'], init: true, restart: always, \
                    deploy: {placement: {constraints: [node.role==worker]}, update_config: {monitor: 1ms}}}}";
        std::fs::write(project.join("compose.yml"), file).unwrap();
        skep("node update --availability pause host0").ok();
        skep("stack deploy -d --resolve-image always -c compose.yml shop").ok();
        until("both run", || {
            (skep("service ps shop_script shop_web").out.matches("Running").count() == 4).then_some(())
        });
        skep("node update --availability active host0").ok();
        let running = |service: &str| {
            let tasks = skep(&format!(
                "service ps -f desired-state=running --format {{{{.ID}}}},{{{{.CurrentState}}}} {service}"
            ));
            let tasks = tasks.ok();
            tasks.lines().find_map(|line| line.split_once(",Running")).map(|(id, _)| id.to_owned())
        };
        let (script, old_web) = (running("shop_script").unwrap(), running("shop_web").unwrap());

        // The monitor time is over before the leader marks the node as down.
        skep("swarm update --dispatcher-heartbeat 4s").ok();
        skep("service update -d --update-monitor 8s --env-add VERSION=2 shop_web").ok();
        until("the new release runs", || running("shop_web").filter(|id| *id != old_web));
        cluster.set_cut(1, true);
        until("the script waits", || {
            skep("service ps --no-trunc shop_script").ok().contains("may still be running").then_some(())
        });
        let state = || skep("service inspect -f {{.ReleaseStatus.State}} shop_web").ok();
        assert_eq!((state().as_str(), running("shop_script")), ("rolling out\n", None));

        cluster.set_cut(1, false);
        until("the script is taken back", || running("shop_script").filter(|id| *id == script));
        until("the release is proven", || (state() == "proven\n").then_some(()));
    }

    #[test]
    fn a_worker_that_came_back_gets_no_more_than_the_share_that_is_allowed() {
        let mut cluster = Cluster::new(1, 2);
        // 20 % of nine tasks is one task, rounded down.
        cluster.host(0).skep(&["swarm", "update", "--rebalance", "20"]).ok();
        cluster.deploy(0, 9);
        cluster.host_mut(2).kill_everything();
        until_elsewhere(&cluster, 2, 9);
        cluster.host_mut(2).start();
        let there = || {
            let format = ["-f", "desired-state=running", "-f", "node=host2", "--format", "{{.CurrentState}}"];
            let listed = cluster.host(0).skep(&[&["stack", "ps"], &format[..], &["web"]].concat());
            listed.ok().lines().filter(|line| line.starts_with("Running ")).count()
        };
        eventually(|| match there() {
            1 => Ok(()),
            count => Err(format!("{count} tasks are there")),
        });
        // If another task were allowed to move, it would do so at once.
        std::thread::sleep(Duration::from_secs(3));
        assert_eq!(there(), 1);
        Census::until_as_wanted(&cluster, 0, 9);
    }

    #[test]
    fn nothing_runs_twice_after_a_cut_is_healed() {
        let cluster = Cluster::new(1, 2);
        cluster.deploy(0, 9);
        cluster.set_cut(1, true);
        until_elsewhere(&cluster, 1, 9);
        // The disconnected host keeps running its tasks, because it does not know that they were replaced.
        assert_eq!(Census::take(&cluster, 0).unwrap().running.len(), 12);
        cluster.set_cut(1, false);
        cluster.until_whole(1);
        Census::until_as_wanted(&cluster, 0, 9);
        for loss in [Loss::Incoming, Loss::Outgoing] {
            cluster.set_loss(2, loss);
            until_elsewhere(&cluster, 2, 9);
            cluster.set_loss(2, Loss::Nothing);
            cluster.until_whole(1);
            Census::until_as_wanted(&cluster, 0, 9);
        }
    }
}
