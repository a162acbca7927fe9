//! A table while it is read. A cell counts as left out until a reader marks it as used.

use std::collections::{BTreeSet, HashSet};

use alphorn_model::Refusal;
use alphorn_model::rota::{ColumnRole, Period, SheetForm};
use jiff::civil::Date;

use crate::codes::may_be_absence;
use crate::hours::Timing;
use crate::layout::Layout;
use crate::overview::{CellUse, Question};
use crate::reading::{Context, Days, Reading};
use crate::table::{Row, Table};
use crate::weekdays::is_weekday;

/// A row with more different cells is no title.
const TITLE_CELLS_MAX: usize = 3;

/// Why a sheet cannot be read.
pub(crate) struct Problem {
    pub(crate) question: Option<Question>,
    pub(crate) refusal: Refusal,
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        Self { question: None, refusal }
    }
}

impl Question {
    pub(crate) fn ask(self, text: impl Into<String>) -> Problem {
        let refuse = if self == Self::Month { Refusal::missing_param } else { Refusal::invalid_param };
        Problem { question: Some(self), refusal: refuse(text.into()) }
    }
}

/// When an entry applies.
#[derive(Clone, Copy)]
pub(crate) enum When {
    /// On each of these days, at the hours of its code.
    Daily(Days),
    /// Without a break, from this day on.
    Once(Date, Period),
}

pub(crate) struct Sheet<'a> {
    pub(crate) context: &'a Context,
    pub(crate) name: &'a str,
    pub(crate) table: &'a Table,
    pub(crate) layout: &'a Layout,
    pub(crate) reading: &'a mut Reading,
    /// The last day of the previous sheet.
    pub(crate) after: Option<Date>,
    /// The first and last days of its dates, with or without entries.
    pub(crate) dates: BTreeSet<Date>,
    /// By row and column.
    pub(crate) uses: Vec<Vec<CellUse>>,
}

impl Sheet<'_> {
    pub(crate) fn mark(&mut self, row: usize, columns: impl IntoIterator<Item = usize>, used: CellUse) {
        for column in columns {
            if let Some(cell) = self.uses[row].get_mut(column) {
                *cell = used;
            }
        }
    }

    /// Returns the text by which a row is recognised in later files.
    pub(crate) fn key(&self, row: &Row) -> String {
        let is_label = |at: &usize| matches!(self.layout.roles[*at], ColumnRole::Name | ColumnRole::Shift);
        let label = row.join((0..row.cells.len()).filter(is_label));
        let has_label = self.layout.form == SheetForm::Across && !label.is_empty();
        format!("{:.200}", if has_label { label } else { row.join(0..row.cells.len()) })
    }

    /// Returns true if the planner has left a row out.
    pub(crate) fn is_left_out(&self, row: &Row) -> bool {
        let keys = self.layout.chosen.left_out_rows.as_deref().unwrap_or_default();
        !keys.is_empty() && keys.contains(&self.key(row))
    }

    /// Returns true if a row can be a title, because it names nobody.
    pub(crate) fn is_impersonal(&self, row: &Row) -> bool {
        !row.filled().take(TITLE_CELLS_MAX).any(|cell| self.context.people.score(cell) > 0)
    }

    /// Reads a row without entries as a legend. Above the dates, it can also be a title.
    pub(crate) fn read_remark(&mut self, at: usize, can_be_title: bool) {
        let row = &self.table.rows[at];
        if self.is_left_out(row)
            || !self.is_impersonal(row)
            || self.uses[at].iter().any(|used| *used != CellUse::LeftOut)
        {
            return;
        }
        let legend = row.legend();
        let texts: HashSet<_> = row.filled().filter(|cell| !is_weekday(cell)).collect();
        if !legend.is_empty() {
            // Without "=", it can also be the shift of somebody who has no account.
            if row.filled().any(|cell| cell.contains('=')) {
                self.mark(at, 0..row.cells.len(), CellUse::Legend);
            }
            self.reading.legend.extend(legend);
        } else if can_be_title && texts.len() <= TITLE_CELLS_MAX {
            self.mark(at, 0..row.cells.len(), CellUse::Heading);
        }
    }

    /// Adds the shift of one person. Returns false if it is outside the days that are read.
    pub(crate) fn add(&mut self, name: &str, code: &str, when: When) -> Result<bool, Refusal> {
        match when {
            When::Daily(days) => self.reading.add_days(self.context, (name, code), days),
            When::Once(day, period) => self.reading.add_period(self.context, (name, code), day, period),
        }
    }

    /// Adds everybody in a cell, and returns its use. A name can have hours of its own, or a remark such as "(sick)".
    pub(crate) fn add_names(&mut self, cell: &str, code: &str, when: When) -> Result<CellUse, Refusal> {
        let mut used = CellUse::Name;
        for text in self.context.people.split(cell) {
            let own = Timing::parse(text);
            let (name, code) = match text.split_once('(') {
                _ if own.has_hours() && !own.words.is_empty() && text.contains(&own.words) => (
                    own.words.as_str(),
                    format!("{} {}", Timing::parse(code).words, text.replace(&own.words, "")),
                ),
                Some((name, remark)) if may_be_absence(remark) => (name.trim(), format!("({remark} {code}")),
                Some((_, remark))
                    if remark.split([' ', ')', '-']).any(|word| word.len() > 1 && is_weekday(word)) =>
                {
                    self.reading.skip(&format!("the remark in {text:?}"));
                    (text, code.to_owned())
                }
                _ => (text, code.to_owned()),
            };
            if !self.add(name, &code, when)? {
                used = CellUse::Outside;
            }
        }
        Ok(used)
    }
}
