//! Runs the live view: reads keys and the daemon's changes, and draws after each.

use std::io;
use std::process::Stdio;
use std::time::Duration;

use futures::stream::{self, BoxStream, LocalBoxStream};
use futures::{FutureExt, StreamExt};
use ratatui::DefaultTerminal;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyEvent, KeyModifiers};
use skep_client::contexts::Contexts;
use skep_client::{Client, Failure, Query};
use skep_rest::{Overview, Why};
use skep_workload_commands::container::exec::SHELL;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinHandle;

use super::draw::draw;
use super::logs;
use super::swarm::Swarm;
use super::view::{KeyAction, View};
use crate::commands::why;

/// Time before the daemon is asked again.
const RETRY: Duration = Duration::from_secs(1);
/// Longest wait for a key. The program cannot end during it.
const KEY_WAIT: Duration = Duration::from_millis(500);

type Changes = BoxStream<'static, Result<Overview, Failure>>;

struct Session<'a> {
    client: &'a Client,
    terminal: DefaultTerminal,
    swarm: Swarm,
    view: View,
    changes: Changes,
    /// Whether the connection was lost. The next line then replaces all that is known.
    lost: bool,
    /// The coming lines of the text that is open.
    lines: LocalBoxStream<'a, Vec<String>>,
}

pub(super) async fn run(client: &Client) -> Result<(), Failure> {
    let failed = |error| Failure::operation("cannot use the terminal", error);
    let (changes, lines) = (overview(client, true).await?, stream::pending().boxed_local());
    let terminal = ratatui::try_init().map_err(failed)?;
    let session = Session {
        client,
        terminal,
        swarm: Swarm::default(),
        view: View::named(context_name(client)),
        changes,
        lost: false,
        lines,
    };
    session.run().await.and(ratatui::try_restore()).map_err(failed)
}

impl Session<'_> {
    async fn run(mut self) -> io::Result<()> {
        let (mut ended, mut key) = (signal(SignalKind::terminate())?, next_key());
        loop {
            self.terminal.draw(|frame| draw(frame, &self.swarm, &mut self.view))?;
            tokio::select! {
                biased;
                _ = ended.recv() => return Ok(()),
                pressed = &mut key => {
                    if let Some(pressed) = pressed?? && !self.press(pressed).await? {
                        return Ok(());
                    }
                    // Only now, so that a shell gets all keys.
                    key = next_key();
                }
                changes = self.changes.next() => self.receive(changes),
                Some(lines) = self.lines.next() => self.add(lines),
            }
        }
    }

    /// Returns whether the view goes on.
    async fn press(&mut self, key: KeyEvent) -> io::Result<bool> {
        if key.modifiers.contains(KeyModifiers::CONTROL) {
            return Ok(key.code != KeyCode::Char('c'));
        }
        match self.view.press(key.code, &self.swarm) {
            Some(KeyAction::Quit) => return Ok(false),
            Some(KeyAction::Shell(task)) => self.shell(&task).await?,
            Some(KeyAction::Why(id)) => self.lines = explain(self.client, id).into_stream().boxed_local(),
            Some(KeyAction::Logs(path)) => {
                let names =
                    self.swarm.tasks.keys().map(|id| (id.clone(), self.swarm.task_name(id))).collect();
                self.lines = logs::follow(self.client, path, names).flatten_stream().fuse().boxed_local();
            }
            None if self.view.text.is_none() => self.lines = stream::pending().boxed_local(),
            None => {}
        }
        Ok(true)
    }

    fn receive(&mut self, changes: Option<Result<Overview, Failure>>) {
        let reason = match changes {
            Some(Ok(changes)) => {
                if std::mem::take(&mut self.lost) {
                    (self.swarm, self.view.notice) = Default::default();
                }
                return self.swarm.apply(changes);
            }
            Some(Err(failure)) => failure.to_string(),
            None => "the daemon has closed the connection".to_owned(),
        };
        (self.lost, self.view.notice) = (true, format!("Not live, trying again: {reason}"));
        let client = self.client.clone().without_questions();
        let again = async move {
            tokio::time::sleep(RETRY).await;
            overview(&client, true).await
        };
        self.changes = futures::TryFutureExt::try_flatten_stream(again).boxed();
    }

    fn add(&mut self, lines: Vec<String>) {
        if let Some(shown) = &mut self.view.text {
            lines.into_iter().for_each(|line| shown.push(line));
        }
    }

    /// Runs `skep exec` with the same global flags. In this process, its reader of keys could not be stopped again.
    async fn shell(&mut self, task: &str) -> io::Result<()> {
        let mut flags: Vec<_> = std::env::args_os().skip(1).collect();
        flags.truncate(flags.iter().rposition(|word| word == "top").unwrap_or(0));
        self.terminal.show_cursor()?;
        ratatui::try_restore()?;
        let mut exec = tokio::process::Command::new(own_program()?);
        exec.args(flags).args(["exec", "-it", task]).args(SHELL).stderr(Stdio::piped());
        let ended = exec.spawn()?.wait_with_output().await?;
        self.view.notice = String::from_utf8_lossy(&ended.stderr).trim().to_owned();
        self.terminal = ratatui::try_init()?;
        Ok(())
    }
}

/// On Linux, this program even if an upgrade has replaced its file.
fn own_program() -> io::Result<std::path::PathBuf> {
    if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { std::env::current_exe() }
}

fn next_key() -> JoinHandle<io::Result<Option<KeyEvent>>> {
    tokio::task::spawn_blocking(|| {
        let event = event::poll(KEY_WAIT)?.then(event::read).transpose()?;
        Ok(event.as_ref().and_then(Event::as_key_press_event))
    })
}

async fn explain(client: &Client, id: String) -> Vec<String> {
    match client.get::<Why>(&format!("/why/{id}")).await {
        Ok(explained) => why::lines(&explained, 0),
        Err(failure) => vec![failure.to_string()],
    }
}

/// The name that the user has given to this daemon, if a context has its address.
pub(crate) fn context_name(client: &Client) -> Option<String> {
    let contexts = Contexts::read().ok()?;
    contexts.all().iter().find(|(_, context)| context.host == client.host()).map(|(name, _)| name.clone())
}

/// Follows the swarm, and with `usage` also what it uses.
pub(crate) async fn overview(
    client: &Client,
    usage: bool,
) -> Result<BoxStream<'static, Result<Overview, Failure>>, Failure> {
    Ok(client.values(Query::new("/overview").with_flag("usage", usage).as_str()).await?.boxed())
}
