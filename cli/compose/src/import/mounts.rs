//! Writes the mounts of a service.

use skep_model::STACK_LABEL;
use skep_model::units::exact_size;

use super::declared::Declarations;
use super::section::{IntoYaml, Section, mode};
use crate::render::JsonFields;
use crate::yaml::Node;

/// Writes a mount, in the short form if that says all. One of an unknown type stays where it is.
pub(super) fn mount(found: &mut JsonFields, declared: &mut Declarations<'_>) -> Option<Node> {
    let kind = found.one_of("Type", &["bind", "volume", "tmpfs"])?;
    found.ignore(&["Consistency"]);
    let source = found.text("Source");
    let source = if kind == "volume" { source.map(|name| volume(&name, found, declared)) } else { source };
    let target = found.text("Target").unwrap_or_default();
    let read_only = found.is_true("ReadOnly");
    let options = options(&kind, found);
    let is_path = |text: &String| text.starts_with('/') == (kind == "bind") && !text.contains(':');
    if options == Section::default() && kind != "tmpfs" && !target.contains(':') && source.iter().all(is_path)
    {
        let source = source.map(|source| format!("{source}:")).unwrap_or_default();
        let suffix = if read_only { ":ro" } else { "" };
        if !(source.is_empty() && read_only) {
            return format!("{source}{target}{suffix}").into_yaml();
        }
        return long(&kind, None, target, read_only, options).into_yaml();
    }
    long(&kind, source, target, read_only, options).into_yaml()
}

fn long(kind: &str, source: Option<String>, target: String, read_only: bool, options: Section) -> Section {
    let mut section = Section::default();
    section.put("type", kind);
    section.put("source", source);
    section.put("target", target);
    section.put("read_only", read_only);
    section.put(kind, options);
    section
}

/// Declares a volume with the settings that it gets when it is created. Returns its key.
fn volume(name: &str, found: &mut JsonFields, declared: &mut Declarations<'_>) -> String {
    let own = found.within("VolumeOptions", |options| {
        let mut labels = options.labels("Labels");
        let stack = labels.remove(STACK_LABEL);
        let mut settings = Section::default();
        options.within("DriverConfig", |driver| {
            settings.put("driver", driver.text("Name"));
            settings.put("driver_opts", driver.labels("Options"));
        });
        settings.put("labels", labels);
        // Settings are only allowed for a volume that the stack creates.
        (stack.is_some() || settings != Section::default()).then_some(settings)
    });
    declared.volume(name, own)
}

fn options(kind: &str, found: &mut JsonFields) -> Section {
    let mut section = Section::default();
    match kind {
        "bind" => found.within("BindOptions", |options| {
            section.put("propagation", options.text("Propagation").filter(|word| word != "rprivate"));
            let recursive = [
                ("NonRecursive", "disabled"),
                ("ReadOnlyNonRecursive", "writable"),
                ("ReadOnlyForceRecursive", "readonly"),
            ];
            let word = recursive.into_iter().filter(|(name, _)| options.is_true(name)).map(|(_, word)| word);
            section.put("recursive", word.last());
            options.ignore(&["CreateMountpoint"]);
        }),
        "volume" => found.within("VolumeOptions", |options| {
            section.put("nocopy", options.is_true("NoCopy"));
            section.put("subpath", options.text("Subpath"));
        }),
        _ => found.within("TmpfsOptions", |options| {
            section.put("size", options.some_number("SizeBytes").map(exact_size));
            section.put("mode", options.some_number("Mode").map(mode));
        }),
    }
    section
}
