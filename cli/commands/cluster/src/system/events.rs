//! `skep events`.

use clap::Args;
use futures::TryStreamExt;
use serde_json::Value;
use skep_client::{Client, Failure, Filters, Query};
use skep_model::Timestamp;
use skep_rest::{Event, MISSING_EVENTS, rfc3339};
use skep_terminal::moment_flag::moment;
use skep_terminal::output;
use skep_terminal::output::Template;

/// Show events as they happen; on a manager, those of all nodes.
#[derive(Debug, Args)]
pub struct Events {
    /// Filter output based on conditions provided.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    /// Show events since a timestamp or relative time (42m for 42 minutes).
    #[arg(long, value_parser = moment)]
    since: Option<String>,
    /// Show events until a timestamp.
    #[arg(long, value_parser = moment)]
    until: Option<String>,
    /// Leave out the events of other nodes' containers, images and volumes.
    #[arg(long)]
    local: bool,
    /// Format output: 'json', or a template like '{{.Action}}'.
    #[arg(long, value_name = "FORMAT")]
    format: Option<String>,
}

impl Events {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        let template = match self.format.as_deref() {
            None | Some("json") => None,
            Some(format) => Some(Template::parse(format)?),
        };
        let query = Query::new("/events")
            .with_some("since", self.since.as_deref())
            .with_some("until", self.until.as_deref())
            .with_some("nodes", (!self.local).then_some("all"))
            .with_some("filters", filters.json().as_deref());
        let mut lines = client.lines(query.as_str()).await?;
        while let Some(line) = lines.try_next().await? {
            self.show(&line, template.as_ref())?;
        }
        Ok(())
    }

    fn show(&self, line: &str, template: Option<&Template>) -> Result<(), Failure> {
        let unreadable = |error| Failure::operation("an event cannot be read", error);
        let event: Event = serde_json::from_str(line).map_err(unreadable)?;
        if event.action == MISSING_EVENTS {
            let [name, reason] =
                ["name", "reason"].map(|key| event.actor.attributes.get(key).map_or("", String::as_str));
            let warning = format!("skep: events of node {name} are missing: {reason}");
            return output::raw_error(format!("{}\n", output::one_line(&warning)).as_bytes());
        }
        if let Some(template) = template {
            return output::line(template.render(&serde_json::from_str::<Value>(line).map_err(unreadable)?)?);
        }
        if self.format.is_some() {
            return output::line(line);
        }
        output::line(output::one_line(&plain(&event)))
    }
}

fn plain(event: &Event) -> String {
    let attributes: Vec<String> =
        event.actor.attributes.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let at = rfc3339(Timestamp::from_nanos(event.time_nano));
    format!("{at} {} {} {} ({})", event.kind, event.action, event.actor.id, attributes.join(", "))
}
