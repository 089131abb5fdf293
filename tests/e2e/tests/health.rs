//! Tests health checks: a task counts as running when its check succeeds, and fails when it does not.

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use skep_harness::{Api, Host, until};

    const IMAGE: &str = "bb:1";
    /// A tenth of a second, in nanoseconds.
    const SHORT: u64 = 100_000_000;

    fn host() -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox(IMAGE);
        host
    }

    /// Creates a service with one task that is not restarted.
    fn serve(host: &Host, name: &str, script: &str, check: Value) {
        let container = json!({
            "Image": IMAGE,
            "Command": ["sh", "-c", script],
            "Healthcheck": check,
            "StopGracePeriod": SHORT,
        });
        let task = json!({ "ContainerSpec": container, "RestartPolicy": { "Condition": "none" } });
        let spec = json!({ "Name": name, "TaskTemplate": task, "Mode": { "Replicated": { "Replicas": 1 } } });
        Api::new(host.socket()).post("/services/create", &spec).unwrap();
    }

    fn status(host: &Host, service: &str) -> Value {
        let tasks = Api::new(host.socket()).list("/tasks", &json!({ "service": [service] })).unwrap();
        tasks.first().map(|task| task["Status"].clone()).unwrap_or_default()
    }

    fn in_state(host: &Host, service: &str, state: &str) -> Value {
        until(&format!("{service} is {state}"), || {
            Some(status(host, service)).filter(|s| s["State"] == state)
        })
    }

    fn inspected(host: &Host, status: &Value) -> Value {
        let id = status["ContainerStatus"]["ContainerID"].as_str().unwrap().to_owned();
        Api::new(host.socket()).get(&format!("/containers/{id}/json")).unwrap()
    }

    fn listed(host: &Host) -> String {
        host.skep(&["ps", "--format", "{{.Status}}"]).ok()
    }

    #[test]
    fn a_task_runs_from_its_first_success_on_and_fails_with_the_checks_words() {
        let mut host = host();
        // The task is healthy while a file exists, which the test creates and removes.
        let check = json!({
            "Test": ["CMD-SHELL", "busybox test -e /tmp/good || { echo no file here; exit 1; }"],
            "Interval": SHORT, "Timeout": 50 * SHORT, "Retries": 3, "StartPeriod": 600 * 10 * SHORT,
        });
        let script = "echo begun; while :; do busybox test -e /tmp/good || echo waits; sleep 1; done";
        serve(&host, "web", script, check);
        in_state(&host, "web", "starting");
        until("it is shown", || listed(&host).contains("(health: starting)").then_some(()));
        let id = host.skep(&["ps", "-q", "--no-trunc"]).ok().trim().to_owned();
        let pid =
            Api::new(host.socket()).get(&format!("/containers/{id}/json")).unwrap()["State"]["Pid"].clone();
        let good = std::path::PathBuf::from(format!("/proc/{pid}/root/tmp/good"));
        std::fs::write(&good, "").unwrap();
        let running = in_state(&host, "web", "running");
        until("it is shown", || listed(&host).contains("(healthy)").then_some(()));
        let health = inspected(&host, &running)["State"]["Health"].clone();
        assert_eq!((&health["Status"], &health["FailingStreak"]), (&json!("healthy"), &json!(0)));
        assert!(health["Log"].as_array().unwrap().len() <= 5);

        // A new daemon must continue the checks.
        host.kill_daemon();
        host.start();
        until("it is healthy again", || listed(&host).contains("(healthy)").then_some(()));
        in_state(&host, "web", "running");

        std::fs::remove_file(&good).unwrap();
        let failed = in_state(&host, "web", "failed");
        let error = failed["Err"].as_str().unwrap();
        assert!(
            error.starts_with("task: non-zero exit (")
                && error.ends_with("): dockerexec: unhealthy container: no file here"),
            "{error}"
        );
        let tail = failed["ContainerStatus"]["LogTail"].as_array().unwrap();
        assert!(tail.contains(&json!("waits")), "{failed}");
        assert_eq!(inspected(&host, &failed)["State"]["Status"], "exited");
        host.skep(&["service", "rm", "web"]).ok();
        host.skep(&["swarm", "leave", "--force"]).ok();
        host.assert_clean();
    }

    #[test]
    fn a_task_that_never_gets_healthy_fails_at_its_start() {
        let host = host();
        let check =
            |test: Value| json!({ "Test": test, "Interval": SHORT, "Timeout": 5 * SHORT, "Retries": 2 });
        serve(&host, "slow", "echo here; sleep 1000", check(json!(["CMD", "sleep", "1000"])));
        serve(&host, "none", "sleep 1000", check(json!(["CMD", "nothing-there"])));
        serve(&host, "ends", "echo last words; exit 3", check(json!(["CMD", "true"])));
        let error = |service: &str| in_state(&host, service, "failed")["Err"].as_str().unwrap().to_owned();
        let slow = error("slow");
        assert!(slow.contains("unhealthy container: Health check exceeded timeout (500ms)"), "{slow}");
        let none = error("none");
        assert!(none.contains("unhealthy container") && none.contains("nothing-there"), "{none}");
        let ends = in_state(&host, "ends", "failed");
        assert_eq!(ends["Err"], "task: non-zero exit (3)");
        assert_eq!(ends["ContainerStatus"]["LogTail"], json!(["last words"]));
    }

    #[test]
    fn a_server_is_checked_every_second_until_it_passes_and_a_program_without_a_port_is_not() {
        let host = host();
        let check = json!({ "Test": ["CMD", "cat", "/tmp/good"], "Interval": 36_000 * SHORT, "Retries": 1 });
        serve(&host, "import", "echo > /tmp/good; exec busybox httpd -f -p 127.0.0.1:80", check.clone());
        in_state(&host, "import", "starting");
        serve(&host, "web", "exec busybox httpd -f", check);
        let id = until("it has a container", || {
            Some(host.skep(&["ps", "-q", "-f", "name=web"]).ok()).filter(|id| !id.is_empty())
        });
        let state = until("it has failed twice", || {
            let state =
                Api::new(host.socket()).get(&format!("/containers/{}/json", id.trim())).unwrap()["State"]
                    .clone();
            (state["Health"]["Log"].as_array()?.len() >= 2).then_some(state)
        });
        assert_eq!(
            (&state["Health"]["Status"], &state["Health"]["FailingStreak"]),
            (&json!("starting"), &json!(0))
        );
        std::fs::write(format!("/proc/{}/root/tmp/good", state["Pid"]), "").unwrap();
        in_state(&host, "web", "running");
        assert_eq!(status(&host, "import")["State"], "starting");
    }

    #[test]
    fn a_check_that_cannot_start_counts_only_at_the_containers_own_limit() {
        let host = host();
        let check = ["--health-cmd", "true", "--health-interval", "100ms", "--health-retries", "1"];
        host.skep(&[&["run", "-d", "--name", "full"], &check[..], &[IMAGE, "sleep", "1000"]].concat()).ok();
        until("it is healthy", || listed(&host).contains("(healthy)").then_some(()));
        // A limit that the container has not asked for stands in for a full host.
        let pid = host.skep(&["inspect", "--format", "{{.State.Pid}}", "full"]).ok();
        let groups = std::fs::read_to_string(format!("/proc/{}/cgroup", pid.trim())).unwrap();
        let group = |kind: &str| groups.lines().find_map(|line| Some(line.split_once(kind)?.1));
        let path =
            group(":pids:").map_or_else(|| group("::").unwrap().to_owned(), |own| format!("/pids{own}"));
        std::fs::write(format!("/sys/fs/cgroup{path}/pids.max"), "1").unwrap();
        let health = until("no check has started for a while", || {
            let health =
                Api::new(host.socket()).get("/containers/full/json").unwrap()["State"]["Health"].clone();
            health["Log"].as_array()?.iter().all(|result| result["ExitCode"] == -1).then_some(health)
        });
        assert_eq!((&health["Status"], &health["FailingStreak"]), (&json!("healthy"), &json!(0)), "{health}");

        host.skep(&[&["run", "-d", "--name", "limited"], &check[..], &[IMAGE, "sleep", "1000"]].concat())
            .ok();
        let status = || host.skep(&["inspect", "--format", "{{.State.Health.Status}}", "limited"]).ok();
        until("it is healthy", || (status() == "healthy\n").then_some(()));
        host.skep(&["update", "--pids-limit", "1", "limited"]).ok();
        until("it is unhealthy", || (status() == "unhealthy\n").then_some(()));
    }

    #[test]
    fn an_image_brings_its_check_along_and_a_service_can_do_without() {
        let host = host();
        let archive = host.path("busybox.tar").display().to_string();
        let change = "HEALTHCHECK --interval=100ms --retries=1 CMD echo from the image; false";
        host.skep(&["image", "import", "--change", change, &archive, "checked:1"]).ok();
        let serve = |name: &str, check: Value| {
            let container = json!({ "Image": "checked:1", "Command": ["sleep", "1000"], "Healthcheck": check, "StopGracePeriod": SHORT });
            let task = json!({ "ContainerSpec": container, "RestartPolicy": { "Condition": "none" } });
            let spec = json!({ "Name": name, "TaskTemplate": task });
            Api::new(host.socket()).post("/services/create", &spec).unwrap();
        };
        serve("own", Value::Null);
        serve("off", json!({ "Test": ["NONE"] }));
        let failed = in_state(&host, "own", "failed");
        assert!(failed["Err"].as_str().unwrap().ends_with("unhealthy container: from the image"), "{failed}");
        let running = in_state(&host, "off", "running");
        assert!(inspected(&host, &running)["State"]["Health"].is_null());
        // A standalone container only shows its health: nobody replaces it.
        host.skep(&["run", "-d", "--name", "plain", "checked:1", "sleep", "1000"]).ok();
        until("it is shown", || listed(&host).contains("(unhealthy)").then_some(()));
        host.skep(&["rm", "-f", "plain"]).ok();
    }

    #[test]
    fn a_check_that_writes_much_and_leaves_a_child_ends_with_little_output() {
        let host = host();
        let script = "sleep 1000 & busybox seq 200000";
        serve(&host, "loud", "sleep 1000", json!({ "Test": ["CMD-SHELL", script], "Interval": 10 * SHORT }));
        let container = inspected(&host, &in_state(&host, "loud", "running"));
        let output = container["State"]["Health"]["Log"][0]["Output"].as_str().unwrap();
        assert!(output.len() <= 4096 && output.contains("200000"), "{}", output.len());
    }
}
