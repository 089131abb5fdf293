//! The mounts of a standalone container, which Docker's API has in three fields.

use skep_model::{self as model, ImageMount, MountKind, StandaloneSpec};

use crate::HostConfig;
use crate::Unsupported;

/// Options of the short form that concern SELinux or macOS. They have no effect.
const WITHOUT_EFFECT: [&str; 5] = ["z", "Z", "consistent", "cached", "delegated"];

impl HostConfig {
    /// Puts the mounts into a spec. As in Docker, the short form creates a source that is missing.
    pub(crate) fn fill_mounts(&self, spec: &mut StandaloneSpec) -> Result<(), Unsupported> {
        for text in self.binds.iter().flatten() {
            let mount = bind(text)?;
            if let MountKind::Bind { source, .. } = &mount.kind {
                spec.created_sources.push(source.clone());
            }
            spec.container.mounts.push(mount);
        }
        for mut mount in self.mounts.iter().flatten().cloned() {
            mount.refuse_options_of_others()?;
            if mount.kind == "image" {
                let subpath = mount.image_options.unwrap_or_default().subpath;
                spec.image_mounts.push(ImageMount { image: mount.source, subpath, target: mount.target });
                continue;
            }
            if mount.bind_options.as_mut().is_some_and(|bind| std::mem::take(&mut bind.create_mountpoint)) {
                spec.created_sources.push(mount.source.clone());
            }
            spec.container.mounts.push(mount.try_into()?);
        }
        let memory = self.tmpfs.iter().flatten().map(|(path, options)| tmpfs(path, options));
        spec.container.mounts.extend(memory);
        Ok(())
    }
}

/// Parses a mount in the short form: `[source:]target[:ro,nocopy,...]`.
fn bind(text: &str) -> Result<model::Mount, Unsupported> {
    let wrong = |reason: &str| Unsupported::value("HostConfig.Binds", format!("'{text}': {reason}"));
    let parts: Vec<&str> = text.split(':').collect();
    let (source, target, options) = match parts[..] {
        [target] => ("", target, ""),
        [source, target] if !source.is_empty() => (source, target, ""),
        [source, target, options] if !source.is_empty() => (source, target, options),
        _ => return Err(wrong("write SOURCE:TARGET, or SOURCE:TARGET:ro")),
    };
    let of_host = source.starts_with('/');
    let (mut read_only, mut propagation, mut no_copy) = (false, model::Propagation::default(), false);
    for word in options.split(',').filter(|word| !word.is_empty() && !WITHOUT_EFFECT.contains(word)) {
        match (word, word.parse()) {
            ("rw", _) => read_only = false,
            ("ro", _) => read_only = true,
            ("nocopy", _) if !of_host => no_copy = true,
            (_, Ok(word)) if of_host => propagation = word,
            _ if of_host => return Err(wrong("the known options are ro, rw and the mount propagation")),
            _ => return Err(wrong("the known options are ro, rw and nocopy")),
        }
    }
    let kind = if of_host {
        MountKind::Bind { source: source.into(), propagation, recursion: model::Recursion::default() }
    } else {
        MountKind::Volume(model::VolumeMount {
            name: source.into(),
            no_copy,
            ..model::VolumeMount::default()
        })
    };
    Ok(model::Mount { target: target.into(), kind, read_only })
}

/// A file system in memory, from its path and options like `rw,size=64m,mode=1777,exec`.
fn tmpfs(path: &str, text: &str) -> model::Mount {
    let (mut size_bytes, mut mode, mut read_only, mut options) = (None, None, false, Vec::new());
    for option in text.split(',').filter(|option| !option.is_empty()) {
        let size = option.strip_prefix("size=").and_then(model::units::parse_whole_bytes);
        let bits = option.strip_prefix("mode=").and_then(|bits| u32::from_str_radix(bits, 8).ok());
        match option {
            "ro" | "rw" => read_only = option == "ro",
            _ if size.is_some() => size_bytes = size,
            _ if bits.is_some() => mode = bits,
            _ => options.push(option.to_owned()),
        }
    }
    model::Mount { target: path.to_owned(), kind: MountKind::Tmpfs { size_bytes, mode, options }, read_only }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everyday_mounts_are_read() {
        let sent = r#"{"Binds":["/a:/a:ro,Z,cached","data:/d:z","/own"],"Tmpfs":{"/run":"exec,uid=5,size=1m"},"Mounts":[
            {"Type":"bind","Source":"/b","Target":"/b","BindOptions":{"CreateMountpoint":true,"Propagation":"rslave"}},
            {"Type":"bind","Source":"/c","Target":"/c"},
            {"Type":"tmpfs","Target":"/t","TmpfsOptions":{"Options":[["exec"],["uid","5"]]}},
            {"Type":"image","Source":"tools","Target":"/i","ImageOptions":{"Subpath":"bin"}}]}"#;
        let host: HostConfig = crate::read_request(sent.as_bytes()).unwrap();
        let mut spec = StandaloneSpec::default();
        host.fill_mounts(&mut spec).unwrap();
        assert_eq!(spec.created_sources, ["/a", "/b"]);
        let mounts = &spec.container.mounts;
        assert!(mounts[0].read_only && mounts[2].kind == MountKind::Volume(model::VolumeMount::default()));
        let memory = |size_bytes| MountKind::Tmpfs {
            size_bytes,
            mode: None,
            options: vec!["exec".into(), "uid=5".into()],
        };
        assert_eq!((&mounts[5].kind, &mounts[6].kind), (&memory(None), &memory(Some(1 << 20))));
        assert_eq!(
            spec.image_mounts,
            [ImageMount { image: "tools".into(), subpath: "bin".into(), target: "/i".into() }]
        );
    }
}
