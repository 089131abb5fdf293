//! A quiet evening, then a night of failures that overlap.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;
use skep_harness::{Cluster, Switch};

use super::receivers::Receivers;

const PROMISED: Duration = Duration::from_secs(120);
/// Whatever is going to be sent has been sent after this time.
const AFTERMATH: Duration = Duration::from_secs(50);

/// The beginnings of the keys of the alerts.
const FAILURES: [&str; 11] = [
    "services/crashy/crashing",
    "managers/host4/down",
    "disk-space/host3",
    "services/web/rolled-back",
    "services/report/run-failed",
    "managers/default/backup",
    "services/shop.example.com/certificate",
    "services/shop.example.com/dns",
    "services/huge/blocked",
    "paths/",
    "managers/flaky/receiver",
];

pub(super) struct Night<'a> {
    pub(super) cluster: &'a mut Cluster,
    pub(super) receivers: &'a Receivers,
    /// How many alerts the webhook had got before.
    pub(super) known: usize,
}

impl Night<'_> {
    pub(super) fn run(mut self) {
        self.good_work_sends_nothing();
        let began = Instant::now();
        self.break_things();
        self.expect(&FAILURES, false, began);
        let down = self.news().into_iter().find(|alert| alert["Place"] == "host4").unwrap();
        assert!(down["Cause"].as_str().unwrap().ends_with("it affects db"), "{down}");

        let leader = self.cluster.leader();
        self.cluster.host_mut(leader).kill_daemon();
        let asked = self.cluster.host((leader + 1) % 3);
        skep_harness::until("another manager leads", || {
            (asked.skep(&["node", "ls"]).code == 0).then_some(())
        });
        self.cluster.host_mut(leader).start();
        assert_ne!(self.cluster.leader(), leader);
        std::thread::sleep(AFTERMATH);
        assert_eq!(self.news().len(), FAILURES.len(), "{:#?}", self.news());

        let began = Instant::now();
        self.mend_things();
        self.expect(&FAILURES, true, began);
        assert_eq!(self.news().len(), 2 * FAILURES.len(), "{:#?}", self.news());
        self.the_quorum_is_lost();
        for receiver in ["flaky", "slack", "ntfy", "starttls", "smtps"] {
            let all = Value::from(self.receivers.got(receiver)).to_string();
            assert!(
                all.contains("it is not connected") && all.contains("has no quorum"),
                "{receiver}: {all}"
            );
        }
    }

    fn skep(&self, line: &str) -> skep_harness::Ran {
        self.cluster.host(0).skep(&line.split(' ').collect::<Vec<_>>())
    }

    fn create(&self, name: &str, host: &str, flags: &str) {
        self.skep(&format!(
            "service create -d --name {name} --constraint node.hostname=={host} {flags} skep/whoami"
        ))
        .ok();
    }

    fn news(&self) -> Vec<Value> {
        self.receivers.alerts("hook").split_off(self.known)
    }

    fn good_work_sends_nothing(&mut self) {
        let update = "--update-monitor 1ms --update-order start-first --update-failure-action rollback";
        self.skep(&format!("service create --name web -p 8080:80 --replicas 2 {update} skep/whoami")).ok();
        for release in 0..50 {
            self.skep(&format!("service update --env-add RELEASE={release} web")).ok();
        }
        self.skep("node drain host4").ok();
        self.cluster.host_mut(4).stop_daemon();
        for number in 0..4 {
            self.cluster.host(number).skep(&["system", "restart"]).ok();
        }
        self.cluster.host_mut(3).stop_daemon();
        std::thread::sleep(AFTERMATH);
        [3, 4].into_iter().for_each(|number| self.cluster.host_mut(number).start());
        self.cluster.until_ready();
        self.skep("node update --availability active host4").ok();
        self.skep("service create --name db --constraint node.hostname==host4 skep/whoami").ok();
        self.skep(&format!("backup target add {}", self.receivers.file("backups").display())).ok();
        self.skep("backup now").ok();
        assert_eq!(self.news(), [Value::Null; 0]);
    }

    fn break_things(&mut self) {
        fs::write(self.receivers.file("flaky.down"), "").unwrap();
        self.cluster.host_mut(4).kill_everything();
        self.resize_disk("900m");
        let address = self.cluster.host(1).namespaces().address();
        self.cluster.set_rules(2, &format!("ip saddr {address} udp dport 4789 drop"));
        self.create("crashy", "host3", "-e WHOAMI_CRASH_AFTER_MS=3000");
        self.create("huge", "host3", "--reserve-memory 100000g");
        self.create(
            "report",
            "host3",
            "--mode replicated-job --restart-condition none -e WHOAMI_CRASH_AFTER_MS=1",
        );
        self.skep(&format!("swarm update --acme-directory https://{}:1/directory", Switch::GATEWAY)).ok();
        let file = self.receivers.file("compose.yml");
        fs::write(&file, "services: {web: {image: skep/whoami, x-skep: {http: shop.example.com}}}").unwrap();
        self.skep(&format!("stack deploy --detach=true -c {} shop", file.display())).ok();
        fs::rename(self.receivers.file("backups"), self.receivers.file("away")).unwrap();
        self.skep("backup now").failed();
        self.skep("service update -d --update-monitor 10s --env-add WHOAMI_CRASH_AFTER_MS=1 web").ok();
    }

    fn mend_things(&mut self) {
        fs::remove_file(self.receivers.file("flaky.down")).unwrap();
        self.cluster.host_mut(4).start();
        self.resize_disk("2048m");
        self.cluster.set_rules(2, "");
        self.skep("service update -d --env-rm WHOAMI_CRASH_AFTER_MS crashy").ok();
        self.skep("service update -d --reserve-memory 8m huge").ok();
        self.skep("service update -d --env-add WHOAMI_EXIT_CODE=0 report").ok();
        self.skep("stack rm shop").ok();
        fs::rename(self.receivers.file("away"), self.receivers.file("backups")).unwrap();
        self.skep("backup now").ok();
        self.skep("service update -d --env-add RELEASE=good web").ok();
    }

    /// The manager that reports it is restarted before the end.
    fn the_quorum_is_lost(&mut self) {
        let (began, key) = (Instant::now(), ["managers/host0/quorum"]);
        [1, 2].into_iter().for_each(|number| self.cluster.host_mut(number).kill_daemon());
        self.expect(&key, false, began);
        self.cluster.host_mut(0).stop_daemon();
        let began = Instant::now();
        self.cluster.each_at_once(|host| {
            if host.daemon_pid().is_none() {
                host.start();
            }
        });
        self.expect(&key, true, began);
        assert_eq!(self.news().len(), 2 * FAILURES.len() + 2, "{:#?}", self.news());
    }

    fn resize_disk(&self, size: &str) {
        let mut mount = Command::new("mount");
        mount.args(["-o", &format!("remount,size={size}")]).arg(self.cluster.host(3).path("data"));
        assert!(mount.status().unwrap().success());
    }

    /// Waits until these alerts have opened or ended, and prints how long each took.
    fn expect(&self, keys: &[&str], is_over: bool, began: Instant) {
        let mut seconds = BTreeMap::new();
        while seconds.len() < keys.len() {
            let news = self.news();
            for alert in news.iter().filter(|alert| (alert["EndedAt"] != "") == is_over) {
                assert!(alert["Cause"] != "" && alert["Fix"] != "", "{alert}");
                let key = keys.iter().find(|key| alert["Key"].as_str().unwrap().starts_with(**key));
                if let Some(key) = key {
                    seconds.entry(*key).or_insert(began.elapsed().as_secs());
                }
            }
            assert!(began.elapsed() < PROMISED, "only {seconds:?}: {news:#?}\n{:?}", self.skep("doctor"));
            std::thread::sleep(Duration::from_millis(500));
        }
        println!("{} after these seconds: {seconds:#?}", if is_over { "over" } else { "reported" });
    }
}
