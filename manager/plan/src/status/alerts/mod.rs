//! Decides from the doctor's findings which alerts open and end. Managers send the changes (`manager/src/alerts`).

mod planner;
#[cfg(test)]
mod planner_test;

pub use planner::{AlertPlanner, Survey};
