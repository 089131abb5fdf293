//! Runs scripts on another host, over the same ssh connection that leads to its daemon.
//!
//! A script is sent as one line of standard input, after the password for sudo and before its own input. So it means the
//! same under any login shell, and no list of processes shows it.

use std::path::Path;
use std::sync::Arc;

use tokio::io::AsyncReadExt;

use crate::Client;
use crate::endpoint::Endpoint;
use crate::failure::Failure;
use crate::ssh::Ssh;
use crate::ssh_stream::until_ended;

/// Runs the first line of its input. `read` takes no byte beyond it.
const READER: &str = r#"sh -c 'IFS= read -r line; eval "$(printf %b "$line")"'"#;
/// A script prints this first. What comes before it is from the user's login, such as a greeting in `.bashrc`.
const OUTPUT_BEGINS: &str = "skep-script-begins";

/// A POSIX shell on another host.
#[derive(Clone, Debug)]
pub struct Shell {
    destination: String,
    ssh: Ssh,
    sudo: Option<Sudo>,
}

/// How a user becomes root.
#[derive(Clone)]
pub enum Sudo {
    WithoutPassword,
    Password(String),
}

/// The standard output and standard error of a script that has succeeded.
#[derive(Debug)]
pub struct Printed {
    pub out: String,
    pub err: String,
}

/// A script as ssh takes it.
#[derive(Clone)]
pub(crate) struct Script {
    pub(crate) command: String,
    /// Secret.
    pub(crate) input: String,
}

impl Shell {
    /// Reads `[ssh://][user@]host[:port]`.
    pub fn parse(destination: &str) -> Result<Self, Failure> {
        let place = destination.strip_prefix("ssh://").unwrap_or(destination).trim_end_matches('/');
        let ssh = Ssh::parse(place).filter(|_| !place.contains('/')).ok_or_else(|| {
            Failure::Invalid(format!("'{destination}' is not a destination for ssh: use [USER@]HOST[:PORT]"))
        })?;
        Ok(Self { destination: place.to_owned(), ssh, sudo: None })
    }

    pub fn destination(&self) -> &str {
        &self.destination
    }

    /// The address of the host's daemon, as for `--host`.
    pub fn address(&self) -> String {
        format!("ssh://{}", self.destination)
    }

    /// The name or address that ssh connects to.
    pub async fn host_name(&self) -> Option<String> {
        self.ssh.host_name().await
    }

    #[must_use]
    pub fn with_sudo(self, sudo: Sudo) -> Self {
        Self { sudo: Some(sudo), ..self }
    }

    /// Runs a script with these variables, and a file as its input.
    ///
    /// # Errors
    /// What ssh or the script has printed to standard error, after the destination.
    pub async fn run(
        &self,
        text: &str,
        variables: &[(&str, &str)],
        input: Option<&Path>,
    ) -> Result<Printed, Failure> {
        let failed = |reason: String| Failure::operation(&self.destination, reason.replace('\r', ""));
        let file = match input {
            Some(path) => {
                Some(tokio::fs::File::open(path).await.map_err(|error| Failure::file(path, error))?)
            }
            None => None,
        };
        let session = self.ssh.running(self.script(&format!("printf {OUTPUT_BEGINS}\n{text}"), variables));
        let mut ssh = session.start().await.map_err(|error| failed(error.to_string()))?;
        let (pipe, output, messages) = (ssh.stdin.take(), ssh.stdout.take(), ssh.stderr.take());
        let mut out = Vec::new();
        let send = async move {
            if let (Some(mut file), Some(mut pipe)) = (file, pipe) {
                // The script notices if its input is incomplete.
                let _ = tokio::io::copy_buf(
                    &mut tokio::io::BufReader::with_capacity(1 << 18, &mut file),
                    &mut pipe,
                )
                .await;
            }
        };
        let receive = async {
            if let Some(mut output) = output {
                output.read_to_end(&mut out).await?;
            }
            ssh.wait().await
        };
        let (((), ended), err) = until_ended(async { tokio::join!(send, receive) }, messages).await;
        match ended.map_err(|error| failed(error.to_string()))? {
            status if status.success() => {
                let all = String::from_utf8_lossy(&out);
                let not_run = || failed(format!("its login runs no commands: {}", all.trim()));
                Ok(Printed { out: all.split_once(OUTPUT_BEGINS).ok_or_else(not_run)?.1.to_owned(), err })
            }
            status if err.is_empty() => Err(failed(format!("ssh ended without a message ({status})"))),
            _ => Err(failed(err)),
        }
    }

    /// A client whose connections are runs of this script, which must end in `skep system dial-stdio`.
    pub fn client(&self, text: &str) -> Client {
        Client::of(self.address(), Endpoint::Ssh(Arc::new(self.ssh.running(self.script(text, &[])))), false)
    }

    /// Makes the next command log in again, so that it has the user's present groups.
    pub async fn log_out(&self) {
        self.ssh.stop_sharing().await;
    }

    fn script(&self, text: &str, variables: &[(&str, &str)]) -> Script {
        let set =
            variables.iter().map(|(name, value)| format!("{name}='{}'\n", value.replace('\'', r"'\''")));
        let line = (set.collect::<String>() + text).replace('\\', r"\\").replace('\n', r"\n");
        let (sudo, password) = match &self.sudo {
            None => ("", String::new()),
            Some(Sudo::WithoutPassword) => ("sudo -n ", String::new()),
            // With -k, sudo reads the password even if it remembers one.
            Some(Sudo::Password(password)) => ("sudo -k -S -p '' ", format!("{password}\n")),
        };
        Script { command: format!("{sudo}{READER}"), input: format!("{password}{line}\n") }
    }
}

impl std::fmt::Debug for Sudo {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("Sudo(..)")
    }
}

impl std::fmt::Debug for Script {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("Script(..)")
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn a_script_gets_its_variables_and_its_input_unchanged() {
        let value = "it's \\c \\n $HOME `id` \"%s\"\n!";
        let script = Shell::parse("a").unwrap().script("printf '%s\\n' \"$value\"\ncat", &[("value", value)]);
        let mut shell = Command::new("sh")
            .args(["-c", &script.command])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        shell.stdin.take().unwrap().write_all(format!("{}\0rest", script.input).as_bytes()).unwrap();
        assert_eq!(shell.wait_with_output().unwrap().stdout, format!("{value}\n\0rest").as_bytes());
    }

    #[test]
    fn only_hosts_are_destinations() {
        assert_eq!(Shell::parse("ssh://ann@a:22/").unwrap().destination(), "ann@a:22");
        for wrong in ["", "-oProxyCommand=x", "a/run/skep.sock", "tcp://a:1"] {
            assert!(Shell::parse(wrong).is_err(), "{wrong}");
        }
    }
}
