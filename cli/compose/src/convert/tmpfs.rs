//! Converts `tmpfs` of a service.

use skep_model::units::parse_bytes;
use skep_model::{Mount, MountKind};

use crate::reader::{Diagnostics, Field};
use crate::words::octal;

/// Reads items like `/run` and `/run:size=64m,mode=755,exec`.
pub(super) fn tmpfs(field: &Field<'_>, out: &mut Diagnostics) -> Vec<Mount> {
    let mut mounts = Vec::new();
    for item in field.items(out) {
        let Some(text) = item.text(out) else { continue };
        let (target, options) = text.split_once(':').unwrap_or((&text, ""));
        let (mut size_bytes, mut mode, mut read_only) = (None, None, false);
        let mut others = Vec::new();
        for option in options.split(',').filter(|option| !option.is_empty()) {
            let (name, value) = option.split_once('=').unwrap_or((option, ""));
            let read = match name {
                "size" => parse_bytes(value).map(|bytes| size_bytes = Some(bytes)),
                "mode" => octal(value).map(|bits| mode = Some(bits)),
                "ro" => {
                    read_only = true;
                    Ok(())
                }
                "rw" | "noexec" | "nosuid" | "nodev" => Ok(()),
                _ => {
                    others.push(option.to_owned());
                    Ok(())
                }
            };
            read.unwrap_or_else(|message| item.refuse(out, message));
        }
        mounts.push(Mount {
            target: target.to_owned(),
            kind: MountKind::Tmpfs { size_bytes, mode, options: others },
            read_only,
        });
    }
    mounts
}
