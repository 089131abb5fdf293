//! A host on which we are root.

use std::io::{IsTerminal, stdin};

use futures::future::join_all;
use jiff::Timestamp;
use skep_client::{Client, Failure, Shell, Sudo};
use skep_terminal::output;
use skep_terminal::secret_input;

use super::{Binary, Facts, Lines, scripts};

#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) shell: Shell,
    pub(crate) facts: Facts,
    /// Of its daemon, as root.
    pub(crate) client: Client,
}

/// Logs in to hosts, and remembers the password for sudo.
#[derive(Default)]
pub(crate) struct Logins {
    password: Option<String>,
    /// Whether the facts include the digest of the running program.
    with_digests: bool,
}

impl Logins {
    pub(crate) fn with_digests() -> Self {
        Self { password: None, with_digests: true }
    }

    /// Changes nothing on the hosts. Logins take turns, since ssh and sudo may ask questions.
    pub(crate) async fn reach(&mut self, shells: Vec<Shell>) -> Vec<Result<Host, Failure>> {
        let mut logins = Vec::new();
        for shell in shells {
            logins.push(self.log_in(shell).await);
        }
        let with_digest = self.with_digests;
        join_all(logins.into_iter().map(async |login| Host::survey(login?, with_digest).await)).await
    }

    async fn log_in(&mut self, shell: Shell) -> Result<(Shell, String), Failure> {
        let printed = shell.run(scripts::LOGIN, &[], None).await?.out;
        if Lines(&printed).has("root") {
            return Ok((shell, printed));
        }
        let sudo = match Lines(&printed).has("sudo") {
            true => Sudo::WithoutPassword,
            false => Sudo::Password(self.password_for(&shell).await?),
        };
        Ok((shell.with_sudo(sudo), printed))
    }

    /// Each host gets only the password that was typed for it. Without a terminal, one line of input is for all.
    async fn password_for(&mut self, shell: &Shell) -> Result<String, Failure> {
        let destination = shell.destination();
        let hint = if self.password.is_some() { " (Enter: the same)" } else { "" };
        let typed = match &self.password {
            Some(_) if !stdin().is_terminal() => String::new(),
            _ => secret_input::read(&format!("Password for sudo on {destination}{hint}: ")).await?,
        };
        let password = Some(typed).filter(|typed| !typed.is_empty()).or_else(|| self.password.clone());
        let password = password.ok_or_else(|| {
            Failure::operation(destination, "sudo needs a password: type it or pipe it in, or log in as root")
        })?;
        self.password = Some(password.clone());
        shell.run(scripts::TRY_PASSWORD, &[("password", &password)], None).await?;
        Ok(password)
    }
}

impl Host {
    /// Runs a script as root, and returns its output. What it has to say besides is shown.
    pub(crate) async fn run(&self, script: &str, variables: &[(&str, &str)]) -> Result<String, Failure> {
        let printed = self.shell.run(script, variables, None).await?;
        printed.err.lines().for_each(|line| output::warning(&format!("{}: {line}", self.facts.name())));
        Ok(printed.out)
    }

    /// Uploads a binary and tries it, without putting it to use. Returns the output of `stage.sh`.
    pub(crate) async fn stage(&self, binary: &Binary) -> Result<String, Failure> {
        self.say(&format!("uploading {} ({} MB)", binary.path.display(), binary.size.div_ceil(1_000_000)))?;
        let (size, package) = (binary.size.to_string(), if binary.is_package { "yes" } else { "" });
        let variables = [("size", size.as_str()), ("package", package)];
        Ok(self.shell.run(scripts::STAGE, &variables, Some(&binary.path)).await?.out)
    }

    /// Makes the daemon a service that starts at boot, and starts that.
    pub(crate) async fn install(&self) -> Result<(), Failure> {
        self.run(scripts::INSTALL, &[("text", scripts::UNIT)]).await?;
        self.say("the daemon is running, and starts at boot")
    }

    /// Shows progress.
    pub(crate) fn say(&self, text: &str) -> Result<(), Failure> {
        output::line(format!("{}: {text}", self.facts.name()))
    }

    async fn survey((shell, login): (Shell, String), with_digest: bool) -> Result<Self, Failure> {
        let before = Timestamp::now().as_second();
        let printed =
            shell.run(scripts::SURVEY, &[("digest", if with_digest { "yes" } else { "" })], None).await?;
        let asked = (before, Timestamp::now().as_second());
        let mut facts = Facts::new(shell.destination(), login + &printed.out, asked);
        let client = shell.client(scripts::DIAL);
        if facts.has("running") {
            facts.info = Some(client.get("/info").await?);
        }
        Ok(Self { shell, facts, client })
    }
}

/// Does all to their ends, and names all that have failed.
pub(crate) async fn together(
    work: impl Iterator<Item = impl Future<Output = Result<(), Failure>>>,
) -> Result<(), Failure> {
    let failures: Vec<String> =
        join_all(work).await.iter().filter_map(|it| Some(it.as_ref().err()?.to_string())).collect();
    if failures.is_empty() { Ok(()) } else { Err(Failure::Invalid(failures.join("\n"))) }
}
