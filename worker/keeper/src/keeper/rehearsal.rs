//! Makes sure that another binary can take over, before this one is replaced. If it could not, nobody would be left
//! to look after the containers.

use std::fs::File;
use std::io::{Read, Seek, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::{seal, upgrade};
use crate::error::StepContext;
use crate::{Error, Failure, FailureKind, Result};

/// Environment variable that asks a new process whether it can read the state on its standard input. A binary that
/// does not know it fails, because this keeper holds the lock.
const VARIABLE: &str = "SKEP_KEEPER_REHEARSAL";
/// What it writes if it can. An exit code would not do: other programs succeed at anything.
const YES: &[u8] = b"the containers are in good hands";
/// How long the other binary may take. The keeper serves nobody meanwhile.
const ANSWERED: Duration = Duration::from_secs(3);
const LOOK: Duration = Duration::from_millis(1);

/// Fails if `binary` cannot continue with the state in `memory`.
pub(super) fn rehearse(binary: &Path, memory: &mut File) -> std::result::Result<(), Failure> {
    let system = FailureKind::System;
    let failed = || format!("running {}", binary.display());
    let input = memory.try_clone().step(system, failed)?;
    let mut asked = Command::new(binary);
    asked.args(std::env::args_os().skip(1)).env(VARIABLE, "1").env_remove(seal::VARIABLE);
    asked.stdin(input).stdout(Stdio::piped()).stderr(Stdio::null());
    let answer = answer(&mut asked).step(system, failed)?;
    memory.rewind().step(system, || "memory file")?;
    if answer == YES {
        return Ok(());
    }
    let text = "cannot take over this node's containers: it is an older version, or not Skep";
    Err(Failure::new(system, format!("{} {text}", binary.display())))
}

/// Runs the command and returns what it wrote; nothing if it does not end in time.
fn answer(command: &mut Command) -> std::io::Result<Vec<u8>> {
    let deadline = Instant::now() + ANSWERED;
    let mut child = command.spawn()?;
    while child.try_wait()?.is_none() {
        if Instant::now() >= deadline {
            child.kill()?;
            child.wait()?;
            return Ok(Vec::new());
        }
        std::thread::sleep(LOOK);
    }
    let mut answer = Vec::new();
    if let Some(output) = child.stdout {
        output.take(YES.len() as u64).read_to_end(&mut answer)?;
    }
    Ok(answer)
}

/// Answers if this process was started for a rehearsal. Returns false if it was not.
pub(super) fn answered() -> Result<bool> {
    if std::env::var_os(VARIABLE).is_none() {
        return Ok(false);
    }
    let failed = |e| Error::io("reading the running keeper's state", e);
    let mut state = Vec::new();
    std::io::stdin().read_to_end(&mut state).map_err(failed)?;
    upgrade::read(&state)?;
    let mut output = std::io::stdout();
    output.write_all(YES).and_then(|()| output.flush()).map_err(failed)?;
    Ok(true)
}
