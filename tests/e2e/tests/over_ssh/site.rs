//! A laptop and its servers.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read};
use std::net::{Ipv4Addr, SocketAddr};
use std::process::Stdio;

use skep_harness::{Connection, Laptop, Resolver, Server, Switch, until};

pub(super) const PORT: u16 = 8087;

pub(super) struct Site {
    pub(super) laptop: Laptop,
    /// From `host1` on.
    pub(super) servers: Vec<Server>,
    _resolver: Resolver,
    pub(super) switch: Switch,
}

pub(super) fn is_long() -> bool {
    std::env::var_os("SKEP_TEST_EVERY_STEP").is_some()
}

impl Site {
    pub(super) fn new(servers: u8, is_public: bool) -> Self {
        let switch = Switch::new();
        let laptop = Laptop::new(switch.namespace());
        let servers =
            (1..=servers).map(|number| Server::start(&switch, number, &laptop, is_public)).collect();
        let _resolver = Resolver::with_name(&switch, "unused.test", Ipv4Addr::LOCALHOST);
        Self { laptop, servers, _resolver, switch }
    }

    /// Deploys a web server on each node, and returns where it answers.
    pub(super) fn deploy(&self) -> Vec<SocketAddr> {
        self.deploy_with("skep")
    }

    pub(super) fn deploy_with(&self, client: &str) -> Vec<SocketAddr> {
        let web = format!("{{image: skep/whoami, ports: ['{PORT}:80'], deploy: {{replicas: 3}}}}");
        self.laptop.append("compose.yml", &format!("{{name: app, services: {{web: {web}}}}}"));
        let said = self.laptop.run(&format!("{client} up")).ok();
        assert!(said.contains(&format!(":{PORT}")) && !said.contains("127.0.0.1"), "{said}");
        let targets: Vec<SocketAddr> =
            self.servers.iter().map(|it| (it.host.namespaces().address(), PORT).into()).collect();
        for target in &targets {
            until("the port answers", || {
                Connection::open(&self.switch.namespace(), *target).ok()?.get("/").ok()
            });
        }
        targets
    }

    /// Each node's name, status and availability, and whether it is a manager.
    pub(super) fn nodes(&self) -> String {
        let listed = self
            .laptop
            .run("skep node ls --format '{{.Hostname}} {{.Status}} {{.Availability}} {{.ManagerStatus}}'");
        listed.ok().replace("Leader", "Reachable")
    }

    /// Runs a command again and again, and kills it at the first line of progress that it has not printed before. Calls
    /// `check` then. Returns how often that happened before it ended by itself.
    pub(super) fn interrupt_at_each_step(&self, line: &str, check: impl Fn()) -> usize {
        let mut seen = BTreeSet::new();
        loop {
            let mut command = self.laptop.command(&format!("exec {line}"));
            let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
            let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
            let is_progress =
                |line: &str| line.starts_with("host") || line.starts_with("The current context");
            let Some(step) = lines.find(|line| is_progress(line) && seen.insert(line.clone())) else {
                let mut said = String::new();
                child.stderr.take().unwrap().read_to_string(&mut said).unwrap();
                assert!(child.wait().unwrap().success(), "after {seen:#?}: {said}");
                return seen.len();
            };
            // Some steps are cut off before they begin, others in the middle.
            std::thread::sleep(std::time::Duration::from_millis([0, 40, 150][seen.len() % 3]));
            println!("interrupted at {step}");
            child.kill().unwrap();
            child.wait().unwrap();
            check();
        }
    }
}
