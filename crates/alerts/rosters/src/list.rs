//! A table with one row for each shift.

use alphorn_model::{Refusal, rota::Period, text::fold};
use jiff::civil::{Date, Time};
use jiff::{Timestamp, ToSpan as _};

use crate::days::split_time;
use crate::hours::parse_time;
use crate::reading::{Context, Reading};
use crate::table::{Row, Table};

const NAME: &str = "name names fullname displayname employeename staffname mitarbeitername namevorname nomprenom nom nome nominativo firstname \
    vorname prenom lastname surname nachname cognome";
const PERSON: &str = "person employee member teammember staff nurse doctor who user username assignee mitarbeiter mitarbeiterin mitarbeitende \
    wer benutzer personne employe collaborateur persona dipendente collaboratore";
const EMAIL: &str = "email workemail mail emailaddress courriel";
const START: &str = "date day shiftdate startdate starttime start starts shiftstart from begin datum tag startdatum startzeit beginn dienstbeginn \
    schichtbeginn anfang von jour debut datededebut heurededebut de du data giorno inizio datainizio orainizio dal dalle";
const END: &str = "enddate endtime end ends shiftend finish to until enddatum endzeit ende dienstende schichtende bis fin datedefin heuredefin \
    a au fine datafine orafine al alle";
const CODE: &str = "shift shiftcode shiftname shifttype code duty type label customlabel dienst dienstart schicht art service garde turno tipo \
    time times zeit uhrzeit arbeitszeit horaire orario";

struct Columns {
    name: Vec<usize>,
    email: Vec<usize>,
    start: Vec<usize>,
    end: Vec<usize>,
    code: Vec<usize>,
}

impl Columns {
    fn of(row: &Row) -> Option<Self> {
        let key = |cell: &String| {
            fold(cell.split(['(', '[']).next().unwrap_or(cell))
                .replace(|letter: char| !letter.is_alphabetic(), "")
        };
        let keys: Vec<_> = row.cells.iter().map(key).collect();
        let all = |names: &str| {
            (0..keys.len()).filter(|at| names.split(' ').any(|name| name == keys[*at])).collect::<Vec<_>>()
        };
        let name = [all(NAME), all(PERSON).into_iter().take(1).collect(), all(EMAIL)]
            .into_iter()
            .find(|columns| !columns.is_empty())?;
        Some(Self { name, email: all(EMAIL), start: all(START), end: all(END), code: all(CODE) })
            .filter(|columns| !columns.start.is_empty())
    }
}

/// A day and a time, from one column or from two.
#[derive(Default)]
struct Moment {
    day: Option<Date>,
    time: Option<Time>,
    /// What stands there instead, such as "off".
    words: String,
}

fn moment(context: &Context, table: &Table, row: &Row, columns: &[usize]) -> Result<Moment, Refusal> {
    let mut found = Moment::default();
    for cell in columns.iter().map(|at| row.cell(*at)).filter(|cell| !cell.is_empty()) {
        table.check_order(cell)?;
        if let Some(instant) =
            Some(cell).filter(|cell| cell.len() > 16).and_then(|cell| cell.parse::<Timestamp>().ok())
        {
            let local = context.zone.to_datetime(instant);
            (found.day, found.time) = (Some(local.date()), Some(local.time()));
        } else if let Some(time) = parse_time(cell) {
            found.time = Some(time);
        } else if let Some(day) =
            table.day(cell).and_then(|day| day.date(context.today.saturating_add(3.months())))
        {
            (found.day, found.time) =
                (Some(day), found.time.or(parse_time(split_time(cell).1.trim_end_matches(".000"))));
        } else if cell.contains(char::is_numeric) {
            return Err(Refusal::invalid_param(format!(
                "row {}: {cell:?} is no date or time such as 2027-01-04 or 07:00",
                row.line
            )));
        } else if !crate::days::is_weekday(cell) {
            cell.clone_into(&mut found.words);
        }
    }
    Ok(found)
}

/// Returns `None` if the table has no such headings.
pub(crate) fn read(context: &Context, table: &Table) -> Result<Option<Reading>, Refusal> {
    let has_no_days = |(_, row): &(usize, &Row)| row.filled().all(|cell| table.day(cell).is_none());
    let Some((head, columns)) = table
        .rows
        .iter()
        .take(30)
        .enumerate()
        .filter(has_no_days)
        .find_map(|(at, row)| Some((at, Columns::of(row)?)))
    else {
        return Ok(None);
    };
    let (mut reading, mut last_day) = (Reading::default(), None);
    for row in table.rows[head..].iter().filter(|row| row.cells != table.rows[head].cells) {
        let email = Some(row.join(columns.email.clone())).filter(|email| context.people.is_whole_name(email));
        let names = email.unwrap_or_else(|| row.join(columns.name.clone()));
        if names.is_empty() || row.filled().nth(1).is_none() {
            reading.skip(&row.describe());
            continue;
        }
        let (start, end) =
            (moment(context, table, row, &columns.start)?, moment(context, table, row, &columns.end)?);
        let code = format!("{} {}", row.join(columns.code.clone()), start.words);
        // The day often stands only in its first row.
        let Some(day) = start.day.or(last_day.filter(|_| start.time.is_some() || code != " ")) else {
            reading.skip(&row.describe());
            continue;
        };
        last_day = Some(day);
        let period = start.time.zip(end.time).map(|(from, to)| match end.day.filter(|last| *last > day) {
            Some(last) => Period {
                start: context.instant(day.to_datetime(from)),
                end: context.instant(last.to_datetime(to)),
            },
            None => context.period(day, (from, to)),
        });
        if end.day.is_some_and(|last| last < day)
            || (period.is_none()
                && code == " "
                && start.time.or(end.time).is_some_and(|time| time != Time::MIN))
        {
            return Err(Refusal::invalid_param(format!(
                "row {}: expected a start, and an end after it",
                row.line
            )));
        }
        for name in context.people.split(&names) {
            match period {
                Some(_) => reading.add(context, (name, &code), day, period)?,
                None => reading.add_days(context, (name, &code), day, end.day.unwrap_or(day))?,
            }
        }
    }
    reading.windows.extend(reading.span(context));
    Ok(Some(reading))
}
