//! What the preview shows of a sheet.

use alphorn_model::rota::SheetLayout;
use schemars::JsonSchema;
use serde::Serialize;

/// What a cell is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CellUse {
    /// Nothing.
    LeftOut,
    /// It is a title or a heading.
    Heading,
    /// It explains a code.
    Legend,
    /// It gives a date.
    Date,
    /// It names people.
    Name,
    /// It gives a code or hours.
    Shift,
    /// It is an entry on a day that is not read.
    Outside,
}

/// What a planner has to choose before a sheet can be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "SheetQuestion")]
pub enum Question {
    /// Where the names and dates are.
    Layout,
    /// Whether it is a plan of shifts at all, next to the other sheets.
    Form,
    /// Its month.
    Month,
    /// Whether its dates begin with the day or the month.
    DateOrder,
    /// The days for which its weekdays stand.
    Days,
    /// How long the entries of a date apply.
    DaysPerDate,
}

/// A filled row of a sheet.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SheetRow {
    /// Its number, from 1.
    pub line: u64,
    /// What `left_out_rows` calls it.
    pub key: String,
    /// The start of each cell.
    pub cells: Vec<String>,
    /// What each is used for.
    pub uses: Vec<CellUse>,
}

/// How a sheet was read.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SheetOverview {
    /// The planner's choices together with the proposals.
    pub layout: SheetLayout,
    /// Its rows. Of a large sheet, the first ones and those with cells that are left out.
    pub rows: Vec<SheetRow>,
    /// The number of all its filled rows.
    pub row_count: usize,
    /// What the planner has to choose.
    pub question: Option<Question>,
    /// Why it cannot be read.
    pub problem: Option<String>,
}
