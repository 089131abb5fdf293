//! Two hosts, of which the only manager loses its power.

use std::time::{Duration, Instant};

use skep_harness::{Cluster, Host, eventually, until};

use super::clients::Visitor;

const FILE: &str = "services:
  web:
    image: skep/whoami
    ports: ['8080:80']
    healthcheck: {test: [CMD, /skep, whoami, check], interval: 500ms, timeout: 20s}
    deploy: {mode: global, restart_policy: {delay: 1s}}
    x-skep: {http: shop.internal}
  far:
    image: skep/whoami
    deploy: {placement: {constraints: [node.role==manager]}}
    x-skep: {http: far.internal}
  db:
    image: local
    pull_policy: never
    init: true
    command: [sh, -c, 'echo start >> /rows/starts; echo start >> /cache/starts; test ! -e /lock || exit 1; echo > /lock; cat /rows/starts /cache/starts | wc -l; exec sleep 600']
    volumes: ['rows:/rows', /cache]
    deploy: {placement: {constraints: [node.role==worker]}}
  once:
    image: skep/whoami
    deploy: {placement: {constraints: [node.role==worker]}, restart_policy: {condition: none}}
  locked:
    image: skep/whoami
    secrets: [key]
    deploy: {placement: {constraints: [node.role==worker]}}
volumes: {rows: {}}
secrets: {key: {external: true}}";

/// The id of the service's running container on this host.
fn container(host: &Host, service: &str) -> Option<String> {
    let listed = host.skep(&["ps", "-q", "--filter", &format!("name=shop_{service}.")]).ok();
    listed.lines().next().map(str::to_owned)
}

fn until_logged(host: &Host, container: &str, wanted: &str) {
    eventually(|| Some(host.skep(&["logs", container]).ok()).filter(|log| log != wanted).map_or(Ok(()), Err));
}

/// Connections that were sent to the dead host would fail.
fn assert_serves(visitor: &Visitor<'_>, host: &Host) {
    for _ in 0..6 {
        assert_eq!(host.get(8080, "/").unwrap().status, 200);
        let answer = visitor.get(host, "https://shop.internal/", &[]);
        assert!(answer.starts_with("HTTP/2 200"), "{answer}");
    }
}

#[test]
fn the_surviving_worker_serves_restarts_its_tasks_and_outlasts_a_reboot() {
    let mut cluster = Cluster::new(1, 1);
    let outside = Host::on(cluster.switch(), 9);
    cluster.host(1).import_busybox("local");
    cluster.host(0).skep_with_input(&["secret", "create", "key", "-"], "x").ok();
    cluster.host(0).skep_with_input(&["stack", "deploy", "-c", "-", "shop"], FILE).ok();
    let visitor = Visitor::of(&outside, cluster.host(0));
    visitor.sees(cluster.host(1), "https://far.internal/", "Task: shop_far.1");
    visitor.sees(cluster.host(1), "https://shop.internal/", "Task: shop_web");
    let [web, db, once, locked] =
        ["web", "db", "once", "locked"].map(|it| container(cluster.host(1), it).unwrap());
    let db_task = cluster.host(0).skep(&["service", "ps", "-q", "shop_db"]).ok();

    std::thread::scope(|scope| {
        let worker = cluster.host(1);
        let waiting = scope.spawn(|| visitor.get(worker, "https://far.internal/?delay=50000", &[]));
        std::thread::sleep(Duration::from_secs(1));
        cluster.set_cut(0, true);
        let cut = Instant::now();
        worker.skep(&["kill", &db, &once, &locked]).ok();
        until("the worker notices", || {
            worker.daemon_log().contains("the node does not answer").then_some(())
        });
        println!("the dead host was left out after {:?}", cut.elapsed());
        assert_serves(&visitor, worker);
        let answer = waiting.join().unwrap();
        assert!(answer.contains("HTTP/2 50"), "a request to the dead host still waits: {answer}");
    });
    cluster.host_mut(0).kill_everything();
    let worker = cluster.host(1);
    until_logged(worker, &db, "2\n4\n");
    until("the task with a secret is back", || container(worker, "locked"));
    worker.skep(&["kill", &web]).ok();
    eventually(|| worker.get(8080, "/").map(drop).map_err(|error| error.to_string()));
    assert_eq!(container(worker, "web"), Some(web));

    worker.skep(&["system", "drain"]).ok();
    cluster.host_mut(1).kill_everything();
    cluster.host_mut(1).start();
    until_logged(cluster.host(1), &db, "2\n4\n6\n");
    cluster.host_mut(1).kill_everything();
    cluster.host_mut(1).start();
    let worker = cluster.host(1);
    until_logged(worker, &db, "2\n4\n6\n8\n");
    visitor.sees(worker, "https://shop.internal/", "Task: shop_web");
    until("the task is healthy", || worker.skep(&["ps"]).ok().contains("(healthy)").then_some(()));
    assert_serves(&visitor, worker);
    assert_eq!(worker.get(80, "/.well-known/skep/health").unwrap().status, 200);
    until("the secret is missed", || {
        worker.daemon_log().contains("has not come from a manager").then_some(())
    });
    assert_eq!(["once", "locked"].map(|it| container(worker, it)), [None, None]);

    cluster.set_cut(0, false);
    cluster.host_mut(0).start();
    let (manager, worker) = (cluster.host(0), cluster.host(1));
    until("managers replace the task with a secret", || container(worker, "locked"));
    until("they hear of the restart", || {
        manager.skep(&["inspect", db_task.trim()]).out.contains("restarted by its node").then_some(())
    });
    assert_eq!(manager.skep(&["service", "ps", "-q", "shop_db"]).ok(), db_task);
    assert_eq!(worker.skep(&["logs", &db]).ok(), "2\n4\n6\n8\n");
    assert!(
        manager.skep(&["service", "ps", "--no-trunc", "shop_locked"]).ok().contains("ended by a shutdown")
    );

    cluster.host_mut(1).kill_daemon();
    until("its proxy is warned of", || {
        cluster.host(0).skep(&["route", "ls"]).err.contains("down: host1").then_some(())
    });
}
