//! Opens an alert when a problem has lasted, and ends it when the problem has stayed away.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_model::{Alert, AlertHistory, Alerting, Bearing, Check, Finding, NodeId, Timestamp, limits};

use crate::status::health::SHORTFALL_TOPICS;

/// How long a problem must last, and stay away. It is a little less than three of the leader's pauses.
const WAIT: Duration = Duration::from_secs(25);
/// How many surveys must have shown it.
const SIGHTINGS_MIN: u32 = 3;
/// A problem that returns within this time has relapsed. Its alert then takes four times as long to end.
const RELAPSE: Duration = Duration::from_secs(3600);
/// That makes 27 minutes at most.
const RELAPSES_MAX: u32 = 3;
/// The history is one object in the store, so its texts are cut to this length.
const TEXT_BYTES_MAX: usize = 600;

/// What is wrong at one moment.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    pub findings: Vec<Finding>,
    /// The nodes that did not answer, so that nothing is known of their problems.
    pub unheard: BTreeSet<NodeId>,
}

/// Remembers only since when it has seen and missed each problem. A new leader starts these waits again, so it is later
/// than the old one would have been, but neither repeats nor forgets anything.
#[derive(Clone, Debug, Default)]
pub struct AlertPlanner {
    /// Of the problems without an open alert.
    seen: BTreeMap<String, Sightings>,
    missed_since: BTreeMap<String, Timestamp>,
}

#[derive(Clone, Copy, Debug)]
struct Sightings {
    first: Timestamp,
    count: u32,
    /// Whether any has shown an outage. The task of a crash loop is ready now and then, which must not make two messages.
    had_outage: bool,
}

impl AlertPlanner {
    /// Brings the history up to date with a survey. Of `settings`, the receivers and silences are read.
    pub fn plan(&mut self, history: &mut AlertHistory, settings: &Alerting, survey: &Survey, now: Timestamp) {
        let is_silenced = |place: &str| {
            settings.silences.iter().any(|silence| silence.until > now && silence.covers(place))
        };
        for notice in
            survey.findings.iter().filter(|finding| finding.is_notice && !is_silenced(&finding.place))
        {
            send_once(history, notice, now);
        }
        let findings =
            Vec::from_iter(survey.findings.iter().map(|finding| self.with_known_topic(history, finding)));
        let mut incidents = incidents(&findings);
        let mut due = self.lasting(history, &incidents, now);
        due.retain(|(finding, _)| !is_silenced(&finding.place));
        let is_open = |alert: &&Alert| alert.ended_at.is_none();
        let mut room = limits::ALERTS_MAX.saturating_sub(history.alerts.iter().filter(is_open).count());
        let mut left_out = 0;
        for (finding, since) in due {
            if find_open_alert(history, &finding.key()).is_none() {
                if room == 0 {
                    left_out += 1;
                    continue;
                }
                room -= 1;
            }
            open(history, &finding, since, now);
        }
        let rest = too_many(left_out);
        if left_out > 0 {
            if find_open_alert(history, &rest.key()).is_none() {
                open(history, &rest, now, now);
            }
            incidents.insert(rest.key(), &rest);
        }
        self.end_missing(history, &incidents, survey, now);
        prune(history, settings, now);
    }

    /// A service that lacks tasks has one alert until they are back, even if the cause changes.
    fn with_known_topic(&self, history: &AlertHistory, finding: &Finding) -> Finding {
        if finding.check != Check::Services || !SHORTFALL_TOPICS.contains(&finding.topic.as_str()) {
            return finding.clone();
        }
        let mut variants = SHORTFALL_TOPICS.iter().map(|topic| finding.clone().about(*topic));
        let open = variants.clone().find(|variant| find_open_alert(history, &variant.key()).is_some());
        open.or_else(|| variants.find(|variant| self.seen.contains_key(&variant.key())))
            .unwrap_or_else(|| finding.clone())
    }

    /// The problems that are due for an alert, or have got worse since theirs: faults first, each with its beginning.
    fn lasting(
        &mut self,
        history: &AlertHistory,
        incidents: &BTreeMap<String, &Finding>,
        now: Timestamp,
    ) -> Vec<(Finding, Timestamp)> {
        let mut due = Vec::new();
        for (key, finding) in incidents {
            if let Some(alert) = find_open_alert(history, key) {
                let is_worse = finding.is_fault() && !alert.is_fault;
                if is_worse {
                    due.push((Finding::clone(finding), alert.began_at));
                }
                self.seen.remove(key);
                continue;
            }
            let seen =
                self.seen.entry(key.clone()).or_insert(Sightings { first: now, count: 0, had_outage: false });
            seen.first = now.min(seen.first);
            seen.count = seen.count.saturating_add(1);
            seen.had_outage |= finding.is_outage;
            if seen.count >= SIGHTINGS_MIN && now.since(seen.first) >= WAIT {
                due.push((Finding { is_outage: seen.had_outage, ..Finding::clone(finding) }, seen.first));
            }
        }
        due.sort_by_key(|(finding, _)| (!finding.is_fault(), finding.check));
        due
    }

    /// Ends the alerts whose problems have stayed away, and forgets such problems that had none yet.
    fn end_missing(
        &mut self,
        history: &mut AlertHistory,
        incidents: &BTreeMap<String, &Finding>,
        survey: &Survey,
        now: Timestamp,
    ) {
        let before = std::mem::take(&mut self.missed_since);
        let mut has_been_away = |key: &String, wait: Duration| {
            let since = before.get(key).map_or(now, |since| now.min(*since));
            if now.since(since) < wait {
                self.missed_since.insert(key.clone(), since);
            }
            (now.since(since) >= wait).then_some(since)
        };
        self.seen.retain(|key, _| incidents.contains_key(key) || has_been_away(key, WAIT).is_none());
        let explained = survey.findings.iter().filter(|finding| finding.bearing == Bearing::Explained);
        // By place: a service that kept crashing has not recovered when its node is lost, although its problem is another.
        let explained: BTreeSet<&str> = explained.map(|finding| finding.place.as_str()).collect();
        let changed_at = next_change(history, now);
        for alert in history.alerts.iter_mut().filter(|alert| alert.ended_at.is_none()) {
            let may_last = incidents.contains_key(&alert.key)
                || explained.contains(alert.place.as_str())
                || alert.nodes.iter().any(|node| survey.unheard.contains(node));
            let wait = WAIT * 4_u32.pow(alert.relapses.min(RELAPSES_MAX));
            if !may_last && let Some(since) = has_been_away(&alert.key, wait) {
                alert.ended_at = Some(since);
                alert.changed_at = changed_at;
            }
        }
    }
}

/// The worst finding for each key.
fn incidents(findings: &[Finding]) -> BTreeMap<String, &Finding> {
    let mut all = BTreeMap::new();
    for finding in findings.iter().filter(|finding| finding.bearing == Bearing::Incident) {
        let known = all.entry(finding.key()).or_insert(finding);
        if finding.is_fault() && !known.is_fault() {
            *known = finding;
        }
    }
    all
}

fn find_open_alert<'a>(history: &'a AlertHistory, key: &str) -> Option<&'a Alert> {
    history.alerts.iter().find(|alert| alert.key == key && alert.ended_at.is_none())
}

/// Opens an alert in place of any earlier one with its key. If that has ended only lately, the new one counts as a
/// relapse.
fn open(history: &mut AlertHistory, finding: &Finding, began_at: Timestamp, now: Timestamp) {
    let key = finding.key();
    let changed_at = next_change(history, now);
    let relapses = match history.alerts.extract_if(.., |alert| alert.key == key).next() {
        Some(Alert { ended_at: None, relapses, .. }) => relapses,
        Some(old) if now.since(old.changed_at) < RELAPSE => old.relapses.saturating_add(1),
        _ => 0,
    };
    let [place, failed, cause, fix] =
        [&finding.place, &finding.failed, &finding.cause, &finding.fix].map(|text| cut(text));
    let is_fault = finding.is_fault();
    let nodes = finding.nodes.clone();
    let alert = Alert {
        key,
        is_fault,
        place,
        failed,
        cause,
        fix,
        nodes,
        began_at,
        ended_at: None,
        changed_at,
        relapses,
    };
    history.alerts.push(alert);
}

/// A notice is an alert that ends as it begins. The history keeps it for longer than a node reports it.
fn send_once(history: &mut AlertHistory, notice: &Finding, now: Timestamp) {
    let key = notice.key();
    if history.alerts.iter().all(|alert| alert.key != key) {
        open(history, notice, now, now);
        if let Some(alert) = history.alerts.last_mut() {
            alert.ended_at = Some(now);
        }
    }
}

/// A time after all that receivers may have got.
fn next_change(history: &AlertHistory, now: Timestamp) -> Timestamp {
    let changes = history.alerts.iter().map(|alert| alert.changed_at);
    let sent = history.deliveries.iter().map(|delivery| delivery.sent_until);
    changes.chain(sent).map(|at| at.plus(Duration::from_nanos(1))).fold(now, Ord::max)
}

fn too_many(count: usize) -> Finding {
    Finding::fault(Check::Managers, format!("there are {count} more problems"))
        .cause(format!("at most {} alerts are open at a time", limits::ALERTS_MAX))
        .fix("run \"skep doctor\" to see all")
        .at("swarm")
        .about("too-many")
}

/// Keeps an alert that has ended while it can relapse or a receiver lacks it, but only the latest of them.
fn prune(history: &mut AlertHistory, settings: &Alerting, now: Timestamp) {
    let unsent = settings.receivers.iter().flat_map(|receiver| history.unsent(receiver));
    let unsent: BTreeSet<String> = unsent.map(|alert| alert.key.clone()).collect();
    history
        .deliveries
        .retain(|delivery| settings.receivers.iter().any(|receiver| receiver.id == delivery.receiver));
    history.alerts.retain(|alert| {
        alert.ended_at.is_none() || now.since(alert.changed_at) < RELAPSE || unsent.contains(&alert.key)
    });
    history.alerts.sort_by_key(|alert| (alert.ended_at.is_some(), std::cmp::Reverse(alert.changed_at)));
    history.alerts.truncate(2 * limits::ALERTS_MAX + 1);
}

fn cut(text: &str) -> String {
    let kept = text.get(..text.floor_char_boundary(TEXT_BYTES_MAX)).unwrap_or_default();
    format!("{kept}{}", if kept.len() < text.len() { "..." } else { "" })
}
