//! Tests that a project's data stays with its services through drains, other checkouts, restores and `down --volumes`.

use std::fs;
use std::os::unix::fs::symlink;

use skep_harness::{Bucket, Cluster, Host, REDIS, until};

use crate::comeback::tests::{host_with_busybox, skep, up};
use crate::data_safety::journal::on;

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
            " {{db: {{{WRITER}, volumes: ['./data:/rows']}}, web: {{{WRITER}, scale: 3, volumes: ['files:/rows']}}, \
             idle: {{<<: *quick, command: [sleep, '600'], scale: 3}}}}\nvolumes: {{files: }}"
        ),
    );
    until("the directory is data", || skep(host, "volume ls --swarm").ok().contains("shop_db").then_some(()));
    skep(host, "node drain host0").ok();
    let nodes = skep(host, "service ps -f desired-state=running --format {{.Node}} shop_db shop_web").ok();
    assert_eq!(nodes, "host1\n".repeat(4));
    let checkup = until("doctor names those that could spread", || {
        Some(skep(host, "doctor").out).filter(|text| text.contains("replicas of service shop_idle"))
    });
    assert!(!checkup.contains("replicas of service shop_web"), "{checkup}");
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

    symlink(first.join("data"), second.join("data")).unwrap();
    host.skep_at(&second, "up").ok();
    for (rollback, place) in
        [("stack rollback shop", "2/shop/data"), ("service rollback shop_db", "shop/data")]
    {
        let place = host.path(place).display().to_string();
        until("the path is data", || on(&host, "backup status").ok().contains(&place).then_some(()));
        on(&host, rollback).ok();
    }
    fs::create_dir(host.path("3")).unwrap();
    fs::rename(&first, &moved).unwrap();
    host.skep_at(&moved, "up").ok();
    until("it has all its rows", || (fs::read(moved.join("data/starts")).unwrap() == b"xxxxx").then_some(()));

    // The old disk is away, and the new checkout has a seed.
    until("the directory is data", || on(&host, "backup status").ok().contains("3/shop/data").then_some(()));
    fs::rename(host.path("3"), host.path("away")).unwrap();
    fs::remove_file(second.join("data")).unwrap();
    fs::create_dir(second.join("data")).unwrap();
    fs::write(second.join("data/seed"), "x").unwrap();
    assert_eq!(host.skep_at(&second, "up").code, 8);
}

#[test]
fn a_renamed_directory_neither_starts_a_second_writer_nor_leaves_its_volume_behind() {
    let host = host_with_busybox();
    up(
        &host,
        &format!(
            " {{db: {{{WRITER}, volumes: ['./data:/rows']}}, web: {{{WRITER}, volumes: ['files:/rows']}}}}\nvolumes: {{files: }}"
        ),
    );
    until("the directory is data", || {
        skep(&host, "volume ls --swarm").ok().contains("shop_db").then_some(())
    });
    let store = host.path("store");
    fs::rename(host.path("shop"), &store).unwrap();
    let refused = host.skep_at(&store, "up");
    for said in ["second-writer:store_db", "lost-data:store_web", "--name shop"] {
        assert!(refused.code == 8 && refused.err.contains(said), "{refused:?}");
    }
    host.skep_at(&store, "up --name shop").ok();
    until("it has all its rows", || (fs::read(store.join("data/starts")).unwrap() == b"xx").then_some(()));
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
fn down_saves_the_volumes_of_a_stack_that_was_removed_before_its_first_backup() {
    let host = host_with_busybox();
    up(
        &host,
        &format!(
            " {{db: {{{WRITER}, volumes: [/rows, 'log:/log']}}}}\nvolumes: {{log: }}\nx-skep: {{backup: yearly}}"
        ),
    );
    until("it is data", || skep(&host, "backup status").ok().contains("/rows").then_some(()));
    let names = skep(&host, "volume ls -q").ok();
    skep(&host, "down").ok();
    assert!(skep(&host, "down -v").failed().contains("--no-backup"), "the swarm has no target");
    skep(&host, &format!("backup target add {}", host.path("backups").display())).ok();
    let broken = host.path("shop/compose.override.yml");
    fs::write(&broken, "services: {db: {env_file: missing.env}}").unwrap();
    assert!(skep(&host, "down -v").failed().contains("which volumes the file wants saved"));
    fs::remove_file(broken).unwrap();
    skep(&host, "down -v").ok();
    assert_eq!((names.lines().count(), skep(&host, "volume ls -q").ok()), (2, String::new()));
    for name in names.lines() {
        assert_ne!(skep(&host, &format!("backup ls -q {name}")).ok(), "", "{name}");
    }
}

#[test]
fn down_also_saves_what_a_program_writes_as_it_stops() {
    let host = host_with_busybox();
    on(&host, "swarm init").ok();
    on(&host, &format!("backup target add {}", host.path("backups").display())).ok();
    let saves_at_stop =
        "trap \"echo last > /rows/file; exit\" TERM; echo first > /rows/file; sleep 600 & wait";
    let file = format!(
        "services: {{db: {{image: busybox, command: [sh, -c, '{saves_at_stop}'], volumes: ['rows:/rows']}}}}\n\
         volumes: {{rows: {{x-skep: {{backup: yearly}}}}}}"
    );
    fs::create_dir(host.path("shop")).unwrap();
    fs::write(host.path("shop/compose.yml"), file).unwrap();
    skep(&host, "up").ok();
    skep(&host, "down -v").ok();
    assert_eq!(skep(&host, "volume ls -q").ok(), "");
    skep(&host, "volume restore --as saved shop_rows").ok();
    assert_eq!(skep(&host, "run --rm -v saved:/rows busybox cat /rows/file").ok(), "last\n");
}

#[test]
fn what_a_task_writes_into_its_configuration_outlasts_a_failed_release_and_a_drain_and_is_saved() {
    let mut cluster = Cluster::new(1, 1);
    cluster.each_at_once(|host| host.import_busybox("busybox"));
    let host = cluster.host(0);
    fs::create_dir_all(host.path("shop/dns")).unwrap();
    fs::write(host.path("shop/dns/first"), "").unwrap();
    on(host, &format!("backup target add {}", host.path("backups").display())).ok();
    let dns =
        "<<: *quick, command: [sleep, '600'], volumes: ['./dns:/etc/dnsmasq.d'], x-skep: {backup: yearly}";
    up(host, &format!(" {{dns: {{{dns}}}}}"));
    let files = || skep(host, "exec -T dns busybox ls /etc/dnsmasq.d").ok();
    skep(host, "exec -T dns busybox cp /etc/dnsmasq.d/first /etc/dnsmasq.d/saved").ok();
    until("it has a schedule", || skep(host, "backup status").ok().contains("yearly").then_some(()));
    assert!(skep(host, "backup now").ok().contains(": saved\n"));

    let crash = "services: {dns: {command: ['false'], deploy: {update_config: {monitor: 5s}}}}";
    fs::write(host.path("shop/compose.override.yml"), crash).unwrap();
    skep(host, "up").failed();
    assert_eq!(files(), "first\nsaved\n");
    fs::remove_file(host.path("shop/compose.override.yml")).unwrap();
    skep(host, "up").ok();

    skep(host, "exec -T dns busybox cp /etc/dnsmasq.d/first /etc/dnsmasq.d/third").ok();
    skep(host, "node drain host0").ok();
    assert_eq!(files(), "first\nsaved\nthird\n");
    // The hosts share a file system, so the new node has renamed the old one's directory to make room for what it was sent.
    let mut names = fs::read_dir(host.path("shop")).unwrap().map(|entry| entry.unwrap().file_name());
    assert!(names.any(|name| name.to_string_lossy().starts_with("dns-before-move")));
}

#[test]
fn a_drain_does_not_give_a_task_an_older_copy_of_what_it_has_written() {
    let mut cluster = Cluster::new(1, 1);
    cluster.each_at_once(|host| host.import_busybox("busybox"));
    let host = cluster.host(0);
    fs::create_dir_all(host.path("shop/sites")).unwrap();
    fs::write(host.path("shop/sites/first"), "").unwrap();
    up(host, " {web: {<<: *quick, command: [sleep, '600'], volumes: ['./sites:/etc/nginx/conf.d']}}");
    skep(host, "exec -T web busybox cp /etc/nginx/conf.d/first /etc/nginx/conf.d/saved").ok();
    let refused = skep(host, "node drain host0");
    assert!(refused.code == 8 && refused.err.contains("run \"skep up\" on host0"), "{refused:?}");
    skep(host, "up").ok();
    skep(host, "node drain host0").ok();
    fs::remove_file(host.path("shop/sites/saved")).unwrap();
    assert_eq!(skep(host, "exec -T web busybox ls /etc/nginx/conf.d").ok(), "first\nsaved\n");
}

#[test]
fn the_advice_for_an_anonymous_volume_gives_its_files_to_the_named_one() {
    let host = host_with_busybox();
    up(&host, &format!(" {{db: {{{WRITER}, volumes: [/rows, 'rows:/typo']}}}}\nvolumes: {{rows: }}"));
    until("it is data", || skep(&host, "backup status").ok().contains("/rows").then_some(()));
    let corrected = "services: {db: {volumes: !override ['rows:/rows']}}";
    fs::write(host.path("shop/compose.override.yml"), corrected).unwrap();
    let refused = skep(&host, "up").failed();
    let advice = refused.lines().find(|line| line.contains("anonymous")).unwrap();
    for command in advice.split('"').filter_map(|part| part.strip_prefix("skep ")) {
        skep(&host, command).ok();
    }
    skep(&host, "up").ok();
    until("it has both starts", || (skep(&host, "exec -T db cat /rows/starts").out == "xx").then_some(()));
}

#[test]
fn a_target_on_the_disk_of_the_data_is_no_protection() {
    let (host, elsewhere) = (host_with_busybox(), tempfile::tempdir_in("/dev/shm").unwrap());
    up(&host, &format!(" {{db: {{{WRITER}, volumes: ['rows:/rows']}}}}\nvolumes: {{rows: }}"));
    for (name, target, protects) in
        [("near", host.path("backups"), false), ("far", elsewhere.path().into(), true)]
    {
        skep(&host, &format!("backup target add --name {name} {}", target.display())).ok();
        skep(&host, &format!("backup now --target {name} shop_rows")).ok();
        assert_eq!(skep(&host, "backup status --format {{.Loss}}").ok() != "everything\n", protects);
        assert_eq!(!skep(&host, "doctor").out.contains("is on the disk of the data"), protects);
    }
}

#[test]
fn a_monitoring_stack_for_swarm_deploys_updates_and_survives_a_drain_without_a_question() {
    let mut cluster = Cluster::new(1, 1);
    cluster.each_at_once(|host| host.import_busybox("busybox"));
    let (host, file) = (cluster.host(0), cluster.host(0).path("monitoring.yml"));
    let deploy = |release: u32| {
        let common = format!("image: busybox, stop_signal: KILL, environment: [RELEASE={release}]");
        let agent = format!(
            "{common}, command: [sleep, '600'], deploy: {{mode: global, update_config: {{monitor: 1ms}}}}"
        );
        let server = format!(
            "{common}, command: [sh, -c, 'printf x >> /data/starts; exec sleep 600'], deploy: {{update_config: {{monitor: 1ms}}}}"
        );
        let text = format!(
            "services:\n  \
             node-exporter: {{{agent}, volumes: ['/proc:/host/proc:ro', '/sys:/host/sys:ro', '/:/rootfs:ro']}}\n  \
             cadvisor: {{{agent}, volumes: ['/var/run:/host/run:rw', '/sys:/host/sys:ro']}}\n  \
             promtail: {{{agent}, volumes: ['/var/log:/var/log', 'positions:/positions']}}\n  \
             prometheus: {{{server}, volumes: ['prometheus:/data']}}\n  \
             grafana: {{{server}, volumes: ['grafana:/data']}}\n  \
             alertmanager: {{{server}, volumes: [/data]}}\n\
             volumes: {{positions: , prometheus: , grafana: }}\n"
        );
        fs::write(&file, text).unwrap();
        on(host, &format!("stack deploy --detach=false -c {} watch", file.display())).ok();
    };
    let servers = ["prometheus", "grafana", "alertmanager"];
    deploy(1);
    for service in servers {
        host.skep(&["service", "exec", &format!("watch_{service}"), "sh", "-c", "echo first > /data/note"])
            .ok();
    }
    deploy(2);
    on(host, "node drain host0").ok();
    on(host, "node update --availability active host0").ok();
    on(host, "node drain host1").ok();
    for service in servers {
        assert_eq!(on(host, &format!("service exec watch_{service} cat /data/note")).ok(), "first\n");
    }
}

#[test]
fn a_backup_of_the_stack_saves_a_path_outside_the_project_once_the_file_says_so() {
    let (host, outside) = (host_with_busybox(), tempfile::tempdir().unwrap());
    on(&host, "swarm init").ok();
    on(&host, &format!("backup target add {}", host.path("backups").display())).ok();
    up(&host, &format!(" {{db: {{{WRITER}, volumes: ['{}:/rows']}}}}", outside.path().display()));
    let change = |text: &str| fs::write(host.path("shop/compose.override.yml"), text).unwrap();
    change("x-skep: {backup: yearly}");
    assert!(skep(&host, "up").failed().contains("backup_include: [/rows]"));
    change("x-skep: {backup: yearly}\nservices: {db: {x-skep: {backup_include: [/rows]}}}");
    skep(&host, "up").ok();
    assert!(skep(&host, "backup now").ok().contains(": saved\n"));
    assert!(skep(&host, "backup status").ok().contains("yearly"));
}

#[test]
fn a_backup_cannot_include_a_single_file_of_the_host() {
    let (host, outside) = (host_with_busybox(), tempfile::NamedTempFile::new().unwrap());
    on(&host, "swarm init").ok();
    let (file, path) = (host.path("stack.yml"), outside.path().display());
    let text = format!(
        "services: {{db: {{image: busybox, volumes: ['{path}:/rows.db'], x-skep: {{backup: yearly, backup_include: [/rows.db]}}}}}}"
    );
    fs::write(&file, text).unwrap();
    for command in ["up --name shop -f FILE", "stack deploy -c FILE shop"] {
        let refused = on(&host, &command.replace("FILE", &file.display().to_string()));
        assert!(refused.code == 8 && refused.err.contains("which is a single file"), "{refused:?}");
    }
}

/// Waits until the service `shop_db` runs, and returns its rows.
fn rows(host: &Host) -> String {
    until("it runs", || Some(on(host, "service exec shop_db cat /rows/file")).filter(|ran| ran.code == 0)).out
}

fn write_rows(host: &Host, text: &str) {
    host.skep(&["service", "exec", "shop_db", "sh", "-c", &format!("printf {text} > /rows/file")]).ok();
}

/// Deploys `shop_db` from `top/shop`, saves the rows "old" to `top/backups`, and writes "new". Returns the target's key.
fn with_older_backup(host: &Host, top: &str, settings: &str) -> String {
    let file = format!(
        "x-skep: {{backup: yearly}}\nvolumes: {{rows: , log: }}\nservices:\n  db: {{image: 'bb:1', command: [sleep, '1000'], \
         stop_signal: KILL, {settings}}}\n"
    );
    fs::create_dir(format!("{top}/shop")).unwrap();
    fs::write(format!("{top}/shop/compose.yml"), file).unwrap();
    on(host, &format!("up {top}/shop")).ok();
    write_rows(host, "old");
    let key = on(host, &format!("backup target add {top}/backups")).ok();
    on(host, "backup now").ok();
    write_rows(host, "new");
    key.trim().to_owned()
}

#[test]
fn a_restored_swarm_that_meets_files_offers_them_and_the_backup() {
    for (offer, expected) in [("to go on with", "new"), ("to use the backup", "old")] {
        let (mut cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
        let top = directory.path().display().to_string();
        cluster.host(0).import_busybox("bb:1");
        let key = with_older_backup(cluster.host(0), &top, "volumes: ['./data:/rows']");
        cluster.host_mut(0).kill_everything();
        let spare = cluster.add_host();
        let spare = cluster.host(spare);
        let said =
            Bucket::skep(spare, &key, &["swarm", "restore", "--from", &format!("{top}/backups")]).failed();
        assert!(said.contains("may be newer than the backup"), "{said}");
        assert_eq!(fs::read_to_string(format!("{top}/shop/data/file")).unwrap(), "new");
        let line = said.lines().find(|line| line.contains(offer)).unwrap();
        let said = on(spare, line.split_once(": skep ").unwrap().1).ok();
        assert_eq!(rows(spare), expected);
        if expected == "old" {
            let back = said.lines().find_map(|line| line.split_once("To go back to it: skep "));
            on(spare, back.expect(&said).1).ok();
            assert_eq!(rows(spare), "new");
        } else {
            until("it is not called empty", || {
                (!on(spare, "why shop_db").out.contains("empty")).then_some(())
            });
        }
    }
}

#[test]
fn a_restored_swarm_names_the_dump_to_load_and_no_volume_without_use_or_backup() {
    let (mut cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
    let (host, top) = (cluster.host(0), directory.path().display().to_string());
    host.import_busybox("bb:1");
    on(host, "service create --name gone --update-monitor 1ms --stop-signal KILL --mount src=unused,dst=/data bb:1 sleep 1000").ok();
    on(host, "service rm gone").ok();
    let key = with_older_backup(host, &top, "volumes: ['rows:/rows']");
    fs::write(
        format!("{top}/shop/compose.override.yml"),
        "volumes: {rows: {x-skep: {backup: {command: cat /rows/file}}}}",
    )
    .unwrap();
    on(host, &format!("up {top}/shop")).ok();
    on(host, "backup now").ok();
    cluster.host_mut(0).kill_everything();
    let spare = cluster.add_host();
    let spare = cluster.host(spare);
    let said = Bucket::skep(spare, &key, &["swarm", "restore", "--from", &format!("{top}/backups")]).err;
    assert!(!said.contains("unused"), "{said}");
    let advice = said.split('"').find(|part| part.starts_with("skep backup cat")).expect(&said);
    assert_eq!(on(spare, advice.trim_start_matches("skep ")).ok(), "new");
}

fn restore_and_go_back(host: &Host, volume: &str) {
    let said = on(host, &format!("volume restore {volume}")).ok();
    assert_eq!(rows(host), "old");
    let back = said.lines().find_map(|line| line.split_once("To go back to it: skep ")).unwrap().1;
    on(host, back).ok();
    assert_eq!(rows(host), "new");
}

#[test]
fn one_command_goes_back_to_a_directory_that_a_restore_has_renamed() {
    let (cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
    let host = cluster.host(0);
    host.import_busybox("bb:1");
    with_older_backup(host, &directory.path().display().to_string(), "volumes: ['./data:/rows']");
    restore_and_go_back(host, on(host, "backup status -q").ok().trim());
}

#[test]
fn one_command_goes_back_to_what_a_restore_has_set_aside() {
    let (cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
    let host = cluster.host(0);
    host.import_busybox("bb:1");
    with_older_backup(host, &directory.path().display().to_string(), "volumes: ['rows:/rows']");
    restore_and_go_back(host, "shop_rows");
    assert!(
        on(host, "volume restore --source nothing shop_rows")
            .failed()
            .contains("no node has a volume nothing")
    );
    on(host, "stop shop_db").ok();
    assert!(on(host, "volume rm shop_rows").failed().contains("volume is in use"));
}

#[test]
fn doctor_names_the_newer_volume_of_a_host_that_joins_a_restored_swarm() {
    let (mut cluster, directory) = (Cluster::new(1, 1), tempfile::tempdir().unwrap());
    let top = directory.path().display().to_string();
    cluster.each_at_once(|host| host.import_busybox("bb:1"));
    let settings =
        "volumes: ['rows:/rows', 'log:/log'], deploy: {placement: {constraints: ['node.hostname != host0']}}";
    let key = with_older_backup(cluster.host(0), &top, settings);
    cluster.host_mut(0).kill_everything();
    let spare = cluster.add_host();
    let (spare, survivor) = (cluster.host(spare), cluster.host(1));
    Bucket::skep(spare, &key, &["swarm", "restore", "--from", &format!("{top}/backups")]).ok();
    assert_eq!(rows(spare), "old");
    on(survivor, "swarm leave --force").ok();
    let invitation = on(spare, "swarm join-token worker").ok();
    let join = invitation.lines().find_map(|line| line.trim().strip_prefix("skep ")).unwrap();
    on(survivor, join).ok();
    let back = "volume restore --node host1 --source shop_rows shop_rows";
    until("doctor names it", || on(spare, "doctor").out.contains(back).then_some(()));
    on(spare, back).ok();
    assert_eq!(rows(spare), "new");
}

#[test]
fn a_rollback_names_a_service_with_data_and_can_leave_it_out() {
    let host = host_with_busybox();
    host.import_busybox("newer");
    for image in ["busybox", "newer"] {
        let common = format!("{WRITER}, image: {image}");
        let web = format!("<<: *quick, command: [sleep, '600'], image: {image}");
        up(
            &host,
            &format!(" {{db: {{{common}, volumes: ['rows:/rows']}}, web: {{{web}}}}}\nvolumes: {{rows: }}"),
        );
    }
    let plan = skep(&host, "stack rollback --dry-run shop").err;
    assert!(plan.contains("--except shop_db") && !plan.contains("shop_web"), "{plan}");
    assert!(skep(&host, "stack rollback --except bd shop").failed().contains("has no service bd"));
    skep(&host, "stack rollback --except db shop").ok();
    let images = skep(&host, "service ls --format {{.Image}}").ok();
    let [db, web] = Vec::from_iter(images.lines())[..] else { panic!("{images}") };
    assert!(db.contains("newer") && web.contains("busybox"), "{images}");
}
