//! Tests the five rules of docs/releases.md with real containers.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Host, Ran, until};

    const SITE: &str = "x-skep: {http: {url: 'http://test', port: 80}}";
    const PRIVATE_SITE: &str = "x-skep: {http: {url: 'http://test', port: 80, basic_auth: users}}";
    const FAILING_STEP: &str = "pre_start: [{command: ['false']}]";

    struct Shop(Host);

    impl Shop {
        fn new() -> Self {
            let host = Host::started();
            host.import_busybox("busybox");
            host.skep(&["swarm", "init"]).ok();
            host.skep_with_input(&["secret", "create", "users", "-"], "ann:first").ok();
            fs::create_dir_all(host.path("shop/runs")).unwrap();
            Self(host)
        }

        fn skep(&self, line: &str) -> Ran {
            self.0.skep_at(&self.0.path("shop"), line)
        }

        /// A service with `<<: *app` answers with its version. One with `<<: *script` notes each of its runs.
        fn up(&self, version: u32, services: &str) -> Ran {
            let file = format!(
                r#"
x-app: &app
  image: busybox
  command: [sh, -c, "echo -n {version} > /index.html; exec httpd -f -h /"]
  init: true
  restart: always
  deploy: {{restart_policy: {{delay: 100ms}}, update_config: {{monitor: 1s}}, rollback_config: {{monitor: 1ms}}}}
x-script: &script
  image: busybox
  command: [sh, -c, "echo -n {version} >> /runs/all"]
  restart: "no"
  secrets: [users]
  volumes: ["./runs:/runs"]
secrets: {{users: {{external: true}}}}
networks: {{lan: {{external: true}}}}
volumes: {{rows: {{}}}}
services: {{{services}}}
"#
            );
            fs::write(self.0.path("shop/compose.yml"), file).unwrap();
            self.skep("up -d --wait")
        }

        /// Waits until the port answers with this version, or with this status.
        fn answers(&self, port: u16, wanted: &str) {
            until(&format!("port {port} answers {wanted}"), || {
                self.0.get(port, "/").ok().filter(|it| it.body == wanted || it.status.to_string() == wanted)
            });
        }

        fn replicas(&self, service: &str) -> String {
            self.skep(&format!("service ls -f name=shop_{service} --format {{{{.Replicas}}}}"))
                .ok()
                .trim()
                .to_owned()
        }

        fn rotate(&self, flags: &[&str]) -> Ran {
            let arguments = [&["secret", "update", "--update-from", "-", "users"], flags].concat();
            self.0.skep_with_input(&arguments, "ann:second")
        }
    }

    #[test]
    fn a_failed_hotfix_changes_no_setting() {
        let shop = Shop::new();
        let up = |version, web: &str| {
            let report = format!(
                "image: busybox, command: [echo, 'report {version}'], deploy: {{mode: replicated-job}}"
            );
            let report = format!("report: {{{report}, depends_on: [web], x-skep: {{schedule: '@yearly'}}}}");
            shop.up(
                version,
                &format!("web: {{<<: *app, {web}}}, worker: {{<<: *app, depends_on: [web]}}, {report}"),
            )
        };
        up(1, &format!("{PRIVATE_SITE}, ports: ['8001:80']")).ok();
        shop.skep("stop shop_worker").ok();
        shop.skep("service scale shop_web=2").ok();

        let failed = up(2, &format!("{SITE}, ports: ['8002:80'], {FAILING_STEP}"));
        assert_eq!(failed.code, 6, "{failed:?}");
        for warning in ["http://test loses a restriction", "by hand: replicas 2 -> 1"] {
            assert!(failed.err.contains(warning), "{failed:?}");
        }
        shop.answers(80, "401");
        shop.answers(8001, "1");
        assert_eq!([shop.replicas("web"), shop.replicas("worker")], ["2/2", "0/0"]);
        assert!(shop.skep("job run shop_report").ok().contains("report 1"));
        shop.skep("start shop_worker").ok();
        assert_eq!(shop.skep("service exec shop_worker cat /index.html").ok(), "1");
        shop.skep("stop shop_worker").ok();

        up(3, &format!("{SITE}, ports: ['8002:80']")).ok();
        shop.answers(80, "3");
        shop.answers(8002, "3");
        until("the old port is closed", || shop.0.get(8001, "/").err());
        until("the surplus task has gone", || (shop.replicas("web") == "1/1").then_some(()));
        assert_eq!(shop.replicas("worker"), "1/1");
    }

    #[test]
    fn a_route_moves_with_its_maintenance_page_but_not_to_a_service_that_crashes() {
        let shop = Shop::new();
        shop.up(1, &format!("web: {{<<: *app, {SITE}}}")).ok();
        let failed = shop.up(2, &format!("web: *app, site: {{<<: *app, {SITE}, command: ['false']}}"));
        assert_eq!(failed.code, 3, "{failed:?}");
        assert!(shop.skep("stack history --format {{.Result}} shop").out.starts_with("failed"));
        shop.answers(80, "1");
        shop.skep("route pause test").ok();
        shop.up(3, &format!("web: *app, site: {{<<: *app, {SITE}}}")).ok();
        shop.answers(80, "503");
        shop.skep("route resume test").ok();
        shop.answers(80, "3");
    }

    #[test]
    fn rollbacks_keep_the_password_run_no_script_and_do_not_return() {
        let shop = Shop::new();
        let migrated = "depends_on: {migrate: {condition: service_completed_successfully}}";
        for (version, site) in [(1, SITE), (2, PRIVATE_SITE)] {
            let web = format!("web: {{<<: *app, {site}, ports: ['8001:80'], {migrated}}}");
            shop.up(version, &format!("migrate: *script, seed: {{<<: *script, {migrated}}}, {web}")).ok();
        }
        shop.skep("service rollback shop_web").ok();
        assert!(shop.skep("stack rollback shop").ok().contains("to revision 1"));
        assert!(shop.skep("stack rollback shop").failed().contains("a rollback has left"));
        shop.rotate(&[]).ok();
        shop.skep("secret purge users").ok();
        shop.skep("restart shop").ok();
        shop.answers(8001, "1");
        shop.answers(80, "401");
        shop.skep("stack rollback --lift-restrictions shop 1").ok();
        shop.answers(80, "1");
        assert_eq!(fs::read_to_string(shop.0.path("shop/runs/all")).unwrap(), "1122");
    }

    #[test]
    fn a_rotation_fails_with_its_step_unless_that_is_skipped() {
        let shop = Shop::new();
        let step = "pre_start: [{command: [busybox, grep, first, /run/secrets/users]}]";
        shop.up(1, &format!("web: {{<<: *app, secrets: [users], {step}}}")).ok();
        let failed = shop.rotate(&[]);
        assert!(failed.code == 6 && failed.err.contains("--skip-pre-start"), "{failed:?}");
        shop.rotate(&["--skip-pre-start"]).ok();
        assert!(shop.skep("service rollback shop_web").failed().contains("--restore-secrets"));
        assert_eq!(shop.skep("service exec shop_web cat /run/secrets/users").ok(), "ann:second");
    }

    #[test]
    fn a_successor_that_cannot_serve_stops_no_task() {
        let shop = Shop::new();
        shop.skep("network create -d overlay --subnet 172.20.0.0/24 lan").ok();
        let checked = "healthcheck: {test: [CMD, cat, /index.html], interval: 200ms}, \
                       deploy: {update_config: {order: start-first, monitor: 1ms}}";
        let fixed = "networks: {lan: {ipv4_address: 172.20.0.53}}";
        let services = format!("web: {{<<: *app, {checked}}}, dns: {{<<: *app, {fixed}}}");
        shop.up(1, &services).ok();
        let running = || shop.skep("ps -q").ok();
        let before = running();
        assert_eq!(shop.skep("service update --entrypoint false shop_web").code, 6);
        assert_eq!(shop.skep("service update --mount-add type=bind,src=/missing,dst=/x shop_dns").code, 6);
        assert_eq!(running(), before);

        shop.up(2, &services).ok();
        assert_eq!(shop.skep("service exec shop_dns wget -qO- 172.20.0.53").ok(), "2");
    }

    #[test]
    fn the_command_says_when_the_old_version_returns_to_data_that_the_new_one_has_opened() {
        let shop = Shop::new();
        let db = |command: &str| {
            format!(
                "db: {{image: busybox, command: [sh, -c, '{command}'], init: true, restart: always, \
                 volumes: [rows:/rows], healthcheck: {{test: [CMD, cat, /ready], interval: 200ms, retries: 100}}}}"
            )
        };
        shop.up(1, &db("echo >/ready; sleep 600")).ok();
        let failed = shop.up(2, &db("echo >/rows/new; sleep 3; exit 1")).failed();
        assert!(failed.contains("had started on this service's data"), "{failed}");
        until("the old version runs", || (shop.replicas("db") == "1/1").then_some(()));
    }

    #[test]
    fn start_replaces_only_the_replica_that_is_down() {
        let shop = Shop::new();
        shop.up(1, "web: {<<: *app, restart: 'no', deploy: {replicas: 2, update_config: {monitor: 1ms}}}")
            .ok();
        let before = shop.skep("ps -q").ok();
        let (killed, spared) = before.split_once('\n').unwrap();
        shop.skep(&format!("kill {killed}")).ok();
        until("one replica is down", || (shop.replicas("web") == "1/2").then_some(()));
        shop.skep("start shop").ok();
        assert_eq!(shop.replicas("web"), "2/2");
        assert!(shop.skep("ps -q").ok().contains(spared));
    }

    #[test]
    fn an_update_that_waits_for_a_release_which_was_rolled_back_says_what_helps() {
        let shop = Shop::new();
        let worker = "worker: {<<: *app, depends_on: [web]}";
        shop.up(1, &format!("web: *app, {worker}")).ok();
        shop.up(2, &format!("web: {{<<: *app, {FAILING_STEP}}}, {worker}")).failed();
        shop.skep("service rollback shop_web").ok();
        let update = || shop.skep("service update --env-add A=1 shop_worker");
        assert!(update().failed().contains("skep service rollback shop_worker"));
        shop.skep("service rollback shop_worker").ok();
        update().ok();
        assert_eq!(shop.skep("service exec shop_worker cat /index.html").ok(), "1");
    }
}
