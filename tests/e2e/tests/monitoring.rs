//! Tests what nodes measure: their history, and the example `monitoring` with Debian's Prometheus.

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fs;
    use std::io::{BufRead, BufReader, Write};
    use std::os::unix::net::UnixStream;
    use std::process::{Child, Command, Stdio};
    use std::time::Duration;

    use serde_json::Value;
    use skep_harness::{Cluster, Host, encoded, eventually, until, workspace};

    struct Prometheus(Child);

    impl Prometheus {
        /// Starts with the example's files, but waits less.
        fn start(host: &Host) -> Self {
            let socket = host.socket().display().to_string();
            let settings =
                file("prometheus.yml").replace("15s", "2s").replace("/run/skep/skep.sock", &socket);
            fs::write(host.path("prometheus.yml"), settings).unwrap();
            fs::write(host.path("alerts.yml"), file("alerts.yml").replace(" for: ", " # for: ")).unwrap();
            let mut command = Command::new("prometheus");
            command.current_dir(host.path("")).stderr(Stdio::null());
            host.enter(command.args(["--config.file=prometheus.yml", "--storage.tsdb.path=series"]));
            Self(command.spawn().expect("tests/prepare gets Prometheus"))
        }
    }

    impl Drop for Prometheus {
        fn drop(&mut self) {
            drop((self.0.kill(), self.0.wait()));
        }
    }

    fn file(name: &str) -> String {
        fs::read_to_string(workspace().join("stacks-examples/monitoring").join(name)).unwrap()
    }

    /// Waits until the query has a result.
    fn holds(host: &Host, query: &str) {
        let path = format!("/api/v1/query?query={}", encoded(&format!("count({query})")));
        eventually(|| match host.get(9090, &path) {
            Ok(answer) if answer.body.contains(r#""value":"#) => Ok(()),
            other => Err(format!("{query}: {other:?}")),
        });
    }

    fn every_panel_and_rule_has_figures(host: &Host) {
        let board: Value = serde_json::from_str(&file("grafana.json")).unwrap();
        for panel in board["panels"].as_array().unwrap() {
            holds(host, &panel["targets"][0]["expr"].as_str().unwrap().replace("$__rate_interval", "1m"));
        }
        for rule in file("alerts.yml").lines().filter_map(|line| line.trim().strip_prefix("expr: ")) {
            // Without the comparison at its end.
            holds(host, rule.rsplitn(3, ' ').last().unwrap());
        }
    }

    #[test]
    fn a_manager_that_is_left_alone_reports_no_leader() {
        let mut cluster = Cluster::with(2, 0, |host| host.flag("--metrics-addr=:9323"));
        cluster.until_whole(2);
        let reports = |host: &Host, line: &str| {
            until(line, || host.get(9323, "/metrics").ok().filter(|all| all.body.contains(line)))
        };
        let (leader, mut roles) = (cluster.leader(), BTreeMap::<String, Value>::new());
        reports(cluster.host(1 - leader), "\nskep_raft_has_leader 1");
        let file = cluster.host(0).path("site.yml");
        fs::write(&file, "services: {web: {image: skep/whoami, x-skep: {http: 'http://test'}}}").unwrap();
        cluster
            .host(0)
            .skep(&["stack", "deploy", "--detach=false", "-c", file.to_str().unwrap(), "site"])
            .ok();
        reports(cluster.host(1 - leader), "\nskep_service_problems_known 1");
        until("it serves", || {
            (cluster.host(1 - leader).skep(&["why", "site"]).out.contains("site is ok")).then_some(())
        });
        cluster.host_mut(leader).kill_daemon();
        reports(cluster.host(1 - leader), "\nskep_raft_has_leader 0");
        reports(cluster.host(1 - leader), "\nskep_service_problems_known 0");
        for command in [["why", "site"], ["stack", "ls"]] {
            let said = cluster.host(1 - leader).skep(&command);
            assert!(said.out.contains("no leader says whether its requests succeed"), "{said:?}");
        }

        let mut overview = UnixStream::connect(cluster.host(1 - leader).socket()).unwrap();
        overview.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        overview.write_all(b"GET /overview HTTP/1.0\r\n\r\n").unwrap();
        let mut lines =
            BufReader::new(overview).lines().map(Result::unwrap).filter(|line| line.starts_with('{'));
        while roles.values().filter(|role| *role == "manager").count() < 2 {
            let delta: Value = serde_json::from_str(&lines.next().unwrap()).unwrap();
            roles.extend(
                delta["Nodes"]
                    .as_object()
                    .unwrap()
                    .iter()
                    .map(|(id, node)| (id.clone(), node["Role"].clone())),
            );
        }
    }

    #[test]
    fn prometheus_reads_the_swarm_and_a_node_remembers_what_it_has_used() {
        let mut cluster = Cluster::with(1, 1, |host| host.flag("--metrics-addr=:9323"));
        let _prometheus = Prometheus::start(cluster.host(0));
        let manager = cluster.host(0);
        for line in [
            "service create --name web --replicas 2 --limit-memory 256M --constraint node.role==worker skep/whoami",
            "service create -d --name nowhere --constraint node.hostname==none skep/whoami",
        ] {
            manager.skep(&line.split(' ').collect::<Vec<_>>()).ok();
        }
        let job = "job: {image: skep/whoami, deploy: {mode: replicated-job}, x-skep: {schedule: '@yearly'}}";
        let www = "www: {image: skep/whoami, deploy: {replicas: 0}, x-skep: {http: {url: a.internal, redirect: b.internal}}}";
        let db = "db: {image: skep/whoami, volumes: ['db:/db'], deploy: {placement: {constraints: [node.role==manager]}}}";
        let stack =
            format!("services: {{{job}, {www}, {db}}}\nvolumes: {{db: {{x-skep: {{backup: daily}}}}}}");
        let target = tempfile::tempdir().unwrap();
        manager.skep(&["backup", "target", "add", target.path().to_str().unwrap()]).ok();
        manager.skep_with_input(&["stack", "deploy", "-c", "-", "more"], &stack).ok();
        assert_eq!(manager.get(9323, "/info").unwrap().status, 404);
        for query in [
            r#"swarm_manager_nodes{state="ready"} == 2"#,
            r#"engine_daemon_container_states_containers{state="running",instance="host1"} == 2"#,
            r#"skep_container_memory_limit_bytes{service="web"} == 256 * 2^20"#,
            r#"skep_container_cpu_seconds_total{service="web"} > 0 < 60"#,
            r#"ALERTS{alertname="SkepTasksMissing",alertstate="firing",service="nowhere"}"#,
            r#"absent(ALERTS{service="web"})"#,
            r#"skep_planner_delay_seconds_bucket{le="+Inf"} > 0"#,
        ] {
            holds(manager, query);
        }
        every_panel_and_rule_has_figures(manager);

        let api = cluster.api(0);
        let has_memory =
            |history: &Value| history["Points"][0]["Memory"].as_f64().is_some_and(|bytes| bytes > 0.0);
        let past = until("a point", || api.get("/services/web/history?seconds=10").ok().filter(has_memory));
        let path = format!("/services/web/history?seconds=10&until={}", past["Until"]);
        cluster.host_mut(1).kill_daemon();
        holds(cluster.host(0), r#"ALERTS{alertname="SkepNodeDown",alertstate="firing",node="host1"}"#);
        let api = cluster.api(0);
        assert_eq!(api.get(&path).unwrap()["Missing"][0], "host1: the node is down");
        cluster.host_mut(1).start();
        until("the point from before", || api.get(&path).ok().filter(has_memory));
    }
}
