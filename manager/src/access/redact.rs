//! Hides the values that the roles view and operate may not read.

use std::sync::Arc;

use skep_model::{
    Config, Content, Dismissal, HIDDEN, Object, OrderReport, Reason, Role, Service, ServiceRelease,
    ServiceSpec, Stack, StackSpec, Task, TaskRecord, TaskStatus, VolumeGroup,
};

/// Without environments and the contents of configs; for the role view also without lines of logs.
pub fn redacted(object: Object, role: Role) -> Object {
    let spec = |spec: &Arc<ServiceSpec>| Arc::new(spec.redacted());
    let stack = |spec: &Arc<StackSpec>| {
        Arc::new(StackSpec {
            services: spec.services.iter().map(ServiceSpec::redacted).collect(),
            ..StackSpec::clone(spec)
        })
    };
    let quiet = |status: &TaskStatus| {
        let mut status = status.clone();
        status.container.iter_mut().for_each(|container| container.log_tail.clear());
        status.error.iter_mut().for_each(|error| error.replace_output(HIDDEN));
        status.message.replace_output(HIDDEN);
        status
    };
    match object {
        Object::Service(own) => {
            let mut own = Service {
                spec: spec(&own.spec),
                previous_spec: own.previous_spec.as_ref().map(spec),
                ..Service::clone(&own)
            };
            if let Some(deferred) = &mut own.releases.deferred {
                deferred.before = deferred.before.as_ref().map(spec);
                let routes = std::mem::take(&mut deferred.routes);
                deferred.routes = ServiceSpec { routes, ..ServiceSpec::default() }.redacted().routes;
            }
            if role < Role::Operate {
                without_output(&mut own);
            }
            own.into()
        }
        Object::ServiceRelease(own) => {
            ServiceRelease { spec: spec(&own.spec), ..ServiceRelease::clone(&own) }.into()
        }
        Object::Stack(own) => Stack { spec: stack(&own.spec), ..Stack::clone(&own) }.into(),
        Object::Config(own) => without_content(&own),
        Object::Task(own) if role < Role::Operate => Task {
            status: quiet(&own.status),
            dismissed: quiet_dismissal(own.dismissed.clone()),
            ..Task::clone(&own)
        }
        .into(),
        Object::TaskRecord(own) if role < Role::Operate => TaskRecord {
            status: quiet(&own.status),
            dismissed: quiet_dismissal(own.dismissed.clone()),
            ..TaskRecord::clone(&own)
        }
        .into(),
        Object::StackRevision(mut own) if role < Role::Operate => {
            Arc::make_mut(&mut own).error.replace_output(HIDDEN);
            Object::StackRevision(own)
        }
        Object::VolumeGroup(own) if role < Role::Operate => quiet_backups(VolumeGroup::clone(&own)).into(),
        other => other,
    }
}

fn without_output(service: &mut Service) {
    let releases = &mut *service.releases;
    for release in releases.earlier.iter_mut().chain([&mut releases.wanted]) {
        release.error.replace_output(HIDDEN);
    }
    service.update.iter_mut().for_each(|update| update.message.replace_output(HIDDEN));
    service
        .runs
        .iter_mut()
        .flat_map(|runs| &mut runs.records)
        .for_each(|run| run.message.replace_output(HIDDEN));
    let of_steps = service.pre_start.iter_mut().map(|it| &mut it.failure);
    for failure in service.update.iter_mut().map(|it| &mut it.first_failure).chain(of_steps).flatten() {
        failure.log_tail.clear();
        failure.error.replace_output(HIDDEN);
    }
}

fn quiet_backups(mut group: VolumeGroup) -> VolumeGroup {
    let reports = group.order.iter_mut().map(|order| &mut order.report);
    let reported = reports.flat_map(|report| report.failures.values_mut().chain([&mut report.error]));
    for error in reported.chain(group.volumes.iter_mut().map(|volume| &mut volume.backup.error)) {
        let mut text = OrderReport::redactable(error);
        text.replace_output(HIDDEN);
        *error = text.to_string();
    }
    group
}

fn quiet_dismissal(mut dismissal: Option<Box<Dismissal>>) -> Option<Box<Dismissal>> {
    dismissal.iter_mut().for_each(|it| it.why.replace_output(HIDDEN));
    dismissal
}

pub(super) fn without_content(config: &Config) -> Object {
    let mut config = config.clone();
    config.versions.iter_mut().for_each(|version| version.content = Content(HIDDEN.into()));
    config.into()
}

#[cfg(test)]
mod tests {
    use skep_model::{Redactable, ServiceId, StopReason, TaskError, TaskId, TaskMessage, Timestamp};

    use super::*;

    #[test]
    fn the_role_view_reads_no_output_of_a_task() {
        let output = Redactable::output("hunter2");
        let error = TaskError::HookFailed { code: 1, output: output.clone() };
        let why = StopReason::StepFailed { error: Redactable::of(&error) };
        let message = TaskMessage::NeverHealthy { output };
        let task = Task {
            status: TaskStatus { message, error: Some(error.into()), ..TaskStatus::default() },
            dismissed: Some(Dismissal { at: Timestamp::NEVER, why }.into()),
            ..Task::new(TaskId::new(1), ServiceId::new(1), 1, 1)
        };
        let seen = |role| format!("{:?}", redacted(task.clone().into(), role)).matches("hunter2").count();
        assert_eq!([Role::View, Role::Operate].map(seen), [0, 3]);
    }

    #[test]
    fn the_role_view_reads_no_output_of_a_backup_command() {
        let mut group =
            VolumeGroup::new(skep_model::VolumeGroupId::new(1), skep_model::NodeId::new(1), String::new());
        for start in [OrderReport::BEFORE_FAILED, OrderReport::DUMP_FAILED, "no room for"] {
            let mut volume = skep_model::GroupVolume::default();
            volume.backup.error = format!("{start} db: hunter2");
            group.volumes.push(volume);
        }
        let seen = |role| format!("{:?}", redacted(group.clone().into(), role)).matches("hunter2").count();
        assert_eq!([Role::View, Role::Operate].map(seen), [1, 3]);
    }
}
