//! Tests of guards that other runtimes once lacked. tests/ADVISORIES.md has the advisories.

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::os::fd::OwnedFd;

    use skep_keeper::config::{Bind, Mount, ProcessConfig};
    use skep_keeper::runtime::FileView;

    use crate::world::World;

    #[test]
    fn an_exec_has_its_user_and_group_and_no_inheritable_capabilities() {
        let mut world = World::new();
        let config = world.config(&["sleep", "1000"]);
        world.start(&config);
        for (user, uid, gid) in [("0", 0, 0), ("1", 1, 0), ("1:7", 1, 7)] {
            let script = "echo $(id -u; grep -E '^(Groups|CapInh|CapAmb)' /proc/self/status)";
            let process = ProcessConfig { user: user.into(), ..ProcessConfig::new(["sh", "-c", script]) };
            let (read, write) = std::io::pipe().unwrap();
            let stdio: [OwnedFd; 3] =
                [File::open("/dev/null").unwrap().into(), write.try_clone().unwrap().into(), write.into()];
            world.client.exec(&config.id, &process, Some(stdio)).unwrap();
            let expected = format!("{uid} Groups: {gid} CapInh: 0000000000000000 CapAmb: 0000000000000000\n");
            assert_eq!(std::io::read_to_string(read).unwrap(), expected);
        }
    }

    #[test]
    fn the_nodes_control_groups_are_read_only() {
        let mut world = World::new();
        let mut config = world.config(&["grep", " /sys/fs/cgroup", "/proc/self/mountinfo"]);
        config.node_cgroups = true;
        let (code, mounts) = world.output(&config);
        assert!(
            code == 0 && mounts.lines().all(|line| line.split(' ').nth(5).unwrap().starts_with("ro")),
            "{mounts}"
        );
    }

    #[test]
    fn a_volume_is_not_filled_from_the_node() {
        let mut world = World::new();
        let [outside, volume, link] =
            ["outside", "volume", "image/link"].map(|name| world.dir.path().join(name));
        [&outside, &volume].into_iter().try_for_each(fs::create_dir).unwrap();
        fs::write(outside.join("marker"), "").unwrap();
        std::os::unix::fs::symlink(&outside, link).unwrap();
        let mut config = world.config(&["ls", "-A", "/link/"]);
        config.mounts = vec![Mount::Bind(Bind { fill: true, ..Bind::new(&volume, "/link") })];
        assert_eq!(world.output(&config), (0, String::new()));
    }

    /// A view mounts nothing, so the container cannot redirect a mount by moving its directory.
    #[test]
    fn a_view_of_a_running_container_has_its_mounts_as_they_are() {
        let mut world = World::new();
        let source = world.dir.path().join("source");
        fs::create_dir(&source).unwrap();
        let mut config = world.config(&["sleep", "1000"]);
        config.mounts = vec![Mount::Bind(Bind { readonly: true, ..Bind::new(&source, "/first/mount") })];
        let pid = world.client.create(&config).unwrap().cast_unsigned();
        world.client.start(&config.id).unwrap();
        let view = || FileView::of_process(pid, &config.id, true).unwrap();
        rustix::fs::renameat(view(), "first", view(), "moved").unwrap();
        let made = |path| rustix::fs::mkdirat(view(), path, rustix::fs::Mode::RWXU);
        assert_eq!(made("moved/mount/marker"), Err(rustix::io::Errno::ROFS));
        assert_eq!(made("first/mount/marker"), Err(rustix::io::Errno::NOENT));
    }
}
