//! Tests of containers that use namespaces of others, and of profiles that users write.

#[cfg(test)]
mod tests {
    use skep_keeper::config::{Hook, Seccomp, SeccompProfile};
    use skep_keeper::{Error, FailureKind};

    use crate::world::{World, eventually};

    #[test]
    fn processes_and_memory_of_another_container() {
        let mut world = World::new();
        let first = world.sh("echo shared >/dev/shm/note; exec sleep 1000");
        world.start(&first);
        let id = || Some(first.id.clone());
        eventually("the note is there", || {
            let mut config = world
                .sh("cat /proc/1/comm /dev/shm/note; echo $$ | grep -c -x 1; readlink /proc/self/ns/ipc");
            (config.pid_of, config.ipc_of) = (id(), id());
            let (_, out) = world.output(&config);
            let pid = world.client.inspect(&first.id).unwrap().pid;
            let ipc = std::fs::read_link(format!("/proc/{pid}/ns/ipc")).unwrap();
            out == format!("sleep\nshared\n0\n{}\n", ipc.display())
        });
        // The next container has namespaces of its own again.
        let config = world.sh("echo $$; ls /dev/shm");
        assert_eq!(world.output(&config).1, "1\n");
        let mut beside = world.config(&["sleep", "1000"]);
        beside.pid_of = id();
        let mut events = world.client.subscribe().unwrap();
        world.start(&beside);
        world.client.kill(&first.id, 9, false).unwrap();
        assert_eq!(
            crate::world::exited(&mut events, &beside.id).exit_code,
            Some(137),
            "it ends with the other one"
        );
        let mut late = world.config(&["true"]);
        late.pid_of = id();
        match world.client.create(&late) {
            Err(Error::Refused(failure)) => assert!(failure.message.contains("has ended"), "{failure}"),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn hooks_prepare_the_files() {
        let mut world = World::new();
        let mut config = world.config(&["cat", "/made"]);
        let (script, upper) = ("read state; echo \"$A $1 $state\" >\"$2/made\"", config.rootfs.upper.clone());
        let hook = |script: &str| Hook {
            path: "/bin/sh".into(),
            args: ["sh", "-c", script, "sh", "one", upper.to_str().unwrap()].map(String::from).to_vec(),
            env: vec!["A=1".into()],
            timeout_s: Some(30),
        };
        config.hooks = vec![hook(script)];
        let (code, out) = world.output(&config);
        assert!(code == 0 && out.starts_with("1 one {") && out.contains("\"status\":\"creating\""), "{out}");
        let bundle = std::fs::read_to_string(upper.with_file_name("config.json")).unwrap();
        assert!(bundle.contains(upper.to_str().unwrap()), "{bundle}");

        let mut config = world.config(&["true"]);
        config.hooks = vec![hook("echo no such card >&2; exit 3")];
        match world.client.create(&config) {
            Err(Error::Refused(failure)) => {
                assert_eq!(failure.message, "hook /bin/sh: exit status: 3: no such card")
            }
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn control_groups_of_the_node() {
        let mut world = World::new();
        let script = "grep -c /skep-test/ /proc/self/cgroup";
        let mut config = world.sh(script);
        assert_eq!(world.output(&config).1, "0\n");
        config = world.sh(script);
        config.node_cgroups = true;
        assert_ne!(world.output(&config).1, "0\n");
    }

    #[test]
    fn a_profile_that_the_user_wrote() {
        let mut world = World::new();
        let text = r#"{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[
            {"names":["mkdir","mkdirat"],"action":"SCMP_ACT_ERRNO","errnoRet":28}]}"#;
        let seccomp = Seccomp::Profile(Box::new(SeccompProfile::read(text).unwrap()));
        let mut config =
            world.sh("mkdir /x 2>&1; touch /y && echo made; unshare -U true && echo allowed; sleep 1000");
        config.seccomp = seccomp.clone();
        world.start(&config);
        let reported = "mkdir: can't create directory '/x': No space left on device\nmade\nallowed\n";
        eventually("the answers", || {
            crate::world::text(&config, skep_keeper::log::Stream::Stdout) == reported
        });
        // Later processes have the same filter.
        let process = skep_keeper::config::ProcessConfig::new(["mkdir", "/x"]);
        let exec = world.client.exec(&config.id, &process, None).unwrap();
        assert_eq!(world.client.wait_exec(exec.exec, crate::world::PATIENCE).unwrap(), 1);

        let closed = SeccompProfile::read(r#"{"defaultAction":"SCMP_ACT_ERRNO"}"#).unwrap();
        let mut config = world.config(&["true"]);
        config.seccomp = Seccomp::Profile(Box::new(closed));
        match world.client.create(&config) {
            Err(Error::Refused(failure)) => {
                assert_eq!(failure.kind, FailureKind::Config);
                assert!(failure.message.contains("does not allow execve"), "{failure}");
            }
            other => panic!("no program can be started: {other:?}"),
        }
    }
}
