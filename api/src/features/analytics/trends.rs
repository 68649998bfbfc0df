//! `GET /api/analytics` and its export: analytics across meetings.

mod count;
mod periods;
mod view;

use std::cmp::Reverse;

use axum::body::Body;
use chrono::{Days, NaiveDate};
use plenary_calendar::zone::Zone;
use plenary_directory::model::Timestamp;
use serde_json::Value;

use self::count::Count;
use self::periods::{Interval, MAX_PERIODS, Periods};
use self::view::{TrendFigures, TrendOrganiser, TrendPeriod, Trends};
use crate::app::App;
use crate::features::accounts::names::display_name;
use crate::http::caller::{Caller, SignedInUser};
use crate::http::fields::Fields;
use crate::http::file::download;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, FileResponse};
use crate::http::revision::Consistency;
use crate::http::scope::Scope;
use crate::http::spreadsheet::{Dialect, MEDIA_TYPE, read_timezone};
use crate::input::time::{Moment, read_moment};

/// The number of days without `from`.
const DEFAULT_DAYS: u64 = 30;

/// The number of organisers in JSON.
const TOP_ORGANISERS: usize = 10;

const INTERVALS: [(&str, Interval); 3] = [("day", Interval::Day), ("week", Interval::Week), ("month", Interval::Month)];

/// The query parameters.
#[derive(Debug)]
pub(super) struct Query {
    scope: Scope,
    from: Option<NaiveDate>,
    to: Option<NaiveDate>,
    interval: Interval,
    zone: Zone,
}

/// The kind of rows in an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rows {
    Periods,
    Organisers,
}

pub(super) async fn read(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<Trends>, Problem> {
    let query = parameters(query, |fields| Some(Query::read(fields)))?;
    let (revision, trends) = query.run(&app, user, consistency, TOP_ORGANISERS).await?;
    Ok(ApiResponse::new(revision, trends))
}

pub(super) async fn export(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse, Problem> {
    let (query, dialect, rows) = parameters(query, |fields| Some(read_export(fields)))?;
    let organisers = if rows == Rows::Organisers { usize::MAX } else { 0 };
    let (revision, trends) = query.run(&app, user, consistency, organisers).await?;
    let kind = if rows == Rows::Organisers { "organisers" } else { "analytics" };
    let name = format!("{kind}-{}-{}.csv", trends.from, trends.to);
    let file = app.exports.run(move || table(&trends, dialect, rows)).await?;
    Ok(download(&name, MEDIA_TYPE, revision, Body::from(file)))
}

pub(super) fn read_export(fields: &mut Fields<'_>) -> (Query, Dialect, Rows) {
    let dialect = Dialect::read(fields);
    let query = Query::in_zone(fields, dialect.timezone);
    fields.about("table", "`periods` (default) for one row per period, or `organisers` for one row per organiser.");
    let rows = fields.choice("table", &[("periods", Rows::Periods), ("organisers", Rows::Organisers)]);
    (query, dialect, rows.unwrap_or(Rows::Periods))
}

fn table(trends: &Trends, dialect: Dialect, rows: Rows) -> Vec<u8> {
    match rows {
        Rows::Periods => {
            let interval = INTERVALS.iter().find(|(_, one)| *one == trends.interval).map_or("", |(name, _)| name);
            let rows = trends.periods.iter().map(|one| one.figures.row(one.date.clone(), interval.to_owned()));
            dialect.table(TrendFigures::header("date", "interval"), rows).flatten().collect()
        }
        Rows::Organisers => {
            let row =
                |one: &TrendOrganiser| one.figures.row(one.name.clone().unwrap_or_default(), one.user_id.to_string());
            dialect
                .table(TrendFigures::header("name", "user_id"), trends.organisers.iter().map(row))
                .flatten()
                .collect()
        }
    }
}

impl Query {
    pub(super) fn read(fields: &mut Fields<'_>) -> Self {
        let zone = read_timezone(fields);
        Self::in_zone(fields, zone)
    }

    fn in_zone(fields: &mut Fields<'_>, zone: Option<Zone>) -> Self {
        fields.about("timezone", "The IANA time zone in which days begin, such as `Europe/Berlin`. Default: UTC.");
        fields.about("from", "The first day, such as `2027-01-31`. Default: 29 days before `to`.");
        fields.about("to", "The last day. Default: today.");
        fields.about("interval", "The length of a period: `day` (default), `week` or `month`. Weeks begin on Monday.");
        let scope = "`mine` (default): the meetings in which the caller is a host or co-host. `all`: all meetings of the \
                     tenant, for administrators.";
        let zone = zone.unwrap_or(Zone::UTC);
        Self {
            scope: Scope::read(fields, scope),
            from: read_date(fields, "from", zone),
            to: read_date(fields, "to", zone),
            interval: fields.choice("interval", &INTERVALS).unwrap_or(Interval::Day),
            zone,
        }
    }

    /// Computes the analytics with at most this many organisers. Also returns the revision of the state.
    async fn run(
        self,
        app: &App,
        user: SignedInUser,
        consistency: Consistency,
        organisers: usize,
    ) -> Result<(u64, Trends), Problem> {
        self.scope.check(&user)?;
        let (from, to, periods) = self.periods(app.services.clock.now())?;
        let (state, (user, _)) = (consistency.state(app).await?, user.into_parts());
        let work = move || {
            let count = match self.scope {
                Scope::Mine => Count::of_user(&state, &user, &periods),
                Scope::All => Count::of_tenant(&state, &user.tenant, &periods),
            };
            let mut ranked: Vec<_> = count.by_organiser.iter().collect();
            ranked.sort_unstable_by_key(|(id, sums)| (Reverse((sums.meetings, sums.attended_ms)), *id));
            let organisers = ranked.into_iter().take(organisers).map(|(id, sums)| TrendOrganiser {
                user_id: id.clone(),
                name: display_name(&state, &user.tenant, id),
                figures: TrendFigures::new(sums),
            });
            let period =
                |(date, sums): (NaiveDate, _)| TrendPeriod { date: date.to_string(), figures: TrendFigures::new(sums) };
            let trends = Trends {
                from: from.to_string(),
                to: to.to_string(),
                interval: self.interval,
                timezone: self.zone.name().to_owned(),
                totals: TrendFigures::new(&count.total),
                periods: periods.dates().zip(&count.by_period).map(period).collect(),
                organisers: organisers.collect(),
            };
            (state.revision(), trends)
        };
        Ok(app.background.run(work).await?)
    }

    /// The first and the last day, and the periods between them.
    fn periods(&self, now: Timestamp) -> Result<(NaiveDate, NaiveDate, Periods), Problem> {
        let invalid = |message: &str| Problem::of_field(Code::ValidationFailed, "from", "out_of_range", message);
        let to = self.to.unwrap_or_else(|| date_in(now, self.zone));
        let from = self.from.unwrap_or_else(|| to - Days::new(DEFAULT_DAYS - 1));
        if from > to {
            return Err(invalid(&format!("`from` must not be after `to`, which is {to}")));
        }
        let periods = Periods::new(from..=to, self.interval, self.zone).ok_or_else(|| {
            invalid(&format!(
                "the range has more than {MAX_PERIODS} periods: shorten it, or choose a longer `interval`"
            ))
        })?;
        Ok((from, to, periods))
    }
}

fn date_in(time: Timestamp, zone: Zone) -> NaiveDate {
    zone.local(time).date()
}

/// Reads a date. A time stands for its day in the zone.
fn read_date(fields: &mut Fields<'_>, name: &str, zone: Zone) -> Option<NaiveDate> {
    match read_moment(&Value::from(fields.text(name, 1..=64)?)) {
        Ok(Moment::Day { start, .. }) => Some(date_in(start, Zone::UTC)),
        Ok(Moment::At(time)) => Some(date_in(time, zone)),
        Err(_) => {
            fields.add_error(name, "malformed", format!("`{name}` must be a date such as 2027-01-31"));
            None
        }
    }
}
