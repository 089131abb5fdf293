//! Conversions of users' calls to single nodes.

use skep_model::{CallPiece, NodeCall, Reach, TaskId};

use super::{Wire, message};
use crate::{WireError, v1};

message!(RelayedCall as AskedCall { id } nested { call });
message!(LogQuery { since_ns, until_ns, tail, follow });
message!(ExecSpec { tty, stdin } nested { command });

impl Wire for NodeCall {
    type Form = v1::NodeCall;
    fn to_wire(&self) -> v1::NodeCall {
        use v1::node_call::Of;
        let of =
            |task: TaskId, of| v1::NodeCall { task: task.to_wire(), of: Some(of), report: None, reach: None };
        let refused_if_unknown = || of(TaskId::new(0), Of::Logs(v1::LogQuery::default()));
        match self {
            Self::Logs(task, query) => of(*task, Of::Logs(query.to_wire())),
            Self::Exec(task, spec) => of(*task, Of::Exec(spec.to_wire())),
            Self::Report(path) => v1::NodeCall { report: Some(path.clone()), ..refused_if_unknown() },
            Self::Reach(task, reach) => {
                v1::NodeCall { reach: Some(reach_to_wire(*task, reach.clone())), ..refused_if_unknown() }
            }
        }
    }
    fn from_wire(form: v1::NodeCall) -> Result<Self, WireError> {
        use v1::node_call::Of;
        if let Some(path) = form.report {
            return Ok(Self::Report(path));
        }
        if let Some(reach) = form.reach {
            return reach_from_wire(reach);
        }
        let task = Wire::from_wire(form.task)?;
        Ok(match form.of.ok_or(WireError::Missing { field: "NodeCall.of" })? {
            Of::Logs(query) => Self::Logs(task, Wire::from_wire(query)?),
            Of::Exec(spec) => Self::Exec(task, Wire::from_wire(spec)?),
        })
    }
}

fn reach_to_wire(task: TaskId, reach: Reach) -> v1::Reach {
    use v1::reach::{Of, Unpack};
    let of = match reach {
        Reach::Port(port) => Of::Port(port.to_wire()),
        Reach::Stat(path) => Of::Stat(path),
        Reach::Pack(path) => Of::Pack(path),
        Reach::Unpack { path, keeps_kinds, to_user } => Of::Unpack(Unpack { path, keeps_kinds, to_user }),
    };
    v1::Reach { task: task.to_wire(), of: Some(of) }
}

fn reach_from_wire(form: v1::Reach) -> Result<NodeCall, WireError> {
    use v1::reach::{Of, Unpack};
    let reach = match form.of.ok_or(WireError::Missing { field: "Reach.of" })? {
        Of::Port(port) => Reach::Port(Wire::from_wire(port)?),
        Of::Stat(path) => Reach::Stat(path),
        Of::Pack(path) => Reach::Pack(path),
        Of::Unpack(Unpack { path, keeps_kinds, to_user }) => Reach::Unpack { path, keeps_kinds, to_user },
    };
    Ok(NodeCall::Reach(Wire::from_wire(form.task)?, reach))
}

impl Wire for CallPiece {
    type Form = v1::CallPiece;
    fn to_wire(&self) -> v1::CallPiece {
        use v1::call_piece::{Answer, Failed, Line, Nothing, Of, Output, Resize};
        let of = match self.clone() {
            Self::Begun => Of::Begun(Nothing {}),
            Self::Line { at_ns, stderr, text } => Of::Line(Line { at_ns, stderr, text }),
            Self::Output { stderr, bytes } => Of::Output(Output { stderr, bytes }),
            Self::Input(bytes) => Of::Input(bytes),
            Self::InputEnd => Of::InputEnd(Nothing {}),
            Self::Resize { rows, columns } => {
                Of::Resize(Resize { rows: rows.to_wire(), columns: columns.to_wire() })
            }
            Self::Exit(code) => Of::Exit(code),
            Self::Answer { status, text } => Of::Answer(Answer { status: status.to_wire(), text }),
            Self::Data(bytes) => Of::Data(bytes),
            Self::DataEnd => Of::DataEnd(Nothing {}),
            Self::Failed { missing, exit_code, reason } => Of::Failed(Failed { missing, reason, exit_code }),
        };
        v1::CallPiece { of: Some(of) }
    }
    fn from_wire(form: v1::CallPiece) -> Result<Self, WireError> {
        use v1::call_piece::{Failed, Of};
        Ok(match form.of.ok_or(WireError::Missing { field: "CallPiece.of" })? {
            Of::Begun(_) => Self::Begun,
            Of::Line(line) => Self::Line { at_ns: line.at_ns, stderr: line.stderr, text: line.text },
            Of::Output(output) => Self::Output { stderr: output.stderr, bytes: output.bytes },
            Of::Input(bytes) => Self::Input(bytes),
            Of::InputEnd(_) => Self::InputEnd,
            Of::Resize(size) => {
                Self::Resize { rows: Wire::from_wire(size.rows)?, columns: Wire::from_wire(size.columns)? }
            }
            Of::Exit(code) => Self::Exit(code),
            Of::Answer(answer) => Self::Answer { status: Wire::from_wire(answer.status)?, text: answer.text },
            Of::Data(bytes) => Self::Data(bytes),
            Of::DataEnd(_) => Self::DataEnd,
            Of::Failed(Failed { missing, reason, exit_code }) => Self::Failed { missing, exit_code, reason },
        })
    }
}

#[cfg(test)]
mod tests {
    use skep_model::LogQuery;

    use super::*;

    #[test]
    fn a_node_that_knows_no_reports_reads_a_valid_call() {
        let known = v1::NodeCall { report: None, ..NodeCall::Report("/system/df".into()).to_wire() };
        assert_eq!(NodeCall::from_wire(known).unwrap(), NodeCall::Logs(TaskId::new(0), LogQuery::default()));
    }

    #[test]
    fn a_node_that_cannot_reach_into_tasks_is_asked_for_a_task_that_does_not_exist() {
        let known =
            v1::NodeCall { reach: None, ..NodeCall::Reach(TaskId::new(7), Reach::Port(80)).to_wire() };
        assert_eq!(NodeCall::from_wire(known).unwrap(), NodeCall::Logs(TaskId::new(0), LogQuery::default()));
    }
}
