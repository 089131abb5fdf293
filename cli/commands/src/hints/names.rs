//! Suggests the service, stack or node that was probably meant when a name is not found.

use skep_client::{Client, Failure};
use skep_model::STACK_LABEL;
use skep_rest::{Node, Service};

/// The most names that are suggested for one.
const SUGGESTIONS_MAX: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NameKind {
    Service,
    Stack,
    Node,
    /// A container, task, service or stack.
    Anything,
}

/// What precedes a name that was not found. The API has no field for it, and these are Docker's words.
const MESSAGES: [(&str, NameKind); 6] = [
    ("no such service: ", NameKind::Service),
    ("nothing found in stack: ", NameKind::Stack),
    ("no such node: ", NameKind::Node),
    ("no such task, service or stack: ", NameKind::Anything),
    ("No such container: ", NameKind::Anything),
    ("No such object: ", NameKind::Anything),
];

/// Adds a line with similar names, if the failure says that one was not found.
pub(crate) async fn with_similar_names(client: &Client, mut failure: Failure) -> Failure {
    if let Failure::Daemon { message, .. } | Failure::NotRun { message, .. } | Failure::Invalid(message) =
        &mut failure
        && let Some((name, wanted)) = message.lines().find_map(missing)
    {
        let known = names(client, wanted).await.unwrap_or_default();
        let similar = similar(name, &known);
        if !similar.is_empty() {
            message.push_str(&format!("\nDid you mean {}?", similar.join(" or ")));
        }
    }
    failure
}

fn missing(line: &str) -> Option<(&str, NameKind)> {
    MESSAGES.iter().find_map(|(before, wanted)| {
        let name = line.split_once(before)?.1;
        (!name.contains(' ')).then_some((name, *wanted))
    })
}

async fn names(client: &Client, wanted: NameKind) -> Result<Vec<String>, Failure> {
    if wanted == NameKind::Node {
        let nodes: Vec<Node> = client.get("/nodes").await?;
        return Ok(nodes.into_iter().map(|node| node.description.hostname).collect());
    }
    let mut names = Vec::new();
    for service in client.get::<Vec<Service>>("/services").await? {
        let stack = service.spec.labels.iter().flatten().find(|(key, _)| *key == STACK_LABEL);
        names.extend(stack.filter(|_| wanted != NameKind::Service).map(|(_, stack)| stack.clone()));
        names.extend((wanted != NameKind::Stack).then_some(service.spec.name));
    }
    names.sort();
    names.dedup();
    Ok(names)
}

/// The services that have this name within their stacks, or else the name with the fewest typing errors.
fn similar<'a>(name: &str, known: &'a [String]) -> Vec<&'a str> {
    let known: Vec<&str> = known.iter().map(String::as_str).collect();
    // The command takes another kind of object.
    if known.contains(&name) {
        return Vec::new();
    }
    let name = name.to_lowercase();
    let suffix = format!("_{name}");
    let mut similar: Vec<&str> =
        known.iter().copied().filter(|other| other.ends_with(&suffix)).take(SUGGESTIONS_MAX).collect();
    if similar.is_empty() {
        similar.extend(skep_compose::nearest(&name, &known));
    }
    similar
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_is_read_from_the_message() {
        assert_eq!(
            missing("Error response from daemon: no such service: web"),
            Some(("web", NameKind::Service))
        );
        assert_eq!(missing("nothing found in stack: shopp"), Some(("shopp", NameKind::Stack)));
        assert_eq!(missing("no such service: web, or another one"), None);
    }

    #[test]
    fn short_names_and_typing_errors_are_recognised() {
        let known = ["blog_web", "shop", "shop_db", "shop_web"].map(str::to_owned);
        assert_eq!(similar("web", &known), ["blog_web", "shop_web"]);
        for (typed, meant) in
            [("shop-web", "shop_web"), ("shopp", "shop"), ("shop_wbe", "shop_web"), ("Shop_DB", "shop_db")]
        {
            assert_eq!(similar(typed, &known), [meant]);
        }
        assert!(similar("mail", &known).is_empty() && similar("shop", &known).is_empty());
    }
}
