//! Test files that use most keys that Docker's client supports.

use tempfile::TempDir;

const WHOLE: &str = r#"
version: "3.13"
x-log: &log {driver: json-file, options: {max-size: 1m, tag: "{{.Name}}"}}
services:
  web:
    image: nginx:1.29
    build: .
    container_name: web
    command: sh -c 'echo "$$HOME" ${NOT_SET:-it is}'
    entrypoint: []
    environment: [A=1, "B=x: y", HOSTNAME]
    env_file: web.env
    ports: ["8080:80", "9000-9001:90-91", "53:53/UDP", {target: 70, published: 7000, mode: host}]
    volumes: ["./html:/html:ro,z", "data:/data:nocopy", /cache, {type: tmpfs, target: /t, tmpfs: {size: 1000}}]
    secrets: [key, {source: pass, target: /etc/key, uid: "3", mode: 0400}]
    configs: [{source: site, target: /site, mode: 288}]
    networks: {back: {aliases: [www]}, shared: {}}
    depends_on: [db]
    expose: ["80"]
    links: [db]
    extra_hosts: ["node:10.0.0.1"]
    dns: [1.1.1.1]
    dns_search: example.com
    hostname: "{{.Node.Hostname}}"
    healthcheck: {test: "curl localhost", retries: 3, interval: 1m30s}
    logging: *log
    labels: {a: b}
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    sysctls: {net.core.somaxconn: 10}
    ulimits: {nofile: {soft: 10, hard: 20}, nproc: 5}
    init: true
    read_only: true
    stop_grace_period: 20s
    stop_signal: SIGQUIT
    user: "33:33"
    working_dir: /srv
    tty: true
    stdin_open: true
    deploy:
      replicas: 3
      labels: [c=d]
      endpoint_mode: vip
      placement: {constraints: [node.role == manager], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 2}
      resources: {limits: {cpus: "0.5", memory: 64M, pids: 9}, reservations: {cpus: "0.1", memory: 8M}}
      restart_policy: {condition: on-failure, delay: 1s, max_attempts: 4, window: 2m}
      update_config: {parallelism: 2, delay: 3s, failure_action: rollback, monitor: 4s, max_failure_ratio: 0.25, order: start-first}
      rollback_config: {parallelism: 0, failure_action: pause, order: stop-first}
  db:
    image: postgres
    deploy: {mode: global, endpoint_mode: dnsrr}
  job: {image: busybox, deploy: {mode: replicated-job, replicas: 2}, restart: on-failure}
networks:
  back: {driver: overlay, attachable: true, internal: true, driver_opts: {encrypted: ""}, labels: {e: f}}
  shared: {external: true, driver: overlay, name: common}
volumes:
  data: {driver: local, labels: {g: h}}
secrets:
  key: {file: ./key, labels: {i: j}}
  pass: {file: ./key}
configs:
  site: {file: ./site, name: site-1, template_driver: golang}
"#;

const OVER: &str = r#"
version: "3.13"
services:
  web:
    image: nginx:2
    command: [serve]
    environment: {A: 2}
    ports: ["8080:81", "8081:82"]
    volumes: ["data:/cache"]
    dns: [9.9.9.9]
    deploy: {replicas: 1, labels: {c: e}}
  cache: {image: redis}
secrets:
  key: {external: true}
"#;

/// Writes the files to a temporary directory.
pub(crate) fn written() -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let files =
        [("whole.yml", WHOLE), ("over.yml", OVER), ("web.env", "A=0\nE=5\n"), ("key", "k"), ("site", "s")];
    for (name, text) in files {
        std::fs::write(dir.path().join(name), text).unwrap();
    }
    dir
}
