//! Asks Docker what is right: the same seeded calls go to dockerd and to Skep, and the answers are compared field by
//! field. Each difference must stand in the table of docs/api.md. `SKEP_TEST_ORACLE_SEED=N` tries other seeds, from N on.

#[cfg(test)]
mod call;
#[cfg(test)]
mod comparison;
#[cfg(test)]
mod options;
#[cfg(test)]
mod script;

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use skep_harness::{Api, Dockerd, Host, workspace};

    use super::call::Call;
    use super::comparison::{Comparison, listed};
    use super::{options, script};

    #[test]
    fn answers_are_dockers_or_the_manual_says_why_not() {
        let (host, docker) = (Host::started(), Dockerd::started());
        let seed = std::env::var("SKEP_TEST_ORACLE_SEED").ok().map(|seed| seed.parse().unwrap());
        let calls = script::calls(seed.unwrap_or(1), &host.path("files"));
        let answers = |socket| {
            let (api, mut exec) = (Api::new(socket), String::new());
            calls.iter().map(|call: &Call| call.make(&api, &mut exec)).collect::<Vec<_>>()
        };
        let (ours, theirs) = std::thread::scope(|scope| {
            let theirs = scope.spawn(|| answers(docker.socket()));
            (answers(host.socket()), theirs.join().unwrap())
        });
        let mut comparison = Comparison::default();
        for ((call, ours), theirs) in calls.iter().zip(&ours).zip(&theirs) {
            comparison.add(call, ours, theirs);
        }
        let (fields, differing) = (comparison.fields, comparison.differences.len());
        println!("{} calls, {fields} values compared, {differing} fields differ", calls.len());
        let table = listed(&std::fs::read_to_string(workspace().join("docs/api.md")).unwrap());
        let unlisted = comparison.unlisted(&table);
        assert!(unlisted.is_empty(), "mend these, or explain them in docs/api.md:\n{}", unlisted.join("\n"));
        // The table is written for this version. Others, and other cgroups, differ from Skep in less.
        let info = Api::new(docker.socket()).get("/info").unwrap();
        let is_usual =
            info["ServerVersion"].as_str().unwrap().starts_with("20.10") && info["CgroupVersion"] == "1";
        let unseen = comparison.unseen(&table);
        assert!(
            unseen.is_empty() || !is_usual || seed.is_some(),
            "remove these from docs/api.md: {unseen:#?}"
        );
    }

    #[test]
    fn a_container_made_from_its_inspect_is_the_same() {
        let host = Host::started();
        let api = Api::new(host.socket());
        script::setup().iter().for_each(|call| drop(call.make(&api, &mut String::new())));
        let all = options::all("one", &host.path("files"));
        let removed = json!({ "Entrypoint": [""], "Cmd": ["sleep", "600"] });
        for mut body in [options::merged(&all), json!({}), removed] {
            body["Image"] = json!(script::IMAGE);
            let made = |body: &Value| {
                api.post("/containers/create?name=/one", body).unwrap();
                api.post("/containers/one/start", &Value::Null).unwrap();
                let shown = api.get("/containers/one/json").unwrap();
                let seen = host.skep(&["exec", "one", "sh", "-c", INSIDE]).ok();
                api.delete("/containers/one?force=1").unwrap();
                (shown, seen)
            };
            let (first, seen) = made(&body);
            // As Watchtower and Portainer do it.
            let mut copy = first["Config"].clone();
            copy["HostConfig"] = first["HostConfig"].clone();
            copy["NetworkingConfig"] = json!({ "EndpointsConfig": first["NetworkSettings"]["Networks"] });
            let (second, seen_again) = made(&copy);
            for part in ["Path", "Args", "Config", "HostConfig"] {
                assert_eq!(first[part], second[part], "{part}");
            }
            assert_eq!(seen, seen_again);
        }
    }

    /// What a container is like from within.
    const INSIDE: &str = "id; pwd; hostname; env; cat /proc/1/limits /etc/resolv.conf; busybox grep -E 'Cap|NoNew|Secc|Cpus_' \
                          /proc/1/status; busybox cut -d' ' -f5,6 /proc/1/mountinfo | busybox sort";
}
