//! Stops services, and remembers how many replicas they had.

use skep_model::{Change, OperatorSettings, Service, ServiceId, ServiceMode, ServiceSpec};
use skep_store::{Scratch, View};

use super::resolve::find_together;
use super::update_spec;
use crate::{Context, ControlError, Finding, FindingCode, Intent};

/// Stops a service, or the schedule of a job. Of those that stop together, the leader ends the dependants first.
#[derive(Clone, Debug)]
pub struct StopService {
    pub reference: String,
    /// Other services of its stack that stop in the same transaction.
    pub with: Vec<ServiceId>,
}

impl Intent for StopService {
    type Outcome = ();

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, ()), ControlError> {
        let mut scratch = Scratch::new(view.clone());
        for service in find_together(view, &self.reference, &self.with)? {
            if let Some(spec) = stopped(service)? {
                scratch.apply(update_spec(&scratch.view(), service, spec, context.now));
            }
        }
        Ok((scratch.into_transaction().changes, ()))
    }

    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code == FindingCode::RiskySetting
    }
}

/// None if it is stopped already.
fn stopped(service: &Service) -> Result<Option<ServiceSpec>, ControlError> {
    let spec = &*service.spec;
    let mut settings = OperatorSettings::of(spec);
    match spec.mode {
        _ if spec.schedule.is_some() && settings.stopped.is_some() => return Ok(None),
        _ if spec.schedule.is_some() => settings.stopped = Some("1".into()),
        ServiceMode::Replicated { replicas: 0 } => return Ok(None),
        ServiceMode::Replicated { replicas } => {
            (settings.stopped, settings.replicas) = (Some(replicas.to_string()), Some(0));
        }
        _ => {
            return Err(ControlError::Precondition(format!(
                "service {} is a job or runs on every node, so it cannot be stopped: remove it with \"skep service rm\", or \
                 drain nodes",
                spec.name
            )));
        }
    }
    Ok(Some(settings.apply(spec.clone())))
}
