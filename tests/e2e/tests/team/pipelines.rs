//! Tests that a pipeline's exit code is true, and that a preview stays within its bounds.

use std::fs;

use skep_harness::{Cluster, busybox_archive};

use super::remote::{Remote, token};

/// Writes a project whose image runs this command when it is built, and returns its stack file.
fn project(ci: &Remote, name: &str, command: &str, services: &str) -> String {
    let dir = ci.host.path(name);
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join("busybox.tar"), busybox_archive()).unwrap();
    let dockerfile = format!("FROM scratch\nADD busybox.tar /\nRUN {command}\nCMD [\"sleep\", \"600\"]\n");
    fs::write(dir.join("Dockerfile"), dockerfile).unwrap();
    fs::write(dir.join("compose.yml"), format!("services: {{{services}}}")).unwrap();
    dir.join("compose.yml").display().to_string()
}

#[test]
fn a_plan_moves_no_image_name_and_a_skipped_build_is_announced() {
    let cluster = Cluster::new(1, 0);
    let ci = Remote::with(&cluster, token(cluster.host(0), "ci --role deploy --stack pr-*"));
    let services = "web: {build: ., image: pr-jira-12-app, restart: always, deploy: {replicas: 0}}, \
                    worker: {build: {dockerfile_inline: \"FROM pr-jira-12-app\\nENV A=1\"}, restart: always, deploy: {replicas: 0}}";
    let file = project(&ci, "shop", "echo 1 >/version", services);
    let plan = || ci.skep(&["up", "--dry-run", "--name", "pr-JIRA-12", &file]).ok();
    assert!(plan().contains("create service pr-JIRA-12_worker"));
    assert!(!cluster.host(0).skep(&["images"]).ok().contains("pr-jira"));
    ci.skep(&["up", "--name", "pr-JIRA-12", &file]).ok();
    assert!(plan().contains("No changes"), "{}", plan());
    project(&ci, "shop", "echo 2 >/version", services);
    assert!(plan().contains("2 to update"), "{}", plan());
    let said = ci.spawn(&["stack", "deploy", "-c", &file, "pr-JIRA-12"]).succeeded();
    assert!(said.contains("service web names its image, so it is not built"), "{said}");
    assert_eq!(said.matches("is unchanged").count(), 2, "{said}");
}

#[test]
fn the_same_source_restarts_nothing_whoever_builds_it() {
    let cluster = Cluster::new(2, 0);
    let ci = Remote::with(&cluster, token(cluster.host(0), "ci --role deploy --stack shop"));
    let services = "web: {build: ., deploy: {replicas: 0}}, \
                    worker: {build: {dockerfile_inline: \"FROM shop-web\\nENV A=1\"}, deploy: {replicas: 0}}";
    let file = project(&ci, "shop", "cat /proc/sys/kernel/random/uuid >/build", services);
    let unchanged = |said: String| said.matches("is unchanged").count();
    let up = ["up", file.as_str()];
    cluster.host(0).skep(&up).ok();
    assert_eq!(unchanged(ci.skep(&up).ok()), 2);
    assert_eq!(unchanged(cluster.host(1).skep(&up).ok()), 2);

    let directory = file.trim_end_matches("compose.yml");
    ci.skep(&["build", "--no-cache", "-t", "shop-web", directory]).ok();
    assert_eq!(unchanged(ci.skep(&up).ok()), 0);
    assert_eq!(unchanged(cluster.host(0).skep(&up).ok()), 2);
}

#[test]
fn what_a_deployment_builds_is_deployed_even_if_no_registry_is_asked() {
    let cluster = Cluster::new(1, 0);
    let ci = Remote::with(&cluster, token(cluster.host(0), "ci --role deploy --stack shop"));
    for (version, when) in ["never", "never", "changed"].into_iter().enumerate() {
        let command = format!("echo {version} >/version");
        let file = project(&ci, "shop", &command, "web: {build: ., deploy: {replicas: 0}}");
        let deploy = || ci.skep(&["stack", "deploy", "--resolve-image", when, "-c", &file, "shop"]).ok();
        assert!(!deploy().contains("is unchanged"), "version {version}");
        assert!(deploy().contains("is unchanged"), "version {version}");
    }
}

#[test]
fn builds_share_no_image_between_a_token_and_a_stack_that_exceeds_its_grants() {
    let cluster = Cluster::new(1, 0);
    let admin = cluster.host(0);
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack shop"));
    let web = |settings: &str| {
        let services = format!("web: {{build: ., deploy: {{replicas: 0}}{settings}}}");
        project(&ci, "shop", "cat /proc/sys/kernel/random/uuid >/build", &services)
    };
    let format = "{{.Spec.TaskTemplate.ContainerSpec.Image}}";
    let image = || admin.skep(&["service", "inspect", "-f", format, "shop_web"]).ok();
    ci.skep(&["up", &web("")]).ok();
    let of_token = image();
    admin.skep(&["up", &web(", environment: {A: b}")]).ok();
    assert_eq!(image(), of_token);
    admin.skep(&["up", &web(", cap_add: [SYS_ADMIN]")]).ok();
    assert_ne!(image(), of_token);

    let reader = ci.host.path("reader");
    fs::create_dir_all(&reader).unwrap();
    fs::write(reader.join("Dockerfile"), "FROM shop-web\n").unwrap();
    let build = || ci.skep(&["build", "-t", "shop-reader", reader.to_str().unwrap()]);
    assert!(build().failed().contains("permission denied"));
    admin.skep(&["stack", "allow", "shop", "--capability", "SYS_ADMIN"]).ok();
    build().ok();
}

#[test]
fn a_pipeline_that_is_overtaken_during_its_build_exits_with_3() {
    let cluster = Cluster::new(1, 0);
    let admin = cluster.host(0);
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack shop"));
    let web = "web: {build: ., deploy: {replicas: 0}}";
    let old = project(&ci, "old", "echo $((6 * 7)) waits; until [ -e /go ]; do sleep 0.1; done", web);
    let mut slow = ci.spawn(&["up", "--name", "shop", &old]);
    slow.until_it_says("42 waits");
    let building = admin.skep(&["ps", "-q"]).ok();
    ci.skep(&["up", "--name", "shop", &project(&ci, "new", "echo >/new", web)]).ok();
    admin.skep(&["exec", "-d", building.trim(), "sh", "-c", "echo >/go"]).ok();
    assert_eq!(slow.code(), Some(3), "{}", slow.said());
    assert!(slow.said().contains("a command that began later has deployed revision 1"), "{}", slow.said());
}

#[test]
fn a_change_whose_answer_is_lost_exits_with_7() {
    let host = skep_harness::Host::new();
    let socket = host.path("mute.sock");
    let listener = std::os::unix::net::UnixListener::bind(&socket).unwrap();
    std::thread::spawn(move || {
        use std::io::{BufRead, BufReader, Read, Write};

        let mut ping = listener.accept().unwrap().0;
        BufReader::new(&ping).lines().map(Result::unwrap).find(String::is_empty);
        ping.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").unwrap();
        listener.accept().unwrap().0.read_exact(&mut [0])
    });
    let ran = host.skep(&["-H", &format!("unix://{}", socket.display()), "stack", "rm", "shop"]);
    assert_eq!(ran.code, 7, "{ran:?}");
}

#[test]
fn removing_a_user_names_what_they_have_issued() {
    let cluster = Cluster::new(1, 0);
    let admin = cluster.host(0);
    admin.skep(&["user", "add", "root@host", "--role", "view"]).failed();
    let invitation =
        admin.skep(&["user", "add", "bob@example.com", "--role=admin", "--stack=shop", "--expires=1y"]).ok();
    let bob = Remote::without_token(&cluster, 9);
    bob.host.skep_with_input(&["user", "login"], &invitation).ok();
    bob.skep(&["volume", "ls"]).ok();
    for [noun, verb, name] in [["user", "add", "eve"], ["token", "create", "ci"]] {
        bob.skep(&[noun, verb, name, "--role=deploy", "--stack=shop", "--expires=1d"]).ok();
    }
    let used = admin.skep(&["user", "ls", "--format", "{{.Name}} {{.LastUsed}}"]).ok();
    assert!(used.ends_with(" ago\neve -\n"), "{used}");
    let said = format!("{:?}", admin.skep(&["user", "rm", "bob@example.com"]));
    assert!(said.contains("made for eve") && said.contains("skep token rm ci"), "{said}");
    assert_eq!(admin.skep(&["user", "ls", "-q"]).ok(), "");
}

#[test]
fn a_copy_replaces_no_secret_and_a_killed_exec_says_why() {
    let cluster = Cluster::new(1, 0);
    let admin = cluster.host(0);
    admin.import_busybox("box");
    admin.skep_with_input(&["secret", "create", "key", "-"], "real").ok();
    admin
        .skep(&[
            "service",
            "create",
            "--name=web",
            "--secret=key",
            "--stop-grace-period=0s",
            "box",
            "sleep",
            "600",
        ])
        .ok();
    let [file, link] = ["file", "link"].map(|name| admin.path(name).display().to_string());
    fs::write(&file, "other").unwrap();
    std::os::unix::fs::symlink("/etc/hosts", &link).unwrap();
    for (source, reason) in [(&file, "Read-only"), (&link, "would replace a mounted secret")] {
        let refused = admin.skep(&["service", "cp", source, "web:/run/secrets/key"]).failed();
        assert!(refused.contains(reason), "{refused}");
    }
    let ci = Remote::with(&cluster, token(admin, "ci --role admin"));
    let mut shell =
        ci.spawn(&["service", "exec", "web", "--", "sh", "-c", "cat /run/secrets/key; sleep 600"]);
    shell.until_it_says("real");
    admin.skep(&["service", "update", "-d", "--force", "web"]).ok();
    assert_eq!(shell.code(), Some(137), "{}", shell.said());
    assert!(shell.said().contains("was stopped, for example by a deployment"), "{}", shell.said());
}

#[test]
fn previews_and_their_builds_share_a_quota() {
    let cluster = Cluster::new(1, 0);
    let admin = cluster.host(0);
    admin.skep(&["stack", "quota", "pr-*", "--memory=64M", "--cpus=0.5"]).ok();
    admin.skep(&["stack", "quota", "pr-*", "--pids=40"]).ok();
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack pr-*"));
    assert_eq!(
        ci.skep(&["stack", "quota", "--format={{.Memory}} {{.CPUs}} {{.PIDs}}"]).ok(),
        "64MiB 0.5 40\n"
    );
    let web = "web: {build: ., stop_grace_period: 0s, deploy: {resources: {limits: {cpus: '1'}}}}";
    let allocate = "busybox dd if=/dev/zero of=/dev/null bs=100M count=1";
    let killed = ci.skep(&["up", &project(&ci, "pr-1", allocate, web)]).failed();
    assert!(killed.contains("137"), "{killed}");

    let fork = "for i in $(busybox seq 25); do sleep 600 >/dev/null 2>&1 & done";
    ci.skep(&["up", &project(&ci, "pr-1", fork, web)]).ok();
    ci.skep(&["exec", "pr-1_web", "sh", "-c", fork]).ok();
    assert_eq!(admin.skep(&["stats", "--no-stream", "--format={{.PIDs}}"]).ok(), "26\n");
    let refused = ci.spawn(&["up", &project(&ci, "pr-2", fork, web)]).failed();
    assert!(refused.contains("can't fork"), "{refused}");
    admin.skep(&["up", "--dry-run", &project(&ci, "shop", &format!("{allocate} && {fork}"), web)]).ok();
}

#[test]
fn a_token_deletes_the_volumes_of_disposable_stacks_on_all_nodes() {
    let cluster = Cluster::new(1, 1);
    let admin = |line: &str| cluster.host(0).skep_at(&cluster.host(0).path(""), line);
    let ci = Remote::with(&cluster, token(cluster.host(0), "ci --role deploy --stack pr-*"));
    let on = |role: &str| {
        format!("stop_signal: SIGKILL, deploy: {{placement: {{constraints: [node.role=={role}]}}}}")
    };
    let services = format!(
        "a: {{build: ., volumes: ['one:/1', 'shared:/2'], {}}}, b: {{build: ., volumes: ['two:/1', /2], {}}}",
        on("manager"),
        on("worker")
    );
    let file = project(&ci, "pr-1", "true", &services);
    let text = fs::read_to_string(&file).unwrap();
    let declare = |shared: &str| {
        fs::write(&file, format!("{text}\nvolumes: {{one: , two: , shared: {shared}}}")).unwrap()
    };
    declare("{external: true}");
    admin("stack allow pr-1 --volume shared").ok();
    let skep = |line: &str| ci.host.skep_at(&ci.host.path("pr-1"), line);
    assert!(skep("up -d").failed().contains("No node has its external volume shared"));
    admin("volume create shared").ok();
    skep("up -d").ok();
    assert!(skep("down -v").failed().contains("skep stack allow pr-1 --disposable"));
    skep("exec b busybox touch /1/old /2/old").ok();

    assert!(admin("stack allow pr-* --port 80").failed().contains("only be marked as disposable"));
    admin("stack allow pr-* --disposable").ok();
    let said = skep("down -v pr-1").ok();
    assert!(
        said.contains("Deleted volume pr-1_one on") && said.contains("Deleted volume pr-1_two on"),
        "{said}"
    );
    assert_eq!([0, 1].map(|host| cluster.host(host).skep(&["volume", "ls", "-q"]).ok()), ["shared\n", ""]);
    skep("up -d").ok();
    assert!(!skep("exec b busybox ls /1 /2").ok().contains("old"));

    // A file cannot make a volume the stack's own.
    declare("{name: shared}");
    assert!(skep("down -v").failed().contains("does not belong to the stack"));
    assert_eq!(admin("volume ls -q").ok(), "shared\n");
    admin("service create -d --name other --replicas 0 --mount src=shared,dst=/s skep/whoami").ok();
    assert!(admin(&format!("down -v {file}")).failed().contains("service other uses it"));
    admin("service rm other").ok();
    assert!(admin(&format!("down -v {file}")).ok().contains("Deleted volume shared"));
}
