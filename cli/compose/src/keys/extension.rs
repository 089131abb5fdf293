//! The keys below `x-skep`, which only Skep reads, and those of `pre_start`.

use super::{Key, Shape, honoured};

/// Docker passes over keys that begin with `x-`.
pub(crate) const EXTENSION: &str = "x-skep";

pub(super) const OF_FILE: &[Key] = &[
    honoured(
        "on_failure",
        "`rollback` takes the whole stack back if one service fails; `pause` is the default",
    ),
    honoured("timeout", "A deployment that takes longer has failed"),
];

pub(super) const OF_SERVICE: &[Key] = &[
    honoured("schedule", "When a job runs, e.g. `0 3 * * * Europe/Berlin`, `@daily` or `@every 10m`")
        .of(Shape::Keys(SCHEDULE)),
    honoured("pre_start", "The same as `pre_start`, for files that `docker stack deploy` must load")
        .of(Shape::Keys(STEP)),
];

const SCHEDULE: &[Key] = &[
    honoured("cron", "The times"),
    honoured("zone", "Their time zone; UTC by default"),
    honoured("overlap", "`skip`, `wait` or `replace`, if the run before has not ended"),
    honoured("catch_up", "How late a run may still start"),
    honoured("timeout", "The time limit of a run"),
];

pub(super) const STEP: &[Key] = &[
    honoured("command", "The command"),
    honoured("entrypoint", "Replaces the service's entrypoint"),
    honoured("image", "Another image than the service's"),
    honoured("user", "The user that runs it").of(Shape::Text),
    honoured("working_dir", "Its working directory"),
    honoured("environment", "Additional environment variables"),
    honoured("privileged", "Whether it has nearly all of root's privileges").of(Shape::Switch),
    honoured("per_replica", "Only `false`: a step runs once for the service").of(Shape::Switch),
    honoured("timeout", "Its time limit; only Skep has this key"),
];
