//! Measures the time from a one-line edit of an application until its new version serves on three hosts.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use serde_json::json;
use skep_harness::{Api, Cluster, Connection, Host, Registry, Switch};
use tempfile::TempDir;

use crate::arguments::Arguments;
use crate::command::timed;
use crate::docker_host::DockerHost;
use crate::failover::machine::Machine;
use crate::image;
use crate::patience::until;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, versions};
use crate::unit::Unit;

const HOSTS: u8 = 3;
const PORT: u16 = 8080;
const PAUSE: Duration = Duration::from_millis(10);

/// One step is cached, one copies the source, and one runs on it.
const DOCKERFILE: &str = r#"FROM skep-bench:1
RUN busybox mkdir /www && busybox cp /bin/busybox /dependencies
COPY source /source
RUN busybox cp /source /www/index.html
CMD ["/bin/busybox", "httpd", "-f", "-p", "80", "-h", "/www"]
"#;

/// Updates have their default settings. The routing mesh and virtual addresses of Docker need IPVS, which
/// not every kernel has, so neither side uses them.
const STACK: &str = r#"version: "3.8"
services:
  web:
    IMAGE
    stop_signal: SIGKILL
    ports: [{target: 80, published: 8080, mode: host}]
    deploy: {mode: global, endpoint_mode: dnsrr}
"#;

/// A swarm of one manager and two workers, and the application's directory on the manager.
struct Site {
    project: TempDir,
    /// The namespace from which the hosts are asked.
    outside: PathBuf,
    targets: Vec<SocketAddr>,
    /// The commands of a release, in order.
    release: Vec<Command>,
    _hosts: Box<dyn std::any::Any>,
}

pub(crate) fn edit(arguments: &Arguments) -> Result<Row> {
    let ours = versions(&arguments.peers).map(|(side, binary)| Ok((side, with_skep(binary)?)));
    let docker = arguments.peers.docker.iter().map(|dockerd| Ok((DOCKER, with_docker(dockerd)?)));
    let mut sites = ours.chain(docker).collect::<Result<Vec<_>>>()?;
    let (rounds, mut measured) = (arguments.long_rounds(), Measured::default());
    // Round 0 is the first deployment, which does not count.
    for round in 0..=rounds {
        let into = if round == 0 { &mut Measured::default() } else { &mut measured };
        for (side, site) in &mut sites {
            into.take(&format!("edit {round}/{rounds}"), side, Unit::Seconds, || site.edited(round))?;
        }
    }
    Ok(Row {
        name: "edit",
        title: "one-line edit to serving on 3 hosts",
        unit: Unit::Seconds,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 5.0)],
        method: "from the edit until each host, asked every 10 ms, answers with it: `skep up`, beside `docker build`, \
                 `push` to a registry on a fourth host, and `stack deploy`",
    })
}

impl Site {
    /// Returns the seconds until the edit serves. The commands may end later, and are waited for.
    fn edited(&mut self, round: u32) -> Result<f64> {
        let (line, begun) = (format!("version {round}\n"), Instant::now());
        fs::write(self.project.path().join("source"), &line)?;
        let Self { project, outside, targets, release, .. } = self;
        std::thread::scope(|scope| {
            let mut commands = Some(scope.spawn(|| {
                let took = release.iter_mut().map(|command| timed(command.current_dir(&*project)));
                eprintln!("its commands took {:.2?} s", took.collect::<Result<Vec<_>>>()?);
                Ok(())
            }));
            let mut waiting = targets.clone();
            let ended = |thread: std::thread::ScopedJoinHandle<'_, Result<()>>| {
                thread.join().map_err(|_| anyhow!("the release panicked"))?
            };
            let took = until("all hosts serve the edit", PAUSE, || {
                commands.take_if(|thread| thread.is_finished()).map(ended).transpose()?;
                waiting.retain(|target| {
                    let answer = Connection::open(outside, *target).and_then(|mut own| own.get("/"));
                    !answer.is_ok_and(|answer| answer.body == line)
                });
                Ok(waiting.is_empty().then(|| begun.elapsed()))
            })?;
            commands.map(ended).transpose()?;
            Ok(took.as_secs_f64())
        })
    }
}

fn project(image: &str) -> Result<TempDir> {
    let project = tempfile::Builder::new().prefix("skep-bench-project-").tempdir()?;
    fs::write(project.path().join("Dockerfile"), DOCKERFILE)?;
    fs::write(project.path().join("compose.yml"), STACK.replace("IMAGE", image))?;
    Ok(project)
}

fn with_skep(binary: &Path) -> Result<Site> {
    let cluster = Cluster::of(binary, 1, HOSTS - 1);
    image::import(&cluster.api(0))?;
    let mut up = cluster.host(0).command();
    up.args(["up", "--name", "app"]);
    Ok(Site {
        project: project("build: .")?,
        outside: cluster.switch().namespace(),
        targets: (0..HOSTS)
            .map(|number| (cluster.host(number).namespaces().address(), PORT).into())
            .collect(),
        release: vec![up],
        _hosts: Box::new(cluster),
    })
}

fn with_docker(dockerd: &Path) -> Result<Site> {
    let switch = Switch::new();
    let fourth = Host::on(&switch, 9);
    let registry = Registry::on(&fourth);
    let mut hosts = Vec::new();
    for number in 0..HOSTS {
        let mut host = DockerHost::on(&switch, number, dockerd)?;
        host.use_registry(registry.address());
        host.start()?;
        hosts.push(host);
    }
    let (manager, first) = (Api::new(hosts[0].socket()), format!("{}:2377", hosts[0].address()));
    manager.post("/swarm/init", &json!({ "ListenAddr": first }))?;
    let token = manager.get("/swarm")?["JoinTokens"]["Worker"].clone();
    for worker in &hosts[1..] {
        let join = json!({ "ListenAddr": format!("{}:2377", worker.address()), "RemoteAddrs": [first], "JoinToken": token });
        Api::new(worker.socket()).post("/swarm/join", &join)?;
    }
    image::import(&manager)?;
    let name = format!("{}/app", registry.address());
    let lines = [
        format!("build --tag {name} ."),
        format!("push {name}"),
        "stack deploy --detach=false --compose-file compose.yml app".to_owned(),
    ];
    Ok(Site {
        project: project(&format!("image: {name}"))?,
        outside: switch.namespace(),
        targets: hosts.iter().map(|host| (host.address(), PORT).into()).collect(),
        release: lines.iter().map(|line| hosts[0].client(line)).collect::<Result<_>>()?,
        // They are dropped in this order.
        _hosts: Box::new((hosts, registry, fourth, switch)),
    })
}
