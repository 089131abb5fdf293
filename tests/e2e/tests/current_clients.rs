//! Tests Docker's current CLI, Compose, Traefik and Testcontainers with a real daemon.

#[cfg(test)]
mod tests {
    use std::process::{Child, Command, Stdio};

    use skep_harness::{Host, Ran, until, workspace};

    const SHOP: &str = "
services:
  a:
    image: busybox
    command: sh -c 'echo $$WORD | busybox tee /data/word; busybox touch /run/ready; exec sleep 600'
    environment: [WORD]
    volumes: ['./files:/data:z']
    tmpfs: ['/run:exec']
    healthcheck: {test: [CMD, cat, /run/ready], interval: 100ms}
    stop_signal: SIGKILL
    runtime: runc
  web:
    image: skep/whoami
    ports: ['8080:80']
    depends_on: {a: {condition: service_healthy}}
  sick:
    image: busybox
    command: sleep 600
    healthcheck: {test: [CMD, cat, /missing], interval: 100ms, retries: 1}
    stop_signal: SIGKILL
    profiles: [sick]
";

    /// A manager with the image `busybox`.
    fn manager() -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        host
    }

    fn docker(host: &Host, words: &str) -> Ran {
        host.docker(&host.path(""), &words.split(' ').collect::<Vec<_>>())
    }

    /// A process that is killed when this is dropped.
    struct Running(Child);

    impl Drop for Running {
        fn drop(&mut self) {
            drop(self.0.kill());
            drop(self.0.wait());
        }
    }

    #[test]
    fn the_cli_finds_the_daemon_and_its_plugins() {
        let host = Host::started();
        let docker = |words: &[&str]| host.docker(&host.path(""), words).ok();
        let version = docker(&["version"]);
        assert!(version.contains("29.5.2") && version.contains("Server: Skep"), "{version}");
        assert!(docker(&["compose", "version"]).contains("Docker Compose version"));
        assert!(docker(&["buildx", "version"]).contains("buildx"));
    }

    #[test]
    fn a_day_with_compose_on_a_manager() {
        let mut host = manager();
        std::fs::write(host.path("compose.yaml"), SHOP).unwrap();
        // The names of its containers and its network are longer than those of services may be.
        host.variable("COMPOSE_PROJECT_NAME", &"shop".repeat(15));
        host.variable("WORD", "first");
        docker(&host, "compose up --wait").ok();
        until("the server answers", || host.get(8080, "/").ok());
        assert_eq!(std::fs::read_to_string(host.path("files/word")).unwrap(), "first\n");
        let ids =
            |host: &Host| ["a", "web"].map(|service| docker(host, &format!("compose ps -q {service}")).ok());
        let before = ids(&host);
        host.variable("WORD", "second");
        docker(&host, "compose up --wait").ok();
        let after = ids(&host);
        assert!(before[0] != after[0] && before[1] == after[1], "only what has changed is created again");
        assert!(docker(&host, "compose logs a").ok().contains("| second"));
        assert_eq!(docker(&host, "compose exec -T a cat /data/word").ok(), "second\n");
        assert!(docker(&host, "compose run --rm -T a wget -qO- web").ok().contains("Hostname"));
        assert!(docker(&host, "compose pull web").ok().is_empty());
        assert!(docker(&host, "compose up --wait sick").failed().contains("unhealthy"));
        docker(&host, "compose --profile sick down -v").ok();
        assert_eq!(docker(&host, "ps -aq").ok() + &docker(&host, "network ls -q -f name=shop").ok(), "");
    }

    #[test]
    fn the_cli_updates_a_service_and_saves_an_image() {
        let host = manager();
        docker(
            &host,
            "service create -d --no-resolve-image --name web --stop-signal SIGKILL busybox sleep 600",
        )
        .ok();
        docker(&host, "service update -d --env-add A=new web").ok();
        until("the new task runs", || host.skep(&["exec", "web", "env"]).out.contains("A=new").then_some(()));
        let own = docker(&host, "version -f {{.Server.Arch}}").ok();
        docker(&host, &format!("save --platform linux/{} -o saved.tar busybox", own.trim())).ok();
        assert!(
            docker(&host, "save --platform linux/s390x -o other.tar busybox")
                .failed()
                .contains("no such platform")
        );
    }

    #[test]
    fn the_cli_keeps_the_settings_that_it_does_not_know() {
        let host = manager();
        let stack = "
services:
  db: {image: skep/whoami, deploy: {replicas: 0}}
  web:
    image: skep/whoami
    deploy: {replicas: 0}
    depends_on: [db]
    ports: ['127.0.0.1:8080:80']
    security_opt: [seccomp=profile.json, apparmor=mine]
    secrets: [key]
    post_start: [{command: 'true'}]
    pre_stop: [{command: 'true'}]
    devices: [/dev/null]
    network_mode: default
    pull_policy: never
    privileged: true
    shm_size: 1m
    mem_limit: 8m
    memswap_limit: 16m
    pid: host
    ipc: host
    uts: host
secrets:
  key: {file: profile.json}
";
        std::fs::write(host.path("compose.yaml"), stack).unwrap();
        std::fs::write(host.path("profile.json"), r#"{"defaultAction": "SCMP_ACT_ALLOW"}"#).unwrap();
        host.skep(&["up", "--name", "app", host.path("compose.yaml").to_str().unwrap()]).ok();
        let spec = || host.skep(&["service", "inspect", "-f", "{{json .Spec}}", "app_web"]).ok();
        let before = spec();
        docker(&host, "service scale -d app_web=0").ok();
        docker(&host, "service update -d --no-resolve-image --replicas 0 app_web").ok();
        assert_eq!(spec(), before);
    }

    #[test]
    fn a_suspension_outlasts_an_update_that_leaves_out_its_label() {
        let host = manager();
        let stack = "services: {report: {image: skep/whoami, deploy: {mode: replicated-job}, x-skep: {schedule: '@yearly'}}}";
        host.skep_with_input(&["stack", "deploy", "-c", "-", "app"], stack).ok();
        host.skep(&["job", "suspend", "app_report"]).ok();
        docker(&host, "service update -d --no-resolve-image --label-rm skep.suspended app_report").ok();
        assert_eq!(host.skep(&["job", "ls", "--format", "{{.NextRun}}"]).ok(), "suspended\n");
    }

    #[test]
    fn dockers_client_waits_for_a_job_but_not_for_a_schedule() {
        let host = manager();
        host.import_busybox("busybox");
        let job = "service create --no-resolve-image --name once --mode replicated-job --replicas 2 busybox busybox true";
        docker(&host, job).ok();
        let tasks = host.skep(&["service", "ps", "once", "--format", "{{.Name}} {{.CurrentState}}"]).ok();
        assert!(tasks.contains("once.1 Complete") && tasks.contains("once.2 Complete"), "{tasks}");
        let stack = "services: {report: {image: skep/whoami, deploy: {mode: replicated-job}, x-skep: {schedule: '@yearly'}}}";
        host.skep_with_input(&["stack", "deploy", "-c", "-", "app"], stack).ok();
        docker(&host, "service update --no-resolve-image --env-add A=1 app_report").ok();
    }

    #[test]
    fn testcontainers_runs_a_compose_file() {
        let host = manager();
        // The Python for which its packages were installed, whatever `PATH` the client gets.
        let python =
            Command::new("python3").args(["-c", "import sys; print(sys.executable)"]).output().unwrap();
        let mut script = host.current_client(String::from_utf8(python.stdout).unwrap().trim());
        script.arg(workspace().join("tests/clients/testcontainers_library.py")).arg(host.path("project"));
        script.env("PYTHONPATH", workspace().join("target/clients/testcontainers"));
        // Its cleanup container is on Docker Hub.
        script
            .env("TESTCONTAINERS_RYUK_DISABLED", "true")
            .env("TESTCONTAINERS_CONNECTION_MODE", "docker_host");
        let output = script.output().unwrap();
        assert_eq!(output.stdout, b"passed\n", "{}", String::from_utf8_lossy(&output.stderr));
        assert_eq!(docker(&host, "ps -aq").ok(), "");
    }

    #[test]
    fn traefik_finds_the_port_of_a_container_without_a_label() {
        let host = manager();
        docker(&host, "run -d --name web -l traefik.http.routers.web.rule=PathPrefix(`/`) skep/whoami").ok();
        let mut traefik = host.current_client("traefik");
        traefik.args(["--entrypoints.web.address=:8000", "--global.checknewversion=false"]);
        traefik.arg(format!("--providers.docker.endpoint=unix://{}", host.socket().display()));
        let _traefik = Running(traefik.stdout(Stdio::null()).spawn().unwrap());
        let answer =
            until("Traefik has a route", || host.get(8000, "/").ok().filter(|answer| answer.status == 200));
        assert!(answer.body.contains(&docker(&host, "ps -q").ok().trim()[..12]), "{}", answer.body);
    }
}
