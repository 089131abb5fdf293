//! Tests that the end of an additional process is never lost.

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::time::Duration;

    use skep_keeper::Error;
    use skep_keeper::client::Client;
    use skep_keeper::config::ProcessConfig;

    use crate::world::{PATIENCE, World, eventually};

    fn running() -> (World, String) {
        let mut world = World::new();
        let config = world.sh("sleep 1000");
        world.start(&config);
        (world, config.id)
    }

    #[test]
    fn a_command_may_end_before_its_process_id_is_reported() {
        let (mut world, id) = running();
        let keeper = world.client.keeper_pid().to_string();
        // Holds up each process that has just made a child, as a busy machine may. The delay of `setns` lets the
        // keeper go on first.
        let slow = [
            "-qqf",
            "-o",
            "/dev/null",
            "-e",
            "inject=clone3:delay_exit=300000",
            "-e",
            "inject=setns:delay_exit=300000",
        ];
        let mut strace = Command::new("strace")
            .args(slow)
            .args(["-p", &keeper])
            .spawn()
            .expect("tests/prepare gets strace");
        let status = || std::fs::read_to_string(format!("/proc/{keeper}/status")).unwrap();
        eventually("the keeper is traced", || !status().contains("TracerPid:\t0\n"));
        let started = world.client.exec(&id, &ProcessConfig::new(["sh", "-c", "exit 5"]), None);
        let code = started.and_then(|started| world.client.wait_exec(started.exec, PATIENCE));
        strace.kill().unwrap();
        strace.wait().unwrap();
        assert_eq!(code.unwrap(), 5);
    }

    #[test]
    fn a_command_may_end_between_two_waits() {
        let (mut world, id) = running();
        let started = world.client.exec(&id, &ProcessConfig::new(["sleep", "1000"]), None).unwrap();
        let mut impatient = Client::connect(&world.options.socket, PATIENCE).unwrap();
        let waited = impatient.wait_exec(started.exec, Duration::from_millis(50));
        assert!(matches!(waited, Err(Error::Timeout { .. })), "{waited:?}");
        eventually("the end", || world.client.kill_exec(started.exec, libc::SIGTERM).is_err());
        assert_eq!(world.client.wait_exec(started.exec, PATIENCE).unwrap(), 143);
    }

    #[test]
    fn a_real_time_signal_gives_its_own_exit_code() {
        let (mut world, id) = running();
        let started = world.client.exec(&id, &ProcessConfig::new(["sh", "-c", "kill -40 $$"]), None).unwrap();
        assert_eq!(world.client.wait_exec(started.exec, PATIENCE).unwrap(), 168);
    }
}
