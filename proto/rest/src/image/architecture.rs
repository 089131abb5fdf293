//! Names of machine types.

/// Converts the kernel's name for a machine type into the one used in images and version numbers (Go's):
/// `x86_64` becomes `amd64`.
pub fn image_architecture(kernel: &str) -> &str {
    match kernel {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}
