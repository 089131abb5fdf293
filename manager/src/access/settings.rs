//! Says what a grant is needed for. Which settings need one is in the table of `proto/model/src/spec/settings`.

use skep_model::{DAILY_BACKUPS_MIN, Grant, GrantKind};

/// What a grant is needed for.
pub(super) fn describe(grant: &Grant) -> String {
    let (word, value) = (grant.kind.word(), grant.value.replace(char::is_control, "?"));
    match grant.kind {
        GrantKind::Bind => format!("bind mount of {value}"),
        GrantKind::Device | GrantKind::Capability | GrantKind::Sysctl | GrantKind::Port => {
            format!("{word} {value}")
        }
        GrantKind::Host => format!("host name {value}"),
        GrantKind::Secret | GrantKind::Config | GrantKind::Network | GrantKind::Volume => {
            format!("{word} {value}, which does not belong to the stack")
        }
        GrantKind::Image => format!(
            "image {value}, which was not built for the stack, and which its registry does not give you (check the \
             name; for a private image, log in and add --with-registry-auth)"
        ),
        GrantKind::Setting if value == "backup.keep" => {
            format!(
                "backup.keep with fewer than {DAILY_BACKUPS_MIN} daily backups (add {DAILY_BACKUPS_MIN}d to it)"
            )
        }
        GrantKind::Setting => format!("a value for {value} that is not allowed by default"),
    }
}
