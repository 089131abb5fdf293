//! The measurements in small: what they do works.

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::tests_outside_test_module, reason = "an integration test")]

use std::process::Command;

use anyhow::{Result, ensure};

fn measured(arguments: &[&str]) -> Result<String> {
    let output = Command::new(env!("CARGO_BIN_EXE_skep-scale")).args(arguments).output()?;
    let text = String::from_utf8(output.stdout)? + &String::from_utf8(output.stderr)?;
    ensure!(output.status.success(), "{text}");
    Ok(text)
}

#[test]
fn all_tasks_run_once_although_the_leader_is_killed() -> Result<()> {
    let size = ["--agents", "12", "--services", "7", "--tasks", "1200", "--kill-leader-at", "100"];
    let text = measured(&[&["deploy"][..], &size].concat())?;
    assert!(text.contains("a new leader") && text.contains("1200 tasks run"), "{text}");
    Ok(())
}

#[test]
fn single_changes_are_measured() -> Result<()> {
    let text = measured(&[
        "deploy",
        "--agents",
        "3",
        "--services",
        "2",
        "--tasks",
        "5",
        "--changes",
        "2",
        "--networks",
    ])?;
    assert_eq!(text.matches("ms of the leader's CPU time").count(), 4, "{text}");
    Ok(())
}

#[test]
fn clients_of_leader_and_follower_write() -> Result<()> {
    let text = measured(&["write", "--clients", "1,20", "--seconds", "1"])?;
    assert_eq!(text.matches(", 0 failed").count(), 4, "{text}");
    Ok(())
}
