//! Draws the screen.

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;
use skep_terminal::output::{ellipsis, one_line};

use super::swarm::{Row, Swarm};
use super::table::table;
use super::view::{Tab, TextPane, View};

const TABLE_KEYS: &str = "? help  l logs  s shell  w why  q quit  sort: a name c cpu m mem n net d disk";
const TEXT_KEYS: &str = "Esc back  ↑ ↓ scroll  End follow";

pub(super) fn draw(frame: &mut Frame<'_>, swarm: &Swarm, view: &mut View) {
    let [top, title, body, bottom] =
        Layout::vertical([Length(1), Length(2), Fill(1), Length(1)]).areas(frame.area());
    frame.render_widget(summary(swarm, view.name.as_ref().unwrap_or(&swarm.name)), top);
    if let Some(shown) = &mut view.text {
        frame.render_widget(plain(&shown.title).bold(), title);
        frame.render_widget(text(shown, body), body);
    } else {
        frame.render_widget(tabs(view, swarm), title);
        let [list, below] = Layout::vertical([Fill(1), Length(2)]).areas(body);
        let (rows, chosen) = view.rows(swarm);
        frame.render_widget(table(&rows, chosen, view, list), list);
        frame.render_widget(rows.get(chosen).map(|row| details(row, below)).unwrap_or_default(), below);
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

fn summary(swarm: &Swarm, name: &str) -> Line<'static> {
    let part = |good: usize, all: usize, words: &str| {
        let span = Span::from(format!("{good}/{all} {words}  "));
        if good < all { span.yellow() } else { span }
    };
    let running = swarm.tasks.values().filter(|task| task.state == "running").count();
    let has_leader = swarm.nodes.is_empty() || swarm.nodes.values().any(|node| node.role == "leader");
    Line::from(vec![
        Span::from(format!("{}  ", ellipsis(&one_line(name), 16))).bold(),
        part(
            swarm.nodes.values().filter(|node| node.state == "ready").count(),
            swarm.nodes.len(),
            "nodes ready",
        ),
        part(
            swarm
                .services
                .values()
                .filter(|one| one.state == "ok" || one.job.as_ref().is_some_and(|job| job.state == "running"))
                .count(),
            swarm.services.len(),
            "services ok",
        ),
        part(running, swarm.tasks.values().filter(|task| task.state != "complete").count(), "tasks running"),
        if has_leader { "" } else { "no leader" }.red().bold(),
    ])
}

fn tabs(view: &View, swarm: &Swarm) -> Line<'static> {
    let tabs = [(Tab::Nodes, " 1 Nodes "), (Tab::Services, " 2 Services "), (Tab::Tasks, " 3 Tasks ")];
    let routes =
        Some((Tab::Routes, " 4 Routes ")).filter(|_| !swarm.routes.is_empty() || view.tab == Tab::Routes);
    let tabs = tabs
        .into_iter()
        .chain(routes)
        .map(|(tab, name)| if tab == view.tab { name.reversed() } else { name.into() });
    let within =
        view.within.as_ref().map(|(row, _)| format!(" of {} (Esc: back)", one_line(&row.name)).into());
    tabs.chain(within).collect()
}

/// The whole note of the chosen row, which its column may cut.
fn details(row: &Row, area: Rect) -> Paragraph<'static> {
    let parts = [&row.name, &row.about, &row.note].into_iter().filter(|part| !part.is_empty());
    let line = parts.map(String::as_str).collect::<Vec<_>>().join(" · ");
    let rows = wrapped(&ellipsis(&line, area.area() as usize), usize::from(area.width).max(1));
    Paragraph::new(rows.into_iter().map(Line::from).collect::<Vec<_>>())
}

fn text(text: &mut TextPane, area: Rect) -> Paragraph<'static> {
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
