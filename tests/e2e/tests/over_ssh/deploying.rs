//! Tests `skep up` from a laptop.

use super::site::Site;

const PROJECT: &str = "
name: app
x-quick: &quick {image: busybox, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1ms}}}
services:
  web: {<<: *quick, command: busybox httpd -f, ports: ['8087:80'], x-skep: {http: 'http://app.test'}, depends_on: [db]}
  db: {<<: *quick, command: sleep 600, volumes: ['rows:/rows', './uploads:/uploads']}
  cache: {<<: *quick, command: sh -c 'echo 1 > /data/key; exec sleep 600', volumes: [/data]}
  worker: {<<: *quick, command: sleep 600}
volumes: {rows: {}}";

#[test]
fn an_unchanged_project_takes_three_calls() {
    let site = Site::new(1, true);
    site.laptop.run("skep node add root@host1").ok();
    site.servers[0].host.import_busybox("busybox");
    site.laptop.append("compose.yml", PROJECT);
    site.laptop.run("skep up").ok();

    let ran = site.laptop.run("skep --debug up");
    assert!(ran.code == 0 && ran.out.matches("is unchanged").count() == 4, "{ran:?}");
    assert!(ran.out.contains(":8087  app_web") && ran.out.contains("http://app.test  app_web"), "{ran:?}");
    // The first one chooses the manager of the context, and is not shown.
    let calls = ran.err.lines().filter_map(|line| Some(line.split_once(" /v1.")?.0));
    assert_eq!(Vec::from_iter(calls), ["GET", "PUT"], "{}", ran.err);
}
