//! Reads environment variables from files and from this process.

use std::path::Path;

use skep_client::{Failure, read_text};

/// The variables of `--env-file` and `--env`, in this order. A name without a value takes the value from this
/// process's environment. If there is none, it is left out of a file, but from a flag it removes the image's
/// variable, as in Docker.
pub(crate) fn read(files: &[String], flags: &[String]) -> Result<Vec<String>, Failure> {
    let mut variables = Vec::new();
    for file in files {
        variables.extend(read_file(file)?.iter().map(filled).filter(|entry| entry.contains('=')));
    }
    variables.extend(flags.iter().map(filled));
    Ok(variables)
}

/// The lines of a file with names and values, such as labels.
pub(crate) fn read_file(file: &str) -> Result<Vec<String>, Failure> {
    let entries = entries(&read_text(Path::new(file))?);
    entries.map_err(|fault| Failure::Invalid(format!("{file}, {fault}")))
}

/// Gives a name without a value the value from this process's environment, if there is one.
pub(super) fn filled(entry: &String) -> String {
    let value = if entry.contains('=') { None } else { std::env::var(entry).ok() };
    value.map_or_else(|| entry.clone(), |value| format!("{entry}={value}"))
}

/// The lines of a file of variables, without empty lines and comments. Values are taken as they are, without
/// quotes or escapes.
fn entries(text: &str) -> Result<Vec<String>, String> {
    let mut entries = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let line = line.trim_start();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let name = line.split('=').next().unwrap_or_default();
        if name.is_empty() || name.contains(char::is_whitespace) {
            return Err(format!("line {}: '{name}' is not a variable name: write NAME=VALUE", index + 1));
        }
        entries.push(line.to_owned());
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::entries;

    #[test]
    fn each_line_is_a_name_with_its_value() {
        assert_eq!(entries("# x\n\n A=1 2 # 3\r\nB=\"x\"\nC\n").unwrap(), ["A=1 2 # 3", "B=\"x\"", "C"]);
        assert_eq!(
            entries("A=1\nexport B=2").unwrap_err(),
            "line 2: 'export B' is not a variable name: write NAME=VALUE"
        );
        assert!(entries("A: 1").is_err() && entries("=1").is_err());
    }
}
