//! Reads a password or key from the terminal or standard input.

use std::io::{BufRead, IsTerminal, stdin};

use rustix::process::{Signal, getpid, kill_process};
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use skep_client::Failure;

use crate::output;

/// Reads one line. On a terminal it shows the prompt and hides the typed text.
pub async fn read(prompt: &str) -> Result<String, Failure> {
    if !stdin().is_terminal() {
        return line();
    }
    output::raw(prompt.as_bytes())?;
    let hidden = EchoOff::new()?;
    let typed = tokio::select! {
        biased;
        _ = tokio::signal::ctrl_c() => {
            // Restore the terminal first, so that it shows typed text again. The reading thread only ends
            // with the process.
            drop(hidden);
            output::line("")?;
            return kill_process(getpid(), Signal::TERM).map_err(|error| Failure::operation("cannot end this command", error)).map(|()| String::new());
        }
        typed = tokio::task::spawn_blocking(line) => typed,
    };
    drop(hidden);
    output::line("")?;
    typed.map_err(|error| Failure::operation("reading the terminal", error))?
}

fn line() -> Result<String, Failure> {
    let mut text = String::new();
    stdin().lock().read_line(&mut text).map_err(|error| Failure::operation("reading the input", error))?;
    Ok(text.trim().to_owned())
}

/// Turns off the terminal's echo until this is dropped.
struct EchoOff {
    before: Termios,
}

impl EchoOff {
    fn new() -> Result<Self, Failure> {
        let failed = |error| Failure::operation("cannot turn off the terminal's echo", error);
        let before = tcgetattr(stdin()).map_err(failed)?;
        let mut hidden = before.clone();
        hidden.local_modes.remove(LocalModes::ECHO);
        tcsetattr(stdin(), OptionalActions::Flush, &hidden).map_err(failed)?;
        Ok(Self { before })
    }
}

impl Drop for EchoOff {
    fn drop(&mut self) {
        if let Err(error) = tcsetattr(stdin(), OptionalActions::Now, &self.before) {
            output::warning(&format!("the terminal still hides what is typed ({error}): run \"stty echo\""));
        }
    }
}
