//! A host with its own daemon.

use std::fs::File;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, sethostname};
use sha2::{Digest, Sha256};
use tempfile::TempDir;

use crate::binary::skep_binary;
use crate::http::{Answer, Connection};
use crate::leftovers;
use crate::namespace::Namespaces;
use crate::small_disk::SmallDisk;
use crate::switch::Switch;
use crate::wait::{eventually, output_in_time, until};

/// The variables that programs on a host inherit, besides `SKEP_TEST_*`.
const INHERITED: [&str; 6] = ["PATH", "LANG", "TERM", "TMPDIR", "RUST_BACKTRACE", "SKEP_RENEW_DOCS"];

/// A host with its own network namespace, directories and daemon. Everything is removed when this is dropped.
#[derive(Debug)]
pub struct Host {
    namespaces: Namespaces,
    name: String,
    directory: TempDir,
    daemon: Option<Child>,
    small_disk: Option<SmallDisk>,
    flags: Vec<String>,
    variables: Vec<(String, String)>,
    binary: PathBuf,
}

/// The result of a command.
#[derive(Debug)]
pub struct Ran {
    /// Its exit code.
    pub code: i32,
    /// Its standard output.
    pub out: String,
    /// Its standard error.
    pub err: String,
}

impl Ran {
    /// Returns the standard output of a command that must succeed.
    ///
    /// # Panics
    /// If it failed.
    #[track_caller]
    pub fn ok(self) -> String {
        assert_eq!(self.code, 0, "stdout: {}\nstderr: {}", self.out, self.err);
        self.out
    }

    /// Returns the standard error of a command that must fail.
    ///
    /// # Panics
    /// If it succeeded.
    #[track_caller]
    pub fn failed(self) -> String {
        assert_ne!(self.code, 0, "stdout: {}\nstderr: {}", self.out, self.err);
        self.err
    }
}

impl Host {
    /// A host whose daemon is not running yet.
    ///
    /// # Panics
    /// If namespaces or directories cannot be created.
    pub fn new() -> Self {
        Self::inside(Namespaces::new(), "host")
    }

    /// A host on a switch, named `host<number>`. Its daemon is not running yet.
    ///
    /// # Panics
    /// If namespaces or directories cannot be created.
    pub fn on(switch: &Switch, number: u8) -> Self {
        Self::inside(Namespaces::on(switch, number), &format!("host{number}"))
    }

    fn inside(namespaces: Namespaces, name: &str) -> Self {
        let directory = tempfile::Builder::new().prefix("skep-host-").tempdir().expect("a directory");
        std::fs::create_dir(directory.path().join("home")).expect("a home directory");
        Self {
            namespaces,
            name: name.to_owned(),
            directory,
            daemon: None,
            small_disk: None,
            flags: Vec::new(),
            variables: Vec::new(),
            binary: skep_binary().to_owned(),
        }
    }

    /// A host with a running daemon.
    pub fn started() -> Self {
        let mut host = Self::new();
        host.start();
        host
    }

    /// Gives the data directory its own file system of `mebibytes` MiB. Call this before starting the daemon.
    ///
    /// # Panics
    /// If it cannot be mounted.
    pub fn limit_disk(&mut self, mebibytes: u32) {
        self.small_disk = Some(SmallDisk::mount(&self.path("data"), &format!("size={mebibytes}m")));
    }

    /// Like `limit_disk`, but limits the number of files.
    ///
    /// # Panics
    /// If it cannot be mounted.
    pub fn limit_files(&mut self, files: u32) {
        self.small_disk = Some(SmallDisk::mount(&self.path("data"), &format!("size=256m,nr_inodes={files}")));
    }

    /// Adds a flag for the daemon's next start.
    pub fn flag(&mut self, flag: &str) {
        self.flags.push(flag.to_owned());
    }

    /// Sets an environment variable for everything that runs on this host from now on.
    pub fn variable(&mut self, name: &str, value: &str) {
        self.variables.push((name.to_owned(), value.to_owned()));
    }

    /// Installs another `skep` binary, as an upgrade does. It is used for everything that starts from now on.
    pub fn install(&mut self, binary: &Path) {
        binary.clone_into(&mut self.binary);
    }

    /// Starts the daemon and waits until it answers.
    ///
    /// # Panics
    /// If the daemon ends instead.
    pub fn start(&mut self) {
        let log = File::options().create(true).append(true).open(self.path("daemon.log")).expect("a log");
        let mut command = self.command();
        command
            .args(["daemon", "-D"])
            .args(&self.flags)
            .stderr(log)
            .stdout(Stdio::null())
            .stdin(Stdio::null());
        self.daemon = Some(command.spawn().expect("the daemon starts"));
        until("the daemon answers", || {
            let ended = self.daemon.as_mut().and_then(|daemon| daemon.try_wait().ok().flatten());
            assert!(ended.is_none(), "the daemon ended: {ended:?}\n{}", self.daemon_log());
            (self.skep(&["version"]).code == 0).then_some(())
        });
    }

    /// Kills the daemon with SIGKILL. Its containers keep running.
    pub fn kill_daemon(&mut self) {
        if let Some(mut daemon) = self.daemon.take() {
            drop(daemon.kill());
            drop(daemon.wait());
        }
    }

    /// Kills the daemon, keeper and containers with SIGKILL, as in a power failure. Cgroups and files stay
    /// until the daemon is started again.
    ///
    /// # Panics
    /// If a process survives.
    pub fn kill_everything(&mut self) {
        self.kill_daemon();
        let (directory, instance) = (self.directory.path(), self.instance());
        until("everything is dead", || {
            let mut alive = leftovers::processes(directory);
            alive.extend(
                leftovers::cgroups(&instance).iter().flat_map(|group| leftovers::cgroup_processes(group)),
            );
            alive.iter().for_each(|pid| signal(*pid, Signal::SIGKILL));
            alive.is_empty().then_some(())
        });
    }

    /// Stops the daemon with SIGTERM and waits until it has ended.
    ///
    /// # Panics
    /// If it does not end.
    pub fn stop_daemon(&mut self) {
        let Some(mut daemon) = self.daemon.take() else { return };
        signal(i32::try_from(daemon.id()).unwrap_or_default(), Signal::SIGTERM);
        until("the daemon has ended", || daemon.try_wait().ok().flatten());
    }

    /// Stops a daemon that `skep up` has started, and waits until it has ended.
    ///
    /// # Panics
    /// If there is no such daemon, or it does not end.
    pub fn stop_started_daemon(&self) {
        let text = std::fs::read_to_string(self.path("run/skep.pid")).expect("the daemon has a pid file");
        signal(text.trim().parse().expect("a process id"), Signal::SIGTERM);
        until("the daemon has ended", || (!self.path("run/skep.pid").exists()).then_some(()));
    }

    /// The daemon's process id, if it is running.
    pub fn daemon_pid(&self) -> Option<u32> {
        self.daemon.as_ref().map(Child::id)
    }

    /// The keeper's process id, if it is running.
    pub fn keeper_pid(&self) -> Option<u32> {
        std::fs::read_to_string(self.path("run/keeper.pid")).ok()?.trim().parse().ok()
    }

    /// Runs `skep` on this host.
    ///
    /// # Panics
    /// If it cannot be started, or hangs.
    pub fn skep(&self, arguments: &[&str]) -> Ran {
        ran(&output_in_time(self.command().args(arguments).stdin(Stdio::null())))
    }

    /// The same in a directory. The arguments are separated by spaces.
    pub fn skep_at(&self, directory: &Path, line: &str) -> Ran {
        ran(&output_in_time(self.command().current_dir(directory).args(line.split(' ')).stdin(Stdio::null())))
    }

    /// Runs `skep` on this host with this text as standard input.
    ///
    /// # Panics
    /// If it cannot be started, or hangs.
    pub fn skep_with_input(&self, arguments: &[&str], input: &str) -> Ran {
        let file = self.path("input");
        std::fs::write(&file, input).expect("a file");
        let file = File::open(file).expect("the file");
        ran(&output_in_time(self.command().args(arguments).stdin(file)))
    }

    /// A `skep` command for this host that the caller starts. It uses this host's directories.
    pub fn command(&self) -> Command {
        let mut command = Command::new(&self.binary);
        command.env("SKEP_HOST", format!("unix://{}", self.socket().display()));
        command.env("SKEP_DATA_ROOT", self.path("data"));
        command.env("SKEP_EXEC_ROOT", self.path("run"));
        self.enter(&mut command);
        command
    }

    /// Makes a command run inside this host's namespaces, with its home directory and variables.
    ///
    /// # Panics
    /// If the host's namespace is gone.
    pub fn enter(&self, command: &mut Command) {
        let namespace = File::open(self.namespaces.host()).expect("the namespace is there");
        isolate(command, &self.path("home"));
        command.envs(self.variables.iter().map(|(name, value)| (name, value)));
        enter(command, namespace, self.name.clone());
    }

    /// The API's socket.
    pub fn socket(&self) -> PathBuf {
        self.path("run/skep.sock")
    }

    /// A path in the host's directory, such as `data`, `run` or `daemon.log`.
    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub fn daemon_log(&self) -> String {
        std::fs::read_to_string(self.path("daemon.log")).unwrap_or_default()
    }

    /// The same as [`Self::namespaces`], to change the host's addresses before its daemon starts.
    pub fn namespaces_mut(&mut self) -> &mut Namespaces {
        &mut self.namespaces
    }

    /// The network namespaces of the host and of a client beside it.
    pub fn namespaces(&self) -> &Namespaces {
        &self.namespaces
    }

    /// Connects from the client beside the host to a port of the host.
    ///
    /// # Errors
    /// If nothing answers.
    pub fn connect(&self, port: u16) -> std::io::Result<Connection> {
        let address: SocketAddr = (self.namespaces.address(), port).into();
        Connection::open(&self.namespaces.client(), address)
    }

    /// Sends one request from the client beside the host, on a new connection.
    ///
    /// # Errors
    /// If nothing answers.
    pub fn get(&self, port: u16, path: &str) -> std::io::Result<Answer> {
        self.connect(port)?.get(path)
    }

    /// Everything that is left of containers and their network. Empty after the node has left its swarm.
    pub fn leftovers(&self) -> Vec<String> {
        let own = self.daemon.as_ref().and_then(|daemon| i32::try_from(daemon.id()).ok());
        let processes = leftovers::processes(self.directory.path());
        let mut found: Vec<String> = processes
            .iter()
            .filter(|&&pid| Some(pid) != own)
            .map(|pid| format!("process {pid}: {}", command_line(*pid)))
            .collect();
        // The disk of `limit_disk` belongs to the test, not to the daemon.
        let own_disk = self.small_disk.as_ref().map(|_| format!("mount {}", self.path("data").display()));
        let mounts = leftovers::mounts(self.directory.path());
        found.extend(mounts.into_iter().filter(|mount| Some(mount) != own_disk.as_ref()));
        found.extend(self.cgroups().iter().map(|path| format!("cgroup {}", path.display())));
        let namespace = self.namespaces.host();
        let name = namespace.file_name().unwrap_or_default().to_string_lossy().into_owned();
        found.extend(leftovers::network(&name));
        found.extend(leftovers::files(&self.path("data/containers")));
        found
    }

    /// Waits until nothing is left of containers and their network.
    ///
    /// # Panics
    /// If something stays, with a list of it.
    pub fn assert_clean(&self) {
        eventually(|| {
            let left = self.leftovers();
            if left.is_empty() { Ok(()) } else { Err(format!("left over: {left:#?}\n{}", self.daemon_log())) }
        });
    }

    /// The cgroup in each hierarchy that holds this host's containers.
    pub fn cgroups(&self) -> Vec<PathBuf> {
        leftovers::cgroups(&self.instance())
    }

    /// The name of this daemon's cgroups, computed as in node/base/src/config/directories.rs.
    fn instance(&self) -> String {
        let text = format!("{} {}", self.path("data").display(), self.path("run").display());
        hex::encode(&Sha256::digest(text)[..6])
    }

    fn clean_up(&mut self) {
        self.kill_daemon();
        // On SIGTERM, the keeper also kills its containers.
        for pid in leftovers::processes(self.directory.path()) {
            signal(pid, Signal::SIGTERM);
        }
        for _ in 0..200 {
            if leftovers::processes(self.directory.path()).is_empty() {
                return;
            }
            std::thread::sleep(Duration::from_millis(30));
        }
        for pid in leftovers::processes(self.directory.path()) {
            signal(pid, Signal::SIGKILL);
        }
    }
}

impl Default for Host {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.daemon_log());
        }
        self.clean_up();
        leftovers::unmount(self.directory.path());
        self.small_disk = None;
        // After `kill_everything` nobody else removes the cgroups.
        leftovers::remove_cgroups(&self.instance());
    }
}

/// Keeps this process's environment from the command. What the test has set or removed for it stays so.
fn isolate(command: &mut Command, home: &Path) {
    let chosen: Vec<_> = command.get_envs().map(|(name, _)| name.to_owned()).collect();
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if !(chosen.contains(&name) || INHERITED.contains(&&*text) || text.starts_with("SKEP_TEST_")) {
            command.env_remove(&name);
        }
    }
    if !chosen.iter().any(|name| name == "HOME") {
        command.env("HOME", home);
    }
}

#[expect(unsafe_code, reason = "a hook between fork and exec")]
fn enter(command: &mut Command, namespace: File, name: String) {
    // SAFETY: between fork and exec the closure only makes system calls, which is safe there. It owns the
    // values that they use.
    unsafe {
        command.pre_exec(move || {
            setns(&namespace, CloneFlags::CLONE_NEWNET)?;
            unshare(CloneFlags::CLONE_NEWUTS)?;
            Ok(sethostname(&name)?)
        });
    }
}

pub(crate) fn ran(output: &Output) -> Ran {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    Ran { code: output.status.code().unwrap_or(-1), out: text(&output.stdout), err: text(&output.stderr) }
}

fn command_line(pid: i32) -> String {
    let line = std::fs::read(Path::new("/proc").join(pid.to_string()).join("cmdline")).unwrap_or_default();
    String::from_utf8_lossy(&line).replace('\0', " ")
}

fn signal(pid: i32, signal: Signal) {
    // An error means that the process has already ended.
    let _ = kill(Pid::from_raw(pid), signal);
}
