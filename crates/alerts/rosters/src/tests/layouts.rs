//! What planners choose about a sheet, and which days it replaces.

use alphorn_model::rota::{ColumnRole, SheetColumn, SheetForm, SheetLayout};

use super::*;
use crate::overview::Question;

fn choosing(layout: SheetLayout) -> Context {
    let layouts = vec![SheetLayout { sheet: "Ward 3.csv".to_owned(), ..layout }];
    Context { choices: Choices { layouts, ..Choices::default() }, ..context() }
}

fn reading(context: &Context, text: &str) -> Reading {
    read(context, &[file("Ward 3.csv", text)]).unwrap()
}

/// Such as `a01-04 b01-05`.
fn days(context: &Context, text: &str) -> String {
    let short = |shift: &String| format!("{}{}", &shift[1..2], &shift.split(' ').nth(1).unwrap()[3..]);
    shifts_in(context, text).iter().map(short).collect::<Vec<_>>().join(" ")
}

#[test]
fn dates_that_are_weeks_apart_ask_how_long_they_last() {
    let two_days = choosing(SheetLayout { days_per_date: Some(2), ..SheetLayout::default() });
    for text in [
        "Week of,N\n2027-01-04,anna\n2027-01-11,ben",
        "Pikett 2027\nKW;N\n1;anna\n2;ben",
        "Name,4 Jan,11 Jan\nanna,N\nben,,N",
    ] {
        assert_eq!(reading(&context(), text).sheets[0].question, Some(Question::DaysPerDate), "{text}");
        assert_eq!(days(&two_days, text), "a01-04 a01-05 b01-11 b01-12", "{text}");
    }
}

#[test]
fn weekends_and_ranges_need_no_choice() {
    for text in [
        "Wochenende;N\n9./10.1.2027;anna\n16.01.-17.01.2027;ben",
        "Period,N\nJan 9-10,anna\nJan 16 - Jan 17,ben",
        "nome,periodo,turno\nanna,09/01/2027-10/01/2027,N\nben,16/01/2027-17/01/2027,N",
        "Name,9.1.,10.1.,16.1.,17.1.\nanna,N,N\nben,,,N,N",
        "Semaine;Du;Au;N\n1;09/01/2027;10/01/2027;anna\n2;16/01/2027;17/01/2027;ben",
    ] {
        assert_eq!(days(&context(), text), "a01-09 a01-10 b01-16 b01-17", "{text}");
    }
}

#[test]
fn weekdays_repeat_on_the_chosen_days() {
    let mut chosen = context();
    chosen.choices.days = Some(date(2027, 1, 5)..=date(2027, 1, 12));
    for text in ["Name,Mon,Tue,Wed\nanna,N\nben,,N", "Jour,Employé assigné,Garde\nLundi,anna,N\nMardi,ben,N"]
    {
        assert_eq!(reading(&context(), text).sheets[0].question, Some(Question::Days), "{text}");
        assert_eq!(days(&chosen, text), "a01-11 b01-05 b01-12", "{text}");
    }
}

#[test]
fn titles_order_and_weekdays_give_the_year() {
    for text in [
        "Plan 2027\nName,Date,Shift\nanna,20.12.,N",
        "Name,Mon 20 Dec,Tue 21 Dec\nanna,N",
        "Name,Date,Shift\nben,20.4.,N\nben,20.8.,N\nben,20.10.,N\nanna,Mo 20.12.,N",
    ] {
        assert!(shifts(text)[0].starts_with("@anna:x 27-12-20"), "{text}");
    }
    assert_eq!(days(&context(), "2027\nTag,Januar,Februar\n1,anna\n2\n3,,ben\n4\n5"), "a01-01 b02-03");

    let stale = "December 2026\nName,1,2,3,4,5\n,Fr,Sa,Su,Mo,Tu\nanna,N";
    assert_eq!(reading(&context(), stale).sheets[0].question, Some(Question::Month));
    assert_eq!(
        days(&choosing(SheetLayout { month: Some("2027-01".to_owned()), ..SheetLayout::default() }), stale),
        "a01-01"
    );
}

#[test]
fn choices_serve_the_next_file_although_its_columns_move() {
    let columns = [(1, ColumnRole::LeftOut), (2, ColumnRole::Name)].map(|(index, role)| SheetColumn {
        index,
        role,
        heading: String::new(),
    });
    let first = choosing(SheetLayout {
        columns: columns.into(),
        is_month_first: Some(true),
        ..SheetLayout::default()
    });
    let january = "Date,Name,Stand-in,Shift\n01/02/2027,anna,ben,N";
    assert_eq!(days(&first, january), "b01-02");

    let mut next = context();
    next.roster.layouts = reading(&first, january).layouts;
    assert_eq!(days(&next, "February\nNo,Date,Stand-in,Shift,Name\n7,02/03/2027,anna,N,ben"), "a02-03");
}

#[test]
fn emptied_days_and_cancelled_events_are_replaced_too() {
    let context = context();
    let windows = reading(&context, "Name,30.1.,31.1.,1.2.\nanna,,N,").windows;
    assert_eq!(windows, [context.whole_days(date(2027, 1, 30), date(2027, 2, 1))]);

    let text = calendar(&[
        "SUMMARY:ben\nDTSTART:20270104T070000\nDURATION:PT8H",
        "SUMMARY:ben\nSTATUS:CANCELLED\nDTSTART:20270110T070000\nDURATION:PT8H",
    ]);
    let windows = reading(&context, &text).windows;
    let is_replaced = |day| {
        windows.iter().any(|window| window.contains(context.instant(date(2027, 1, day).at(7, 0, 0, 0))))
    };
    assert_eq!([4, 7, 10].map(is_replaced), [true, false, true]);
}

#[test]
fn a_sheet_of_absences_is_asked_about_once() {
    let sheets = |book: &str| {
        [("Shifts", "anna,2027-01-04"), ("Time Off", "ben,2027-02-04")]
            .map(|(tab, row)| file(&format!("{book}/{tab}"), &format!("Name,Date\n{row}")))
    };
    let mut context = context();
    assert_eq!(read(&context, &sheets("a")).unwrap().sheets[1].question, Some(Question::Form));

    context.choices.layouts = vec![SheetLayout {
        sheet: "a/Time Off".to_owned(),
        form: Some(SheetForm::LeftOut),
        ..SheetLayout::default()
    }];
    context.roster.layouts = read(&context, &sheets("a")).unwrap().layouts;
    context.choices = Choices::default();
    let next = read(&context, &sheets("b")).unwrap();
    assert!(next.refusal.is_none() && next.entries.len() == 1 && next.skipped == ["b/Time Off"]);
}

#[test]
fn the_limit_of_entries_counts_for_all_sheets() {
    let text = format!("Name,From,To\n{}", "anna,2027-01-01,2028-12-01\n".repeat(120));
    assert!(read(&context(), &[file("a/1", &text)]).is_ok());
    assert!(
        read(&context(), &[file("a/1", &text), file("a/2", &text)])
            .is_err_and(|error| error.message.contains("150000"))
    );
}

#[test]
fn rows_take_what_they_lack_from_their_surroundings() {
    for (text, expected) in [
        ("Januar 2027\nTag;Name\n1;anna\n2;anna\nMärz 2027\nTag;Name\n1;ben", "a01-01 a01-02 b03-01"),
        ("Weekend;Fri;Sat;Sun\n9.1.27;anna;ben\n16.1.27;;;ben", "a01-08 b01-09 b01-17"),
        ("Week-end;N\n2/3 janvier 2027;anna\n9/10 janvier 2027;ben", "a01-02 a01-03 b01-09 b01-10"),
        ("Dienst;4.1.27;5.1.27\nN;anna;anna\nFerien;;\n;ben;ben", "a01-04 a01-05"),
    ] {
        assert_eq!(days(&context(), text), expected, "{text}");
    }
    assert_eq!(shifts("Datum;Dienst;Name\n4.1.27;N;anna\n;;ben")[1], "@ben:x 27-01-04 22:00 27-01-05 07:00");

    let by_person = shifts("Plan 2027\nName;Datum\nanna;4.1.\nanna;4.5.\nanna;4.9.\nben;5.1.\nben;5.5.");
    assert!(by_person[3].starts_with("@ben:x 27-01-05"), "{by_person:?}");
    let last_week = "Januar 2027\nName;27;28;29;30;31;1;2\nanna;N";
    assert_eq!(reading(&context(), last_week).sheets[0].question, Some(Question::Month));
}
