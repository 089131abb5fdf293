//! Lays out the table of nodes, services or tasks.

use ratatui::layout::{Alignment, Constraint, Rect};
use ratatui::style::{Style, Stylize};
use ratatui::text::Line;
use ratatui::widgets::{self, Table};
use skep_model::units::binary_size;
use skep_terminal::output::{ellipsis, one_line};

use super::swarm::Row;
use super::view::{SortKey, Tab, View};

/// Narrower terminals give the room of network and disk to the note, unless the rows are sorted by them.
const WIDTH_FOR_RATES: u16 = 110;
/// Narrower terminals show the image only below the table.
const WIDTH_FOR_IMAGES: u16 = 140;

#[derive(Clone, Copy)]
enum Column {
    Name,
    State,
    Place,
    Restarts,
    Amount(SortKey),
    About,
    Note,
}

pub(super) fn table(rows: &[Row], chosen: usize, view: &View, area: Rect) -> Table<'static> {
    let mut left = usize::from(area.width);
    let sized = |column: Column| {
        let width = column.width(rows, usize::from(area.width)).min(left);
        left = left.saturating_sub(width + 1);
        (column, width)
    };
    let columns: Vec<_> = columns(view, area.width).into_iter().map(sized).collect();
    let header = columns.iter().map(|(column, width)| column.cell(&column.title(view), *width));
    let height = usize::from(area.height.saturating_sub(1)).max(1);
    let page = rows.iter().enumerate().skip(chosen / height * height).take(height).map(|(at, row)| {
        let cells = columns
            .iter()
            .map(|(column, width)| column.cell(&column.text(row), *width).style(column.style(row)));
        if at == chosen { widgets::Row::new(cells).reversed() } else { widgets::Row::new(cells) }
    });
    let widths = columns.iter().map(|(_, width)| Constraint::Length(*width as u16));
    Table::new(page, widths).header(widgets::Row::new(header).bold())
}

fn columns(view: &View, width: u16) -> Vec<Column> {
    let mut all = vec![Column::Name, Column::State, Column::Place];
    if view.tab == Tab::Routes {
        return [all, vec![Column::Note]].concat();
    }
    all.extend((view.tab != Tab::Nodes).then_some(Column::Restarts));
    all.extend([SortKey::Cpu, SortKey::Memory].map(Column::Amount));
    let rates = [SortKey::Network, SortKey::Disk].into_iter();
    all.extend(rates.filter(|order| width >= WIDTH_FOR_RATES || view.order == *order).map(Column::Amount));
    all.extend((view.tab == Tab::Nodes || width >= WIDTH_FOR_IMAGES).then_some(Column::About));
    all.push(Column::Note);
    all
}

impl Column {
    fn title(self, view: &View) -> String {
        let title = match (self, view.tab) {
            (Self::Name | Self::Amount(SortKey::Name), _) => "NAME",
            (Self::State, _) => "STATE",
            (Self::Place, Tab::Tasks) => "NODE",
            (Self::Place, _) => "TASKS",
            (Self::Restarts, _) => "RESTARTS",
            (Self::Amount(SortKey::Cpu), _) => "CPUS",
            (Self::Amount(SortKey::Memory), _) => "MEMORY",
            (Self::Amount(SortKey::Network), _) => "NET/S",
            (Self::Amount(SortKey::Disk), _) => "DISK/S",
            (Self::About, Tab::Nodes) => "ROLE",
            (Self::About, _) => "IMAGE",
            (Self::Note, _) => "NOTE",
        };
        let is_sorted = matches!(self, Self::Amount(order) if order == view.order);
        format!("{}{title}", if is_sorted { "▼" } else { "" })
    }

    fn width(self, rows: &[Row], screen: usize) -> usize {
        let widest = || rows.iter().map(|row| self.text(row).chars().count()).max().unwrap_or(0).max(5);
        match self {
            Self::Name | Self::About => widest().min(screen / 4),
            Self::Place => widest().min(screen / 8),
            Self::State => widest().max(10),
            Self::Amount(SortKey::Cpu) => 5,
            Self::Restarts | Self::Amount(_) => 8,
            Self::Note => screen,
        }
    }

    fn text(self, row: &Row) -> String {
        match (self, row.load) {
            (Self::Name, _) => row.name.clone(),
            (Self::State, _) => row.state.clone(),
            (Self::Place, _) => row.place.clone(),
            (Self::Restarts, _) => row.restarts.to_string(),
            (Self::Amount(_), None) => "-".into(),
            (Self::Amount(SortKey::Cpu), Some(load)) if load.cpu >= 99.0 => format!("{:.0}", load.cpu),
            (Self::Amount(SortKey::Cpu), Some(load)) => format!("{:.2}", load.cpu),
            (Self::Amount(order), Some(load)) => binary_size(order.amount(load) as u64),
            (Self::About, _) => row.about.clone(),
            (Self::Note, _) => row.note.clone(),
        }
    }

    fn style(self, row: &Row) -> Style {
        match (self, row.state.as_str()) {
            (Self::State, "ok" | "ready" | "running" | "complete" | "scheduled") => Style::new(),
            (Self::State, "failing" | "failed" | "rejected" | "restarting" | "paused" | "down") => {
                Style::new().red()
            }
            (Self::State, _) => Style::new().yellow(),
            _ => Style::new(),
        }
    }

    fn cell(self, text: &str, width: usize) -> Line<'static> {
        let is_number = matches!(self, Self::Restarts | Self::Amount(_));
        Line::from(ellipsis(&one_line(text), width)).alignment(if is_number {
            Alignment::Right
        } else {
            Alignment::Left
        })
    }
}
