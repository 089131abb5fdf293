//! Compares imported routes with Traefik itself.

use std::process::Command;

use skep_harness::{Host, skep_binary, workspace};

/// `SKEP_TEST_ROUNDS=30` makes it a long run, and `SKEP_TEST_SEED` another one.
#[test]
fn no_request_that_traefik_refuses_passes_the_imported_routes() {
    let host = Host::started();
    host.skep(&["swarm", "init"]).ok();
    let setting = |name: &str, usual: &str| std::env::var(name).unwrap_or_else(|_| usual.to_owned());
    let mut oracle = Command::new("python3");
    oracle.arg(workspace().join("tests/clients/traefik_oracle.py")).arg(skep_binary());
    oracle.arg(workspace().join("target/current-clients/bin/traefik")).arg(host.path(""));
    oracle.args([setting("SKEP_TEST_SEED", "1"), setting("SKEP_TEST_ROUNDS", "2"), "40".into()]);
    host.enter(oracle.env("SKEP_HOST", format!("unix://{}", host.socket().display())));
    assert!(oracle.status().unwrap().success());
}
