//! Words a message for people.

use skep_model::units::human_duration;
use skep_model::{Alert, Notice, without_colours};

const TITLE_BYTES_MAX: usize = 160;
/// Room for the last lines of a text.
const FOOT_BYTES: usize = 120;

/// One line, for the subject of a mail or the title of a notification.
pub(crate) fn title(notice: &Notice) -> String {
    let Some(first) = sorted(notice).first().map(|alert| headline(alert)) else { return "Skep: test".into() };
    let shown = first.get(..first.floor_char_boundary(TITLE_BYTES_MAX)).unwrap_or_default();
    let cut = if shown.len() < first.len() { "..." } else { "" };
    match notice.alerts.len() - 1 {
        0 => format!("Skep: {shown}{cut}"),
        more => format!("Skep: {shown}{cut} (and {more} more)"),
    }
}

/// The whole message in at most this many bytes. Causes and fixes are left out before any problem is.
pub(crate) fn text(notice: &Notice, bytes_max: usize) -> String {
    let (alerts, mut room) = (sorted(notice), bytes_max.saturating_sub(FOOT_BYTES));
    let mut fits = |text: &String| room.checked_sub(text.len()).inspect(|left| room = *left).is_some();
    let mut entries: Vec<String> =
        alerts.iter().map(|alert| headline(alert) + "\n\n").take_while(&mut fits).collect();
    let mut is_whole = entries.len() == alerts.len();
    for (entry, alert) in entries.iter_mut().zip(&alerts) {
        match Some(details(alert)).filter(&mut fits) {
            Some(details) => entry.insert_str(entry.len() - 1, &details),
            None => is_whole = false,
        }
    }
    let note = match alerts.len() - entries.len() {
        _ if alerts.is_empty() => "This is a test. Alerts will arrive here.\n".to_owned(),
        _ if is_whole => String::new(),
        0 => "\"skep doctor\" shows all causes and fixes.\n".to_owned(),
        more => format!("And {more} more, which \"skep alert ls\" shows.\n"),
    };
    format!("{}{note}Swarm {}", entries.concat(), notice.swarm)
}

/// Faults first, and resolved alerts last.
fn sorted(notice: &Notice) -> Vec<&Alert> {
    let mut alerts = Vec::from_iter(&notice.alerts);
    alerts.sort_by_key(|alert| (alert.ended_at.is_some(), !alert.is_fault));
    alerts
}

fn headline(alert: &Alert) -> String {
    let state = match alert {
        Alert { ended_at: Some(end), began_at, .. } if end == began_at => "NOTICE",
        Alert { ended_at: Some(_), .. } => "RESOLVED",
        Alert { is_fault: true, .. } => "FAULT",
        _ => "WARN",
    };
    one_line(&format!("{state} {}: {}", alert.place, alert.failed))
}

fn details(alert: &Alert) -> String {
    match alert.ended_at {
        Some(end) if end != alert.began_at => {
            format!("lasted: {}\n", human_duration(end.since(alert.began_at)).to_lowercase())
        }
        _ => format!("cause: {}\nfix: {}\n", one_line(&alert.cause), one_line(&alert.fix)),
    }
}

/// A container's output must not forge a line or a header, or turn the text around it backwards.
fn one_line(text: &str) -> String {
    without_colours(text).replace(
        |it: char| it.is_control() || matches!(it, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}'),
        " ",
    )
}
