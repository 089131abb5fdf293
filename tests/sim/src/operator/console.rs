//! Sends intents as a careful user does: a dry run, a real run without consent, and after a refusal one with it. It checks that:
//!
//! - On the same state, both runs have the same findings, and the real one is refused exactly if one of them lacks its consent.
//! - A refused intent changes nothing.
//! - No change is written without the consents that its findings need.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::intent::services::UpdateService;
use skep_manager::intent::stacks::{DeployStack, StackRequest};
use skep_manager::intent::{Context, Decision, Finding, FindingCode, Intent};
use skep_manager::{ControlApi, ControlError, ProjectOrigin};
use skep_model::{
    Change, Object, ObjectKey, RevisionCause, ServiceMode, ServiceSpec, StackRevision, StackSpec, Timestamp,
};
use skep_runtime::Random;
use skep_store::{Event, View, Watch};

use crate::plant::Plant;
use crate::world::{Stream, World};

/// The codes that need consent according to docs/consent.md.
const HARMS: [FindingCode; 5] = [
    FindingCode::SecondWriter,
    FindingCode::SharedVolume,
    FindingCode::OpenedRoute,
    FindingCode::Stranded,
    FindingCode::LostData,
];
/// How long the store is still watched after a refusal, for a write that the manager has not waited for.
const AFTERMATH: Duration = Duration::from_millis(200);

/// What the managers have decided for each real run so far.
#[derive(Debug, Default)]
pub(super) struct Runs {
    all: Vec<Run>,
    /// How many intents have got ids.
    named: u64,
}

#[derive(Debug, Default)]
struct Run {
    /// The version of the state on which it was last decided. A refusal does not tell that.
    version: Option<u64>,
    /// The services, stacks and nodes that any of its decisions would write.
    writes: Vec<Change>,
}

/// An intent that notes in its run each time that it is decided.
struct Observed<'a, I> {
    intent: &'a I,
    world: &'a World,
    run: usize,
}

impl<I: Intent> Intent for Observed<'_, I> {
    type Outcome = I::Outcome;

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, I::Outcome), ControlError> {
        let result = self.intent.changes(view, context);
        let run = &mut self.world.desk().runs.all[self.run];
        run.version = Some(view.version());
        // Removals are left out: a planner may remove a pruned service at the same moment.
        let is_telling = |change: &&Change| {
            matches!(change.key(), ObjectKey::Service(_) | ObjectKey::Stack(_) | ObjectKey::Node(_))
                && !matches!(change, Change::Remove { .. })
        };
        run.writes.extend(result.iter().flat_map(|(changes, _)| changes).filter(is_telling).cloned());
        result
    }

    fn asks_for(&self, finding: &Finding) -> bool {
        self.intent.asks_for(finding)
    }

    fn declared(&self) -> Option<Vec<&str>> {
        self.intent.declared()
    }

    fn findings(&self, decided: &Decision<I::Outcome>, now: Timestamp) -> Vec<Finding> {
        self.intent.findings(decided, now)
    }
}

type Answer<I> = Result<Decision<<I as Intent>::Outcome>, ControlError>;

/// The operator's way to one manager.
#[derive(Debug)]
pub(crate) struct Console {
    world: Arc<World>,
    pub(super) control: ControlApi,
}

impl Console {
    pub(crate) fn new(world: &Arc<World>, control: ControlApi) -> Self {
        Self { world: Arc::clone(world), control }
    }

    /// A source of ids for the objects of one intent.
    pub(super) fn ids(&self) -> impl Fn() -> u128 + use<> {
        let runs = &mut self.world.desk().runs;
        runs.named += 1;
        let random = Random::seeded(self.world.stream(Stream::Intents, runs.named).number());
        move || random.id()
    }

    /// With an `origin`, the services get a home.
    pub(super) async fn deploy(
        &self,
        spec: StackSpec,
        origin: Option<ProjectOrigin>,
    ) -> Result<(), ControlError> {
        let intent = DeployStack::new(StackRequest { prune: true, origin, ..spec.into() }, &self.ids());
        self.submit(intent).await.map(drop)
    }

    /// Reads the spec and sends it back with other replicas, until nobody has changed it in between.
    pub(super) async fn scale(&self, name: &str, replicas: u64) -> Result<(), ControlError> {
        loop {
            let service = Arc::clone(self.control.view().find_service(name)?);
            let mode = ServiceMode::Replicated { replicas };
            if service.spec.mode == mode {
                return Ok(());
            }
            let spec = ServiceSpec { mode, ..ServiceSpec::clone(&service.spec) };
            match self.submit(UpdateService::new(name, Some(service.meta.version), spec.into())?).await {
                Err(ControlError::OutOfSequence) => {}
                answer => return answer.map(drop),
            }
        }
    }

    /// Carries out the intent, with the consents that its refusals name.
    pub(crate) async fn submit<I: Intent>(&self, intent: I) -> Answer<I> {
        let mut consents = None;
        loop {
            match self.attempt(&intent, consents.clone()).await {
                Err(ControlError::NeedsConsent(findings)) if self.world.violation().is_none() => {
                    consents.get_or_insert_default().extend(findings.iter().map(consent));
                }
                answer => return answer,
            }
        }
    }

    /// One dry run and one real run. With no consents, it gives some that are not enough.
    async fn attempt<I: Intent>(&self, intent: &I, consents: Option<Vec<String>>) -> Answer<I> {
        let view = self.control.view();
        let run = {
            let runs = &mut self.world.desk().runs.all;
            runs.push(Run::default());
            runs.len() - 1
        };
        let foreseen = self.dry_run(&view, intent);
        let consents = consents.unwrap_or_else(|| {
            too_few_consents(run, &lacking(intent, foreseen.as_deref().unwrap_or_default(), &[]))
        });
        let watch = self.control.store().watch(view.version());
        let answer = self.real_run(Observed { intent, world: &self.world, run }, &consents).await;
        if self.world.desk().runs.all[run].version == Some(view.version()) {
            self.compare(intent, &consents, &foreseen, answer.as_ref().map(|done| &done.findings));
        }
        match &answer {
            Ok(done) => self.check_consents(intent, &consents, &done.findings),
            Err(ControlError::NeedsConsent(findings)) => {
                tokio::time::sleep(AFTERMATH).await;
                self.check_unwritten(run, watch, findings, &consents);
            }
            Err(_) => {}
        }
        answer
    }

    fn dry_run<I: Intent>(&self, view: &View, intent: &I) -> Result<Vec<Finding>, ControlError> {
        let mut findings = self.control.dry_run(view, intent)?.findings;
        if self.world.plant == Some(Plant::BlindDryRun) {
            findings.retain(|finding| finding.code != FindingCode::SharedVolume);
        }
        Ok(findings)
    }

    async fn real_run<I: Intent>(&self, observed: Observed<'_, I>, consents: &[String]) -> Answer<I> {
        let answer = self.control.carry_out(&observed, consents).await;
        match (&answer, self.world.plant) {
            (Err(ControlError::NeedsConsent(_)), Some(Plant::RefusedButWritten)) => {
                self.control.insist(observed).await.and(answer)
            }
            (Err(ControlError::NeedsConsent(_)), Some(Plant::AnyConsent)) if !consents.is_empty() => {
                self.control.insist(observed).await
            }
            _ => answer,
        }
    }

    /// Compares the findings of a dry run and of a real run on the same state.
    fn compare(
        &self,
        intent: &impl Intent,
        consents: &[String],
        foreseen: &Result<Vec<Finding>, ControlError>,
        answer: Result<&Vec<Finding>, &ControlError>,
    ) {
        let is_same = match (foreseen, answer) {
            (_, Err(ControlError::Unavailable(_))) => return,
            (Err(dry), real) => real == Err(dry),
            // Whether it had its consents is checked on any state.
            (Ok(dry), Ok(real)) => dry == real,
            (Ok(dry), Err(ControlError::NeedsConsent(real))) => {
                !real.is_empty() && lacking(intent, dry, consents) == *real
            }
            // The store has turned the write down, after the decision.
            (Ok(_), Err(_)) => return,
        };
        if !is_same {
            return self.world.violate(&format!(
                "misleading dry run: it gives {foreseen:?}, and the real run with {consents:?} gives {answer:?}"
            ));
        }
        let result = match answer {
            Ok(findings) => format!("done with {:?}", words(findings)),
            Err(ControlError::NeedsConsent(findings)) => format!("refused for {:?}", words(findings)),
            Err(_) => "impossible".into(),
        };
        self.world.events.note(format_args!("intent: as in its dry run, {result}"));
    }

    fn check_consents(&self, intent: &impl Intent, consents: &[String], findings: &[Finding]) {
        let lacking = lacking(intent, findings, consents);
        if !lacking.is_empty() {
            self.world.violate(&format!("written without consent: {lacking:?}, with {consents:?}"));
        }
    }

    /// Others write all the time, so it looks among the commits for the very objects that the run would have written.
    fn check_unwritten(&self, run: usize, mut watch: Watch, findings: &[Finding], consents: &[String]) {
        let runs = &mut self.world.desk().runs.all;
        let writes = std::mem::take(&mut runs[run].writes);
        // Two commands may want the same at the same time, such as the drain of one node.
        let is_own = |change: &Change| runs.iter().all(|other| !other.writes.contains(change));
        loop {
            let commit = match watch.ready() {
                Ok(Some(commit)) => commit,
                Ok(None) => break,
                // The state was restored from a snapshot.
                Err(_) => return,
            };
            // The leader's own rollback gives services the same specs as the operator's would.
            if commit.events.iter().any(records_automatic_rollback) {
                continue;
            }
            let is_written = |change: &&Change| commit.events.iter().any(|event| is_effect(event, change));
            if let Some(change) = writes.iter().filter(is_written).find(|change| is_own(change)) {
                let (key, version) = (change.key(), commit.version);
                return self.world.violate(&format!("refused but written: {key:?} at version {version}"));
            }
        }
        let others = if consents.is_empty() { "" } else { ", in spite of other consents" };
        self.world.events.note(format_args!("intent: nothing is written for {:?}{others}", words(findings)));
    }
}

fn records_automatic_rollback(event: &Event) -> bool {
    let is_automatic = |record: &StackRevision| record.cause == RevisionCause::AutomaticRollback;
    event.before.is_none()
        && matches!(&event.after, Some(Object::StackRevision(record)) if is_automatic(record))
}

fn is_effect(event: &Event, change: &Change) -> bool {
    let (object, read) = match change {
        Change::Create(object) => (object, None),
        Change::Update(object) => (object, Some(object.meta().version)),
        Change::Remove { .. } => return false,
    };
    event.key == change.key()
        && event.before.as_ref().map(|before| before.meta().version) == read
        && event.after.clone().is_some_and(|after| after.with_meta(*object.meta()) == *object)
}

fn consent(finding: &Finding) -> String {
    format!("{}:{}", finding.code.word(), finding.subject)
}

fn words(findings: &[Finding]) -> Vec<String> {
    findings.iter().map(consent).collect()
}

/// The findings that need a consent which is not among these. The operator never consents by a label.
fn lacking(intent: &impl Intent, findings: &[Finding], consents: &[String]) -> Vec<Finding> {
    let lacks = |finding: &&Finding| {
        HARMS.contains(&finding.code) && !intent.asks_for(finding) && !consents.contains(&consent(finding))
    };
    findings.iter().filter(lacks).cloned().collect()
}

/// In turn: none, those for other services, those for other harms, and all but one.
fn too_few_consents(turn: usize, needed: &[Finding]) -> Vec<String> {
    let Some(first) = needed.first() else { return Vec::new() };
    match turn % 4 {
        0 => Vec::new(),
        1 => needed.iter().map(|finding| format!("{}2", consent(finding))).collect(),
        2 => {
            let others = HARMS.iter().filter(|code| **code != first.code);
            others.map(|code| format!("{}:{}", code.word(), first.subject)).collect()
        }
        _ => words(needed).into_iter().filter(|word| *word != consent(first)).collect(),
    }
}
