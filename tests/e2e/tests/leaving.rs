//! Tests a host that shuts down in order, and returns.

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use skep_harness::{Cluster, Connection, Load, eventually, until};

    const PORT: u16 = 8087;
    /// The host that leaves.
    const LEAVING: u8 = 2;

    fn deploy(cluster: &Cluster) {
        let file = cluster.host(0).path("compose.yml");
        let text = format!(
            "services: {{web: {{image: skep/whoami, ports: [\"{PORT}:80\"], deploy: {{replicas: 6}}}}}}\n"
        );
        std::fs::write(&file, text).unwrap();
        cluster.host(0).skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "app"]).ok();
    }

    fn states(cluster: &Cluster) -> Vec<String> {
        let all = cluster.host(LEAVING).skep(&["ps", "-a", "--format", "{{.Names}} {{.State}}"]).ok();
        all.lines().map(str::to_owned).collect()
    }

    #[test]
    fn a_host_leaves_in_order_before_it_shuts_down() {
        let mut cluster = Cluster::new(1, 2);
        deploy(&cluster);
        let host = cluster.host(LEAVING);
        host.skep(&["run", "-d", "--name", "own", "--restart", "always", "skep/whoami"]).ok();
        host.skep(&["run", "-d", "--name", "once", "skep/whoami"]).ok();
        let namespace = cluster.host(0).namespaces().client();
        let targets: Vec<SocketAddr> =
            (0..LEAVING).map(|number| (cluster.host(number).namespaces().address(), PORT).into()).collect();
        for address in &targets {
            until("the port is published", || Connection::open(&namespace, *address).ok()?.get("/").ok());
        }
        let load = Load::start(&namespace, &targets, 200);
        let stopped = cluster.host(LEAVING).skep(&["system", "drain"]).ok();
        assert_eq!(stopped, "Containers stopped: 4\n", "two tasks and two others");
        let now = states(&cluster);
        assert!(now.len() == 4 && !now.iter().any(|line| line.ends_with(" running")), "{now:?}");
        eventually(|| {
            let running = cluster.host(0).skep(&["service", "ls", "--format", "{{.Replicas}}"]).ok();
            if running == "6/6\n" { Ok(()) } else { Err(running) }
        });
        load.stop();
        let status = "{{.Status.State}}: {{.Status.Message}}";
        let status = cluster.host(0).skep(&["node", "inspect", "-f", status, "host2"]).ok();
        assert_eq!(status, "down: the node is shutting down gracefully\n");

        let host = cluster.host_mut(LEAVING);
        host.stop_daemon();
        host.start();
        cluster.until_ready();
        eventually(|| {
            let now = states(&cluster);
            let wanted = ["own running", "once exited"];
            if wanted.iter().all(|line| now.iter().any(|one| one == line)) {
                Ok(())
            } else {
                Err(now.join(", "))
            }
        });
    }
}
