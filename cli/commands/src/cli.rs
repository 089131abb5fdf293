//! The top level of the command line: global flags and the commands.

use std::process::ExitCode;
use std::sync::Once;

use clap::error::{ContextKind, ErrorKind};
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser};
use skep_client::contexts::DaemonSelection;
use skep_client::{Failure, Scope, TlsFlags};
use skep_terminal::{confirm, exit_code, output};

use crate::commands::Command;
use crate::{help, hints, missing, project_flags, scope};

/// Runs containers on one host or on a cluster of hosts, from your compose files.
#[derive(Debug, Parser)]
#[command(
    name = "skep",
    version,
    max_term_width = 110,
    subcommand_required = true,
    arg_required_else_help = true
)]
pub(crate) struct Cli {
    /// Daemon to connect to: unix://PATH, ssh://[USER@]HOST or tcp://HOST:PORT [env: SKEP_HOST].
    #[arg(short = 'H', long, value_name = "ADDRESS")]
    host: Option<String>,
    /// Name of the context to use, instead of the one set with "skep context use" [env: SKEP_CONTEXT].
    #[arg(short, long, value_name = "CONTEXT")]
    context: Option<String>,
    #[command(flatten)]
    tls: TlsFlags,
    /// Print each call to the daemon.
    #[arg(short = 'D', long)]
    debug: bool,
    /// Go ahead in spite of a finding. The refusal names what to give here.
    #[arg(long, global = true, hide = true, value_name = "CODE:SERVICE", value_delimiter = ',')]
    consent: Vec<String>,
    #[command(subcommand)]
    command: Command,
    #[arg(skip)]
    only_reads: bool,
    #[arg(skip = Scope::Host)]
    scope: Scope,
}

/// Runs the command that this process's arguments name, and prints why it failed if it does.
pub fn run() -> ExitCode {
    match parse().map(Cli::run) {
        Ok(Ok(())) => ExitCode::SUCCESS,
        Ok(Err(failure)) => {
            output::failure(&failure);
            exit_code::of(&failure)
        }
        Err(code) => code,
    }
}

/// Parses the command line.
///
/// # Errors
/// The exit code to end with: after printing help or the version, or after printing what is wrong.
fn parse() -> Result<Cli, ExitCode> {
    let program = Cli::command();
    let line = project_flags::after_command(std::env::args_os().collect(), &program);
    let parsed = program.try_get_matches_from(line).and_then(|matches| {
        Ok(Cli {
            only_reads: only_reads(&matches),
            scope: scope::of(&matches),
            ..Cli::from_arg_matches(&matches)?
        })
    });
    parsed.map_err(|error| {
        let code = match error.kind() {
            ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => ExitCode::SUCCESS,
            _ => ExitCode::from(2),
        };
        let mut error = match error.kind() {
            ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
                help::command().try_get_matches().err().unwrap_or(error)
            }
            _ => error,
        };
        // Clap's advice to pass an unknown flag as a value, after `--`, is hardly ever what was meant.
        if error.get(ContextKind::Suggested).is_some_and(|tip| tip.to_string().contains("as a value")) {
            error.remove(ContextKind::Suggested);
        }
        let words = words();
        match missing::command(&error, &words) {
            Some(text) => output::warning(&text),
            None => drop(error.print()),
        }
        code
    })
}

/// Whether the command only shows or saves the swarm's state. Others must not act on a stale one.
fn only_reads(matches: &ArgMatches) -> bool {
    let commands = std::iter::successors(matches.subcommand(), |(_, inner)| inner.subcommand());
    let names: Vec<&str> = commands.map(|(name, _)| name).collect();
    matches!(
        names[..],
        [.., "ls" | "ps" | "inspect" | "logs" | "why" | "history" | "services"] | ["swarm", "backup"]
    )
}

fn warn_of_staleness(text: &str) {
    static WARNED: Once = Once::new();
    WARNED.call_once(|| output::warning(&format!("Warning: {text}")));
}

fn words() -> Vec<String> {
    std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect()
}

impl Cli {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let debug = self.debug;
        let choice = DaemonSelection::new(self.host, self.context);
        match self.command {
            #[cfg(feature = "daemon")]
            Command::Daemon(daemon) => daemon.run(choice.typed_host.or(choice.host), debug),
            Command::Local(local) => local.run(&choice),
            command => {
                let client =
                    choice.client(&self.tls, debug)?.with_other_managers(self.scope, output::warning)?;
                let client = client.with_consents(self.consent, confirm::consent_question());
                let client =
                    if self.only_reads { client.with_stale_reads(warn_of_staleness) } else { client };
                #[cfg(feature = "daemon")]
                if command.acts_on_this_host() && choice.names_a_daemon()? {
                    skep_cluster_commands::daemon::refuse_other_daemon(client.host())?;
                }
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
                let runtime = runtime.map_err(|error| Failure::operation("cannot start", error))?;
                let outcome = runtime.block_on(Box::pin(command.run(&client)));
                // The contexts may be read-only, as in a pipeline.
                let _ = client.remember_managers();
                let Err(failure) = outcome else { return Ok(()) };
                let failure = client.verdict(runtime.block_on(client.explained(failure)));
                Err(runtime.block_on(hints::with_similar_names(&client, hints::with_flag(failure, &words()))))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_sound() {
        Cli::command().debug_assert();
    }
}
