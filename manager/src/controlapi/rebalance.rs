//! Requests to spread a service's tasks evenly again.

use skep_model::{Change, Service, ServiceMode, Transaction};
use skep_plan::{Move, moves};

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Moves the tasks of a service, one at a time, until it is spread evenly. Returns the planned moves;
    /// with `dry_run` nothing is moved. The target of each task is chosen again when its turn comes.
    ///
    /// # Errors
    /// If the service does not exist, is not replicated, or is already being rebalanced.
    pub async fn rebalance_service(&self, reference: &str, dry_run: bool) -> Result<Vec<Move>, ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                check_can_rebalance(service, dry_run)?;
                let moves = moves(view, service, now);
                let rebalance = moves.iter().map(|planned| planned.task).collect();
                let listed = Service { rebalance, ..Service::clone(service) };
                let changes =
                    if dry_run || moves.is_empty() { vec![] } else { vec![Change::Update(listed.into())] };
                Ok((Transaction { changes }, moves))
            })
            .await
    }
}

fn check_can_rebalance(service: &Service, dry_run: bool) -> Result<(), ControlError> {
    let name = &service.spec.name;
    if !matches!(service.spec.mode, ServiceMode::Replicated { .. }) {
        let text = format!(
            "service {name} cannot be rebalanced: its mode is {}, not replicated",
            service.spec.mode.word()
        );
        return Err(ControlError::Precondition(text));
    }
    let left = service.rebalance.len();
    if left > 0 && !dry_run {
        let tasks = if left == 1 { "task has" } else { "tasks have" };
        let text = format!(
            "service {name} is already being rebalanced: {left} {tasks} still to move; wait for that to end"
        );
        return Err(ControlError::Precondition(text));
    }
    Ok(())
}
