//! Freezes and the lease.

use std::path::Path;
use std::time::Duration;

use skep_keeper::client::Client;
use skep_keeper::config::{ContainerConfig, ProcessConfig};
use skep_keeper::protocol::{LEASE_EXPIRED, LEASE_MISSING, Status};
use skep_keeper::since_boot;

use crate::world::{PATIENCE, World, eventually, exited};

const LONG: Duration = Duration::from_secs(600);

fn sleeper(world: &mut World, leased: bool) -> ContainerConfig {
    let mut config = world.config(&["sleep", "600"]);
    config.leased = leased;
    config
}

/// What the kernel says about a container.
fn is_frozen(world: &World, id: &str) -> bool {
    let says = |group: &Path, file: &str, line: &str| {
        std::fs::read_to_string(group.join(file)).is_ok_and(|text| text.lines().any(|one| one == line))
    };
    let mut groups = world.cgroups().into_iter().filter(|group| group.ends_with(id));
    groups.any(|group| says(&group, "cgroup.events", "frozen 1") || says(&group, "freezer.state", "FROZEN"))
}

fn started<const N: usize>(world: &mut World) -> [String; N] {
    [(); N].map(|()| {
        let config = sleeper(world, false);
        world.start(&config);
        config.id
    })
}

#[test]
fn a_thaw_leaves_containers_as_their_users_want_them() {
    let mut world = World::new();
    let ids = started::<4>(&mut world);
    let [running, paused, resumed, shared] = &ids;
    world.client.pause(paused).unwrap();
    world.client.pause(resumed).unwrap();
    let freeze = world.client.freeze(&ids, LONG).unwrap();
    let other = world.client.freeze(&[shared.clone(), "unknown".into()], LONG).unwrap();
    world.client.resume(resumed).unwrap();
    assert!(ids.iter().all(|id| is_frozen(&world, id)));
    assert_eq!(world.client.inspect(running).unwrap().status, Status::Running);

    let (mut second, id) = (Client::connect(&world.options.socket, PATIENCE).unwrap(), running.clone());
    let exec = std::thread::spawn(move || second.exec(&id, &ProcessConfig::new(["true"]), None).map(drop));
    assert!(world.client.thaw(freeze).unwrap());
    exec.join().unwrap().unwrap();
    eventually("two run", || ids.each_ref().map(|id| is_frozen(&world, id)) == [false, true, false, true]);

    world.client.kill(shared, 9, false).unwrap();
    assert!(!world.client.thaw(other).unwrap(), "a kill lets processes run");
}

#[test]
fn a_freeze_ends_without_its_client() {
    let mut world = World::new();
    let ids = started::<1>(&mut world);
    let mut gone = Client::connect(&world.options.socket, PATIENCE).unwrap();
    let freeze = gone.freeze(&ids, Duration::from_secs(1)).unwrap();
    drop(gone);
    eventually("the limit thaws it", || !is_frozen(&world, &ids[0]));
    assert!(!world.client.thaw(freeze).unwrap());

    let freeze = world.client.freeze(&ids, LONG).unwrap();
    world.client.upgrade(Path::new(env!("CARGO_BIN_EXE_skep-keeper"))).unwrap();
    eventually("the upgrade thaws it", || !is_frozen(&world, &ids[0]));
    assert!(!world.client.thaw(freeze).unwrap());
}

#[test]
fn leased_containers_end_with_the_lease_even_if_frozen_and_after_an_upgrade() {
    let mut world = World::new();
    let [free] = started(&mut world);
    let (leased, later) = (sleeper(&mut world, true), sleeper(&mut world, true));
    world.client.create(&leased).unwrap();
    world.client.create(&later).unwrap();
    assert_eq!(world.client.start(&leased.id).unwrap_err().to_string(), LEASE_MISSING);
    world.client.renew_lease(since_boot() + Duration::from_secs(2)).unwrap();
    world.client.start(&leased.id).unwrap();
    world.client.upgrade(Path::new(env!("CARGO_BIN_EXE_skep-keeper"))).unwrap();
    world.client.freeze(std::slice::from_ref(&leased.id), LONG).unwrap();

    let record = exited(&mut world.client.subscribe().unwrap(), &leased.id);
    assert_eq!((record.exit_code, record.error.unwrap().message.as_str()), (Some(137), LEASE_EXPIRED));
    assert_eq!(world.client.inspect(&free).unwrap().status, Status::Running);
    assert_eq!(world.client.start(&later.id).unwrap_err().to_string(), LEASE_MISSING);
    world.client.renew_lease(since_boot() + LONG).unwrap();
    world.client.renew_lease(Duration::ZERO).unwrap();
    world.client.start(&later.id).unwrap();
}

#[test]
fn a_late_renewal_saves_nothing() {
    use nix::sys::signal::{Signal, kill};

    let mut world = World::new();
    let leased = sleeper(&mut world, true);
    world.client.create(&leased).unwrap();
    let until = since_boot() + Duration::from_secs(1);
    world.client.renew_lease(until).unwrap();
    world.client.start(&leased.id).unwrap();
    // The keeper sees the end of the lease and the renewal at once.
    let keeper = nix::unistd::Pid::from_raw(world.client.keeper_pid());
    kill(keeper, Signal::SIGSTOP).unwrap();
    eventually("the lease is over", || since_boot() > until);
    std::thread::scope(|scope| {
        scope.spawn(|| world.client.renew_lease(since_boot() + LONG).unwrap());
        std::thread::sleep(Duration::from_millis(50));
        kill(keeper, Signal::SIGCONT).unwrap();
    });
    let record = exited(&mut world.client.subscribe().unwrap(), &leased.id);
    assert_eq!(record.error.unwrap().message, LEASE_EXPIRED);
}
