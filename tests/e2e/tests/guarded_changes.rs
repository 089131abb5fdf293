//! Makes each change of guarded_changes/table.yml with every client that can express it. A dangerous one gets the same refusal from
//! all of them and changes nothing; the dashboard shows that refusal's consequence in its plan. A harmless one is made without a
//! question.

#[cfg(test)]
mod bench;
#[cfg(test)]
mod browser;
#[cfg(test)]
mod project;
#[cfg(test)]
mod table;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Mutex;

    use skep_harness::Ran;

    use super::bench::Bench;
    use super::project::Project;
    use super::table::{Client, Row, rows};

    /// The finding about this consent's service and the advice after it, without what a client prints around them.
    fn refusal<'r>(ran: &'r Ran, consent: &str) -> Option<&'r str> {
        let (code, subject) = consent.split_once(':')?;
        let advice = ran.err.find(&format!("repeat the command with --consent {consent}. "))?;
        let start = ran.err[..advice].rfind(&format!("service {subject}: "))?;
        let label = format!("skep.consent={code}");
        Some(&ran.err[start..advice + ran.err[advice..].find(&label)? + label.len()])
    }

    /// How a plan words the finding that a refusal begins with.
    fn as_in_plan(refusal: &str, consent: &str) -> String {
        let (_subject, consequence) = refusal.lines().next().unwrap().split_once(": ").unwrap();
        format!("Needs consent ({consent}): {consequence}")
    }

    fn consents_in(plan: &str) -> Vec<&str> {
        plan.lines().filter(|line| line.contains("Needs consent")).collect()
    }

    fn faults_of_dangerous(bench: &Bench, row: &Row) -> Vec<String> {
        let project = Project::before(bench, row);
        let consent = project.row.refused.as_deref().unwrap();
        let (mut faults, mut texts, mut plans) = (Vec::new(), BTreeSet::new(), Vec::new());
        for client in row.clients() {
            let before = project.state();
            let ran = project.change(client);
            match (client.code_of_refusal(), refusal(&ran, consent)) {
                (Some(code), Some(text)) if ran.code == code => drop(texts.insert(text.to_owned())),
                (None, _) if ran.code == 0 => plans.push((client, ran.out)),
                _ => faults.push(format!("{client:?} was not refused for {consent}: {ran:?}")),
            }
            let mut changed = Vec::from_iter(before.symmetric_difference(&project.state()).cloned());
            // This client creates a new stack's networks by calls of their own, before it sends a service.
            changed.retain(|object| client != Client::DockerDeploy || !object.starts_with("network "));
            if !changed.is_empty() {
                faults.push(format!("{client:?} has changed something:\n{}", changed.join("\n")));
            }
        }
        if texts.len() > 1 {
            faults.push(format!("the refusals differ: {texts:#?}"));
        }
        let expected = Vec::from_iter(texts.first().map(|text| as_in_plan(text, consent)));
        for (client, plan) in plans {
            if consents_in(&plan) != expected {
                faults.push(format!("{client:?} should ask for just {expected:?}, but shows:\n{plan}"));
            }
        }
        faults
    }

    fn fault_of_harmless(bench: &Bench, row: &Row, client: Client) -> Option<String> {
        let project = Project::before(bench, row);
        let before = project.state();
        let ran = project.change(client);
        if ran.code != 0 || ran.err.contains("--consent") || !consents_in(&ran.out).is_empty() {
            return Some(format!("{client:?} failed or asked: {ran:?}"));
        }
        (project.state() == before).then(|| format!("{client:?} has changed nothing: {ran:?}"))
    }

    fn faults(bench: &Bench, row: &Row) -> Vec<String> {
        let clients = row.clients();
        println!("{}: {}, by {clients:?}", row.name, row.refused.as_deref().unwrap_or("harmless"));
        assert!(!clients.is_empty(), "no client makes the change of {}", row.name);
        if row.refused.is_some() {
            faults_of_dangerous(bench, row)
        } else {
            clients.into_iter().filter_map(|client| fault_of_harmless(bench, row, client)).collect()
        }
    }

    fn check(topic: &str, bench: &Bench, rows_at_once: usize) {
        let (waiting, failed) = (Mutex::new(rows(topic).into_iter()), Mutex::new(BTreeSet::new()));
        let next = || waiting.lock().unwrap().next();
        std::thread::scope(|scope| {
            for _ in 0..rows_at_once {
                scope.spawn(|| {
                    while let Some(row) = next() {
                        for fault in faults(bench, &row) {
                            println!("{}: {fault}", row.name);
                            failed.lock().unwrap().insert(row.name.clone());
                        }
                    }
                });
            }
        });
        let failed = failed.into_inner().unwrap();
        assert!(failed.is_empty(), "the output says what was wrong with {failed:#?}");
    }

    #[test]
    fn changes_to_services() {
        check("services", &Bench::new(1), 4);
    }

    #[test]
    fn drains() {
        check("drains", &Bench::new(2), 1);
    }
}
