//! The directives at the top of a file, such as `# escape=`.

use crate::lines::Lines;
use crate::problem::Problem;
use crate::span::is_blank;

/// Reads the directives and leaves the lines at the first one that is none.
pub(crate) fn read(lines: &mut Lines<'_>) -> Result<(), Problem> {
    let mut seen = Vec::new();
    while let Some((name, value)) = lines.peek().and_then(directive) {
        lines.raw();
        if seen.contains(&name) {
            return Err(Problem::new(lines.start(), format!("the directive {name} stands here twice")));
        }
        if name == "syntax" && !value.contains("dockerfile") {
            let message = format!("Skep does not support the frontend {value}: it reads Dockerfiles itself");
            return Err(Problem::new(lines.start(), message));
        }
        if name == "escape" {
            lines.escape = match value {
                "\\" => '\\',
                "`" => '`',
                _ => {
                    let message = format!("the escape character must be \\ or `, not {value:?}");
                    return Err(Problem::new(lines.start(), message));
                }
            };
        }
        seen.push(name);
    }
    Ok(())
}

fn directive(line: &str) -> Option<(&'static str, &str)> {
    let (name, value) = line.trim_start().strip_prefix('#')?.split_once('=')?;
    let value = value.trim_matches(is_blank);
    let known =
        ["syntax", "escape", "check"].into_iter().find(|known| known.eq_ignore_ascii_case(name.trim()))?;
    (!value.is_empty()).then_some((known, value))
}
