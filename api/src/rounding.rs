//! Rounds the figures in responses and exports.

/// `part` / `whole` with one decimal place.
pub(crate) fn one_decimal(part: u64, whole: u64) -> f64 {
    let tenths = part.saturating_mul(10).saturating_add(whole / 2).checked_div(whole).unwrap_or(0);
    f64::from(u32::try_from(tenths).unwrap_or(u32::MAX)) / 10.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ratios_have_one_decimal_place() {
        assert_eq!((one_decimal(26, 10), one_decimal(1, 3), one_decimal(5, 0)), (2.6, 0.3, 0.0));
    }
}
