//! Tests what `skep up` does and says when a deployed project has changed, or has not.

#[cfg(test)]
mod tests {
    use std::fs;

    use crate::comeback::tests::{host_with_busybox, skep, up};

    #[test]
    fn a_task_starts_with_its_configuration_after_the_checkout_is_gone() {
        let host = host_with_busybox();
        fs::create_dir_all(host.path("shop")).unwrap();
        fs::write(host.path("shop/app.conf"), "blue").unwrap();
        up(&host, "\n  web: {<<: *quick, command: [sleep, '600'], volumes: ['./app.conf:/app.conf:ro']}");
        fs::remove_dir_all(host.path("shop")).unwrap();
        host.skep(&["restart", "shop_web"]).ok();
        assert_eq!(host.skep(&["service", "exec", "shop_web", "cat", "/app.conf"]).ok(), "blue");
    }

    #[test]
    fn a_renamed_service_does_not_start_beside_its_former_self() {
        let host = host_with_busybox();
        up(
            &host,
            "\n  db: {<<: *quick, command: [sleep, '600'], volumes: ['rows:/data']}\nvolumes: {rows: {}}",
        );
        let file = host.path("shop/compose.yml");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace("db:", "pg:")).unwrap();
        let is_planned = |line| skep(&host, line).ok().contains("Needs consent (second-writer:shop_pg)");
        assert!(is_planned("up --dry-run") && !is_planned("up --dry-run --prune"));

        let refused = skep(&host, "up");
        assert!(refused.code == 8 && refused.err.contains("skep service rm shop_db"), "{refused:?}");
        assert_eq!(skep(&host, "service ls -q").ok().lines().count(), 1);
        skep(&host, "up --prune").ok();
    }

    #[test]
    fn a_service_that_is_updated_for_a_shared_config_is_named() {
        let host = host_with_busybox();
        up(
            &host,
            "\n  web: &web {<<: *quick, command: [sleep, '600'], configs: [c]}\n  worker: *web\nconfigs: {c: {content: blue}}",
        );
        let file = host.path("shop/compose.yml");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace("blue", "red")).unwrap();
        assert!(skep(&host, "up web").err.contains("service shop_worker: It is updated too"));
    }

    #[test]
    fn commands_say_what_they_have_left_as_it_was() {
        let host = host_with_busybox();
        fs::create_dir_all(host.path("shop")).unwrap();
        let write = |name: &str, text: &str| fs::write(host.path(&format!("shop/{name}")), text).unwrap();
        write("Dockerfile", "FROM busybox\nENV V=1");
        write("key", "old");
        up(
            &host,
            "\n  web: {<<: *quick, image: web, build: ., command: [sleep, '600'], secrets: [key]}\nsecrets: {key: {file: key}}",
        );
        write("key", "new");
        skep(&host, "up").ok();
        skep(&host, "secret purge shop_key").ok();
        assert!(
            skep(&host, "stack rollback shop").err.contains("nothing would change, because secret shop_key")
        );

        let is_warned =
            || skep(&host, "service run web busybox true").err.contains("runs in the deployed image");
        assert!(!is_warned());
        write("Dockerfile", "FROM busybox\nENV V=2");
        skep(&host, "build").ok();
        assert!(is_warned());

        skep(&host, "service create --name guest --network shop_default --replicas 0 -d busybox").ok();
        assert!(skep(&host, "down").err.contains("network shop_default stays"));
    }

    #[test]
    fn tasks_see_the_files_of_their_release_after_up_and_after_a_rollback() {
        let host = host_with_busybox();
        let build = |text: &str| {
            if host.path("shop/dist").exists() {
                fs::rename(host.path("shop/dist"), host.path(text)).unwrap();
                fs::remove_file(host.path(text).join("page")).unwrap();
            }
            fs::create_dir_all(host.path("shop/dist")).unwrap();
            fs::write(host.path("shop/dist/page"), text).unwrap();
        };
        let page = || skep(&host, "exec -T web cat /www/page").ok();
        build("good");
        let step = "pre_start: [{command: [busybox, grep, good, /www/page]}]";
        up(
            &host,
            &format!("\n  web: {{<<: *quick, command: [sleep, '600'], volumes: ['./dist:/www:ro'], {step}}}"),
        );
        build("good");
        skep(&host, "up").ok();
        assert_eq!(page(), "good");
        assert!(skep(&host, "up").ok().contains("is unchanged"));
        build("bad");
        assert!(skep(&host, "up").err.contains("pre_start"));
        skep(&host, "stack rollback shop").ok();
        assert_eq!(page(), "good");
    }

    #[test]
    fn after_a_stop_a_service_waits_for_the_database_of_its_migration() {
        let host = host_with_busybox();
        let services = r#"
  db:
    <<: *quick
    command: [sh, -c, "sleep 1; echo db >>/log/starts; echo >/ready; exec sleep 600"]
    healthcheck: {test: [CMD, cat, /ready], start_period: 1m, start_interval: 100ms}
    volumes: [./log:/log]
  migrate: {<<: *quick, command: [sh, -c, ':'], depends_on: {db: {condition: service_healthy}}}
  web:
    <<: *quick
    command: [sh, -c, "echo web >>/log/starts; exec sleep 600"]
    volumes: [./log:/log]
    depends_on: {migrate: {condition: service_completed_successfully}}
"#;
        up(&host, services);
        skep(&host, "stop").ok();
        skep(&host, "up").ok();
        assert_eq!(skep(&host, "exec -T web cat /log/starts").ok().trim(), "db\nweb\ndb\nweb");
    }

    #[test]
    fn a_plan_warns_of_shared_data_a_lost_database_and_an_open_alias() {
        let host = host_with_busybox();
        let services = "
  db: {<<: *quick, command: [sleep, '600'], volumes: ['./data:/data'], networks: [default]}
  web:
    <<: *quick
    command: [busybox, httpd, -f]
    depends_on: [db]
    networks: [default]
    x-skep: {http: ['http://${COMPOSE_PROJECT_NAME}.test', {url: 'http://${COMPOSE_PROJECT_NAME}.test/admin', allow: [10.0.0.1]}, '${COMPOSE_PROJECT_NAME}.internal']}
networks: {back: {}}";
        up(&host, services);
        assert!(
            skep(&host, "up --dry-run -p staging").ok().contains("same data as a service of another stack")
        );
        let file = host.path("shop/compose.yml");
        let deployed = fs::read_to_string(&file).unwrap();
        fs::write(
            &file,
            deployed.replace("depends_on: [db]", "ports: ['8080:80']").replace(", '${", ", 'http://${"),
        )
        .unwrap();
        let plan = skep(&host, "up --dry-run").ok();
        assert!(
            plan.contains("published without the restriction")
                && plan.contains("no longer served over HTTPS"),
            "{plan}"
        );
        let moved = deployed.replace("[default]", "[back]");
        fs::write(&file, moved.replace("http: [", "http: ['http://www.test', ")).unwrap();
        let plan = skep(&host, "up --dry-run").ok();
        assert!(
            plan.contains("tasks of shop_web will not reach it")
                && plan.contains("www.test/admin would be open"),
            "{plan}"
        );
    }

    #[test]
    fn an_upload_to_a_single_replica_ends_within_its_grace_period() {
        let host = host_with_busybox();
        up(
            &host,
            "\n  web: {<<: *quick, command: [busybox, httpd, -f], stop_grace_period: 1m, volumes: ['./cgi:/cgi-bin'], x-skep: {http: 'http://a.test'}}",
        );
        let script =
            "#!/bin/sh\necho >/cgi-bin/begun; sleep 4; printf 'Content-Type: text/plain\\n\\nstored'";
        host.skep_with_input(
            &["exec", "-T", "shop_web", "sh", "-c", "cat >/cgi-bin/slow; busybox chmod 755 /cgi-bin/slow"],
            script,
        )
        .ok();
        let upload = "run --rm --network host busybox wget -qO- --post-data x --header Host:a.test http://127.0.0.1/cgi-bin/slow";
        std::thread::scope(|scope| {
            let answer = scope.spawn(|| skep(&host, upload));
            skep_harness::until("the request is open", || host.path("shop/cgi/begun").exists().then_some(()));
            skep(&host, "restart web").ok();
            assert_eq!(answer.join().unwrap().ok(), "stored");
        });
    }
}
