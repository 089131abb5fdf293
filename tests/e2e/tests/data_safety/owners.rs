//! Tests that a volume with an explicit name stays the data of its stack while that is down.

use std::fs;

use skep_harness::{Host, until};

use crate::comeback::tests::{host_with_busybox, skep, up};
use crate::data_safety::journal::on;

/// Deploys `shop`, whose volume is called `shared`.
fn shop() -> Host {
    let host = host_with_busybox();
    let writer = "<<: *quick, command: [sh, -c, 'printf x >> /rows/starts; exec sleep 600']";
    up(
        &host,
        &format!(" {{db: {{{writer}, volumes: ['rows:/rows']}}}}\nvolumes: {{rows: {{name: shared}}}}"),
    );
    until_reported(&host);
    host
}

fn until_reported(host: &Host) {
    let ids = || on(host, "volume ls --swarm --format x{{.DataID}}").ok();
    until("its node has reported it", || ids().lines().all(|line| line != "x").then_some(()));
}

fn comes_back_with_its_data(host: &Host, starts: usize) {
    skep(host, "up").ok();
    until("it has all starts", || {
        (skep(host, "exec -T db cat /rows/starts").out.len() == starts).then_some(())
    });
    assert!(skep(host, "down -v").ok().contains("Deleted volume shared"));
}

#[test]
fn a_copy_of_the_project_takes_it_only_with_consent_and_does_not_delete_it() {
    let host = shop();
    skep(&host, "down").ok();
    assert_eq!(skep(&host, "up -p staging").code, 8);
    assert!(skep(&host, "down -v -p staging").failed().contains("the data of another stack"));
    skep(&host, "up -p staging --consent second-writer:staging_db").ok();
    assert!(skep(&host, "down -v -p staging").failed().contains("the data of another stack"));
    comes_back_with_its_data(&host, 3);

    // The names of its services begin with the other stack's name.
    skep(&host, "up -p shop_test").ok();
    until_reported(&host);
    skep(&host, "down -p shop_test").ok();
    assert_eq!(skep(&host, "up").code, 8);
}

#[test]
fn a_stack_that_reads_it_or_has_it_as_external_does_not_become_its_owner() {
    let host = shop();
    skep(&host, "down").ok();
    let tool = host.path("tool");
    fs::create_dir(&tool).unwrap();
    for (mode, is_external) in [("ro", false), ("rw", true)] {
        let file = format!(
            "services: {{sh: {{image: busybox, command: [sleep, '600'], stop_signal: KILL, volumes: ['rows:/mnt:{mode}'], \
             deploy: {{update_config: {{monitor: 1ms}}}}}}}}\nvolumes: {{rows: {{name: shared, external: {is_external}}}}}"
        );
        fs::write(tool.join("compose.yml"), file).unwrap();
        host.skep_at(&tool, "up").ok();
        assert_eq!(host.skep_at(&tool, "down -v").code, if is_external { 0 } else { 3 });
    }
    comes_back_with_its_data(&host, 2);
}

#[test]
fn it_stays_with_its_stack_through_a_rename_and_as_an_external_one() {
    let host = shop();
    let file = fs::read_to_string(host.path("shop/compose.yml")).unwrap();
    fs::write(host.path("shop/staging.yml"), &file).unwrap();
    skep(&host, "up -f staging.yml -p staging --consent second-writer:staging_db").ok();
    let renamed = file.replace("db:", "pg:");
    for text in [renamed.clone(), renamed.replace("name: shared", "name: shared, external: true")] {
        fs::write(host.path("shop/compose.yml"), text).unwrap();
        skep(&host, "up --remove-orphans --consent second-writer:shop_pg").ok();
    }
    skep(&host, "down").ok();
    assert!(skep(&host, "down -v -f staging.yml -p staging").failed().contains("the data of another stack"));
}

#[test]
fn a_global_service_owns_its_volume_too() {
    let host = host_with_busybox();
    let agent = "image: busybox, command: [sh, -c, 'echo > /rows/file; exec sleep 600'], stop_signal: KILL, volumes: ['rows:/rows']";
    let deploy = "deploy: {mode: global, update_config: {monitor: 1ms}}";
    up(&host, &format!(" {{agent: {{{agent}, {deploy}}}}}\nvolumes: {{rows: {{name: shared}}}}"));
    let ids = || on(&host, "volume ls --swarm --format x{{.DataID}}").ok();
    until("its node has reported it", || (ids().trim().len() > 1).then_some(()));
    skep(&host, "up --force-recreate").ok();
    skep(&host, "down").ok();
    assert_eq!(skep(&host, "up -p staging").code, 8);
    assert!(skep(&host, "down -v -p staging").failed().contains("the data of another stack"));
    assert!(skep(&host, "down -v").ok().contains("Deleted volume shared"));
}
