//! Checks that the program without its feature `daemon` has none of the daemon's code.

use std::collections::BTreeSet;
use std::process::Command;

use crate::tree::root;

/// All crates of this workspace that the client is made of on Linux.
const CLIENT: [&str; 16] = [
    "skep",
    "skep-access",
    "skep-archive",
    "skep-client",
    "skep-cluster-commands",
    "skep-commands",
    "skep-compose",
    "skep-credentials",
    "skep-dockerfile",
    "skep-files",
    "skep-model",
    "skep-names",
    "skep-rest",
    "skep-terminal",
    "skep-tls",
    "skep-workload-commands",
];
/// Large libraries that only the daemon needs.
const OF_THE_DAEMON: [&str; 7] = ["nix", "openraft", "prost", "rcgen", "reqwest", "sled", "tonic"];

#[test]
fn the_client_depends_on_no_crate_of_the_daemon() {
    let arguments =
        "tree --locked --offline -p skep --no-default-features --edges normal,build --prefix none";
    let tree = Command::new(env!("CARGO")).args(arguments.split(' ')).current_dir(root()).output().unwrap();
    assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
    let tree = String::from_utf8(tree.stdout).unwrap();
    let names = tree.lines().filter_map(|line| line.split(' ').next());
    let found: BTreeSet<&str> =
        names.filter(|name| name.starts_with("skep") || OF_THE_DAEMON.contains(name)).collect();
    assert_eq!(
        found,
        CLIENT.into(),
        "`cargo tree -p skep --no-default-features -i NAME` shows why a crate is there"
    );
}
