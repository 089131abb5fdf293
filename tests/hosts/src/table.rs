//! The results of a run.

use std::fmt;

use anyhow::Result;

/// The result of each check in each row. It is shown in Markdown, with notes and errors below.
#[derive(Debug, Default)]
pub struct Table {
    cells: Vec<Cell>,
}

#[derive(Debug)]
struct Cell {
    row: &'static str,
    check: String,
    /// What was counted or seen, if anything.
    result: Result<String>,
}

impl Table {
    /// Whether something was checked, and nothing has failed.
    pub fn has_passed(&self) -> bool {
        !self.cells.is_empty() && self.cells.iter().all(|cell| cell.result.is_ok())
    }

    pub(crate) fn add(&mut self, row: &'static str, check: &str, result: Result<String>) {
        self.cells.push(Cell { row, check: check.to_owned(), result });
    }

    fn distinct<'a>(&'a self, part: impl Fn(&'a Cell) -> &'a str) -> Vec<&'a str> {
        let mut found = Vec::new();
        for name in self.cells.iter().map(part) {
            if !found.contains(&name) {
                found.push(name);
            }
        }
        found
    }

    fn word(&self, row: &str, check: &str) -> &'static str {
        let cell = self.cells.iter().find(|cell| cell.row == row && cell.check == check);
        cell.map_or("", |cell| if cell.result.is_ok() { "ok" } else { "FAILED" })
    }
}

impl fmt::Display for Table {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.cells.is_empty() {
            return writeln!(out, "Nothing was run: these rows have none of these checks.");
        }
        let checks = self.distinct(|cell| &cell.check);
        writeln!(out, "| {:9} | {} |\n|---|{}", "hosts", checks.join(" | "), "---|".repeat(checks.len()))?;
        for row in self.distinct(|cell| cell.row) {
            let words = checks.iter().map(|check| format!("{:1$}", self.word(row, check), check.len()));
            writeln!(out, "| {row:9} | {} |", words.collect::<Vec<_>>().join(" | "))?;
        }
        writeln!(out)?;
        self.cells.iter().try_for_each(|Cell { row, check, result }| match result {
            Ok(note) if note.is_empty() => Ok(()),
            Ok(note) => writeln!(out, "{row} {check}: {note}"),
            Err(error) => writeln!(out, "{row} {check} FAILED: {error:#}"),
        })
    }
}
