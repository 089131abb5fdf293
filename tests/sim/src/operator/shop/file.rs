//! The shop's stack file.

use std::sync::Arc;
use std::time::Duration;

use skep_executor::fake::NEVER_READY;
use skep_model::{
    Canary, Dependency, DependencyCondition, FailureAction, FileTarget, PreStartStep, ReleasePolicy,
    RestartCondition, Route, STACK_LABEL, Schedule, SecretReference, Service, ServiceMode, ServiceSpec,
    StackSpec, UpdateConfig, UpdateOrder,
};
use skep_store::View;

use crate::chance::Chance;
use crate::owner::service;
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
    is_all_or_nothing: bool,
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
    pub(super) fn random(chance: &Chance) -> Self {
        let update = UpdateConfig {
            order: [UpdateOrder::StopFirst, UpdateOrder::StartFirst][chance.index(2)],
            failure_action: [FailureAction::Pause, FailureAction::Rollback][chance.index(2)],
            parallelism: 1 + chance.below(2),
            monitor: Duration::from_secs(2),
            ..UpdateConfig::default()
        };
        let has_canary = update.order == UpdateOrder::StartFirst && chance.below(3) == 0;
        Self {
            release: 1,
            kind: GOOD,
            renames: 0,
            update,
            has_canary,
            is_all_or_nothing: chance.below(3) == 0,
        }
    }

    /// Makes the next release, and describes it.
    pub(super) fn edit(&mut self, chance: &Chance) -> String {
        self.release += 1;
        self.kind = [GOOD, GOOD, CRASH, NEVER_READY, BAD_MIGRATION][chance.index(5)];
        self.renames += u64::from(chance.below(15) == 0);
        format!("{} as {}", self.image(), self.web())
    }

    pub(super) fn finish(&mut self) {
        (self.release, self.kind, self.has_canary) = (self.release + 1, GOOD, false);
    }

    pub(super) fn image(&self) -> String {
        format!("shop:{}-{}", self.release, self.kind)
    }

    pub(super) fn spec(&self) -> StackSpec {
        let mut web = self.service(&self.web(), ServiceMode::Replicated { replicas: 3 }, self.kind);
        let migration = if self.kind == BAD_MIGRATION { CRASH } else { SLOW };
        web.pre_start.push(PreStartStep { command: vec![migration.into()], ..PreStartStep::default() });
        web.routes.push(Route { host: "shop.internal".into(), plain: true, port: 80, ..Route::default() });
        web.canary = self.has_canary.then_some(Canary { share_ppm: 100_000, period: Duration::from_secs(5) });
        let file = FileTarget { path: SECRET.into(), uid: "0".into(), gid: "0".into(), mode: 0o444 };
        web.task.container.secrets.push(SecretReference { id: None, name: SECRET.into(), version: 0, file });
        let mut worker = self.service(WORKER, ServiceMode::Replicated { replicas: 1 }, GOOD);
        worker.depends_on.push(Dependency {
            service: self.web(),
            condition: DependencyCondition::Healthy,
            required: true,
        });
        let once = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
        let mut report = self.service(REPORT, once, SLOW);
        report.schedule = Some(Box::new(Schedule { cron: "@every 15s".into(), ..Schedule::default() }));
        StackSpec {
            name: SHOP.into(),
            services: vec![self.service(IMPORT, once, SLOW), report, web, worker],
            release: self.is_all_or_nothing.then_some(ReleasePolicy { rolls_back: true, timeout: None }),
            ..StackSpec::default()
        }
    }

    fn web(&self) -> String {
        format!("shop_web{:02}", self.renames)
    }

    fn service(&self, name: &str, mode: ServiceMode, command: &str) -> ServiceSpec {
        let mut spec = service(name, mode);
        spec.labels.insert(STACK_LABEL.into(), SHOP.into());
        spec.task.container.image = self.image();
        spec.task.container.command.push(command.into());
        // Managers have no agents here.
        spec.task.placement.constraints.push("node.role==worker".into());
        if mode.is_job() {
            spec.task.restart.condition = RestartCondition::None;
        } else {
            spec.update = Some(self.update);
            spec.rollback = Some(UpdateConfig { failure_action: FailureAction::Pause, ..self.update });
        }
        spec
    }
}
