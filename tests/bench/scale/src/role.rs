//! The processes of a measurement.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, bail};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use crate::words::Words;

/// A process that answers each line with one that begins with `ok`.
#[derive(Debug)]
pub(crate) struct Role {
    pub(crate) name: String,
    pub(crate) pid: u32,
    child: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
    log: PathBuf,
}

impl Role {
    /// Starts this program in a role. Its log goes to a file in `directory`.
    pub(crate) fn start(directory: &Path, name: &str, arguments: &[String]) -> Result<Self> {
        let log = directory.join(format!("{name}.log"));
        let mut child = Command::new(std::env::current_exe()?)
            .args(arguments)
            // As the daemon sets up its allocator (node/src/daemon/process.rs).
            .env("GLIBC_TUNABLES", "glibc.malloc.arena_max=2:glibc.malloc.mmap_threshold=65536")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(std::fs::File::create(&log)?)
            .kill_on_drop(true)
            .spawn()?;
        let pid = child.id().context("the process has ended")?;
        let input = child.stdin.take().context("no standard input")?;
        let output = child.stdout.take().context("no standard output")?;
        Ok(Self { name: name.to_owned(), pid, child, input, output: BufReader::new(output).lines(), log })
    }

    pub(crate) async fn ask(&mut self, line: &str) -> Result<Words> {
        self.input.write_all(format!("{line}\n").as_bytes()).await?;
        self.answer().await
    }

    /// Waits for an answer. Lines before it are shown.
    pub(crate) async fn answer(&mut self) -> Result<Words> {
        while let Some(line) = self.output.next_line().await? {
            if let Some(rest) = line.strip_prefix("ok") {
                return Ok(Words::of(rest.split_whitespace()));
            }
            println!("  {}: {line}", self.name);
        }
        let log = std::fs::read_to_string(&self.log)?;
        bail!("{} has ended: {}", self.name, log.lines().last().unwrap_or_default())
    }

    /// Ends the process at once, as a power cut would.
    pub(crate) async fn kill(&mut self) -> Result<()> {
        Ok(self.child.kill().await?)
    }
}

/// A directory for a measurement, beside this program and thus on a disk. It is removed at the end.
pub(crate) fn directory() -> Result<tempfile::TempDir> {
    let program = std::env::current_exe()?;
    Ok(tempfile::tempdir_in(program.parent().context("no directory")?)?)
}

/// Starts the managers of one swarm. Returns them with their addresses and the token for workers.
pub(crate) async fn managers(directory: &Path, count: usize) -> Result<(Vec<Role>, Vec<String>, String)> {
    let (mut roles, mut addresses) = (Vec::new(), Vec::new());
    let (mut manager_token, mut worker_token) = (String::new(), String::new());
    for number in 0..count {
        let name = format!("manager{number}");
        let own = directory.join(&name);
        std::fs::create_dir_all(&own)?;
        let mut arguments = vec!["manager".to_owned(), format!("dir={}", own.display())];
        if let Some(first) = addresses.first() {
            arguments.extend([format!("join={first}"), format!("token={manager_token}")]);
        }
        let mut role = Role::start(directory, &name, &arguments)?;
        let reported = role.answer().await?;
        addresses.push(reported.text("address").to_owned());
        if number == 0 {
            (manager_token, worker_token) =
                (reported.text("manager").to_owned(), reported.text("worker").to_owned());
        }
        roles.push(role);
    }
    Ok((roles, addresses, worker_token))
}
