//! Goes on with a deployment at another manager when the one in use is lost.
//!
//! A deployment can be sent twice. But an image that was built exists only on that manager until a node has got it, so it may
//! have to be built again.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

use skep_client::{Client, Failure, Query};
use skep_model::StackSpec;
use skep_rest::DistributionInspect;
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

const ATTEMPTS_MAX: usize = 5;
const LOOK: Duration = Duration::from_secs(1);
/// Nodes tell a new leader their images within so many looks.
const LOOKS_MAX: usize = 4;

/// How often each service had been recreated before the first attempt. To recreate one is the only part of a deployment that would take
/// effect twice.
#[derive(Debug, Default)]
pub(super) struct Recreations(OnceLock<BTreeMap<String, u64>>);

impl Recreations {
    /// Takes the services out of `names` that an earlier attempt has recreated.
    pub(super) async fn drop_done(
        &self,
        client: &Client,
        stack: &str,
        names: &mut Vec<String>,
    ) -> Result<(), Failure> {
        if client.can_fail_over() && !names.is_empty() {
            let services = of_stack(client, stack).await?.into_iter();
            self.keep_unchanged(
                &services.map(|it| (it.spec.name, it.spec.task_template.force_update)).collect(),
                names,
            );
        }
        Ok(())
    }

    fn keep_unchanged(&self, counts: &BTreeMap<String, u64>, names: &mut Vec<String>) {
        let before = self.0.get_or_init(|| counts.clone());
        names.retain(|name| before.get(name) == counts.get(name));
    }
}

/// Runs `attempt` again if it fails because a manager was lost. Its argument says whether it has run before.
pub(super) async fn until_done<F: Future<Output = Result<(), Failure>>>(
    client: &Client,
    attempt: impl Fn(bool) -> F,
) -> Result<(), Failure> {
    if !client.can_fail_over() {
        return Box::pin(attempt(false)).await;
    }
    for number in 1..ATTEMPTS_MAX {
        let (manager, moves) = (client.manager(), client.moves());
        let failure = match Box::pin(attempt(number > 1)).await {
            Err(
                failure @ (Failure::Unreachable { .. } | Failure::Operation { .. } | Failure::Daemon { .. }),
            ) => failure,
            ended => return ended,
        };
        client.again(|| client.ping()).await?;
        if client.moves() != moves {
            // Over ssh, the client has said so itself.
            if client.is_swarm() {
                output::warning(&format!(
                    "Lost the manager at {manager}; continuing at {}",
                    client.manager()
                ));
            }
        } else if client.may_go_on(&failure) {
            output::warning(&format!("{failure}; trying again"));
        } else {
            return Err(failure);
        }
    }
    Box::pin(attempt(true)).await
}

/// Waits for the deployment, and fails with an error that can be retried once an image that was built for it has gone with its
/// manager. `moves` is that of the client at the build.
pub(super) async fn unless_image_lost(
    client: &Client,
    spec: &StackSpec,
    built: &[&String],
    moves: u64,
    converging: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let repository = |image: &str| skep_model::Grant::new(skep_model::GrantKind::Image, image).value;
    let images = spec.services.iter().flat_map(|service| service.task.container.images());
    let images: Vec<_> =
        images.filter(|image| built.iter().any(|name| repository(name) == repository(image))).collect();
    let lost = async || {
        for image in images.iter().filter(|_| client.moves() != moves) {
            if client
                .get::<DistributionInspect>(&format!("/distribution/{}/json", Query::segment(image)))
                .await
                .is_err()
            {
                return Some(Failure::operation(
                    format!("no node has the image {image}"),
                    "the manager that built it is gone",
                ));
            }
        }
        None
    };
    let watching = async {
        let mut missed = 0;
        loop {
            tokio::time::sleep(LOOK).await;
            match lost().await {
                Some(failure) if missed >= LOOKS_MAX => return failure,
                found => missed = found.map_or(0, |_| missed + 1),
            }
        }
    };
    let outcome = tokio::select! {
        outcome = converging => outcome,
        failure = watching, if client.can_fail_over() => return Err(failure),
    };
    match outcome {
        Err(failure @ (Failure::Paused(_) | Failure::RolledBack(_) | Failure::NotConverged(_))) => {
            Err(lost().await.unwrap_or(failure))
        }
        outcome => outcome,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_deployment_recreates_a_service_only_if_the_first_has_not() {
        let recreations = Recreations::default();
        for (count, is_recreated) in [(4, true), (4, true), (5, false)] {
            let mut names = vec!["web".to_owned()];
            recreations.keep_unchanged(&[("web".to_owned(), count)].into(), &mut names);
            assert_eq!(!names.is_empty(), is_recreated);
        }
    }
}
