//! What the user looks at, and what the keys do.

use std::collections::{BTreeMap, VecDeque};

use ratatui::crossterm::event::KeyCode;
use skep_rest::Load;
use skep_terminal::output::natural;

use super::swarm::{Row, Swarm};

/// Lines of a log that are kept.
const LINES_MAX: usize = 5000;
/// Lines that Page Up and Page Down move by.
const PAGE: isize = 20;
const HELP: &str = "\
1 to 4, Tab  show nodes, services, tasks or routes
↑ ↓, j k     choose a row; also Page Up, Page Down, Home and End
Enter, Esc   show the tasks of a row, and go back
l            follow the log
s            open a shell
w            explain the state
c m n d      sort by CPU, memory, network or disk; again to sort anew
a            sort by name
q            quit

What fails is always on top. Other rows move only when you sort.";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tab {
    Nodes,
    #[default]
    Services,
    Tasks,
    Routes,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum SortKey {
    Cpu,
    Memory,
    Network,
    Disk,
    #[default]
    Name,
}

/// What a key asks for that needs I/O.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum KeyAction {
    Quit,
    /// With the path of a service or task in the API.
    Logs(String),
    /// With the id of a service or task, or a URL.
    Why(String),
    /// With the id of a task.
    Shell(String),
}

/// A text that is shown in place of the table.
#[derive(Debug, Default)]
pub(super) struct TextPane {
    pub(super) title: String,
    pub(super) lines: VecDeque<String>,
    /// The first line on the screen. None while the end is followed.
    pub(super) first: Option<usize>,
    /// The first line on the screen when it shows the end.
    pub(super) first_at_end: usize,
}

#[derive(Debug, Default)]
pub(super) struct View {
    /// The user's own name for the swarm.
    pub(super) name: Option<String>,
    pub(super) tab: Tab,
    pub(super) order: SortKey,
    /// What each row, by name, used when the user last sorted. Live figures would make the rows jump.
    amounts: BTreeMap<(Tab, String), f32>,
    /// The node or service whose tasks are shown, and its table.
    pub(super) within: Option<(Row, Tab)>,
    /// The id of the chosen row. It stays chosen when rows change places.
    chosen: String,
    pub(super) text: Option<TextPane>,
    /// Shown until the next key.
    pub(super) notice: String,
}

impl SortKey {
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

impl TextPane {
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
    pub(super) fn named(name: Option<String>) -> Self {
        Self { name, ..Self::default() }
    }

    /// The rows in their order, and the place of the chosen one.
    pub(super) fn rows(&self, swarm: &Swarm) -> (Vec<Row>, usize) {
        let mut rows = match self.tab {
            Tab::Nodes => swarm.node_rows(),
            Tab::Services => swarm.service_rows(),
            Tab::Routes => swarm.route_rows(),
            Tab::Tasks => swarm.task_rows(self.within.as_ref().map(|(row, _)| row.id.as_str())),
        };
        let amount = |row: &Row| self.amounts.get(&(self.tab, row.name.clone())).copied().unwrap_or(-1.0);
        rows.sort_by(|one, other| {
            one.urgency
                .cmp(&other.urgency)
                .then_with(|| amount(other).total_cmp(&amount(one)))
                .then_with(|| natural(&one.name, &other.name))
        });
        let at = rows.iter().position(|row| row.id == self.chosen).unwrap_or(0);
        (rows, at)
    }

    pub(super) fn press(&mut self, key: KeyCode, swarm: &Swarm) -> Option<KeyAction> {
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

    fn command(&mut self, key: KeyCode, swarm: &Swarm) -> Option<KeyAction> {
        let tabs = [Tab::Nodes, Tab::Services, Tab::Tasks, Tab::Routes];
        let count = if swarm.routes.is_empty() { 3 } else { 4 };
        match key {
            KeyCode::Char('q') => return Some(KeyAction::Quit),
            KeyCode::Char(digit @ '1'..='4') => self.show(tabs[digit as usize - '1' as usize]),
            KeyCode::Tab | KeyCode::Right => self.show(tabs[(self.tab as usize + 1) % count]),
            KeyCode::BackTab | KeyCode::Left => self.show(tabs[(self.tab as usize + count - 1) % count]),
            KeyCode::Char('c') => self.sort(SortKey::Cpu, swarm),
            KeyCode::Char('m') => self.sort(SortKey::Memory, swarm),
            KeyCode::Char('n') => self.sort(SortKey::Network, swarm),
            KeyCode::Char('d') => self.sort(SortKey::Disk, swarm),
            KeyCode::Char('a') => self.sort(SortKey::Name, swarm),
            KeyCode::Char('?' | 'h') => {
                let lines = HELP.lines().map(str::to_owned).collect();
                self.text =
                    Some(TextPane { title: "Keys".into(), lines, first: Some(0), ..TextPane::default() });
            }
            KeyCode::Esc => (Row { id: self.chosen, .. }, self.tab) = self.within.take()?,
            _ => {
                let (rows, at) = self.rows(swarm);
                return self.on_row(key, rows.into_iter().nth(at)?, swarm);
            }
        }
        None
    }

    fn sort(&mut self, order: SortKey, swarm: &Swarm) {
        let tables = [
            (Tab::Nodes, swarm.node_rows()),
            (Tab::Services, swarm.service_rows()),
            (Tab::Tasks, swarm.task_rows(None)),
        ];
        let rows = tables.into_iter().flat_map(|(tab, rows)| rows.into_iter().map(move |row| (tab, row)));
        self.amounts =
            rows.filter_map(|(tab, row)| Some(((tab, row.name), order.amount(row.load?)))).collect();
        self.order = order;
    }

    fn show(&mut self, tab: Tab) {
        (self.tab, self.within) = (tab, None);
    }

    fn on_row(&mut self, key: KeyCode, row: Row, swarm: &Swarm) -> Option<KeyAction> {
        self.chosen.clone_from(&row.id);
        match (key, self.tab) {
            (KeyCode::Enter, Tab::Nodes | Tab::Services) => {
                (self.within, self.tab) = (Some((row, self.tab)), Tab::Tasks)
            }
            (KeyCode::Char('l' | 's' | 'w'), Tab::Nodes) => {
                self.notice = "Press Enter and choose a task first.".into()
            }
            (KeyCode::Char('l' | 's'), Tab::Routes) => self.notice = "Choose a service or task first.".into(),
            (KeyCode::Char('w') | KeyCode::Enter, _) => {
                self.text = Some(TextPane {
                    title: format!("Why {}", row.name),
                    first: Some(0),
                    ..TextPane::default()
                });
                return Some(KeyAction::Why(row.id));
            }
            (KeyCode::Char('l'), tab) => {
                self.text = Some(TextPane { title: format!("Logs of {}", row.name), ..TextPane::default() });
                let kind = if tab == Tab::Tasks { "tasks" } else { "services" };
                return Some(KeyAction::Logs(format!("/{kind}/{}", row.id)));
            }
            (KeyCode::Char('s'), _) => {
                let own = swarm.tasks.iter().filter(|(id, task)| **id == row.id || task.service == row.id);
                match own.filter(|(_, task)| task.state == "running").min_by_key(|(_, task)| task.slot) {
                    Some((id, _)) => return Some(KeyAction::Shell(id.clone())),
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
