//! Decides how a table is read: by the planner's choices, by those for an earlier table like it, and then by a proposal.

use std::collections::HashSet;

use alphorn_model::Refusal;
use alphorn_model::form::check_range;
use alphorn_model::rota::{ColumnRole, SheetColumn, SheetForm, SheetLayout};

use crate::axis;
use crate::days::is_month;
use crate::people::People;
use crate::proposal::{self, TOP_ROWS};
use crate::reading::Context;
use crate::table::{COLUMNS_MAX, Row, Table, column_letters};

const LEFT_OUT_ROWS_MAX: usize = 200;
const DAYS_PER_DATE_MAX: usize = 31;

/// How a table is read.
pub(crate) struct Layout {
    pub(crate) form: SheetForm,
    /// The position of the headings among the filled rows.
    pub(crate) heading: Option<usize>,
    /// One for each column.
    pub(crate) roles: Vec<ColumnRole>,
    /// What planners have chosen, now or earlier.
    pub(crate) chosen: SheetLayout,
    /// The position of the earlier layout that applies.
    pub(crate) earlier: Option<usize>,
    /// Whether a planner has said of this very sheet whether it is read.
    pub(crate) is_confirmed: bool,
}

/// Returns the name of a sheet without that of its workbook, which changes from month to month. A CSV file has none.
pub(crate) fn tab_name(name: &str) -> &str {
    name.split_once('/').map_or("", |(_, tab)| tab)
}

/// Returns the columns of an earlier layout at the places where `row` has their headings.
fn find_columns(earlier: &SheetLayout, row: &Row) -> Vec<SheetColumn> {
    let mut taken = HashSet::new();
    let place = |column: &SheetColumn| {
        let is_same = |at: &usize| row.cell(*at).eq_ignore_ascii_case(&column.heading) && !taken.contains(at);
        let elsewhere = (0..row.cells.len()).filter(|_| !column.heading.is_empty());
        let index = elsewhere.chain([column.index]).find(is_same)?;
        taken.insert(index);
        Some(SheetColumn { index, ..column.clone() })
    };
    earlier.columns.iter().filter_map(place).collect()
}

/// Returns an earlier layout as it applies to a table, if they are alike.
fn adapt(
    people: &People,
    earlier: &SheetLayout,
    table: &Table,
    proposed: Option<(SheetForm, Option<usize>)>,
) -> Option<SheetLayout> {
    let same_row = table.rows.iter().position(|row| Some(row.line) == earlier.heading_row);
    let (heading, columns) = match (earlier.form?, proposed) {
        (SheetForm::Across, _) => {
            let has_days = |at: &usize| axis::any_days(table, &table.rows[*at]).len() > 1;
            let heading = match proposed {
                Some((SheetForm::Across, found)) => {
                    same_row.filter(|at| axis::dates(people, table, &table.rows[*at]).is_some()).or(found)?
                }
                _ => same_row.filter(has_days)?,
            };
            // Days move from month to month, and so does whatever follows them.
            let days: HashSet<_> =
                axis::any_days(table, &table.rows[heading]).into_iter().flatten().collect();
            let mut columns = find_columns(earlier, &table.rows[heading]);
            let renamed = earlier
                .columns
                .iter()
                .filter(|old| columns.iter().all(|new| new.heading != old.heading && new.index != old.index));
            columns.extend(renamed.cloned().collect::<Vec<_>>());
            columns.retain(|column| !days.contains(&column.index));
            (Some(heading), columns)
        }
        (SheetForm::Down, Some((SheetForm::Down, _)) | None) if earlier.heading_row == Some(0) => {
            let is_headless = proposed.is_none_or(|(_, heading)| {
                heading.is_none_or(|at| !proposal::has_known_headings(&table.rows[at]))
            });
            (None, is_headless.then(|| earlier.columns.clone())?)
        }
        (SheetForm::Down, Some((SheetForm::Across, _))) if earlier.columns.len() < 2 => return None,
        (SheetForm::Down, _) => {
            let named =
                |columns: &[SheetColumn]| columns.iter().filter(|column| !column.heading.is_empty()).count();
            let rows = table.rows.iter().take(TOP_ROWS).enumerate().rev();
            let (heading, columns) = rows
                .map(|(at, row)| (at, find_columns(earlier, row)))
                .max_by_key(|(_, columns)| named(columns))?;
            (Some(heading), Some(columns).filter(|columns| 2 * named(columns) > named(&earlier.columns))?)
        }
        (SheetForm::LeftOut, _) => return None,
    };
    Some(SheetLayout {
        heading_row: Some(heading.map_or(0, |at| table.rows[at].line)),
        columns,
        ..earlier.clone()
    })
}

/// Puts the choices of this import before the earlier ones.
fn merge(given: SheetLayout, mut earlier: SheetLayout) -> SheetLayout {
    if given.form.is_some_and(|form| Some(form) != earlier.form) {
        earlier.heading_row = None;
        earlier.columns.clear();
    }
    if given.heading_row.is_some_and(|row| Some(row) != earlier.heading_row) {
        earlier.columns.clear();
    }
    SheetLayout {
        form: given.form.or(earlier.form),
        heading_row: given.heading_row.or(earlier.heading_row),
        columns: [given.columns, earlier.columns].concat(),
        left_out_rows: given.left_out_rows.or(earlier.left_out_rows),
        is_month_first: given.is_month_first.or(earlier.is_month_first),
        days_per_date: given.days_per_date.or(earlier.days_per_date),
        ..given
    }
}

fn check(given: &SheetLayout, table: &Table) -> Result<(), Refusal> {
    check_range("the number of columns", given.columns.len(), 0..=COLUMNS_MAX)?;
    check_range(
        "the number of rows that are left out",
        given.left_out_rows.as_ref().map_or(0, Vec::len),
        0..=LEFT_OUT_ROWS_MAX,
    )?;
    check_range(
        "the number of days for each date",
        given.days_per_date.map_or(1, usize::from),
        1..=DAYS_PER_DATE_MAX,
    )?;
    if let Some(column) = given.columns.iter().find(|column| column.index >= table.width) {
        return Err(Refusal::invalid_param(format!(
            "the sheet has no column {}",
            column_letters(column.index)
        )));
    }
    match given.heading_row.filter(|line| *line > 0 && table.rows.iter().all(|row| row.line != *line)) {
        Some(line) => Err(Refusal::invalid_param(format!("row {line} of the sheet is empty"))),
        None => Ok(()),
    }
}

impl Layout {
    pub(crate) fn new(
        context: &Context,
        name: &str,
        table: &mut Table,
        earlier: &[SheetLayout],
    ) -> Result<Self, Refusal> {
        let given =
            context.choices.layouts.iter().find(|given| given.sheet == name).cloned().unwrap_or_default();
        check(&given, table)?;
        if given.is_month_first.is_some() {
            table.choose_order(given.is_month_first);
        }

        // The layout of a sheet with the same name comes first.
        let mut proposed = proposal::outline(context, table, None);
        let is_namesake = |layout: &SheetLayout| !layout.sheet.is_empty() && layout.sheet == tab_name(name);
        let all = || earlier.iter().enumerate();
        let found = all().filter(|(_, layout)| is_namesake(layout)).chain(all()).find_map(|(at, layout)| {
            let is_left_out = layout.form == Some(SheetForm::LeftOut) && is_namesake(layout);
            Some((
                at,
                if is_left_out { layout.clone() } else { adapt(&context.people, layout, table, proposed)? },
            ))
        });
        let (earlier, remembered) = found.unzip();
        let is_confirmed = given.form.is_some() || remembered.as_ref().is_some_and(is_namesake);
        let chosen = merge(given, remembered.unwrap_or_default());
        if chosen.is_month_first.is_some() {
            table.choose_order(chosen.is_month_first);
        }

        if chosen.form.is_some() && chosen.form != proposed.map(|(form, _)| form) {
            proposed = proposal::outline(context, table, chosen.form);
        }
        let is_described = !chosen.columns.is_empty() || chosen.heading_row.is_some();
        let form = chosen.form.or(proposed.map(|(form, _)| form)).unwrap_or(if is_described {
            SheetForm::Down
        } else {
            SheetForm::LeftOut
        });
        let heading = match chosen.heading_row {
            Some(line) => table.rows.iter().position(|row| row.line == line),
            None => proposed.map_or(table.rows.first().map(|_| 0), |(_, heading)| heading),
        };

        let roles = roles(context, table, (form, heading), &chosen.columns);
        Ok(Self { form, heading, roles, chosen, earlier, is_confirmed })
    }

    /// The position of the first row below the headings.
    pub(crate) fn body(&self) -> usize {
        self.heading.map_or(0, |at| at + 1)
    }

    pub(crate) fn heading_of<'a>(&self, table: &'a Table, column: usize) -> &'a str {
        self.heading.map_or("", |at| table.rows[at].cell(column))
    }

    /// Returns true if a planner has chosen or confirmed the role of a column.
    pub(crate) fn is_chosen(&self, column: usize) -> bool {
        self.chosen.columns.iter().any(|chosen| chosen.index == column)
    }

    /// Returns the choices together with the proposals.
    pub(crate) fn describe(&self, table: &Table, name: &str) -> SheetLayout {
        let column = |(index, role): (usize, &ColumnRole)| SheetColumn {
            index,
            role: *role,
            heading: self.heading_of(table, index).to_owned(),
        };
        SheetLayout {
            sheet: name.to_owned(),
            form: Some(self.form),
            heading_row: Some(self.heading.map_or(0, |at| table.rows[at].line)),
            columns: self.roles.iter().enumerate().map(column).collect(),
            ..self.chosen.clone()
        }
    }

    /// Returns what serves later files. `None` if the planner has chosen nothing of that kind.
    pub(crate) fn to_remember(&self, table: &Table, name: &str, is_subscribed: bool) -> Option<SheetLayout> {
        const COLUMNS_REMEMBERED_MAX: usize = 100;
        let has_choices = SheetLayout { sheet: String::new(), month: None, ..self.chosen.clone() }
            != SheetLayout::default();
        // The month that is left out today is the one to import next.
        let is_other_month = self.form == SheetForm::LeftOut
            && (tab_name(name).contains(char::is_numeric) || is_month(tab_name(name)));
        if is_other_month || !(has_choices || is_subscribed) {
            return None;
        }
        let mut layout =
            SheetLayout { month: None, ..self.describe(table, &format!("{:.200}", tab_name(name))) };
        let is_filled = |at: usize| table.rows[self.body()..].iter().any(|row| !row.cell(at).is_empty());
        // People and days change, and a column that is empty today may be needed next month.
        layout.columns.retain(|column| match column.role {
            _ if self.form == SheetForm::LeftOut => false,
            ColumnRole::LeftOut if is_subscribed && is_filled(column.index) => true,
            ColumnRole::LeftOut | ColumnRole::ShiftsOfPerson => self.is_chosen(column.index),
            ColumnRole::Day => self.form == SheetForm::Down,
            _ => true,
        });
        layout.columns.truncate(COLUMNS_REMEMBERED_MAX);
        Some(layout)
    }
}

fn roles(
    context: &Context,
    table: &Table,
    outline: (SheetForm, Option<usize>),
    columns: &[SheetColumn],
) -> Vec<ColumnRole> {
    let role = |at| columns.iter().find(|column| column.index == at).map(|column| column.role);
    let chosen: Vec<_> = (0..table.width).map(role).collect();
    match outline {
        (SheetForm::Down, heading) => proposal::roles_down(context, table, heading, &chosen),
        (SheetForm::Across, Some(heading)) => {
            let proposed = proposal::roles_across(context, table, heading);
            chosen.iter().zip(proposed).map(|(chosen, proposed)| chosen.unwrap_or(proposed)).collect()
        }
        _ => vec![ColumnRole::LeftOut; table.width],
    }
}
