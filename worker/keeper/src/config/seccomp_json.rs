//! Reads a profile of system calls in Docker's JSON format
//! (<https://docs.docker.com/engine/security/seccomp/>).

use serde::Deserialize;

use super::{ArgumentTest, CallAnswer, CallRule, Comparison, SeccompProfile};
use crate::{Failure, FailureKind};

/// The longest text that is read, in bytes. Docker's own profile has 20 kB.
const LENGTH_MAX: usize = 1 << 20;
/// The highest number of an error that the kernel passes on (MAX_ERRNO).
const ERRNO_MAX: u32 = 4095;
/// This machine, as `archMap` and as conditions call it, and its 32-bit programs.
const MACHINE: [&str; 3] = if cfg!(target_arch = "x86_64") {
    ["SCMP_ARCH_X86_64", "amd64", "SCMP_ARCH_X86"]
} else {
    ["SCMP_ARCH_AARCH64", "arm64", "SCMP_ARCH_ARM"]
};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Profile {
    default_action: String,
    default_errno_ret: Option<u32>,
    architectures: Option<Vec<String>>,
    arch_map: Option<Vec<Architecture>>,
    syscalls: Option<Vec<Call>>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Architecture {
    architecture: String,
    sub_architectures: Option<Vec<String>>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Call {
    name: String,
    names: Option<Vec<String>>,
    action: String,
    errno_ret: Option<u32>,
    args: Option<Vec<Argument>>,
    includes: Option<Conditions>,
    excludes: Option<Conditions>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Argument {
    index: u8,
    value: u64,
    value_two: u64,
    op: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Conditions {
    caps: Option<Vec<String>>,
    arches: Option<Vec<String>>,
    min_kernel: Option<String>,
}

impl SeccompProfile {
    /// Reads a profile for this machine. What it says about other architectures and newer kernels is left out.
    ///
    /// # Errors
    /// [`FailureKind::Config`], naming the place in the profile.
    pub fn read(text: &str) -> Result<Self, Failure> {
        read(text).map_err(|reason| Failure::new(FailureKind::Config, format!("seccomp profile: {reason}")))
    }
}

fn read(text: &str) -> Result<SeccompProfile, String> {
    if text.len() > LENGTH_MAX {
        return Err(format!("it has more than {} MB", LENGTH_MAX >> 20));
    }
    let profile: Profile = serde_json::from_str(text).map_err(|error| format!("it is not valid: {error}"))?;
    if profile.default_action.is_empty() {
        return Err(
            "defaultAction is missing; write SCMP_ACT_ERRNO to refuse what is not listed. For no filter, \
                    use seccomp=unconfined"
                .into(),
        );
    }
    let default = answer(&profile.default_action, profile.default_errno_ret)
        .map_err(|reason| format!("defaultAction: {reason}"))?;
    let narrow = runs_narrow(&profile)?;
    let kernel = rustix::system::uname().release().to_string_lossy().into_owned();
    let mut rules = Vec::new();
    for (index, call) in profile.syscalls.unwrap_or_default().into_iter().enumerate() {
        rules.extend(rule(call, &kernel).map_err(|reason| format!("syscalls[{index}]: {reason}"))?);
    }
    Ok(SeccompProfile { default, narrow, rules })
}

fn runs_narrow(profile: &Profile) -> Result<bool, String> {
    let [native, _, narrow] = MACHINE;
    let names = |list: &Option<Vec<String>>| list.iter().flatten().any(|name| name == narrow);
    let map = profile.arch_map.as_deref().unwrap_or_default();
    if !map.is_empty() && profile.architectures.as_ref().is_some_and(|list| !list.is_empty()) {
        return Err("it has both architectures and archMap; use one of them".into());
    }
    let own = map.iter().filter(|one| one.architecture == native);
    Ok(names(&profile.architectures) || own.into_iter().any(|one| names(&one.sub_architectures)))
}

/// The rule for an entry of `syscalls`; none if it is not for this machine.
fn rule(call: Call, kernel: &str) -> Result<Option<CallRule>, String> {
    let mut names = call.names.unwrap_or_default();
    match (call.name.is_empty(), names.is_empty()) {
        (false, false) => return Err("it has both name and names; use one of them".into()),
        (true, true) => return Err("names is missing".into()),
        (false, true) => names.push(call.name),
        (true, false) => {}
    }
    let answer = answer(&call.action, call.errno_ret).map_err(|reason| format!("action: {reason}"))?;
    let tests: Result<Vec<_>, String> = call.args.iter().flatten().map(test).collect();
    let (tests, with, without) =
        (tests?, call.includes.unwrap_or_default(), call.excludes.unwrap_or_default());
    let is_machine = |list: &Vec<String>| list.iter().any(|name| name == MACHINE[1]);
    let is_other = with.arches.as_ref().is_some_and(|list| !list.is_empty() && !is_machine(list));
    let is_excluded = without.arches.as_ref().is_some_and(is_machine);
    let is_old = !with.min_kernel.as_deref().map_or(Ok(true), |least| is_at_least(kernel, least))?;
    let is_new = without.min_kernel.as_deref().map_or(Ok(false), |least| is_at_least(kernel, least))?;
    if is_other || is_excluded || is_old || is_new {
        return Ok(None);
    }
    let (with, without) = (with.caps.unwrap_or_default(), without.caps.unwrap_or_default());
    Ok(Some(CallRule { names, answer, tests, with, without }))
}

fn answer(action: &str, errno: Option<u32>) -> Result<CallAnswer, String> {
    let number = errno.unwrap_or(libc::EPERM.cast_unsigned());
    let errno = |most: u32| {
        let number = u16::try_from(number).ok().filter(|number| u32::from(*number) <= most);
        number.ok_or_else(|| format!("the error number must be between 0 and {most}"))
    };
    match action {
        "SCMP_ACT_ALLOW" => Ok(CallAnswer::Allow),
        "SCMP_ACT_ERRNO" => Ok(CallAnswer::Errno(errno(ERRNO_MAX)?)),
        "SCMP_ACT_KILL" | "SCMP_ACT_KILL_THREAD" => Ok(CallAnswer::KillThread),
        "SCMP_ACT_KILL_PROCESS" => Ok(CallAnswer::KillProcess),
        "SCMP_ACT_TRAP" => Ok(CallAnswer::Trap),
        "SCMP_ACT_TRACE" => Ok(CallAnswer::Trace(errno(u16::MAX.into())?)),
        "SCMP_ACT_LOG" => Ok(CallAnswer::Log),
        "SCMP_ACT_NOTIFY" => {
            Err("SCMP_ACT_NOTIFY is not supported, because no program answers the calls; use SCMP_ACT_ERRNO"
                .into())
        }
        other => Err(format!(
            "'{other}' is not known; use SCMP_ACT_ALLOW, SCMP_ACT_ERRNO or another action of seccomp"
        )),
    }
}

fn test(argument: &Argument) -> Result<ArgumentTest, String> {
    let Argument { index, value, value_two, op } = argument;
    let (comparison, value) = match op.as_str() {
        "SCMP_CMP_EQ" => (Comparison::Equal, *value),
        "SCMP_CMP_NE" => (Comparison::Different, *value),
        "SCMP_CMP_LT" => (Comparison::Less, *value),
        "SCMP_CMP_LE" => (Comparison::AtMost, *value),
        "SCMP_CMP_GT" => (Comparison::More, *value),
        "SCMP_CMP_GE" => (Comparison::AtLeast, *value),
        "SCMP_CMP_MASKED_EQ" => (Comparison::Masked(*value), *value_two),
        other => {
            return Err(format!("args: op '{other}' is not known; use SCMP_CMP_EQ or another comparison"));
        }
    };
    match index {
        0..=5 => Ok(ArgumentTest { index: *index, comparison, value }),
        _ => Err(format!("args: index {index}: a system call has the arguments 0 to 5")),
    }
}

/// Compares versions like `6.1.0-13-amd64` and `4.8` by their first two numbers.
fn is_at_least(kernel: &str, least: &str) -> Result<bool, String> {
    let wrong = || format!("minKernel: '{least}' is not a version like 4.8");
    let (major, minor) = least.split_once('.').ok_or_else(wrong)?;
    let least: (u32, u32) = (major.parse().map_err(|_| wrong())?, minor.parse().map_err(|_| wrong())?);
    let mut numbers = kernel.split(|c: char| !c.is_ascii_digit()).map(|text| text.parse().unwrap_or(0));
    Ok((numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)) >= least)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(text: &str) -> String {
        SeccompProfile::read(text).unwrap_err().message
    }

    #[test]
    fn what_is_for_this_machine_is_read() {
        let [native, name, narrow] = MACHINE;
        let text = r#"{"defaultAction":"SCMP_ACT_ERRNO","defaultErrnoRet":38,"comment":"x",
          "archMap":[{"architecture":"NATIVE","subArchitectures":["NARROW"]}],
          "syscalls":[
            {"names":["read","write"],"action":"SCMP_ACT_ALLOW","args":[],"includes":{},"excludes":{}},
            {"name":"personality","action":"SCMP_ACT_ALLOW","args":[{"index":0,"value":8,"valueTwo":0,"op":"SCMP_CMP_EQ"}]},
            {"names":["clone"],"action":"SCMP_ACT_ALLOW","args":[{"index":0,"value":16,"valueTwo":0,"op":"SCMP_CMP_MASKED_EQ"}],
             "excludes":{"caps":["CAP_SYS_ADMIN"],"arches":["s390x"]}},
            {"names":["mount"],"action":"SCMP_ACT_ERRNO","errnoRet":5,"includes":{"caps":["CAP_SYS_ADMIN"],"arches":["NAME"]}},
            {"names":["a"],"action":"SCMP_ACT_ALLOW","includes":{"arches":["s390x"]}},
            {"names":["b"],"action":"SCMP_ACT_ALLOW","excludes":{"arches":["NAME"]}},
            {"names":["c"],"action":"SCMP_ACT_ALLOW","includes":{"minKernel":"999.0"}},
            {"names":["d"],"action":"SCMP_ACT_ALLOW","excludes":{"minKernel":"4.8"}},
            {"names":["ptrace"],"action":"SCMP_ACT_ALLOW","args":null,"includes":{"minKernel":"4.8"}}]}"#;
        let text = text.replace("NATIVE", native).replace("NARROW", narrow).replace("NAME", name);
        let profile = SeccompProfile::read(&text).unwrap();
        assert_eq!((profile.default, profile.narrow), (CallAnswer::Errno(38), true));
        let names: Vec<String> = profile.rules.iter().map(|rule| rule.names.join(",")).collect();
        assert_eq!(names, ["read,write", "personality", "clone", "mount", "ptrace"]);
        assert_eq!(
            profile.rules[2].tests,
            [ArgumentTest { index: 0, comparison: Comparison::Masked(16), value: 0 }]
        );
        assert_eq!(profile.rules[2].without, ["CAP_SYS_ADMIN"]);
        assert_eq!((profile.rules[3].answer, profile.rules[3].with.len()), (CallAnswer::Errno(5), 1));
    }

    #[test]
    fn without_architectures_only_native_programs_run() {
        assert!(!SeccompProfile::read(r#"{"defaultAction":"SCMP_ACT_ALLOW"}"#).unwrap().narrow);
        let listed = format!(r#"{{"defaultAction":"SCMP_ACT_ALLOW","architectures":["{}"]}}"#, MACHINE[2]);
        assert!(SeccompProfile::read(&listed).unwrap().narrow);
    }

    #[test]
    fn mistakes_are_named_with_their_place() {
        let call =
            |fields: &str| format!(r#"{{"defaultAction":"SCMP_ACT_ERRNO","syscalls":[{{{fields}}}]}}"#);
        for (text, reported) in [
            ("{".to_owned(), "seccomp profile: it is not valid: EOF"),
            ("{}".into(), "seccomp profile: defaultAction is missing"),
            (r#"{"defaultAction":"DENY"}"#.into(), "seccomp profile: defaultAction: 'DENY' is not known"),
            (
                r#"{"defaultAction":"SCMP_ACT_LOG","architectures":["x"],"archMap":[{}]}"#.into(),
                "seccomp profile: it has both architectures",
            ),
            (call(r#""action":"SCMP_ACT_ALLOW""#), "seccomp profile: syscalls[0]: names is missing"),
            (call(r#""name":"a","names":["b"]"#), "seccomp profile: syscalls[0]: it has both name"),
            (
                call(r#""name":"a","action":"SCMP_ACT_NOTIFY""#),
                "seccomp profile: syscalls[0]: action: SCMP_ACT_NOTIFY is not",
            ),
            (
                call(r#""name":"a","action":"SCMP_ACT_ERRNO","errnoRet":5000"#),
                "seccomp profile: syscalls[0]: action: the error number",
            ),
            (
                call(r#""name":"a","action":"SCMP_ACT_ALLOW","args":[{"index":6,"op":"SCMP_CMP_EQ"}]"#),
                "seccomp profile: syscalls[0]: args: index 6",
            ),
            (
                call(r#""name":"a","action":"SCMP_ACT_ALLOW","args":[{"op":"="}]"#),
                "seccomp profile: syscalls[0]: args: op '='",
            ),
            (
                call(r#""name":"a","action":"SCMP_ACT_ALLOW","includes":{"minKernel":"new"}"#),
                "seccomp profile: syscalls[0]: minKernel: 'new'",
            ),
            (" ".repeat(LENGTH_MAX + 1), "seccomp profile: it has more than 1 MB"),
        ] {
            let refused = refused(&text);
            assert!(refused.starts_with(reported), "{refused}");
        }
    }
}
