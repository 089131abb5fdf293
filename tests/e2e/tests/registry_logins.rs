//! Tests a swarm with two private registries: each sees only its own login, and services can do without both.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, Host, Ran, Registry, eventually};

    /// A registry with one user, on a host outside the swarm.
    struct PrivateRegistry {
        server: Registry,
        host: Host,
        user: &'static str,
    }

    impl PrivateRegistry {
        /// Its images differ from each other, and no node has any of them.
        fn start(cluster: &Cluster, number: u8, user: &'static str) -> Self {
            let mut host = Host::on(cluster.switch(), number);
            host.start();
            let server = Registry::for_user(&host, user);
            log_in(&host, "127.0.0.1:5000", user).ok();
            host.import_busybox("busybox");
            fs::create_dir(host.path("app")).unwrap();
            for name in ["base", "step", "web", "unpinned"] {
                let file = format!(
                    "FROM busybox\nRUN echo {user} {name} > /{name}\nSTOPSIGNAL KILL\nCMD sleep 1000"
                );
                fs::write(host.path("app/Dockerfile"), file).unwrap();
                skep(&host, &format!("build -t 127.0.0.1:5000/{name} .")).ok();
                skep(&host, &format!("push 127.0.0.1:5000/{name}")).ok();
            }
            log_in(cluster.host(0), server.address(), user).ok();
            Self { server, host, user }
        }

        fn has_seen(&self, user: &str) -> bool {
            fs::read_to_string(self.host.path("registry.log")).unwrap().contains(user)
        }
    }

    fn log_in(host: &Host, registry: &str, user: &str) -> Ran {
        host.skep_with_input(&["login", "-u", user, "--password-stdin", registry], "secret")
    }

    fn skep(host: &Host, line: &str) -> Ran {
        host.skep_at(&host.path("app"), line)
    }

    /// Deploys a built service, and one whose step is from another registry than its image.
    fn up(manager: &Host, own: &str, other: &str) {
        let deploy = "{placement: {constraints: [node.labels.runs==yes]}, update_config: {monitor: 1s}}";
        let file = format!(
            "services:
              built: {{build: ., deploy: {deploy}}}
              web: {{image: '{own}/web', pre_start: [{{image: '{other}/step', command: [cat, /step]}}], deploy: {deploy}}}"
        );
        fs::write(manager.path("app/compose.yml"), file).unwrap();
        let stages = format!("FROM {own}/base AS first\nFROM {other}/base\nCOPY --from=first /base /first");
        fs::write(manager.path("app/Dockerfile"), stages).unwrap();
        skep(manager, "up").ok();
    }

    fn until_all_run_on(manager: &Host, node: &str) {
        let line = "service ps -f desired-state=running --format {{.Node}},{{.CurrentState}} app_built app_web unpinned";
        eventually(|| match skep(manager, line).ok() {
            tasks if tasks.matches(&format!("{node},Running")).count() == 3 => Ok(()),
            _ => Err(skep(manager, "service ps --no-trunc app_built app_web unpinned").out),
        });
    }

    #[test]
    fn each_registry_sees_only_its_login_and_services_outlive_both() {
        let mut cluster = Cluster::with(1, 2, |host| host.flag("--insecure-registry=10.0.0.0/8"));
        let mut registries = [(8, "first-user"), (9, "second-user")]
            .map(|(number, user)| PrivateRegistry::start(&cluster, number, user));
        let [first, second] = registries.each_ref().map(|registry| registry.server.address().to_owned());
        let manager = cluster.host(0);
        fs::create_dir(manager.path("app")).unwrap();
        // A drained node gets no copies, so it will need the other nodes.
        skep(manager, "node update --availability drain --label-add runs=yes host2").ok();
        skep(manager, "node update --label-add runs=yes host1").ok();

        up(manager, &first, &second);
        up(manager, &second, &first);
        skep(manager, "stack rollback app").ok();
        let options =
            "--no-resolve-image --with-registry-auth --update-monitor 1s --constraint node.labels.runs==yes";
        skep(manager, &format!("service create --name unpinned {options} {first}/unpinned")).ok();
        skep(manager, &format!("service update --no-resolve-image --image {second}/unpinned unpinned"))
            .failed();
        assert!(skep(manager, "service ps --no-trunc unpinned").ok().contains("update --with-registry-auth"));
        skep(manager, "service rollback unpinned").ok();
        until_all_run_on(manager, "host1");

        for [registry, other] in [[&registries[0], &registries[1]], [&registries[1], &registries[0]]] {
            assert!(!registry.has_seen(other.user));
            log_in(manager, registry.server.address(), other.user).failed();
            assert!(registry.has_seen(other.user), "its log would have shown it");
        }

        let ids = ["web", "unpinned"].map(|name| {
            cluster.host(1).skep(&["image", "inspect", "-f", "{{.Id}}", &format!("{first}/{name}")]).ok()
        });
        eventually(|| match skep(manager, "images -aq --no-trunc").ok() {
            images if ids.iter().all(|id| images.contains(id)) => Ok(()),
            images => Err(images),
        });
        another_stack_cannot_use_the_copies(&cluster, &first, &ids);
        skep(manager, "image prune -af").ok();

        registries.iter_mut().for_each(|registry| registry.server.stop());
        cluster.host_mut(1).kill_everything();
        let manager = cluster.host(0);
        skep(manager, "node update --availability active host2").ok();
        until_all_run_on(manager, "host2");
        assert_eq!(skep(manager, "service exec app_web cat /web").ok(), "first-user web\n");

        let updated = skep(manager, &format!("service update -d --image {first}/web app_web"));
        assert!(updated.err.contains("app_web keeps its current image"), "{updated:?}");
        let image =
            skep(manager, "service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} app_web").ok();
        assert!(image.contains("@sha256:"), "{image}");
    }

    fn another_stack_cannot_use_the_copies(cluster: &Cluster, registry: &str, ids: &[String]) {
        let manager = cluster.host(0);
        let mut pipeline = Host::on(cluster.switch(), 10);
        pipeline
            .variable("SKEP_TOKEN", skep(manager, "token create ci --role deploy --stack other").ok().trim());
        let pinned =
            skep(manager, "service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} app_web").ok();
        skep(manager, "stack allow other --image other-web").ok();
        let by_id = ids.iter().map(|id| format!("other-web@{id}"));
        for image in [pinned, format!("{registry}/unpinned")].into_iter().chain(by_id) {
            fs::write(
                pipeline.path("other.yml"),
                format!("services: {{web: {{image: '{}'}}}}", image.trim()),
            )
            .unwrap();
            let mut deploy = pipeline.command();
            deploy
                .env_remove("SKEP_HOST")
                .args(["stack", "deploy", "other", "-c"])
                .arg(pipeline.path("other.yml"));
            let said = String::from_utf8(deploy.output().unwrap().stderr).unwrap();
            assert!(said.contains("permission denied"), "{image}: {said}");
        }
    }
}
