//! What the server writes about drills, in English, German, French and Italian.

use alphorn_model::{TimestampMs, alert::Language};

use crate::{
    conditions::Condition,
    drill::{DrillResult, Outcome},
    plan::{Kind, Plan},
};

type Text = [&'static str; 4];

const WEEKDAYS: [Text; 7] = [
    ["Monday", "Montag", "Lundi", "Lunedì"],
    ["Tuesday", "Dienstag", "Mardi", "Martedì"],
    ["Wednesday", "Mittwoch", "Mercredi", "Mercoledì"],
    ["Thursday", "Donnerstag", "Jeudi", "Giovedì"],
    ["Friday", "Freitag", "Vendredi", "Venerdì"],
    ["Saturday", "Samstag", "Samedi", "Sabato"],
    ["Sunday", "Sonntag", "Dimanche", "Domenica"],
];
const COLON: Text = [": ", ": ", "\u{a0}: ", ": "];
const ROOM: Text =
    ["Failover drills", "Ausfallübungen", "Exercices de basculement", "Esercitazioni di failover"];
const INCIDENT: Text = [
    "A failover drill has failed",
    "Eine Ausfallübung ist fehlgeschlagen",
    "Un exercice de basculement a échoué",
    "Un’esercitazione di failover non è riuscita",
];
const STOP_HINT: Text = [
    "This is a drill. You can stop it under Alerts > Failover drills.",
    "Das ist eine Übung. Sie können sie unter Alarme > Ausfallübungen stoppen.",
    "Il s’agit d’un exercice. Vous pouvez l’arrêter sous Alertes > Exercices de basculement.",
    "È un’esercitazione. Può interromperla in Allarmi > Esercitazioni di failover.",
];
const SKIPPED: Text = [
    "the drill did not start.",
    "Die Übung hat nicht begonnen.",
    "l’exercice n’a pas commencé.",
    "l’esercitazione non è iniziata.",
];
const CANCELLED: Text = [
    "the drill was cancelled before it began.",
    "Die Übung wurde vor Beginn abgesagt.",
    "l’exercice a été annulé avant son début.",
    "l’esercitazione è stata annullata prima dell’inizio.",
];
const PAUSE: Text =
    ["{} s without sending.", "{} s lang war kein Senden möglich.", "{} s sans envoi.", "{} s senza invii."];
const NOTHING_LOST: Text = ["Nothing lost.", "Nichts ging verloren.", "Aucune perte.", "Nessuna perdita."];
const LOST: Text = [
    "Acknowledged messages lost: {}.",
    "Verlorene bestätigte Nachrichten: {}.",
    "Messages confirmés perdus\u{a0}: {}.",
    "Messaggi confermati persi: {}.",
];
const EXCEEDED: Text = [
    "The pause exceeded the limit of {} s.",
    "Die Unterbrechung überschritt die Grenze von {} s.",
    "L’interruption a dépassé la limite de {} s.",
    "L’interruzione ha superato il limite di {} s.",
];
const NODE_MISSING: Text = [
    "The machine was not back within five minutes.",
    "Der Rechner war nach fünf Minuten noch nicht zurück.",
    "La machine n’était pas rétablie après cinq minutes.",
    "Dopo cinque minuti la macchina non era ancora tornata operativa.",
];
const LOSS_UNKNOWN: Text = [
    "Whether anything was lost is unknown.",
    "Ob etwas verloren ging, ist unbekannt.",
    "On ignore s’il y a eu des pertes.",
    "Non si sa se ci siano state perdite.",
];
const UNKNOWN: Text = [
    "The watcher reported no result, so the outcome is unknown.",
    "Der Wächter hat kein Ergebnis gemeldet, der Ausgang ist daher unbekannt.",
    "La sentinelle n’a transmis aucun résultat\u{a0}: l’issue est donc inconnue.",
    "La sentinella non ha comunicato alcun risultato, quindi l’esito è sconosciuto.",
];
const STOPPED: Text = [
    "The drill was stopped early.",
    "Die Übung wurde vorzeitig gestoppt.",
    "L’exercice a été arrêté avant la fin.",
    "L’esercitazione è stata interrotta in anticipo.",
];
const INCIDENT_OPENED: Text = [
    "An incident was opened.",
    "Ein Vorfall wurde eröffnet.",
    "Un incident a été ouvert.",
    "È stato aperto un incidente.",
];
const RETURN_MISSING: Text = [
    "The change back is still to come.",
    "Der Wechsel zurück steht noch aus.",
    "Le retour reste à effectuer.",
    "Resta da eseguire il rientro.",
];
const ROUND_TRIP: Text = [
    "Both directions have passed.",
    "Der Wechsel ist in beide Richtungen gelungen.",
    "Le basculement a réussi dans les deux sens.",
    "Il passaggio è riuscito in entrambe le direzioni.",
];

const fn future(kind: Kind) -> Text {
    match kind {
        Kind::DrainNode => [
            "a node will be drained and restarted.",
            "Ein Knoten wird geordnet neu gestartet.",
            "un nœud sera redémarré proprement.",
            "un nodo sarà riavviato in modo ordinato.",
        ],
        Kind::KillNode => [
            "a node will be killed.",
            "Ein Knoten wird abrupt beendet.",
            "un nœud sera arrêté brutalement.",
            "un nodo sarà arrestato bruscamente.",
        ],
        Kind::KillLeader => [
            "the leading machine will be killed.",
            "Der führende Rechner wird abrupt gestoppt.",
            "la machine principale sera arrêtée brutalement.",
            "la macchina principale sarà arrestata bruscamente.",
        ],
        Kind::ChangeSite => [
            "the standby site will take over.",
            "Der Ersatzstandort wird den Betrieb übernehmen.",
            "le site de secours prendra le relais.",
            "subentrerà la sede di riserva.",
        ],
    }
}

const fn past(kind: Kind) -> Text {
    match kind {
        Kind::DrainNode => [
            "a node was drained and restarted.",
            "Ein Knoten wurde geordnet neu gestartet.",
            "un nœud a été redémarré proprement.",
            "un nodo è stato riavviato in modo ordinato.",
        ],
        Kind::KillNode => [
            "a node was killed.",
            "Ein Knoten wurde abrupt beendet.",
            "un nœud a été arrêté brutalement.",
            "un nodo è stato arrestato bruscamente.",
        ],
        Kind::KillLeader => [
            "the leading machine was killed.",
            "Der führende Rechner wurde abrupt gestoppt.",
            "la machine principale a été arrêtée brutalement.",
            "la macchina principale è stata arrestata bruscamente.",
        ],
        Kind::ChangeSite => [
            "the standby site took over.",
            "Der Ersatzstandort hat den Betrieb übernommen.",
            "le site de secours a pris le relais.",
            "è subentrata la sede di riserva.",
        ],
    }
}

#[expect(clippy::too_many_lines, reason = "a table of texts")]
const fn reason(condition: Condition) -> Text {
    match condition {
        Condition::Approval => [
            "It lacks the approval of two people.",
            "Die Freigabe durch zwei Personen fehlt.",
            "Il manque l’approbation de deux personnes.",
            "Manca l’approvazione di due persone.",
        ],
        Condition::Nodes => [
            "The cluster cannot spare a node.",
            "Der Cluster kann keinen Knoten entbehren.",
            "Le cluster ne peut se passer d’aucun nœud.",
            "Il cluster non può fare a meno di un nodo.",
        ],
        Condition::Replicas => [
            "Not all replicas of the log are up to date.",
            "Nicht alle Replikate des Logs sind aktuell.",
            "Les réplicas du journal ne sont pas tous à jour.",
            "Non tutte le repliche del registro sono aggiornate.",
        ],
        Condition::Maintenance => [
            "A machine is under maintenance.",
            "Ein Rechner wird gerade gewartet.",
            "Une machine est en maintenance.",
            "Una macchina è in manutenzione.",
        ],
        Condition::Restart => [
            "The machine cannot cause and undo the fault by itself.",
            "Der Rechner kann den Ausfall nicht selbst auslösen und beheben.",
            "La machine ne peut pas provoquer et lever la panne elle-même.",
            "La macchina non può provocare e risolvere il guasto da sola.",
        ],
        Condition::Calls => [
            "Too many people are in calls.",
            "Zu viele Personen sind in Anrufen.",
            "Trop de personnes sont en appel.",
            "Troppe persone sono in chiamata.",
        ],
        Condition::Rehearsal => [
            "No recent rehearsal proves that a restore works.",
            "Keine aktuelle Probe belegt, dass die Wiederherstellung gelingt.",
            "Aucun test récent ne prouve que la restauration fonctionne.",
            "Nessuna prova recente dimostra che il ripristino funziona.",
        ],
        Condition::Alerts => [
            "An alert is open.",
            "Ein Alarm ist offen.",
            "Une alerte est en cours.",
            "Un allarme è in corso.",
        ],
        Condition::Incidents => [
            "An incident is open.",
            "Ein Vorfall ist offen.",
            "Un incident est en cours.",
            "Un incidente è in corso.",
        ],
        Condition::Judge => [
            "No watcher is ready to measure.",
            "Kein Wächter ist zum Messen bereit.",
            "Aucune sentinelle n’est prête à mesurer.",
            "Nessuna sentinella è pronta a misurare.",
        ],
        Condition::DutyOfficer => [
            "The duty officer was not told in time.",
            "Die Einsatzleitung wurde nicht rechtzeitig informiert.",
            "La personne de garde n’a pas été prévenue à temps.",
            "La persona di turno non è stata avvisata in tempo.",
        ],
        Condition::Standby => [
            "No standby site is ready to take over.",
            "Kein Ersatzstandort ist zur Übernahme bereit.",
            "Aucun site de secours n’est prêt à prendre le relais.",
            "Nessuna sede di riserva è pronta a subentrare.",
        ],
        Condition::Operator => [
            "Nobody switched to the standby site.",
            "Niemand hat auf den Ersatzstandort umgeschaltet.",
            "Personne n’a basculé sur le site de secours.",
            "Nessuno ha attivato la sede di riserva.",
        ],
    }
}

/// For example "Sunday 03:10: ".
fn heading(at: TimestampMs, plan: &Plan, language: Language) -> String {
    let local = plan.local(at);
    let weekday = WEEKDAYS.get(usize::from(local.weekday().to_monday_zero_offset().unsigned_abs()));
    let weekday = weekday.map_or("", |text| language.choose(*text));
    format!("{weekday} {}{}", local.strftime("%H:%M"), language.choose(COLON))
}

/// It is rounded up, so that a pause never looks shorter than it was.
fn seconds(ms: u64, language: Language) -> String {
    let tenths = ms.div_ceil(100);
    format!("{}{}{}", tenths / 10, if language == Language::En { '.' } else { ',' }, tenths % 10)
}

pub(crate) const fn room_name(language: Language) -> &'static str {
    language.choose(ROOM)
}

pub(crate) const fn incident_title(language: Language) -> &'static str {
    language.choose(INCIDENT)
}

/// The message to the duty officer.
pub(crate) fn announcement(kind: Kind, at: TimestampMs, plan: &Plan, language: Language) -> String {
    format!("{}{} {}", heading(at, plan, language), language.choose(future(kind)), language.choose(STOP_HINT))
}

/// Describes a result in plain words.
#[must_use]
pub fn result_sentence(result: &DrillResult, plan: &Plan, language: Language) -> String {
    let text = |text: Text| language.choose(text).to_owned();
    let with = |text: Text, value: String| language.choose(text).replace("{}", &value);
    let first = match result.outcome {
        Outcome::Skipped => SKIPPED,
        Outcome::Cancelled => CANCELLED,
        _ => past(result.kind),
    };
    let mut sentences = vec![text(first)];
    sentences.extend(result.unmet.iter().map(|unmet| text(reason(unmet.condition))));
    sentences.extend(result.pause_ms.map(|ms| with(PAUSE, seconds(ms, language))));
    sentences.extend(result.exceeded_limit.then(|| with(EXCEEDED, seconds(result.limit_ms, language))));
    sentences.extend(match result.lost {
        Some(0) => Some(text(NOTHING_LOST)),
        Some(lost) => Some(with(LOST, lost.to_string())),
        None => (result.outcome == Outcome::Failed).then(|| text(LOSS_UNKNOWN)),
    });
    sentences.extend(result.node_missing.then(|| text(NODE_MISSING)));
    sentences.extend(match result.outcome {
        Outcome::Unknown => Some(text(UNKNOWN)),
        Outcome::Stopped => Some(text(STOPPED)),
        Outcome::Failed => Some(text(INCIDENT_OPENED)),
        Outcome::Passed => {
            result.site_change.as_ref().map(|it| text(if it.is_return { ROUND_TRIP } else { RETURN_MISSING }))
        }
        _ => None,
    });
    heading(result.at_ms, plan, language) + &sentences.join(" ")
}
