//! What one host needs, and how it gets it.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_client::Failure;
use skep_model::version::is_supported;

use crate::hosts::{Binaries, Binary, Lines, Member, Members, refuse, scripts};

#[derive(Debug)]
pub(super) struct Step<'a> {
    pub(super) member: &'a Member,
    binary: &'a Binary,
    /// Whether its daemon runs that binary. For a package, this is known only once it is staged.
    runs_it: bool,
    has_changed: bool,
    /// That of the binary, once it is staged.
    version: String,
}

impl<'a> Step<'a> {
    pub(super) fn for_all(members: &'a Members, binaries: &'a Binaries) -> Result<Vec<Self>, Failure> {
        let (mut steps, mut problems, mut digests) = (Vec::new(), Vec::new(), BTreeMap::new());
        for member in &members.all {
            let facts = &member.host.facts;
            match binaries.pick(facts.architecture(), facts.has("packaged")) {
                Ok(binary) => {
                    if !digests.contains_key(&binary.path) {
                        digests.insert(&binary.path, binary.digest()?);
                    }
                    let runs_it = digests.get(&binary.path).is_some_and(|it| it == facts.get("digest"));
                    steps.push(Self {
                        member,
                        binary,
                        runs_it,
                        has_changed: false,
                        version: facts.version().to_owned(),
                    });
                }
                Err(problem) => problems.push(format!("{}: {problem}", member.name())),
            }
        }
        if problems.is_empty() { Ok(steps) } else { Err(refuse(&problems)) }
    }

    pub(super) fn is_done(&self) -> bool {
        self.runs_it
    }

    /// Whether this run has left the host with another binary.
    pub(super) fn has_changed(&self) -> bool {
        self.has_changed
    }

    pub(super) fn describe(&self) -> String {
        let (name, version) = (self.member.name(), self.member.host.facts.version());
        match self.runs_it {
            true => format!("  {name}: runs the new binary already"),
            false => format!("  {name}: from {version} to {}", self.binary.path.display()),
        }
    }

    /// `is_held` says that the data format is still that from before an unfinished upgrade.
    pub(super) async fn stage(&mut self, is_held: bool) -> Result<(), Failure> {
        if self.runs_it {
            return Ok(());
        }
        let staged = self.member.host.stage(self.binary).await?;
        (self.runs_it, self.version) =
            (Lines(&staged).has("running"), Lines(&staged).get("version").to_owned());
        let may_go_back = is_held && is_supported(&self.version);
        if self.is_older() && !may_go_back {
            let (new, old) = (&self.version, self.member.host.facts.version());
            let reason = format!("it runs {old}, whose data the older version {new} may not be able to read");
            return Err(Failure::operation(self.member.name(), reason));
        }
        Ok(())
    }

    pub(super) async fn carry_out(&mut self, members: &Members, limit: Duration) -> Result<(), Failure> {
        let (member, seconds) = (self.member, limit.as_secs().max(1).to_string());
        let host = &member.host;
        let older = if self.is_older() { "yes" } else { "" };
        let variables =
            [("seconds", seconds.as_str()), ("known", host.facts.get("program")), ("older", older)];
        if !self.runs_it {
            host.say(&format!("restarting the daemon with {}", self.version))?;
            if let Err(failure) = host.run(scripts::REPLACE, &variables).await {
                // If only the connection has failed, the script has gone on.
                self.has_changed = !self.is_back_as_before(members, limit).await;
                return Err(failure);
            }
            self.has_changed = true;
        }
        // An interrupted run may have left this check undone.
        if (self.has_changed || host.facts.has("replaced"))
            && let Err(reason) = members.until_back(member, Some(&self.version), limit).await
        {
            host.say(&format!("not healthy ({reason}); going back to the old binary"))?;
            host.run(scripts::REVERT, &variables).await?;
            self.has_changed = !self.is_back_as_before(members, limit).await;
            return Err(Failure::operation(
                format!("{} did not come back with the new binary", member.name()),
                reason,
            ));
        }
        if Lines(&host.run(scripts::FINISH, &[("text", scripts::UNIT)]).await?).has("restarted") {
            let back = members.until_back(member, Some(&self.version), limit).await;
            back.map_err(|reason| {
                Failure::operation(format!("{} is not healthy with the package", member.name()), reason)
            })?;
        }
        host.say(&format!("ready with {}", self.version))
    }

    async fn is_back_as_before(&self, members: &Members, limit: Duration) -> bool {
        let host = &self.member.host;
        let is_back = members.until_back(self.member, Some(host.facts.version()), limit).await.is_ok();
        let now = host.run(scripts::SURVEY, &[("digest", "yes")]).await.unwrap_or_default();
        is_back && Lines(&now).get("digest") == host.facts.get("digest")
    }

    fn is_older(&self) -> bool {
        skep_model::version::is_older(&self.version, self.member.host.facts.version())
    }
}
