//! `skep stack allow`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_model::{GrantKind, capability};
use skep_rest::{Grant, GrantsChange, StackGrants};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags};
use skep_terminal::stack_services::stack_path;

/// Grant a stack permissions beyond the role deploy, or list its grants.
///
/// Each flag can be repeated. Names of objects may end with *.
#[derive(Args, Debug)]
pub struct Allow {
    /// Bind mounts of exactly this host path.
    #[arg(long, value_name = "PATH[:ro]", requires = "stack")]
    bind: Vec<String>,
    /// This device or generic resource, or gpus.
    #[arg(long, value_name = "PATH", requires = "stack")]
    device: Vec<String>,
    /// This capability, such as NET_ADMIN.
    #[arg(long, value_name = "NAME", requires = "stack")]
    capability: Vec<String>,
    /// This sysctl.
    #[arg(long, value_name = "NAME", requires = "stack")]
    sysctl: Vec<String>,
    /// This published port, which no other stack can take then.
    #[arg(long, value_name = "PORT[/udp]", requires = "stack")]
    port: Vec<String>,
    /// Routes for this host name or '*.example.com', which no other stack can take then.
    #[arg(long, value_name = "NAME", requires = "stack")]
    hostname: Vec<String>,
    /// This secret, which belongs to another stack or to none.
    #[arg(long, value_name = "NAME", requires = "stack")]
    secret: Vec<String>,
    /// This config, which belongs to another stack or to none.
    #[arg(long, value_name = "NAME", requires = "stack")]
    config: Vec<String>,
    /// This network, which belongs to another stack or to none.
    #[arg(long, value_name = "NAME", requires = "stack")]
    network: Vec<String>,
    /// This volume, which belongs to another stack or to none.
    #[arg(long, value_name = "NAME", requires = "stack")]
    volume: Vec<String>,
    /// Running and building images of this name, whatever the tag.
    #[arg(long, value_name = "NAME", requires = "stack")]
    image: Vec<String>,
    /// Any value for this key of a stack file.
    #[arg(long, value_name = "KEY", requires = "stack", value_parser = skep_model::Grant::SETTINGS)]
    setting: Vec<String>,
    /// Deleting its volumes with "skep down -v". For this grant, the stack may be a pattern such as 'pr-*'.
    #[arg(long, requires = "stack")]
    disposable: bool,
    /// Take these grants back. Running services stay as they are.
    #[arg(long, requires = "stack")]
    remove: bool,
    #[command(flatten)]
    listing: ListingFlags,
    /// Name of the stack [default: list the grants of all].
    stack: Option<String>,
}

impl Allow {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let grants = self.grants();
        match &self.stack {
            Some(stack) if !grants.is_empty() => {
                if !self.remove {
                    for name in &self.capability {
                        capability::mask(name).map_err(|unknown| Failure::Invalid(unknown.to_string()))?;
                    }
                    grants.iter().filter(|grant| is_root(grant)).for_each(|Grant { kind, value }| {
                        output::warning(&format!(
                            "WARNING: --{kind} {value} can give whoever deploys {stack} root on the nodes."
                        ));
                    });
                }
                let (add, remove) = if self.remove { (Vec::new(), grants) } else { (grants, Vec::new()) };
                let _: Nothing = client
                    .post(&format!("{}/grants", stack_path(stack)), &GrantsChange { add, remove })
                    .await?;
            }
            _ if self.remove => return Err(Failure::Usage("--remove needs a grant, such as --bind PATH")),
            _ => {}
        }
        let mut all: Vec<StackGrants> = client.get("/grants").await?;
        all.retain(|own| self.stack.as_ref().is_none_or(|stack| skep_model::name_matches(&own.stack, stack)));
        all.sort_by(|one, other| one.stack.cmp(&other.stack));
        let rows = all.iter().flat_map(|own| {
            own.grants.iter().map(|it| {
                vec![("Stack", own.stack.clone()), ("Kind", it.kind.clone()), ("Value", it.value.clone())]
            })
        });
        let columns = &[("STACK", "Stack"), ("KIND", "Kind"), ("ALLOWED", "Value")];
        Listing { columns, rows: rows.collect(), identity: "Value" }.print(&self.listing)
    }

    fn grants(&self) -> Vec<Grant> {
        let given = [
            (GrantKind::Bind, &self.bind),
            (GrantKind::Device, &self.device),
            (GrantKind::Capability, &self.capability),
            (GrantKind::Sysctl, &self.sysctl),
            (GrantKind::Port, &self.port),
            (GrantKind::Host, &self.hostname),
            (GrantKind::Secret, &self.secret),
            (GrantKind::Config, &self.config),
            (GrantKind::Network, &self.network),
            (GrantKind::Volume, &self.volume),
            (GrantKind::Image, &self.image),
            (GrantKind::Setting, &self.setting),
        ];
        let each = given.into_iter().flat_map(|(kind, values)| values.iter().map(move |value| (kind, value)));
        let mark = skep_model::Grant::disposable();
        let each = each.chain(self.disposable.then_some((mark.kind, &mark.value)));
        each.map(|(kind, value)| Grant { kind: kind.word().into(), value: value.clone() }).collect()
    }
}

/// The well-known ways out of a container. It is a warning, not a complete list.
fn is_root(Grant { kind, value }: &Grant) -> bool {
    let path = value.trim_end_matches(":ro").trim_end_matches('/');
    let is_of_system = [
        "/etc",
        "/root",
        "/run",
        "/var/run",
        "/var/lib/skep",
        "/proc",
        "/sys",
        "/dev",
        "/usr",
        "/home",
        "/boot",
    ];
    match kind.as_str() {
        "setting" => ["privileged", "pid", "driver_opts", "security_opt"].contains(&value.as_str()),
        "capability" => ["ALL", "SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO", "DAC_READ_SEARCH"]
            .iter()
            .any(|name| value.to_uppercase().ends_with(name)),
        "bind" => {
            path.ends_with(".sock")
                || is_of_system.iter().any(|system| format!("{system}/").starts_with(&format!("{path}/")))
        }
        _ => false,
    }
}
