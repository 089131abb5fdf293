//! `skep completion`.

use clap::{Args, ValueEnum};
use skep_client::Failure;
use skep_terminal::output;

/// Generate a shell completion script.
///
/// Load it in the current shell:{n}
///   bash: source <(skep completion bash){n}
///   zsh:  source <(skep completion zsh){n}
///   fish: skep completion fish | source
#[derive(Debug, Args)]
pub(crate) struct Completion {
    #[arg(value_enum)]
    shell: Shell,
}

/// A shell that can complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Shell {
    Bash,
    Zsh,
    Fish,
}

impl Completion {
    pub(crate) fn run(self) -> Result<(), Failure> {
        output::text(match self.shell {
            Shell::Bash => BASH,
            Shell::Zsh => ZSH,
            Shell::Fish => FISH,
        })
    }
}

/// Bash replaces only the part of the word after the last of its word breaks, so it says which ones it has.
const BASH: &str = r#"# Completion for skep in bash.
_skep() {
    mapfile -t COMPREPLY < <("$1" complete bash "${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2>/dev/null)
    if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == *[=/] ]]; then
        compopt -o nospace
    fi
}
complete -F _skep skep
"#;

/// The last lines serve both ways to load it: `source`, and a file `_skep` in a directory of `fpath`.
const ZSH: &str = r#"#compdef skep
# Completion for skep in zsh.
_skep() {
    local line value
    local -a open closed
    for line in "${(@f)$("$words[1]" complete zsh "${(j: :)words[1,CURRENT-1]} $PREFIX" 2>/dev/null)}"; do
        value=${line%%$'\t'*}
        [[ -z $value ]] && continue
        if [[ $value == *[=/] ]]; then
            open+=("$value")
        else
            closed+=("${value//:/\\:}:${line#*$'\t'}")
        fi
    done
    (( $#open )) && compadd -S '' -a open
    (( $#closed )) && _describe skep closed
}
if [ "$funcstack[1]" = "_skep" ]; then
    _skep "$@"
else
    compdef _skep skep
fi
"#;

const FISH: &str = r#"# Completion for skep in fish.
function __skep_complete
    skep complete fish (commandline --current-process --cut-at-cursor | string collect) 2>/dev/null
end
complete --command skep --no-files --arguments '(__skep_complete)'
"#;
