//! Commands that stay open until their user leaves.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use skep_harness::{Connection, Host, Namespaces};

use super::swarm::{NAME, Swarm};
use crate::patience::rest;

const STAY: Duration = Duration::from_millis(500);
const PATIENCE: Duration = Duration::from_secs(30);
const DASHBOARD_PORT: u16 = 7537;
const FORWARDED_PORT: u16 = 9000;

/// A program whose input ends when this is dropped. Scripts of `tests/clients` then end.
pub(super) struct Running {
    child: Child,
    output: BufReader<ChildStdout>,
    is_killed: bool,
}

impl Running {
    pub(super) fn start(command: &mut Command) -> Result<Self> {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let output = BufReader::new(child.stdout.take().context("it has no output")?);
        Ok(Self { child, output, is_killed: false })
    }

    /// A command of `skep`, which is killed in the end, as when a laptop's terminal is closed.
    fn skep(host: &Host, line: &str) -> Result<Self> {
        let mut own = Self::start(host.command().args(line.split(' ')))?;
        own.is_killed = true;
        Ok(own)
    }

    /// Reads up to the first line with this text, and returns the rest of that line.
    fn after(&mut self, text: &str) -> Result<String> {
        let mut lines = (&mut self.output).lines().map_while(Result::ok);
        lines
            .find_map(|line| Some(line.split_once(text)?.1.to_owned()))
            .context(format!("it never said {text}"))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        if self.is_killed {
            drop(self.child.kill());
        }
        drop(self.child.wait());
    }
}

/// Kept, new and upgraded connections to all hosts.
pub(super) fn https(swarm: &Swarm, _round: u32) -> Result<()> {
    let mut command = Swarm::script(&swarm.outside, "route_load.py");
    command.arg(swarm.outside.path("issuer.pem")).arg(NAME);
    let mut visitor =
        Running::start(command.args(swarm.hosts().map(|host| host.namespaces().address().to_string())))?;
    // It answers a line when its clients have started.
    writeln!(visitor.child.stdin.as_mut().context("it has no input")?)?;
    visitor.after("")?;
    rest(STAY)?;
    drop(visitor.child.stdin.take());
    let counts: Value = serde_json::from_str(&visitor.after("")?)?;
    let statuses = counts["statuses"].as_object().context("it has counted nothing")?;
    ensure!(statuses.keys().eq(["101", "200"]) && counts["failures"] == Value::Array(Vec::new()), "{counts}");
    Ok(())
}

/// Makes the requests of the page's views. Those that are streams are still open in the end.
pub(super) fn dashboard(swarm: &Swarm, round: u32) -> Result<()> {
    let host = swarm.manager(round);
    let mut dashboard = Running::skep(host, &format!("dashboard --port {DASHBOARD_PORT}"))?;
    let code = format!("\"{}\"", dashboard.after("#code=")?);
    let head =
        format!("Connection: close\r\nContent-Type: application/json\r\nContent-Length: {}", code.len());
    let mut answer = String::new();
    request(host, "POST /enter", &head, &code)?.read_to_string(&mut answer)?;
    let entered: Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap_or_default().1)?;
    let token = format!("X-Skep-Token: {}", entered["Token"].as_str().context("it gave no token")?);
    let paths = [
        "overview?usage=1",
        "overview/events",
        "overview/releases",
        "overview/resources",
        "overview/services/shop_web",
        "services/shop_web/history",
        "nodes/host2/history",
        "stacks/shop/history",
        "stacks/shop/logs",
        "backups",
        "jobs",
    ];
    let open = paths.map(|path| request(host, &format!("GET /api/{path}"), &token, ""));
    let open = open.into_iter().collect::<Result<Vec<_>>>()?;
    rest(STAY)?;
    drop(open);
    Ok(())
}

/// Sends a request to the dashboard, and reads the status of the answer.
fn request(host: &Host, target: &str, headers: &str, body: &str) -> Result<BufReader<TcpStream>> {
    let connect = || TcpStream::connect((Ipv4Addr::LOCALHOST, DASHBOARD_PORT));
    let mut stream = Namespaces::inside(&host.namespaces().host(), connect)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream
        .write_all(format!("{target} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n\r\n{body}").as_bytes())?;
    let (mut stream, mut status) = (BufReader::new(stream), String::new());
    stream.read_line(&mut status).with_context(|| target.to_owned())?;
    ensure!(status.contains(" 200 "), "{target}: {status}");
    Ok(stream)
}

/// One connection is closed by its client, and one is still open when the command is killed.
pub(super) fn port_forward(swarm: &Swarm, round: u32) -> Result<()> {
    let host = swarm.manager(round);
    let mut forward =
        Running::skep(host, &format!("port-forward shop_web.{} {FORWARDED_PORT}:80", round % 3 + 1))?;
    forward.after("Forwarding from")?;
    let asked = || {
        let mut connection =
            Connection::open(&host.namespaces().host(), (Ipv4Addr::LOCALHOST, FORWARDED_PORT).into())?;
        ensure!(connection.get("/")?.status == 200, "the task did not answer");
        Ok(connection)
    };
    drop(asked()?);
    let _open = asked()?;
    drop(forward);
    Ok(())
}

pub(super) fn follow(swarm: &Swarm, round: u32) -> Result<()> {
    let host = swarm.manager(round);
    let mut events = Running::skep(host, "events --since 1m")?;
    events.after("container")?;
    Running::skep(host, "logs --follow --tail 0 shop_web")?.after("GET").map(drop)
}
