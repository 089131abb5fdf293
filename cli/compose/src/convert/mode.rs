//! Converts a service's mode and number of replicas.

use skep_model::{RestartCondition, ServiceMode, ServiceSpec, limits};

use crate::reader::{Diagnostics, Field};

/// `deploy.mode` and `deploy.replicas`, which only make sense together.
#[derive(Default)]
pub(super) struct DeployMode<'n> {
    mode: Option<Field<'n>>,
    replicas: Option<Field<'n>>,
}

impl<'n> DeployMode<'n> {
    pub(super) fn mode(&mut self, field: Field<'n>) {
        self.mode = Some(field);
    }

    pub(super) fn replicas(&mut self, field: Field<'n>) {
        self.replicas = Some(field);
    }

    /// Sets the mode. Tasks of a job are only restarted if they fail.
    pub(super) fn apply(&self, spec: &mut ServiceSpec, out: &mut Diagnostics) {
        let word = self.mode.as_ref().and_then(|field| field.text(out));
        let replicas = self.replicas.as_ref().and_then(|field| field.number(out));
        // `scale` may have set the number before.
        let count = replicas.or(spec.mode.replicas()).unwrap_or(limits::REPLICAS_DEFAULT);
        spec.mode = match word.as_deref() {
            None | Some("replicated") => ServiceMode::Replicated { replicas: count },
            Some("replicated-job") => {
                ServiceMode::ReplicatedJob { max_concurrent: count, total_completions: count }
            }
            Some("global") => ServiceMode::Global,
            Some("global-job") => ServiceMode::GlobalJob,
            Some(other) => {
                let known = "use replicated, global, replicated-job or global-job";
                if let Some(field) = &self.mode {
                    field.refuse(out, format!("'{other}' is not a mode: {known}"));
                }
                return;
            }
        };
        if let Some(field) = self.replicas.as_ref().filter(|_| spec.mode.is_global()) {
            field.refuse_key(out, "is only for services that are not global: remove it");
        }
        if spec.mode.is_job() {
            spec.task.restart.condition = RestartCondition::OnFailure;
        }
    }
}
