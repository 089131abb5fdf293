//! Adds, changes and removes backup targets.

use skep_model::{BackupTarget, Change, ObjectKey, Transaction, validate_name};
use skep_store::View;

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Adds a target that the caller has tried. One with the same name and key gets the new URL and credentials.
    ///
    /// # Errors
    /// If the name is invalid, or the name or URL belongs to another target.
    pub async fn put_backup_target(&self, target: BackupTarget) -> Result<(), ControlError> {
        self.writer
            .change(|view| {
                check_backup_target(view, &target)?;
                let change = match view.backup_target(&target.name) {
                    Some(known) if known.key != target.key => return Err(name_taken(known)),
                    Some(known) => {
                        let mut swarm = known.swarm.clone();
                        swarm.requested = self.env.now().as_nanos().to_string();
                        let verified = known.verified.clone();
                        Change::Update(
                            BackupTarget {
                                meta: known.meta,
                                paused: known.paused,
                                swarm,
                                verified,
                                ..target.clone()
                            }
                            .into(),
                        )
                    }
                    None => Change::Create(target.clone().into()),
                };
                Ok((Transaction { changes: vec![change] }, ()))
            })
            .await
    }

    /// Forgets a target. Its backups stay where they are.
    ///
    /// # Errors
    /// If there is none, or a service saves to it and `force` is not set.
    pub async fn remove_backup_target(&self, name: &str, force: bool) -> Result<(), ControlError> {
        self.writer
            .change(|view| {
                let target = find_backup_target(view, name)?;
                let names_target =
                    |name: &str| view.backup_target(name).is_some_and(|named| named.id == target.id);
                let mut policies = view.services().flat_map(|service| {
                    service.spec.volume_policies.iter().map(move |policy| (&service.spec.name, policy))
                });
                let user = policies.find(|(_, policy)| {
                    policy.backup.as_ref().is_some_and(|backup| names_target(&backup.target))
                });
                if !force && let Some((service, policy)) = user {
                    let (kind, user) = if policy.is_for_all_data() {
                        ("service", service)
                    } else {
                        ("volume", &policy.volume)
                    };
                    let text =
                        format!("{kind} {user} is backed up to {name}: change that first, or use --force");
                    return Err(ControlError::Precondition(text));
                }
                let change =
                    Change::Remove { key: ObjectKey::BackupTarget(target.id), version: target.meta.version };
                Ok((Transaction { changes: vec![change] }, ()))
            })
            .await
    }

    /// Stops or resumes writing to a target.
    ///
    /// # Errors
    /// If there is none.
    pub async fn pause_backup_target(&self, name: &str, paused: bool) -> Result<(), ControlError> {
        self.change_target(name, |target| {
            target.paused = paused;
            Ok(())
        })
        .await
    }

    /// Has the leader save the swarm's state to a target now.
    ///
    /// # Errors
    /// If there is none, or it is paused.
    pub async fn back_up_swarm(&self, name: &str) -> Result<(), ControlError> {
        self.change_target(name, |target| {
            // Each request is different, so that the leader can tell whether one came during a backup.
            target.swarm.requested = self.env.now().as_nanos().to_string();
            let text = format!(
                "the backup target {0} is paused: run \"skep backup target resume {0}\"",
                target.name
            );
            if target.paused { Err(ControlError::Precondition(text)) } else { Ok(()) }
        })
        .await
    }

    /// Notes that all of a target was verified, if it has a schedule for that. `error` is empty if it is intact.
    ///
    /// # Errors
    /// If there is none.
    pub async fn note_verified(&self, name: &str, error: &str) -> Result<(), ControlError> {
        let now = self.env.now();
        self.change_target(name, |target| {
            if target.verify_days > 0 {
                target.verified.ended(name, now, error, now);
            }
            Ok(())
        })
        .await
    }

    async fn change_target(
        &self,
        name: &str,
        change: impl Fn(&mut BackupTarget) -> Result<(), ControlError> + Send + Sync,
    ) -> Result<(), ControlError> {
        self.writer
            .change(|view| {
                let mut next = BackupTarget::clone(find_backup_target(view, name)?);
                change(&mut next)?;
                Ok((Transaction { changes: vec![Change::Update(next.into())] }, ()))
            })
            .await
    }
}

/// The target with this name; the default one if the name is empty.
///
/// # Errors
/// If there is none.
pub fn find_backup_target<'v>(
    view: &'v View,
    name: &str,
) -> Result<&'v std::sync::Arc<BackupTarget>, ControlError> {
    view.backup_target(name).ok_or_else(|| {
        ControlError::NotFound(match name {
            "" => "the swarm has no backup target: add one with \"skep backup target add\"".into(),
            name => format!("backup target {name} not found"),
        })
    })
}

/// Checks what can be checked before anything is written to a new target.
///
/// # Errors
/// If it could not be added.
pub fn check_backup_target(view: &View, target: &BackupTarget) -> Result<(), ControlError> {
    validate_name("name", &target.name)?;
    match view.backup_targets().find(|other| other.url == target.url && other.name != target.name) {
        Some(other) => Err(ControlError::Precondition(format!(
            "{} is the backup target {} already",
            other.url, other.name
        ))),
        None => Ok(()),
    }
}

fn name_taken(known: &BackupTarget) -> ControlError {
    ControlError::Precondition(format!(
        "the backup target {} is {}: choose another name with --name",
        known.name, known.url
    ))
}
