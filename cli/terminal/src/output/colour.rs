//! Colours for a terminal. Nothing else gets any, and `NO_COLOR` turns them off (<https://no-color.org>).

use std::io::IsTerminal;

/// Ends a colour.
const RESET: &str = "\x1b[0m";

/// A colour, as the parameter of the terminal's control sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Colour(&'static str);

pub(super) const RED: Colour = Colour("1;31");
pub(super) const GREEN: Colour = Colour("32");
pub(super) const YELLOW: Colour = Colour("1;33");
/// Colours that tell names apart. Red and yellow are for errors and warnings.
const NAMES: [Colour; 5] = [Colour("36"), Colour("32"), Colour("35"), Colour("34"), Colour("96")];

impl Colour {
    pub(super) fn on(self, text: &str) -> String {
        format!("\x1b[{}m{text}{RESET}", self.0)
    }
}

/// Whether standard output gets colours.
pub fn stdout_has_colours() -> bool {
    std::io::stdout().is_terminal() && are_wanted()
}

/// Whether standard error gets colours.
pub fn stderr_has_colours() -> bool {
    std::io::stderr().is_terminal() && are_wanted()
}

fn are_wanted() -> bool {
    let variable = |name: &str| std::env::var_os(name).unwrap_or_default();
    variable("NO_COLOR").is_empty() && variable("TERM") != "dumb"
}

/// The text in a colour that depends on the name, so that lines of one origin look alike.
pub fn by_name(name: &str, text: &str) -> String {
    let sum = name.bytes().fold(0_usize, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
    NAMES.get(sum % NAMES.len()).map_or_else(|| text.to_owned(), |colour| colour.on(text))
}

/// Colours what stands before the first colon: it says what kind of message this is.
pub(super) fn prefix(text: &str, colour: Colour) -> String {
    match text.split_once(": ") {
        Some((prefix, rest)) if !prefix.contains('\n') => {
            format!("{} {rest}", colour.on(&format!("{prefix}:")))
        }
        _ => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_prefix_has_a_colour() {
        let reported = "Error response from daemon: no such service: web";
        assert_eq!(
            prefix(reported, RED),
            "\x1b[1;31mError response from daemon:\x1b[0m no such service: web"
        );
        assert_eq!(prefix("two\nlines: here", RED), "two\nlines: here");
        assert_eq!(prefix("nothing", RED), "nothing");
    }

    #[test]
    fn a_name_keeps_its_colour() {
        assert_eq!(by_name("web.1", "x"), by_name("web.1", "x"));
        let all: std::collections::BTreeSet<_> =
            (1..20).map(|slot| by_name(&format!("web.{slot}"), "x")).collect();
        assert_eq!(all.len(), NAMES.len());
    }
}
