//! Tests `skep alert` against real receivers.
//!
//! With `SKEP_TEST_NIGHT=1`, as in `tests/long`, a whole night follows on five hosts. That takes about ten minutes.

#[cfg(test)]
mod night;
#[cfg(test)]
mod receivers;

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::json;
    use skep_harness::{Cluster, Host, Resolver, Switch, until};

    use super::night::Night;
    use super::receivers::Receivers;

    /// The last words of a container.
    const HOSTILE: &str = "<!channel> <https://example.com|här>\rBcc: eve@example.com";

    /// Each URL has the word `hidden` in it.
    fn add_receivers(host: &Host, receivers: &Receivers) {
        let at = Switch::GATEWAY;
        let mail = format!(
            "ann%40example.com:hidden%2F1@{at}?from=skep@example.com&to=a+b@example.com,c@example.com"
        );
        for (name, format, url) in [
            ("hook", "webhook", format!("https://{at}:8443/hook/hidden")),
            ("flaky", "webhook", format!("https://{at}:8443/flaky/hidden")),
            ("slack", "slack", format!("https://{at}:8443/slack/hidden")),
            ("beat", "heartbeat", format!("https://{at}:8443/beat/hidden")),
            ("ntfy", "ntfy", format!("http://{at}:2586/hidden")),
            ("starttls", "mail", format!("smtp://{mail}")),
            ("smtps", "mail", format!("smtps://{mail}")),
        ] {
            let secret =
                host.skep_with_input(&["alert", "add", "--name", name, "--format", format, "-"], &url).ok();
            assert_eq!(secret.starts_with("whsec_"), format == "webhook");
            if format == "webhook" {
                fs::write(receivers.file(&format!("{name}.secret")), secret).unwrap();
            }
        }
    }

    fn a_test_passes_only_if_it_is_accepted(host: &Host, receivers: &Receivers) {
        assert_eq!(host.skep(&["alert", "test"]).ok().matches(": delivered").count(), 7);
        assert_eq!(receivers.got("hook")[0]["body"]["type"], "skep.test");
        fs::copy(receivers.file("hook.secret"), receivers.file("forged.secret")).unwrap();
        for (url, reason) in [
            (format!("https://{}:8443/forged/hidden", Switch::GATEWAY), "401 Unauthorized"),
            (
                format!("smtp://ann:hidden@{}?from=a@example.com&to=b@example.com", Switch::GATEWAY),
                "the password",
            ),
        ] {
            host.skep(&["alert", "add", "--name", "wrong", &url]).ok();
            let error = host.skep(&["alert", "test", "wrong"]).failed();
            assert!(error.contains(reason) && !error.contains("hidden"), "{error}");
            host.skep(&["alert", "rm", "wrong"]).ok();
        }
        for (line, reason) in [
            ("alert test wrong", "not found"),
            ("alert rm wrong", "not found"),
            ("alert rm http://127.0.0.1/hook", "not its URL"),
            ("alert add --format slack http://10.98.0.1/other", "there is a receiver slack already"),
            ("alert add --name slack http://10.98.0.1/other", "has the format slack"),
            ("alert silence typo", "named typo"),
            ("alert silence --for 31d", "at most 30 days"),
            ("alert silence --end loud", "no silence for loud"),
        ] {
            let error = host.skep(&line.split(' ').collect::<Vec<_>>()).failed();
            assert!(error.contains(reason), "{line}: {error}");
        }
    }

    fn a_crash_loop_reaches_every_channel_as_text(host: &Host, receivers: &Receivers) {
        let [hook, slack, ntfy, mails @ ..] = ["hook", "slack", "ntfy", "starttls", "smtps"].map(|name| {
            until(name, || receivers.got(name).into_iter().find(|it| it.to_string().contains("keep failing")))
        });
        let alerts = hook["body"]["data"]["Alerts"].as_array().unwrap();
        assert!(alerts.len() == 1 && alerts[0]["Key"] == "services/loud/crashing", "{hook}");
        let slack = slack["body"]["text"].as_str().unwrap();
        assert!(slack.contains("&lt;!channel&gt;") && !slack.contains('<'), "{slack}");
        // The count of ready tasks follows, unless one was running at that moment.
        let title = ntfy["title"].as_str().unwrap();
        assert!(title.starts_with("Skep: FAULT loud: tasks of service loud keep failing"), "{ntfy}");
        assert!(ntfy["message"].as_str().unwrap().contains("|här> Bcc"), "{ntfy}");
        for mail in mails {
            assert!(
                mail["to"] == json!(["a+b@example.com", "c@example.com"])
                    && mail["headers"]["Subject"] == title,
                "{mail}"
            );
            assert!(
                mail["text"].as_str().unwrap().contains("|här> Bcc") && mail["headers"]["Bcc"].is_null(),
                "{mail}"
            );
        }
        assert!(receivers.got("beat").len() > 1, "the test and a heartbeat");

        let listed = until("it fails", || {
            Some(host.skep(&["alert", "ls"])).filter(|ran| ran.out.contains("answered 503"))
        });
        assert!(
            listed.err.contains("about quiet are silenced") && listed.err.contains("loud keep failing"),
            "{listed:?}"
        );
        let (doctor, audit) = (host.skep(&["doctor"]).out, host.skep(&["audit"]).ok());
        assert!(
            doctor.contains("the receiver flaky misses messages") && doctor.contains("quiet keep failing"),
            "{doctor}"
        );
        assert!(audit.contains("alert add") && host.daemon_log().contains("service=loud"), "{audit}");
        for shown in [listed.out, listed.err, doctor, audit, host.daemon_log()] {
            assert!(!shown.contains("hidden"), "{shown}");
        }
    }

    #[test]
    fn somebody_is_told() {
        let is_night = std::env::var_os("SKEP_TEST_NIGHT").is_some();
        let directory = tempfile::tempdir().unwrap();
        let certificate = Receivers::certify(directory.path());
        let (managers, workers) = if is_night { (3, 2) } else { (1, 0) };
        let mut cluster = Cluster::with(managers, workers, |host| {
            host.limit_disk(2048);
            host.variable("SSL_CERT_FILE", &certificate);
        });
        let (_resolver, receivers) =
            (Resolver::start(&cluster), Receivers::start(&cluster, directory.path()));
        let host = cluster.host(0);
        host.skep(&["alert", "test"]).failed();
        host.import_busybox("busybox");
        for name in ["loud", "quiet"] {
            let create = [
                "service",
                "create",
                "-d",
                "--name",
                name,
                "--constraint",
                "node.hostname==host0",
                "busybox",
            ];
            host.skep(&[&create[..], &["sh", "-c", &format!("echo '{HOSTILE}'; exit 1")]].concat()).ok();
        }
        host.skep(&["alert", "silence", "quiet"]).ok();
        add_receivers(host, &receivers);
        a_test_passes_only_if_it_is_accepted(host, &receivers);
        fs::write(receivers.file("flaky.down"), "").unwrap();
        a_crash_loop_reaches_every_channel_as_text(host, &receivers);
        if is_night {
            fs::remove_file(receivers.file("flaky.down")).unwrap();
            host.skep(&["service", "rm", "loud", "quiet"]).ok();
            until("it is over", || receivers.alerts("hook").into_iter().find(|alert| alert["EndedAt"] != ""));
            Night { known: receivers.alerts("hook").len(), cluster: &mut cluster, receivers: &receivers }
                .run();
        }
    }
}
