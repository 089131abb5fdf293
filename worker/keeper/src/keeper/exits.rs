//! Handles processes that have ended.

use rustix::io::Errno;
use rustix::process::{WaitOptions, wait};

use super::server::Keeper;
use crate::log::Stream;
use crate::protocol::{Answer, Event, Status};
use crate::runtime::Runtime;
use crate::time::now_ns;
use crate::{Failure, FailureKind};

use super::connection::Mode;

impl Keeper {
    /// Reaps every child that has ended.
    pub(super) fn reap(&mut self) {
        let options = WaitOptions::NOHANG | WaitOptions::from_bits_retain(libc::__WALL.cast_unsigned());
        loop {
            let (pid, status) = match wait(options) {
                Ok(Some(child)) => child,
                Err(Errno::INTR) => continue,
                Ok(None) | Err(_) => return,
            };
            let signal = status.terminating_signal();
            if let Some(code) = status.exit_status().or(signal.map(|signal| 128 + signal)) {
                self.on_exit(pid.as_raw_pid(), code, signal);
            }
        }
    }

    fn on_exit(&mut self, pid: i32, code: i32, signal: Option<i32>) {
        let of_pid = |c: &&super::container::Container| c.pidfd.is_some() && c.record.pid == pid;
        let id = self.containers.values().find(of_pid).map(|c| c.record.id.clone());
        match id {
            Some(id) => self.on_container_exit(&id, code, signal),
            None => self.on_exec_exit(pid, code),
        }
    }

    fn on_container_exit(&mut self, id: &str, code: i32, signal: Option<i32>) {
        self.lease.containers.remove(id);
        self.break_freezes(id);
        self.on_reports(id);
        self.drain(id, Stream::Stdout);
        self.drain(id, Stream::Stderr);
        let Some(container) = self.containers.get_mut(id) else { return };
        container.pidfd = None;
        container.terminal = None;
        if let Some((channel, token)) = container.channel.take() {
            self.sources.remove(&channel, token);
        }
        if let Some(input) = container.input.take()
            && let Some(token) = input.token
        {
            self.sources.remove(&input.fd, token);
        }
        // The input that was waiting will not be read any more.
        self.resume_input(id);
        let Some(container) = self.containers.get_mut(id) else { return };
        let oom = self.runtime.oom_killed(&container.handle);
        let waiting = container.waiting.take();
        let failure = container.failure.take();
        if container.record.status == Status::Creating {
            let failure = failure.unwrap_or_else(|| ended_early(id, code, oom));
            let mut answers: Vec<(u64, Answer)> =
                waiting.map(|number| (number, Answer::Refused(failure))).into_iter().collect();
            answers
                .extend(std::mem::take(&mut container.delete_waiting).into_iter().map(|n| (n, Answer::Done)));
            return self.remove_groups(id, answers);
        }
        let record = &mut container.record;
        record.status = Status::Exited;
        record.finished_ns = Some(now_ns());
        record.exit_code = Some(failure.as_ref().map_or(code, |f| f.kind.exit_code()));
        record.signal = signal;
        record.oom_killed = oom;
        record.error = failure.clone().or(record.error.take());
        let (record, deleting) = (container.record(), container.deleting);
        if let Some(number) = waiting {
            let failure = failure.unwrap_or_else(|| ended_early(id, code, oom));
            self.answer(number, &Answer::Refused(failure), Vec::new());
        }
        self.publish(&Event::Exited(record), |mode| match mode {
            Mode::Subscribed => true,
            Mode::Attached(attached) => attached == id,
            _ => false,
        });
        self.finish_attached(id);
        if deleting {
            self.delete(id);
        }
    }
}

fn ended_early(id: &str, code: i32, oom: bool) -> Failure {
    if oom {
        let message = format!("container {id}: its memory limit is too small even to start it");
        return Failure::new(FailureKind::Limit, message);
    }
    let message = format!("container {id} ended (code {code}) before its command ran");
    Failure::new(FailureKind::System, message)
}
