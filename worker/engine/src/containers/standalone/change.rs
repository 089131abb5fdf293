//! Renames, pauses and resumes containers.

use std::sync::Arc;

use skep_model::validate_container_name;

use crate::containers::Containers;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

impl Containers {
    /// Gives a standalone container another name.
    ///
    /// # Errors
    /// When there is no such container, it belongs to a task, or the name is taken or not allowed.
    pub async fn rename_standalone(self: &Arc<Self>, reference: &str, name: &str) -> Result<(), EngineError> {
        let name = name.trim_start_matches('/');
        validate_container_name("name", name).map_err(|error| EngineError::Invalid(error.reason))?;
        let container = self.standalone(reference, "rename")?;
        let _turn = container.turn.lock().await;
        let container = self.table.find(&container.info.id)?;
        if let Ok(other) = self.table.find(name)
            && other.info.name == name
        {
            return Err(EngineError::NameTaken { name: name.to_owned(), container: other.info.id.clone() });
        }
        let renamed = ContainerInfo { name: name.to_owned(), ..container.info.clone() };
        self.change_network(&container, renamed).await?;
        self.announce("rename", &*self.table.find(&container.info.id)?);
        Ok(())
    }

    /// Freezes all processes of a container, or lets them go on.
    ///
    /// # Errors
    /// When there is no such container, or it is not running or not paused.
    pub async fn pause(self: &Arc<Self>, reference: &str, paused: bool) -> Result<(), EngineError> {
        let container = self.table.find(reference)?;
        let (id, state) = (container.info.id.clone(), container.state.get());
        if state.phase != Phase::Running {
            return Err(EngineError::State(format!("Container {id} is not running")));
        }
        if state.paused == paused {
            let word = if paused { "already" } else { "not" };
            return Err(EngineError::State(format!("Container {id} is {word} paused")));
        }
        let change = move |client: &mut skep_keeper::client::Client| {
            if paused { client.pause(&id) } else { client.resume(&id) }
        };
        self.keeper.call(change).await?;
        container.state.update(|state| state.paused = paused);
        self.announce(if paused { "pause" } else { "unpause" }, &container);
        Ok(())
    }
}
