//! Tests that a project of `skep up` keeps its host and its data, and looks as it would under Compose.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, Host, until};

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
        assert!(first.code == 0 && !first.err.contains("shop_files"), "{first:?}");
        assert_eq!(nodes("shop_uploads"), "host0 host0 host0");
        assert!(skep("up --dry-run").ok().contains("No changes"));
        skep("exec -T db busybox touch /rows/first").ok();

        up(2).ok();
        let container = skep("ps -q -f label=com.docker.compose.service=db").ok();
        skep(&format!("kill {}", container.trim())).ok();
        until("the database is back", || (skep("exec -T db cat /rows/first").code == 0).then_some(()));
        assert_eq!(nodes("shop_db shop_metrics shop_web"), "host0 host0 host0");
    }

    /// Writes the files of the project `shop`. Its services may merge `*quick`.
    fn write_project(host: &Host, services: &str, files: &[(&str, &str)]) {
        let quick = "{image: busybox, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1ms}}}";
        let file = format!("x-quick: &quick {quick}\nservices:\n{services}");
        for (name, text) in files.iter().copied().chain([("compose.yml", file.as_str())]) {
            let path = host.path("shop").join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    #[test]
    fn what_a_task_has_written_is_data_however_the_mount_is_spelled() {
        let cluster = Cluster::new(1, 1);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let services = r#"
  logs: {<<: *quick, command: [sh, -c, "echo >/logs/line; sleep 600"], volumes: ["../logs:/logs"]}
  file: {<<: *quick, command: [sh, -c, "echo >>/rows.db; sleep 600"], volumes: ["./rows.db:/rows.db"], profiles: [file]}
  site:
    <<: *quick
    build: {dockerfile_inline: "FROM busybox\nVOLUME /data"}
    image: site
    command: [sh, -c, "echo start >>/data/starts; exec busybox httpd -f -p 80"]
    x-skep: {http: {url: site.localhost, port: 80}}
    pre_start: [{command: [sh, -c, "echo step >>/data/starts"]}]
"#;
        write_project(host, services, &[("rows.db", "")]);
        skep("up --profile file").ok();
        until("all three are listed", || {
            let users = skep("volume ls --swarm --format {{.UsedBy}}").ok();
            ["shop_logs.1", "shop_file.1", "shop_site.1:/data"]
                .iter()
                .all(|user| users.contains(user))
                .then_some(())
        });
        assert!(skep("up --dry-run --force-recreate site").ok().contains("would be replaced (stop-first)"));
        skep("restart site").ok();
        assert_eq!(skep("exec -T site cat /data/starts").ok(), "step\nstart\nstart\n");

        assert!(skep("node drain host0").failed().contains("rows.db"));
        skep("service rm shop_file shop_site").ok();
        let refused = skep("node drain host0");
        assert!(refused.code == 8 && refused.err.contains("--consent stranded:shop_logs."), "{refused:?}");
        skep("service update -d --label-add skep.disposable=/logs shop_logs").ok();
        skep("node drain host0").ok();
    }

    #[test]
    fn a_new_migration_is_applied_and_a_seed_is_not_repeated() {
        let cluster = Cluster::new(1, 0);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let services = r#"
  migrate: {<<: *quick, command: [sh, -c, "cat /sql/*.sql >/data/schema; echo >>/sql/log"], volumes: ["./sql:/sql", "./data:/data"]}
  seed: {<<: *quick, command: [sh, -c, "printf s >>/data/seeds; echo >>/init.d/log"], volumes: ["./init.d:/init.d", "./data:/data"]}
  tool: {<<: *quick, command: [cat, /data/schema], volumes: ["./data:/data:ro"], profiles: [tools]}
  app:
    <<: *quick
    command: [sh, -c, "cat /data/schema >/data/seen; sleep 600"]
    volumes: ["./data:/data"]
    environment: [VERSION]
    depends_on: {migrate: {condition: service_completed_successfully}, seed: {condition: service_completed_successfully}}
"#;
        let read = || {
            ["seen", "seeds"]
                .map(|name| fs::read_to_string(host.path("shop/data").join(name)).unwrap_or_default())
        };
        let log = || fs::read_to_string(host.path("shop/sql/log")).unwrap().len();
        write_project(host, services, &[("sql/V1.sql", "1"), ("init.d/rows", "r"), (".env", "VERSION=1")]);
        assert_eq!(skep("service run -T --no-deps app echo set up").ok(), "set up\n");
        skep("up").ok();
        until("the first schema is seen", || (read() == ["1", "s"]).then_some(()));
        skep("up").ok();
        assert_eq!((read(), log()), (["1", "s"].map(String::from), 1));

        write_project(host, services, &[("sql/V2.sql", "2"), (".env", "VERSION=2")]);
        let second = skep("up");
        assert!(
            second.code == 0 && second.err.contains("shop_migrate runs again, because ./sql has changed"),
            "{second:?}"
        );
        until("the second schema is seen", || (read() == ["12", "s"]).then_some(()));
        let third = skep("up");
        assert!(third.code == 0 && third.err.contains("shop_migrate does not run again: ./"), "{third:?}");
        assert!(third.err.contains("skep up --force-recreate migrate"), "{third:?}");

        // The application is an orphan now.
        write_project(
            host,
            services.split("  app:").next().unwrap(),
            &[(".env", "COMPOSE_REMOVE_ORPHANS=true")],
        );
        assert_eq!((skep("service run -T tool").ok().as_str(), log()), ("12", 2));
        skep("service inspect shop_app").ok();
    }

    #[test]
    fn a_migration_outside_the_project_is_applied_whatever_its_name() {
        let cluster = Cluster::new(1, 0);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let services = r#"
  migrate: {<<: *quick, command: [sh, -c, "cat /schema/*.hcl >/schema/applied"], volumes: ["../schema:/schema"]}
  app:
    <<: *quick
    command: [busybox, httpd, -f]
    ports: [{target: 80, mode: host}]
    depends_on: {migrate: {condition: service_completed_successfully}}
"#;
        for (name, applied) in [("../schema/1.hcl", "x"), ("../schema/2.hcl", "xx")] {
            write_project(host, services, &[(name, "x")]);
            skep("up").ok();
            assert_eq!(fs::read_to_string(host.path("schema/applied")).unwrap(), applied);
        }
        assert!(skep("port app 80").ok().starts_with("0.0.0.0:"));
    }

    #[test]
    fn a_container_is_in_a_subnet_and_a_first_import_is_not_killed() {
        let cluster = Cluster::new(1, 0);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let services = r#"
  LONGEST: {<<: *quick, command: [sleep, "600"]}
  db:
    <<: *quick
    command: [sh, -c, "printf s >>/d/starts; sleep 2; echo >/imported; sleep 600"]
    volumes: ["./d:/d"]
    healthcheck: {test: [CMD, cat, /imported], interval: 200ms, retries: 2}
x-skep: {on_failure: rollback}
networks: {default: {ipam: {config: [{subnet: 10.77.0.0/24}]}}}
"#;
        write_project(host, &services.replace("LONGEST", &"a".repeat(63)), &[]);
        skep("up").ok();
        assert_eq!(skep("exec -T db cat /d/starts").ok(), "s");
        let (addresses, routes) =
            (skep("exec -T db ip -4 addr show eth0").ok(), skep("exec -T db ip route").ok());
        assert!(
            addresses.lines().any(|line| line.contains("inet 10.77.0.") && line.contains("/24")),
            "{addresses}"
        );
        assert!(routes.contains("10.77.0.0/24 dev eth0 scope link"), "{routes}");
    }
}
