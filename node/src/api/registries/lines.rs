//! Describes the progress of a transfer in Docker's words. Does no I/O.

use skep_model::units::progress_size;
use skep_rest::{ProgressDetail, TransferLine};
use skep_transfer::{LayerProgress, LayerStep, Snapshot};

/// Width of a progress bar in characters.
const BAR_WIDTH: u64 = 50;

/// Docker's words for the states of a layer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LayerTexts {
    waiting: &'static str,
    moving: &'static str,
    done: &'static str,
    exists: &'static str,
}

/// For a pull.
pub(crate) const PULL: LayerTexts = LayerTexts {
    waiting: "Pulling fs layer",
    moving: "Downloading",
    done: "Pull complete",
    exists: "Already exists",
};
/// For a push.
pub(crate) const PUSH: LayerTexts =
    LayerTexts { waiting: "Preparing", moving: "Pushing", done: "Pushed", exists: "Layer already exists" };

/// A line for each layer whose progress has changed.
pub(crate) fn delta(words: LayerTexts, before: &Snapshot, now: &Snapshot) -> Vec<TransferLine> {
    let known = |index: usize| before.layers.get(index);
    let layers = now.layers.iter().enumerate();
    layers.filter_map(|(index, layer)| line(words, known(index), layer)).collect()
}

fn line(words: LayerTexts, before: Option<&LayerProgress>, now: &LayerProgress) -> Option<TransferLine> {
    if before == Some(now) {
        return None;
    }
    let status = match now.step {
        LayerStep::Waiting => words.waiting,
        LayerStep::Moving => words.moving,
        LayerStep::Retrying => "Retrying",
        LayerStep::Done => words.done,
        LayerStep::Exists => words.exists,
    };
    let line = TransferLine::status(&now.id, status);
    if now.step != LayerStep::Moving || now.total == 0 {
        return Some(TransferLine { progress_detail: Some(ProgressDetail::default()), ..line });
    }
    let detail = ProgressDetail { current: now.moved, total: now.total };
    Some(TransferLine { progress_detail: Some(detail), progress: bar(detail), ..line })
}

/// A progress bar: `[=====> ] 1.5MB/3MB`.
fn bar(detail: ProgressDetail) -> String {
    let ProgressDetail { current, total } = detail;
    let filled = current.min(total).saturating_mul(BAR_WIDTH).checked_div(total).unwrap_or_default();
    let (filled, rest) = (filled.saturating_sub(1) as usize, (BAR_WIDTH - filled) as usize);
    format!(
        "[{}>{}]  {}/{}",
        "=".repeat(filled),
        " ".repeat(rest),
        progress_size(current),
        progress_size(total)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snapshot(step: LayerStep, moved: u64) -> Snapshot {
        Snapshot { layers: vec![LayerProgress { id: "abc".into(), step, moved, total: 2_000_000 }] }
    }

    #[test]
    fn only_changes_are_reported() {
        let (waiting, half) = (snapshot(LayerStep::Waiting, 0), snapshot(LayerStep::Moving, 1_000_000));
        assert_eq!(delta(PULL, &Snapshot::default(), &waiting)[0].status, "Pulling fs layer");
        let lines = delta(PULL, &waiting, &half);
        assert_eq!((lines[0].status.as_str(), lines[0].id.as_str()), ("Downloading", "abc"));
        assert!(lines[0].progress.starts_with("[========================>  "), "{}", lines[0].progress);
        assert!(lines[0].progress.ends_with(" ]  1.0MB/2.0MB"), "{}", lines[0].progress);
        assert!(delta(PULL, &half, &half).is_empty());
        assert_eq!(delta(PUSH, &half, &snapshot(LayerStep::Done, 2_000_000))[0].status, "Pushed");
    }
}
