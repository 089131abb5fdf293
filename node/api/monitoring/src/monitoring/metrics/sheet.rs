//! The metrics of one answer, and their text.

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;

type Text = &'static str;
pub(super) type Labels = Vec<(Text, String)>;
type Buckets = Vec<(f64, u64)>;

/// Metrics with their names and descriptions.
#[derive(Debug, Default)]
pub(super) struct Sheet(Vec<(String, Text, Values)>);

#[derive(Debug)]
pub(super) enum Values {
    Gauges(Vec<(Labels, f64)>),
    /// Their name gets the ending `_total`.
    Counters(Vec<(Labels, f64)>),
    /// The sum, and each bucket's upper bound with its own count.
    Histogram(f64, Vec<(f64, u64)>),
    Histograms(Vec<(Labels, f64, Buckets)>),
}

impl Sheet {
    pub(super) fn add(&mut self, name: &str, help: Text, values: Values) {
        self.0.push((name.to_owned(), help, values));
    }

    pub(super) fn gauge(&mut self, name: &str, help: Text, value: u64) {
        self.gauges(name, help, [(Vec::new(), value)]);
    }

    pub(super) fn gauges(&mut self, name: &str, help: Text, values: impl IntoIterator<Item = (Labels, u64)>) {
        let values = values.into_iter().map(|(labels, value)| (labels, value as f64));
        self.add(name, help, Values::Gauges(values.collect()));
    }

    /// The text in the format of OpenMetrics.
    pub(super) fn text(self) -> Result<String, fmt::Error> {
        let (mut registry, mut out) = (Registry::default(), String::new());
        registry.register_collector(Box::new(self));
        text::encode(&mut out, &registry)?;
        Ok(out)
    }
}

pub(super) fn labels<const N: usize>(pairs: [(Text, &str); N]) -> Labels {
    pairs.map(|(name, value)| (name, value.to_owned())).into()
}

impl Collector for Sheet {
    fn encode(&self, mut out: DescriptorEncoder<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(name, help, values)| match values {
            Values::Gauges(all) => {
                let mut out = out.encode_descriptor(name, help, None, MetricType::Gauge)?;
                all.iter().try_for_each(|(labels, value)| match labels.is_empty() {
                    true => out.encode_gauge(value),
                    false => out.encode_family(labels)?.encode_gauge(value),
                })
            }
            Values::Counters(all) => {
                let mut out = out.encode_descriptor(name, help, None, MetricType::Counter)?;
                all.iter().try_for_each(|(labels, value)| match labels.is_empty() {
                    true => out.encode_counter::<NoLabelSet, _, f64>(value, None),
                    false => out.encode_family(labels)?.encode_counter::<NoLabelSet, _, f64>(value, None),
                })
            }
            Values::Histograms(all) => {
                let mut out = out.encode_descriptor(name, help, None, MetricType::Histogram)?;
                all.iter().try_for_each(|(labels, sum, buckets)| {
                    let count = buckets.iter().map(|(_, count)| count).sum();
                    out.encode_family(labels)?.encode_histogram::<NoLabelSet>(*sum, count, buckets, None)
                })
            }
            Values::Histogram(sum, buckets) => {
                let count = buckets.iter().map(|(_, count)| count).sum();
                let mut out = out.encode_descriptor(name, help, None, MetricType::Histogram)?;
                out.encode_histogram::<NoLabelSet>(*sum, count, buckets, None)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_stays_one_value_and_buckets_add_up() {
        let mut sheet = Sheet::default();
        sheet.gauges("a", "A.", [(labels([("stack", "x\"} 1\n\\")]), 2)]);
        sheet.add("b", "B.", Values::Histogram(3.0, vec![(1.0, 1), (f64::INFINITY, 2)]));
        let text = sheet.text().unwrap();
        assert!(text.contains(r#"a{stack="x\"} 1\n\\"} 2"#), "{text}");
        assert!(text.contains("b_bucket{le=\"+Inf\"} 3\n") && text.ends_with("# EOF\n"), "{text}");
    }
}
