//! Keeps `skep up` from deploying a project's directory from before its restore.

use std::path::Path;

use skep_client::Failure;
use skep_model::VolumeOperation;

/// A restore renames the directory. A shell that was in it goes along, although its prompt still shows the old name.
pub(crate) fn refuse_replaced_project() -> Result<(), Failure> {
    let current = std::env::current_dir().unwrap_or_default();
    let shown = std::env::var("PWD").unwrap_or_default();
    match restored_directory(&current, Path::new(&shown)) {
        Some(restored) => Err(Failure::Invalid(format!(
            "{restored} has been restored, and this shell is still in the directory with the previous data. Nothing was \
             changed.\nTo enter the restored one: cd {shown}"
        ))),
        None => Ok(()),
    }
}

fn restored_directory<'p>(project: &'p Path, shown: &Path) -> Option<&'p str> {
    let mut former =
        project.ancestors().filter_map(|directory| VolumeOperation::name_before_restore(directory.to_str()?));
    former.find(|directory| shown.starts_with(directory))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_directory_that_was_renamed_under_the_shell_is_refused() {
        let aside = Path::new("/srv/shop-before-restore-20270102-104152/deploy");
        assert_eq!(restored_directory(aside, Path::new("/srv/shop/deploy")), Some("/srv/shop"));
        assert_eq!(restored_directory(aside, aside), None);
        assert_eq!(
            restored_directory(Path::new("/srv/shop-before-restore-test"), Path::new("/srv/shop")),
            None
        );
    }
}
