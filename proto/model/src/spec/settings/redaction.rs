//! Replaces the values that the roles view and operate may not read.

use crate::{Labels, Mount, MountKind};

/// What stands in place of such a value.
pub const HIDDEN: &str = "(hidden)";

pub(super) fn variables(environment: &mut [String]) {
    for entry in environment {
        if let Some((name, _)) = entry.split_once('=') {
            *entry = format!("{name}={HIDDEN}");
        }
    }
}

pub(super) fn values(map: &mut Labels) {
    for value in map.values_mut() {
        hide(value);
    }
}

/// The options of a volume hold the password of a file server.
pub(super) fn volume_options(mounts: &mut [Mount]) {
    for mount in mounts {
        if let MountKind::Volume(volume) = &mut mount.kind
            && let Some(options) = volume.options.get_mut("o")
        {
            hide(options);
        }
    }
}

fn hide(value: &mut String) {
    if !value.is_empty() {
        *value = HIDDEN.into();
    }
}
