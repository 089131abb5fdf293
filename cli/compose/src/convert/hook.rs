//! Converts `post_start` and `pre_stop`.

use skep_model::Hook;

use super::environment::environment;
use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};

pub(super) fn hooks(field: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> Vec<Hook> {
    field.items(out).iter().map(|item| hook(item, caller, out)).collect()
}

fn hook(item: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> Hook {
    let mut hook = Hook::default();
    for entry in item.entries(out) {
        match entry.key {
            "command" => hook.command = entry.command(caller.dialect, out),
            "user" => hook.user = entry.word(out).unwrap_or_default(),
            "working_dir" => hook.working_directory = entry.text(out).unwrap_or_default(),
            "environment" => hook.environment = environment(&entry, caller, out),
            _ => {}
        }
    }
    hook
}
