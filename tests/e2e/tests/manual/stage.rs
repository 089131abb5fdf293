//! The hosts on which a page is followed.

use std::process::{Command, Stdio};

use skep_harness::{Host, Switch, skep_binary, workspace};

use super::expected::compare;
use super::page::{Action, Step, steps};

/// Hosts named `host1`, `host2` and so on, in one network.
struct Stage {
    hosts: Vec<Host>,
    /// Words that stand for something else, and what for.
    words: Vec<(String, String)>,
    /// What the last script has printed.
    output: String,
    _switch: Switch,
}

/// Follows a page of the manual.
///
/// # Panics
/// If a command does not do what the page says.
pub(super) fn follow(page: &str) {
    let text = std::fs::read_to_string(workspace().join(format!("docs/{page}.md"))).unwrap();
    let steps = steps(&text);
    let Some(hosts) = steps.iter().map(|step| step.host).max() else { return };
    let mut stage = Stage::new(hosts, !text.contains("<!-- no daemon -->"));
    if text.contains("busybox") {
        stage.host(1).import_busybox("busybox");
    }
    for step in steps {
        if let Err(problem) = stage.take(&step) {
            panic!("docs/{page}.md, line {}: {problem}", step.line);
        }
    }
}

impl Stage {
    fn new(count: u8, with_daemons: bool) -> Self {
        let switch = Switch::new();
        let mut hosts: Vec<Host> = (1..=count).map(|number| Host::on(&switch, number)).collect();
        for host in &mut hosts {
            std::fs::create_dir(host.path("bin")).unwrap();
            std::os::unix::fs::symlink(skep_binary(), host.path("bin/skep")).unwrap();
            if with_daemons {
                host.start();
            }
        }
        Self { hosts, words: Vec::new(), output: String::new(), _switch: switch }
    }

    fn take(&mut self, step: &Step) -> Result<(), String> {
        match &step.action {
            Action::Run { script, exit } => {
                let (code, output) = self.run(step.host, script);
                self.output = output;
                if code != Some(*exit) {
                    return Err(format!(
                        "'{}' ended with {code:?} instead of {exit}:\n{}",
                        script.trim(),
                        self.output
                    ));
                }
            }
            Action::Save { name, text } => {
                let path = self.host(step.host).path("home").join(name);
                std::fs::create_dir_all(path.parent().unwrap_or(&path)).unwrap();
                std::fs::write(path, self.meant(step.host, text)).unwrap();
            }
            Action::Compare { expected } => compare(expected, &self.output)?,
            Action::Let { word, command } => {
                let (code, output) = self.run(step.host, command);
                if code != Some(0) {
                    return Err(format!("{command}: {output}"));
                }
                self.words.push((word.clone(), output.trim().to_owned()));
            }
        }
        Ok(())
    }

    fn host(&self, number: u8) -> &Host {
        &self.hosts[usize::from(number) - 1]
    }

    /// Runs a script with the host's name, network and directories. Returns its exit code and all it has printed.
    fn run(&self, number: u8, script: &str) -> (Option<i32>, String) {
        let host = self.host(number);
        let script = self.meant(number, script);
        let log = host.path("output");
        let file = std::fs::File::create(&log).unwrap();
        let path = format!("{}:{}", host.path("bin").display(), std::env::var("PATH").unwrap_or_default());
        // A page may wait for something that does not happen.
        let mut command = Command::new("timeout");
        command.args(["90", "sh", "-euc", &script]).current_dir(host.path("home")).env("PATH", path);
        command.env("SKEP_HOST", format!("unix://{}", host.socket().display()));
        command.env("SKEP_DATA_ROOT", host.path("data")).env("SKEP_EXEC_ROOT", host.path("run"));
        command.stdin(Stdio::null()).stdout(file.try_clone().unwrap()).stderr(file);
        host.enter(&mut command);
        let code = command.status().unwrap().code();
        let mut output = String::from_utf8_lossy(&std::fs::read(log).unwrap()).into_owned();
        for (shown, real) in dirs(host) {
            output = output.replace(&real, shown);
        }
        (code, output)
    }

    /// A text of the page with what its words stand for.
    fn meant(&self, number: u8, text: &str) -> String {
        let words = self.words.iter().map(|(word, meaning)| (word.as_str(), meaning.clone()));
        let all = words.chain(dirs(self.host(number)));
        all.fold(text.to_owned(), |text, (word, meaning)| text.replace(word, &meaning))
    }
}

/// The directories that a page names, and those of the test host.
fn dirs(host: &Host) -> [(&'static str, String); 2] {
    [("/run/skep", "run"), ("/var/lib/skep", "data")]
        .map(|(shown, name)| (shown, host.path(name).display().to_string()))
}
