//! Tests a stack whose secrets and configs are files beside its compose file, deployed by `skep stack deploy`
//! and by Docker's client.

#[cfg(test)]
mod tests {
    use std::process::Command;

    use skep_harness::{Host, eventually};

    const STACK: &str = r#"
services:
  web:
    image: busybox
    container_name: ignored
    command: [sh, -c, "cat /run/secrets/key /site; sleep 1000"]
    stop_grace_period: 1s
    secrets: [key]
    configs: [site]
    deploy: {update_config: {monitor: 100ms}}
secrets: {key: {file: ./key}}
configs: {site: {file: ./site}}
"#;

    /// Docker's client sorts each of these lists.
    const UNSORTED: &str = r#"
services:
  web:
    image: busybox
    environment: [A=1, A1=2]
    secrets: [other, key]
    configs: [site, more]
    cap_add: [NET_ADMIN, CHOWN]
    ulimits: {nproc: 50, nofile: 100}
    extra_hosts: {b: 10.0.0.2, a: 10.0.0.1}
    networks: {front: {aliases: [www]}, back: }
    ports: ["8081:81", "8080:80"]
    deploy: {replicas: 0}
networks: {front: , back: }
secrets: {key: {file: ./key}, other: {file: ./key}}
configs: {site: {file: ./site}, more: {file: ./site}}
"#;

    /// Waits until the newest task has written this text.
    fn says(host: &Host, wanted: &str) {
        eventually(|| match host.skep(&["service", "logs", "--raw", "app_web"]) {
            ran if ran.out.ends_with(wanted) => Ok(()),
            ran => Err(format!("{ran:?}")),
        });
    }

    fn written(key: &str) -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        for (name, text) in [("stack.yml", STACK), ("key", key), ("site", "site\n")] {
            std::fs::write(host.path(name), text).unwrap();
        }
        host
    }

    #[test]
    fn a_changed_file_reaches_the_services_and_can_be_taken_back() {
        let host = written("one\n");
        let file = host.path("stack.yml");
        let deploy = ["stack", "deploy", "-c", file.to_str().unwrap(), "app"];
        let first = host.skep(&deploy).ok();
        assert!(first.contains("Creating secret app_key"), "{first}");
        says(&host, "one\nsite\n");
        std::fs::write(host.path("key"), "two\n").unwrap();
        let second = host.skep(&deploy).ok();
        assert!(second.contains("Updating secret app_key"), "{second}");
        says(&host, "two\nsite\n");
        host.skep(&["service", "rollback", "app_web"]).ok();
        says(&host, "one\nsite\n");
        host.skep(&["stack", "rm", "app"]).ok();
        assert_eq!(host.skep(&["secret", "ls", "-q"]).ok() + &host.skep(&["config", "ls", "-q"]).ok(), "");
    }

    fn deploy_with_docker(host: &Host) {
        let mut command = Command::new("docker");
        command
            .arg("-H")
            .arg(format!("unix://{}", host.socket().display()))
            .args(["stack", "deploy", "--resolve-image", "never", "-c"])
            .args([host.path("stack.yml").as_os_str(), "app".as_ref()])
            .env("DOCKER_CONFIG", host.path("docker"));
        host.enter(&mut command);
        let done = command.output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    }

    #[test]
    fn dockers_client_deploys_a_changed_file() {
        let host = written("one\n");
        deploy_with_docker(&host);
        says(&host, "one\nsite\n");
        std::fs::write(host.path("key"), "two\n").unwrap();
        deploy_with_docker(&host);
        says(&host, "two\nsite\n");
    }

    #[test]
    fn a_file_that_dockers_client_has_deployed_changes_nothing() {
        let host = written("one\n");
        std::fs::write(host.path("stack.yml"), UNSORTED).unwrap();
        deploy_with_docker(&host);
        let spec = || host.skep(&["service", "inspect", "--format", "{{json .Spec}}", "app_web"]).ok();
        let before = spec();
        let file = host.path("stack.yml");
        let again = host
            .skep(&["stack", "deploy", "--resolve-image", "never", "-c", file.to_str().unwrap(), "app"])
            .ok();
        assert_eq!(spec(), before);
        assert!(again.contains("Service app_web is unchanged"), "{again}");
    }
}
