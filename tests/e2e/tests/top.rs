//! Uses `skep top` in a real terminal.

#[cfg(test)]
mod tests {
    use std::process::Command;

    use skep_harness::{Host, eventually, skep_binary};

    /// A tmux server of this test alone.
    struct Terminal<'a>(&'a Host);

    impl Terminal<'_> {
        fn tmux(&self, words: &[&str]) -> std::io::Result<String> {
            let mut tmux = Command::new("tmux");
            tmux.env("SHELL", "/bin/sh").args(["-f", "/dev/null", "-S"]).arg(self.0.path("tmux")).args(words);
            Ok(String::from_utf8_lossy(&tmux.output()?.stdout).into_owned())
        }

        /// Presses keys, and waits for a line that has all these texts.
        fn press(&self, keys: &[&str], texts: &[&str]) {
            self.tmux(&[&["send-keys"], keys].concat()).unwrap();
            eventually(|| {
                let screen = self.tmux(&["capture-pane", "-p"]).unwrap();
                let shown = screen.lines().any(|line| texts.iter().all(|text| line.contains(text)));
                if shown { Ok(()) } else { Err(format!("no line with {texts:?}:\n{screen}")) }
            });
        }
    }

    impl Drop for Terminal<'_> {
        fn drop(&mut self) {
            drop(self.tmux(&["kill-server"]));
        }
    }

    #[test]
    fn the_swarm_is_shown_live_with_keys_for_logs_why_and_a_shell() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        host.skep(&[
            "service",
            "create",
            "--name=web",
            "--stop-signal=KILL",
            "busybox",
            "sh",
            "-c",
            "echo awake; sleep 1d",
        ])
        .ok();
        let scripted = host.skep(&["top"]);
        assert!(scripted.code == 2 && scripted.err.contains("needs a terminal"), "{scripted:?}");
        let terminal = Terminal(&host);
        let top = format!(
            "{} -H unix://{} top; echo ended with $?; cat",
            skep_binary().display(),
            host.socket().display()
        );
        terminal
            .tmux(&["new-session", "-d", "-x", "100", "-y", "24", &top])
            .expect("tests/prepare gets tmux");
        terminal.press(&[], &["web", "1/1", "iB"]);
        terminal.press(&["l"], &[":", " web.1 | awake"]);
        terminal.press(&["q", "w"], &["service web is ok"]);
        terminal.press(&["q", "s"], &["/ #"]);
        terminal.press(&["echo is $((6*7))", "Enter"], &["is 42"]);
        terminal.press(&["exit", "Enter"], &["1/1 nodes ready"]);
        terminal.press(&["1"], &["host", "ready", "iB", "leader"]);
        host.skep(&["system", "restart"]).ok();
        host.skep(&["service", "scale", "web=2"]).ok();
        terminal.press(&["3"], &["web.2", "running"]);
        terminal.press(&["q"], &["ended with 0"]);
    }
}
