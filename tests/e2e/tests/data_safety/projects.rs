//! Tests that a project's data stays with its services through drains, other checkouts and `down --volumes`.

use std::fs;
use std::os::unix::fs::symlink;

use skep_harness::{Cluster, REDIS, until};

use crate::comeback::tests::{host_with_busybox, skep, up};

const WRITER: &str = "<<: *quick, command: [sh, -c, 'printf x >> /rows/starts; exec sleep 600']";

#[test]
fn a_drain_takes_along_what_redis_first_saves_as_it_stops() {
    let mut cluster = Cluster::new(1, 1);
    cluster.each_at_once(|host| host.import_packaged(&REDIS, "redis:7"));
    let host = cluster.host(0);
    fs::create_dir(host.path("shop")).unwrap();
    let file =
        "services: {cache: {image: 'redis:7', command: [redis-server, --dir, /data], volumes: [/data]}}";
    fs::write(host.path("shop/compose.yml"), file).unwrap();
    skep(host, "up").ok();
    until("it has the key", || {
        (skep(host, "exec -T cache redis-cli set colour red").out == "OK\n").then_some(())
    });
    assert!(!skep(host, "volume ls --swarm").ok().contains("shop_cache"), "it has not saved yet");
    skep(host, "node drain host0").ok();
    let answer = until("it answers", || {
        Some(skep(host, "exec -T cache redis-cli get colour")).filter(|ran| ran.code == 0)
    });
    assert_eq!(answer.out, "red\n");
    assert_eq!(
        skep(host, "service ps -f desired-state=running --format {{.Node}} shop_cache").ok(),
        "host1\n"
    );
}

#[test]
fn a_drain_moves_replicas_with_their_volume_and_a_directory_with_its_task() {
    let mut cluster = Cluster::new(1, 1);
    cluster.each_at_once(|host| host.import_busybox("busybox"));
    let host = cluster.host(0);
    up(
        host,
        &format!(
            " {{db: {{{WRITER}, volumes: ['./data:/rows']}}, web: {{{WRITER}, scale: 3, volumes: ['files:/rows']}}}}\nvolumes: {{files: }}"
        ),
    );
    until("the directory is data", || skep(host, "volume ls --swarm").ok().contains("shop_db").then_some(()));
    skep(host, "node drain host0").ok();
    let nodes = skep(host, "service ps -f desired-state=running --format {{.Node}} shop_db shop_web").ok();
    assert_eq!(nodes, "host1\n".repeat(4));
    for (service, starts) in [("db", 2), ("web", 6)] {
        until(service, || {
            (skep(host, &format!("exec -T {service} cat /rows/starts")).out.len() == starts).then_some(())
        });
    }
}

#[test]
fn another_checkout_needs_consent_unless_it_leads_to_the_same_directory() {
    let host = host_with_busybox();
    up(&host, &format!(" {{db: {{{WRITER}, volumes: ['./data:/rows']}}}}"));
    until("the directory is data", || {
        skep(&host, "volume ls --swarm").ok().contains("shop_db").then_some(())
    });
    let (first, second, moved) = (host.path("shop"), host.path("2/shop"), host.path("3/shop"));
    fs::create_dir_all(&second).unwrap();
    fs::copy(first.join("compose.yml"), second.join("compose.yml")).unwrap();
    let refused = host.skep_at(&second, "up");
    assert!(refused.code == 8 && refused.err.contains(&format!("{}/data", first.display())), "{refused:?}");

    drop(fs::remove_dir(second.join("data")));
    symlink(first.join("data"), second.join("data")).unwrap();
    host.skep_at(&second, "up").ok();
    fs::create_dir(host.path("3")).unwrap();
    fs::rename(&first, &moved).unwrap();
    host.skep_at(&moved, "up").ok();
    until("it has all its rows", || (fs::read(moved.join("data/starts")).unwrap() == b"xxx").then_some(()));
}

#[test]
fn down_saves_a_volume_before_it_deletes_it_and_keeps_what_was_left_behind() {
    let host = host_with_busybox();
    up(&host, &format!(" {{db: {{{WRITER}, volumes: [/rows]}}}}"));
    until("it is data", || skep(&host, "volume ls --swarm").ok().contains("shop_db").then_some(()));
    let anonymous = skep(&host, "volume ls -q").ok();
    let named = "services: {db: {volumes: ['rows:/rows']}}\nvolumes: {rows: {x-skep: {backup: yearly}}}";
    fs::write(host.path("shop/compose.override.yml"), named).unwrap();
    skep(&host, "up --consent lost-data:shop_db").ok();
    assert!(skep(&host, "down -v").failed().contains("--no-backup"), "the swarm has no target");
    skep(&host, &format!("backup target add {}", host.path("backups").display())).ok();
    skep(&host, "down -v").ok();
    assert_eq!(skep(&host, "volume ls -q").ok(), anonymous);
    assert!(skep(&host, "backup ls --format {{.Manual}} shop_rows").ok().contains("true"));
}

#[test]
fn a_backup_of_the_stack_saves_a_path_outside_the_project_once_the_file_says_so() {
    let (host, outside) = (host_with_busybox(), tempfile::tempdir().unwrap());
    skep(&host, "swarm init").ok();
    skep(&host, &format!("backup target add {}", host.path("backups").display())).ok();
    up(&host, &format!(" {{db: {{{WRITER}, volumes: ['{}:/rows']}}}}", outside.path().display()));
    let change = |text: &str| fs::write(host.path("shop/compose.override.yml"), text).unwrap();
    change("x-skep: {backup: yearly}");
    assert!(skep(&host, "up").failed().contains("backup_include: [/rows]"));
    change("x-skep: {backup: yearly}\nservices: {db: {x-skep: {backup_include: [/rows]}}}");
    skep(&host, "up").ok();
    assert!(skep(&host, "backup now").ok().contains(": saved\n"));
    assert!(skep(&host, "backup status").ok().contains("yearly"));
}
