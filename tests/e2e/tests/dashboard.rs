//! Uses `skep dashboard` with a real browser. The steps are in tests/browser.

use std::path::Path;
use std::process::Command;

use skep_harness::{Host, skep_binary, workspace};

/// The command that runs a script of tests/browser with the host's socket. The browser keeps its files in `directory`.
/// `laptop` is a test host of its own, like a user's computer: Chromium drops requests whenever a container starts beside it.
pub(crate) fn browser_script(laptop: &Host, host: &Host, script: &str, directory: &Path) -> Command {
    let mut node = Command::new("node");
    node.current_dir(workspace().join("tests/browser")).arg(script);
    node.env("NODE_PATH", workspace().join("target/clients/browser/node_modules"));
    node.env("SKEP", skep_binary()).env("SKEP_HOST", format!("unix://{}", host.socket().display()));
    node.env("XDG_CONFIG_HOME", directory).env("XDG_CACHE_HOME", directory);
    laptop.enter(&mut node);
    node
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use skep_harness::{Cluster, Host};

    use super::browser_script;

    fn browse(host: &Host, script: &str, arguments: &[PathBuf]) {
        browse_from(&Host::new(), host, script, arguments);
    }

    fn browse_from(laptop: &Host, host: &Host, script: &str, arguments: &[PathBuf]) {
        let directory = tempfile::tempdir().unwrap();
        let mut node = browser_script(laptop, host, script, directory.path());
        let output = node.args(arguments).arg(directory.path()).output().expect("Node.js runs");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        println!("{text}");
        assert!(output.status.success() && text.contains("all passed"));
    }

    #[test]
    fn every_view_and_action_works_in_a_swarm_of_three() {
        let cluster = Cluster::new(1, 2);
        assert!(cluster.host(1).skep(&["dashboard"]).failed().contains("on a manager"));
        cluster.host(0).import_busybox("busybox");
        browse(cluster.host(0), "swarm.js", &[cluster.host(2).socket()]);
    }

    #[test]
    fn a_stack_shows_its_night_and_is_put_right() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        browse(&host, "night.js", &[host.namespaces().host(), host.path("backups")]);
    }

    #[test]
    fn canaries_searches_outages_and_roles_are_shown_as_they_are() {
        let cluster = Cluster::new(1, 1);
        cluster.host(0).import_busybox("busybox");
        let daemons = [0, 1].map(|number| cluster.host(number).daemon_pid().unwrap().to_string().into());
        browse_from(&Host::on(cluster.switch(), 9), cluster.host(0), "trouble.js", &daemons);
    }

    #[test]
    fn plots_settings_and_the_picture_show_a_small_swarm() {
        browse(&Host::new(), "small.js", &[]);
    }

    #[test]
    fn a_thousand_tasks_are_shown_and_change_one_by_one() {
        browse(&Host::new(), "large.js", &[]);
    }
}
