import type { DutyTopics } from "../topic.ts";

export const topics: DutyTopics = {
    "send-alert": {
        title: "Einen Alarm senden",
        intro: "Sie brauchen das Recht, Alarme zu senden. Sie erhalten es von einem Admin.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.new} und wählen Sie eine Vorlage.",
            "Füllen Sie die Platzhalter aus, etwa den Ort. Ihre Eingaben werden nicht übersetzt.",
            "Prüfen Sie, wer alarmiert wird und wie viele nicht erreichbar sind. Für eine Übung schalten Sie {alerts.drill} ein.",
            "Halten Sie bei einem kritischen Alarm die rote Schaltfläche zwei Sekunden gedrückt. Sonst wählen Sie die Schaltfläche und bestätigen. Danach öffnet sich die Übersicht.",
        ],
        pictureAlt: "Ein neuer Alarm mit den Empfängern und der Schaltfläche zum Senden",
        notes: [
            "Ohne Verbindung wird ein Alarm nicht später von selbst gesendet. Bleibt die Bestätigung aus, senden Sie ihn im selben Formular erneut: Niemand wird doppelt alarmiert.",
            "{alerts.testWithMe} sendet eine Übung nur an Sie.",
            "Hat Ihre Organisation mehrere Standorte, erreichen Sie mit {alerts.everybodyAtAllSites} alle. Ist eine Verbindung unterbrochen, alarmiert Ihr Standort die Personen dort selbst. Prüfen Sie dann, wer nicht erreicht wurde.",
        ],
    },
    board: {
        title: "Herausfinden, wer fehlt",
        intro: "Die Übersicht eines Alarms zeigt, wer geantwortet hat, wer noch nicht und wer nicht erreicht wurde.",
        steps: [
            "Öffnen Sie {shell.alerts} und wählen Sie oben in der Liste den Alarm.",
            "Gehen Sie die Personen unter {alerts.missing} durch. Bei {alerts.stageHandedOver} ist der Alarm womöglich nicht angekommen.",
            "Rufen Sie an oder schicken Sie jemanden vorbei. Halten Sie das Ergebnis mit {alerts.enterAnswer} fest.",
            "Mit {alerts.escalate} lösen Sie die nächste Stufe ohne Wartezeit aus.",
        ],
        pictureAlt: "Die Übersicht mit den Antworten und den fehlenden Personen",
        notes: [
            "{alerts.openMeeting} sendet allen, die antworten, einen Link. {alerts.wall} zeigt die Zahlen ohne Namen.",
        ],
    },
    "check-in": {
        title: "Fragen, ob alle in Sicherheit sind",
        intro: "Eine Statusabfrage wird wiederholt, bis alle geantwortet haben oder der Alarm endet.",
        steps: [
            "Senden Sie eine Vorlage mit Statusabfrage, etwa die Standardvorlage zur Evakuierung. In einem eigenen Alarm wählen Sie {alerts.checkIn}",
            "Sehen Sie in der Übersicht zuerst unter {alerts.helpNeeded} nach. Dort steht, wer Hilfe braucht und welchen Ort die Person gemeldet hat.",
            "Hilferufe erreichen die Einsatzleitung als eigene Alarme. Antworten Sie, dass Sie übernehmen: Die Person sieht dann Ihren Namen.",
            "Suchen Sie die Personen unter {alerts.missing}, bevor Sie Entwarnung geben.",
        ],
        notes: ["Hilferufe enden nicht mit der Statusabfrage. Beenden Sie jeden einzeln."],
    },
    "end-alert": {
        title: "Einen Alarm aktualisieren oder beenden",
        intro: "Aktualisierungen und die Entwarnung gehen auch an alle, die schon geantwortet haben.",
        warning: "Läuft ein Alarm ab, gibt es keine Entwarnung. Beenden Sie ihn selbst.",
        steps: [
            "Öffnen Sie {shell.alerts} und wählen Sie den Alarm.",
            "Ändert sich die Lage, wählen Sie {alerts.sendUpdate}. Das geht bis zu zehnmal.",
            "Ist alles vorbei, wählen Sie {alerts.end}. Bei einem Fehlalarm wählen Sie stattdessen {alerts.withdraw}.",
            "Prüfen Sie in der Übersicht, wen die Meldung nicht erreicht hat, und informieren Sie diese Personen auf anderem Weg.",
        ],
    },
    incident: {
        title: "Einen Vorfall leiten",
        intro: "Zu einem Vorfall gehören ein Raum, Rollen, eine Checkliste und ein Verlauf. Manche Alarme eröffnen ihn automatisch.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.incidents}. Wählen Sie den Vorfall oder bei einer Vorlage {incidents.open}.",
            "Prüfen Sie, ob alle Rollen besetzt sind, und arbeiten Sie die Checkliste ab.",
            "Wählen Sie regelmässig {incidents.postUpdate}. Ist eine Meldung überfällig, werden Sie erinnert.",
            "Wählen Sie am Ende {incidents.close} und laden Sie den Bericht herunter. Der Abschluss ist endgültig.",
        ],
        notes: [
            "Der Vorfall bleibt offen, wenn Sie den Alarm beenden.",
            "Ohne Verbindung warten die Häkchen der Checkliste auf Ihrem Gerät. Lassen Sie Alphorn offen.",
        ],
    },
    templates: {
        title: "Eine Alarmvorlage vorbereiten",
        intro: "Mit einer Vorlage sind beim Senden nur noch die Platzhalter auszufüllen. Sie brauchen die Rolle {alerts.planner}.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.templates}. Wählen Sie eine Vorlage oder {alerts.fromScratch}.",
            "Legen Sie Empfänger und Dringlichkeit fest. Die Standardvorlagen gehen an alle.",
            "Schreiben Sie Text und Antworten und prüfen Sie die Übersetzungen. Wörter in geschweiften Klammern werden zu Platzhaltern.",
            "Legen Sie unter {alerts.ifNoAnswer} die Kanäle und die Wartezeit jeder Stufe fest.",
            "Wählen Sie {alerts.save}. Wenn Sie Alarme senden dürfen, probieren Sie die Vorlage unter {alerts.new} mit {alerts.testWithMe} aus.",
        ],
        notes: [
            "Alle können ihre Abteilung und Funktion selbst ändern. Wählen Sie für vertrauliche Alarme Gruppen und schalten Sie Stellvertretungen aus.",
        ],
    },
    roster: {
        title: "Einen Dienstplan importieren",
        intro: "Importieren Sie die Datei aus Ihrem Planungsprogramm, damit Alarme die Diensthabenden erreichen. Sie brauchen die Rolle {alerts.planner}.",
        warning:
            "Eine Datei ersetzt die importierten Dienste von ihrem ersten bis zu ihrem letzten Datum. Führen Sie für jedes Team einen eigenen Dienstplan.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.onCall}. Gibt es den Dienstplan schon, öffnen Sie ihn.",
            "Wählen Sie {rosters.import} und eine Excel-, CSV- oder iCalendar-Datei.",
            "Prüfen Sie unter {rosters.yourSheet}, was jede Spalte enthält. Tragen Sie die Zeiten der Kürzel ein und ordnen Sie unklare Namen zu.",
            "Geben Sie einem neuen Dienstplan einen Namen und bestimmen Sie die Reserve. Sie hat Dienst, wenn sonst niemand eingeteilt ist.",
            "Prüfen Sie die Dienste unter {rosters.result} und wählen Sie {onCall.publish}.",
        ],
        notes: [
            "Ist jemand krank, öffnen Sie den Dienstplan und wählen Sie {onCall.addOverride}. Einen einfachen Turnus ohne Datei legen Sie mit {onCall.newRota} an.",
        ],
    },
    "publish-folder": {
        title: "Einen Notfallplan veröffentlichen",
        intro: "Einsatzleitung, Planung und Admins pflegen den Notfallordner.",
        warning:
            "Der Ordner ist nicht Ende-zu-Ende-verschlüsselt. Passwörter und vertrauliche Daten gehören nicht hinein.",
        steps: [
            "Öffnen Sie {shell.alerts} › {link.folder} › {folder.manage}.",
            "Wählen Sie {folder.newItem} und erfassen Sie einen Plan, eine Checkliste oder Telefonnummern. Sie können ein PDF oder ein Bild bis 10 MB anhängen.",
            "Legen Sie fest, wer den Eintrag erhält, und wählen Sie {folder.publish}.",
            "Prüfen Sie später auf derselben Seite, wem er noch fehlt, und bitten Sie diese Personen, Alphorn auf dem eigenen Gerät zu öffnen.",
        ],
        notes: ["Bewahren Sie zusätzlich einen Ausdruck auf."],
    },
};
