//! Tests that the program never asks the C library for names of hosts, users or groups. It would load the modules of
//! `/etc/nsswitch.conf`, which crashes a static program.

#[cfg(test)]
mod tests {
    use std::process::Command;

    use skep_harness::skep_binary;

    /// The linker leaves out what nothing calls. So this finds every caller, also in other people's crates.
    #[test]
    fn nothing_in_the_program_calls_the_c_librarys_name_service() {
        let listed = Command::new("nm").arg("--no-sort").arg(skep_binary()).output().unwrap();
        let symbols = String::from_utf8_lossy(&listed.stdout);
        assert!(!symbols.is_empty(), "the program is stripped");
        assert!(symbols.contains(" getaddrinfo\n"), "the program's own is there");
        // In glibc, every lookup of any kind of name goes through `__nss_lookup` or `__nss_lookup_function`.
        assert!(
            !symbols.contains(" __nss_lookup"),
            "something calls getpwnam_r, getgrnam_r, getnameinfo or the like, perhaps through nix's User and \
             Group: read /etc/passwd or /etc/group as text instead"
        );
    }
}
