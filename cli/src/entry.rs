//! Runs this program's hidden entry points, which the daemon uses to start other processes from the same
//! binary.

use std::ffi::OsString;
use std::process::ExitCode;

/// Runs the hidden entry point named by the first argument. Returns `None` if it names none.
pub(crate) fn hidden(arguments: impl Iterator<Item = OsString>) -> Option<ExitCode> {
    let mut arguments = arguments.skip(1);
    let name = arguments.next()?;
    let rest = || arguments.map(|argument| argument.to_string_lossy().into_owned()).collect::<Vec<_>>();
    match name.to_str()? {
        "keeper" => Some(keeper(&rest())),
        skep_keeper::FIRST_PROCESS_ARGUMENT => Some(skep_keeper::first_process_main(&rest())),
        skep_image::UNPACK_ARGUMENT => Some(unpack(&rest())),
        "whoami" => Some(whoami(&rest())),
        "proxy" => Some(skep_proxy::run()),
        skep_network::WIREGUARD_ARGUMENT => Some(skep_network::run_wireguard()),
        skep_network::DNS_ARGUMENT => Some(skep_network::run_dns()),
        "try-kernel" => Some(try_kernel()),
        "try-firewall" => Some(try_firewall(&rest())),
        "try-paths" => Some(crate::try_paths::run(&rest())),
        _ => None,
    }
}

/// The web server in the built-in image.
fn whoami(arguments: &[String]) -> ExitCode {
    let variable = |name: &str| std::env::var(name).ok();
    match arguments {
        [] => skep_whoami::run(variable),
        [word] if word == "check" => skep_whoami::check(variable),
        words => {
            let words = words.join(" ");
            skep_commands::warning(&format!(
                "skep whoami: unknown argument '{words}': use 'check' or no argument"
            ));
            ExitCode::FAILURE
        }
    }
}

/// The process that owns a node's containers. It must stay single-threaded.
fn keeper(arguments: &[String]) -> ExitCode {
    let done = skep_keeper::keeper::Options::from_args(arguments).and_then(skep_keeper::keeper::run);
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            skep_commands::warning(&format!("skep keeper: {error}"));
            ExitCode::FAILURE
        }
    }
}

/// The process that unpacks a layer of an image. It drops privileges, so it must stay single-threaded.
fn unpack(arguments: &[String]) -> ExitCode {
    match skep_image::unpack_main(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            skep_commands::warning(&format!("skep unpack: {error}"));
            ExitCode::FAILURE
        }
    }
}

/// Tells `skep node add` what this host's kernel lacks, before any daemon is installed.
fn try_kernel() -> ExitCode {
    let mut missing = skep_node::missing_kernel_features();
    missing.extend(skep_network::try_kernel().err().map(|error| format!("a network feature ({error})")));
    missing.iter().for_each(|feature| skep_commands::warning(&format!("lacks={feature}")));
    if missing.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Tells `skep node add` which ports of routes it may open, and that this version has `try-paths`. Also which of the `published`
/// ports, such as `5432/tcp`, are restricted.
fn try_firewall(published: &[String]) -> ExitCode {
    let ports = published.iter().filter_map(|word| {
        let (port, protocol) = word.split_once('/')?;
        Some((protocol.parse().ok()?, port.parse().ok()?))
    });
    if !published.is_empty() {
        for (protocol, port) in skep_network::restricted_ports(ports.collect()) {
            skep_commands::warning(&format!("restricted={port}/{protocol}"));
        }
    }
    skep_commands::warning("tester=");
    skep_network::unlisted_web_ports()
        .iter()
        .for_each(|port| skep_commands::warning(&format!("unlisted={port}")));
    ExitCode::SUCCESS
}
