//! Expands the items of `volumes` of a service.

use skep_model::Propagation;

use super::LoadOptions;
use crate::caller::Dialect;
use crate::problem::Diagnostics;
use crate::yaml::{Node, NodeKind};

/// Mount options that have no meaning here: SELinux labels, and cache modes of Docker Desktop.
const WITHOUT_MEANING: [&str; 5] = ["z", "Z", "cached", "delegated", "consistent"];

/// Expands the items of `volumes`, and makes paths on the node absolute.
pub(super) fn mounts(node: &mut Node, options: LoadOptions<'_>, path: &str, out: &mut Diagnostics) {
    let NodeKind::Sequence(items) = &mut node.kind else { return };
    for (index, item) in items.iter_mut().enumerate() {
        let path = format!("{path}[{index}]");
        if let Some(text) = item.scalar().map(|scalar| scalar.text.clone()) {
            if options.is_open(&text) {
                continue;
            }
            match short(&text, item, &path, out) {
                Ok(long) => *item = with_host_path(long, options),
                Err(message) => out.refuse(item.at, &path, message),
            }
        }
        normalize(item, options, &path, out);
    }
}

/// Expands `[SOURCE:]TARGET[:OPTIONS]`.
fn short(text: &str, item: &Node, path: &str, out: &mut Diagnostics) -> Result<Node, String> {
    if is_windows_path(text) {
        return Err(format!(
            "'{text}' starts with a Windows path, but containers run on Linux: write the path on the node, like /data"
        ));
    }
    let parts: Vec<&str> = text.split(':').collect();
    let (source, target, options) = match parts.as_slice() {
        [target] => ("", *target, ""),
        [source, target] => (*source, *target, ""),
        [source, target, options] => (*source, *target, *options),
        _ => return Err(format!("'{text}' is not [SOURCE:]TARGET[:ro]")),
    };
    if target.is_empty() {
        return Err(format!("'{text}': the path in the container is missing"));
    }
    if source.is_empty() && parts.len() > 1 {
        let why = "there is nothing before the colon: is a variable not set?";
        return Err(format!("'{text}': the volume or path is missing: {why}"));
    }
    let of_node = source.starts_with(['.', '/', '~']);
    let word = |text: &str| Node::text(item.at, text);
    let switch = || Node::plain(item.at, "true");
    let mut entries = vec![("type", word(if of_node { "bind" } else { "volume" }))];
    if !source.is_empty() {
        entries.push(("source", word(source)));
    }
    entries.push(("target", word(target)));
    for option in options.split(',').filter(|option| !option.is_empty()) {
        match option {
            "ro" => entries.push(("read_only", switch())),
            "nocopy" if !of_node => {
                entries.push(("volume", Node::mapping(item.at, [("nocopy", switch())])));
            }
            spread if of_node && spread.parse::<Propagation>().is_ok() => {
                entries.push(("bind", Node::mapping(item.at, [("propagation", word(spread))])));
            }
            "rw" => {}
            nothing if WITHOUT_MEANING.contains(&nothing) => {}
            other => out.warn(item.at, path, format!("the option '{other}' has no effect")),
        }
    }
    Ok(Node::mapping(item.at, entries))
}

/// For Compose, the short form of a bind mount asks for a missing directory to be created.
fn with_host_path(mut mount: Node, options: LoadOptions<'_>) -> Node {
    let at = mount.at;
    if options.caller.dialect == Dialect::Compose
        && mount.text_at("type") == Some("bind")
        && let Some(bind) = mount.get_or_insert("bind", Node::mapping(at, []))
    {
        bind.get_or_insert("create_host_path", Node::plain(at, "true"));
    }
    mount
}

/// Whether a text starts with a drive, as in `C:\\data` or `c:/data`.
fn is_windows_path(text: &str) -> bool {
    matches!(text.as_bytes(), [drive, b':', b'\\' | b'/', ..] if drive.is_ascii_alphabetic())
        && text.matches(':').count() > 1
}

/// Replaces alternative keys of the long form with the usual ones, and makes paths absolute.
fn normalize(item: &mut Node, options: LoadOptions<'_>, path: &str, out: &mut Diagnostics) {
    let is_bind = item.text_at("type") == Some("bind");
    for entry in item.entries_mut() {
        let long = match entry.key.as_str() {
            "src" => "source",
            "dst" => "target",
            _ => entry.key.as_str(),
        };
        entry.key = long.to_owned();
        let NodeKind::Scalar(scalar) = &mut entry.value.kind else { continue };
        if options.is_open(&scalar.text) || scalar.text.starts_with("{{") || scalar.is_null() {
            continue;
        }
        if is_bind && entry.key == "source" {
            let is_relative = !scalar.text.starts_with(['/', '~']);
            scalar.text = options.caller.absolute(&scalar.text);
            out.relative_sources.extend(is_relative.then(|| scalar.text.clone()));
        }
        if entry.key == "target" && !scalar.text.starts_with('/') {
            let text = scalar.text.trim_start_matches("./");
            let absolute = format!("/{text}");
            out.warn(entry.value.at, path, format!("'{text}' is not an absolute path: '{absolute}' is used"));
            scalar.text = absolute;
        }
    }
}
