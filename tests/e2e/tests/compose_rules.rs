//! Tests that the services of `skep up` behave as under Compose.

#[cfg(test)]
mod tests {
    use skep_harness::{Cluster, Host, Ran, until};

    const BUSYBOX: &str = "image: busybox, init: true";

    fn host() -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        host
    }

    fn up(host: &Host, flags: &[&str], file: &str) -> Ran {
        host.skep_with_input(&[&["up", "--name", "app", "-f", "-"], flags].concat(), file)
    }

    fn shell(host: &Host, service: &str, script: &str) -> Ran {
        host.skep(&["service", "exec", service, "sh", "-c", script])
    }

    #[test]
    fn peers_become_healthy_through_each_other_and_keep_their_names() {
        let host = host();
        let peer = |own: &str, other: &str| {
            format!(
                "{own}: {{{BUSYBOX}, command: [busybox, httpd, -f, -h, /etc], environment: {{FILE: 'b-{{{{ .Extension }}}}'}}, \
                 healthcheck: {{test: 'wget -qO- {other}/hostname', interval: 200ms, retries: 500}}, deploy: {{update_config: {{monitor: 1ms}}}}}}"
            )
        };
        let web =
            format!("web: {{{BUSYBOX}, command: [busybox, httpd, -f, -h, /etc], scale: 2, restart: always}}");
        up(&host, &[], &format!("services: {{{}, {}, {web}}}", peer("one", "two"), peer("two", "app-one-1")))
            .ok();
        host.skep(&["restart", "app_one"]).ok();
        shell(&host, "app_one", "wget -O- one/hostname 2>&1 | grep -F \"($(busybox hostname -i):80)\"").ok();
        let seen = shell(
            &host,
            "app_one",
            "busybox hostname; echo $FILE; ls /.dockerenv; wget -qO- app-web-2/hostname app-web-1/hostname",
        );
        assert_eq!(seen.ok(), "app-one-1\nb-{{ .Extension }}\n/.dockerenv\napp-web-2\napp-web-1\n");
    }

    #[test]
    fn a_program_can_listen_on_its_own_name_at_once_and_is_listed_as_in_compose() {
        let host = host();
        let server = |key: &str, more: &str| {
            // Busybox's servers take only numeric addresses.
            let listen =
                format!("exec httpd -f -p $$(nslookup -type=a {key}. | sed -n \"s/^Address: //p\"):5672");
            format!(
                "{key}: {{{BUSYBOX}, command: [sh, -c, '{listen}'], restart: 'no', \
                 deploy: {{update_config: {{monitor: 1ms}}}}, {more}}}"
            )
        };
        let (plain, published) =
            (server("queue", ""), server("git", "ports: [':2222:22'], networks: [default, back]"));
        up(&host, &[], &format!("services: {{{plain}, {published}}}\nnetworks: {{back: }}")).ok();

        let labels =
            ["-f", "label=com.docker.compose.project=app", "-f", "label=com.docker.compose.service=git"];
        let container = host.skep(&[&["ps", "-q"], &labels[..]].concat()).ok();
        let networks =
            host.skep(&["inspect", "-f", "{{json .NetworkSettings.Networks}}", container.trim()]).ok();
        assert!(networks.contains("app_default") && !networks.contains("ingress"), "{networks}");
    }

    #[test]
    fn a_task_that_has_never_been_healthy_serves_and_is_not_killed() {
        let host = host();
        let file = format!(
            "services: {{db: {{{BUSYBOX}, command: [busybox, httpd, -f, -h, /etc], ports: ['8080:80'], \
             healthcheck: {{test: 'ls /imported', interval: 100ms, retries: 1}}}}}}"
        );
        let detached = up(&host, &["-d"], &file);
        assert!(detached.code == 0 && detached.err.contains("which fails"), "{detached:?}");
        assert_eq!(up(&host, &["--timeout", "1ms"], &file).code, 4);
        until("the reason", || {
            host.skep(&["why", "app_db"]).out.contains("which fails: ls: /imported").then_some(())
        });
        assert!(host.skep(&["doctor"]).out.contains("app_db has never been healthy"));
        until("an answer", || host.get(8080, "/hostname").ok().filter(|it| it.status == 200));
        shell(&host, "app_db", "echo > /imported").ok();
        up(&host, &[], &file).ok();
        assert_eq!(host.skep(&["service", "ps", "-q", "app_db"]).ok().lines().count(), 1);
    }

    #[test]
    fn a_crash_on_a_new_volume_is_restarted_beside_a_site_and_not_beside_an_idle_sidecar() {
        let common = "image: busybox, volumes: [files:/files], stop_signal: KILL, deploy: {update_config: {monitor: 1ms}}";
        let work = "sleep 0.1; echo > /files/upload; until test -e /fail; do sleep 0.1; done; busybox rm /fail; exit 1";
        let crashed_beside = |command: &str, ready: &str| {
            let host = host();
            let file = format!(
                "services: {{web: {{{common}, command: {command}}}, worker: {{{common}, command: [sh, -c, '{work}']}}}}\nvolumes: {{files: }}"
            );
            up(&host, &[], &file).ok();
            until("the other one is up", || (shell(&host, "app_web", ready).code == 0).then_some(()));
            shell(&host, "app_worker", "echo > /fail");
            host
        };
        let host = crashed_beside("[busybox, httpd, -f, -h, /etc]", "wget -qO- 127.0.0.1/hostname");
        until("it is back", || {
            (host.skep(&["service", "ps", "-q", "app_worker"]).ok().lines().count() == 2).then_some(())
        });
        let host = crashed_beside("[sleep, '600']", "true");
        until("it has ended", || host.skep(&["why", "app_worker"]).out.contains("half filled").then_some(()));
    }

    #[test]
    fn a_slow_first_import_that_fails_is_not_restarted_and_a_server_that_crashes_is() {
        let host = host();
        let service = |key: &str, first: &str| {
            format!(
                "{key}: {{image: busybox, volumes: [/rows], stop_signal: KILL, deploy: {{update_config: {{monitor: 1ms}}}}, command: [sh, -c, \
                 'test -e /rows/schema && exec sleep 600; sleep 0.1; echo > /rows/schema; {first} until test -e /fail; do sleep 0.1; done; exit 3']}}"
            )
        };
        let serves = "busybox httpd -p 8000; sleep 3; echo > /fail;";
        up(&host, &[], &format!("services: {{{}, {}}}", service("db", ""), service("web", serves))).ok();
        host.skep(&["service", "exec", "app_db", "sh", "-c", "echo > /fail"]);
        until("it stays down", || {
            host.skep(&["why", "app_db"]).out.contains("is not restarted").then_some(())
        });
        until("the server is back", || {
            (host.skep(&["service", "ps", "-q", "app_web"]).ok().lines().count() == 2).then_some(())
        });
        assert_eq!(host.skep(&["service", "ps", "-q", "app_db"]).ok().lines().count(), 1);
    }

    #[test]
    fn without_a_policy_a_script_runs_once_and_a_failed_first_import_is_not_passed_over() {
        let host = host();
        let seed = "services: {seed: {image: busybox, command: ['true']}}";
        for _ in 0..2 {
            let seeded = up(&host, &[], seed);
            assert!(seeded.code == 0 && seeded.err.is_empty(), "{seeded:?}");
            until("it is done", || {
                host.skep(&["why", "app_seed"]).out.contains("1 of 1 tasks are complete").then_some(())
            });
        }
        assert_eq!(host.skep(&["service", "ps", "-q", "app_seed"]).ok().lines().count(), 1);

        // As PostgreSQL's image does, it skips its import if it finds files.
        let import = "test -e /rows/schema && exec sleep 600; sleep 0.1; echo half > /rows/schema; exit 3";
        let file = format!(
            "services: {{db: {{image: busybox, command: [sh, -c, '{import}'], volumes: [rows:/rows]}}}}\nvolumes: {{rows: }}"
        );
        let failed = up(&host, &[], &file);
        assert!(failed.code == 3 && failed.err.contains("half filled"), "{failed:?}");
        assert_eq!(host.skep(&["service", "ps", "-q", "app_db"]).ok().lines().count(), 1);
        for file in [file.clone(), file.replace("exit 3", "exec sleep 600")] {
            let refused = up(&host, &[], &file);
            assert!(refused.code == 8 && refused.err.contains("half-filled:app_db"), "{refused:?}");
        }
        host.skep(&["down", "app"]).ok();
        let corrected = file.replace("half", "whole").replace("exit 3", "exec sleep 600");
        let refused = up(&host, &[], &corrected).failed();
        let advice = refused.split('"').find_map(|part| part.strip_prefix("skep volume rm")).expect(&refused);
        host.skep(&Vec::from_iter(["volume", "rm"].into_iter().chain(advice.split_whitespace()))).ok();
        up(&host, &[], &corrected).ok();
        until("the whole import", || {
            shell(&host, "app_db", "cat /rows/schema").out.eq("whole\n").then_some(())
        });
    }

    #[test]
    fn a_crash_and_a_reboot_keep_the_files_of_a_container_and_a_new_release_does_not() {
        let mut host = host();
        let file = "services: {cache: {image: busybox, command: [sh, -c, 'printf x >> /starts; until busybox rm /crash; do sleep 0.1; \
                    done; exit 1'], stop_signal: KILL, deploy: {restart_policy: {delay: 100ms}, update_config: {monitor: 1ms}}}}";
        let until_started = |host: &Host, starts: &str| {
            until(starts, || {
                (host.skep(&["service", "exec", "app_cache", "cat", "/starts"]).out == starts).then_some(())
            });
        };
        up(&host, &[], file).ok();
        host.skep(&["service", "exec", "app_cache", "busybox", "touch", "/crash"]);
        until_started(&host, "xx");
        host.kill_everything();
        host.start();
        until_started(&host, "xxx");
        host.skep(&["restart", "app_cache"]).ok();
        until_started(&host, "xxxx");
        up(&host, &["--force-recreate"], file).ok();
        until_started(&host, "x");
    }

    #[test]
    fn start_brings_back_a_dead_replica_and_a_dead_global_task() {
        let host = host();
        let server = "image: skep/whoami, restart: 'no'";
        let quick = "update_config: {monitor: 1ms}";
        let file = format!(
            "services: {{web: {{{server}, deploy: {{replicas: 2, {quick}}}}}, agent: {{{server}, deploy: {{mode: global, {quick}}}}}}}"
        );
        let skep = |line: &str| host.skep(&Vec::from_iter(line.split(' '))).ok();
        up(&host, &[], &file).ok();
        for service in ["app_web", "app_agent"] {
            let containers = skep(&format!("ps -q -f name={service}"));
            skep(&format!("kill {}", containers.lines().next().unwrap()));
            until("the task has failed", || {
                skep(&format!("service ps {service}")).contains("Failed").then_some(())
            });
        }
        let survivor = skep("ps -q");
        skep("start app");
        let all = skep("ps -q");
        assert!(all.lines().count() == 3 && all.contains(survivor.trim()), "{all}");
    }

    #[test]
    fn start_brings_back_a_server_but_repeats_no_migration() {
        let host = host();
        let file = |migration: &str| {
            format!(
                "services: {{migrate: {{image: busybox, command: ['{migration}'], deploy: {{update_config: {{monitor: 1ms}}}}}}, \
                 web: {{image: skep/whoami, restart: 'no', environment: {{V: '{migration}'}}, \
                 depends_on: {{migrate: {{condition: service_completed_successfully}}}}, deploy: {{update_config: {{monitor: 1ms}}}}}}}}"
            )
        };
        let skep = |line: &str| host.skep(&Vec::from_iter(line.split(' ')));
        let runs = || skep("service ps -q app_migrate").ok().lines().count();
        let web = || skep("ps -q -f name=app_web").ok();
        up(&host, &[], &file("true")).ok();
        skep(&format!("kill {}", web().trim())).ok();
        until("doctor names it", || skep("doctor").out.contains("app_web has failed").then_some(()));
        for line in ["start app", "restart app"] {
            skep(line).ok();
            assert_eq!((web().lines().count(), runs()), (1, 1));
        }
        assert_eq!(up(&host, &[], &file("false")).code, 6);
        skep("stop app").ok();
        skep("start app").ok();
        assert_eq!((web().lines().count(), runs()), (1, 2));
    }

    #[test]
    fn a_static_address_stays_with_its_service_on_any_node() {
        let cluster = Cluster::new(1, 1);
        (0..2).for_each(|number| cluster.host(number).import_busybox("busybox"));
        let host = cluster.host(0);
        for (version, node) in [1, 1, 0, 1].into_iter().enumerate() {
            let on = |node| {
                format!(
                    "restart: always, deploy: {{placement: {{constraints: [node.hostname==host{node}]}}, update_config: {{monitor: 1ms}}}}"
                )
            };
            let file = format!(
                "services: {{dns: {{{BUSYBOX}, hostname: v{version}, command: [busybox, httpd, -f, -h, /etc, -p, '172.28.0.2:80'], {}, \
                 networks: {{default: {{ipv4_address: 172.28.0.2}}}}}}, client: {{{BUSYBOX}, command: [sleep, '600'], {}}}}}\n\
                 networks: {{default: {{ipam: {{config: [{{subnet: 172.28.0.0/24}}]}}}}}}",
                on(node),
                on(0)
            );
            up(host, &[], &file).ok();
            let ask = format!("busybox timeout 5 wget -qO- 172.28.0.2/hostname v{version}/hostname");
            until("the new task answers", || {
                (shell(host, "app_client", &ask).out == format!("v{version}\n").repeat(2)).then_some(())
            });
        }
        assert!(host.skep(&["service", "scale", "app_dns=2"]).failed().contains("needs one replica"));
    }
}
