//! Images and volumes that have links and special files where the set-up looks. Each leads only to a marker of the test.

use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::os::unix::fs::symlink;
use std::path::PathBuf;

use rustix::fs::{
    CWD, FileType, MemfdFlags, Mode, SealFlags, fcntl_get_seals, makedev, memfd_create, mknodat,
};
use skep_keeper::client::spawn;
use skep_keeper::config::{Bind, ContainerConfig, Mount, ProcessConfig};
use skep_keeper::runtime::FileView;

use crate::world::{PATIENCE, World, eventually};

fn image(world: &World, path: &str) -> PathBuf {
    world.dir.path().join("image").join(path)
}

/// Mounts a new directory in the container, and returns it.
fn volume(config: &mut ContainerConfig, target: &str) -> PathBuf {
    let source = config.rootfs.upper.with_file_name(format!("volume{}", config.mounts.len()));
    fs::create_dir(&source).unwrap();
    config.mounts.push(Mount::Bind(Bind { fill: true, ..Bind::new(&source, target) }));
    source
}

#[track_caller]
fn assert_refused<T, E: ToString>(outcome: Result<T, E>, reason: &str) {
    let Err(error) = outcome else { panic!("not refused: {reason}") };
    assert!(error.to_string().contains(reason), "{}", error.to_string());
}

#[test]
fn masks_do_not_depend_on_the_containers_null_device() {
    let mut world = World::new();
    for name in ["null", "anything-but-null"] {
        let mut config = world.sh("wc -c < /proc/interrupts");
        symlink("/data/file", volume(&mut config, "/dev").join(name)).unwrap();
        assert_eq!(world.output(&config), (0, "0\n".into()), "{name}");
    }
    let mut config = world.sh("wc -c < /proc/interrupts");
    config.mounts.push(Mount::Bind(Bind::new(image(&world, "data/file"), "/dev/null")));
    assert_eq!(world.output(&config), (0, "0\n".into()));
}

#[test]
fn a_terminal_comes_only_from_devpts() {
    let mut world = World::new();
    let mut with_false_devpts = |script| {
        let mut config = world.sh(script);
        config.process.terminal = true;
        let pts = volume(&mut config, "/dev/pts");
        ["ptmx", "0"].iter().for_each(|name| symlink("/data/file", pts.join(name)).unwrap());
        config
    };
    let (first, second) =
        (with_false_devpts("[ -t 0 ] && [ -c /dev/console ]"), with_false_devpts("sleep 1000"));
    assert_eq!(world.output(&first).0, 0);
    world.start(&second);
    let process = ProcessConfig { terminal: true, ..ProcessConfig::new(["true"]) };
    assert_refused(world.client.exec(&second.id, &process, None), "not a devpts file system");
}

#[test]
fn the_nodes_dev_and_proc_can_still_be_mounted() {
    let mut world = World::new();
    let mut config = world.sh("tty && [ -c /dev/zero ] && [ $(wc -c < /proc/interrupts) = 0 ]");
    config.process.terminal = true;
    for (source, target) in
        [("/dev", "/dev"), ("/sys", "/sys"), ("/proc", "/host/proc"), ("/proc/1", "/host/proc/1")]
    {
        config.mounts.push(Mount::Bind(Bind { readonly: true, ..Bind::new(source, target) }));
    }
    let (code, output) = world.output(&config);
    assert_eq!(code, 0, "{output}");
}

#[test]
fn sysctls_are_written_only_to_the_containers_procfs() {
    let mut world = World::new();
    symlink("/proc/sys/kernel", image(&world, "settings")).unwrap();
    let mut config = world.config(&["true"]);
    config.sysctls.insert("kernel.domainname".into(), "written".into());
    let marker = volume(&mut config, "/settings").join("domainname");
    fs::write(&marker, "").unwrap();
    let created = world.client.create(&config);
    assert_eq!(fs::read_to_string(marker).unwrap(), "");
    assert_refused(created, "into /proc");
}

#[test]
fn proc_sys_and_dev_must_be_directories_of_the_image() {
    let mut world = World::new();
    for name in ["proc", "sys", "dev"] {
        symlink("/data", image(&world, name)).unwrap();
        let config = world.config(&["true"]);
        assert_refused(
            world.client.create(&config),
            &format!("mount /{name}: the image must have a directory"),
        );
        fs::remove_file(image(&world, name)).unwrap();
    }
}

#[test]
fn a_mount_target_is_checked_where_it_resolves() {
    let mut world = World::new();
    for (destination, reason) in
        [("/proc", "into /proc"), ("../proc/self/attr", "into /proc"), ("/", "the root itself")]
    {
        let mut config = world.config(&["true"]);
        symlink(destination, volume(&mut config, "/shared").join("link")).unwrap();
        fs::write(volume(&mut config, "/shared/link").join("marker"), "").unwrap();
        assert_refused(world.client.create(&config), reason);
        if destination == "/" {
            assert_refused(FileView::readable(&config.rootfs, &config.mounts), reason);
        }
    }
    let mut config = world.config(&["true"]);
    symlink("/proc", volume(&mut config, "/sys").join("firmware")).unwrap();
    assert_refused(world.client.create(&config), "masking /sys/firmware");
}

#[test]
fn a_volume_is_filled_only_from_files() {
    let mut world = World::new();
    fs::create_dir_all(image(&world, "app/modules/of-the-image")).unwrap();
    let mut config = world.sh("ls /app/modules");
    let devices = volume(&mut config, "/dev");
    fs::create_dir_all(volume(&mut config, "/app").join("modules/of-another-volume")).unwrap();
    volume(&mut config, "/app/modules");
    assert_eq!(world.output(&config), (0, "of-the-image\n".into()));
    assert_eq!(fs::read_dir(devices).unwrap().count(), 0);
}

#[test]
fn user_files_must_be_small_regular_files() {
    let mut world = World::new();
    let group = image(&world, "etc/group");
    let special = |kind, device| mknodat(CWD, &group, kind, Mode::RUSR, device).unwrap();
    let cases: [(&dyn Fn(), &str); 3] = [
        (&|| File::create(&group).unwrap().set_len(17 << 20).unwrap(), "larger than 16 MiB"),
        (&|| special(FileType::Fifo, 0), "not a regular file"),
        // No driver has this number.
        (&|| special(FileType::CharacterDevice, makedev(4000, 0)), "not a regular file"),
    ];
    for (make, reason) in cases {
        fs::remove_file(&group).unwrap();
        make();
        let config = world.config(&["true"]);
        assert_refused(world.client.create(&config), reason);
        assert_refused(FileView::readable(&config.rootfs, &[]).unwrap().owner("web"), reason);
    }
    let mut config = world.config(&["sleep", "1000"]);
    let etc = volume(&mut config, "/etc");
    symlink("/dev/null", etc.join("group")).unwrap();
    world.start(&config);
    symlink("/proc/version", etc.join("passwd")).unwrap();
    assert_refused(world.client.exec(&config.id, &ProcessConfig::new(["true"]), None), "not a regular file");
}

#[test]
fn a_numeric_user_is_a_number_within_range() {
    let mut world = World::new();
    fs::write(image(&world, "etc/passwd"), "1000:x:0:0::/:\n4294967296:x:0:0::/:\nweb:x:4294967295:1::/:\n")
        .unwrap();
    fs::write(image(&world, "etc/group"), "1000:x:0:\n").unwrap();
    let mut config = world.sh("id -u; id -g");
    config.process.user = "1000:1000".into();
    assert_eq!(world.output(&config).1, "1000\n1000\n");
    for user in ["4294967295", "4294967296", "1:4294967295", "web"] {
        let mut config = world.config(&["true"]);
        config.process.user = user.into();
        assert_refused(world.client.create(&config), "is not between 0 and");
    }
}

#[test]
fn the_working_directory_stays_inside() {
    let mut world = World::new();
    let outside = format!("/proc/{}/root{}", std::process::id(), world.dir.path().display());
    symlink(outside, image(&world, "app")).unwrap();
    let mut config = world.config(&["sleep", "1000"]);
    config.node_namespaces.pid = true;
    world.start(&config);
    let process = ProcessConfig { cwd: "/app".into(), ..ProcessConfig::new(["true"]) };
    assert_refused(world.client.exec(&config.id, &process, None), "working directory /app");
}

#[test]
fn a_command_cannot_be_a_descriptor_of_the_runtime() {
    let mut world = World::new();
    let marker = world.dir.path().join("true");
    fs::copy("/bin/busybox", &marker).unwrap();
    let running = world.config(&["sleep", "1000"]);
    world.start(&running);
    for number in 3..16 {
        let command = format!("/proc/self/fd/{number}{}{}", "/..".repeat(16), marker.display());
        assert_refused(
            world.client.exec(&running.id, &ProcessConfig::new([command.as_str()]), None),
            "not found",
        );
        let config = world.config(&[&command]);
        world.client.create(&config).unwrap();
        assert_refused(world.client.start(&config.id), "not found");
    }
}

#[test]
fn shared_memory_of_a_neighbour_is_not_followed_elsewhere() {
    let mut world = World::new();
    let mut neighbour = world.config(&["sleep", "1000"]);
    symlink("/data", volume(&mut neighbour, "/dev").join("shm")).unwrap();
    world.start(&neighbour);
    let mut config = world.config(&["true"]);
    config.ipc_of = Some(neighbour.id);
    assert_refused(world.client.create(&config), "/dev/shm of another container");
}

#[test]
fn a_binary_that_cannot_be_mounted_read_only_is_sealed_in_memory() {
    let mut world = World::new();
    let mut writable = File::from(memfd_create("keeper", MemfdFlags::CLOEXEC).unwrap());
    std::io::copy(&mut File::open(env!("CARGO_BIN_EXE_skep-keeper")).unwrap(), &mut writable).unwrap();
    let binary = PathBuf::from(format!("/proc/{}/fd/{}", std::process::id(), writable.as_raw_fd()));
    world.client.shutdown(true).unwrap();
    let first = format!("/proc/{}/exe", world.client.keeper_pid());
    eventually("the first keeper ends", || fs::read_link(&first).is_err());
    world.options.socket.set_file_name("second.sock");
    world.client = spawn(&binary, world.options.to_args(), &world.options.socket, None, PATIENCE).unwrap();

    let running = File::open(format!("/proc/{}/exe", world.client.keeper_pid())).unwrap();
    assert!(fcntl_get_seals(running).unwrap().contains(SealFlags::WRITE));
    let config = world.config(&["true"]);
    assert_eq!(world.output(&config).0, 0);
}
