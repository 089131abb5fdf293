//! Says how to reach a swarm when the host of its context does not answer.

use skep_client::Failure;
use skep_client::contexts::{Context, Contexts};

pub(crate) fn with_other_hosts(failure: Failure) -> Failure {
    let Failure::Unreachable { host, mut reason } = failure else { return failure };
    let contexts = Contexts::read().unwrap_or_default();
    let hint = contexts.name_of(&host).and_then(|name| way_in(name, contexts.get(name).ok()?));
    reason.extend(hint);
    Failure::Unreachable { host, reason }
}

fn way_in(name: &str, context: &Context) -> Option<String> {
    let own = context.host.strip_prefix("ssh://")?;
    let mut others: Vec<&str> = context.nodes.values().map(String::as_str).filter(|it| *it != own).collect();
    others.sort_unstable();
    others.dedup();
    let (first, all) = (others.first()?, others.join(", "));
    Some(format!(
        "\nIf that host is down, switch to another manager. The other nodes are {all}. For example:\n  \
         skep context update {name} --docker host=ssh://{first}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_other_hosts_are_offered() {
        let mut context = Context { host: "ssh://root@a".into(), ..Context::default() };
        context.nodes.insert("1".into(), "root@a".into());
        assert_eq!(way_in("shop", &context), None);
        context.nodes.extend([("2".into(), "root@c".into()), ("3".into(), "root@b".into())]);
        let hint = way_in("shop", &context).unwrap();
        assert!(
            hint.contains("are root@b, root@c.") && hint.ends_with("update shop --docker host=ssh://root@b"),
            "{hint}"
        );
    }
}
