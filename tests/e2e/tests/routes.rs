//! Tests routes, their certificates and canaries with real containers and clients.

#[cfg(test)]
#[path = "routes/certificates.rs"]
mod certificates;
#[cfg(test)]
#[path = "routes/clients.rs"]
mod clients;
#[cfg(test)]
#[path = "routes/front.rs"]
mod front;
#[cfg(test)]
#[path = "routes/handover.rs"]
mod handover;
#[cfg(test)]
#[path = "routes/plain_releases.rs"]
mod plain_releases;
#[cfg(test)]
#[path = "routes/traefik.rs"]
mod traefik;
#[cfg(test)]
#[path = "routes/without_managers.rs"]
mod without_managers;

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, Host, eventually, example, skep_binary, until};

    use super::clients::{Authority, Visitor};

    const QUICK: &str = "update_config: {monitor: 1ms}";

    fn deploy(host: &Host, stack: &str, file: &str) -> skep_harness::Ran {
        host.skep_with_input(&["stack", "deploy", "-c", "-", stack], file)
    }

    /// A host on the swarm's network that is no member.
    fn outsider(cluster: &Cluster) -> Host {
        Host::on(cluster.switch(), 9)
    }

    fn has_proxy(host: &Host) -> bool {
        host.connect(443).is_ok()
    }

    #[test]
    fn routes_are_served_guarded_explained_and_removed() {
        let cluster = Cluster::with(1, 1, |host| host.flag("--metrics-addr=:9323"));
        let (manager, worker, outside) = (cluster.host(0), cluster.host(1), outsider(&cluster));
        assert!(!has_proxy(worker) && !worker.path("data/proxy").exists());
        manager.skep_with_input(&["secret", "create", "users", "-"], "ann:secret").ok();
        let file = "services:
  web:
    image: skep/whoami
    environment: {WHOAMI_PORT: 3000}
    deploy: {placement: {constraints: [node.role==manager]}}
    x-skep:
      http:
        - {url: shop.internal, headers: {X-Frame-Options: DENY}, max_body: 1k, access_log: true, maintenance_page: back soon}
        - {url: shop.internal/api, port: 3000, strip: true, basic_auth: users}
        - {url: shop.internal/admin, allow: 192.0.2.0/24}
        - {url: www.shop.internal, redirect: shop.internal}
secrets: {users: {external: true}}";
        deploy(manager, "shop", file).ok();
        let visitor = Visitor::of(&outside, manager);
        let client = format!("X-Forwarded-For: {}", outside.namespaces().address());
        for node in [manager, worker] {
            visitor.sees(node, "https://shop.internal/headers", &client);
        }
        for (url, flags, wanted) in [
            ("https://shop.internal/", &[][..], "x-frame-options: DENY"),
            ("http://shop.internal/a?b", &[], "Location: https://shop.internal/a?b"),
            ("https://shop.internal/", &["-d", &"x".repeat(2000)], "HTTP/2 413"),
            ("https://shop.internal/api/headers", &[], "HTTP/2 401"),
            ("https://shop.internal/api/headers", &["-u", "ann:secret"], "Request: GET /headers"),
            ("https://shop.internal/x/../admin", &["--path-as-is"], "HTTP/2 403"),
        ] {
            let answer = visitor.get(worker, url, flags);
            assert!(answer.contains(wanted), "{url}: {answer}");
        }
        visitor.sees(worker, "https://www.shop.internal/a", "location: https://shop.internal/a");
        let other = |keys: &str| {
            deploy(manager, "other", &format!("services: {{web: {{image: skep/whoami, {keys}}}}}")).failed()
        };
        assert!(other("x-skep: {http: shop.internal/api/}").contains("already used by service 'shop_web'"));
        assert!(other("ports: ['443:80']").contains("need ports 80 and 443"));
        let rotated =
            manager.skep_with_input(&["secret", "update", "--update-from", "-", "users"], "ann:$6$x");
        assert!(rotated.failed().contains("other than bcrypt"));

        manager.skep(&["route", "pause", "shop.internal"]).ok();
        deploy(manager, "shop", &file.replace("1k", "2k")).ok();
        visitor.sees(worker, "https://shop.internal/", "back soon");
        manager.skep(&["route", "resume", "shop_web"]).ok();
        let why = manager.skep(&["why", "https://shop.internal/api/orders?id=1"]).ok();
        assert!(
            why.starts_with("route https://shop.internal/api is ok") && why.contains("on port 3000"),
            "{why}"
        );
        until("requests are counted", || {
            manager.skep(&["route", "ls"]).ok().contains("requests/s").then_some(())
        });
        until("the metrics", || {
            worker
                .get(9323, "/metrics")
                .ok()
                .filter(|it| it.body.contains("skep_route_requests_total{route=\"shop.internal/api\"} 2"))
        });
        until("the access log", || {
            fs::read_to_string(worker.path("data/proxy/access.log"))
                .ok()
                .filter(|log| log.contains("/headers"))
        });

        manager.skep(&["stack", "rm", "shop"]).ok();
        until("the ports are free", || (!has_proxy(worker) && !has_proxy(manager)).then_some(()));
        assert!(!worker.path("data/proxy/table.json").exists());
    }

    /// `SKEP_TEST_REQUESTS=1000000 SKEP_TEST_PAUSE=0` makes it a long run.
    #[test]
    fn no_request_fails_through_updates_a_drain_and_an_upgrade() {
        let mut cluster = Cluster::new(1, 2);
        let outside = outsider(&cluster);
        let file = |version: u32| {
            format!(
                "services: {{web: {{image: skep/whoami, environment: {{V: {version}}}, stop_grace_period: 5s, \
                 deploy: {{replicas: 2, {QUICK}}}, x-skep: {{http: shop.internal}}}}}}"
            )
        };
        deploy(cluster.host(0), "shop", &file(0)).ok();
        let visitor = Visitor::of(&outside, cluster.host(0));
        let mut load = visitor.load("shop.internal", &[cluster.host(0), cluster.host(1), cluster.host(2)]);
        let other = |name: &str| {
            format!("services: {{web: {{image: skep/whoami, x-skep: {{http: {name}.internal}}}}}}")
        };
        ["a", "b"].iter().for_each(|name| drop(deploy(cluster.host(0), "other", &other(name)).ok()));
        let (upgraded, sockets) = (outside.path("skep"), cluster.host(1).path("data/proxy"));
        fs::copy(skep_binary(), &upgraded).unwrap();
        cluster.host_mut(1).stop_daemon();
        cluster.host_mut(1).install(&upgraded);
        cluster.host_mut(1).start();
        until("the new proxy runs", || sockets.join("proxy-2.sock").exists().then_some(()));
        assert_eq!(load.assert_flawless()["closed"].to_string(), "[]", "a WebSocket ends only with its task");

        let wanted = std::env::var("SKEP_TEST_REQUESTS").map_or(0, |count| count.parse().unwrap());
        let manager = cluster.host(0);
        manager.skep(&["node", "update", "--availability", "drain", "host2"]).ok();
        for version in 1.. {
            deploy(manager, "shop", &file(version)).ok();
            if load.answered() >= wanted {
                break;
            }
        }
        println!("{}", load.assert_flawless()["statuses"]);
    }

    #[test]
    fn a_task_ends_after_its_requests_and_a_node_serves_after_a_reboot_without_managers() {
        let mut cluster = Cluster::new(1, 1);
        let outside = outsider(&cluster);
        let placement = "placement: {constraints: [node.role==manager]}";
        let file = format!(
            "services: {{web: {{image: skep/whoami, deploy: {{{placement}, {QUICK}}}, x-skep: {{http: shop.internal}}}}}}"
        );
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        deploy(manager, "shop", &file.replace("whoami,", "whoami, environment: {WHOAMI_LOG: 1},")).ok();
        let visitor = Visitor::of(&outside, manager);
        visitor.sees(manager, "https://shop.internal/", "Hostname");
        std::thread::scope(|scope| {
            // The server itself would wait for one second.
            let slow = scope.spawn(|| visitor.get(manager, "https://shop.internal/?delay=8000", &[]));
            until("the request has arrived", || {
                manager.skep(&["service", "logs", "shop_web"]).ok().contains("delay").then_some(())
            });
            deploy(manager, "shop", &file).ok();
            assert!(slow.join().unwrap().contains("HTTP/2 200"));
        });
        visitor.sees(worker, "https://shop.internal/", "Hostname");
        cluster.host_mut(0).kill_daemon();
        cluster.host_mut(1).kill_everything();
        cluster.host_mut(1).start();
        visitor.sees(cluster.host(1), "https://shop.internal/", "Hostname");
    }

    #[test]
    fn ten_names_get_ten_orders_although_the_leader_dies_and_are_renewed_under_load() {
        let mut cluster = Cluster::new(3, 0);
        let outside = outsider(&cluster);
        let names: Vec<String> = (1..10)
            .map(|number| format!("n{number}"))
            .chain(["limited".into()])
            .map(|name| name + ".example.com")
            .collect();
        let records = names
            .iter()
            .zip((0..3).cycle())
            .map(|(name, host)| format!("{name}={}", cluster.host(host).namespaces().address()));
        let records: Vec<String> = records.collect();
        // Lookups of the names then fail at once.
        let no_dns =
            "table inet dns { chain out { type filter hook output priority 0; udp dport 53 drop; }; }";
        (0..3).for_each(|host| cluster.nft(host, no_dns));
        let authority = Authority::start(&outside, &records);
        let count = |event: &str| authority.count(event);
        authority.set("hold", true);
        authority.serve(cluster.host(0), "dir");
        deploy(
            cluster.host(0),
            "shop",
            &format!("services: {{web: {{image: skep/whoami, x-skep: {{http: {names:?}}}}}}}"),
        )
        .ok();
        let listed = |cluster: &Cluster| {
            cluster.host(0).skep(&["route", "ls", "--format", "{{.Issuer}} {{.ExpiresAt}} {{.Reason}}"]).out
        };
        let issued = |cluster: &Cluster, least: usize| {
            eventually(|| {
                Some(listed(cluster)).filter(|all| all.matches(":14443 ").count() < least).map_or(Ok(()), Err)
            });
        };
        let restart_leader = |cluster: &mut Cluster| {
            let leader = cluster.leader();
            cluster.host_mut(leader).kill_daemon();
            cluster.host_mut(leader).start();
        };
        // One order waits for its finalization, and one for the end of its rate limit.
        issued(&cluster, 8);
        until("the held order and the refusal", || {
            (count("held") == 1 && count("refused") == 1).then_some(())
        });
        restart_leader(&mut cluster);
        issued(&cluster, 10);
        assert_eq!(["account", "order ", "refused"].map(count), [1, 10, 1]);
        assert!(cluster.host(0).skep(&["doctor"]).out.contains("n1.example.com does not resolve"));

        let visitor = Visitor { host: &outside, root: outside.path("issuer.pem") };
        let mut load = visitor.load(&names[0], &[cluster.host(0), cluster.host(1), cluster.host(2)]);
        let before = listed(&cluster);
        authority.renew(10);
        // A new leader asks at once when to renew.
        restart_leader(&mut cluster);
        until("all are renewed", || {
            let now = listed(&cluster);
            (now.lines().count() == 10 && now.lines().zip(before.lines()).all(|(now, before)| now != before))
                .then_some(())
        });
        assert_eq!(["order ", "renewal "].map(count), [10, 10]);
        load.assert_flawless();
    }

    #[test]
    fn a_release_that_runs_but_fails_its_requests_is_a_fault() {
        let cluster = Cluster::new(1, 0);
        let (host, outside) = (cluster.host(0), outsider(&cluster));
        // It becomes ready, because one good answer is enough for that.
        let file = "services: {web: {image: skep/whoami, environment: {WHOAMI_FAIL_PERCENT: 85}, \
                    volumes: ['data:/data'], x-skep: {http: shop.internal}}}\n\
                    volumes: {data: {x-skep: {backup: daily}}}";
        deploy(host, "shop", &file.replace("85", "0")).ok();
        let deployed = deploy(host, "shop", file);
        assert!(deployed.code == 0 && deployed.err.contains("shop_data gets no backups"), "{deployed:?}");
        assert!(host.skep(&["why", "shop"]).ok().starts_with("stack shop is ok"));
        let _load = Visitor::of(&outside, host).load("shop.internal", &[host]);
        let problem = "most requests to https://shop.internal";
        until("why knows", || host.skep(&["why", "shop_web"]).ok().contains(problem).then_some(()));
        for command in [&["why", "shop"][..], &["why", "https://shop.internal"], &["doctor"]] {
            let said = host.skep(command).out;
            assert!(said.contains(problem) && said.contains("skep stack rollback shop"), "{said}");
        }
        assert!(host.skep(&["stack", "ls"]).ok().contains(&format!("degraded: {problem}")));
        until("the dashboard has the row and the finding", || {
            let mut curl = std::process::Command::new("curl");
            curl.args(["-sN", "-m", "2", "--unix-socket"])
                .arg(host.socket())
                .arg("http://skep/overview?usage=1");
            let lines = String::from_utf8(curl.output().unwrap().stdout).unwrap();
            ["Cause", "Failed"]
                .iter()
                .all(|key| lines.contains(&format!(r#""{key}":"{problem}"#)))
                .then_some(())
        });
        host.skep(&["stack", "rollback", "shop"]).ok();
        let said = host.skep(&["why", "shop"]).ok();
        assert!(!said.contains(problem) && !said.contains("skep stack rollback"), "{said}");
    }

    #[test]
    fn a_failing_canary_is_rolled_back_and_a_good_one_promoted() {
        let cluster = Cluster::new(1, 0);
        let (host, outside) = (cluster.host(0), outsider(&cluster));
        // With the delay, a response is slow only from 250 ms on. A busy machine alone can reach the usual 25 ms.
        let release = |version: u32, failing: u32, period: &str| {
            let file = format!(
                "services: {{web: {{image: skep/whoami, \
                 environment: {{V: {version}, WHOAMI_FAIL_PERCENT: {failing}, WHOAMI_DELAY_MS: 50}}, \
                 stop_grace_period: 1s, deploy: {{replicas: 2, {QUICK}}}, \
                 x-skep: {{http: shop.internal, canary: {{share: 40%, for: {period}}}}}}}, \
                 db: {{image: skep/whoami, deploy: {{replicas: 0}}}}}}"
            );
            deploy(host, "shop", &file)
        };
        release(1, 0, "1s").ok();
        let idle = release(2, 0, "1s");
        assert!(idle.code != 0 && idle.err.contains("skep service promote shop_web"), "{idle:?}");
        assert!(idle.err.contains("is paused: the canary waits until each version"), "{idle:?}");
        host.skep(&["service", "promote", "shop_web"]).ok();
        let visitor = Visitor::of(&outside, host);
        let mut loads = [(); 2].map(|()| visitor.load("shop.internal", &[host; 4]));
        let update =
            || host.skep(&["service", "inspect", "--format", "{{.UpdateStatus.Message}}", "shop_web"]).ok();
        // The database is down, for all clients alike. These percentages of the requests need it during the bad release
        // and during the good one.
        for (bad, needing_it) in [(3, [0, 0]), (5, [5, 100])] {
            let mut use_database = |percent| loads.iter_mut().for_each(|load| load.use_database(percent));
            use_database(needing_it[0]);
            let failed = release(bad, 5, "3m");
            assert!(
                failed.code == 5 && failed.err.contains("the canary had more errors (new version: "),
                "{failed:?}"
            );
            visitor.sees(host, "https://shop.internal/env", &format!("V={}", bad - 1));
            use_database(needing_it[1]);
            release(bad + 1, 0, "3s");
            eventually(|| {
                Some(update())
                    .filter(|text| !text.starts_with("update completed; the canary was promoted"))
                    .map_or(Ok(()), Err)
            });
            visitor.sees(host, "https://shop.internal/env", &format!("V={}", bad + 1));
        }
        assert!(!update().contains(" 0.0% errors"), "both versions have failed: {}", update());
    }

    #[test]
    fn chromium_opens_the_example_by_its_name() {
        let host = Host::started();
        let said = host.skep(&["up", &example("https").display().to_string()]).ok();
        assert!(said.contains("\nhttps://shop.localhost  https_web\n"), "{said}");
        let visitor = Visitor::of(&host, &host);
        visitor.sees(&host, "https://shop.localhost/", "Hostname");
        visitor.browse("route.js");
    }
}
