//! The result of a measure.

use crate::sides::{Measured, SKEP};
use crate::unit::Unit;

/// The result of a measure, with its bounds.
#[derive(Debug)]
pub struct Row {
    /// The measure's name for `--only`.
    pub(crate) name: &'static str,
    /// The measure's title in the table.
    pub(crate) title: &'static str,
    /// The unit in which numbers are shown.
    pub(crate) unit: Unit,
    /// The samples of all sides.
    pub(crate) measured: Measured,
    /// The bounds for Skep's median, at most one for each side.
    pub(crate) bounds: &'static [Bound],
    /// How it was measured.
    pub(crate) method: &'static str,
}

/// The maximum for Skep's median.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Bound {
    /// A fraction of another side's median, given as numerator and denominator.
    Part(&'static str, f64, f64),
    /// A fixed size, in the unit of the samples. Only for memory, never for time.
    Size(f64),
}

impl Bound {
    /// The side in whose line it is shown.
    pub(crate) fn side(self) -> &'static str {
        match self {
            Self::Part(side, ..) => side,
            Self::Size(_) => SKEP,
        }
    }
}

impl Row {
    /// The ratio of Skep's median to that of a side, if both were measured.
    pub(crate) fn ratio(&self, side: &str) -> Option<f64> {
        Some(self.measured.median(SKEP)? / self.measured.median(side)?)
    }

    /// Whether a bound holds. None if a side that it needs was not measured.
    pub(crate) fn verdict(&self, bound: Bound) -> Option<bool> {
        match bound {
            Bound::Part(side, part, of) => Some(self.ratio(side)? <= part / of),
            Bound::Size(most) => Some(self.measured.median(SKEP)? <= most),
        }
    }

    /// Whether no bound is missed.
    pub fn holds(&self) -> bool {
        self.bounds.iter().all(|bound| self.verdict(*bound) != Some(false))
    }

    /// A bound as text.
    pub(crate) fn bound_text(&self, bound: Bound) -> String {
        match bound {
            Bound::Part(_, part, of) => format!("{part}/{of}"),
            Bound::Size(most) => format!("{} {}", self.unit.number(most), self.unit.sign()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sides::{CRUN, DOCKER};

    fn row(samples: &[(&'static str, f64)], bounds: &'static [Bound]) -> Row {
        let mut measured = Measured::default();
        samples.iter().for_each(|(side, sample)| measured.push(side, *sample));
        Row { name: "", title: "", unit: Unit::Seconds, measured, bounds, method: "" }
    }

    #[test]
    fn each_part_is_of_its_own_side() {
        let bounds = &[Bound::Part(DOCKER, 1.0, 10.0), Bound::Part(CRUN, 1.0, 2.0)];
        assert!(row(&[(SKEP, 2.0), (DOCKER, 20.0), (CRUN, 4.0)], bounds).holds());
        assert!(!row(&[(SKEP, 2.0), (DOCKER, 20.0), (CRUN, 3.0)], bounds).holds());
        assert!(!row(&[(SKEP, f64::NAN), (DOCKER, 20.0)], bounds).holds(), "nothing was measured");
        assert_eq!(row(&[(SKEP, 2.0)], bounds).verdict(bounds[0]), None);
    }

    #[test]
    fn sizes_stand_alone() {
        assert!(row(&[(SKEP, 1.5), (DOCKER, 1.0)], &[Bound::Size(1.5)]).holds());
        assert!(!row(&[(SKEP, 1.6), (DOCKER, 100.0)], &[Bound::Size(1.5)]).holds());
    }
}
