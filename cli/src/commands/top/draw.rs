//! Draws the screen.

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::style::{Style, Stylize};
use ratatui::text::{Line, Span};
use ratatui::widgets::{self, Paragraph, Table};

use super::swarm::{Row, Swarm};
use super::view::{Order, Tab, Text, View};
use crate::output::{binary_size, decimal_size, one_line};

const TABLE_KEYS: &str = "Enter open  l logs  s shell  w why  q quit  sort: c cpu  m mem  n net  d disk";
const TEXT_KEYS: &str = "Esc back  ↑ ↓ scroll  End follow";
const AMOUNTS: [(Order, &str); 4] =
    [(Order::Cpu, "CPU"), (Order::Memory, "MEMORY"), (Order::Network, "NET/S"), (Order::Disk, "DISK/S")];

pub(super) fn draw(frame: &mut Frame<'_>, swarm: &Swarm, view: &mut View) {
    let [top, title, body, bottom] =
        Layout::vertical([Length(1), Length(2), Fill(1), Length(1)]).areas(frame.area());
    frame.render_widget(summary(swarm), top);
    if let Some(shown) = &mut view.text {
        frame.render_widget(plain(&shown.title).bold(), title);
        frame.render_widget(text(shown, body), body);
    } else {
        frame.render_widget(tabs(view), title);
        frame.render_widget(table(swarm, view, body), body);
    }
    let keys = if view.text.is_some() { TEXT_KEYS } else { TABLE_KEYS };
    frame.render_widget(
        if view.notice.is_empty() { plain(keys).dim() } else { plain(&view.notice).red().bold() },
        bottom,
    );
}

/// A text that cannot control the terminal.
fn plain(text: &str) -> Line<'static> {
    Line::from(one_line(text).into_owned())
}

fn summary(swarm: &Swarm) -> Line<'static> {
    let part = |good: usize, all: usize, words: &str| {
        let span = Span::from(format!("{good}/{all} {words}   "));
        if good < all { span.yellow() } else { span }
    };
    let running = swarm.tasks.values().filter(|task| task.state == "running").count();
    let has_leader = swarm.nodes.is_empty() || swarm.nodes.values().any(|node| node.role == "leader");
    Line::from(vec![
        part(
            swarm.nodes.values().filter(|node| node.state == "ready").count(),
            swarm.nodes.len(),
            "nodes ready",
        ),
        part(
            swarm.services.values().filter(|one| one.state == "ok").count(),
            swarm.services.len(),
            "services ok",
        ),
        part(running, swarm.tasks.values().filter(|task| task.state != "complete").count(), "tasks running"),
        if has_leader { "" } else { "no leader" }.red().bold(),
    ])
}

fn tabs(view: &View) -> Line<'static> {
    let tabs = [(Tab::Nodes, " 1 Nodes "), (Tab::Services, " 2 Services "), (Tab::Tasks, " 3 Tasks ")];
    let tabs = tabs.map(|(tab, name)| if tab == view.tab { name.reversed() } else { name.into() });
    let within =
        view.within.as_ref().map(|(row, _)| format!(" of {} (Esc: back)", one_line(&row.name)).into());
    tabs.into_iter().chain(within).collect()
}

fn table(swarm: &Swarm, view: &View, area: Rect) -> Table<'static> {
    let (rows, chosen) = view.rows(swarm);
    let widest = |text: fn(&Row) -> &str, share: u16| {
        let width = rows.iter().map(|row| text(row).len()).max().unwrap_or(0);
        Length(width.min(usize::from(area.width / share)).max(5) as u16)
    };
    let widths = [
        widest(|row| &row.name, 4),
        Length(11),
        widest(|row| &row.place, 8),
        Length(7),
        Length(9),
        Length(7),
        Length(7),
        Fill(1),
    ];
    let names = ["NAME", "STATE", if view.tab == Tab::Tasks { "NODE" } else { "TASKS" }].map(Line::from);
    let amounts = AMOUNTS.map(|(order, name)| {
        Line::from(format!("{}{name}", if order == view.order { "▼" } else { "" })).right_aligned()
    });
    let height = usize::from(area.height.saturating_sub(1)).max(1);
    let page = rows.iter().enumerate().skip(chosen / height * height).take(height);
    let shown = page.map(|(at, row)| if at == chosen { cells(row).reversed() } else { cells(row) });
    Table::new(shown, widths).header(widgets::Row::new(names.into_iter().chain(amounts)).bold())
}

fn cells(row: &Row) -> widgets::Row<'static> {
    let colour = match row.state.as_str() {
        "ok" | "ready" | "running" | "complete" => Style::new(),
        "failing" | "failed" | "rejected" | "restarting" | "paused" | "down" => Style::new().red(),
        _ => Style::new().yellow(),
    };
    let amounts = AMOUNTS.map(|(order, _)| match (order, row.load.map(|load| order.amount(load))) {
        (_, None) => "-".to_owned(),
        (Order::Cpu, Some(cpus)) => format!("{:.1}%", cpus * 100.0),
        (Order::Memory, Some(bytes)) => binary_size(bytes as u64),
        (_, Some(bytes)) => decimal_size(bytes as u64),
    });
    let first = [plain(&row.name), plain(&row.state).style(colour), plain(&row.place)];
    let amounts = amounts.map(|amount| Line::from(amount).right_aligned());
    widgets::Row::new(first.into_iter().chain(amounts).chain([plain(&format!(" {}", row.note))]))
}

fn text(text: &mut Text, area: Rect) -> Paragraph<'static> {
    let (width, height) = (usize::from(area.width).max(1), usize::from(area.height));
    let mut used = 0;
    let fitting = text.lines.iter().rev().take_while(|line| {
        used += wrapped(line, width).len();
        used <= height
    });
    text.first_at_end = text.lines.len().saturating_sub(fitting.count().max(1));
    let lines = text.lines.iter().skip(text.first.unwrap_or(text.first_at_end));
    Paragraph::new(
        lines.flat_map(|line| wrapped(line, width)).take(height).map(Line::from).collect::<Vec<_>>(),
    )
}

fn wrapped(line: &str, width: usize) -> Vec<String> {
    let (mut rows, mut row, mut used) = (Vec::new(), String::new(), 0);
    for character in one_line(&line.replace('\t', "    ")).chars() {
        let own = Span::raw(&*character.encode_utf8(&mut [0; 4])).width();
        if used + own > width {
            rows.push(std::mem::take(&mut row));
            used = 0;
        }
        row.push(character);
        used += own;
    }
    rows.push(row);
    rows
}
