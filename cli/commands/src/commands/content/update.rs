//! `skep secret update` and `skep config update`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_model::Labels;
use skep_rest::{ContentObject, ContentRotate, ContentRotated};
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};
use skep_workload_commands::service;
use skep_workload_commands::service::flags::WaitFlags;
use skep_workload_commands::service::flags::lists::{put_pairs, remove_keys};

use super::noun::{Noun, content};

/// Replace the content and update the services that use it, or change the labels.
#[derive(Debug, Args)]
pub(crate) struct Update {
    /// File with the new content, or - for standard input. Updates all services that use the secret or
    /// config.
    #[arg(long, value_name = "FILE")]
    update_from: Option<String>,
    /// Do not run the pre_start steps of the services with the new secret.
    #[arg(long, requires = "update_from")]
    skip_pre_start: bool,
    /// Add or update a label.
    #[arg(long, value_name = "KEY[=VALUE]")]
    label_add: Vec<String>,
    /// Remove a label by its key.
    #[arg(long, value_name = "KEY")]
    label_rm: Vec<String>,
    #[command(flatten)]
    waiting: WaitFlags,
    /// Name or id.
    name: String,
}

impl Update {
    pub(crate) async fn run(self, noun: Noun, client: &Client) -> Result<(), Failure> {
        if self.skip_pre_start && !matches!(noun, Noun::Secret) {
            return Err(Failure::Usage("--skip-pre-start is for secrets: a new config makes a new release"));
        }
        let mut held = noun.one(client, &self.name).await?;
        let new = self.update_from.as_deref().map(content).transpose()?;
        if !self.label_add.is_empty() || !self.label_rm.is_empty() {
            self.label(noun, client, held).await?;
            held = noun.one(client, &self.name).await?;
        } else if new.is_none() {
            return Err(Failure::Invalid(
                "nothing to change: give --update-from FILE, --label-add or --label-rm".into(),
            ));
        }
        match new {
            Some(new) => self.rotate(noun, client, &held, &new).await,
            None => output::line(&self.name),
        }
    }

    async fn label(&self, noun: Noun, client: &Client, held: ContentObject) -> Result<(), Failure> {
        let mut spec = held.spec;
        let mut labels: Labels = spec.labels.unwrap_or_default();
        remove_keys("--label-rm", &mut labels, &self.label_rm);
        put_pairs(&mut labels, &self.label_add);
        spec.labels = Some(labels);
        let path = Query::new(format!("{}/update", noun.path(&held.id)));
        let path = path.with("version", held.version.index.to_string());
        let _: Nothing = client.post(path.as_str(), &spec).await?;
        Ok(())
    }

    async fn rotate(
        &self,
        noun: Noun,
        client: &Client,
        held: &ContentObject,
        new: &[u8],
    ) -> Result<(), Failure> {
        let path = Query::new(format!("{}/rotate", noun.path(&held.id)));
        let path = path
            .with("version", held.version.index.to_string())
            .with_flag("skipPreStart", self.skip_pre_start);
        let done: ContentRotated = client.post(path.as_str(), &ContentRotate::new(new)).await?;
        done.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
        output::line(match done.content_version {
            same if same == held.content_version => format!("{} already has this content", self.name),
            new => format!("{} now has content version {new}", self.name),
        })?;
        if done.services.is_empty() {
            return output::line("No service needs an update");
        }
        for name in &done.services {
            output::line(format!("Updating service {name}"))?;
        }
        if self.waiting.detach {
            return Ok(());
        }
        for name in &done.services {
            let skep_rest::Service { id, release_status, .. } = service::one(client, name).await?;
            // A migration or seed gets the secret when it runs next.
            if matches!(noun, Noun::Secret) && release_status.is_some_and(|release| release.runs_once) {
                continue;
            }
            let goal = Goal::new_service(&id, self.waiting.timeout, self.waiting.quiet);
            converge(client, &if matches!(noun, Noun::Secret) { goal.rotating() } else { goal }).await?;
        }
        Ok(())
    }
}
