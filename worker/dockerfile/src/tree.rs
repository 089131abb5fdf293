//! What a Dockerfile says, as types.

use std::time::Duration;

use crate::mount::MountFlag;
use crate::problem::{Position, Problem};
use crate::stages::Names;

/// A whole Dockerfile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dockerfile {
    /// The escape character, `\` or a backtick. [`crate::expand`] needs it.
    pub escape: char,
    /// The arguments before the first `FROM`. Their values are to be expanded with the arguments before them and
    /// [`crate::PLATFORM_ARGS`].
    pub global_args: Vec<Argument>,
    /// The stages in the order of the file. There is at least one.
    pub stages: Vec<Stage>,
    /// What works, but is probably not meant so.
    pub warnings: Vec<Problem>,
    pub(crate) names: Names,
}

/// One build stage: a `FROM` and what follows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stage {
    /// The name after `AS`, in lower case.
    pub name: Option<String>,
    /// The image or stage that this one starts from. To be expanded with the global arguments.
    pub image: String,
    /// The value of `--platform`. To be expanded with the global arguments.
    pub platform: Option<String>,
    /// Where the `FROM` stands.
    pub at: Position,
    /// The instructions after the `FROM`.
    pub instructions: Vec<Instruction>,
}

/// One instruction of a stage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instruction {
    /// Where it starts.
    pub at: Position,
    /// The instruction as written, with its lines joined and without here-documents: for progress and history.
    pub text: String,
    /// What it says.
    pub kind: Kind,
}

/// What an instruction says. "Expanded" means with [`crate::expand`], unless another function is named.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    /// `RUN`. Only its mounts are expanded, by [`MountFlag::read`]; the shell does the rest.
    Run(Run),
    /// `COPY`. Sources, destination, `chown`, `chmod` and `exclude` are expanded; files see [`InlineFile`].
    Copy(Copy),
    /// `ADD`. Sources, destination, `chown`, `chmod`, `checksum` and `exclude` are expanded; files see
    /// [`InlineFile`].
    Add(Add),
    /// `ENV`. Names and values are expanded, all with the variables from before the instruction.
    Env(Vec<(String, String)>),
    /// `ARG`. Names and default values are expanded, each with the arguments before it.
    Arg(Vec<Argument>),
    /// `LABEL`. Names and values are expanded.
    Label(Vec<(String, String)>),
    /// `CMD`. Nothing is expanded. An empty exec form clears the command of the base image.
    Cmd(Command),
    /// `ENTRYPOINT`. Nothing is expanded. An empty exec form clears the entry point of the base image.
    Entrypoint(Command),
    /// `WORKDIR`. The path is expanded.
    Workdir(String),
    /// `USER`. The text is expanded.
    User(String),
    /// `EXPOSE`. Each text is expanded with [`crate::expand_words`]: one variable may hold several ports.
    Expose(Vec<String>),
    /// `VOLUME`. Each path is expanded.
    Volume(Vec<String>),
    /// `STOPSIGNAL`. The signal is expanded.
    StopSignal(String),
    /// `HEALTHCHECK`. Nothing is expanded.
    Healthcheck(Healthcheck),
    /// `SHELL`. Nothing is expanded.
    Shell(Vec<String>),
    /// `ONBUILD`: the text of the instruction for later, with its here-documents. Nothing is expanded now.
    /// [`crate::parse_instruction`] reads it again.
    OnBuild(String),
    /// `MAINTAINER`. Nothing is expanded.
    Maintainer(String),
}

/// An argument of `ARG`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Argument {
    pub name: String,
    /// Its default value, if it has one.
    pub value: Option<String>,
}

/// A command in one of its two forms.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    /// A text for the stage's shell.
    Shell(String),
    /// A program and its arguments.
    Exec(Vec<String>),
}

/// `RUN`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Run {
    /// What to run. Here-documents are part of the text already.
    pub command: Command,
    /// A here-document that starts with `#!`. It must be at [`crate::SCRIPT_DIRECTORY`] under its name, with mode
    /// 0755, while `command` runs, and not in the image afterwards.
    pub script: Option<InlineFile>,
    /// What `--mount` asks for.
    pub mounts: Vec<MountFlag>,
    /// `--network`.
    pub network: Network,
    /// `--security`.
    pub security: Security,
}

/// The network of a `RUN`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Network {
    /// The network of the build.
    #[default]
    Default,
    /// Only a loopback device.
    None,
    /// The network of the machine.
    Host,
}

/// The isolation of a `RUN`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Security {
    /// The usual isolation.
    #[default]
    Sandbox,
    /// All privileges.
    Insecure,
}

/// A file whose content stands in the Dockerfile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InlineFile {
    /// The file's name: the delimiter of its here-document. Never empty, `.` or `..`, and without `/`.
    pub name: String,
    /// Its content.
    pub text: String,
    /// Whether the content is to be expanded, with [`crate::expand_document`].
    pub expand: bool,
}

/// `COPY`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Copy {
    /// `--from`: a stage, an image or a named context. Holds no variables. See [`Dockerfile::source_stage`].
    pub from: Option<String>,
    /// The paths to copy; they may hold wildcards, see [`crate::Pattern`].
    pub sources: Vec<String>,
    /// The files that stand in the Dockerfile itself.
    pub files: Vec<InlineFile>,
    /// Where to copy to.
    pub destination: String,
    /// `--chown`.
    pub chown: Option<String>,
    /// `--chmod`.
    pub chmod: Option<String>,
    /// `--link`.
    pub link: bool,
    /// `--parents`.
    pub parents: bool,
    /// The patterns of `--exclude`.
    pub exclude: Vec<String>,
}

/// `ADD`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Add {
    /// The paths, addresses and repositories to add.
    pub sources: Vec<String>,
    /// The files that stand in the Dockerfile itself.
    pub files: Vec<InlineFile>,
    /// Where to add them.
    pub destination: String,
    /// `--chown`.
    pub chown: Option<String>,
    /// `--chmod`.
    pub chmod: Option<String>,
    /// `--link`.
    pub link: bool,
    /// `--checksum`.
    pub checksum: Option<String>,
    /// `--keep-git-dir`.
    pub keep_git_dir: bool,
    /// `--unpack`. Without it, local archives are unpacked and downloaded ones are not.
    pub unpack: Option<bool>,
    /// The patterns of `--exclude`.
    pub exclude: Vec<String>,
}

/// `HEALTHCHECK`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Healthcheck {
    /// No check, not even that of the base image.
    None,
    Check(Check),
}

/// The check of a `HEALTHCHECK`. What is `None` or zero has the engine's default.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// What to run.
    pub command: Command,
    /// The time between two checks.
    pub interval: Option<Duration>,
    /// How long one check may take.
    pub timeout: Option<Duration>,
    /// How long failures after the start do not count.
    pub start_period: Option<Duration>,
    /// The time between two checks during the start period.
    pub start_interval: Option<Duration>,
    /// How many failures in a row make a container unhealthy.
    pub retries: Option<u32>,
}
