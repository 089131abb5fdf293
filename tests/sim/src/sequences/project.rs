//! A stack with a database, a migration, a web service, a worker and a schedule, and what its operator can do.

use skep_compose::Dialect;
use skep_model::StackSpec;

pub(super) const STACK: &str = "shop";
pub(super) const DB: &str = "shop_db";
pub(super) const MIGRATE: &str = "shop_migrate";
pub(super) const WEB: &str = "shop_web";
pub(super) const WORKER: &str = "shop_worker";
pub(super) const REPORT: &str = "shop_report";
pub(super) const WEB_REPLICAS: u64 = 2;
pub(super) const SCALED_REPLICAS: u64 = 3;

/// Counted from 1. Each version has a port and a schedule of its own.
pub(super) type Version = u16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Quality {
    Good,
    /// Its web service runs for two seconds.
    Crashing,
    NeverReady,
    BadMigration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Command {
    Deploy(Quality),
    StackRollback,
    RollbackWeb,
    StopWorker,
    StartWorker,
    RestartWeb,
    ScaleWeb,
    Rotate,
}

impl Command {
    pub(super) const ALL: [Self; 11] = [
        Self::Deploy(Quality::Good),
        Self::Deploy(Quality::Crashing),
        Self::Deploy(Quality::NeverReady),
        Self::Deploy(Quality::BadMigration),
        Self::StackRollback,
        Self::RollbackWeb,
        Self::StopWorker,
        Self::StartWorker,
        Self::RestartWeb,
        Self::ScaleWeb,
        Self::Rotate,
    ];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Project {
    /// `skep up`, with the migration as a service that the web service waits for.
    Up,
    /// `stack deploy`, with a `pre_start` step and `on_failure: rollback`.
    StackDeploy,
}

pub(super) fn has_password(version: Version) -> bool {
    version.is_multiple_of(2)
}

pub(super) fn port(version: Version) -> u16 {
    8000 + version
}

pub(super) fn cron(version: Version) -> String {
    format!("{version} 0 1 6 *")
}

impl Project {
    pub(super) fn spec(self, version: Version, quality: Quality) -> StackSpec {
        let app = format!(r#"image: "app:{version}-{quality:?}", secrets: [key]"#);
        let password = if has_password(version) { ", basic_auth: users" } else { "" };
        let (dialect, migration, last_line) = match self {
            Self::Up => (
                Dialect::Compose,
                "depends_on: {migrate: {condition: service_completed_successfully}}",
                format!(r#"  migrate: {{{app}, restart: "no", depends_on: [db]}}"#),
            ),
            Self::StackDeploy => (
                Dialect::Stack,
                "depends_on: [db], pre_start: [{command: [migrate]}]",
                "x-skep: {on_failure: rollback}".to_owned(),
            ),
        };
        let text = format!(
            r#"
secrets: {{key: {{external: true}}, users: {{external: true}}}}
volumes: {{data: {{}}}}
services:
  db: {{image: "db:0-Good", volumes: ["data:/data"]}}
  web: {{{app}, {migration}, ports: ["{port}:80"], deploy: {{replicas: {WEB_REPLICAS}, update_config: {{order: start-first}}}},
        x-skep: {{http: {{url: "http://shop.internal", port: 80{password}}}}}}}
  worker: {{{app}, depends_on: [web]}}
  report: {{{app}, depends_on: [web], deploy: {{mode: replicated-job}}, x-skep: {{schedule: "{cron}"}}}}
{last_line}
"#,
            port = port(version),
            cron = cron(version),
        );
        crate::compose::convert(STACK, dialect, &text)
    }
}
