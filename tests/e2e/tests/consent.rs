//! Tests that the managers guard a project in the same way, whichever client changes it.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use skep_harness::{Host, Ran, until, workspace};

    use crate::comeback::tests::{host_with_busybox, skep, up};

    const DATABASE: &str =
        "\n  db: {<<: *quick, command: [sleep, '600'], volumes: ['rows:/data']}\nvolumes: {rows: {}}";
    const SITE: &str = "
  web: {<<: *quick, command: [busybox, httpd, -f], x-skep: {http: [{url: 'http://shop.test', port: 80}]}}
  admin:
    <<: *quick
    command: [busybox, httpd, -f]
    x-skep: {http: [{url: 'http://shop.test/admin', port: 80, allow: [10.0.0.1]}]}";

    fn edit(host: &Host, old: &str, new: &str) {
        let file = host.path("shop/compose.yml");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace(old, new)).unwrap();
    }

    fn docker(host: &Host, line: &str) -> Ran {
        host.docker(&host.path("shop"), &Vec::from_iter(line.split(' ')))
    }

    /// Runs a statement with `client`, which is one of Docker's SDK for Python. Returns what it has printed.
    fn python(host: &Host, statement: &str) -> String {
        let script =
            format!("import docker, sys; client = docker.DockerClient('unix://' + sys.argv[1]); {statement}");
        let mut command = Command::new("python3");
        command
            .args(["-c", &script])
            .arg(host.socket())
            .env("PYTHONPATH", workspace().join("target/clients/python"));
        host.enter(&mut command);
        let output = command.output().unwrap();
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    }

    fn services(host: &Host) -> String {
        skep(host, "service ls --format {{.Name}}={{.Replicas}}").ok()
    }

    #[test]
    fn a_script_gets_an_exit_code_and_a_consent_covers_only_what_it_names() {
        let host = host_with_busybox();
        up(&host, &format!("{SITE}{DATABASE}"));
        let before = services(&host);
        let by_flag = skep(&host, "up --scale db=2");
        assert!(by_flag.code == 8 && by_flag.err.contains("--consent shared-volume:shop_db."), "{by_flag:?}");
        edit(&host, "db:", "pg:");
        for (line, consent) in [
            ("up", "second-writer:shop_pg"),
            ("stack deploy -c compose.yml shop", "second-writer:shop_pg"),
            ("up --consent second-writer:shop_db", "second-writer:shop_pg"),
            ("service scale shop_db=2", "shared-volume:shop_db"),
            ("service update --replicas 2 shop_db", "shared-volume:shop_db"),
            ("node drain self", "stranded:shop_admin,stranded:shop_db,stranded:shop_web"),
        ] {
            let refused = skep(&host, line);
            assert!(
                refused.code == 8 && refused.err.contains(&format!("--consent {consent}.")),
                "{line}: {refused:?}"
            );
        }
        assert_eq!(services(&host), before);
        skep(&host, "service rm shop_admin").ok();
        skep(&host, "--consent shared-volume:shop_db service scale shop_db=2").ok();
        assert_eq!(services(&host), "shop_db=2/2\nshop_web=1/1\n");
    }

    #[test]
    fn a_restricted_route_stays_closed_when_its_service_is_removed_alone() {
        let host = host_with_busybox();
        let routes = || skep(&host, "route ls").ok();
        up(&host, SITE);
        let whole = fs::read_to_string(host.path("shop/compose.yml")).unwrap();
        let removed = skep(&host, "down admin");
        assert!(removed.code == 0 && removed.err.contains("with the same restriction"), "{removed:?}");
        assert!(
            routes().lines().any(|line| line.contains("shop.test/admin") && line.contains("shop_web")),
            "{}",
            routes()
        );

        fs::write(host.path("shop/compose.yml"), whole.split("\n  admin:").next().unwrap()).unwrap();
        assert!(skep(&host, "up").failed().contains("--consent opened-route:shop_web"));
        skep(&host, "down").ok();
        assert_eq!(services(&host), "");
    }

    #[test]
    fn a_terminal_is_asked() {
        let host = host_with_busybox();
        up(&host, DATABASE);
        for (answer, code, wanted) in [("n", 8, "shop_db=1/1\n"), ("y", 0, "shop_db=2/2\n")] {
            let binary = skep_harness::skep_binary().display();
            let line = format!("{binary} -H unix://{} service scale shop_db=2", host.socket().display());
            let mut command = Command::new("sh");
            command
                .args(["-c", &format!("echo {answer} | script -qec '{line}' /dev/null")])
                .env("HOME", host.path(""));
            host.enter(&mut command);
            let output = command.output().unwrap();
            let shown = String::from_utf8_lossy(&output.stdout);
            assert!(
                shown.contains("Go ahead anyway? [y/N]") && output.status.code() == Some(code),
                "{shown}"
            );
            assert_eq!(services(&host), wanted);
        }
    }

    #[test]
    fn dockers_clients_get_the_same_refusals_and_consent_by_a_label() {
        let host = host_with_busybox();
        up(&host, &format!("{SITE}{DATABASE}"));
        let before = services(&host);
        let line = "service scale -d shop_db=2";
        assert!(docker(&host, line).failed().contains(skep(&host, line).err.trim()));
        assert!(python(&host, "client.services.get('shop_db').scale(2)").contains("shared-volume:shop_db"));
        edit(&host, "db:", "pg:");
        let deploy = "stack deploy --detach=true --resolve-image never -c compose.yml shop";
        assert!(docker(&host, deploy).failed().contains("second-writer:shop_pg"));
        until("the other services have their tasks", || (services(&host) == before).then_some(()));

        docker(&host, "service update -d --no-resolve-image --label-add skep.consent=shared-volume shop_db")
            .ok();
        docker(&host, line).ok();

        // The restricted route of the pruned service stays closed, and does not keep the stack from being removed.
        edit(&host, "pg:", "db:");
        edit(&host, "  admin:", "  other:");
        let pruned = docker(&host, &deploy.replace("deploy", "deploy --prune"));
        assert!(pruned.code == 0 && !pruned.err.contains("opened-route"), "{pruned:?}");
        assert!(skep(&host, "route ls").ok().contains("shop.test/admin"));
        docker(&host, "stack rm shop").ok();
    }

    #[test]
    fn dockers_clients_drop_no_data_route_or_schedule_and_revive_no_secret() {
        let host = host_with_busybox();
        fs::create_dir_all(host.path("shop")).unwrap();
        fs::write(host.path("shop/key"), "leaked").unwrap();
        let others = "
  db: {<<: *quick, command: [sleep, '600'], volumes: [/data], environment: {V: one}, secrets: [key]}
  report: {image: busybox, command: ['true'], deploy: {mode: replicated-job}, x-skep: {schedule: '@yearly'}}
secrets: {key: {file: key}}";
        up(&host, &format!("{SITE}{others}"));
        let shown = |field: &str, name: &str| {
            skep(&host, &format!("service inspect -f {{{{.Spec.{field}}}}} {name}")).ok()
        };
        let extensions = || [shown("Routes", "shop_web"), shown("Schedule", "shop_report")];
        let before = extensions();
        assert_eq!(python(&host, "client.services.get('shop_web').scale(2)"), "");
        assert_eq!(python(&host, "client.services.get('shop_report').update(env=['A=1'])"), "");
        assert_eq!(extensions(), before);

        skep(&host, "exec -T db busybox touch /data/row").ok();
        until("the data is recorded", || {
            skep(&host, "volume ls --swarm").ok().contains("shop_db.1").then_some(())
        });
        edit(&host, "V: one", "V: two");
        let deploy = "stack deploy --detach=true --resolve-image never -c compose.yml shop";
        docker(&host, deploy).ok();
        until("it runs anew", || skep(&host, "exec -T db busybox env").out.contains("V=two").then_some(()));
        assert_eq!(skep(&host, "exec -T db busybox ls /data").ok(), "row\n");
        assert_eq!(extensions(), before);

        host.skep_with_input(&["secret", "update", "--update-from", "-", "shop_key"], "new").ok();
        until("the old content is purged", || (skep(&host, "secret purge shop_key").code == 0).then_some(()));
        assert!(docker(&host, deploy).failed().contains("was purged"));
    }
}
