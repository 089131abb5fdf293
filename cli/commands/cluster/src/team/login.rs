//! `skep user login`.

use clap::Args;
use skep_access::{Access, AccessKind};
use skep_client::contexts::{Context, Contexts, UserKey};
use skep_client::{Client, Failure};
use skep_rest::WhoAmI;
use skep_terminal::output;
use skep_terminal::secret_input;

#[derive(Args, Debug)]
pub struct Login {
    /// Name of the new context [default: the user's name].
    #[arg(long)]
    name: Option<String>,
    /// What skep user add has printed [default: ask for it, or read it from standard input].
    invitation: Option<String>,
}

impl Login {
    pub(super) async fn run(self) -> Result<(), Failure> {
        let invitation = match self.invitation.filter(|text| text != "-") {
            Some(text) => text,
            None => secret_input::read("Invitation: ").await?,
        };
        accept_invitation(&invitation, self.name).await
    }
}

/// Makes a key, has the swarm store its public half, and makes its context the current one.
pub async fn accept_invitation(text: &str, name: Option<String>) -> Result<(), Failure> {
    let unusable =
        |reason: &dyn std::fmt::Display| Failure::Invalid(format!("The invitation cannot be used: {reason}"));
    let invitation: Access = text.parse().map_err(|error| unusable(&error))?;
    if invitation.kind != AccessKind::Invitation {
        return Err(unusable(&"it is an access token; put it into the variable SKEP_TOKEN"));
    }
    let key = invitation.new_key().map_err(|error| unusable(&error))?;
    let client = Client::for_swarm(key.clone(), Some(invitation), None, false)?;
    let mut context = Context {
        user_key: Some(UserKey(key.reveal())),
        ..Context::of_environment(Some(client.host().into()))
    };
    // The invitation works only once, so all that could keep the key from being stored is tried first.
    let mut contexts = Contexts::read()?;
    contexts.write()?;
    if let Some(name) = &name {
        Contexts::read()?.add(name, context.clone())?;
    }
    let me: WhoAmI = client.get("/whoami").await?;
    let own = me.name.replace('@', "-");
    let numbered = (2..).map(|number| format!("{own}-{number}"));
    let mut names = name.into_iter().chain([own.clone()]).chain(numbered);
    context.description = format!("{} ({})", me.name, me.role);
    let name = names.find(|name| contexts.add(name, context.clone()).is_ok()).unwrap_or_default();
    contexts.use_always(&name)?;
    contexts.write()?;
    let stacks = if me.stacks.is_empty() { "all stacks".into() } else { me.stacks.join(", ") };
    output::line(format!(
        "Logged in as {} with role {} for {stacks}.\nCurrent context is now \"{name}\"; its key is in {}.",
        me.name,
        me.role,
        contexts.path().display()
    ))
}
