//! Writes the values that are read for a scrape in the Prometheus text format.
//!
//! These values bypass the recorder, which has only integer counters, and would keep the series of a removed node
//! forever.

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use super::catalogue;

/// The lines of each metric.
#[derive(Debug, Default)]
pub(super) struct Samples(BTreeMap<&'static str, Vec<String>>);

impl Samples {
    pub(super) fn add(&mut self, name: &'static str, value: impl Display) {
        self.0.entry(name).or_default().push(format!("{name} {value}"));
    }

    /// Adds a sample with labels.
    pub(super) fn add_with(&mut self, name: &'static str, labels: &[(&str, &dyn Display)], value: impl Display) {
        let escaped = |value: String| value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        let labels: Vec<String> =
            labels.iter().map(|(label, value)| format!("{label}=\"{}\"", escaped(value.to_string()))).collect();
        self.0.entry(name).or_default().push(format!("{name}{{{}}} {value}", labels.join(",")));
    }
}

impl Display for Samples {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, lines) in &self.0 {
            if let Some(metric) = catalogue::metric(name) {
                writeln!(f, "# HELP {name} {}\n# TYPE {name} {}", metric.help(), metric.kind.name())?;
            }
            writeln!(f, "{}\n", lines.join("\n"))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_samples_of_a_metric_follow_its_help_and_type() {
        let mut samples = Samples::default();
        samples.add_with("plenary_link_up", &[("peer", &7), ("link", &"media")], 0);
        samples.add("process_cpu_seconds_total", 0.25);
        samples.add_with("plenary_link_up", &[("peer", &9), ("link", &"media")], 1);
        let text = samples.to_string();
        let lines: Vec<&str> = text.lines().filter(|line| !line.is_empty() && !line.starts_with("# HELP")).collect();
        let expected = [
            "# TYPE plenary_link_up gauge",
            "plenary_link_up{peer=\"7\",link=\"media\"} 0",
            "plenary_link_up{peer=\"9\",link=\"media\"} 1",
            "# TYPE process_cpu_seconds_total counter",
            "process_cpu_seconds_total 0.25",
        ];
        assert_eq!(lines, expected);
        assert_eq!(text.matches("# HELP").count(), 2);
    }

    #[test]
    fn label_values_are_escaped() {
        let mut samples = Samples::default();
        samples.add_with("plenary_node_info", &[("zone", &"a\\b \"c\"\n")], 1);
        assert!(samples.to_string().contains(r#"plenary_node_info{zone="a\\b \"c\"\n"} 1"#), "{samples}");
    }
}
