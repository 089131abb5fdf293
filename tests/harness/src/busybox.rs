//! A small image with a shell, made from busybox.

use tar::{Builder, EntryType, Header};

use crate::host::Host;

/// The busybox of this machine. It must be statically linked (Debian: busybox-static).
const BUSYBOX: &str = "/bin/busybox";
/// The commands in the image that are links to busybox.
const APPLETS: [&str; 12] =
    ["sh", "cat", "echo", "env", "hostname", "id", "nslookup", "pwd", "sleep", "true", "wget", "ip"];

impl Host {
    /// Imports an image on this host that contains only busybox.
    ///
    /// # Panics
    /// If the import fails.
    pub fn import_busybox(&self, image: &str) {
        let archive = self.path("busybox.tar");
        std::fs::write(&archive, busybox_archive()).expect("a file");
        self.skep(&["image", "import", &archive.display().to_string(), image]).ok();
    }
}

/// The image's files as a tar archive.
///
/// # Panics
/// If this machine has no busybox.
pub fn busybox_archive() -> Vec<u8> {
    archive().expect("an archive of busybox")
}

fn archive() -> std::io::Result<Vec<u8>> {
    let mut builder = Builder::new(Vec::new());
    builder.append_path_with_name(BUSYBOX, "bin/busybox")?;
    for directory in ["etc", "data", "tmp"] {
        let mut header = header(EntryType::Directory);
        builder.append_data(&mut header, directory, std::io::empty())?;
    }
    for applet in APPLETS {
        builder.append_link(&mut header(EntryType::Symlink), format!("bin/{applet}"), "busybox")?;
    }
    builder.into_inner()
}

fn header(kind: EntryType) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_size(0);
    header.set_mode(0o755);
    header.set_uid(0);
    header.set_gid(0);
    header
}
