//! The proxy without the rest of Skep, for tests and the benchmark.
//!
//! Without arguments, it is the proxy process. With a directory and the addresses for HTTP and HTTPS, it
//! takes the daemon's place: it reads one command of JSON from each line, and answers each with a line. At
//! the end of its input, it stops the proxy.

use std::error::Error;
use std::io::{self, Write};
use std::net::IpAddr;
use std::process::ExitCode;
use std::time::Duration;

use serde::Deserialize;
use serde_json::json;
use skep_proxy::{Options, Proxy, Table};

const DRAIN_TIME: Duration = Duration::from_secs(30);

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Command {
    Open { build: String, threads: Option<usize>, table: Table },
    Apply(Table),
    Drained(IpAddr),
    Stats,
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let done = match &arguments[..] {
        [] => return skep_proxy::run(),
        [directory, http, https] => drive(directory, http, https),
        _ => Err("usage: skep-proxy [DIRECTORY HTTP-ADDRESS HTTPS-ADDRESS]".into()),
    };
    let Err(error) = done else { return ExitCode::SUCCESS };
    let _ = writeln!(io::stderr(), "skep-proxy: {error}");
    ExitCode::FAILURE
}

#[tokio::main(flavor = "current_thread")]
async fn drive(directory: &str, http: &str, https: &str) -> Result<(), Box<dyn Error>> {
    let mut options = Options::new(directory.into(), std::env::current_exe()?, Vec::new(), String::new());
    (options.http, options.https) = (http.parse()?, https.parse()?);
    let obeyed = obey(&mut options).await;
    Proxy::stop_in(&options.directory).await?;
    obeyed
}

async fn obey(options: &mut Options) -> Result<(), Box<dyn Error>> {
    let mut proxy = None;
    for line in io::stdin().lines() {
        let answer = match (serde_json::from_str(&line?)?, &proxy) {
            (Command::Open { build, threads, table }, _) => {
                (options.build, options.threads) = (build, threads);
                json!(proxy.insert(Proxy::open(options, &table).await?).pid())
            }
            (_, None) => return Err("the first command must be open".into()),
            (Command::Apply(table), Some(proxy)) => json!(proxy.apply(&table).await?),
            (Command::Drained(task), Some(proxy)) => json!(proxy.drained(task, DRAIN_TIME).await?),
            (Command::Stats, Some(proxy)) => json!(proxy.stats().await?),
        };
        writeln!(io::stdout(), "{answer}")?;
    }
    Ok(())
}
