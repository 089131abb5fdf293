//! Runs test programs of the workspace on a host, where they meet cgroup v2, systemd and AppArmor.

use anyhow::{Result, ensure};

use crate::machine::Machine;

/// Leaves out the tests of cgroup v1, which these hosts do not have.
const WITHOUT_V1: &str = "--skip limits_devices_and_freezing --skip a_frozen_group_is_killed_and_removed";

/// Runs all programs, also after one has failed. Returns how many tests have passed.
pub(super) fn run(machine: &Machine) -> Result<String> {
    machine.run("cp -r /mnt/tests/other/. /")?;
    let (mut passed, mut errors) = (0, Vec::new());
    for program in machine.run("ls /mnt/tests/programs/*")?.lines() {
        // The stack is that of .cargo/config.toml.
        match machine.run(&format!("RUST_MIN_STACK=16777216 {program} --quiet {WITHOUT_V1}")) {
            Ok(output) => passed += count(&output).unwrap_or(0),
            Err(error) => errors.push(format!("{error:#}")),
        }
    }
    ensure!(errors.is_empty() && passed > 0, "{passed} tests passed, but: {}", errors.join("\n"));
    Ok(format!("{passed} tests on {}", machine.name))
}

fn count(output: &str) -> Option<u32> {
    output.rsplit_once("test result: ok. ")?.1.split(' ').next()?.parse().ok()
}
