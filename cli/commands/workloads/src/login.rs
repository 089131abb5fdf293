//! `skep login`.

use std::io::{BufRead, IsTerminal, Read, stdin};

use clap::Args;
use skep_client::{Client, Failure};
use skep_credentials::{CredentialStore, domain_of};
use skep_rest::{AuthConfig, LoginAnswer};
use skep_terminal::output;
use skep_terminal::secret_input;

/// Log in to a registry (default: Docker Hub).
#[derive(Debug, Args)]
pub struct Login {
    /// Registry, such as registry.example.com:5000.
    #[arg(value_name = "SERVER")]
    server: Option<String>,
    /// Username.
    #[arg(short, long, value_name = "NAME")]
    username: Option<String>,
    /// Password or access token; '-' reads it from standard input.
    #[arg(short, long, allow_hyphen_values = true)]
    password: Option<String>,
    /// Read the password or access token from standard input.
    #[arg(long, requires = "username")]
    password_stdin: bool,
}

impl Login {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // Otherwise it would be looked up as the name of a registry.
        if let Some(secret) =
            self.server.as_deref().filter(|text| text.starts_with("SKEPINV-") || text.starts_with("SKEPTKN-"))
        {
            return skep_cluster_commands::team::accept_invitation(secret, None).await;
        }
        let failed = |error: skep_credentials::Error| Failure::Invalid(error.to_string());
        let store = CredentialStore::open(None).map_err(failed)?;
        // Without a server name this is Docker Hub.
        let domain = domain_of(self.server.as_deref().unwrap_or_default()).to_owned();
        if self.username.is_none()
            && self.password.is_none()
            && let Some(known) = store.get(&domain).map_err(failed)?
        {
            output::warning(&format!("Logging in to {domain} with the stored login..."));
            match log_in(client, &store, &domain, known).await {
                Err(Failure::Daemon { message, .. }) if stdin().is_terminal() => output::warning(&message),
                done => return done,
            }
        }
        let (username, password) = self.asked().await?;
        log_in(client, &store, &domain, AuthConfig { username, password, ..AuthConfig::default() }).await
    }

    /// Username and password from the flags, standard input or the terminal.
    async fn asked(self) -> Result<(String, String), Failure> {
        let from_input = self.password_stdin || self.password.as_deref() == Some("-");
        if self.password_stdin && self.password.as_deref().is_some_and(|password| password != "-") {
            return Err(Failure::Invalid("--password and --password-stdin cannot be used together".into()));
        }
        if from_input && self.username.is_none() {
            return Err(Failure::Invalid("--password-stdin needs --username".into()));
        }
        let is_complete = self.username.is_some() && (from_input || self.password.is_some());
        if !is_complete && !stdin().is_terminal() {
            return Err(Failure::Invalid(
                "cannot ask for a login without a terminal: use --username and --password-stdin".into(),
            ));
        }
        let username = match self.username {
            Some(username) => username,
            None => typed("Username: ")?,
        };
        let username = filled("username", username)?;
        let password = match self.password {
            _ if from_input => whole_input()?,
            Some(password) => {
                output::warning(
                    "WARNING! Using --password via the CLI is insecure: other users may see it. Use --password-stdin.",
                );
                password
            }
            None => secret_input::read("Password: ").await?,
        };
        Ok((username, filled("password", password)?))
    }
}

/// Has the daemon check the login, then stores it.
async fn log_in(
    client: &Client,
    store: &CredentialStore,
    domain: &str,
    mut auth: AuthConfig,
) -> Result<(), Failure> {
    auth.server_address = domain.to_owned();
    let answer: Option<LoginAnswer> = client.post("/auth", &auth).await?;
    let answer = answer.unwrap_or_default();
    if !answer.identity_token.is_empty() {
        auth.identity_token = answer.identity_token;
        auth.password.clear();
    }
    let failed =
        |error: skep_credentials::Error| Failure::Invalid(format!("The login was not stored: {error}"));
    store.store(domain, &auth).map_err(failed)?;
    if store.is_plain(domain).map_err(failed)? {
        output::warning(&format!(
            "WARNING! Your login is stored unencrypted in {}. A credential helper would keep it safe.",
            store.path().display()
        ));
    }
    output::line(if answer.status.is_empty() { "Login Succeeded" } else { &answer.status })
}

fn typed(prompt: &str) -> Result<String, Failure> {
    output::raw(prompt.as_bytes())?;
    let mut text = String::new();
    stdin().lock().read_line(&mut text).map_err(|error| Failure::operation("reading the terminal", error))?;
    Ok(text.trim().to_owned())
}

/// Reads all of standard input, without the final newline that most programs add.
fn whole_input() -> Result<String, Failure> {
    let mut text = String::new();
    stdin()
        .lock()
        .read_to_string(&mut text)
        .map_err(|error| Failure::operation("reading the password", error))?;
    let text = text.strip_suffix('\n').unwrap_or(&text);
    Ok(text.strip_suffix('\r').unwrap_or(text).to_owned())
}

fn filled(what: &str, text: String) -> Result<String, Failure> {
    if text.trim().is_empty() { Err(Failure::Invalid(format!("The {what} is empty"))) } else { Ok(text) }
}
