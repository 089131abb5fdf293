//! Tests which services of `skep up` get the newer image when their tag moves in a registry.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Host, Ran, Registry};

    const IMAGE: &str = "127.0.0.1:5000/app";

    struct Shop {
        registry: Registry,
        host: Host,
    }

    impl Shop {
        /// `services` has the further keys of each service.
        fn new(services: &[(&str, &str)]) -> Self {
            let host = Host::started();
            host.import_busybox("busybox");
            fs::create_dir(host.path("shop")).unwrap();
            let common = format!(
                "image: '{IMAGE}', command: [sleep, '600'], stop_signal: SIGKILL, deploy: {{update_config: {{monitor: 1ms}}}}"
            );
            let services = services.iter().map(|(key, more)| format!("{key}: {{{common}, {more}}}"));
            let file = format!(
                "services: {{{}}}\nvolumes: {{rows: , files: }}",
                Vec::from_iter(services).join(", ")
            );
            fs::write(host.path("shop/compose.yml"), file).unwrap();
            Self { registry: Registry::on(&host), host }
        }

        fn skep(&self, line: &str) -> Ran {
            self.host.skep_at(&self.host.path("shop"), line)
        }

        /// Moves the tag in the registry, but not on the node.
        fn publish(&self, version: u32) {
            let had_tag = self.skep(&format!("tag {IMAGE} before")).code == 0;
            fs::write(self.host.path("shop/Dockerfile"), format!("FROM busybox\nENV VERSION={version}"))
                .unwrap();
            self.skep(&format!("build -t {IMAGE} .")).ok();
            self.skep(&format!("push {IMAGE}")).ok();
            self.skep(&if had_tag { format!("tag before {IMAGE}") } else { format!("rmi {IMAGE}") }).ok();
        }

        fn versions(&self, keys: &[&str]) -> String {
            let version = |key| {
                let variables = self.skep(&format!("exec -T {key} env")).ok();
                variables.lines().find_map(|line| line.strip_prefix("VERSION=")).unwrap().to_owned()
            };
            keys.iter().map(version).collect()
        }
    }

    #[test]
    fn the_services_of_a_tag_keep_their_image_until_somebody_asks_if_one_has_data() {
        let shop = Shop::new(&[("wiki", "volumes: [files:/files]"), ("worker", "init: false")]);
        let versions = || shop.versions(&["wiki", "worker"]);
        shop.publish(1);
        shop.skep("up").ok();
        shop.publish(2);
        assert!(shop.skep("up --dry-run").ok().contains("No changes"));
        let said = shop.skep("up");
        assert!(said.err.ends_with("To take that: skep up --pull always wiki worker\n"), "{said:?}");
        assert_eq!(versions(), "11", "{said:?}");
        shop.skep("up --pull always wiki").ok();
        assert_eq!(versions(), "22");

        shop.publish(3);
        shop.skep("pull wiki").ok();
        shop.skep("up").ok();
        assert_eq!(versions(), "33");
        shop.skep("service rollback shop_wiki").ok();
        shop.skep("up wiki").ok();
        assert_eq!(versions(), "23", "the pull has been used up");
    }

    #[test]
    fn a_tag_without_data_is_followed_unless_a_flag_says_otherwise() {
        let shop = Shop::new(&[("web", "volumes: [files:/files], x-skep: {disposable: [/files]}")]);
        shop.publish(1);
        shop.skep("up").ok();
        shop.publish(2);
        assert!(shop.skep("up --pull missing").ok().contains("is unchanged"));
        let said = shop.skep("up");
        assert!(said.err.contains("It gets the newer image") && shop.versions(&["web"]) == "2", "{said:?}");
    }

    #[test]
    fn a_database_keeps_its_image_through_down_and_up() {
        let mut shop = Shop::new(&[
            ("db", "volumes: [rows:/rows]"),
            ("cron", "volumes: [rows:/rows]"),
            ("web", "depends_on: [db], profiles: [web]"),
        ]);
        shop.publish(1);
        assert!(shop.skep("up --pull never").failed().contains("leave out --pull never"));
        shop.skep("up").ok();
        shop.skep("down").ok();
        shop.publish(2);
        // Not even the node remembers the older one.
        shop.skep(&format!("pull {IMAGE}")).ok();
        for command in ["up cron", "up", "up cron"] {
            let said = shop.skep(command);
            assert!(said.err.contains("To take that: skep up --pull always cron db"), "{said:?}");
        }
        assert_eq!(shop.versions(&["db", "cron"]), "11");
        shop.registry.stop();
        assert!(shop.skep("up --pull always").failed().contains("cannot pull"));
    }

    #[test]
    fn a_global_database_keeps_its_image_through_down_and_up_too() {
        let shop =
            Shop::new(&[("db", "volumes: [rows:/rows]"), ("web", "depends_on: [db], profiles: [web]")]);
        fs::write(shop.host.path("shop/compose.override.yml"), "services: {db: {deploy: {mode: global}}}")
            .unwrap();
        shop.publish(1);
        shop.skep("up").ok();
        skep_harness::until("it is data", || {
            shop.skep("volume ls --swarm").ok().contains("shop_db").then_some(())
        });
        shop.skep("down").ok();
        shop.publish(2);
        shop.skep(&format!("pull {IMAGE}")).ok();
        let said = shop.skep("up");
        assert!(said.err.contains("To take that: skep up --pull always db"), "{said:?}");
        assert_eq!(shop.versions(&["db"]), "1");
    }

    #[test]
    fn a_service_that_never_pulls_runs_what_the_node_has() {
        let shop = Shop::new(&[("web", "pull_policy: never")]);
        shop.publish(1);
        shop.skep(&format!("pull {IMAGE}")).ok();
        shop.publish(2);
        shop.skep("up").ok();
        assert_eq!(shop.versions(&["web"]), "1");
        shop.skep(&format!("pull {IMAGE}")).ok();
        shop.skep("up").ok();
        assert_eq!(shop.versions(&["web"]), "2");
    }
}
