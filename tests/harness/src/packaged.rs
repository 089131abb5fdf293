//! Images of real server programs. They are made from Debian packages, but have the names, variables and
//! directories of the official images. `tests/prepare` downloads the packages.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::binary::workspace;
use crate::host::Host;

/// A program to make an image of.
#[derive(Clone, Copy, Debug)]
pub struct Packaged {
    /// The name and tag of the official image.
    pub name: &'static str,
    /// Programs of this machine to copy into the image.
    programs: &'static [&'static str],
    /// Dockerfile instructions for the image.
    changes: &'static [&'static str],
    /// A script to add to the image: its path and text.
    script: (&'static str, &'static str),
}

/// Redis, which takes its options on the command line.
pub const REDIS: Packaged = Packaged {
    name: "redis:7",
    programs: &[],
    changes: &[r#"CMD ["redis-server", "--protected-mode", "no", "--save", ""]"#],
    script: ("", ""),
};
/// nginx with its default page.
pub const NGINX: Packaged = Packaged {
    name: "nginx:1",
    programs: &[],
    changes: &[r#"CMD ["nginx", "-g", "daemon off;"]"#, "STOPSIGNAL SIGQUIT"],
    script: ("etc/nginx/nginx.conf", NGINX_CONFIGURATION),
};
/// HAProxy, which reads its configuration from the same path as the official image.
pub const HAPROXY: Packaged = Packaged {
    name: "haproxy:2",
    programs: &[],
    changes: &[r#"CMD ["haproxy", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]"#, "STOPSIGNAL SIGUSR1"],
    script: ("", ""),
};
/// Python without additional modules.
pub const PYTHON: Packaged = Packaged {
    name: "python:3",
    programs: &[],
    changes: &[r#"CMD ["python3"]"#],
    script: ("bin/python3", "#!/bin/sh\nexec /usr/bin/python3.[0-9]* \"$@\"\n"),
};
/// Debian's package tools, without any installed package.
pub const APT: Packaged =
    Packaged { name: "apt:1", programs: &["tar"], changes: &[], script: ("sbin/ldconfig", "#!/bin/sh\n") };
/// PostgreSQL, which creates its database at the first start.
pub const POSTGRES: Packaged = Packaged {
    name: "postgres:15",
    programs: &["bash"],
    changes: &[r#"ENTRYPOINT ["/bin/start"]"#, "VOLUME /var/lib/postgresql/data", "STOPSIGNAL SIGINT"],
    script: ("bin/start", POSTGRES_START),
};

const NGINX_CONFIGURATION: &str = "user root;
events {}
http {
  include mime.types;
  access_log off;
  server { listen 80; root /usr/share/nginx/html; }
}
";

const POSTGRES_START: &str = r#"#!/bin/sh
# The official image's variables, as far as examples need them.
data=/var/lib/postgresql/data
if [ ! -s $data/PG_VERSION ]; then
  mkdir -p $data /run/postgresql && chown 101:101 $data /run/postgresql && chmod 700 $data
  cp "$POSTGRES_PASSWORD_FILE" /tmp/password && chown 101 /tmp/password
  su postgres -s /bin/sh -c "initdb -D $data -U postgres --pwfile=/tmp/password -A scram-sha-256 --no-locale -E UTF8"
  echo "host all all all scram-sha-256" >> $data/pg_hba.conf
fi
mkdir -p /run/postgresql && chown 101 /run/postgresql
exec su postgres -s /bin/sh -c "exec postgres -D $data -c listen_addresses='*' -c jit=off -c shared_buffers=16MB"
"#;

impl Host {
    /// Pushes the image under its official name to the mirror on this host.
    ///
    /// # Panics
    /// If the image cannot be made or pushed.
    pub fn publish(&self, image: &Packaged, name: &str) {
        let pushed = format!("127.0.0.1:{}/library/{name}", crate::registry::PORT);
        self.import_packaged(image, &pushed);
        self.skep(&["push", &pushed]).ok();
        self.skep(&["rmi", &pushed]).ok();
    }

    /// Makes the image and imports it on this host. Its archive is kept in `target/` and only made once.
    ///
    /// # Panics
    /// If its packages are missing, or the image cannot be imported.
    pub fn import_packaged(&self, image: &Packaged, name: &str) {
        let archive = archive(image).display().to_string();
        let changes = image.changes.iter().flat_map(|change| ["--change", change]);
        let arguments: Vec<&str> =
            ["image", "import"].into_iter().chain(changes).chain([&archive[..], name]).collect();
        self.skep(&arguments).ok();
    }
}

fn archive(image: &Packaged) -> PathBuf {
    let program = image.name.split(':').next().unwrap_or_default();
    let path = workspace().join(format!("target/tools/debian/images/{program}.tar"));
    // Tests in other processes may want the same image.
    let making = std::fs::File::create(path.with_extension("lock")).expect("tests/prepare has run");
    making.lock().expect("a lock");
    if !path.exists() {
        make(image, &path);
    }
    path
}

fn make(image: &Packaged, path: &Path) {
    let work = tempfile::tempdir().expect("a directory");
    let root = work.path().join("root");
    let (script, text) = image.script;
    // A shell script, because almost every step runs another program.
    let made = Command::new("bash")
        .args(["-euc", MAKE, "make"])
        .args([&root, &path.with_extension("new")])
        .env("PACKAGES", path.with_extension(""))
        .env("PROGRAMS", image.programs.join(" "))
        .env("SCRIPT", script)
        .env("SCRIPT_TEXT", text)
        .current_dir(work.path())
        .output()
        .expect("bash runs");
    assert!(made.status.success(), "{}: {}", image.name, String::from_utf8_lossy(&made.stderr));
    std::fs::rename(path.with_extension("new"), path).expect("an archive");
}

/// Unpacks the packages, and adds busybox and the libraries that the programs need.
const MAKE: &str = r#"
root=$1; out=$2
mkdir -p "$root"/{bin,etc,tmp,proc,sys,dev,run,root,var/lib}; chmod 1777 "$root/tmp"
for package in "$PACKAGES"/*.deb; do dpkg-deb -x "$package" "$root"; done
# PostgreSQL's compiler of queries would bring 100 MB of libraries.
rm -rf "$root"/usr/share/{doc,man,locale,postgresql/*/man} "$root"/usr/lib/postgresql/*/lib/{bitcode,llvmjit*}
for program in $PROGRAMS; do cp -L "$(command -v "$program")" "$root/bin/$program"; done
export LD_LIBRARY_PATH=$root/usr/lib/x86_64-linux-gnu:$root/usr/lib/aarch64-linux-gnu
find "$root" -type f \( -perm -100 -o -name '*.so*' \) -print0 | xargs -0 -r ldd 2>/dev/null | grep -oE '/[^ ]+[.]so[^ ]*' \
  | sort -u | while read -r library; do
  case $library in "$root"*) continue ;; esac
  mkdir -p "$root$(dirname "$library")"; cp -Ln "$library" "$root$library"
done
cp /bin/busybox "$root/bin/busybox"
for applet in $(/bin/busybox --list); do
  [ -e "$root/bin/$applet" ] || [ -e "$root/usr/bin/$applet" ] || ln -s busybox "$root/bin/$applet"
done
for directory in "$root"/usr/lib/postgresql/*/bin; do
  [ ! -d "$directory" ] || for program in "$directory"/*; do ln -sf "${program#"$root"}" "$root/bin/$(basename "$program")"; done
done
rm -rf "$root/var/run"; ln -s ../run "$root/var/run"
printf 'root:x:0:0::/root:/bin/sh\npostgres:x:101:101::/var/lib/postgresql:/bin/sh\n' > "$root/etc/passwd"
printf 'root:x:0:\npostgres:x:101:\n' > "$root/etc/group"
if [ -n "$SCRIPT" ]; then
  rm -f "$root/$SCRIPT"; printf %s "$SCRIPT_TEXT" > "$root/$SCRIPT"; chmod 755 "$root/$SCRIPT"
fi
# Otherwise each container would compile these modules at its start, and again in its first health check.
[ ! -e "$root/bin/python3" ] || chroot "$root" /bin/python3 -c 'import encodings.idna, http.server, json, signal, urllib.request'
tar -C "$root" --numeric-owner --owner=0 --group=0 -cf "$out" .
"#;
