//! Nomad, as a peer for scheduling. It runs its tasks with a Docker of its own.

use std::fs::File;
use std::io::{Read, Write};
use std::net::TcpStream;

use std::process::{Child, Command};
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use skep_harness::Namespaces;
use tempfile::TempDir;

use crate::daemon::Daemon;
use crate::group::Group;
use crate::patience::until;
use crate::peers::Peers;
use crate::sides::NOMAD;
use crate::{docker, image, workload};

/// By default Nomad probes the metadata addresses of clouds, looks for Consul and Vault, and asks its maker for
/// updates. All of that must be off.
const SETTINGS: &str = r#"
disable_update_check = true
disable_anonymous_signature = true
bind_addr = "127.0.0.1"
advertise {
  http = "127.0.0.1"
  rpc = "127.0.0.1"
  serf = "127.0.0.1"
}
consul {
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}
server {
  enabled = true
  bootstrap_expect = 1
}
client {
  enabled = true
  servers = ["127.0.0.1:4647"]
  cpu_total_compute = 100000
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist" = "docker"
  }
}
plugin "docker" {
  config {
    endpoint = "unix://SOCKET"
    gc { image = false }
  }
}
"#;

/// An agent that is server and client.
#[derive(Debug)]
pub(crate) struct Nomad {
    agent: Child,
    // It ends the agent's helpers too, before their directory is removed.
    docker: Daemon,
    directory: TempDir,
    _cgroups: Vec<Group>,
}

impl Nomad {
    /// Starts it in the namespaces and the cgroup of its Docker. None if it is not among the peers.
    pub(crate) fn start(peers: &Peers) -> Result<Option<Self>> {
        let (Some(program), Some(dockerd)) = (&peers.nomad, &peers.docker) else { return Ok(None) };
        let directory = tempfile::Builder::new().prefix("skep-bench-nomad-").tempdir()?;
        let path = |name: &str| directory.path().join(name);
        let _cgroups = ["nomad", "nomad.slice"].into_iter().filter_map(Group::expected).collect();
        let docker = docker::start(NOMAD, dockerd)?;
        std::fs::write(path("nomad.hcl"), SETTINGS.replace("SOCKET", &docker.socket().to_string_lossy()))?;
        let mut command = Command::new("nsenter");
        command.args(["--net", "--mount", "--target", &docker.process().to_string()]).arg(program);
        command.args(["agent", "-config"]).arg(path("nomad.hcl")).arg("-data-dir").arg(path("data"));
        let agent = docker.group().spawn(&mut command, File::create(path("log"))?)?;
        let mut own = Self { agent, docker, directory, _cgroups };
        until("Nomad can run tasks", Duration::from_millis(200), || {
            if let Some(status) = own.agent.try_wait()? {
                bail!(
                    "Nomad ended: {status}\n{}",
                    std::fs::read_to_string(own.directory.path().join("log"))?
                );
            }
            let node = own.call("GET", "nodes", &Value::Null).unwrap_or_default()[0].clone();
            Ok((node["Status"] == "ready" && node["Drivers"]["docker"]["Healthy"] == true).then_some(()))
        })?;
        Ok(Some(own))
    }

    /// The seconds from the creation of a job until all its tasks are reported as running. Then removes it.
    pub(crate) fn started(&self, count: u32) -> Result<f64> {
        let name = format!("job{}", UNIX_EPOCH.elapsed()?.as_millis());
        let task = json!({
            "Name": "sleep", "Driver": "docker", "KillSignal": "SIGKILL",
            "Config": { "image": image::NAME }, "Resources": { "CPU": 10, "MemoryMB": 16 },
            "LogConfig": { "MaxFiles": 1, "MaxFileSizeMB": 1 },
        });
        let group =
            json!({ "Name": "all", "Count": count, "EphemeralDisk": { "SizeMB": 10 }, "Tasks": [task] });
        let begun = Instant::now();
        self.call("POST", "jobs", &json!({ "Job": { "ID": name, "TaskGroups": [group] } }))?;
        until("Nomad's tasks run", workload::pause(count), || {
            let summary = self.call("GET", &format!("job/{name}/summary"), &Value::Null)?;
            ensure!(summary["Summary"]["all"]["Failed"] == 0, "tasks have failed: {summary}");
            Ok((summary["Summary"]["all"]["Running"] == count).then_some(()))
        })?;
        let took = begun.elapsed();
        self.call("DELETE", &format!("job/{name}?purge=true"), &Value::Null)?;
        workload::until_no_container(self.docker.api())?;
        Ok(took.as_secs_f64())
    }

    fn call(&self, method: &str, path: &str, body: &Value) -> Result<Value> {
        let mut stream =
            Namespaces::inside(&self.docker.namespace(), || TcpStream::connect("127.0.0.1:4646"))?;
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let request = format!("{method} /v1/{path} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        stream.write_all(request.as_bytes())?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        ensure!(answer.starts_with("HTTP/1.0 200"), "{method} {path}: {answer}");
        Ok(serde_json::from_str(answer.split_once("\r\n\r\n").context("the answer has no body")?.1)?)
    }
}

impl Drop for Nomad {
    fn drop(&mut self) {
        drop((self.agent.kill(), self.agent.wait()));
    }
}
