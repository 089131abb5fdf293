//! Tests that a deployment does what its plan has said, for all examples and for random changes to them.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;

    use serde_json::{Value, json};
    use skep_harness::{Host, workspace};

    const CHANGES: u64 = 6;

    /// An override file that changes some services, and may add one.
    fn changed(services: &[String], seed: &mut u64) -> Value {
        let mut draw = |below: u64| {
            *seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (*seed >> 33) % below
        };
        let mut file = json!({ "services": {}, "volumes": { "v0": {}, "v1": {}, "v2": {} } });
        for name in services {
            let number = draw(3);
            file["services"][name] = match draw(9) {
                0 => json!({ "environment": { "RANDOM": number } }),
                1 => json!({ "volumes": [format!("v{number}:/random")] }),
                2 => json!({ "deploy": { "labels": { "random": number.to_string() } } }),
                3 => {
                    json!({ "deploy": { "resources": { "limits": { "memory": format!("{}M", 64 << number) } } } })
                }
                4 => json!({ "stop_grace_period": format!("{number}s") }),
                5 => json!({ "command": ["sleep", number.to_string()] }),
                _ => json!({}),
            };
        }
        if draw(2) == 0 {
            file["services"][format!("extra{}", draw(2))] = json!({ "image": "skep/whoami" });
        }
        file
    }

    /// The services' steps, without what only a plan can know.
    fn services(answer: &Value) -> BTreeSet<String> {
        let steps = answer["Steps"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|step| step["Kind"] == "service" && step["Action"] != "keep");
        let shown = |step: &Value| {
            let changes = step["Changes"].as_array().unwrap().iter().filter(|_| step["Action"] == "update");
            let changes: BTreeSet<_> = changes
                .map(|it| json!([it["Field"], it["Item"], it["Before"], it["After"]]).to_string())
                .collect();
            format!("{} {} {changes:?}", step["Action"], step["Name"])
        };
        steps.map(shown).collect()
    }

    fn check(host: &Host, stack: &str, files: &[&str]) {
        let run = |verb: &str, flags: &[&str]| {
            host.skep(
                &[&["stack", verb, "--prune", "--resolve-image", "never"], files, flags, &[stack]].concat(),
            )
            .ok()
        };
        let plan =
            || serde_json::from_str::<Value>(&run("plan", &["--format", "json", "--show-values"])).unwrap();
        let planned = plan();
        let base = planned["BaseRevision"].to_string();
        let done = run("deploy", &["-d", "--if-revision", &base]);
        let did = done.lines().filter_map(|line| {
            let (verb, object) =
                line.split_once("ing ").filter(|it| ["Creat", "Updat", "Remov"].contains(&it.0))?;
            Some(format!("{}e {object}", verb.to_lowercase()))
        });
        // A deployment does not name the networks that it gives up.
        let is_named = |step: &&Value| {
            step["Action"] != "keep" && (step["Action"] != "remove" || step["Kind"] != "network")
        };
        let steps = planned["Steps"].as_array().unwrap().iter().filter(is_named);
        let said =
            steps.map(|step| ["Action", "Kind", "Name"].map(|key| step[key].as_str().unwrap()).join(" "));
        assert_eq!(said.collect::<BTreeSet<_>>(), did.collect(), "{files:?}");
        if base != "0" {
            let diff = host.skep(&["stack", "diff", "--format", "json", "--show-values", stack, &base]).ok();
            assert_eq!(services(&planned), services(&serde_json::from_str(&diff).unwrap()));
        }
        let again = run("plan", &[]);
        assert!(again.starts_with("No changes"), "{again}");
    }

    #[test]
    fn a_deployment_does_what_its_plan_said_and_leaves_an_empty_plan() {
        let host = Host::started();
        // Plans need no containers.
        host.skep(&["swarm", "init", "--availability", "drain"]).ok();
        // One example builds on it.
        host.import_busybox("postgres:15");
        let (mut seed, over) = (34, host.path("random.json").display().to_string());
        let mut examples: Vec<_> =
            fs::read_dir(workspace().join("stacks-examples")).unwrap().map(|it| it.unwrap().path()).collect();
        examples.sort();
        for example in examples.iter().filter(|example| example.join("compose.yml").exists()) {
            let (stack, file) = (
                example.file_name().unwrap().to_str().unwrap(),
                example.join("compose.yml").display().to_string(),
            );
            check(&host, stack, &["-c", &file]);
            let names = host.skep(&["stack", "services", "--format", "{{.Name}}", stack]).ok();
            let services: Vec<String> =
                names.lines().map(|name| name[stack.len() + 1..].to_owned()).collect();
            for _ in 0..CHANGES {
                fs::write(&over, changed(&services, &mut seed).to_string()).unwrap();
                check(&host, stack, &["-c", &file, "-c", &over]);
            }
            host.skep(&["stack", "rm", stack]).ok();
        }
    }
}
