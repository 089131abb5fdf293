//! Reads what versions before 0.6 stored about the data of a node.

use skep_model::HeldCopy;

/// Those versions listed no copies, whatever the node had. Managers must keep their records of them until it reports again.
pub(crate) fn reported_copies(copies: Vec<HeldCopy>, knows_generations: bool) -> Vec<HeldCopy> {
    if knows_generations { copies } else { vec![HeldCopy::UNLISTED] }
}

#[cfg(test)]
mod tests {
    use skep_model::NodeData;

    use super::*;
    use crate::{Wire, v1};

    #[test]
    fn an_old_report_does_not_say_that_the_node_has_no_copies() {
        assert_eq!(NodeData::from_wire(v1::NodeData::default()).unwrap().copies, [HeldCopy::UNLISTED]);
        assert_eq!(NodeData::from_wire(NodeData::default().to_wire()).unwrap().copies, []);
    }
}
