//! What the user looks at, and what the keys do.

use std::collections::VecDeque;

use ratatui::crossterm::event::KeyCode;
use skep_rest::Load;

use super::swarm::{Row, Swarm};
use crate::output::natural;

/// Lines of a log that are kept.
const LINES_MAX: usize = 5000;
/// Lines that Page Up and Page Down move by.
const PAGE: isize = 20;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Tab {
    Nodes,
    #[default]
    Services,
    Tasks,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Order {
    #[default]
    Cpu,
    Memory,
    Network,
    Disk,
    Name,
}

/// What a key asks for that needs I/O.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Wish {
    Quit,
    /// With the path of a service or task in the API.
    Logs(String),
    /// With the id of a service or task.
    Why(String),
    /// With the id of a task.
    Shell(String),
}

/// A text that is shown in place of the table.
#[derive(Debug, Default)]
pub(super) struct Text {
    pub(super) title: String,
    pub(super) lines: VecDeque<String>,
    /// The first line on the screen. None while the end is followed.
    pub(super) first: Option<usize>,
    /// The first line on the screen when it shows the end.
    pub(super) first_at_end: usize,
}

#[derive(Debug, Default)]
pub(super) struct View {
    pub(super) tab: Tab,
    pub(super) order: Order,
    /// The node or service whose tasks are shown, and its table.
    pub(super) within: Option<(Row, Tab)>,
    /// The id of the chosen row. It stays chosen when rows change places.
    chosen: String,
    pub(super) text: Option<Text>,
    /// Shown until the next key.
    pub(super) notice: String,
}

impl Order {
    pub(super) fn amount(self, load: Load) -> f32 {
        match self {
            Self::Cpu => load.cpu,
            Self::Memory => load.memory,
            Self::Network => load.received + load.sent,
            Self::Disk => load.read + load.written,
            Self::Name => -1.0,
        }
    }
}

impl Text {
    pub(super) fn push(&mut self, line: String) {
        self.lines.push_back(line);
        if self.lines.len() > LINES_MAX {
            self.lines.pop_front();
            self.first = self.first.map(|first| first.saturating_sub(1));
        }
    }

    fn scroll(&mut self, step: isize) {
        let first = self.first.unwrap_or(self.first_at_end).saturating_add_signed(step);
        self.first = (first < self.first_at_end).then_some(first);
    }
}

impl View {
    /// The rows in their order, and the place of the chosen one.
    pub(super) fn rows(&self, swarm: &Swarm) -> (Vec<Row>, usize) {
        let mut rows = match self.tab {
            Tab::Nodes => swarm.node_rows(),
            Tab::Services => swarm.service_rows(),
            Tab::Tasks => swarm.task_rows(self.within.as_ref().map(|(row, _)| row.id.as_str())),
        };
        let amount = |row: &Row| row.load.map_or(-1.0, |load| self.order.amount(load));
        rows.sort_by(|one, other| {
            amount(other).total_cmp(&amount(one)).then_with(|| natural(&one.name, &other.name))
        });
        let at = rows.iter().position(|row| row.id == self.chosen).unwrap_or(0);
        (rows, at)
    }

    pub(super) fn press(&mut self, key: KeyCode, swarm: &Swarm) -> Option<Wish> {
        self.notice.clear();
        match (&mut self.text, step(key), key) {
            (Some(text), Some(step), _) => text.scroll(step),
            (Some(_), None, KeyCode::Esc | KeyCode::Char('q')) => self.text = None,
            (Some(_), None, _) => {}
            (None, Some(step), _) => {
                let (rows, at) = self.rows(swarm);
                self.chosen.clone_from(&rows.get(at.saturating_add_signed(step)).or(rows.last())?.id);
            }
            (None, None, _) => return self.command(key, swarm),
        }
        None
    }

    fn command(&mut self, key: KeyCode, swarm: &Swarm) -> Option<Wish> {
        let tabs = [Tab::Nodes, Tab::Services, Tab::Tasks];
        match key {
            KeyCode::Char('q') => return Some(Wish::Quit),
            KeyCode::Char(digit @ '1'..='3') => self.show(tabs[digit as usize - '1' as usize]),
            KeyCode::Tab | KeyCode::Right => self.show(tabs[(self.tab as usize + 1) % 3]),
            KeyCode::BackTab | KeyCode::Left => self.show(tabs[(self.tab as usize + 2) % 3]),
            KeyCode::Char('c') => self.order = Order::Cpu,
            KeyCode::Char('m') => self.order = Order::Memory,
            KeyCode::Char('n') => self.order = Order::Network,
            KeyCode::Char('d') => self.order = Order::Disk,
            KeyCode::Char('a') => self.order = Order::Name,
            KeyCode::Esc => (Row { id: self.chosen, .. }, self.tab) = self.within.take()?,
            _ => {
                let (rows, at) = self.rows(swarm);
                return self.on_row(key, rows.into_iter().nth(at)?, swarm);
            }
        }
        None
    }

    fn show(&mut self, tab: Tab) {
        (self.tab, self.within) = (tab, None);
    }

    fn on_row(&mut self, key: KeyCode, row: Row, swarm: &Swarm) -> Option<Wish> {
        self.chosen.clone_from(&row.id);
        match (key, self.tab) {
            (KeyCode::Enter, Tab::Nodes | Tab::Services) => {
                (self.within, self.tab) = (Some((row, self.tab)), Tab::Tasks)
            }
            (KeyCode::Char('l' | 's' | 'w'), Tab::Nodes) => {
                self.notice = "Press Enter and choose a task first.".into()
            }
            (KeyCode::Char('w') | KeyCode::Enter, _) => {
                self.text =
                    Some(Text { title: format!("Why {}", row.name), first: Some(0), ..Text::default() });
                return Some(Wish::Why(row.id));
            }
            (KeyCode::Char('l'), tab) => {
                self.text = Some(Text { title: format!("Logs of {}", row.name), ..Text::default() });
                let kind = if tab == Tab::Tasks { "tasks" } else { "services" };
                return Some(Wish::Logs(format!("/{kind}/{}", row.id)));
            }
            (KeyCode::Char('s'), _) => {
                let own = swarm.tasks.iter().filter(|(id, task)| **id == row.id || task.service == row.id);
                match own.filter(|(_, task)| task.state == "running").min_by_key(|(_, task)| task.slot) {
                    Some((id, _)) => return Some(Wish::Shell(id.clone())),
                    None => self.notice = format!("{} does not run. Press w to see why.", row.name),
                }
            }
            _ => {}
        }
        None
    }
}

/// How many lines a key moves down.
fn step(key: KeyCode) -> Option<isize> {
    Some(match key {
        KeyCode::Down | KeyCode::Char('j') => 1,
        KeyCode::Up | KeyCode::Char('k') => -1,
        KeyCode::PageDown => PAGE,
        KeyCode::PageUp => -PAGE,
        KeyCode::End => isize::MAX,
        KeyCode::Home => isize::MIN,
        _ => return None,
    })
}
