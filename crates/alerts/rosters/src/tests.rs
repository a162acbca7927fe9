//! Rosters as planners and their programs write them.

mod doubts;
mod layouts;

use alphorn_model::Refusal;
use alphorn_model::rota::{Roster, RosterName, ShiftCode};
use jiff::{Timestamp, civil::date, tz::TimeZone};

use super::*;

fn context() -> Context {
    let people = [("anna", "Anna Müller"), ("ben", "Ben Keller"), ("eva1", "Eva Roth"), ("eva2", "Eva Roth")]
        .map(|(user, name)| Colleague {
            user_id: format!("@{user}:x"),
            name: name.to_owned(),
            email: format!("{user}@example.org"),
            ..Colleague::default()
        });
    let codes = vec![ShiftCode { code: "N".to_owned(), on_duty: true, hours: "22-7".to_owned() }];
    Context {
        zone: TimeZone::get("Europe/Zurich").unwrap(),
        today: date(2026, 12, 20),
        people: People::new(people.into()),
        roster: Roster { codes, ..Roster::default() },
        choices: Choices::default(),
    }
}

fn file(name: &str, text: &str) -> RosterFile {
    RosterFile { name: name.to_owned(), text: text.to_owned() }
}

fn plan_in(context: &Context, name: &str, text: &str) -> Result<Plan, Refusal> {
    let mut reading = read(context, &[file(name, text)])?;
    reading.refusal.take().map_or_else(|| Plan::new(context, &reading), Err)
}

fn plan(name: &str, text: &str, names: Vec<RosterName>) -> Result<Plan, Refusal> {
    let mut context = context();
    context.roster.names = names;
    plan_in(&context, name, text)
}

fn shifts(text: &str) -> Vec<String> {
    shifts_in(&context(), text)
}

fn shifts_in(context: &Context, text: &str) -> Vec<String> {
    let plan = plan_in(context, "Ward 3.csv", text).unwrap_or_else(|error| panic!("{error}: {text}"));
    assert_eq!(plan.questions(), None, "{text}");
    let zone = TimeZone::get("Europe/Zurich").unwrap();
    let time = |ms: u64| {
        zone.to_datetime(Timestamp::from_millisecond(ms.cast_signed()).unwrap())
            .strftime("%y-%m-%d %H:%M")
            .to_string()
    };
    plan.shifts
        .iter()
        .flat_map(|(user, own)| {
            own.iter().map(move |(start, end)| format!("{user} {} {}", time(*start), time(*end)))
        })
        .collect()
}

fn calendar(events: &[&str]) -> String {
    format!(
        "BEGIN:VCALENDAR\nBEGIN:VEVENT\n{}\nEND:VEVENT\nEND:VCALENDAR",
        events.join("\nEND:VEVENT\nBEGIN:VEVENT\n")
    )
}

#[test]
fn every_form_results_in_the_same_shifts() {
    for text in [
        "Dienstplan Station 3 Januar 2027;;Stand: 15. Dezember 2026\n\nNr;Name;%;13;14;15;16;17;Total\n;;;Mi;Do;Fr;Sa;So\n\
         1;Mueller, Anna;80;F;;frei;;;1\n2;Dr. Ben Keller;100;-;N;;;;1\n;Anzahl;;1;1;0;0;0\n\nF = Frühdienst 07:00-15:30",
        "Nom\tPrénom\tmar 12.01.\tmer 13.01.\tjeu 14.01.\r\nMüller\tAnna\t\t7h-15h30\r\nKeller\tBen\t\t\tN\r\n",
        "Shift,2027-01-13,2027-01-14\nEarly (7-15.30),Anna Müller,\nN,,ben",
        ",1/13/2027,,1/14/2027,\nAnna Müller,7:00,15:30,,\nBen Keller,,,22:00,7:00",
        "Datum;Tag;Früh 0700-1530;N\n13.1.27;Mi;Anna Müller;\n14.1.27;Do;;Keller Ben",
        "Date,Anna Müller,Ben Keller\n13-Jan-2027,7-15:30,off\n14-Jan-2027,,N",
        "Member,Work Email,Start Date,Start Time,End Date,End Time\nA,anna@example.org,1/13/2027,7:00 AM,1/13/2027,3:30 PM\nBen Keller,,1/14/2027,10:00 PM,1/15/2027,7:00 AM",
        "Plan\nDatum;Mitarbeiter;Dienst;Von;Bis\n13.01.2027;Anna Müller;Früh;07:00;15:30\n;Ben Keller;Ferien;08:00;17:00\n14.01.2027;Ben Keller;N;;",
        "Nom;Date;Heure début;Heure fin\nAnna Müller;13/01/2027;07:00;15:30\nBen Keller;14/01/2027;22:00;07:00",
        "Name,Date,Hours\nanna,2027-01-13,7-3:30pm\nben,2027-01-14,10p-7a",
        "Name,Date,Assignment\nanna,2027-01-13,Early 7-15:30\nanna,2027-01-14,Vacation\nben,2027-01-14,N",
        "Datum;Mitarbeiter;Von;Bis;Mitarbeiter;Von;Bis\n13.1.27;Anna Müller;07:00;15:30\n14.1.27;;;;Ben Keller;22:00;07:00",
        "Date,Name,Shift,,Date,Name,Shift\n2027-01-13,anna,7-15:30,,2027-01-14,ben,N",
        "Datum;7-15:30;N;;Mitarbeiter;Anzahl\n13.1.27;Anna Müller;;;Ben Keller;1\n14.1.27;;Ben Keller;;Anna Müller;1",
        "Wed,13/01/27,anna,7-15:30\nThu,14/01/27,ben,N",
        "Name,13.1.27,14.1.27,Name,13.1.27,14.1.27\nAnna Müller,7-15:30,,Ben Keller,,N",
        "13 Jan 2027,,14 Jan 2027,\nAnna Müller,7-15:30,Ben Keller,N",
        "Week,Shift,Mon,Tue,Wed,Thu\n2027-01-11,7-15:30,,,Anna Müller\n2027-01-11,N,,,,Ben Keller",
        "Janvier\nNom;lun 11;mar 12;mer 13;jeu 14;ven 15\nAnna Müller;;;7h-15h30\nBen Keller;;;;N",
        "January 2027\nMon,Tue,Wed,Thu,Fri,Sat,Sun\n,,,,1,2,3\n4,5,6,7,8,9,10\n11,12,13,14,15,16,17\n,,Anna Müller 7-15:30,Ben Keller 22-7",
        "Date;Name;Start;End\n13.1.27;anna;2027-01-13 07:00;2027-01-13 15:30\n14.1.27;ben;2027-01-14 22:00;2027-01-15 07:00",
        "Date;Name;Start;End;Reason for the swap\n13.1.27;anna;07:00;15:30;Vacation\n14.1.27 (holiday);ben;22:00;07:00",
        "Datum;Von;Bis;Von;Bis;Name\n13.1.27;07:00;15:30;;;anna\n14.1.27;22:00;07:00;22:00;07:00;ben",
        "Mittwoch, 13 Januar;\nAnna Müller;7:0-15:30\n;\nDonnerstag, 14 Januar;\nBen Keller;22:0-7:0",
        "Name,,13.1.27,,,,14.1.27,\nanna,Early,07:00,15:30,8.5,Vacation,00:00,23:59\nben,Off,00:00,23:59,,Night,22:00,07:00",
        "4.1.27,,5.1.27,\nanna,off\n13.1.27,,14.1.27,\nanna,7-15:30,ben,N\nStaff,Staff,Staff,Staff\nKeller,Ben",
        "user,start,end\nanna,2027-01-13T06:00:00Z,2027-01-13T14:30:00Z\nben,2027-01-14 22:00,2027-01-15 07:00",
        &calendar(&[
            "SUMMARY:Pikett Anna Müller\nDTSTART;TZID=W. Europe Standard Time:20270113T070000\nDURATION:PT8H30M",
            "SUMMARY:N\nATTENDEE;CN=B:mailto:ben@example.org\nDTSTART;VALUE=DATE:20270114",
            "SUMMARY:Anna Müller (Ferien)\nDTSTART;VALUE=DATE:20270115\nDTEND;VALUE=DATE:20270120",
            "SUMMARY:ben\nSTATUS:CANCELLED\nDTSTART:20270116T060000Z\nDTEND:20270116T160000Z",
        ]),
    ] {
        assert_eq!(
            shifts(text),
            ["@anna:x 27-01-13 07:00 27-01-13 15:30", "@ben:x 27-01-14 22:00 27-01-15 07:00"],
            "{text}"
        );
    }
}

#[test]
fn a_series_has_exceptions_and_follows_the_clocks() {
    let text = calendar(&[
        "UID:1\nSUMMARY:On Call - Anna Müller - ICU\nDTSTART;TZID=Europe/Zurich:20270313T220000\nDTEND;TZID=Europe/Zurich:20270314T070000\n\
         RRULE:FREQ=WEEKLY;UNTIL=20270403T200000Z\nEXDATE:20270313T210000Z",
        "UID:1\nSEQUENCE:3\nSUMMARY:Ben Keller\nRECURRENCE-ID;TZID=Europe/Zurich:20270320T220000\nDTSTART:20270320T200000\nDTEND:20270321T070000",
    ]);
    assert_eq!(
        shifts(&text),
        [
            "@anna:x 27-03-27 22:00 27-03-28 07:00",
            "@anna:x 27-04-03 22:00 27-04-04 07:00",
            "@ben:x 27-03-20 20:00 27-03-21 07:00"
        ]
    );
    assert_eq!(shifts(&text.replace("UNTIL=20270403T200000Z", "COUNT=3")).len(), 2);
}

#[test]
fn namesakes_short_names_and_new_codes_are_asked_for() {
    let text = "Name,1,2,3,4,5\nEva Roth,N\nKeller B.,X\nAnna Müller,N\nAnna Müller,,N";
    let open = plan("2027-02.csv", text, Vec::new()).unwrap();
    assert!(open.shifts.is_empty() && open.questions().unwrap().contains("the code \"X\""));
    let names: Vec<_> = open.names.iter().map(|name| (&*name.name, name.candidates.len())).collect();
    assert_eq!(names, [("Anna Müller (#4)", 1), ("Anna Müller (#5)", 1), ("Eva Roth", 2), ("Keller B.", 1)]);
    let eva = RosterName { name: "Eva Roth".to_owned(), person: Some("@eva2:x".to_owned()) };
    assert!(plan("Plan 2027.xlsx/Feb", text, vec![eva]).unwrap().shifts.keys().eq(["@eva2:x"]));
}

#[test]
fn what_is_not_certain_is_refused_with_its_cause() {
    for (text, cause) in [
        ("Name,1,2,3,4,5\nben,N", "month"),
        ("Name,Date,Shift\nben,01/02/2027,N", "day or the month"),
        ("Name,Date,Shift\n\nben,31.02.2027,N", "row 3"),
        ("Date,N\n19.2.27,ben\n20.1.27,ben\n21.2.27,ben", "stands between"),
        ("Name,Date,Shift\nben,2020-01-01,N", "no shift from"),
        ("<html>Please sign in</html>", "expected a calendar"),
        ("BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:ben", "whole calendar"),
        (&calendar(&["SUMMARY:ben\nDTSTART;TZID=Moon:20270113T070000"]), "time zone"),
        (&calendar(&["SUMMARY:ben\nDTSTART:20270113T070000\nRRULE:FREQ=SECONDLY"]), "hourly"),
    ] {
        let error = plan("a.csv", text, Vec::new()).err().unwrap().to_string();
        assert!(error.contains(cause), "{error}");
    }
}
