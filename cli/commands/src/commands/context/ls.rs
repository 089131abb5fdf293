//! `skep context ls`.

use clap::Args;
use skep_client::Failure;
use skep_client::contexts::{Context, Contexts, DEFAULT, DaemonSelection};
use skep_terminal::output::{Listing, ListingFlags, Row};

/// List contexts.
#[derive(Debug, Args)]
pub(crate) struct Ls {
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) fn run(self, choice: &DaemonSelection) -> Result<(), Failure> {
        let contexts = Contexts::read()?;
        let current = choice.name(&contexts);
        let own = Context::of_environment(choice.host.clone());
        let all = std::iter::once((DEFAULT, &own));
        let all = all.chain(contexts.all().iter().map(|(name, context)| (name.as_str(), context)));
        let columns = &[
            ("NAME", "_Shown"),
            ("DESCRIPTION", "Description"),
            ("DOCKER ENDPOINT", "DockerEndpoint"),
            ("ERROR", "Error"),
        ];
        let rows = all.map(|(name, context)| row(name, context, name == current)).collect();
        Listing { columns, rows, identity: "Name" }.print(&self.listing)
    }
}

fn row(name: &str, context: &Context, current: bool) -> Row {
    let error = context.check().err().map(|failure| failure.to_string()).unwrap_or_default();
    vec![
        ("_Shown", format!("{name}{}", if current { " *" } else { "" })),
        ("Name", name.to_owned()),
        ("Current", current.to_string()),
        ("Description", context.description.clone()),
        ("DockerEndpoint", context.host.clone()),
        ("Error", error),
    ]
}
