//! The dashboard in Chromium, which tests/browser/changes.js operates.

use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Stdio};

use serde::{Deserialize, Serialize};
use serde_json::json;
use skep_harness::{Host, Ran};
use tempfile::TempDir;

use crate::dashboard::browser_script;

pub(super) struct Browser {
    script: Child,
    answers: BufReader<ChildStdout>,
    _laptop: Host,
    _directory: TempDir,
}

/// What a user does in the dashboard.
#[derive(Debug, Serialize)]
#[serde(tag = "kind")]
pub(super) enum Action<'r> {
    Paste {
        stack: &'r str,
        text: String,
        prune: bool,
    },
    /// `verb` is on the button that opens the dialog, and `value` is typed into its field.
    ChangeService {
        service: &'r str,
        verb: &'r str,
        value: Option<&'r str>,
    },
    Drain {
        node: &'r str,
    },
}

#[derive(Deserialize)]
struct Answer {
    plan: String,
    error: String,
}

impl Browser {
    /// Does not wait for the page: the first action does.
    pub(super) fn start(manager: &Host) -> Self {
        let (laptop, directory) = (Host::new(), tempfile::tempdir().unwrap());
        let mut node = browser_script(&laptop, manager, "changes.js", directory.path());
        let mut script = node.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("Node.js runs");
        let answers = BufReader::new(script.stdout.take().unwrap());
        Self { script, answers, _laptop: laptop, _directory: directory }
    }

    /// Reads the action's plan, and then confirms or cancels it. The output is the text of that plan.
    pub(super) fn act(&mut self, action: &Action<'_>, confirm: bool) -> Ran {
        // If the script has ended, its output says why.
        drop(writeln!(
            self.script.stdin.as_mut().unwrap(),
            "{}",
            json!({"action": action, "confirm": confirm})
        ));
        let mut line = String::new();
        self.answers.read_line(&mut line).unwrap();
        let Ok(Answer { plan, error }) = serde_json::from_str(&line) else {
            panic!("the browser has failed at {action:?}:\n{line}{}", self.last_words());
        };
        Ran { code: i32::from(!error.is_empty()), out: plan, err: error }
    }

    /// Closes the script's input, which ends it, and reads the rest of its output.
    fn last_words(&mut self) -> String {
        drop(self.script.stdin.take());
        io::read_to_string(&mut self.answers).unwrap_or_default()
    }
}

impl Drop for Browser {
    /// The script reports errors of the page's own code only when it ends.
    fn drop(&mut self) {
        let text = self.last_words();
        let has_passed = self.script.wait().is_ok_and(|status| status.success());
        assert!(has_passed || std::thread::panicking(), "the browser has failed:\n{text}");
    }
}
