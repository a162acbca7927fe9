//! Shows what became of each cell of a sheet, and lists those that are left out.

use alphorn_model::rota::{ColumnRole, Period, SheetForm};

use crate::overview::{CellUse, SheetOverview, SheetRow};
use crate::sheet::{Problem, Sheet};
use crate::table::column_letters;

/// The most cells that the overviews of all sheets show together.
pub(crate) const SHOWN_CELLS_MAX: usize = 120_000;
const SHOWN_ROWS_MAX: usize = 400;

impl Sheet<'_> {
    /// Returns the filled cells of a row that are left out, although their column is read.
    fn unused(&self, at: usize) -> Vec<usize> {
        let row = &self.table.rows[at];
        let is_read =
            |column: usize| self.layout.roles[column] != ColumnRole::LeftOut || at < self.layout.body();
        let is_unused = |column: &usize| {
            self.uses[at][*column] == CellUse::LeftOut && !row.cell(*column).is_empty() && is_read(*column)
        };
        (0..row.cells.len()).filter(is_unused).collect()
    }

    /// Lists the columns and rows that are left out.
    pub(crate) fn list_unused(&mut self) {
        let (context, table, layout) = (self.context, self.table, self.layout);
        let name = if self.name.is_empty() { String::new() } else { format!("{:.100}, ", self.name) };
        if layout.form == SheetForm::LeftOut {
            return self.reading.skip(self.name);
        }

        for column in (0..table.width).filter(|at| layout.roles[*at] == ColumnRole::LeftOut) {
            let mut cells = table.rows.iter().zip(&self.uses).skip(layout.body());
            if let Some((row, _)) =
                cells.find(|(row, uses)| !row.cell(column).is_empty() && uses[column] == CellUse::LeftOut)
            {
                let heading = layout.heading_of(table, column);
                let text =
                    format!("{name}{}: {heading:.60} ({:.40}, …)", column_letters(column), row.cell(column));
                self.reading.skip(&text.replace('\n', " "));

                let is_new = context.choices.is_unattended
                    && context.roster.planner.is_some()
                    && !layout.is_chosen(column);
                if is_new && context.people.is_in(row.cell(column)) {
                    self.reading.doubt(
                        context,
                        format!("the new column {text} is left out"),
                        "",
                        Period::at(0),
                    );
                }
            }
        }

        for (at, row) in table.rows.iter().enumerate() {
            let unused = self.unused(at);
            if unused.is_empty() {
                continue;
            }
            let text = row.join(unused.iter().copied());
            let description = format!("{name}{}: {text:.80}", row.line);
            self.reading.skip(&description);

            // Nobody reads this list while a subscription is polled.
            let names_somebody = || unused.iter().any(|column| context.names_somebody(row.cell(*column)));
            if context.choices.is_unattended
                && at >= layout.body()
                && !self.is_left_out(row)
                && names_somebody()
            {
                self.reading.doubt(
                    context,
                    format!("cannot read row {description}"),
                    &text,
                    Period { start: 0, end: u64::MAX },
                );
            }
        }

        let outside = self.uses.iter().flatten().filter(|used| **used == CellUse::Outside).count();
        if outside > 0 {
            let (first, last) = context.days().into_inner();
            self.reading.skip(&format!("{name}{outside} cells for days before {first} or after {last}"));
        }
    }

    pub(crate) fn overview(&self, problem: Option<&Problem>, cells_max: usize) -> SheetOverview {
        let table = self.table;
        let rows_max = (cells_max / table.width.max(1)).clamp(1, SHOWN_ROWS_MAX);
        let mut shown: Vec<_> = (0..table.rows.len()).collect();
        shown.sort_by_cached_key(|at| *at >= rows_max / 2 && self.unused(*at).is_empty());
        shown.truncate(rows_max);
        shown.sort_unstable();

        let row = |at: usize| SheetRow {
            line: table.rows[at].line,
            key: self.key(&table.rows[at]),
            cells: table.rows[at].cells.iter().map(|cell| format!("{cell:.60}")).collect(),
            uses: self.uses[at].clone(),
        };
        SheetOverview {
            layout: self.layout.describe(table, self.name),
            rows: shown.into_iter().map(row).collect(),
            row_count: table.rows.len(),
            question: problem.and_then(|problem| problem.question),
            problem: problem.map(|problem| problem.refusal.message.to_string()),
        }
    }
}
