//! Tests that a project's configuration is sent with its release, and its data is not.

use std::fs;

use serde_json::{Value, json};
use skep_harness::{Cluster, Host, until};

use super::remote::{Remote, token};

/// Writes a file of the project, and returns the project's directory.
pub(super) fn write(host: &Host, name: &str, text: &str) -> String {
    let path = host.path("shop").join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
    host.path("shop").display().to_string()
}

/// A service on this node, with more keys.
pub(super) fn service(name: &str, node: &str, keys: &str) -> String {
    format!(
        "  {name}: {{image: box, command: [sleep, '600'], stop_grace_period: 0s, {keys}, deploy: {{placement: \
         {{constraints: [node.hostname == {node}]}}, update_config: {{monitor: 100ms}}, rollback_config: {{monitor: 100ms}}}}}}\n"
    )
}

/// A manager and a worker with an image that the stack may use.
pub(super) fn cluster() -> Cluster {
    let cluster = Cluster::new(1, 1);
    cluster.host(0).import_busybox("box");
    cluster.host(0).skep(&["stack", "allow", "shop", "--image", "box"]).ok();
    cluster
}

#[test]
fn a_token_sends_configuration_that_rolls_out_and_back() {
    let cluster = cluster();
    let admin = cluster.host(0);
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack shop --stack blog"));
    let project = |more: &str| {
        let mounts =
            format!("volumes: ['./site:/s:ro', './app.conf:/app.conf', './initdb:/initdb.d', {more}]");
        write(&ci.host, "compose.yml", &format!("services:\n{}", service("web", "host1", &mounts)))
    };
    for (name, text) in [("site/a/page", "1"), ("app.conf", "c"), ("initdb/1.sql", "s"), ("db.sqlite", "d")] {
        write(&ci.host, name, text);
    }
    let shop = project("");
    let read =
        || ci.skep(&["service", "exec", "shop_web", "cat", "/s/a/page", "/app.conf", "/initdb.d/1.sql"]).ok();
    let plan = || ci.skep(&["up", "--dry-run", &shop]).ok();
    assert!(plan().contains("/app.conf is configuration"), "{}", plan());
    ci.skep(&["up", &shop]).ok();
    assert_eq!(read(), "1cs");
    let refused = ci.skep(&["service", "exec", "shop_web", "sh", "-c", "echo >/s/a/page"]).failed();
    assert!(refused.contains("Read-only"), "{refused}");
    assert!(plan().contains("No changes"), "{}", plan());

    let first = ci.skep(&["service", "ps", "-q", "shop_web"]).ok();
    write(&ci.host, "site/a/page", "2");
    let edit = plan();
    assert!(edit.contains("./site, version") && !edit.contains("./app.conf, version"), "{edit}");
    ci.skep(&["up", &shop]).ok();
    assert_eq!(read(), "2cs");
    assert!(ci.skep(&["service", "cp", &format!("{}:/s", first.trim()), "-"]).ok().contains("a/page"));
    admin.skep(&["image", "prune", "-f"]).ok();
    assert_eq!(admin.skep(&["images", "-aq"]).ok().lines().count(), 5, "box, three mounts, and the old site");
    ci.skep(&["stack", "rollback", "shop"]).ok();
    assert_eq!(read(), "1cs");

    let refused = ci.skep(&["up", &project("'../rows:/rows'")]).failed();
    assert!(refused.contains("/rows") && refused.contains("permission denied"), "{refused}");
    fs::File::create(ci.host.path("shop/site/film")).unwrap().set_len(101 << 20).unwrap();
    let refused = ci.skep(&["up", &project("")]).failed();
    assert!(refused.contains("100 MiB") && refused.contains("Copy it into the image"), "{refused}");

    let shown: Value = serde_json::from_str(&ci.skep(&["service", "inspect", "shop_web"]).ok()).unwrap();
    let files = &shown[0]["Spec"]["TaskTemplate"]["ContainerSpec"]["ProjectFiles"];
    let other = json!({
        "Name": "blog_web", "Labels": {"com.docker.stack.namespace": "blog"},
        "TaskTemplate": {"ContainerSpec": {"Image": "skep/whoami", "ProjectFiles": files}},
    });
    let (status, text) = ci.post("/services/create", &other);
    assert!(status == 403 && text.contains("image project-files"), "{text}");
}

#[test]
fn the_host_of_up_mounts_the_original_until_a_rollback() {
    let cluster = cluster();
    let host = cluster.host(0);
    let mounts = "volumes: ['./app.conf:/app.conf']";
    let old = format!("services:\n{}", service("old", "host0", mounts));
    let shop = write(host, "compose.yml", &old);
    write(host, "app.conf", "1");
    host.skep(&["stack", "deploy", "-c", &shop, "shop"]).ok();
    write(
        host,
        "compose.yml",
        &(old + &service("here", "host0", mounts) + &service("there", "host1", mounts)),
    );
    host.skep(&["up", &shop]).ok();
    let read = || {
        ["shop_old", "shop_here", "shop_there"]
            .map(|name| host.skep(&["service", "exec", name, "cat", "/app.conf"]).ok())
    };
    write(host, "app.conf", "2");
    assert_eq!(read(), ["2", "2", "1"]);
    let stale = |command: &[&str]| {
        let said = host.skep(command).out;
        ["shop_here", "shop_there"]
            .map(|name| said.contains(&format!("service {name} runs with a stale copy at /app.conf")))
    };
    assert_eq!(stale(&["doctor"]), [false, true]);
    assert!(host.skep(&["up", &shop]).ok().contains("shop_old is unchanged"));
    write(host, "app.conf", "3");
    assert_eq!(read(), ["3", "3", "2"]);
    host.skep(&["stack", "rollback", "shop"]).ok();
    assert_eq!(read(), ["3", "1", "1"]);
    assert_eq!(stale(&["why", "shop"]), [true, true]);
    host.skep(&["up", &shop]).ok();
    assert_eq!((read(), stale(&["why", "shop"])), (["3", "3", "3"].map(String::from), [false, false]));

    write(host, "app.conf", "4");
    write(
        host,
        "compose.yml",
        &format!("services:\n{}", service("here", "host0", mounts).replace("sleep", "missing")),
    );
    let said = host.skep(&["up", &shop]).failed();
    assert!(said.contains("app.conf as it was then"), "{said}");
}

#[test]
fn a_migration_gets_no_empty_directory_and_a_reader_no_data_of_the_laptop() {
    let cluster = cluster();
    let admin = cluster.host(0);
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack shop"));
    let project =
        |services: &[String]| write(&ci.host, "compose.yml", &format!("services:\n{}", services.concat()));
    let both = [
        service("backup", "host0", "volumes: ['./data:/data:ro']"),
        service("db", "host0", "volumes: ['./data:/data']"),
    ];
    write(&ci.host, "data/of-laptop", "1");
    ci.skep(&["up", "--consent", "empty-path:shop_backup,empty-path:shop_db", &project(&both)]).ok();
    for _ in 0..2 {
        ci.skep(&["up", "--remove-orphans", &project(&both[..1])]).ok();
    }
    ci.skep(&["service", "exec", "shop_backup", "cat", "/data/of-laptop"]).failed();

    write(&ci.host, "../sql/1.sql", "1");
    let awaiting =
        service("app", "host0", "depends_on: {migrate: {condition: service_completed_successfully}}");
    let plan = ci.skep(&[
        "up",
        "--dry-run",
        &project(&[service("migrate", "host0", "volumes: ['../sql:/sql']"), awaiting]),
    ]);
    assert!(plan.err.contains("../sql is not sent with the release, so its node must have"), "{plan:?}");
}

#[test]
fn every_checkout_has_the_same_data_and_none_overwrites_what_a_task_wrote() {
    let cluster = cluster();
    let admin = cluster.host(0);
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack shop"));
    let mounts = "volumes: ['./data:/data', './data/db:/db', './rows.db:/rows.db', './conf.d:/app.d']";
    let file = format!("services:\n{}", service("web", "host1", mounts));
    let shop = write(&ci.host, "compose.yml", &file);
    for name in ["data/of-laptop", "rows.db", "conf.d/edited", "conf.d/saved"] {
        write(&ci.host, name, "1");
    }
    let first = ci.skep(&["up", &shop]);
    assert!(first.code == 8 && first.err.contains("what the client has there is not sent"), "{first:?}");
    ci.skep(&["up", "--consent", "empty-path:shop_web", &shop]).ok();
    let inside = |script: &str| ci.skep(&["service", "exec", "shop_web", "sh", "-c", script]).ok();
    assert_eq!(inside("cat /rows.db; echo /data/*").trim(), "/data/db");
    inside("for file in /db/rows /rows.db /app.d/edited /app.d/saved; do printf t >$file; done");

    // A colleague's checkout has no data, and another version of one file.
    let other = ci.host.path("elsewhere/shop");
    fs::create_dir_all(other.join("conf.d")).unwrap();
    for (name, text) in [("compose.yml", file.as_str()), ("conf.d/edited", "2"), ("conf.d/saved", "1")] {
        fs::write(other.join(name), text).unwrap();
    }
    let other = other.display().to_string();
    let volumes = until("the written copy is known", || {
        Some(admin.skep(&["volume", "ls", "--swarm"]).ok())
            .filter(|listed| listed.contains("shop_web.1:/app.d"))
    });
    let second = ci.skep(&["up", &other]);
    assert!(second.code == 0 && second.err.contains("set-aside/"), "{second:?}");
    let read = "cat /data/db/rows /rows.db /app.d/edited /app.d/saved";
    assert_eq!(inside(read), "tt2t");
    let copy = volumes.lines().find(|line| line.contains(":/app.d")).unwrap().split(' ').next().unwrap();
    let mount = format!("{copy}:/copy");
    cluster.host(1).import_busybox("reader");
    let aside = ["run", "--rm", "-v", &mount, "reader", "sh", "-c", "cat /copy/set-aside/*/content/edited"];
    assert_eq!(cluster.host(1).skep(&aside).ok(), "t");

    admin.skep(&["down", "shop"]).ok();
    ci.skep(&["up", &shop]).ok();
    assert_eq!(inside(read), "tt1t");
    ci.skep(&["service", "run", "-T", "shop_web", "sh", "-c", "printf r >/app.d/saved"]).ok();
    assert_eq!(inside(read), "tt1r");

    admin.skep(&["down", "shop"]).ok();
    ["conf.d/edited", "conf.d/saved"].into_iter().for_each(|name| drop(write(admin, name, "1")));
    admin.skep(&["up", &write(admin, "compose.yml", &file)]).ok();
    let found = admin.skep(&["service", "exec", "shop_web", "cat", "/data/db/rows", "/rows.db"]).ok();
    assert_eq!(found, "tt", "a node finds the data of a remote client");
}

#[test]
fn a_token_finds_what_a_deployment_on_the_node_has_left() {
    let cluster = cluster();
    let admin = cluster.host(0);
    let ci = Remote::with(&cluster, token(admin, "ci --role deploy --stack shop"));
    let file =
        format!("services:\n{}", service("db", "host0", "volumes: ['./data:/data', './conf.d:/app.d']"));
    let [on_node, remote] = [admin, &ci.host].map(|host| {
        write(host, "conf.d/a", "1");
        write(host, "compose.yml", &file)
    });
    admin.skep(&["up", &on_node]).ok();
    let inside = |script: &str| admin.skep(&["service", "exec", "shop_db", "sh", "-c", script]).ok();
    inside("printf row >/data/rows");
    until("the write is known", || {
        admin.skep(&["volume", "ls", "--swarm"]).ok().contains("shop_db.1").then_some(())
    });
    admin.skep(&["down", "shop"]).ok();

    let data = format!("{on_node}/data");
    assert!(ci.skep(&["up", &remote]).failed().contains(&format!("--bind {data}")));
    write(&ci.host, "compose.yml", &file.replace("  db:", "  renamed:"));
    assert!(
        ci.skep(&["up", &remote]).failed().contains(&format!("--bind {data}")),
        "the path belongs to the stack"
    );
    write(&ci.host, "compose.yml", &file.replace("./data:", "./shop/data:"));
    let other_path = ci.skep(&["up", "--dry-run", &remote]);
    assert!(other_path.out.contains("keeps ./shop/data in volume"), "{other_path:?}");
    write(&ci.host, "compose.yml", &file);
    admin.skep(&["stack", "allow", "shop", "--bind", &data]).ok();
    ci.skep(&["up", &remote]).ok();
    assert_eq!(inside("printf 2 >/app.d/a; cat /data/rows /app.d/a"), "row2");
}
