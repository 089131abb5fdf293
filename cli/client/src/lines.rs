//! Reads answers that come line by line: values in JSON, and the logs of tasks.

use futures::{Stream, StreamExt, TryStreamExt, stream};
use http_body_util::BodyExt;
use serde::Serialize;
use serde::de::DeserializeOwned;
use skep_model::{TASK_ID_LABEL, without_colours};
use skep_rest::{LOG_SERVICE_DETAIL, LOG_SLOT_DETAIL};
use tokio_util::codec::{FramedRead, LinesCodec};
use tokio_util::io::StreamReader;

use crate::failure::Failure;
use crate::{Channel, Client, Query};

/// A line that a task has written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct TaskLine {
    /// When, in RFC 3339.
    pub at: String,
    /// The id of the task.
    pub task: String,
    /// The task's name, like `web.2`, which is known even if the task is gone.
    pub name: String,
    pub stderr: bool,
    /// Without colours and the line end.
    pub text: String,
}

impl Client {
    /// Follows a call that answers line by line.
    pub async fn lines(
        &self,
        path: &str,
    ) -> Result<impl Stream<Item = Result<String, Failure>> + use<>, Failure> {
        let bytes = TryStreamExt::map_err(self.stream(path).await?.into_data_stream(), std::io::Error::other);
        let lines = FramedRead::new(StreamReader::new(bytes), LinesCodec::new());
        Ok(lines.map_err(|error| Failure::operation("the daemon's answer was interrupted", error)))
    }

    /// Follows a call that answers with one value in each line.
    pub async fn values<T: DeserializeOwned>(
        &self,
        path: &str,
    ) -> Result<impl Stream<Item = Result<T, Failure>> + use<T>, Failure> {
        Ok(self.lines(path).await?.map(|line| {
            serde_json::from_slice(line?.as_bytes())
                .map_err(|error| Failure::operation("the daemon's answer cannot be read", error))
        }))
    }

    /// Follows the log of the service or task at `path`, from the last `tail` lines of each task on.
    pub async fn task_lines(
        &self,
        path: &str,
        tail: usize,
    ) -> Result<impl Stream<Item = TaskLine> + use<>, Failure> {
        self.task_lines_with(path, tail, "").await
    }

    /// The same for the lines that have this text, ignoring case.
    pub async fn task_lines_with(
        &self,
        path: &str,
        tail: usize,
        text: &str,
    ) -> Result<impl Stream<Item = TaskLine> + use<>, Failure> {
        let flags = ["stdout", "stderr", "follow", "timestamps", "details", "kept", "ignorecase"];
        let query =
            flags.iter().fold(Query::new(format!("{path}/logs")), |query, flag| query.with(flag, "1"));
        let log = self.log(query.with("tail", tail.to_string()).with("grep", text).as_str()).await?;
        let pieces = stream::unfold(Some(log), |log| async {
            let mut log = log?;
            Some(match log.next().await.transpose()? {
                Ok((channel, bytes)) => {
                    let text = String::from_utf8_lossy(&bytes);
                    (text.lines().map(|line| TaskLine::parse(line, channel)).collect(), Some(log))
                }
                Err(failure) => (
                    vec![TaskLine { stderr: true, text: format!("skep: {failure}"), ..TaskLine::default() }],
                    None,
                ),
            })
        });
        Ok(pieces.flat_map(stream::iter))
    }
}

impl TaskLine {
    fn parse(line: &str, channel: Channel) -> Self {
        let mut parts = line.splitn(3, ' ');
        let [at, details, text] = [(); 3].map(|()| parts.next().unwrap_or_default());
        let detail = |key| details.split(',').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
        let name =
            detail(LOG_SERVICE_DETAIL).zip(detail(LOG_SLOT_DETAIL)).map(|(service, slot)| match slot {
                "0" => service.to_owned(),
                slot => format!("{service}.{slot}"),
            });
        Self {
            at: at.into(),
            task: detail(TASK_ID_LABEL).unwrap_or_default().into(),
            name: name.unwrap_or_default(),
            stderr: channel == Channel::Error,
            text: without_colours(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_split_and_loses_its_colours() {
        let line = TaskLine::parse(
            &format!("noon skep.service=web,skep.slot=2,{TASK_ID_LABEL}=t1  \x1b[1;31mno\x1b[0m db\x1b["),
            Channel::Error,
        );
        assert_eq!(
            line,
            TaskLine {
                at: "noon".into(),
                task: "t1".into(),
                name: "web.2".into(),
                stderr: true,
                text: " no db".into()
            }
        );
        assert_eq!(TaskLine::parse("", Channel::Out), TaskLine::default());
    }
}
