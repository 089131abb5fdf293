//! `skep swarm join-token`.

use clap::{Args, ValueEnum};
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::{Credential, CredentialCreate, Info, Swarm};
use skep_terminal::output;

/// Manage join tokens.
#[derive(Debug, Args)]
pub struct JoinToken {
    /// Only display the token.
    #[arg(short, long)]
    quiet: bool,
    /// Replace the token. The old one no longer works, nor do the additional ones of this role.
    #[arg(long)]
    rotate: bool,
    /// Create an additional token that stops working after this time, such as 1h or 7d.
    #[arg(long, value_name = "DURATION", value_parser = crate::team::lifetime, conflicts_with = "rotate")]
    expires: Option<std::time::Duration>,
    /// Create an additional token with which only this many nodes can join.
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u64).range(1..), conflicts_with = "rotate")]
    uses: Option<u64>,
    /// Role of the node that joins with the token.
    role: Role,
}

/// Role of the node that joins with a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Role {
    /// A node that runs tasks.
    Worker,
    /// A node that also keeps the swarm's state.
    Manager,
}

impl Role {
    fn word(self) -> &'static str {
        match self {
            Self::Worker => "worker",
            Self::Manager => "manager",
        }
    }
}

impl JoinToken {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let word = self.role.word();
        if self.rotate {
            rotate(client, self.role).await?;
            if !self.quiet {
                output::line(format!("Successfully rotated {word} join token.\n"))?;
            }
        }
        let token = if self.expires.is_some() || self.uses.is_some() {
            let expires_in = self.expires.map(|time| time.as_secs());
            let request = CredentialCreate {
                role: word.into(),
                expires_in,
                uses: self.uses,
                ..CredentialCreate::default()
            };
            client.post::<Credential>("/swarm/jointokens", &request).await?.secret
        } else {
            token(client, self.role).await?
        };
        if self.quiet {
            return output::line(token);
        }
        output::line(format!("To add a {word} to this swarm, run the following command:\n"))?;
        output::line(format!("    {}\n", command_with(client, &token).await?))
    }
}

/// The command to run on another host so that it joins the swarm.
pub(crate) async fn join_command(client: &Client, role: Role) -> Result<String, Failure> {
    command_with(client, &token(client, role).await?).await
}

async fn command_with(client: &Client, token: &str) -> Result<String, Failure> {
    let swarm = client.get::<Info>("/info").await?.swarm;
    let managers = swarm.remote_managers.unwrap_or_default();
    let own = managers.iter().find(|manager| manager.node_id == swarm.node_id).or(managers.first());
    let address = own.map(|manager| manager.addr.as_str()).unwrap_or_default();
    Ok(format!("skep swarm join --token {token} {address}"))
}

async fn token(client: &Client, role: Role) -> Result<String, Failure> {
    if client.is_confined().await {
        return Err(Failure::Invalid("permission denied: join tokens need role admin for all stacks".into()));
    }
    let tokens = client.get::<Swarm>("/swarm").await?.join_tokens;
    Ok(match role {
        Role::Worker => tokens.worker,
        Role::Manager => tokens.manager,
    })
}

async fn rotate(client: &Client, role: Role) -> Result<(), Failure> {
    let swarm = client.get::<Swarm>("/swarm").await?.cluster;
    let flag = match role {
        Role::Worker => "rotateWorkerToken",
        Role::Manager => "rotateManagerToken",
    };
    let query = Query::new("/swarm/update").with("version", swarm.version.index.to_string());
    let query = query.with_flag(flag, true);
    let _: Nothing = client.post(query.as_str(), &swarm.spec).await?;
    Ok(())
}
