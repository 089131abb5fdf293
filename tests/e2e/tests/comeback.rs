//! Tests that outages are reported by their symptoms, and that an application returns by itself.

#[cfg(test)]
pub(crate) mod tests {
    use std::fs;
    use std::process::Command;
    use std::time::{Duration, SystemTime};

    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;
    use skep_harness::{Cluster, Host, Load, Ran, until};

    /// Deploys the project `shop`. Its services may merge `*quick`.
    pub(crate) fn up(host: &Host, services: &str) {
        let quick = "{image: busybox, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1ms}}}";
        fs::create_dir_all(host.path("shop")).unwrap();
        fs::write(host.path("shop/compose.yml"), format!("x-quick: &quick {quick}\nservices:{services}"))
            .unwrap();
        skep(host, "up").ok();
    }

    pub(crate) fn skep(host: &Host, line: &str) -> Ran {
        host.skep_at(&host.path("shop"), line)
    }

    pub(crate) fn host_with_busybox() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host
    }

    #[test]
    fn after_a_power_cut_the_site_waits_for_its_database_and_the_downtime_is_told() {
        let mut host = host_with_busybox();
        let services = r#"
  db:
    <<: *quick
    command: [sh, -c, "busybox rm -f /index.html; sleep 4; echo rows >/index.html; exec busybox httpd -f -h /"]
    healthcheck: {test: [CMD, cat, /index.html], interval: 200ms, start_period: 1m, start_interval: 200ms}
    restart: always
  web:
    <<: *quick
    command: [sh, -c, "printf s >>/log/starts; sleep 0.5; wget -qO- http://db >>/log/starts && exec sleep 600"]
    volumes: [./log:/log]
    depends_on: {db: {condition: service_healthy}}
    restart: on-failure:1
"#;
        up(&host, services);
        let (sign, starts) = (host.path("data/last-seen.json"), host.path("shop/log/starts"));
        let until_served = |times| {
            until("the site has its rows", || {
                fs::read_to_string(&starts).ok().filter(|it| it.matches("rows").count() == times)
            })
        };
        until_served(1);
        let text = until("the host has noted its services", || {
            fs::read_to_string(&sign).ok().filter(|it| it.contains("shop_web"))
        });
        host.kill_everything();
        // This host shares its kernel, which has not restarted.
        fs::write(sign, text.replace(r#""boot":""#, r#""boot":"earlier "#)).unwrap();
        host.start();
        assert_eq!(until_served(2), "srows\nsrows\n");
        for command in ["doctor", "events --since 10m --until 0s --filter event=boot"] {
            let said = skep(&host, command);
            assert!(
                said.out.contains("without a shutdown") && said.out.contains("tasks of shop_db, shop_web"),
                "{said:?}"
            );
        }
    }

    #[test]
    fn a_server_that_has_exited_and_workers_that_are_killed_show_in_every_view() {
        let host = host_with_busybox();
        let services = r#"
  web: {<<: *quick, command: [sh, -c, "busybox httpd; until busybox rm /end; do sleep 0.2; done"], ports: ["8080:80"], restart: on-failure}
  pool: {<<: *quick, command: [sleep, "600"], mem_limit: 16m, memswap_limit: 16m, restart: always}
  report: {<<: *quick, command: [sh, -c, "until [ -e /end ]; do sleep 0.2; done; echo no orders; exit 3"], restart: "no", deploy: {mode: replicated-job}, x-skep: {schedule: "@yearly"}}
"#;
        up(&host, services);
        skep(&host, "job run -d shop_report").ok();
        let before = skep(&host, "doctor").code;
        skep(&host, "exec -T web busybox touch /end");
        skep(&host, "exec -T pool busybox dd if=/dev/zero of=/dev/null bs=64M count=1").failed();
        until("the stack is down", || {
            skep(&host, "stack ls").ok().contains("down: service shop_web is down").then_some(())
        });
        until("the kill is known", || {
            skep(&host, "why shop_pool").out.contains("killed 1 of its processes").then_some(())
        });
        assert!(skep(&host, "why shop").out.contains("2 of 3 services are not in the requested state"));
        let doctor = skep(&host, "doctor");
        assert!(doctor.out.contains("FAULT  shop_web: service shop_web has exited"), "{doctor:?}");
        assert!(doctor.out.contains("service shop_pool runs out of memory"), "{doctor:?}");
        assert_eq!((doctor.code, skep(&host, "doctor --strict").code), (before, 1));
        assert!(skep(&host, "events --since 10m --until 0s --filter event=oom").ok().contains("shop_pool"));
        skep(&host, "start shop").ok();
        assert!(!skep(&host, "stack ls").ok().contains("down"));
        let web = skep(&host, "ps -q -f name=shop_web").ok();
        for (command, state) in [("pause", "is paused"), ("unpause", "shop_web is ok")] {
            host.skep(&[command, web.trim()]).ok();
            until("why follows", || skep(&host, "why shop_web").out.contains(state).then_some(()));
            assert_eq!(skep(&host, "stack ls").ok().contains("down"), command == "pause");
        }
        let report = skep(&host, "ps -q -f name=shop_report").ok();
        host.skep(&["exec", report.trim(), "busybox", "touch", "/end"]);
        until("the job is quoted", || {
            skep(&host, "doctor").out.contains("its last line: no orders").then_some(())
        });
    }

    #[test]
    fn an_unhealthy_task_that_is_left_running_is_reported_until_it_recovers() {
        let host = host_with_busybox();
        let services = r#"
  web: {<<: *quick, command: [sleep, "600"], restart: "no", healthcheck: {test: "! busybox cat /sick", interval: 200ms}}
"#;
        up(&host, services);
        let container = skep(&host, "ps -q").ok();
        skep(&host, "exec -T web busybox touch /sick").ok();
        until("the stack is down", || {
            skep(&host, "stack ls").ok().contains("shop_web is down").then_some(())
        });
        assert!(skep(&host, "why shop_web").out.contains("is failing: its health check fails"));
        assert!(
            skep(&host, "doctor").out.contains("FAULT  shop_web: a task of service shop_web is unhealthy")
        );
        let unchanged = skep(&host, "up --pull never");
        assert!(
            unchanged.err.contains("service shop_web is not ready: its health check fails"),
            "{unchanged:?}"
        );

        skep(&host, "exec -T web busybox rm /sick").ok();
        until("it has recovered", || {
            skep(&host, "why shop_web").out.contains("shop_web is ok").then_some(())
        });
        assert_eq!(skep(&host, "ps -q").ok(), container);
    }

    #[test]
    fn a_database_keeps_its_clients_while_only_its_daemon_is_silent() {
        let mut cluster = Cluster::new(1, 1);
        cluster.host(0).import_busybox("busybox");
        let services = r#"
  db:
    image: skep/whoami
    volumes: [rows:/rows]
    configs: [settings]
    x-skep: {http: "http://test"}
    deploy: {placement: {constraints: [node.hostname == host1]}}
  web: {<<: *quick, command: [sleep, "600"]}
volumes: {rows: }
configs: {settings: {content: fast}}
"#;
        up(cluster.host(0), services);
        assert!(skep(cluster.host(0), "doctor").out.contains("service shop_db waits for a manager"));
        cluster.host_mut(1).kill_daemon();
        let host = cluster.host(0);
        let ask = || skep(host, "exec -T web busybox timeout 3 wget -qO- http://db");
        until("its successor waits", || {
            skep(host, "service ps shop_db").ok().contains("Pending").then_some(())
        });
        for _ in 0..10 {
            ask().ok();
            assert_eq!(host.get(80, "/").unwrap().status, 200);
            std::thread::sleep(Duration::from_millis(200));
        }
        cluster.set_cut(1, true);
        until("connections are refused instead of hanging", || ask().err.contains("refused").then_some(()));
        cluster.set_cut(1, false);
        cluster.host_mut(1).start();
    }

    #[test]
    fn the_images_of_forgotten_releases_go_but_not_those_of_users_or_of_data() {
        let mut host = host_with_busybox();
        let release = |number: u32| {
            let build = format!(r#"{{dockerfile_inline: "FROM busybox\nENV RELEASE={number}"}}"#);
            up(
                &host,
                &format!(
                    " {{web: {{<<: *quick, image: 'web:{number}', build: {build}, command: [sleep, '600']}}}}"
                ),
            );
        };
        (1..=2).for_each(release);
        skep(&host, "tag web:2 web:good").ok();
        skep(&host, "down").ok();
        let build = r#"{dockerfile_inline: "FROM busybox\nENV RELEASE=db"}"#;
        up(
            &host,
            &format!(
                " {{db: {{<<: *quick, image: 'web:db', build: {build}, volumes: ['rows:/rows'], command: [sleep, '600']}}}}\nvolumes: {{rows: }}"
            ),
        );
        skep(&host, "down").ok();
        release(9);
        let young = skep(&host, "image inspect -f {{.Id}} web:9").ok().replace("sha256:", "");
        skep(&host, "down").ok();
        (3..=4).for_each(release);
        host.stop_daemon();
        let configs = fs::read_dir(host.path("data/images/configs")).unwrap().map(|it| it.unwrap().path());
        for config in configs.filter(|path| !path.to_string_lossy().contains(young.trim())) {
            let file = fs::File::open(config).unwrap();
            file.set_modified(SystemTime::now() - Duration::from_secs(7200)).unwrap();
        }
        host.start();
        until("the first image is gone", || (skep(&host, "image inspect web:1").code != 0).then_some(()));
        skep(&host, "image inspect busybox web:good web:db web:9 web:3 web:4").ok();
    }

    #[test]
    fn replicas_spread_again_after_a_reboot_without_a_failed_request() {
        let mut cluster = Cluster::new(1, 1);
        up(
            cluster.host(0),
            " {web: {image: skep/whoami, x-skep: {http: 'http://test'}, deploy: {replicas: 2}}}",
        );
        let tasks_on = |host: &Host| host.skep(&["ps", "-q"]).ok().lines().count();
        // The second time, it has no tasks to wait for. Managers must hear of its shutdown all the same.
        for _ in 0..2 {
            cluster.host(1).skep(&["system", "drain"]).ok();
            cluster.host_mut(1).kill_everything();
            let status = skep(cluster.host(0), "node inspect -f {{.Status.Message}} host1").ok();
            assert!(status.contains("shut"), "{status}");
            assert_eq!(tasks_on(cluster.host(0)), 2);
            cluster.host_mut(1).start();
            cluster.until_ready();
        }
        let (host, other) = (cluster.host(0), cluster.host(1));
        let load = Load::start(&host.namespaces().host(), &[(host.namespaces().address(), 80).into()], 20);
        // The other host must have been steady for a minute.
        std::thread::sleep(Duration::from_secs(50));
        until("each host has one", || ([host, other].map(tasks_on) == [1, 1]).then_some(()));
        assert_eq!(load.count().1, [""; 0]);
    }

    #[test]
    fn a_database_waits_for_the_disk_of_its_path() {
        waits_for_its_disk("replicated", "shop_db.1");
    }

    #[test]
    fn a_global_service_waits_for_the_disk_of_its_path() {
        waits_for_its_disk("global", "shop_db");
    }

    fn waits_for_its_disk(mode: &str, user: &str) {
        let mut host = host_with_busybox();
        // The host's own directory is in memory, where nothing counts as data.
        let on_disk = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let (disk, point) = (on_disk.path().to_owned(), host.path("mnt"));
        fs::create_dir(&point).unwrap();
        let attach =
            || assert!(Command::new("mount").arg("--bind").args([&disk, &point]).status().unwrap().success());
        let detach = || assert!(Command::new("umount").arg("-l").arg(&point).status().unwrap().success());
        attach();
        let command = "[sh, -c, 'printf x >>/rows/starts; exec sleep 600']";
        up(
            &host,
            &format!(
                " {{db: {{<<: *quick, command: {command}, volumes: ['{}:/rows'], restart: always, deploy: {{mode: {mode}, update_config: {{monitor: 1ms}}}}}}}}",
                point.display()
            ),
        );
        until("it is data", || skep(&host, "volume ls --swarm").ok().contains(user).then_some(()));
        host.kill_everything();
        detach();
        host.start();
        until("it says why", || {
            skep(&host, "why shop_db").out.contains("nothing is mounted at").then_some(())
        });
        assert!(!point.join("starts").exists());
        attach();
        until("it is back", || (fs::read(disk.join("starts")).unwrap() == b"xx").then_some(()));
        detach();
    }

    #[test]
    fn a_global_service_keeps_its_anonymous_volume_until_it_is_removed_with_it() {
        let host = host_with_busybox();
        for release in ["a", "b"] {
            let command = format!("[sh, -c, 'printf {release} >>/rows/starts; exec sleep 600']");
            let deploy = "{mode: global, update_config: {monitor: 1ms}}";
            up(
                &host,
                &format!(" {{db: {{<<: *quick, command: {command}, volumes: [/rows], deploy: {deploy}}}}}"),
            );
            until("it is data", || skep(&host, "volume ls --swarm").ok().contains("shop_db").then_some(()));
        }
        until("it has both", || (skep(&host, "exec -T db cat /rows/starts").out == "ab").then_some(()));
        let change = |keys: &str| {
            let text = format!("services: {{db: {{{keys}}}}}\nvolumes: {{rows: }}");
            fs::write(host.path("shop/compose.override.yml"), text).unwrap();
        };
        change("environment: [A=1], deploy: {update_config: {order: start-first}}");
        let plan = skep(&host, "up --dry-run").ok();
        assert!(plan.contains("It has data at /rows, so an old task stops"), "{plan}");
        change("volumes: ['rows:/rows']");
        let (said, loss) =
            (skep(&host, "up"), "without the data that shop_db has in its anonymous volume at /rows");
        assert!(said.code == 8 && said.err.contains(loss), "{said:?}");
        skep(&host, "container prune -f").ok();
        skep(&host, "volume prune -f").ok();
        assert_eq!(skep(&host, "volume ls -q").ok().lines().count(), 1);
        skep(&host, "down").ok();
        for (keys, is_left) in
            [("", false), ("deploy: {mode: replicated}", true), ("volumes: ['rows:/rows']", true)]
        {
            change(keys);
            let plan = skep(&host, "up --dry-run").ok();
            assert_eq!(plan.contains(loss), is_left, "{plan}");
        }
        change("");
        skep(&host, "up").ok();
        skep(&host, "down --volumes --yes").ok();
        assert_eq!(skep(&host, "volume ls -q").ok().trim(), "");
    }

    #[test]
    fn names_resolve_while_the_daemon_hangs_or_is_dead() {
        let mut host = host_with_busybox();
        let services = r#"
  db: {image: skep/whoami, deploy: {update_config: {monitor: 1ms}}}
  web:
    <<: *quick
    command: [sh, -c, "while sleep 0.1; do wget -qO- http://db >/dev/null && printf x >>/log/answers; done"]
    volumes: [./log:/log]
"#;
        up(&host, services);
        let answers = host.path("shop/log/answers");
        let until_answered = |times| {
            let count = || fs::metadata(&answers).map_or(0, |file| file.len());
            let before = count();
            until("the site finds its database", || (count() > before + times).then_some(()));
        };
        let line = format!("skep\0fallback-dns\0{}", host.path("run").display());
        let fallbacks =
            || {
                let processes = fs::read_dir("/proc").unwrap().flatten().map(|entry| entry.path());
                Vec::from_iter(processes.filter(|it| {
                    fs::read(it.join("cmdline")).is_ok_and(|it| it.starts_with(line.as_bytes()))
                }))
            };
        // The fallback hears of changes once a second.
        until_answered(30);
        let first = until("it runs", || fallbacks().pop());
        kill(Pid::from_raw(host.daemon_pid().unwrap().cast_signed()), Signal::SIGSTOP).unwrap();
        until_answered(3);
        host.kill_daemon();
        until_answered(3);
        // Neither a daemon that dies at once, nor one that is locked, leaves a gap.
        host.start();
        host.kill_daemon();
        until_answered(3);
        host.start();
        until("it leads", || (skep(&host, "swarm update --autolock=true").code == 0).then_some(()));
        let key = skep(&host, "swarm unlock-key -q").ok();
        until("it is locked", || {
            host.kill_daemon();
            host.start();
            skep(&host, "info").out.contains("locked").then_some(())
        });
        until_answered(3);
        host.skep_with_input(&["swarm", "unlock"], &key).ok();
        until("the next daemon has its own", || {
            matches!(&fallbacks()[..], [only] if *only != first).then_some(())
        });
        skep(&host, "down").ok();
        until("it has ended", || fallbacks().is_empty().then_some(()));
    }

    #[test]
    fn a_full_disk_of_a_volume_is_a_fault() {
        let host = host_with_busybox();
        let root = host.path("").display().to_string();
        let shell = |line: &str| {
            assert!(Command::new("sh").args(["-ec", line]).current_dir(&root).status().unwrap().success())
        };
        shell("truncate -s 16M image; mkfs.ext4 -q image; mkdir disk; mount -o loop image disk");
        let command = "[sh, -c, 'cat /dev/zero >/rows/all; exec sleep 600']";
        up(&host, &format!(" {{db: {{<<: *quick, command: {command}, volumes: ['{root}disk:/rows']}}}}"));
        until("doctor names it", || {
            skep(&host, "doctor").out.contains(&format!("the disk at {root}disk has 0 of")).then_some(())
        });
        shell("umount -l disk");
    }

    #[test]
    fn a_service_returns_after_its_task_has_filled_the_disk_and_ended() {
        let mut host = Host::new();
        host.limit_disk(128);
        host.start();
        host.import_busybox("busybox");
        let program = "until test -e /fill; do sleep 0.1; done; cat /dev/zero >/junk";
        up(&host, &format!("\n  web: {{<<: *quick, restart: always, command: [sh, -c, '{program}']}}"));
        let first = skep(&host, "ps -q").ok();
        skep(&host, "exec -T web busybox touch /fill");
        until("another task runs", || {
            Some(skep(&host, "ps -q").out).filter(|id| !id.is_empty() && *id != first)
        });
    }
}
