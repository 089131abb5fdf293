//! Tests networks of one host, with and without a swarm.

#[cfg(test)]
mod tests {
    use skep_harness::Host;

    fn host() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host
    }

    fn sleeper(host: &Host, flags: &str) {
        let words = ["run", "-d"].into_iter().chain(flags.split(' ')).chain(["busybox", "sleep", "1000"]);
        host.skep(&words.collect::<Vec<_>>()).ok();
    }

    fn reaches(host: &Host, from: &str, to: &str) -> bool {
        host.skep(&["exec", from, "busybox", "ping", "-c1", "-W1", to]).code == 0
    }

    #[test]
    fn containers_are_on_the_networks_that_users_make() {
        let mut host = host();
        host.skep(&["network", "create", "front"]).ok();
        host.skep(&["network", "create", "--subnet", "172.20.0.0/24", "--gateway", "172.20.0.9", "back"])
            .ok();
        sleeper(&host, "--name web --network front --network-alias www");
        sleeper(&host, "--name db --network name=back,ip=172.20.0.77");
        sleeper(&host, "--name linked --network back --link db:data");
        assert!(reaches(&host, "web", "www") && !reaches(&host, "web", "172.20.0.77"));
        assert!(
            reaches(&host, "linked", "data") && reaches(&host, "db", "172.20.0.9"),
            "by link, and the host"
        );

        host.skep(&["network", "connect", "--alias", "guest", "back", "web"]).ok();
        assert!(reaches(&host, "web", "db") && reaches(&host, "db", "guest"));
        let busy = host.skep(&["network", "rm", "back"]).failed();
        assert!(busy.contains("has active endpoints"), "{busy}");
        let beside = ["run", "--rm", "--network", "container:db", "busybox", "busybox", "ip", "address"];
        assert!(host.skep(&beside).ok().contains("172.20.0.77"));

        host.stop_daemon();
        host.start();
        assert!(reaches(&host, "web", "db"), "both outlive the daemon");
        host.skep(&["swarm", "init"]).ok();
        assert!(reaches(&host, "web", "db"), "and see no difference in a swarm");
        host.skep(&["network", "disconnect", "back", "web"]).ok();
        assert!(!reaches(&host, "web", "172.20.0.77") && reaches(&host, "web", "www"));

        host.skep(&["network", "create", "--attachable", "wide"]).ok();
        host.skep(&["network", "connect", "wide", "web"]).ok();
        sleeper(&host, "--name far --network wide");
        assert!(reaches(&host, "web", "far") && reaches(&host, "web", "www"), "on networks of both kinds");
        let format = ["network", "ls", "--format", "{{.Name}} {{.Driver}} {{.Scope}}"];
        let all = host.skep(&format).ok();
        assert!(all.contains("front bridge local\n") && all.contains("wide overlay swarm\n"), "{all}");
        host.skep(&["rm", "-f", "web", "db", "linked", "far"]).ok();
        assert!(host.skep(&["network", "prune", "-f"]).ok().contains("back"));
    }

    #[test]
    fn what_cannot_be_is_reported() {
        let host = host();
        let reported = |words: &str| host.skep(&words.split(' ').collect::<Vec<_>>()).failed();
        host.skep(&["network", "create", "--subnet", "172.20.0.0/24", "app"]).ok();
        for (words, reason) in [
            ("network create app", "already exists"),
            ("network create --subnet 172.20.0.128/25 other", "Pool overlaps"),
            ("network create -d macvlan other", "use overlay or bridge"),
            ("network create bridge", "not permitted on predefined bridge"),
            ("network rm host", "pre-defined network"),
            ("run --rm --network nowhere busybox true", "network nowhere not found"),
            ("run --rm --ip 1.2.3.4 busybox true", "user defined networks only"),
            ("run --rm --network app --ip 172.20.0.1 busybox true", "of its gateway"),
            ("run --rm --network container:nobody busybox true", "No such container: nobody"),
            ("run --rm --network host --network app busybox true", "cannot be on other networks"),
        ] {
            let text = reported(words);
            assert!(text.contains(reason), "{words}: {text}");
        }
    }
}
