//! Tests what a receiver gets in a night.

use std::time::Duration;

use skep_model::{
    AlertHistory, Alerting, Bearing, Check, ClusterId, Finding, NodeId, Notice, Receiver, Silence, Timestamp,
    limits,
};

use super::{AlertPlanner, Survey};

struct Night {
    planner: AlertPlanner,
    settings: Alerting,
    history: AlertHistory,
    survey: Survey,
    now: Timestamp,
    is_receiver_down: bool,
}

impl Night {
    fn new() -> Self {
        let settings = Alerting { receivers: vec![Receiver::default()], ..Alerting::new(ClusterId::new(1)) };
        let (planner, history, survey, is_receiver_down) = Default::default();
        Self { planner, settings, history, survey, now: Timestamp::from_nanos(1 << 60), is_receiver_down }
    }

    /// The messages while these findings last. `+` opens an alert, and `-` ends it.
    fn lasts(&mut self, seconds: u64, findings: &[Finding]) -> Vec<String> {
        self.survey.findings = findings.to_vec();
        (0..seconds / 10).filter_map(|_| self.round()).collect()
    }

    fn round(&mut self) -> Option<String> {
        self.now = self.now.plus(Duration::from_secs(10));
        self.planner.plan(&mut self.history, &self.settings, &self.survey, self.now);
        let receiver = &self.settings.receivers[0];
        let alerts: Vec<_> = self.history.unsent(receiver).cloned().collect();
        let notice = Notice { id: String::new(), swarm: self.settings.id, alerts };
        self.history.note_attempt(
            receiver,
            &notice,
            self.is_receiver_down.then(|| "down".to_owned().into()),
            self.now,
        );
        let sign = |alert: &skep_model::Alert| if alert.ended_at.is_some() { '-' } else { '+' };
        let mut words: Vec<_> = notice.alerts.iter().map(|it| format!("{}{}", sign(it), it.place)).collect();
        words.sort();
        (!words.is_empty() && !self.is_receiver_down).then(|| words.join(" "))
    }
}

const NOTHING: [&str; 0] = [];

fn problem(place: &str) -> Finding {
    Finding::warning(Check::Services, "it fails").at(place)
}

#[test]
fn problems_that_last_are_sent_together_once_and_so_is_their_end() {
    let mut night = Night::new();
    assert_eq!(night.lasts(30, &[problem("brief")]), NOTHING);
    assert_eq!(night.lasts(40, &[problem("a"), problem("b"), problem("setup").advice()]), ["+a +b"]);
    assert_eq!(night.lasts(7200, &[problem("a").cause("other words"), problem("b")]), NOTHING);
    assert_eq!(night.lasts(40, &[problem("b")]), ["-a"]);
    assert_eq!(night.lasts(7200, &[]), ["-b"]);
    assert!(night.history.alerts.is_empty() && night.lasts(30, &[problem("brief")]).is_empty());
}

#[test]
fn a_problem_that_comes_and_goes_is_few_messages() {
    for (away, wanted) in [(20, 1), (60, 3), (600, 7)] {
        let mut night = Night::new();
        let sent = (0..100).flat_map(|_| [night.lasts(40, &[problem("a")]), night.lasts(away, &[])].concat());
        assert_eq!(sent.count(), wanted, "away for {away} s");
        assert_eq!(night.lasts(1800, &[]), ["-a"]);
    }
    let mut night = Night::new();
    let sent = (0..3).flat_map(|_| [night.lasts(10, &[problem("a")]), night.lasts(20, &[])].concat());
    assert_eq!(Vec::from_iter(sent), ["+a"], "it need not be there each time");
}

#[test]
fn a_new_leader_neither_repeats_nor_forgets() {
    let mut night = Night::new();
    night.lasts(40, &[problem("a"), problem("b")]);
    night.planner = AlertPlanner::default();
    assert_eq!(night.lasts(600, &[problem("a")]), ["-b"]);
}

#[test]
fn nothing_ends_while_its_node_is_unheard_or_it_is_explained() {
    let (mut night, node) = (Night::new(), NodeId::new(1));
    night.lasts(40, &[problem("disk").on([node]), problem("db")]);
    night.survey.unheard.insert(node);
    let explained = ["db", "new"].map(|place| Finding { bearing: Bearing::Explained, ..problem(place) });
    assert_eq!(night.lasts(600, &explained), NOTHING);
    night.survey.unheard.clear();
    assert_eq!(night.lasts(40, &[]), ["-db -disk"]);
}

#[test]
fn a_warning_that_becomes_a_fault_is_sent_again() {
    let mut night = Night::new();
    night.lasts(40, &[problem("a")]);
    assert_eq!(night.lasts(60, &[problem("a"), Finding::fault(Check::Services, "worse").at("a")]), ["+a"]);
    assert_eq!(night.lasts(60, &[problem("a")]), NOTHING);
}

#[test]
fn a_silence_holds_back_new_alerts_until_it_ends() {
    let mut night = Night::new();
    night.lasts(40, &[problem("shop_old")]);
    night
        .settings
        .silences
        .push(Silence { place: "shop".into(), until: night.now.plus(Duration::from_secs(600)) });
    assert_eq!(
        night.lasts(300, &[problem("shop_web"), problem("shop_db"), problem("blog")]),
        ["+blog -shop_old"]
    );
    assert_eq!(night.lasts(310, &[problem("shop_web"), problem("blog")]), ["+shop_web"]);
}

#[test]
fn a_receiver_learns_what_it_missed_but_not_what_was_over_before_it_was_added() {
    let mut night = Night { is_receiver_down: true, ..Night::new() };
    night.lasts(40, &[problem("a"), problem("b")]);
    night.lasts(7200, &[problem("b")]);
    night.is_receiver_down = false;
    assert_eq!(night.lasts(60, &[problem("b"), problem("c")]), ["+b -a", "+c"]);
    assert_eq!(night.lasts(60, &[problem("b")]), ["-c"]);
    night.settings.receivers = vec![Receiver { id: 2, added_at: night.now, ..Receiver::default() }];
    assert_eq!(night.lasts(60, &[problem("b")]), ["+b"]);
}

#[test]
fn a_clock_that_goes_back_loses_nothing() {
    let mut night = Night::new();
    night.lasts(40, &[problem("a")]);
    night.lasts(20, &[problem("b")]);
    night.now = Timestamp::from_nanos(1 << 59);
    assert_eq!(night.lasts(40, &[problem("b")]), ["+b -a"]);
}

#[test]
fn a_flood_is_bounded_and_faults_come_first() {
    let mut night = Night::new();
    let mut all: Vec<_> = (0..5000).map(|it| problem(&format!("s{it}")).cause("ä".repeat(1000))).collect();
    all.push(Finding::fault(Check::Services, "down").at("zeus"));
    let sent = night.lasts(80, &all);
    assert!(sent.len() == 1 && sent[0].ends_with("+swarm +zeus"), "{sent:?}");
    assert_eq!(night.history.alerts.len(), limits::ALERTS_MAX + 1);
    assert!(night.history.alerts.iter().all(|alert| alert.cause.len() < 700));
    assert_eq!(night.lasts(80, &[]).concat().matches('-').count(), limits::ALERTS_MAX + 1);
}

#[test]
fn an_alert_stays_open_while_its_service_waits_for_a_lost_node() {
    let mut night = Night::new();
    assert_eq!(night.lasts(40, &[problem("web").about("crashing")]), ["+web"]);
    let waiting = Finding { bearing: Bearing::Explained, ..problem("web").about("blocked") };
    assert_eq!(night.lasts(600, &[waiting]), NOTHING);
    assert_eq!(night.lasts(40, &[]), ["-web"]);
}

#[test]
fn an_outage_is_one_alert_whatever_its_causes() {
    let mut night = Night::new();
    let outage = |topic: &str| [Finding { is_outage: true, ..problem("web").about(topic) }];
    assert_eq!(night.lasts(20, &outage("crashing")), NOTHING);
    assert_eq!(night.lasts(20, &[problem("web").about("crashing")]), ["+web"]);
    assert!(night.history.alerts[0].is_fault);
    for topic in ["down", "blocked", "never-healthy"] {
        assert_eq!(night.lasts(600, &outage(topic)), NOTHING);
    }
    assert_eq!(night.lasts(40, &[]), ["-web"]);
}

#[test]
fn a_notice_is_sent_once_and_at_once_also_across_a_change_of_leader() {
    let mut night = Night::new();
    let notice = [Finding { is_notice: true, ..problem("h1").advice() }];
    assert_eq!(night.lasts(10, &notice), ["-h1"]);
    night.planner = AlertPlanner::default();
    assert_eq!([night.lasts(1800, &notice), night.lasts(7200, &[])].concat(), NOTHING);
}
