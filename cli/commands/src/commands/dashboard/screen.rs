//! The screen of a shell, as the page gets it.

use serde::Serialize;
use vt100::{Cell, Color};

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Screen {
    /// Where the page sends keys.
    shell: String,
    /// Each row is texts with their looks.
    rows: Vec<Vec<(String, CellStyle)>>,
    /// Whether the program wants the other codes for arrow keys.
    application_keys: bool,
    /// Whether it wants marks around pasted text.
    bracketed_paste: bool,
}

/// The colours are values of CSS.
#[derive(PartialEq, Serialize)]
struct CellStyle {
    colour: String,
    ground: String,
    bold: bool,
    underline: bool,
}

impl Screen {
    pub(super) fn of(shell: &str, screen: &vt100::Screen) -> Self {
        Self {
            shell: shell.to_owned(),
            rows: (0..screen.size().0.get()).map(|number| row(screen, number)).collect(),
            application_keys: screen.application_cursor(),
            bracketed_paste: screen.bracketed_paste(),
        }
    }
}

fn row(screen: &vt100::Screen, number: u16) -> Vec<(String, CellStyle)> {
    let cursor = (!screen.hide_cursor() && screen.scrollback() == 0).then(|| screen.cursor_position());
    let mut runs: Vec<(String, CellStyle)> = Vec::new();
    for column in 0..screen.size().1.get() {
        let Some(cell) = screen.cell(number, column).filter(|cell| !cell.is_wide_continuation()) else {
            continue;
        };
        let text = if cell.has_contents() { cell.contents() } else { " " };
        let look = look(cell, cursor == Some((number, column)));
        match runs.last_mut() {
            Some((run, same)) if *same == look => run.push_str(text),
            _ => runs.push((text.to_owned(), look)),
        }
    }
    runs
}

fn look(cell: &Cell, is_cursor: bool) -> CellStyle {
    let (front, back) = (css(cell.fgcolor(), 7), css(cell.bgcolor(), 0));
    let (colour, ground) = if cell.inverse() == is_cursor { (front, back) } else { (back, front) };
    CellStyle { colour, ground, bold: cell.bold(), underline: cell.underline() }
}

/// Of xterm's 256 colours, the first 16 come from the style sheet. A cube of 6 by 6 by 6 and 24 greys follow.
fn css(colour: Color, default: u8) -> String {
    let level = |step: u8| if step == 0 { 0 } else { 55 + 40 * step };
    let [red, green, blue] = match colour {
        Color::Default => return format!("var(--t{default})"),
        Color::Idx(number @ ..16) => return format!("var(--t{number})"),
        Color::Idx(number @ 232..) => [8 + 10 * (number - 232); 3],
        Color::Idx(number) => [36, 6, 1].map(|place| level((number - 16) / place % 6)),
        Color::Rgb(red, green, blue) => [red, green, blue],
    };
    format!("#{red:02x}{green:02x}{blue:02x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_runs_of_one_look_with_the_cursor() {
        let mut terminal = vt100::Parser::default();
        terminal.process("a日\x1b[31mbc\x1b[38;5;208md\x1b[38;5;255me".as_bytes());
        let row = row(terminal.screen(), 0);
        let runs: Vec<_> = row.iter().map(|(text, look)| (text.as_str(), look.colour.as_str())).collect();
        assert_eq!(
            runs[..5],
            [
                ("a日", "var(--t7)"),
                ("bc", "var(--t1)"),
                ("d", "#ff8700"),
                ("e", "#eeeeee"),
                (" ", "var(--t0)")
            ]
        );
    }
}
