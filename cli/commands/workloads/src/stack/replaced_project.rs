//! Refuses to deploy a project's directory from before its restore.

use std::path::Path;

use skep_client::Failure;
use skep_model::VolumeOperation;

use super::file::ComposeFile;

impl ComposeFile {
    /// A restore renames the directory. A shell that was in it goes along, although its prompt still shows the old name.
    pub(crate) fn refuse_if_replaced(&self) -> Result<(), Failure> {
        match restored_directory(&self.base) {
            Some(restored) => Err(Failure::Invalid(format!(
                "{restored} has been restored, and {} is the project with the previous data. Nothing was changed.\n\
                 To enter the restored one: cd {restored}\nTo deploy the previous data instead, rename its directory first.",
                self.base.display()
            ))),
            None => Ok(()),
        }
    }
}

fn restored_directory(project: &Path) -> Option<&str> {
    project.ancestors().find_map(|directory| VolumeOperation::name_before_restore(directory.to_str()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_directory_that_a_restore_has_renamed_is_refused() {
        let aside = Path::new("/srv/shop-before-restore-20270102-104152/deploy");
        assert_eq!(restored_directory(aside), Some("/srv/shop"));
        assert_eq!(restored_directory(Path::new("/srv/shop-before-restore-test")), None);
    }
}
