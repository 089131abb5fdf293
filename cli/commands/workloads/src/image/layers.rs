//! Shows the progress of an image's layers on a terminal.

use std::time::Duration;

use skep_model::units::decimal_size;
use skep_rest::TransferLine;

/// Maximum number of layers shown at once, so that they fit on a small terminal.
const ROWS_MAX: usize = 12;
/// Width of a layer's progress bar, in characters.
const BAR_WIDTH: u64 = 30;

/// The latest progress line of each layer, in order of first appearance.
#[derive(Debug, Default)]
pub(super) struct Layers(Vec<TransferLine>);

impl Layers {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Stores a layer's new progress line.
    pub(super) fn take(&mut self, line: TransferLine) {
        match self.0.iter_mut().find(|known| known.id == line.id) {
            // A line without byte counts keeps the last known total, and counts as completely transferred.
            Some(known) if !is_moving(&line) && is_moving(known) => {
                known.status = line.status;
                if let Some(detail) = &mut known.progress_detail {
                    detail.current = detail.total;
                }
            }
            Some(known) => *known = line,
            None => self.0.push(line),
        }
    }

    /// The lines to show: the layers in transfer, then a summary of all layers. `elapsed` gives the average
    /// rate.
    pub(super) fn lines(&self, elapsed: Duration) -> Vec<String> {
        let moves = |line: &&TransferLine| {
            line.progress_detail.is_some_and(|detail| detail.total > 0 && detail.current < detail.total)
        };
        let moving = self.0.iter().filter(moves).take(ROWS_MAX).map(row);
        moving.chain([self.sum(elapsed)]).collect()
    }

    fn sum(&self, elapsed: Duration) -> String {
        let done = self.0.iter().filter(|line| is_done(line)).count();
        let details = self.0.iter().filter_map(|line| line.progress_detail);
        let (moved, total) =
            details.fold((0, 0), |(moved, total), detail| (moved + detail.current, total + detail.total));
        let mut text = format!("{done} of {} layers", self.0.len());
        if total > 0 {
            let rate = u128::from(moved) * 1000 / elapsed.as_millis().max(1);
            let rate = decimal_size(u64::try_from(rate).unwrap_or(u64::MAX));
            text.push_str(&format!(", {} of {}, {rate}/s", decimal_size(moved), decimal_size(total)));
        }
        text
    }
}

fn is_moving(line: &TransferLine) -> bool {
    line.progress_detail.is_some_and(|detail| detail.total > 0)
}

/// Whether the layer is complete, by the status texts of pulls and pushes.
fn is_done(line: &TransferLine) -> bool {
    matches!(line.status.as_str(), "Pull complete" | "Already exists" | "Pushed" | "Layer already exists")
}

fn row(line: &TransferLine) -> String {
    let detail = line.progress_detail.unwrap_or_default();
    let filled = detail.current.saturating_mul(BAR_WIDTH).checked_div(detail.total).unwrap_or_default();
    let bar: String = (0..BAR_WIDTH).map(|at| if at < filled { '#' } else { '.' }).collect();
    let (moved, total) = (decimal_size(detail.current), decimal_size(detail.total));
    format!("{}  {:<12} {bar}  {moved} of {total}", line.id, line.status)
}

#[cfg(test)]
mod tests {
    use skep_rest::ProgressDetail;

    use super::*;

    fn line(id: &str, status: &str, current: u64, total: u64) -> TransferLine {
        let detail = Some(ProgressDetail { current, total });
        TransferLine { progress_detail: detail, ..TransferLine::status(id, status) }
    }

    #[test]
    fn moving_layers_have_a_bar_and_all_have_a_sum() {
        let mut layers = Layers::default();
        layers.take(line("a", "Already exists", 0, 0));
        layers.take(line("b", "Downloading", 500_000, 1_000_000));
        layers.take(line("c", "Pulling fs layer", 0, 0));
        let lines = layers.lines(Duration::from_secs(1));
        assert_eq!(lines.len(), 2);
        assert_eq!(lines[0], "b  Downloading  ###############...............  500kB of 1MB");
        assert_eq!(lines[1], "1 of 3 layers, 500kB of 1MB, 500kB/s");
        layers.take(line("b", "Pull complete", 0, 0));
        assert_eq!(layers.lines(Duration::from_secs(2)), ["2 of 3 layers, 1MB of 1MB, 500kB/s"]);
    }
}
