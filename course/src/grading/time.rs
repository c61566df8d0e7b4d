//! Due dates, and submission times. Grading never reads the clock.

use orrery_run::text::one_line;
use serde::Deserialize;
use toml::value::{Datetime, Offset};

const DAY: u64 = 86_400;
const ADVICE: &str = "write a date, a time and an offset, as in 2027-03-01T23:59:00+01:00";

const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// A time, and the offset with which it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "Datetime")]
pub(super) struct Moment {
    /// Since 1 March of the year 0, in UTC.
    seconds: i64,
    offset: i16,
}

impl Moment {
    /// Reads a time as TOML, Gradescope, Moodle or a spreadsheet writes it. Without an offset, it has that of `due`.
    pub(super) fn parse(text: &str, due: Option<Self>) -> Result<Self, String> {
        let written = text.parse::<Datetime>().ok().or_else(|| standard(text)?.parse().ok());
        let offset = Offset::Custom { minutes: due.map_or(0, |due| due.offset) };
        let written = written.map(|time| Datetime { offset: time.offset.or(Some(offset)), ..time });
        written
            .and_then(|time| time.try_into().ok())
            .ok_or_else(|| format!("{ADVICE}, not `{}`", one_line(text)))
    }

    /// The number of days after `due`, rounded up.
    pub(super) fn days_after(self, due: Self) -> u64 {
        u64::try_from(self.seconds - due.seconds).unwrap_or(0).div_ceil(DAY)
    }
}

impl TryFrom<Datetime> for Moment {
    type Error = &'static str;

    fn try_from(written: Datetime) -> Result<Self, Self::Error> {
        let Datetime { date: Some(date), time: Some(time), offset: Some(offset) } = written else {
            return Err(ADVICE);
        };
        // A year that begins in March ends with its leap day.
        let year = i64::from(date.year) - i64::from(date.month < 3);
        let month = (i64::from(date.month) + 9) % 12;
        let leap_days = year / 4 - year / 100 + year / 400;
        let days = 365 * year + leap_days + (153 * month + 2) / 5 + i64::from(date.day) - 1;
        let offset = if let Offset::Custom { minutes } = offset { minutes } else { 0 };
        let minutes =
            (days * 24 + i64::from(time.hour)) * 60 + i64::from(time.minute) - i64::from(offset);
        Ok(Self { seconds: minutes * 60 + i64::from(time.second.unwrap_or(0)), offset })
    }
}

/// Rewrites `2027-03-01 23:59:00 +0100`, `Monday, 1 March 2027, 11:59 PM` or `1.3.2027 23:59` as in RFC 3339. `3/1/2027`
/// has two meanings, and is not read.
fn standard(text: &str) -> Option<String> {
    let text = text.to_lowercase();
    let (before, after) = text.split_once(':')?;
    let numbers = before
        .split(|letter: char| !letter.is_ascii_digit())
        .filter_map(|number| number.parse().ok());
    let is_named = |month: &&str| {
        before
            .split(|letter: char| !letter.is_alphabetic())
            .any(|word| 3 <= word.len() && month.starts_with(word))
    };
    let named = MONTHS.iter().position(is_named).map(|at| at + 1);
    let (year, month, day, hour) = match (&numbers.collect::<Vec<usize>>()[..], named) {
        (&[day, year, hour], Some(month)) | (&[year @ 1000..=9999, month, day, hour], None) => {
            (year, month, day, hour)
        }
        (&[day, month, year @ 1000..=9999, hour], None) if before.contains('.') => {
            (year, month, day, hour)
        }
        _ => return None,
    };
    let rest = after.trim_start_matches(|letter: char| {
        letter.is_ascii_digit() || letter == ':' || letter == '.'
    });
    let (clock, rest) = (&after[..after.len() - rest.len()], rest.trim());
    let (hour, zone) = match (rest.strip_prefix("am"), rest.strip_prefix("pm")) {
        (Some(zone), _) => (hour % 12, zone),
        (_, Some(zone)) => (hour % 12 + 12, zone),
        _ => (hour, rest),
    };
    let zone = match zone.trim() {
        "utc" | "gmt" => String::from("Z"),
        zone if zone.len() == 5 && zone.is_ascii() => format!("{}:{}", &zone[..3], &zone[3..]),
        zone => zone.into(),
    };
    let seconds = if clock.contains(':') { "" } else { ":00" };
    (1000 <= year).then(|| format!("{year}-{month:02}-{day:02}T{hour:02}:{clock}{seconds}{zone}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_forms_of_platforms_and_spreadsheets_give_one_time() {
        let due = Moment::parse("2027-03-02T00:05:00+01:00", None).unwrap();
        for text in [
            "2027-03-01 23:05:00.861687000 Z",
            "2027-03-01 15:05:00 -0800",
            "2027-03-01 15:05:00.000000000 -08:00",
            "2027-03-01 23:05:00 UTC",
            "2027-03-02T00:05:00+0100",
            "Tuesday, 2 March 2027, 12:05 AM",
            "Tuesday, March 2, 2027, 12:05\u{202f}AM",
            "2027-03-02 00:05",
            "2.3.2027 0:05",
        ] {
            assert_eq!(Moment::parse(text, Some(due)).unwrap().seconds, due.seconds, "{text}");
        }
        for text in [
            "3/2/2027 0:05",
            "2027-03-02",
            "2027-02-30 00:05",
            "2027-03-02 00:05 CEST",
            "2 Mar 27, 0:05",
        ] {
            assert!(Moment::parse(text, Some(due)).is_err(), "{text}");
        }
    }
}
