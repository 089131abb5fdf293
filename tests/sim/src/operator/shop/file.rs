//! The shop's stack file.

use std::sync::Arc;
use std::time::Duration;

use skep_compose::Dialect;
use skep_executor::fake::NEVER_READY;
use skep_model::{FailureAction, Service, ServiceSpec, StackSpec, UpdateConfig, UpdateOrder};
use skep_store::View;

use crate::operator::choices::Choices;
use crate::programs::{CRASH, SLOW};

pub(in crate::operator) const SHOP: &str = "shop";
pub(super) const WORKER: &str = "shop_worker";
pub(super) const IMPORT: &str = "shop_import";
pub(super) const REPORT: &str = "shop_report";
pub(super) const SECRET: &str = "password";
const GOOD: &str = "good";
const BAD_MIGRATION: &str = "bad-migration";

#[derive(Clone, Debug, Default)]
pub(in crate::operator) struct ShopFile {
    release: u64,
    /// How the release behaves.
    kind: &'static str,
    /// How often the web service was renamed.
    renames: u64,
    pub(super) update: UpdateConfig,
    has_canary: bool,
    /// Whether a path below its route has a restricted route of its own.
    has_admin: bool,
    is_all_or_nothing: bool,
    /// Whether `skep up` deploys it, and not `stack deploy`.
    is_compose: bool,
    /// Whether the worker stays down after a crash, until somebody starts it.
    pub(super) needs_manual_start: bool,
}

pub(super) fn image(spec: &ServiceSpec) -> &str {
    &spec.task.container.image
}

pub(super) fn is_good(spec: &ServiceSpec) -> bool {
    image(spec).ends_with(GOOD)
}

/// The services that have the route, oldest first. There are several while a rename is released.
pub(super) fn webs(view: &View) -> Vec<&Arc<Service>> {
    let mut all: Vec<_> =
        view.stack_services(SHOP).into_iter().filter(|it| !it.spec.routes.is_empty()).collect();
    all.sort_by_key(|service| &service.spec.name);
    all
}

impl ShopFile {
    pub(in crate::operator) fn random(choices: &Choices) -> Self {
        let update = UpdateConfig {
            order: choices.one_of(&[UpdateOrder::StopFirst, UpdateOrder::StartFirst]),
            failure_action: choices.one_of(&[FailureAction::Pause, FailureAction::Rollback]),
            parallelism: choices.between(1, 2),
            monitor: Duration::from_secs(2),
            ..UpdateConfig::default()
        };
        let has_canary = update.order == UpdateOrder::StartFirst && choices.sometimes("canary", 3);
        Self {
            release: 1,
            kind: GOOD,
            renames: 0,
            update,
            has_canary,
            has_admin: false,
            is_all_or_nothing: choices.sometimes("on-failure", 3),
            is_compose: choices.one_of(&["stack deploy", "up"]) == "up",
            needs_manual_start: choices.sometimes("manual-start", 4),
        }
    }

    /// Makes the next release, and describes it.
    pub(super) fn edit(&mut self, choices: &Choices) -> String {
        self.release += 1;
        self.kind = choices.one_of(&[GOOD, GOOD, CRASH, NEVER_READY, BAD_MIGRATION]);
        self.renames += u64::from(choices.sometimes("rename", 15));
        self.has_admin ^= choices.sometimes("admin", 4);
        format!("{} as {}{}", self.image(), self.web(), if self.has_admin { " with /admin" } else { "" })
    }

    pub(super) fn finish(&mut self) {
        (self.release, self.kind, self.has_canary) = (self.release + 1, GOOD, false);
    }

    pub(super) fn image(&self) -> String {
        format!("shop:{}-{}", self.release, self.kind)
    }

    pub(super) fn spec(&self) -> StackSpec {
        let Self { kind, update: UpdateConfig { order, parallelism, monitor, failure_action, .. }, .. } =
            self;
        let web = self.web();
        let image = self.image();
        let migration = if *kind == BAD_MIGRATION { CRASH } else { SLOW };
        // The nemesis can end a failing migration with 0. The release is a bad one all the same.
        let program = if *kind == BAD_MIGRATION { CRASH } else { kind };
        // Managers have no agents here.
        let placement = "placement: {constraints: [node.role==worker]}";
        let pace = format!("order: {order}, parallelism: {parallelism}, monitor: {monitor:?}");
        let action = if *failure_action == FailureAction::Rollback { "rollback" } else { "pause" };
        let server = format!(
            "{placement}, update_config: {{{pace}, failure_action: {action}}}, rollback_config: {{{pace}}}"
        );
        let restart = if self.needs_manual_start { "condition: none" } else { "delay: 1s" };
        let job = format!(
            r#"image: "{image}", command: [{SLOW}], deploy: {{mode: replicated-job, restart_policy: {{condition: none}}, {placement}}}"#
        );
        let canary = if self.has_canary { ", canary: {share: 10%, for: 5s}" } else { "" };
        let admin = r#", {url: "http://shop.internal/admin", port: 80, allow: [10.0.0.0/8]}"#;
        let admin = if self.has_admin { admin } else { "" };
        let policy = if self.is_all_or_nothing { "x-skep: {on_failure: rollback}" } else { "" };
        let text = format!(
            r#"{policy}
secrets: {{{SECRET}: {{external: true}}}}
services:
  import: {{{job}}}
  report: {{{job}, x-skep: {{schedule: "@every 15s"}}}}
  {web}:
    image: "{image}"
    command: ["{program}"]
    pre_start: [{{command: [{migration}]}}]
    secrets: [{SECRET}]
    deploy: {{replicas: 3, restart_policy: {{delay: 1s}}, {server}}}
    x-skep: {{http: [{{url: "http://shop.internal", port: 80}}{admin}]{canary}}}
  worker:
    image: "{image}"
    command: [{GOOD}]
    depends_on: {{{web}: {{condition: service_healthy}}}}
    deploy: {{restart_policy: {{{restart}}}, {server}}}
"#
        );
        crate::compose::convert(SHOP, if self.is_compose { Dialect::Compose } else { Dialect::Stack }, &text)
    }

    fn web(&self) -> String {
        format!("web{:02}", self.renames)
    }
}
