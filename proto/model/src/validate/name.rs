//! Validation of the names of services, networks and stacks.

use crate::{Invalid, limits};

/// Checks the name of a network or the like: at most 63 bytes of letters, digits, `-` and `_`, with a letter
/// or digit at both ends.
///
/// # Errors
/// An error for the field `path`, with what to change.
pub fn validate_name(path: &str, name: &str) -> Result<(), Invalid> {
    validate_name_within(path, name, limits::NAME_BYTES_MAX)
}

/// The same for the full name of a service, which may be longer. In a stack it may have dots, as in Compose.
pub(super) fn validate_service_name(path: &str, name: &str, is_in_stack: bool) -> Result<(), Invalid> {
    let check = |name: &str| validate_name_within(path, name, limits::SERVICE_NAME_BYTES_MAX);
    if !is_in_stack {
        return check(name);
    }
    let Some((_, ending)) = name.rsplit_once('.') else { return check(name) };
    if name.contains("..") || check(&name.replace('.', "-")).is_err() {
        // This fails too, and its message quotes the name as the user wrote it.
        return check(name);
    }
    if ["run", "pre_start"].contains(&ending) || ending.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(Invalid::new(
            path,
            format!("'{name}' would be taken for a task: do not end it with .{ending}"),
        ));
    }
    Ok(())
}

fn validate_name_within(path: &str, name: &str, bytes_max: usize) -> Result<(), Invalid> {
    if name.is_empty() {
        return Err(Invalid::new(path, "a name is required"));
    }
    if name.len() > bytes_max {
        let reason = format!(
            "'{name}' has {} characters, a name has at most {bytes_max}: choose a shorter one",
            name.len()
        );
        return Err(Invalid::new(path, reason));
    }
    let edge = |character: Option<char>| character.is_some_and(|c| c.is_ascii_alphanumeric());
    let inner = |character: char| character.is_ascii_alphanumeric() || character == '-' || character == '_';
    if edge(name.chars().next()) && edge(name.chars().last()) && name.chars().all(inner) {
        return Ok(());
    }
    let reason = format!(
        "'{name}' is not a name: use letters, digits, '-' and '_', with a letter or digit at both ends"
    );
    Err(Invalid::new(path, reason))
}

/// Checks the name of a stack. The names of its services start with it.
///
/// # Errors
/// An error that says what to change.
pub fn validate_stack_name(name: &str) -> Result<(), Invalid> {
    validate_name("name", name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_service_of_a_stack_may_have_dots_unless_it_looks_like_a_task() {
        let is_valid = |name, is_in_stack| validate_service_name("name", name, is_in_stack).is_ok();
        assert!(is_valid("siem_wazuh.manager", true) && !is_valid("wazuh.manager", false));
        for bad in ["shop_web.1", "shop_web.run", "shop_a..b", "shop_web.", "shop_a.b c"] {
            assert!(!is_valid(bad, true), "{bad}");
        }
    }

    #[test]
    fn good_and_bad_names() {
        for good in ["a", "web", "web-1", "my__app", "A0"] {
            assert!(validate_name("name", good).is_ok(), "{good}");
        }
        for bad in ["", "-a", "a-", "a.b", "a b", "ä", &"x".repeat(64)] {
            assert!(validate_name("name", bad).is_err(), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn no_text_panics(text in ".{0,80}") {
            let _ = validate_name("name", &text);
        }
    }
}
