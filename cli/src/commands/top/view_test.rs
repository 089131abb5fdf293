//! Tests of the keys and the screen, without a terminal.

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::KeyCode::{self, Char, Down, End, Enter, Esc, Up};
use serde_json::{Value, json};

use super::draw::draw;
use super::swarm::Swarm;
use super::view::{View, Wish};

fn hear(swarm: &mut Swarm, news: Value) {
    swarm.apply(serde_json::from_value(news).unwrap());
}

fn swarm() -> Swarm {
    let task = |service, slot| json!({ "Service": service, "Node": "n", "Slot": slot, "State": "running" });
    let mut swarm = Swarm::default();
    hear(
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

fn press(view: &mut View, swarm: &Swarm, keys: &[KeyCode]) -> Option<Wish> {
    keys.iter().fold(None, |_, key| view.press(*key, swarm))
}

fn screen(view: &mut View, swarm: &Swarm, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| draw(frame, swarm, view)).unwrap();
    terminal.backend().to_string()
}

#[test]
fn services_are_sorted_by_what_their_tasks_use_together() {
    let (swarm, mut view) = (swarm(), View::default());
    let ids = |view: &View| view.rows(&swarm).0.into_iter().map(|row| row.id).collect::<String>();
    assert_eq!(ids(&view), "wdb");
    let shown = screen(&mut view, &swarm, 80, 10);
    assert!(shown.contains("75.0%") && shown.contains("2KiB") && !shown.contains('\x1b'), "{shown}");
    press(&mut view, &swarm, &[Char('m')]);
    assert_eq!(ids(&view), "dwb");
    press(&mut view, &swarm, &[Char('a')]);
    assert_eq!(ids(&view), "bdw");
}

#[test]
fn keys_mean_the_chosen_row_wherever_it_moves() {
    let (mut swarm, mut view) = (swarm(), View::default());
    press(&mut view, &swarm, &[Down]);
    hear(&mut swarm, json!({ "Tasks": { "w2": null } }));
    assert_eq!(press(&mut view, &swarm, &[Char('s')]), Some(Wish::Shell("d1".into())));
    assert_eq!(press(&mut view, &swarm, &[Down, Enter, Char('l')]), Some(Wish::Logs("/tasks/w1".into())));
    assert_eq!(press(&mut view, &swarm, &[Esc, Esc, Char('w')]), Some(Wish::Why("w".into())));
    assert_eq!(press(&mut view, &swarm, &[Esc, End, Char('s')]), None);
    assert!(view.notice.contains("does not run"));
    assert_eq!(press(&mut view, &Swarm::default(), &[Down, Enter, Char('l'), Char('q')]), Some(Wish::Quit));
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
