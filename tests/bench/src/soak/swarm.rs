//! The swarm, its ACME server, and the application that runs all the time.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use skep_harness::{Cluster, Host, Load, skep_binary, workspace};

use super::visits::Running;
use crate::patience::until;

/// A leader and a follower.
pub(super) const MANAGERS: u8 = 2;
/// The name that the ACME server certifies.
pub(super) const NAME: &str = "shop.example.com";
pub(super) const METRICS_PORT: u16 = 9323;
const PORT: u16 = 8080;
/// What has a limit gets one that is reached within minutes.
const LOG_BUDGET: &str = "--log-budget=200kB";
const SNAPSHOT_INTERVAL: &str = "--snapshot-interval=500";

const DOCKERFILE: &str = r#"FROM bb AS build
COPY source /source
RUN cat /source /source > /built
FROM base
COPY --from=build /built /built
ENTRYPOINT ["/skep", "whoami"]
"#;

/// `Load` asks for the host name `test`. With `agent`, each host always has a container, so that its fallback DNS server stays and is measured.
const STACK: &str = r#"name: shop
x-skep: {on_failure: rollback}
services:
  web:
    build: .
    environment: {WHOAMI_LOG: "1"}
    ports: ["8080:80"]
    configs: [settings]
    secrets: [key]
    logging: &small {options: {max-size: 32k}}
    healthcheck: {test: [CMD, /skep, whoami, check], interval: 10s, start_period: 30s, start_interval: 200ms}
    pre_start: [{image: bb, command: [echo, migrated]}]
    deploy: {replicas: 3, update_config: {order: start-first, parallelism: 3, monitor: 500ms}}
    x-skep: {http: [{url: shop.example.com, port: 80}, {url: "http://test", port: 80}]}
  db:
    image: bb
    command: [sh, -c, "while :; do echo $$RANDOM > /data/$$((RANDOM % 20)); echo written; sleep 1; done"]
    stop_signal: KILL
    volumes: ["db:/data"]
    logging: *small
  agent:
    image: bb
    command: [sleep, "1000000"]
    stop_signal: KILL
    deploy: {mode: global}
  report:
    image: bb
    command: [echo, 42 orders]
    deploy: {mode: replicated-job}
    x-skep: {schedule: "@every 15s"}
volumes:
  db:
    x-skep: {backup: {schedule: "@every 1m", keep: 3}, copies: 2, every: 15s}
configs:
  settings: {file: ./source}
secrets:
  key: {file: ./source}
"#;

/// Three hosts in one swarm with encrypted networks, and a host outside it.
pub(super) struct Swarm {
    // Fields are dropped in this order: the switch last.
    _authority: Running,
    /// It has the ACME server, the project and the backups.
    pub(super) outside: Host,
    pub(super) cluster: Cluster,
}

impl Swarm {
    pub(super) fn start(default_limits: bool) -> Result<Self> {
        let cluster = Cluster::with(MANAGERS, 1, |host| {
            if !default_limits {
                host.flag(LOG_BUDGET);
            }
            host.flag(&format!("--metrics-addr={}:{METRICS_PORT}", host.namespaces().address()));
        });
        let outside = Host::on(cluster.switch(), 9);
        let authority = authority(&outside, cluster.host(0))?;
        let own = Self { _authority: authority, outside, cluster };
        let path = |name: &str| own.outside.path(name).display().to_string();
        fs::create_dir(own.project())?;
        fs::write(own.project().join("Dockerfile"), DOCKERFILE)?;
        fs::write(own.project().join("compose.yml"), STACK)?;
        fs::write(own.project().join("source"), "the first version\n")?;
        let server = format!("https://{}:14443/dir", own.outside.namespaces().address());
        own.skep(0, &format!("swarm update --acme-directory={server} --acme-ca={}", path("ca.pem")))?;
        own.skep(0, "swarm update --encrypt-networks")?;
        if !default_limits {
            own.skep(0, &format!("swarm update {SNAPSHOT_INTERVAL}"))?;
        }
        own.skep(0, &format!("backup target add {}", path("backups")))?;
        own.cluster.host(0).import_busybox("bb");
        own.skep(
            0,
            "service create -d --name crashing --restart-delay 15s -e WHOAMI_CRASH_AFTER_MS=100 skep/whoami",
        )?;
        let mut base = tar::Builder::new(fs::File::create(path("base.tar"))?);
        base.append_path_with_name(skep_binary(), "skep")?;
        base.finish()?;
        own.skep(0, &format!("image import {} base", path("base.tar")))?;
        own.skep(0, "up --detach --wait")?;
        for host in own.hosts() {
            until("the route and the port answer", Duration::from_millis(200), || {
                let answers = |port| host.get(port, "/").is_ok_and(|answer| answer.status == 200);
                Ok((answers(80) && answers(PORT)).then_some(()))
            })?;
        }
        Ok(own)
    }

    pub(super) fn hosts(&self) -> impl Iterator<Item = &Host> {
        (0..self.cluster.len()).map(|number| self.cluster.host(number))
    }

    /// The managers take turns from round to round.
    pub(super) fn manager(&self, round: u32) -> &Host {
        self.cluster.host((round % u32::from(MANAGERS)) as u8)
    }

    /// The directory of the application.
    pub(super) fn project(&self) -> PathBuf {
        self.outside.path("shop")
    }

    /// Runs a command in the project's directory, on the manager of this round.
    pub(super) fn skep(&self, round: u32, line: &str) -> Result<String> {
        let ran = self.manager(round).skep_at(&self.project(), line);
        ensure!(ran.code == 0, "skep {line}: {ran:?}");
        Ok(ran.out)
    }

    /// Asks the application through all hosts.
    pub(super) fn loads(&self, per_second: u32) -> [(&'static str, Load); 2] {
        [("the route", 80), ("the published port", PORT)].map(|(name, port)| {
            let targets = self.hosts().map(|host| SocketAddr::from((host.namespaces().address(), port)));
            (name, Load::start(&self.cluster.switch().namespace(), &Vec::from_iter(targets), per_second / 2))
        })
    }

    /// A script of `tests/clients` for a host.
    pub(super) fn script(host: &Host, name: &str) -> Command {
        let mut command = Command::new("python3");
        host.enter(command.arg(workspace().join("tests/clients").join(name)));
        command
    }
}

/// Starts Pebble, which finds [`NAME`] on the manager.
fn authority(host: &Host, manager: &Host) -> Result<Running> {
    let mut command = Swarm::script(host, "acme_server.py");
    command.arg(host.path("")).arg(host.namespaces().address().to_string());
    let running = Running::start(command.arg(format!("{NAME}={}", manager.namespaces().address())))?;
    until("the ACME server is ready", Duration::from_millis(100), || {
        Ok(host.path("events").exists().then_some(()))
    })?;
    Ok(running)
}
