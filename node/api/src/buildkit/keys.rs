//! Gives a build the secrets, logins, SSH agents and directories of a client.

use std::io;

use futures::StreamExt;
use skep_api_base::host::builds::BuildKeys;
use skep_api_base::host::streams::Upload;
use skep_macros::boxed_async;
use skep_rest::AuthConfig;
use tokio::io::AsyncWriteExt;
use tokio::net::UnixStream;
use tokio_util::io::ReaderStream;
use tonic::metadata::MetadataMap;

use super::messages::{Data, Login};
use super::session::Session;

#[boxed_async]
impl BuildKeys for Session {
    async fn has_agent(&self, id: &str) -> bool {
        self.ask::<()>("/moby.sshforward.v1.SSH/CheckAgent", id).await.is_some()
    }

    async fn forward_agent(&self, id: &str, command: UnixStream) -> io::Result<()> {
        let mut metadata = MetadataMap::new();
        metadata.insert("buildkit.ssh.id", id.parse().map_err(io::Error::other)?);
        let (reader, mut writer) = command.into_split();
        let questions =
            ReaderStream::new(reader).map(|piece| Data { data: piece.unwrap_or_default().into() });
        let answers = self.call::<Data, Data>("/moby.sshforward.v1.SSH/ForwardAgent", metadata, questions);
        let mut answers = answers.await.map_err(io::Error::other)?;
        while let Some(answer) = answers.message().await.map_err(io::Error::other)? {
            writer.write_all(&answer.data).await?;
        }
        Ok(())
    }

    async fn directory(&self, name: &str) -> Result<Upload, String> {
        super::client_files::directory(self, name).await.map_err(|status| status.message().to_owned())
    }

    async fn secret(&self, id: &str) -> Option<Vec<u8>> {
        self.ask::<Data>("/moby.buildkit.secrets.v1.Secrets/GetSecret", id).await.map(|secret| secret.data)
    }

    async fn login(&self, registry: &str) -> Option<AuthConfig> {
        let host = if registry == "docker.io" { "registry-1.docker.io" } else { registry };
        let Login { username, secret } = self.ask("/moby.filesync.v1.Auth/Credentials", host).await?;
        Some(match username.is_empty() {
            true => AuthConfig { identity_token: secret, ..AuthConfig::default() },
            false => AuthConfig { username, password: secret, ..AuthConfig::default() },
        })
    }
}
