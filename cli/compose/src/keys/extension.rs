//! The keys below `x-skep`, which only Skep reads, and those of `pre_start`.

use super::{Key, ValueType, honoured};

/// Docker passes over keys that begin with `x-`.
pub(crate) const EXTENSION: &str = "x-skep";

pub(super) const OF_FILE: &[Key] = &[
    honoured(
        "on_failure",
        "`rollback` takes the whole stack back if one service fails; `pause` is the default",
    ),
    honoured("timeout", "A deployment that takes longer has failed"),
    honoured("backup", "The backups of all services that name none of their own").of(ValueType::Keys(BACKUP)),
];

pub(super) const OF_SERVICE: &[Key] = &[
    honoured("http", "One route or a list: a URL like `shop.example.com/api`, or the long form")
        .of(ValueType::Keys(ROUTE)),
    honoured("canary", "Tries a new version on some clients first").of(ValueType::Keys(CANARY)),
    honoured("schedule", "When a job runs, e.g. `0 3 * * * Europe/Berlin`, `@daily` or `@every 10m`")
        .of(ValueType::Keys(SCHEDULE)),
    honoured("pre_start", "The same as `pre_start`, for files that `docker stack deploy` must load")
        .of(ValueType::Keys(STEP)),
    honoured(
        "backup",
        "The backups of all its data, written as for a volume; `none` turns off those of the stack",
    )
    .of(ValueType::Keys(BACKUP)),
    honoured(
        "backup_include",
        "The paths in the container that `backup` covers although they are outside the project",
    ),
    honoured("backup_exclude", "The paths in the container that `backup` leaves out"),
    honoured("disposable", "The paths in the container whose files are no data, such as caches and logs"),
];

pub(super) const OF_VOLUME: &[Key] = &[
    honoured("backup", "`hourly`, `daily`, `weekly`, a schedule like that of a job, or the long form")
        .of(ValueType::Keys(BACKUP)),
    honoured("copies", "The number of other nodes that keep a copy").of(ValueType::Number),
    honoured("every", "The time between two copies; `1m` by default"),
    honoured("failover", "`auto` starts the task from a copy when its node is lost; `manual` is the default"),
    honoured("max_loss", "A failover that would lose more is refused; with `auto`, `5m` by default"),
    honoured("freeze_limit", "How long containers may be frozen for a snapshot; `5s` by default"),
];

const BACKUP: &[Key] = &[
    honoured("schedule", "When; `daily` by default"),
    honoured("to", "The name of the target; by default the first one that was added"),
    honoured("keep", "Which backups are kept; `10 24h 7d 4w 6m` by default"),
    honoured("before", "A command that runs in the task before each backup"),
    honoured(
        "command",
        "Only for a volume: a command in the task whose output is saved in place of the files",
    ),
];

const ROUTE: &[Key] = &[
    honoured("url", "Host name and path prefix; with `http://` it has no TLS"),
    honoured("port", "The port of the tasks; by default the one that they listen on").of(ValueType::Number),
    honoured("strip", "Removes the path prefix from requests").of(ValueType::Switch),
    honoured("redirect", "Redirects to this URL instead"),
    honoured("redirect_status", "Its status: 301, 302, 303, 307 or 308").of(ValueType::Number),
    honoured("redirect_patterns", "Redirects for the URLs that match regular expressions")
        .of(ValueType::Keys(REDIRECT_PATTERN)),
    honoured("protocol", "What the tasks speak: `http`, `https`, or for gRPC `h2c` or `h2`"),
    honoured("deny", "Answers every request with 403").of(ValueType::Switch),
    honoured("internal", "Only the `forward_auth` of other routes reaches it").of(ValueType::Switch),
    honoured("forward_auth", "A service that decides about each request").of(ValueType::Keys(FORWARD_AUTH)),
    honoured("rate_limit", "The requests that each client may send, like `100/s`")
        .of(ValueType::Keys(RATE_LIMIT)),
    honoured("compress", "Compresses text with gzip").of(ValueType::Switch),
    honoured("buffer", "Reads a request's whole body before a task gets it").of(ValueType::Switch),
    honoured("allow", "The addresses and ranges of the clients that may use it"),
    honoured("basic_auth", "A secret with lines from `htpasswd -nB`"),
    honoured("certificate", "A secret with a certificate chain and its key"),
    honoured("headers", "Headers to set in responses; an empty value removes one"),
    honoured("request_headers", "The same for requests"),
    honoured("max_body", "The largest request body"),
    honoured("timeout", "The longest silence before a response begins"),
    honoured("idle_timeout", "The longest silence after that"),
    honoured("check", "A path that must answer before a task is ready"),
    honoured("sticky", "Keeps a client on its task, with a cookie").of(ValueType::Switch),
    honoured("access_log", "Logs each request").of(ValueType::Switch),
    honoured("maintenance_page", "The HTML that is served while the route is paused"),
];

const FORWARD_AUTH: &[Key] = &[
    honoured("url", "The URL that is asked; it belongs to a route"),
    honoured("headers", "The headers of an approval that the task gets"),
    honoured("sign_in", "Where browsers are sent after a 401"),
];

const RATE_LIMIT: &[Key] = &[
    honoured("requests", "How many").of(ValueType::Number),
    honoured("per", "In which time; `1s` by default"),
    honoured("burst", "How many at once; by default as many as `requests`").of(ValueType::Number),
];

const REDIRECT_PATTERN: &[Key] = &[
    honoured("from", "A regular expression for the whole URL"),
    honoured("to", "What replaces the match"),
    honoured("status", "308 by default").of(ValueType::Number),
];

const CANARY: &[Key] = &[
    honoured("share", "The share of clients that get the new version; `10%` by default"),
    honoured("for", "How long it is tried; `5m` by default"),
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
    honoured("user", "The user that runs it").of(ValueType::Text),
    honoured("working_dir", "Its working directory"),
    honoured("environment", "Additional environment variables"),
    honoured("privileged", "Whether it has nearly all of root's privileges").of(ValueType::Switch),
    honoured("per_replica", "Only `false`: a step runs once for the service").of(ValueType::Switch),
    honoured("timeout", "Its time limit; only Skep has this key"),
];
