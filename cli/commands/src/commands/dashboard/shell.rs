//! A shell in a task. The terminal is emulated here, so the page only shows rows and sends keys.

use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::response::Response;
use axum::{Extension, Json};
use http::StatusCode;
use parking_lot::Mutex;
use serde::Deserialize;
use skep_client::{Client, Nothing, Query};
use skep_rest::{ExecCreate, ExecCreated, ExecStart};
use skep_workload_commands::container::exec::SHELL;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, watch};

use super::answer::{Refusal, lines};
use super::screen::Screen;

/// Shortest time between two pictures of the screen.
const FRAME: Duration = Duration::from_millis(25);
/// Lines that are kept above the screen.
const SCROLLBACK: usize = 2000;
/// Time that a shell gets for each of the keys that end it.
const LEAVE: Duration = Duration::from_millis(300);
/// Number of such keys after which it is left running.
const LEAVE_KEYS: u32 = 30;

/// The open shells by the ids of their commands.
#[derive(Clone, Default)]
pub(super) struct Shells(Arc<Mutex<BTreeMap<String, mpsc::Sender<Input>>>>);

#[derive(Deserialize)]
pub(super) enum Input {
    Keys(String),
    /// Rows and columns.
    Size(u16, u16),
    /// Lines back; forward if it is negative.
    Scroll(isize),
}

struct Shell {
    client: Client,
    id: String,
    terminal: watch::Sender<vt100::Parser>,
}

/// Starts a shell. The answer is its screen, again after each change.
pub(super) async fn open(
    State(client): State<Client>,
    Extension(shells): Extension<Shells>,
    Path(task): Path<String>,
) -> Result<Response, Refusal> {
    let command = ExecCreate {
        attach_stdin: true,
        attach_stdout: true,
        attach_stderr: true,
        tty: true,
        env: Some(vec!["TERM=screen-256color".into()]),
        cmd: Some(SHELL.map(str::to_owned).into()),
        ..ExecCreate::default()
    };
    let ExecCreated { id } = client.post(&format!("/tasks/{}/exec", Query::segment(&task)), &command).await?;
    let start = ExecStart { detach: false, tty: true, console_size: None };
    let connection = client.take_over_with(&format!("/exec/{id}/start"), &start).await?;
    let (terminal, mut shown) = watch::channel(vt100::Parser::new(length(24), length(80), SCROLLBACK));
    let (sender, inputs) = mpsc::channel(16);
    shells.0.lock().insert(id.clone(), sender);
    let shell = Shell { client, id: id.clone(), terminal };
    tokio::spawn(async move {
        shell.carry(connection, inputs).await;
        shells.0.lock().remove(&shell.id);
    });
    shown.mark_changed();
    Ok(lines(futures::stream::unfold((shown, id), |(mut shown, id)| async {
        tokio::time::sleep(FRAME).await;
        shown.changed().await.ok()?;
        let screen = Screen::of(&id, shown.borrow_and_update().screen());
        Some((screen, (shown, id)))
    })))
}

/// Takes what the user has done since the last time.
pub(super) async fn send(
    Extension(shells): Extension<Shells>,
    Path(id): Path<String>,
    Json(inputs): Json<Vec<Input>>,
) -> Result<Json<()>, Refusal> {
    let ended = || Refusal::new(StatusCode::NOT_FOUND, "The shell has ended.");
    let shell = shells.0.lock().get(&id).cloned().ok_or_else(ended)?;
    for input in inputs {
        shell.send(input).await.map_err(|_| ended())?;
    }
    Ok(Json(()))
}

impl Shell {
    async fn carry(&self, connection: impl AsyncRead + AsyncWrite, inputs: mpsc::Receiver<Input>) {
        let (mut reading, mut writing) = tokio::io::split(connection);
        tokio::select! {
            biased;
            () = self.terminal.closed() => {}
            _ = self.take(inputs, &mut writing) => return,
            () = self.show(&mut reading) => return,
        }
        tokio::select! {
            biased;
            _ = tokio::time::timeout(LEAVE * LEAVE_KEYS, leave(&mut writing)) => {}
            () = self.show(&mut reading) => {}
        }
    }

    async fn show(&self, mut reading: impl AsyncRead + Unpin) {
        let mut buffer = vec![0; 16 << 10];
        while let Ok(length @ 1..) = reading.read(&mut buffer).await {
            self.terminal.send_modify(|terminal| terminal.process(&buffer[..length]));
            tokio::task::yield_now().await;
        }
    }

    async fn take(
        &self,
        mut inputs: mpsc::Receiver<Input>,
        writing: &mut (impl AsyncWrite + Unpin),
    ) -> std::io::Result<()> {
        while let Some(input) = inputs.recv().await {
            match input {
                Input::Keys(keys) => {
                    self.scroll(isize::MIN);
                    type_in(writing, keys.as_bytes()).await?;
                }
                Input::Size(rows, columns) => self.resize(length(rows), length(columns)).await,
                Input::Scroll(lines) => self.scroll(lines),
            }
        }
        Ok(())
    }

    fn scroll(&self, lines: isize) {
        self.terminal.send_if_modified(|terminal| {
            let before = terminal.screen().scrollback();
            terminal.screen_mut().set_scrollback(before.saturating_add_signed(lines));
            terminal.screen().scrollback() != before
        });
    }

    async fn resize(&self, rows: NonZeroU16, columns: NonZeroU16) {
        self.terminal.send_modify(|terminal| terminal.set_size(rows, columns));
        // It fails if the shell has just ended.
        drop(
            self.client.post::<Nothing>(&format!("/exec/{}/resize?h={rows}&w={columns}", self.id), &()).await,
        );
    }
}

impl Shells {}

/// Ends a shell as a user would, because a command outlives its connection: Ctrl-C, then Ctrl-D until it listens.
async fn leave(writing: &mut (impl AsyncWrite + Unpin)) -> std::io::Result<()> {
    type_in(writing, &[3]).await?;
    loop {
        tokio::time::sleep(LEAVE).await;
        type_in(writing, &[4]).await?;
    }
}

async fn type_in(writing: &mut (impl AsyncWrite + Unpin), keys: &[u8]) -> std::io::Result<()> {
    writing.write_all(keys).await?;
    writing.flush().await
}

/// A number of rows or columns that a screen can have.
fn length(wanted: u16) -> NonZeroU16 {
    NonZeroU16::new(wanted.clamp(4, 500)).unwrap_or(NonZeroU16::MIN)
}
