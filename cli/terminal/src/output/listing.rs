//! Prints lists of objects as a table, as JSON, or through a template.

use clap::Args;
use serde_json::{Map, Value};
use skep_client::Failure;

use super::escape::one_line;
use super::fit::fitted;
use super::print::line;
use super::{Template, padded};

/// Minimum width of a column, as in Docker's tables.
const COLUMN_WIDTH_MIN: usize = 10;
/// Spaces after the widest cell of a column.
const COLUMN_GAP: usize = 3;

/// Flags for the format of a list.
#[derive(Clone, Debug, Default, Args)]
pub struct ListingFlags {
    /// Format output: 'table', 'table TEMPLATE', 'json', or a template like '{{.Name}}'.
    #[arg(long, value_name = "FORMAT")]
    pub format: Option<String>,
    /// Only display IDs.
    #[arg(short, long)]
    pub quiet: bool,
    /// Whether cells stay whole even if the table is wider than the terminal.
    #[arg(skip)]
    pub whole: bool,
}

impl ListingFlags {
    /// The same flags for a list that `--no-trunc` keeps whole.
    pub fn with_whole(&self, whole: bool) -> Self {
        Self { whole, ..self.clone() }
    }

    /// Whether a program reads the output. Then no warnings are printed with it.
    pub fn is_for_programs(&self) -> bool {
        self.quiet || self.format.as_deref().is_some_and(|format| !format.starts_with("table"))
    }
}

/// One row: its fields by the names that `--format` uses. A field whose name starts with `_` only appears in
/// the table.
pub type Row = Vec<(&'static str, String)>;

/// A list of objects to print.
#[derive(Debug)]
pub struct Listing {
    /// Header and field name of each column.
    pub columns: &'static [(&'static str, &'static str)],
    pub rows: Vec<Row>,
    /// The field that `--quiet` prints.
    pub identity: &'static str,
}

impl Listing {
    /// Prints the list in the format that the flags ask for.
    pub fn print(&self, flags: &ListingFlags) -> Result<(), Failure> {
        if flags.quiet {
            return self.rows.iter().try_for_each(|row| line(value(row, self.identity)));
        }
        match flags.format.as_deref() {
            None | Some("table" | "") => {
                self.lines(if flags.whole { None } else { super::print::stdout_width() })
            }
            Some("json") => self.rows.iter().map(|row| Value::Object(object(row)).to_string()).collect(),
            Some(format) => self.through(format)?,
        }
        .into_iter()
        .try_for_each(line)
    }

    /// The table. It is changed only if it does not fit the width.
    fn lines(&self, width: Option<usize>) -> Vec<String> {
        let headers = self.columns.iter().map(|(header, _)| (*header).to_owned()).collect();
        let cells = |row: &Row| {
            self.columns.iter().map(|(_, field)| one_line(value(row, field)).into_owned()).collect()
        };
        let cells: Vec<Vec<String>> = std::iter::once(headers).chain(self.rows.iter().map(cells)).collect();
        let lines = aligned(&cells);
        match width {
            Some(width) if lines.iter().any(|line| line.trim_end().chars().count() > width) => {
                fitted(cells, width)
            }
            _ => lines,
        }
    }

    fn through(&self, format: &str) -> Result<Vec<String>, Failure> {
        let (table, format) = match format.strip_prefix("table ") {
            Some(rest) => (true, rest),
            None => (false, format),
        };
        let template = Template::strict(format)?;
        let lines = self.rows.iter().map(|row| template.render(&Value::Object(object(row))));
        let lines: Vec<String> = lines.collect::<Result<_, _>>()?;
        if !table {
            return Ok(lines);
        }
        let headers = self.columns.iter().map(|(header, field)| ((*field).to_owned(), Value::from(*header)));
        // There can be more fields than columns.
        let header = Template::parse(format)?.render(&Value::Object(headers.collect()))?;
        let split = |text: String| text.split('\t').map(str::to_owned).collect();
        Ok(aligned(&std::iter::once(header).chain(lines).map(split).collect::<Vec<_>>()))
    }
}

fn value<'r>(row: &'r Row, field: &str) -> &'r str {
    row.iter().find(|(name, _)| *name == field).map_or("", |(_, value)| value)
}

fn object(row: &Row) -> Map<String, Value> {
    let fields = row.iter().filter(|(field, _)| !field.starts_with('_'));
    fields.map(|(field, value)| ((*field).to_owned(), Value::from(value.clone()))).collect()
}

/// Pads all cells of a row except the last to the width of their columns.
fn aligned(lines: &[Vec<String>]) -> Vec<String> {
    let columns = lines.iter().map(Vec::len).max().unwrap_or_default();
    let width = |column: usize| {
        let cells = lines.iter().filter(|line| line.len() > column + 1).filter_map(|line| line.get(column));
        cells.map(|cell| cell.chars().count() + COLUMN_GAP).max().unwrap_or_default().max(COLUMN_WIDTH_MIN)
    };
    let widths: Vec<usize> = (0..columns).map(width).collect();
    let show = |cells: &Vec<String>| {
        let last = cells.len().saturating_sub(1);
        let cells =
            cells.iter().zip(&widths).enumerate().map(|(index, (cell, width))| {
                if index == last { cell.clone() } else { padded(cell, *width) }
            });
        cells.collect::<String>()
    };
    lines.iter().map(show).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing() -> Listing {
        Listing {
            columns: &[("ID", "ID"), ("NAME", "Name"), ("PORTS", "Ports")],
            rows: vec![
                vec![("ID", "abc".into()), ("Name", "a_longer_name".into()), ("Ports", String::new())],
                vec![("ID", "def".into()), ("Name", "web".into()), ("Ports", "*:80->80/tcp".into())],
            ],
            identity: "ID",
        }
    }

    #[test]
    fn columns_are_aligned_as_docker_aligns_them() {
        let wanted = [
            "ID        NAME            PORTS",
            "abc       a_longer_name   ",
            "def       web             *:80->80/tcp",
        ];
        assert_eq!(listing().lines(None), wanted);
        assert_eq!(listing().lines(Some(39)), wanted, "it fits");
        assert_eq!(listing().lines(Some(36))[1], "abc  a_longer_name");
    }

    #[test]
    fn a_name_is_no_line_of_the_table() {
        let rows = vec![vec![("ID", "a\nb".into()), ("Name", "\x1b[2J".into()), ("Ports", String::new())]];
        let lines = Listing { rows, ..listing() }.lines(None);
        assert_eq!(lines[1], "a\\nb      \\u001b[2J   ");
    }

    #[test]
    fn templates_know_the_fields() {
        assert_eq!(listing().through("{{.Name}}={{.ID}}").unwrap(), ["a_longer_name=abc", "web=def"]);
        assert_eq!(listing().through("table {{.ID}}\\t{{.Name}}").unwrap()[0], "ID        NAME");
        let failure = listing().through("{{.Nmae}}").unwrap_err().to_string();
        assert!(failure.contains("Nmae") && failure.contains("Ports"), "{failure}");
        let empty = Listing { rows: Vec::new(), ..listing() };
        assert_eq!(empty.through("{{.More}}").unwrap(), Vec::<String>::new());
    }

    #[test]
    fn a_column_can_have_any_width() {
        let mut wide = listing();
        wide.rows[0][1].1 = "x".repeat(70_000);
        for width in [None, Some(80)] {
            let lines = wide.lines(width);
            assert!(lines[2].len() > 70_000 && lines[2].ends_with(" *:80->80/tcp"));
        }
    }
}
