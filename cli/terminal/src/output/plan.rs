//! Prints the steps of a plan or a comparison.

use clap::Args;
use serde::Serialize;
use skep_client::Failure;
use skep_rest::{PlanStep, SettingChange};

use super::colour::{Colour, GREEN, RED, YELLOW, stdout_has_colours};
use super::{inspected, line, one_line};

/// How a plan is printed.
#[derive(Clone, Debug, Default, Args)]
pub struct PlanFlags {
    /// Print the plan as 'json', or through a template like '{{.BaseRevision}}'.
    #[arg(long, value_name = "FORMAT")]
    pub format: Option<String>,
    /// Show the values of environment variables, which may be passwords. Contents of secrets are never shown.
    #[arg(long)]
    pub show_values: bool,
}

impl PlanFlags {
    /// Removes the values that may be passwords, unless they are asked for. Plans end up in the logs of CI.
    pub fn hide(&self, steps: &mut [PlanStep]) {
        steps.iter_mut().filter(|_| !self.show_values).for_each(PlanStep::hide_values);
    }

    /// Prints `whole` in the format that is asked for, or else the steps and a last line.
    pub fn print(&self, whole: &impl Serialize, steps: &[PlanStep], last: &str) -> Result<(), Failure> {
        if self.format.is_some() {
            let value = serde_json::to_value(whole)
                .map_err(|error| Failure::operation("cannot print the plan", error))?;
            return inspected(vec![value], self.format.as_deref());
        }
        lines(steps, stdout_has_colours()).into_iter().try_for_each(line)?;
        line(last)
    }
}

/// `2 to create, 1 to update`; none if nothing changes.
pub fn plan_counts(steps: &[PlanStep]) -> Option<String> {
    let counts = ["create", "update", "remove"]
        .map(|action| (steps.iter().filter(|it| it.action == action).count(), action));
    let mut parts: Vec<String> =
        counts.iter().filter(|it| it.0 > 0).map(|(count, action)| format!("{count} to {action}")).collect();
    let dangers = steps.iter().flat_map(PlanStep::all_dangers).count();
    parts.extend((dangers > 0).then(|| format!("{dangers} dangerous")));
    (!parts.is_empty()).then(|| parts.join(", "))
}

fn lines(steps: &[PlanStep], coloured: bool) -> Vec<String> {
    let paint = |colour: Colour, text: String| {
        if coloured { colour.on(&one_line(&text)) } else { one_line(&text).into_owned() }
    };
    let mut lines = Vec::new();
    for step in steps.iter().filter(|step| step.action != "keep" || !step.notes.is_empty()) {
        let head = format!("{} {} {}", step.action, step.kind, step.name);
        lines.push(match step.action.as_str() {
            "create" => paint(GREEN, format!("+ {head}")),
            "remove" => paint(RED, format!("- {head}")),
            "update" => paint(YELLOW, format!("~ {head}")),
            _ => format!("  {head}"),
        });
        lines.extend(step.all_dangers().map(|danger| paint(RED, format!("    ! {danger}"))));
        lines.extend(step.changes.iter().map(|change| {
            let (colour, text) = setting(change);
            paint(colour, text)
        }));
        lines.extend(step.notes.iter().map(|note| format!("    {}", one_line(note))));
        lines.push(String::new());
    }
    lines
}

fn setting(change: &SettingChange) -> (Colour, String) {
    let name = format!("{} {}", change.field, change.item);
    let (name, by_hand) =
        (name.trim_end(), if change.by_hand { "  (undoes a change made by hand)" } else { "" });
    match (&change.before, &change.after) {
        (Some(before), Some(after)) => (YELLOW, format!("    ~ {name}: {before} -> {after}{by_hand}")),
        (Some(before), None) => (RED, format!("    - {name}: {before}{by_hand}")),
        (None, after) => (GREEN, format!("    + {name}: {}{by_hand}", after.as_deref().unwrap_or_default())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_hidden_and_text_stays_text() {
        let change = |field: &str, sensitive| SettingChange {
            field: field.into(),
            before: Some("old".into()),
            after: Some("new\x1b[2J".into()),
            sensitive,
            ..SettingChange::default()
        };
        let (action, kind, name) = ("update".into(), "service".into(), "web".into());
        let changes = vec![change("environment", true), change("user", false)];
        let mut steps = [PlanStep {
            action,
            kind,
            name,
            changes,
            dangers: vec!["Careful.".into()],
            ..PlanStep::default()
        }];
        PlanFlags::default().hide(&mut steps);
        let plain = lines(&steps, false);
        assert_eq!(
            plain[..3],
            ["~ update service web", "    ! Careful.", "    ~ environment: (hidden) -> (hidden)"]
        );
        assert!(!plain[3].contains('\x1b') && lines(&steps, true)[1].starts_with("\x1b[1;31m"));
        assert_eq!(plan_counts(&steps).unwrap(), "1 to update, 1 dangerous");
    }
}
