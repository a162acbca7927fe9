import type { Topic } from "../topic.ts";

export const topics: readonly Topic[] = [
    {
        id: "start",
        title: "Erste Schritte",
        intro: "Alphorn läuft im Browser. Sie müssen nichts installieren.",
        sections: [
            {
                heading: "Anmelden",
                lines: [
                    "Öffnen Sie die Alphorn-Adresse Ihrer Organisation und geben Sie Benutzername und Passwort ein.",
                    "Wenn Sie einen Einladungslink oder Code erhalten haben, richten Sie damit zuerst Ihr Konto ein.",
                ],
            },
            {
                heading: "An einem gemeinsam genutzten Computer",
                lines: [
                    "Wählen Sie einmal «Das ist ein gemeinsam genutzter Computer»; der Browser merkt es sich. Der Bildschirm wird gesperrt, wenn ihn niemand benutzt. Alarme klingeln trotzdem.",
                    "Melden Sie sich ab, wenn Sie gehen. Dabei werden alle Ihre Daten vom Computer gelöscht, und neue Nachrichten warten auf Sie.",
                ],
            },
            {
                heading: "Als App installieren",
                lines: [
                    "Wählen Sie im Menü des Browsers «Installieren». Alphorn öffnet sich dann in einem eigenen Fenster, auch offline.",
                ],
            },
        ],
    },
    {
        id: "talking",
        title: "Chats",
        intro: "Links sehen Sie Ihre Chats, den neuesten zuoberst.",
        sections: [
            {
                heading: "Nachricht schreiben",
                lines: [
                    "Mit dem Stift über der Liste schreiben Sie jemandem oder erstellen einen Raum.",
                    "Mit Enter senden Sie, mit Umschalt Enter beginnen Sie eine neue Zeile. *Text* wird fett, _Text_ wird kursiv, ~Text~ wird durchgestrichen.",
                ],
                picture: { name: "room", shows: "Ein Raum mit Nachrichten und dem Eingabefeld" },
            },
            {
                heading: "Was die Symbole bedeuten",
                lines: [
                    "Ein Haken: Ihre Nachricht wurde gesendet und sicher gespeichert. Zwei Haken: Jemand hat sie gelesen.",
                    "Eine Uhr: Ihre Nachricht wartet auf diesem Gerät und wird automatisch gesendet. Eine rote Zeile: Sie konnte nicht gesendet werden; der Grund steht dabei.",
                ],
            },
            {
                heading: "Mitteilungen und grosse Räume",
                lines: [
                    "Wählen Sie beim Erstellen eines Raums «Für Mitteilungen». Nur Sie und die Moderatoren können schreiben; alle können lesen und reagieren. Soll jemand schreiben dürfen, wählen Sie die Person in den Details des Raums und machen Sie sie zum Moderator.",
                    "In einem grossen verschlüsselten Raum dauert Ihre erste Nachricht länger. Ein Balken zeigt den Fortschritt. Sie können weiterarbeiten, aber lassen Sie das Fenster offen.",
                    "In grossen Räumen erscheinen Haken und Reaktionen bis zu einer halben Minute später.",
                ],
            },
            {
                heading: "Jemanden anrufen",
                lines: [
                    "Wählen Sie das Telefon über einem Chat. Alle Geräte der anderen Person klingeln, bis eines davon annimmt.",
                    "Wählen Sie während eines Anrufs «Chat», um nebenbei zu lesen und zu schreiben. M schaltet Ihr Mikrofon stumm, V die Kamera ein oder aus, und S teilt Ihren Bildschirm.",
                ],
            },
            {
                heading: "Einen zweiten Anruf annehmen",
                lines: [
                    "Ein zweiter Anruf klopft an. Mit «Halten und annehmen» wartet die erste Person: Sie hört einen Ton, aber nichts von Ihnen. Mit «Wechseln» oder «Fortsetzen» kehren Sie zurück.",
                ],
            },
            {
                heading: "Andere dazuholen",
                lines: [
                    "«Bei allen klingeln» ruft eine ganze Gruppe an. Wählen Sie in einem Gespräch zu zweit «Mehr» und dann «Person hinzufügen». Die neue Person sieht Ihren Chat nicht.",
                    "Ist Ihre Telefonanlage angebunden, kann die Leitung einer Besprechung «Telefone erlauben» und «Telefon anrufen» wählen. Solange ein Telefon teilnimmt, können Server und Telefonanlage mithören.",
                ],
            },
            {
                heading: "Wenn ein Anruf unterbrochen wird",
                lines: [
                    "Bleiben Sie dran: Ist das Netz innerhalb von zwei Minuten zurück, geht das Gespräch weiter. Wählen Sie nach dem Neuladen der Seite «Wieder teilnehmen».",
                    "Wenn Sie einen gemeinsam genutzten Computer sperren, läuft Ihr Anruf weiter. Der gesperrte Bildschirm zeigt ihn an, und neue Anrufe klingeln auch dort.",
                ],
            },
            {
                heading: "Etwas für später aufheben",
                lines: [
                    "Öffnen Sie das Menü einer Nachricht und wählen Sie «Für später speichern» oder «Erinnern». Beides finden Sie unter Ihrem Bild bei «Gespeicherte Nachrichten».",
                ],
            },
            {
                heading: "Weniger Unterbrechungen",
                lines: [
                    "Über Ihr Bild schalten Sie «Nicht stören» ein oder sagen anderen, was Sie gerade machen: «Im OP bis 14:00».",
                    "Klicken Sie mit der rechten Maustaste auf einen Chat, um ihn stummzuschalten, als Favorit zu markieren oder ihm eine niedrige Priorität zu geben.",
                    "Welche Mitteilungen Sie aus einem Raum erhalten, wählen Sie in dessen Details unter «Mitteilungen».",
                ],
                picture: { name: "list", shows: "Die Liste der Chats" },
            },
            {
                heading: "Wenn eine Regel Ihre Nachricht anhält",
                lines: [
                    "Ihre Organisation kann Regeln haben, etwa für Karten- oder Patientennummern. Diese App prüft sie auf Ihrem Gerät, bevor sie sendet.",
                    "Sie zeigt, was sie gefunden hat. Je nach Regel können Sie trotzdem senden, geben eine Begründung an oder müssen die Nachricht ändern.",
                    "Die Verantwortlichen sehen blockierte Versuche und Begründungen, aber nicht den Text. Andere Apps prüfen nicht. Seien Sie dort ebenso sorgfältig.",
                ],
            },
        ],
    },
    {
        id: "finding",
        title: "Suche",
        intro: "Drücken Sie Ctrl K und tippen Sie ein paar Buchstaben, um einen Raum, eine Person oder einen Befehl zu finden.",
        sections: [
            {
                heading: "Nachrichten",
                lines: [
                    "Mit Ctrl F durchsuchen Sie den geöffneten Raum, mit Ctrl Umschalt F alles. Wählen Sie ein Ergebnis, um es im Chat zu sehen.",
                    "Verschlüsselte Räume kann nur Ihr Gerät durchsuchen, weil der Server sie nicht lesen kann. Mit «Ältere einbeziehen» suchen Sie weiter zurück.",
                ],
                picture: { name: "search", shows: "Suchergebnisse mit hervorgehobenen Wörtern" },
            },
            {
                heading: "Räume und Bereiche",
                lines: [
                    "Wählen Sie den Namen über der Chatliste, um Ihre Bereiche zu sehen, oder «Räume entdecken», um neue Räume zu finden. Manchen Räumen können Sie direkt beitreten, bei anderen fragen Sie den Beitritt an.",
                ],
            },
        ],
    },
    {
        id: "nodes",
        title: "Wenn Sie offline sind",
        intro: "Ihre Organisation betreibt mehrere Server. Jeder hat eine vollständige Kopie Ihrer Nachrichten.",
        sections: [
            {
                heading: "Ein Server fällt aus",
                lines: [
                    "Alphorn verbindet sich innerhalb von Sekunden mit einem anderen Server und zeigt einen kurzen Hinweis. Sie müssen nichts tun.",
                    "Die Gipfel unter der Chatliste zeigen die Server. Der ausgefüllte ist Ihrer, ein gestrichelter ist offline.",
                ],
            },
            {
                heading: "Alle Server sind offline",
                lines: [
                    "Sie können weiter lesen und schreiben. Ihre Nachrichten warten auf diesem Gerät und werden der Reihe nach gesendet, sobald Sie wieder online sind.",
                    "Greifen Sie in dringenden Fällen zum Telefon.",
                ],
                picture: {
                    name: "waiting",
                    shows: "Wartende Nachrichten und die Zeile, die anzeigt, seit wann Sie offline sind",
                },
            },
        ],
    },
    {
        id: "keys",
        title: "Schlüssel und Geräte",
        intro: "Verschlüsselte Nachrichten können nur Sie und Ihre Gesprächspartner lesen. Die Anmeldung öffnet sie auf jedem Computer.",
        sections: [
            {
                heading: "Ein Gerät hinzufügen",
                lines: [
                    "Für Ihr Telefon wählen Sie in den Einstellungen «Mein Telefon hinzufügen» und scannen den Code. Fragt eine App nach einem Wiederherstellungsschlüssel, finden Sie ihn auf dieser Seite. Setzen Sie Ihre Schlüssel nicht in einer App zurück.",
                    "Melden Sie sich mit Passwort oder Passkey an, oder wählen Sie «Mit dem Handy anmelden» und scannen Sie den Code. Ihre früheren Nachrichten öffnen sich von selbst.",
                    "Falls Alphorn eine Bestätigung des Geräts verlangt, verwenden Sie ein bisheriges Gerät, Ihre Passphrase oder Ihren Wiederherstellungsschlüssel.",
                ],
                picture: { name: "devices", shows: "Ihre Geräte in den Einstellungen" },
            },
            {
                heading: "Ihr Wiederherstellungsschlüssel",
                lines: [
                    "Der Wiederherstellungsschlüssel ist eine freiwillige Reserve, etwa für ein vergessenes Passwort. Bewahren Sie ihn auf Papier oder in einem Passwortmanager auf und senden Sie ihn nie in einer Nachricht.",
                    "Wenn nichts mehr Ihre Nachrichten öffnet, fragen Sie die Wiederherstellungsbeauftragten, falls es solche gibt, oder setzen Sie Ihre Schlüssel zurück. Jemand aus dem Team bestätigt dann einmal, dass Sie es sind, und gibt Ihre früheren Nachrichten weiter.",
                ],
            },
            {
                heading: "Eine Nachricht lässt sich nicht entschlüsseln",
                lines: [
                    "Alphorn fordert den fehlenden Schlüssel automatisch an und zeigt, auf wen es wartet. Der Schlüssel kommt, sobald diese Person Alphorn wieder öffnet. Bis dahin sieht sie, dass Sie die Nachricht nicht lesen können.",
                ],
            },
        ],
    },
    {
        id: "urgent",
        title: "Dringende Nachrichten",
        intro: "Markieren Sie eine Nachricht als dringend oder kritisch, wenn sie sofort gesehen werden muss.",
        sections: [
            {
                heading: "Andere schnell erreichen",
                lines: [
                    "Erwähnen Sie Personen mit Namen, um sie zu benachrichtigen, auch in Räumen, aus denen sie wenige Mitteilungen erhalten. Greifen Sie im Notfall zum Telefon.",
                    "Wenn Sie alle in einem Raum benachrichtigen dürfen, können Sie mit dem Plus neben dem Eingabefeld eine Nachricht als dringend oder kritisch markieren. Sie kommt auch bei «Nicht stören» an.",
                    "Eine kritische Nachricht bleibt bei allen oben auf dem Bildschirm, bis sie «Verstanden» wählen. Sie sehen, wie viele bestätigt haben.",
                ],
            },
        ],
    },
    {
        id: "alerts",
        title: "Alarme",
        intro: "Ein Alarm verlangt eine Antwort. Wer ihn gesendet hat, sieht, wer noch nicht geantwortet hat.",
        sections: [
            {
                heading: "Auf einen Alarm antworten",
                lines: [
                    "Ein kritischer Alarm füllt den Bildschirm und ertönt auch bei «Nicht stören». Wählen Sie eine Antwort, auch wenn Sie nicht kommen können: Sonst werden Sie erinnert, und Ihre Stellvertretung wird womöglich alarmiert. «Ton aus» ist keine Antwort.",
                    "Bis zum Ende des Alarms können Sie Ihre Antwort unter «Alarme», «Meine Alarme» ändern. Übungen beginnen mit dem Wort ÜBUNG.",
                ],
            },
            {
                heading: "Aktualisierungen und Entwarnung",
                lines: [
                    "Aktualisierungen und die Entwarnung erreichen Sie auf denselben Wegen wie der Alarm, auch nach Ihrer Antwort. Die neueste Aktualisierung steht zuoberst. Ein bloss abgelaufener Alarm ist keine Entwarnung.",
                    "Ein stiller Alarm, etwa bei einer Bedrohung, erscheint ohne Ton und Vibration. Schalten Sie auch Ihr Telefon stumm, denn andere Nachrichten und Anrufe ertönen weiterhin.",
                    "Ist ein Alarm übersetzt, erhalten Sie ihn in der Sprache, die Sie in den Einstellungen gewählt haben.",
                ],
            },
            {
                heading: "Wenn Sie Hilfe brauchen",
                lines: [
                    "Fragt ein Alarm, ob Sie in Sicherheit sind, antworten Sie, dass Sie Hilfe brauchen. Die Einsatzleitung wird sofort alarmiert. Schreiben Sie danach, wo Sie sind: Gebäude, Stockwerk und Raum.",
                    "Sie sehen den Namen der Person, die übernimmt. Übernimmt niemand oder wird Ihre Antwort nicht bestätigt, wählen Sie den Notruf.",
                ],
            },
            {
                heading: "Am Telefon",
                lines: [
                    "Hören Sie zu und drücken Sie dann die Taste für Ihre Antwort. Abnehmen ist keine Antwort. Bestätigen Sie eine Aktualisierung oder die Entwarnung mit 1.",
                    "Ein gemeinsam genutztes Telefon fragt danach, wer antwortet. Wählen Sie Ihren Namen, oder 0, wenn er nicht genannt wird. Ihre Antwort gilt nicht für andere.",
                    "Haben Sie den Anruf verpasst, rufen Sie vom selben Telefon zurück, um Ihre Alarme zu hören und zu beantworten. Das geht, wenn Ihre Organisation es eingeschaltet hat.",
                ],
            },
            {
                heading: "Erreichbar sein",
                lines: [
                    "Alphorn ertönt nur, solange es geöffnet und Ihr Gerät nicht stummgeschaltet ist. Testen Sie unter «Alarme», «Meine Erreichbarkeit» den Ton und wählen Sie eine Stellvertretung. Wenn Ihre Organisation SMS sendet, tragen Sie dort auch Ihre Mobilnummer ein.",
                    "Alarme und Antworten sind nicht Ende-zu-Ende-verschlüsselt.",
                ],
            },
            {
                heading: "Einen Alarm senden",
                lines: [
                    "Wenn Sie Alarme senden dürfen, wählen Sie «Neuer Alarm» und eine Vorlage. Halten Sie bei einem kritischen Alarm die Schaltfläche zwei Sekunden gedrückt.",
                    "Wählen Sie «Aktualisierung senden», wenn sich die Lage ändert. Beenden Sie den Alarm, wenn sie vorbei ist: Alle erhalten dann die Entwarnung. Widerrufen Sie ihn, wenn er ein Irrtum war: Alle erfahren dann, dass er nicht mehr gilt.",
                ],
            },
        ],
    },
    {
        id: "approvals",
        title: "Freigaben",
        intro: "Ein Antrag, etwa für einen Einkauf, wird freigegeben, indem andere seinen Text auf ihren eigenen Geräten signieren.",
        sections: [
            {
                heading: "Bevor Sie beginnen",
                lines: [
                    "Öffnen Sie «Freigaben», «Schlüssel» und zeigen Sie die Seite den Schlüsselverantwortlichen persönlich. Diese legen fest, wer beantragen und wer freigeben darf.",
                ],
            },
            {
                heading: "Beantragen und entscheiden",
                lines: [
                    "Wählen Sie «Freigabe beantragen», eine Regel und einen verschlüsselten Chat mit den Personen, die freigeben. Den Text können Sie danach nicht mehr ändern.",
                    "Anträge an Sie stehen unter «Zu entscheiden». Lesen Sie den ganzen Text, bevor Sie signieren. Lehnt eine Person ab, ist der Antrag beendet.",
                ],
            },
            {
                heading: "Den Nachweis aufbewahren",
                lines: [
                    "Wählen Sie nach der Freigabe «Nachweis exportieren» und archivieren Sie die Datei. Damit kann die Revision ohne den Server prüfen, wer welchen Text freigegeben hat.",
                ],
            },
        ],
    },
    {
        id: "folder",
        title: "Notfallordner",
        intro: "Ihr eigenes Telefon oder Ihr Computer speichert Pläne, Checklisten und Nummern. So haben Sie sie auch, wenn der Server ausfällt.",
        sections: [
            {
                heading: "Den Ordner öffnen",
                lines: [
                    "Wählen Sie «Alarme», dann «Notfallordner». Tippen Sie auf eine Nummer, um anzurufen, oder wählen Sie «Drucken».",
                    "Das Datum oben zeigt, wie alt Ihre Kopie ist. Sie wird nur bei offener App aktualisiert. Öffnen Sie die App deshalb regelmässig.",
                    "Beim Abmelden wird der Ordner entfernt. Gemeinsam genutzte Computer speichern ihn nicht.",
                ],
            },
            {
                heading: "Ohne Verbindung antworten",
                lines: [
                    "Antworten, Hilferufe und Häkchen warten auf Ihrem Gerät. Lassen Sie die App offen: Sie sendet alles, sobald die Verbindung wieder steht.",
                    "Bis dahin zeigt ein roter Hinweis, dass noch niemand etwas erhalten hat. Rufen Sie die Notfallnummer an, wenn Sie Hilfe brauchen.",
                ],
            },
        ],
    },
];
