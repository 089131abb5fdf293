//! Tests of the keys and the screen, without a terminal.

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::KeyCode::{self, Char, Down, End, Enter, Esc, Up};
use serde_json::{Value, json};

use super::draw::draw;
use super::swarm::Swarm;
use super::view::{KeyAction, View};

fn receive(swarm: &mut Swarm, changes: Value) {
    swarm.apply(serde_json::from_value(changes).unwrap());
}

fn swarm() -> Swarm {
    let task = |service, slot| json!({ "Service": service, "Node": "n", "Slot": slot, "State": "running" });
    let mut swarm = Swarm::default();
    receive(
        &mut swarm,
        json!({
            "Nodes": { "n": { "Name": "one", "Role": "leader" } },
            "Services": { "w": { "Name": "web" }, "d": { "Name": "db" }, "b": { "Name": "bad\u{1b}[2J" } },
            "Tasks": { "w1": task("w", 1), "w2": task("w", 2), "d1": task("d", 1) },
            "Usage": { "n": { "Tasks": {
                "w1": { "Cpu": 0.25 }, "w2": { "Cpu": 0.5 }, "d1": { "Cpu": 0.6, "Memory": 2048 },
            } } },
        }),
    );
    swarm
}

fn press(view: &mut View, swarm: &Swarm, keys: &[KeyCode]) -> Option<KeyAction> {
    keys.iter().fold(None, |_, key| view.press(*key, swarm))
}

fn screen(view: &mut View, swarm: &Swarm, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| draw(frame, swarm, view)).unwrap();
    terminal.backend().to_string()
}

fn ids(view: &View, swarm: &Swarm) -> String {
    view.rows(swarm).0.into_iter().map(|row| row.id).collect()
}

#[test]
fn services_are_sorted_by_what_their_tasks_use_together() {
    let (swarm, mut view) = (swarm(), View::default());
    assert_eq!(ids(&view, &swarm), "bdw");
    let shown = screen(&mut view, &swarm, 80, 10);
    assert!(shown.contains("0.75") && shown.contains("2KiB") && !shown.contains('\x1b'), "{shown}");
    for (key, order) in [('c', "wdb"), ('m', "dwb"), ('a', "bdw")] {
        press(&mut view, &swarm, &[Char(key)]);
        assert_eq!(ids(&view, &swarm), order);
    }
}

#[test]
fn routes_have_a_tab_while_there_are_any() {
    let (mut swarm, mut view) = (swarm(), View::default());
    assert!(!screen(&mut view, &swarm, 120, 10).contains("Routes"));
    let shop = json!({
        "URL": "https://shop.example.com", "Service": "web", "State": "ok", "Tasks": 2,
        "RequestsPerSecond": 12.5, "ErrorPercent": 0.4, "LatencyP95": 25.0,
    });
    receive(&mut swarm, json!({ "Routes": { "https://shop.example.com": shop } }));
    press(&mut view, &swarm, &[Char('4')]);
    let shown = screen(&mut view, &swarm, 120, 10);
    for text in ["4 Routes", "https://shop.example.com", "12.5 requests/s, 0.4% errors, p95 25 ms"] {
        assert!(shown.contains(text), "{text}: {shown}");
    }
}

#[test]
fn rows_stay_still_until_the_user_sorts_and_failing_ones_are_on_top() {
    let (mut swarm, mut view) = (swarm(), View::default());
    press(&mut view, &swarm, &[Char('c')]);
    receive(
        &mut swarm,
        json!({ "Usage": { "n": { "Tasks": { "w1": { "Cpu": 0.1 }, "d1": { "Cpu": 2 } } } } }),
    );
    assert_eq!(ids(&view, &swarm), "wdb");
    press(&mut view, &swarm, &[Char('c')]);
    assert_eq!(ids(&view, &swarm), "dwb");
    receive(&mut swarm, json!({ "Services": { "b": { "Name": "bad", "State": "failing" } } }));
    assert_eq!(ids(&view, &swarm), "bdw");
}

#[test]
fn eighty_columns_show_the_name_restarts_progress_jobs_and_a_whole_reason() {
    let (mut swarm, mut view) = (swarm(), View::default());
    let reason = "non-zero exit (3); its last line: cannot reach the database";
    let services = json!({
        "b": { "Name": "bad", "State": "failing", "Reason": reason, "Restarts": 17 },
        "w": { "Name": "web", "State": "updating", "UpToDate": 1, "Desired": 3 },
        "d": { "Name": "db", "State": "ok", "Job": { "State": "complete" } },
    });
    receive(&mut swarm, json!({ "Name": "staging", "Services": services }));
    let shown = screen(&mut view, &swarm, 80, 10);
    for text in
        ["staging", " 17 ", "NOTE", "…", reason, "1 of 3 tasks updated", "complete", "job, ended", "d disk"]
    {
        assert!(shown.contains(text), "{text}: {shown}");
    }
    press(&mut view, &swarm, &[Char('?')]);
    assert!(screen(&mut view, &swarm, 80, 24).contains("sort by name"));
}

#[test]
fn keys_mean_the_chosen_row_wherever_it_moves() {
    let (mut swarm, mut view) = (swarm(), View::default());
    press(&mut view, &swarm, &[Char('c'), Down]);
    receive(&mut swarm, json!({ "Tasks": { "w2": null } }));
    press(&mut view, &swarm, &[Char('c')]);
    assert_eq!(press(&mut view, &swarm, &[Char('s')]), Some(KeyAction::Shell("d1".into())));
    assert_eq!(
        press(&mut view, &swarm, &[Down, Enter, Char('l')]),
        Some(KeyAction::Logs("/tasks/w1".into()))
    );
    assert_eq!(press(&mut view, &swarm, &[Esc, Esc, Char('w')]), Some(KeyAction::Why("w".into())));
    assert_eq!(press(&mut view, &swarm, &[Esc, End, Char('s')]), None);
    assert!(view.notice.contains("does not run"));
    assert_eq!(
        press(&mut view, &Swarm::default(), &[Down, Enter, Char('l'), Char('q')]),
        Some(KeyAction::Quit)
    );
}

#[test]
fn a_log_is_followed_until_the_user_scrolls_back() {
    let (swarm, mut view) = (swarm(), View::default());
    screen(&mut view, &swarm, 1, 1);
    press(&mut view, &swarm, &[Char('l')]);
    (0..50).for_each(|number| view.text.as_mut().unwrap().push(format!("{} line {number}", "x".repeat(40))));
    screen(&mut view, &swarm, 1, 1);
    assert!(screen(&mut view, &swarm, 40, 10).contains("line 49"));
    press(&mut view, &swarm, &[Up]);
    view.text.as_mut().unwrap().push("newest".into());
    assert!(!screen(&mut view, &swarm, 40, 10).contains("newest"));
    press(&mut view, &swarm, &[End]);
    assert!(screen(&mut view, &swarm, 40, 10).contains("newest"));
}
