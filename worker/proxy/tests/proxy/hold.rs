//! Requests in the gap between a task and its successor, and to tasks that cannot be reached.

use std::time::Duration;

use crate::door::{Door, backend};
use crate::task::address;
use crate::wire::{PATIENCE, Wire};

fn set_pool(door: &mut Door, task: Option<u8>, awaits_task: bool) {
    door.table.pools[0].backends = task.map(|number| backend(number, 1)).into_iter().collect();
    door.table.pools[0].awaits_task = awaits_task;
    door.apply();
}

/// A POST that has outlasted a later request with a short timeout.
fn held(door: &mut Door) -> Wire {
    let mut wire = door.connect();
    wire.send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 1\r\n\r\nx");
    door.route("b.test", |_, forward| forward.response_timeout = Some(Duration::from_millis(100)));
    assert_eq!(door.get("b.test/", "").status(), 503);
    wire
}

#[test]
fn requests_wait_for_the_successor_as_long_as_one_is_coming() {
    let mut door = Door::open(2);
    for (successor, body) in [(Some(2), "2x"), (None, "no task is ready\n")] {
        set_pool(&mut door, None, true);
        let mut wire = held(&mut door);
        set_pool(&mut door, successor, false);
        assert_eq!(wire.message().unwrap().body, body);
    }
}

#[test]
fn requests_wait_until_the_network_leads_to_the_successor() {
    let mut door = Door::open(1);
    set_pool(&mut door, None, true);
    let mut wire = held(&mut door);
    set_pool(&mut door, Some(2), false);
    std::thread::sleep(skep_proxy::limits::ARRIVAL_PAUSE * 5);
    door.tasks.add(2);
    assert_eq!(wire.message().unwrap().body, "2x");
    assert_eq!(door.counts("a.test", Some(1)).unwrap().errors, 0);
}

#[test]
fn endless_streams_do_not_keep_the_successor_waiting() {
    let mut door = Door::open(1);
    let [mut socket, mut events] = [door.socket(), door.connect()];
    events.send("GET /events HTTP/1.1\r\nHost: a.test\r\n\r\n");
    assert_eq!(events.head().unwrap().status(), 200);
    set_pool(&mut door, None, true);
    assert!(door.drained(1, PATIENCE) && socket.is_closed() && events.is_closed());
}

#[test]
fn requests_leave_a_task_that_cannot_be_reached_and_end_when_it_is_lost() {
    let mut door = Door::open(2);
    door.table.unreachable = [address(2)].into();
    door.apply();
    assert!((0..4).all(|_| door.get("a.test/", "").body == "1"));
    let [mut socket, mut read, mut write] = [door.socket(), door.connect(), door.connect()];
    let before = door.tasks.seen().len();
    read.send("GET /first-is-silent HTTP/1.1\r\nHost: a.test\r\n\r\n");
    write.send("POST /first-is-silent HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n");
    while door.tasks.seen().len() < before + 2 {
        std::thread::sleep(Duration::from_millis(5));
    }
    (door.table.unreachable, door.table.lost) = ([address(1)].into(), [address(1)].into());
    door.apply();
    assert_eq!(read.message().unwrap().body, "2");
    assert_eq!(write.message().unwrap().status(), 502, "it may have been carried out");
    assert!(socket.is_closed());
    door.table.unreachable.insert(address(2));
    door.apply();
    assert!((0..4).all(|_| door.get("a.test/", "").body == "2"), "only one of them is known to be gone");
}

#[test]
fn a_task_on_standby_serves_only_while_it_can_be_reached() {
    let mut door = Door::open(2);
    set_pool(&mut door, Some(1), true);
    assert_eq!(door.get("a.test/", "").body, "1");
    door.table.unreachable = [address(1)].into();
    door.apply();
    let mut held = door.connect();
    held.send("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n");
    std::thread::sleep(Duration::from_millis(100));
    set_pool(&mut door, Some(2), false);
    assert_eq!(held.message().unwrap().body, "2");
}
