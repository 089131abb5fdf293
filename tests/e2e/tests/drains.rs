//! Tests that hosts are drained and rebooted without a failed request.

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use skep_harness::{Cluster, Connection, Host, Load, until};

    fn deploy(host: &Host, version: u32, detach: &str) {
        let service = |order: &str, entrance: &str| {
            format!(
                "{{image: skep/whoami, environment: {{VERSION: {version}, WHOAMI_START_DELAY_MS: 500}}, {entrance}, \
                 deploy: {{replicas: 3, update_config: {{order: {order}, monitor: 200ms}}}}}}"
            )
        };
        let routed = service("start-first", "x-skep: {http: {url: 'http://test', port: 80}}");
        let file = format!(
            "services: {{routed: {routed}, published: {}}}",
            service("stop-first", "ports: ['8080:80']")
        );
        host.skep_with_input(&["stack", "deploy", detach, "-c", "-", "shop"], &file).ok();
    }

    /// Clients of the route and the port on all hosts but one, as behind a load balancer.
    fn load(cluster: &Cluster, outside: &Host, without: u8) -> Load {
        let hosts =
            (0..3).filter(|number| *number != without).map(|it| cluster.host(it).namespaces().address());
        let targets: Vec<SocketAddr> =
            hosts.flat_map(|host| [80, 8080].map(|port| (host, port).into())).collect();
        let namespace = outside.namespaces().client();
        for target in &targets {
            until("an answer", || {
                Connection::open(&namespace, *target).ok()?.get("/").ok().filter(|it| it.status == 200)
            });
        }
        Load::start(&namespace, &targets, 200)
    }

    #[test]
    fn three_hosts_are_patched_in_turn_during_an_update_and_no_request_fails() {
        let mut cluster = Cluster::new(3, 0);
        let outside = Host::on(cluster.switch(), 9);
        deploy(cluster.host(0), 1, "--detach=false");
        let leader = cluster.leader();
        for turn in 0..3 {
            let [number, other] = [turn, turn + 1].map(|it| (leader + it) % 3);
            let name = format!("host{number}");
            let load = load(&cluster, &outside, number);
            // The last host only shuts down.
            if turn < 2 {
                cluster.host(other).skep(&["node", "drain", &name]).ok();
                let replicas = cluster.host(other).skep(&["service", "ls", "--format", "{{.Replicas}}"]).ok();
                assert_eq!(replicas, "3/3\n3/3\n");
            }
            cluster.host(number).skep(&["system", "drain"]).ok();
            // In the first turn, the leader goes down during this update.
            deploy(cluster.host(other), 2, "--detach=true");
            cluster.host_mut(number).kill_everything();
            deploy(cluster.host(other), 2, "--detach=false");
            cluster.host_mut(number).start();
            cluster.until_whole(3);
            cluster.host(other).skep(&["node", "update", "--availability", "active", &name]).ok();
            assert!(load.stop() > 0.0);
        }
    }

    #[test]
    fn a_volume_does_not_move_to_a_node_that_cannot_get_the_image() {
        let cluster = Cluster::new(1, 1);
        let skep = |line: &str| cluster.host(0).skep(&Vec::from_iter(line.split(' ')));
        cluster.host(0).import_busybox("local");
        skep("node update --availability pause host1").ok();
        let file = "services: {db: {image: local, pull_policy: never, command: [sleep, '600'], init: true, volumes: ['rows:/rows']}}\n\
                    volumes: {rows: {}}";
        // An image that is pinned to its id would soon be copied to host1.
        cluster
            .host(0)
            .skep_with_input(&["stack", "deploy", "--resolve-image=never", "-c", "-", "shop"], file)
            .ok();
        skep("node update --availability active host1").ok();
        let tasks = skep("service ps -q shop_db").ok();
        let refused = until("the node reports its volume", || {
            Some(skep("volume move shop_rows host1").failed())
                .filter(|it| !it.contains("does not exist on host0 yet"))
        });
        assert!(refused.contains("host1 cannot get the tasks' image local"), "{refused}");
        assert_eq!(skep("service ps -q shop_db").ok(), tasks);
    }

    #[test]
    fn a_drain_keeps_a_task_that_cannot_start_elsewhere_or_has_no_other_node() {
        let cluster = Cluster::new(1, 1);
        let skep = |line: &str| cluster.host(0).skep(&Vec::from_iter(line.split(' ')));
        let source = cluster.host(1).path("site");
        std::fs::create_dir(&source).unwrap();
        skep("node update --availability pause host0").ok();
        let mount = format!("--mount type=bind,src={},dst=/site", source.display());
        skep(&format!(
            "service create --name web --restart-delay 100ms --update-monitor 1ms {mount} skep/whoami"
        ))
        .ok();
        std::fs::remove_dir(&source).unwrap();
        skep("node update --availability active host0").ok();
        assert_eq!(skep("node drain --timeout 1ms host1").code, 4);
        let refused = skep("node drain host1");
        assert!(refused.code == 3 && refused.err.contains("bind source path does not exist"), "{refused:?}");
        assert_eq!(skep("service ls --format {{.Replicas}}").ok(), "1/1\n");
        assert!(skep("why web").out.contains("host1 is draining"));

        skep("node update --availability active host1").ok();
        skep("node update --availability pause host0").ok();
        let stranded = skep("node drain host1");
        assert!(
            stranded.code == 8 && stranded.err.contains("active again: no suitable node"),
            "{stranded:?}"
        );
        assert_eq!(skep("node inspect -f {{.Spec.Availability}} host1").ok(), "active\n");
    }
}
