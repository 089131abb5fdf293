//! `skep why`.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_model::TASK_ID_LABEL;
use skep_rest::{ContainerInspect, Why as Explained, WhyLink};
use skep_terminal::output;
use skep_terminal::output::inspected;
use skep_workload_commands::project_names::service_here;

/// Explain the state of a task, service, stack or URL: what was requested, what the scheduler and the node
/// reported, and the last log lines.
#[derive(Debug, Args)]
pub(crate) struct Why {
    /// Format output: 'json', or a template like '{{.Reason}}'.
    #[arg(short, long, value_name = "FORMAT")]
    format: Option<String>,
    /// Name of a service, stack or container, id of a task (also a removed one), SERVICE.SLOT, or a URL.
    name: String,
}

impl Why {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let ask = async |name: &str| client.get(&format!("/why/{}", Query::segment(name))).await;
        let value = match ask(&self.name).await {
            Err(failure) if failure.is_not_found() => {
                match Box::pin(service_here(client, &self.name)).await {
                    Some(service) => ask(&service.full).await?,
                    None => container(client, &self.name).await?.ok_or(failure)?,
                }
            }
            answer => answer?,
        };
        if self.format.is_some() {
            return inspected(vec![value], self.format.as_deref());
        }
        let explained: Explained = serde_json::from_value(value)
            .map_err(|error| Failure::operation("the daemon's answer to /why cannot be read", error))?;
        lines(&explained, 0).into_iter().try_for_each(output::line)
    }
}

/// Explains a container of this node: one of a task by its task, another one by its state.
async fn container(client: &Client, name: &str) -> Result<Option<Value>, Failure> {
    let path = format!("/containers/{}/json", Query::segment(name));
    let Ok(container) = client.get::<ContainerInspect>(&path).await else { return Ok(None) };
    if let Some(task) = container.config["Labels"][TASK_ID_LABEL].as_str() {
        return client.get(&format!("/why/{task}")).await.map(Some);
    }
    let state = &container.state;
    let reason = match state {
        _ if !state.error.is_empty() => state.error.clone(),
        _ if state.oom_killed => "it used more memory than its limit, so the kernel ended it".to_owned(),
        _ if state.running => format!("it started at {}", state.started_at),
        _ if state.status == "exited" => format!("its program ended with exit code {}", state.exit_code),
        _ => "it was not started".to_owned(),
    };
    let explained = Explained {
        kind: "container".into(),
        id: container.id.clone(),
        name: container.name.trim_start_matches('/').to_owned(),
        state: state.status.clone(),
        reason,
        ..Explained::default()
    };
    Ok(serde_json::to_value(explained).ok())
}

/// The explanation as lines. Parts are indented by `depth`.
pub(super) fn lines(why: &Explained, depth: usize) -> Vec<String> {
    let mut out = Vec::new();
    let id = if why.kind == "task" { format!(" ({})", why.id) } else { String::new() };
    out.push(format!("{} {}{id} is {}: {}", why.kind, why.name, why.state, why.reason));
    let by = why.chain.iter().map(|link| link.by.len()).max().unwrap_or_default();
    out.extend(why.chain.iter().map(|link| reported(link, by)));
    let node = why.nodes.iter().map(|node| node.node.len()).max().unwrap_or_default();
    out.extend(why.nodes.iter().map(|each| {
        let mark = if each.fits { "fits" } else { "no" };
        format!("  node {:<node$}  {mark:<4}  {}", each.node, each.verdict)
    }));
    if !why.log_tail.is_empty() {
        out.push("  its last lines:".to_owned());
        out.extend(why.log_tail.iter().map(|line| format!("    | {line}")));
    }
    if !why.next.is_empty() {
        out.push(format!("  next: {}", why.next));
    }
    let indent = "  ".repeat(depth);
    let mut all: Vec<String> = out.iter().map(|line| format!("{indent}{}", output::one_line(line))).collect();
    for part in &why.parts {
        all.push(String::new());
        all.extend(lines(part, depth + 1));
    }
    all
}

/// One event with its time (UTC) and source: `2026-11-26 15:04:05.1Z  node  the container runs`.
fn reported(link: &WhyLink, width: usize) -> String {
    let at = link.at.get(..21).unwrap_or(&link.at).replace('T', " ");
    format!("  {at}Z  {:<width$}  {}", link.by, link.what)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_is_reported_line_by_line() {
        let link = |by: &str, what: &str| WhyLink {
            at: "2026-11-26T15:04:05.123456789Z".into(),
            by: by.into(),
            what: what.into(),
        };
        let task = Explained {
            kind: "task".into(),
            id: "abc".into(),
            name: "web.1".into(),
            state: "failed".into(),
            reason: "task: non-zero exit (3)".into(),
            chain: vec![link("user", "service web was created"), link("scheduler", "chose node one")],
            log_tail: vec!["no\x1b[2J database".into()],
            next: "another task takes its place".into(),
            ..Explained::default()
        };
        let service = Explained {
            kind: "service".into(),
            name: "web".into(),
            state: "failing".into(),
            reason: "0 of 1 tasks run".into(),
            parts: vec![task],
            ..Explained::default()
        };
        assert_eq!(
            lines(&service, 0),
            [
                "service web is failing: 0 of 1 tasks run",
                "",
                "  task web.1 (abc) is failed: task: non-zero exit (3)",
                "    2026-11-26 15:04:05.1Z  user       service web was created",
                "    2026-11-26 15:04:05.1Z  scheduler  chose node one",
                "    its last lines:",
                "      | no\\u001b[2J database",
                "    next: another task takes its place",
            ]
        );
    }
}
