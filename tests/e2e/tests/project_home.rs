//! Tests that a project of `skep up` stays on its host when others join.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, until};

    #[test]
    fn a_project_and_its_data_stay_on_the_host_where_up_has_run() {
        let cluster = Cluster::new(1, 2);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        fs::create_dir(host.path("shop")).unwrap();
        let up = |version: u32| {
            let file = format!(
                r#"
x-all: &all
  image: busybox
  command: [sleep, "600"]
  stop_signal: SIGKILL
  restart: always
  environment: {{VERSION: {version}}}
  deploy: {{restart_policy: {{delay: 100ms}}, update_config: {{monitor: 1ms}}}}
services:
  db: {{<<: *all, volumes: ["../rows:/rows"]}}
  metrics: {{<<: *all, network_mode: host}}
  web: {{<<: *all, ports: [{{target: 80, published: 8080, mode: host}}]}}
  uploads: {{<<: *all, scale: 3, volumes: ["files:/files"]}}
volumes: {{files: }}
"#
            );
            fs::write(host.path("shop/compose.yml"), file).unwrap();
            skep("up")
        };
        let nodes = |services: &str| {
            let listed =
                skep(&format!("service ps -f desired-state=running --format {{{{.Node}}}} {services}")).ok();
            let mut nodes = Vec::from_iter(listed.lines());
            nodes.sort_unstable();
            nodes.join(" ")
        };
        let first = up(1);
        assert!(first.code == 0 && first.err.contains("each get their own volume shop_files"), "{first:?}");
        assert_eq!(nodes("shop_uploads"), "host0 host1 host2");
        assert!(skep("up --dry-run").ok().contains("No changes"));
        skep("exec -T db busybox touch /rows/first").ok();

        up(2).ok();
        let container = skep("ps -q -f label=com.docker.compose.service=db").ok();
        skep(&format!("kill {}", container.trim())).ok();
        until("the database is back", || (skep("exec -T db cat /rows/first").code == 0).then_some(()));
        assert_eq!(nodes("shop_db shop_metrics shop_web"), "host0 host0 host0");
    }
}
