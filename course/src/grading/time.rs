//! Due dates, and submission times. Grading never reads the clock.

use serde::Deserialize;
use toml::value::{Datetime, Offset};

const DAY: u64 = 86_400;
const ADVICE: &str = "write a date, a time and an offset, as in 2027-03-01T23:59:00+01:00";

/// Seconds since 1 March of the year 0, in UTC.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "Datetime")]
pub(super) struct Moment(i64);

impl Moment {
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        text.parse::<Datetime>().map_err(|_| ADVICE)?.try_into()
    }

    /// The number of days after `due`, rounded up.
    pub(super) fn days_after(self, due: Self) -> u64 {
        u64::try_from(self.0 - due.0).unwrap_or(0).div_ceil(DAY)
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
        let offset = if let Offset::Custom { minutes } = offset { minutes.into() } else { 0 };
        let minutes = (days * 24 + i64::from(time.hour)) * 60 + i64::from(time.minute) - offset;
        Ok(Self(minutes * 60 + i64::from(time.second.unwrap_or(0))))
    }
}
