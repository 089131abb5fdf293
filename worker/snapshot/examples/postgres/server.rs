//! A PostgreSQL server in a control group of its own, which listens only on a Unix socket.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const PROGRAMS: &str = "/usr/lib/postgresql/15/bin";
const AS_POSTGRES: [&str; 4] = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"];

pub(crate) struct Server {
    /// Has the socket and the log.
    home: tempfile::TempDir,
    group: PathBuf,
    process: Child,
    clients: Vec<Child>,
}

impl Server {
    pub(crate) fn create(data: &Path) -> Self {
        output(Command::new("install").args(["-d", "-o", "postgres"]).arg(data)).unwrap();
        let mut initdb = Command::new(AS_POSTGRES[0]);
        initdb.args(&AS_POSTGRES[1..]).arg(format!("{PROGRAMS}/initdb")).current_dir("/");
        output(initdb.args(["--no-sync", "--data-checksums", "--auth=trust"]).arg(data)).unwrap();
        Self::start(data).unwrap()
    }

    /// Returns when recovery has ended.
    pub(crate) fn start(data: &Path) -> Result<Self, String> {
        let home = tempfile::tempdir().unwrap();
        output(Command::new("chown").arg("postgres").arg(home.path())).unwrap();
        fs::set_permissions(home.path(), Permissions::from_mode(0o700)).unwrap();
        let unified = ["/sys/fs/cgroup/unified", "/sys/fs/cgroup"]
            .map(Path::new)
            .into_iter()
            .find(|root| root.exists());
        let group =
            unified.unwrap().join(format!("skep-postgres{}", home.path().file_name().unwrap().display()));
        fs::create_dir(&group).unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", r#"echo $$ >"$0/cgroup.procs" && exec "$@""#]).arg(&group).args(AS_POSTGRES);
        command.arg(format!("{PROGRAMS}/postgres")).arg("-D").arg(data).arg("-k").arg(home.path());
        command.args(["-c", "listen_addresses=", "-c", "log_checkpoints=off"]).current_dir("/");
        let process = command.stderr(File::create(home.path().join("log")).unwrap()).spawn().unwrap();
        let mut server = Self { home, group, process, clients: Vec::new() };
        while server.query("select 1").is_err() {
            if server.process.try_wait().unwrap().is_some() {
                let log = fs::read_to_string(server.home.path().join("log")).unwrap();
                let fatal = log.lines().rfind(|line| {
                    line.contains("PANIC") || line.contains("FATAL") && !line.contains("starting up")
                });
                return Err(format!("no recovery: {}", fatal.unwrap_or(&log)));
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(server)
    }

    pub(crate) fn client(&self, program: &str) -> Command {
        let mut command = Command::new(format!("{PROGRAMS}/{program}"));
        command
            .env_clear()
            .env("PGHOST", self.home.path())
            .env("PGUSER", "postgres")
            .env("PGDATABASE", "postgres");
        command
    }

    pub(crate) fn query(&self, query: &str) -> Result<String, String> {
        output(self.client("psql").args(["-XAtc", query]))
    }

    /// Runs pgbench until the server is dropped, with its own transaction or with a script.
    pub(crate) fn load(&mut self, options: &str, script: Option<&str>) {
        let mut pgbench = self.client("pgbench");
        pgbench.args(["--no-vacuum", "--time=86400"]).args(options.split(' '));
        if let Some(script) = script {
            let path = self.home.path().join("script");
            fs::write(&path, script).unwrap();
            pgbench.arg("--file").arg(path);
        }
        self.clients.push(pgbench.stdout(Stdio::null()).spawn().unwrap());
    }

    pub(crate) fn freeze(&self, frozen: bool) {
        fs::write(self.group.join("cgroup.freeze"), u8::from(frozen).to_string()).unwrap();
        self.until(if frozen { "frozen 1" } else { "frozen 0" });
    }

    fn until(&self, event: &str) {
        while !fs::read_to_string(self.group.join("cgroup.events")).unwrap().contains(event) {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        for client in &mut self.clients {
            let _ = client.kill().and_then(|()| client.wait());
        }
        self.freeze(false);
        // An immediate shutdown, which unlike SIGKILL removes the shared memory.
        if self.process.try_wait().unwrap().is_none() {
            let pid = nix::unistd::Pid::from_raw(self.process.id().cast_signed());
            nix::sys::signal::kill(pid, nix::sys::signal::SIGQUIT).unwrap();
            self.process.wait().unwrap();
        }
        self.until("populated 0");
        fs::remove_dir(&self.group).unwrap();
    }
}

/// What a command prints; the first line of its complaint if it fails.
pub(crate) fn output(command: &mut Command) -> Result<String, String> {
    let ended = command.output().unwrap();
    let [out, error] =
        [ended.stdout, ended.stderr].map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned());
    match ended.status.success() {
        true => Ok(out),
        false => Err(out.lines().chain(error.lines()).take(2).collect::<Vec<_>>().join(" ")),
    }
}
