//! Prints the results as a table.

use std::fmt::Write as _;
use std::io::{self, Write};

use crate::row::Row;
use crate::samples::Samples;
use crate::sides::SKEP;
use crate::suite::Outcome;
use crate::unit::Unit;

const HEAD: [&str; 6] = ["measure", "side", "median", "Skep's ratio", "bound", "verdict"];

/// Prints all results as one table, followed by how each was measured.
pub fn print(out: &mut impl Write, outcome: &Outcome) -> io::Result<()> {
    writeln!(
        out,
        "{}\nload at start {}, at end {}\n",
        outcome.machine, outcome.load_start, outcome.load_end
    )?;
    for (name, version) in &outcome.versions {
        writeln!(out, "{name}: {version}")?;
    }
    writeln!(out)?;
    if !outcome.rows.is_empty() {
        table(out, &outcome.rows)?;
    }
    for row in &outcome.rows {
        writeln!(out, "{} ({}): {}", row.title, row.name, row.method)?;
    }
    outcome.notes.iter().try_for_each(|note| writeln!(out, "{note}"))
}

fn table(out: &mut impl Write, rows: &[Row]) -> io::Result<()> {
    let lines: Vec<[String; 6]> =
        [HEAD.map(str::to_owned)].into_iter().chain(rows.iter().flat_map(cells)).collect();
    let width =
        |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or_default();
    let widths: Vec<usize> = (0..HEAD.len()).map(width).collect();
    for (number, line) in lines.iter().enumerate() {
        writeln!(out, "{}", padded(line, &widths))?;
        if number == 0 {
            writeln!(
                out,
                "{}",
                widths.iter().map(|&width| "-".repeat(width)).collect::<Vec<_>>().join("-|-")
            )?;
        }
    }
    writeln!(out)
}

/// A line for each side that was measured, or that a bound needs.
fn cells(row: &Row) -> Vec<[String; 6]> {
    let measured = row.measured.sides().iter().map(|(side, samples)| (*side, shown(row.unit, samples)));
    let missing =
        row.bounds.iter().map(|bound| bound.side()).filter(|side| row.measured.median(side).is_none());
    let line = |(side, median): (&str, String)| {
        let title = if side == SKEP { row.title } else { "" };
        let ratio = match row.ratio(side).filter(|_| side != SKEP) {
            Some(ratio) if (0.0..0.5).contains(&ratio) => format!("1/{:.1}", 1.0 / ratio),
            Some(ratio) => format!("{ratio:.2}"),
            None => String::new(),
        };
        let bound = row.bounds.iter().copied().find(|bound| bound.side() == side);
        let verdict = bound
            .and_then(|bound| row.verdict(bound))
            .map_or("", |holds| if holds { "holds" } else { "MISSED" });
        let bound = bound.map(|bound| row.bound_text(bound)).unwrap_or_default();
        [title.to_owned(), side.to_owned(), median, ratio, bound, verdict.to_owned()]
    };
    measured.chain(missing.map(|side| (side, "not measured".to_owned()))).map(line).collect()
}

fn shown(unit: Unit, samples: &Samples) -> String {
    let number = |value: f64| unit.number(value);
    let mut text = format!("{} {}", number(samples.median()), unit.sign());
    let count = samples.all().len();
    if count > 1 {
        // Writing to a String cannot fail.
        let _ = write!(text, " [{}..{}] n={count}", number(samples.min()), number(samples.max()));
    }
    text
}

fn padded(line: &[String; 6], widths: &[usize]) -> String {
    let cells = line.iter().zip(widths).map(|(cell, width)| format!("{cell:<width$}"));
    cells.collect::<Vec<_>>().join(" | ").trim_end().to_owned()
}
