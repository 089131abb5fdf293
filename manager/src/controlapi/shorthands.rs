//! A method for each intent, for tests that are not about findings: it consents to all of them.

use skep_intent::nodes::{RemoveNode, UpdateNode};
use skep_intent::services::{CreateService, RemoveService, RestartService, RollBackService, UpdateService};
use skep_intent::stacks::{DeployStack, RemoveStack, RollBackStack};
use skep_intent::{Decision, Intent, decide};
use skep_model::{NodeId, NodeRole, NodeSpec, ServiceId, ServiceMode, ServiceSpec, Transaction};
use skep_plan::RollbackOptions;
use skep_store::View;

use super::{
    ControlApi, ControlError, RevisionRequest, ServiceRequest, StackDeployed, StackRemoved, StackRequest,
    StackRolledBack,
};

impl ControlApi {
    /// Like [`Self::carry_out`], with every consent.
    pub async fn insist<I: Intent>(&self, intent: I) -> Result<Decision<I::Outcome>, ControlError> {
        let context = self.context(self.env.now());
        self.writer
            .change(|view| {
                let decision = decide(view, &intent, context)?;
                Ok((Transaction { changes: decision.changes.clone() }, decision))
            })
            .await
    }

    pub async fn create_service(
        &self,
        request: impl Into<ServiceRequest>,
    ) -> Result<ServiceId, ControlError> {
        let intent = CreateService::new(request.into(), &|| self.env.random().id())?;
        Ok(self.insist(intent).await?.outcome)
    }

    pub async fn update_service(
        &self,
        reference: &str,
        version: Option<u64>,
        request: impl Into<ServiceRequest>,
    ) -> Result<(), ControlError> {
        self.insist(UpdateService::new(reference, version, request.into())?).await.map(drop)
    }

    /// Changes the number of replicas, or the number of completions of a job, in the spec that the service has by then.
    pub async fn scale_service(&self, reference: &str, replicas: u64) -> Result<(), ControlError> {
        let context = self.context(self.env.now());
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                let spec = ServiceSpec {
                    mode: scaled(service.spec.mode, replicas)?,
                    ..ServiceSpec::clone(&service.spec)
                };
                skep_model::validate_service(&spec)?;
                if spec == *service.spec {
                    return Ok((Transaction::default(), ()));
                }
                let changes = skep_intent::services::update_spec(view, service, spec, context.now);
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    pub async fn restart_dead_replicas(&self, reference: &str) -> Result<(), ControlError> {
        self.insist(RestartService { reference: reference.into(), only_dead: true }).await.map(drop)
    }

    pub async fn restart_service(&self, reference: &str) -> Result<(), ControlError> {
        self.insist(RestartService { reference: reference.into(), only_dead: false }).await.map(drop)
    }

    pub async fn rollback_service(
        &self,
        reference: &str,
        version: Option<u64>,
        options: RollbackOptions,
    ) -> Result<Vec<String>, ControlError> {
        Ok(self.insist(RollBackService { reference: reference.into(), version, options }).await?.outcome)
    }

    pub async fn remove_service(&self, reference: &str) -> Result<ServiceId, ControlError> {
        Ok(self.insist(RemoveService { reference: reference.into(), with: Vec::new() }).await?.outcome)
    }

    pub async fn deploy_stack(
        &self,
        request: impl Into<StackRequest>,
        prune: bool,
    ) -> Result<StackDeployed, ControlError> {
        let intent = DeployStack::new(StackRequest { prune, ..request.into() }, &|| self.env.random().id());
        Ok(self.insist(intent).await?.outcome)
    }

    /// Also returns the state after the deployment has succeeded.
    pub fn plan_stack(
        &self,
        view: &View,
        request: impl Into<StackRequest>,
        prune: bool,
    ) -> Result<(StackDeployed, View), ControlError> {
        let intent = DeployStack::new(StackRequest { prune, ..request.into() }, &|| self.env.random().id());
        let decision = self.dry_run(view, &intent)?;
        let after = decision.after_success(&decision.outcome.removed);
        Ok((decision.outcome, after))
    }

    pub async fn rollback_stack(
        &self,
        name: &str,
        revision: Option<u64>,
        request: &RevisionRequest,
    ) -> Result<StackRolledBack, ControlError> {
        Ok(self
            .insist(RollBackStack { name: name.into(), revision, request: request.clone() })
            .await?
            .outcome)
    }

    pub fn plan_rollback(
        &self,
        view: &View,
        name: &str,
        revision: Option<u64>,
        options: RollbackOptions,
    ) -> Result<StackRolledBack, ControlError> {
        let request = RevisionRequest { options, ..RevisionRequest::default() };
        Ok(self.dry_run(view, &RollBackStack { name: name.into(), revision, request })?.outcome)
    }

    pub async fn remove_stack(&self, name: &str) -> Result<StackRemoved, ControlError> {
        Ok(self.insist(RemoveStack { name: name.into() }).await?.outcome)
    }

    pub async fn update_node(
        &self,
        reference: &str,
        version: u64,
        spec: NodeSpec,
    ) -> Result<(), ControlError> {
        if spec.role == NodeRole::Worker {
            self.until_managers_are_known(reference).await;
        }
        self.insist(UpdateNode { reference: reference.into(), version, spec }).await.map(drop)
    }

    pub async fn remove_node(&self, reference: &str, force: bool) -> Result<NodeId, ControlError> {
        Ok(self.insist(RemoveNode { reference: reference.into(), force }).await?.outcome)
    }
}

/// The mode with another number of replicas or completions.
fn scaled(mode: ServiceMode, replicas: u64) -> Result<ServiceMode, ControlError> {
    match mode {
        ServiceMode::Replicated { .. } => Ok(ServiceMode::Replicated { replicas }),
        ServiceMode::ReplicatedJob { max_concurrent, .. } => {
            Ok(ServiceMode::ReplicatedJob { max_concurrent, total_completions: replicas })
        }
        ServiceMode::Global | ServiceMode::GlobalJob => {
            let text = "scale can only be used with replicated or replicated-job mode";
            Err(ControlError::Precondition(text.into()))
        }
    }
}
