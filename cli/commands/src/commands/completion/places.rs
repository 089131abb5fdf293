//! Which arguments name which objects.

use clap::builder::ValueHint;
use clap::{Arg, Command};
use clap_complete::engine::ArgValueCompleter;

use super::names::{Names, ObjectKind};

/// The command tree with live names for all arguments that name an object, and with paths for those that name a
/// file.
pub(super) fn with_names(command: Command, names: &Names) -> Command {
    below(command, "", names)
}

fn below(command: Command, path: &str, names: &Names) -> Command {
    let command = command.mut_args(|argument| {
        let name = name_of(&argument);
        if matches!(name.as_str(), "FILE" | "DIR" | "PATH") && argument.get_value_hint() == ValueHint::Unknown
        {
            return argument.value_hint(ValueHint::AnyPath);
        }
        match kinds(path, argument.get_long(), &name) {
            [] => argument,
            kinds => argument.add(ArgValueCompleter::new(names.of(kinds))),
        }
    });
    command.mut_subcommands(|inner| {
        let path = format!("{path} {}", inner.get_name());
        below(inner, path.trim_start(), names)
    })
}

/// What help texts call the argument's first value, in the singular.
fn name_of(argument: &Arg) -> String {
    let shown = argument.get_value_names().and_then(|names| names.first()).map(ToString::to_string);
    let name = shown.unwrap_or_else(|| argument.get_id().as_str().to_uppercase());
    name.strip_suffix('S').map(str::to_owned).unwrap_or(name)
}

/// The kinds of objects that an argument can name.
fn kinds(path: &str, flag: Option<&str>, name: &str) -> &'static [ObjectKind] {
    let (noun, verb) = path.split_once(' ').unwrap_or(("", path));
    match (noun, verb, flag) {
        (_, _, Some("network" | "network-add" | "network-rm")) => &[ObjectKind::Network],
        ("service", _, Some("secret" | "secret-add" | "secret-rm")) => &[ObjectKind::Secret],
        ("service", _, Some("config" | "config-add" | "config-rm")) => &[ObjectKind::Config],
        ("service", _, Some("image")) => &[ObjectKind::Image],
        ("", "skep", Some("context")) | ("", "", Some("context")) => &[ObjectKind::Context],
        (_, _, Some("volumes-from")) => &[ObjectKind::Container],
        (_, _, Some(_)) => &[],
        ("secret", "inspect" | "rm" | "update", _) if name == "NAME" => &[ObjectKind::Secret],
        ("config", "inspect" | "rm" | "update", _) if name == "NAME" => &[ObjectKind::Config],
        ("", "inspect", _) => &[
            ObjectKind::Container,
            ObjectKind::Service,
            ObjectKind::Image,
            ObjectKind::Network,
            ObjectKind::Volume,
            ObjectKind::Node,
        ],
        ("", "logs" | "exec" | "restart" | "start" | "stop", _) => {
            &[ObjectKind::Container, ObjectKind::Service, ObjectKind::Stack]
        }
        ("", "why", _) => &[ObjectKind::Service, ObjectKind::Stack],
        ("container", "logs", _) => &[ObjectKind::Container],
        ("service", "scale", _) => &[ObjectKind::Scaled],
        ("context", "create", _) => &[],
        (_, "tag", _) if name == "SOURCE" => &[ObjectKind::Image],
        _ => match name {
            "SERVICE" => &[ObjectKind::Service],
            "NODE" => &[ObjectKind::Node],
            "STACK" => &[ObjectKind::Stack],
            "NETWORK" => &[ObjectKind::Network],
            "VOLUME" => &[ObjectKind::Volume],
            "CONTAINER" => &[ObjectKind::Container],
            "IMAGE" => &[ObjectKind::Image],
            "CONTEXT" => &[ObjectKind::Context],
            _ => &[],
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_name_what_their_command_works_on() {
        assert_eq!(kinds("service rm", None, "SERVICE"), [ObjectKind::Service]);
        assert_eq!(kinds("secret rm", None, "NAME"), [ObjectKind::Secret]);
        assert_eq!(kinds("secret create", None, "NAME"), []);
        assert_eq!(kinds("run", None, "IMAGE"), [ObjectKind::Image]);
        assert_eq!(kinds("run", Some("network"), "NETWORK"), [ObjectKind::Network]);
        assert_eq!(kinds("build", Some("secret"), "SECRET"), []);
        assert_eq!(
            kinds("stop", None, "CONTAINER"),
            [ObjectKind::Container, ObjectKind::Service, ObjectKind::Stack]
        );
    }
}
