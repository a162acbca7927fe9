//! Divides the columns of a table whose days run from top to bottom into blocks, each with one shift in a row.
//!
//! A new block starts where a kind of column comes again. It takes what it lacks from the block before it, so
//! `Date, Name, From, To, Name, From, To` are two blocks with the same date.

use alphorn_model::rota::ColumnRole;

use crate::proposal::{Content, content_of};
use crate::sheet::Sheet;

/// The columns of a block.
#[derive(Clone, Default)]
pub(crate) struct Block {
    pub(crate) date: Vec<usize>,
    pub(crate) weekday: Vec<usize>,
    pub(crate) end_date: Vec<usize>,
    pub(crate) from: Vec<usize>,
    pub(crate) to: Vec<usize>,
    pub(crate) name: Vec<usize>,
    pub(crate) email: Vec<usize>,
    pub(crate) shift: Vec<usize>,
    /// The columns whose heading is a shift, a person or a weekday.
    pub(crate) entries: Vec<usize>,
    /// Whether it has further hours for the person and the day of the block before it.
    pub(crate) is_second_part: bool,
}

impl Block {
    pub(crate) const fn has_dates(&self) -> bool {
        !self.date.is_empty() || !self.weekday.is_empty()
    }

    pub(crate) const fn has_people(&self) -> bool {
        !self.name.is_empty() || !self.email.is_empty() || !self.entries.is_empty()
    }

    const fn columns(&mut self, role: ColumnRole, content: Content) -> &mut Vec<usize> {
        match (role, content) {
            (ColumnRole::Week, _) | (ColumnRole::Start, Content::Dates | Content::DayNumbers) => {
                &mut self.date
            }
            (ColumnRole::Start, Content::Weekdays) => &mut self.weekday,
            (ColumnRole::Start, _) => &mut self.from,
            (ColumnRole::End, Content::Dates) => &mut self.end_date,
            (ColumnRole::End, _) => &mut self.to,
            (ColumnRole::Name, _) => &mut self.name,
            (ColumnRole::Email, _) => &mut self.email,
            (ColumnRole::Shift, _) => &mut self.shift,
            _ => &mut self.entries,
        }
    }

    fn inherit(&mut self, other: &Self) {
        let has_hours = !self.from.is_empty() || !self.shift.is_empty() || !self.entries.is_empty();
        if !self.has_dates() && !has_hours {
            (self.from, self.to, self.shift) = (other.from.clone(), other.to.clone(), other.shift.clone());
        }
        if !self.has_dates() {
            (self.date, self.weekday, self.end_date) =
                (other.date.clone(), other.weekday.clone(), other.end_date.clone());
        }
        if !self.has_people() {
            (self.name, self.email) = (other.name.clone(), other.email.clone());
        }
    }
}

/// Returns the columns that are read.
fn used_columns(sheet: &Sheet<'_>) -> Vec<(usize, ColumnRole, Content)> {
    let (table, layout) = (sheet.table, sheet.layout);
    let body = &table.rows[layout.body()..];
    let used = layout.roles.iter().copied().enumerate().filter(|(_, role)| *role != ColumnRole::LeftOut);
    let mut columns: Vec<_> =
        used.map(|(at, role)| (at, role, content_of(sheet.context, table, body, at))).collect();
    columns.retain(|(_, role, content)| {
        *content != Content::Nothing || !matches!(role, ColumnRole::Start | ColumnRole::End)
    });

    // Rising numbers before an end are times.
    for at in 1..columns.len() {
        if columns[at - 1].2 == Content::DayNumbers
            && columns[at].1 == ColumnRole::End
            && columns[at].2 != Content::Dates
        {
            columns[at - 1].2 = Content::Times;
        }
    }

    // If no column looks like dates, the first start has them anyway.
    let is_dated = |(_, role, content): &(_, ColumnRole, Content)| {
        *role == ColumnRole::Week || (*role == ColumnRole::Start && content.is_day())
    };
    if !columns.iter().any(is_dated)
        && let Some((.., content)) = columns
            .iter_mut()
            .find(|(_, role, content)| *role == ColumnRole::Start && *content != Content::Times)
    {
        *content = Content::Dates;
    }
    columns
}

pub(crate) fn blocks(sheet: &Sheet<'_>) -> Vec<Block> {
    let (table, layout) = (sheet.table, sheet.layout);
    let is_whole_name = |cell: &str| cell.contains(' ') && sheet.context.people.is_whole_name(cell);
    let has_whole_names =
        |at: usize| table.rows[layout.body()..].iter().any(|row| is_whole_name(row.cell(at)));
    let has_people_from = |at: usize| {
        use ColumnRole::{Name, NamesOfShift, ShiftsOfPerson};
        layout.roles[at..].iter().any(|role| matches!(role, Name | NamesOfShift | ShiftsOfPerson))
    };

    let mut all = Vec::new();
    let mut block = Block::default();
    let mut last = None;
    for (at, role, content) in used_columns(sheet) {
        let has_end = !block.to.is_empty() || !block.end_date.is_empty();
        let has_people = block.has_people();
        let follows_hours = !block.to.is_empty() || !block.shift.is_empty();
        let same = block.columns(role, content).last().copied();
        let is_again = same.is_some_and(|same| {
            let is_apart = last != Some(same);
            let is_repeated =
                layout.heading_of(table, same) == layout.heading_of(table, at) && layout.heading.is_some();
            match role {
                ColumnRole::Name => is_apart || (has_whole_names(same) && has_whole_names(at)),
                ColumnRole::Shift => is_repeated || (is_apart && has_people && has_people_from(at)),
                ColumnRole::Start | ColumnRole::Week => {
                    is_apart && (has_end || (has_people && (is_repeated || has_people_from(at))))
                }
                ColumnRole::Email => is_apart,
                _ => false,
            }
        });
        // In `Date, Day, From, To, Night, From, To`, each column of names has hours of its own.
        let has_own_hours =
            role == ColumnRole::NamesOfShift && same.is_some() && follows_hours && last != same;
        if is_again || has_own_hours {
            all.push(std::mem::take(&mut block));
        }
        block.columns(role, content).push(at);
        last = Some(at);
    }
    // The dates can also stand between the names.
    if all.is_empty() && !block.has_dates() {
        block.date.extend(block.name.first());
    }
    all.push(block);

    let mut model = all.iter().find(|block| block.has_dates()).cloned().unwrap_or_default();
    model.inherit(&all.iter().find(|block| block.has_people()).cloned().unwrap_or_default());
    let mut had_people = true;
    for block in &mut all {
        block.is_second_part = !(block.has_dates() || (block.has_people() && had_people));
        had_people = block.has_people();
        block.inherit(&model);
        model.clone_from(block);
    }
    all
}
