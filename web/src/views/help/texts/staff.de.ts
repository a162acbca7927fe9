import type { StaffTopics, Step } from "../topic.ts";

const OPEN_SETTINGS: Step = {
    computer: "Klicken Sie unten links auf Ihr Bild und dann auf {shell.settings}.",
    phone: "Tippen Sie unten rechts auf {shell.you}.",
};

export const topics: StaffTopics = {
    outage: {
        title: "Bei einem Ausfall weiterarbeiten",
        intro: "Läuft Alphorn bei Ihnen im Haus, funktionieren Chats, Anrufe und Alarme auch ohne Internet.",
        warning:
            "Melden Sie sich nicht ab. Sonst werden Ihre Nachrichten und der Notfallordner vom Gerät entfernt, und Sie können sich womöglich nicht wieder anmelden.",
        steps: [
            {
                computer: "Bleiben Sie mit dem Netz Ihrer Organisation verbunden.",
                phone: "Verbinden Sie sich mit dem WLAN Ihrer Organisation. Bleiben Sie verbunden, auch wenn das Handy meldet, es habe kein Internet.",
            },
            {
                computer:
                    "Lassen Sie Alphorn offen, stellen Sie den Ton laut und klicken Sie einmal in die Seite, damit der Browser Töne zulässt.",
                phone: "Lassen Sie Alphorn auf dem Bildschirm offen, stellen Sie den Ton laut und laden Sie das Handy auf.",
            },
            "Beantworten Sie jeden Alarm, auch wenn Sie nicht kommen können.",
            "Ist auch Alphorn offline, finden Sie Pläne und Telefonnummern unter {shell.alerts} › {link.folder}. Wenn es eilt, rufen Sie an oder gehen Sie vorbei.",
        ],
        notes: [
            "Ohne Internet erhält ein gesperrtes iPhone keine Benachrichtigungen, die meisten anderen Handys ebenso wenig.",
            "Fällt Ihre übliche Anmeldung aus, verwenden Sie einen Passkey oder {signin.withPhone}, oder bitten Sie die IT um einen Einmalcode.",
        ],
    },
    alerts: {
        title: "Auf einen Alarm antworten",
        intro: "Ein Alarm verlangt eine Antwort. Ein kritischer Alarm füllt den Bildschirm und ertönt auch bei {notifications.quiet}.",
        steps: [
            "Lesen Sie den Alarm. Eine Übung ist mit {alerts.drillMark} gekennzeichnet.",
            "Wählen Sie eine Antwort, auch wenn Sie nicht kommen können. Sonst werden Sie erinnert, und Ihre Stellvertretung wird womöglich alarmiert. {alerts.silence} ist keine Antwort.",
            "Achten Sie bis zur Entwarnung auf Aktualisierungen. Ist ein Alarm bloss abgelaufen, kann die Gefahr weiter bestehen.",
        ],
        pictureAlt: "Ein Alarm mit den Schaltflächen zum Antworten",
        notes: [
            "Bis zum Ende des Alarms können Sie Ihre Antwort unter {shell.alerts} › {alerts.inbox} ändern.",
            "Auch andere Nachrichten von Alphorn, etwa eine Übergabe oder eine Bitte um Freigabe, stehen unter {alerts.inbox}.",
            "Ohne Verbindung wartet Ihre Antwort auf dem Gerät, und ein Hinweis zeigt, dass sie noch niemand erhalten hat. Gesendet wird sie nur, solange Alphorn offen ist.",
            "Ein stiller Alarm, etwa bei einer Bedrohung, erscheint ohne Ton. Schalten Sie auch Ihr Handy stumm, denn andere Nachrichten und Anrufe klingeln weiterhin.",
            "Ist ein Alarm übersetzt, erhalten Sie ihn in der Sprache, die Sie in den Einstellungen gewählt haben.",
        ],
    },
    "call-for-help": {
        title: "Melden, ob Sie in Sicherheit sind",
        intro: "Bei einer Evakuierung kann ein Alarm alle nach ihrem Status fragen. So sieht die Einsatzleitung, wer fehlt.",
        warning:
            "Sie brauchen Hilfe, aber Ihre Antwort wird nicht gesendet oder niemand übernimmt? Rufen Sie die Notfallnummer an.",
        steps: [
            "Bringen Sie sich wenn möglich zuerst in Sicherheit.",
            "Antworten Sie, dass Sie in Sicherheit sind, Hilfe brauchen oder nicht vor Ort sind. Ein Hilferuf alarmiert die Einsatzleitung.",
            "Wenn Sie Hilfe brauchen, geben Sie Gebäude, Stockwerk und Raum ein und wählen Sie {alerts.sendLocation}.",
            "Lassen Sie Alphorn offen. Sie sehen den Namen der Person, die übernimmt.",
        ],
    },
    "help-button": {
        title: "Am Arbeitsplatz Hilfe rufen",
        intro: "Ein Computer am Empfang oder auf der Station kann eine Schaltfläche für den Hilferuf haben. Fragen Sie die IT, ob das bei Ihnen so ist.",
        warning:
            "Meldet das Fenster, der Hilferuf sei fehlgeschlagen oder noch nicht angekommen, greifen Sie zum Telefon.",
        steps: [
            "Öffnen Sie das Desktop-Programm Alphorn im Menü des Computers. Sie müssen sich nicht anmelden.",
            "Klicken Sie auf die Schaltfläche für den Hilferuf. Der Alarm nennt Ihren Ort und bleibt dort lautlos.",
            "Im Fenster sehen Sie, wie viele Personen zugesagt haben.",
        ],
        notes: [
            "Vielleicht hat Ihre Organisation auch eine Alarmnummer. Rufen Sie an, sagen Sie, wo Sie sind und was passiert ist, und bleiben Sie dran, bis Sie hören, dass der Alarm ausgelöst ist.",
        ],
    },
    "alerts-by-phone": {
        title: "Einen Alarm am Telefon beantworten",
        intro: "Wenn Ihre Organisation es eingerichtet hat, klingeln bei einem Alarm auch Tisch-, DECT- und Mobiltelefone.",
        steps: [
            "Nehmen Sie ab und hören Sie zu.",
            "Drücken Sie die Ziffer für Ihre Antwort. Abnehmen ist keine Antwort. Eine Aktualisierung oder die Entwarnung bestätigen Sie mit 1.",
            "Ein gemeinsam genutztes Telefon fragt anschliessend, wer antwortet. Wählen Sie Ihren Namen, oder 0, wenn er nicht genannt wird.",
        ],
        notes: [
            "Haben Sie den Anruf verpasst, rufen Sie vom selben Telefon zurück. Das geht, wenn Ihre Organisation es eingeschaltet hat.",
            "Auf eine SMS oder E-Mail antworten Sie über den Link darin. Leiten Sie ihn nicht weiter: Wer ihn hat, kann für Sie antworten.",
        ],
    },
    folder: {
        title: "Den Notfallordner öffnen",
        intro: "Ihr eigenes Handy oder Ihr Computer speichert Pläne, Checklisten und Nummern. So haben Sie sie auch, wenn der Server ausfällt.",
        steps: [
            "Öffnen Sie {shell.alerts} › {link.folder}.",
            "Prüfen Sie das Datum oben. Es zeigt, wie alt Ihre Kopie ist.",
            {
                computer: "Öffnen Sie einen Eintrag. Mit {folder.print} erhalten Sie ihn auf Papier.",
                phone: "Öffnen Sie einen Eintrag. Tippen Sie auf eine Nummer, um anzurufen.",
            },
        ],
        pictureAlt: "Der Notfallordner mit Plänen und Telefonnummern",
        notes: [
            "Ihre Kopie wird nur aktualisiert, solange Alphorn offen ist. Öffnen Sie es deshalb regelmässig.",
            "Beim Abmelden wird der Ordner entfernt. Gemeinsam genutzte Computer speichern ihn nicht, und in anderen Apps wie Element X gibt es ihn nicht.",
        ],
    },
    nodes: {
        title: "Ohne Verbindung schreiben",
        intro: "Erreicht Alphorn den Server nicht, erscheint ein Hinweis. Die Nachrichten auf diesem Gerät können Sie weiterhin lesen und durchsuchen.",
        warning:
            "Solange Sie offline sind, erhält niemand Ihre Nachrichten oder Ihre Antworten auf Alarme. Wenn es eilt, rufen Sie an.",
        steps: [
            { computer: "Prüfen Sie das Netzwerkkabel oder das WLAN.", phone: "Prüfen Sie das WLAN." },
            "Schreiben Sie wie gewohnt. Wartende Nachrichten erkennen Sie an der Uhr.",
            "Lassen Sie Alphorn offen. Es sendet die Nachrichten der Reihe nach, sobald die Verbindung wieder steht.",
        ],
        pictureAlt: "Eine wartende Nachricht und der Hinweis, seit wann Sie offline sind",
        notes: [
            "Betreibt Ihre Organisation mehrere Server und fällt einer aus, wechselt Alphorn von selbst zu einem anderen.",
        ],
    },
    start: {
        title: "Sich anmelden",
        intro: "Alphorn läuft im Browser. Sie müssen nichts installieren.",
        steps: [
            "Öffnen Sie die Alphorn-Adresse Ihrer Organisation.",
            "Haben Sie einen Einladungscode erhalten, wählen Sie {signin.haveCode} und richten Sie Ihr Konto ein. Ein Einladungslink führt direkt dorthin.",
            "Geben Sie sonst Benutzername und Passwort ein und wählen Sie {signin.submit}, oder verwenden Sie die Schaltfläche für das Konto Ihrer Organisation.",
            {
                computer:
                    "Für ein eigenes Fenster installieren Sie Alphorn über das Menü des Browsers, sofern er das anbietet.",
                phone: "Legen Sie Alphorn über das Menü des Browsers auf den Startbildschirm, auf dem iPhone über das Teilen-Menü.",
            },
        ],
        notes: [
            "Klappt die Anmeldung nicht, hilft {signin.forgot} weiter.",
            "Bei einem Ausfall erhalten Sie vielleicht eine SMS mit einem Link. Öffnen Sie ihn innerhalb von zehn Minuten im genannten WLAN und geben Sie Ihren Benutzernamen oder Ihre geschäftliche E-Mail-Adresse ein. Bleiben Sie danach angemeldet: Der Link funktioniert nur einmal.",
        ],
    },
    "shared-computer": {
        title: "Einen Computer gemeinsam nutzen",
        intro: "An einem gemeinsam genutzten Computer sperrt sich Alphorn, wenn niemand daran arbeitet. Alarme und Anrufe klingeln trotzdem, und ein Gespräch läuft weiter.",
        warning:
            "Wenn Sie das Fenster schliessen oder sich abmelden, werden Entwürfe und nicht gesendete Nachrichten gelöscht. Warten Sie, bis keine Nachricht mehr eine Uhr zeigt.",
        steps: [
            "Wählen Sie beim Anmelden {signin.shared}. Der Browser merkt es sich.",
            "Wenn Sie kurz weggehen, klicken Sie unten links auf Ihr Bild und dann auf {shell.lock}.",
            "Wenn Sie fertig sind, klicken Sie auf Ihr Bild und dann auf {shell.signOut}. Ihre Daten werden vom Computer entfernt, und neue Nachrichten warten auf Sie.",
        ],
        notes: [
            "Sperren Sie während eines Ausfalls den Bildschirm, statt sich abzumelden. Entsperren geht auch offline.",
            "Ihre anderen Geräte zeigen jede Anmeldung an einem gemeinsam genutzten Computer an. Waren Sie es nicht, wählen Sie {recovery.notMe}.",
        ],
    },
    "add-phone": {
        title: "Ihr Handy hinzufügen",
        intro: "Ein Scan genügt, und Ihr Handy ist samt früheren Nachrichten angemeldet. Sie brauchen dazu einen Computer, an dem Sie angemeldet sind.",
        steps: [
            "Klicken Sie am Computer unten links auf Ihr Bild und dann auf {shell.reach} › {shell.addPhone}.",
            "Wählen Sie {security.phoneBrowser} oder {security.phoneApp}. Den Notfallordner gibt es nur im Browser.",
            "Scannen Sie den Code mit der Kamera des Handys oder in Element X. Erscheint zuerst ein Code für ein Zertifikat, folgen Sie dessen Anleitung.",
            "Geben Sie am Computer die zwei Ziffern ein, die Ihr Handy zeigt, und wählen Sie {security.allowDevice}. Geben Sie nie Ziffern ein, die Ihnen jemand anderes nennt.",
            "Schalten Sie die Benachrichtigungen wie beschrieben ein und senden Sie einen Test.",
        ],
        pictureAlt: "Die Seite, auf der Sie ein Handy hinzufügen",
        notes: [
            "Ohne Computer öffnen Sie die Alphorn-Adresse im Browser des Handys und melden sich dort an.",
            "Fragt eine App nach dem Wiederherstellungsschlüssel, finden Sie ihn unter {shell.addPhone}. Setzen Sie Ihre Schlüssel nicht in der App zurück.",
        ],
    },
    ringing: {
        title: "Ihr Gerät klingeln lassen",
        intro: "Ihr eigenes Gerät kann Alarme und Anrufe auch melden, wenn Alphorn geschlossen ist.",
        steps: [
            OPEN_SETTINGS,
            "Öffnen Sie {shell.reach}.",
            {
                computer:
                    "Schalten Sie {notifications.whenClosed} ein und erlauben Sie Benachrichtigungen. Der Browser muss weiterlaufen.",
                phone: "Schalten Sie {notifications.whenClosed} ein und erlauben Sie Benachrichtigungen. Auf dem iPhone legen Sie Alphorn zuerst auf den Home-Bildschirm und melden sich dort an.",
            },
            {
                computer: "Wählen Sie {notifications.test}, schliessen Sie das Fenster und achten Sie auf den Ton.",
                phone: "Tippen Sie auf {notifications.test}, sperren Sie das Handy und achten Sie auf den Ton.",
            },
        ],
        notes: [
            "Diese Benachrichtigungen ertönen einmal und brauchen meist das Internet. Wählen Sie für Android {notifications.makeRing} › {notifications.loudCreate}: Ein kritischer Alarm klingelt dann, bis Sie reagieren.",
            "An einem gemeinsam genutzten Computer klingelt der Browser nur, solange Alphorn offen ist.",
        ],
    },
    reachable: {
        title: "Nummern und Stellvertretung eintragen",
        intro: "Wenn Ihre Organisation es eingerichtet hat, erreichen Alarme Sie auch per SMS und Anruf, ganz ohne App.",
        steps: [
            "Öffnen Sie {shell.settings} › {shell.reach}.",
            "Füllen Sie das Feld {alerts.mobile} aus, falls es angezeigt wird, und wählen Sie {alerts.save}.",
            "Bestimmen Sie unter {alerts.deputy} mit {alerts.chooseDeputy}, wer alarmiert werden kann, wenn Sie nicht antworten.",
            "Prüfen Sie Ihre Nummern oben in der Liste.",
        ],
        notes: [
            "Ihr Tisch- oder DECT-Telefon tragen Sie in den Einstellungen unter {settings.profile} › {settings.extension} ein. Es wird bei einem Alarm zuerst angerufen.",
        ],
    },
    "pair-computer": {
        title: "Ihren Computer koppeln",
        intro: "Mit Alphorn für den Desktop klingeln Alarme und Anrufe ohne Browser. Ihre IT installiert das Programm.",
        warning: "Koppeln Sie keinen gemeinsam genutzten Computer: Er würde Ihre Alarme auch nach dem Abmelden zeigen.",
        steps: [
            "Öffnen Sie das Programm im Menü des Computers und wählen Sie «Mit meinem Konto koppeln». Der Browser öffnet sich.",
            "Prüfen Sie, ob Browser und Programm denselben Code zeigen.",
            "Wählen Sie {ringing.pair}.",
        ],
        notes: ["Unter {shell.settings} › {shell.reach} entfernen Sie einen Computer wieder."],
    },
    keys: {
        title: "Frühere Nachrichten auf einem neuen Gerät lesen",
        intro: "Meist öffnet schon die Anmeldung Ihre verschlüsselten Nachrichten. Andernfalls bittet Alphorn Sie, das Gerät zu bestätigen.",
        steps: [
            "Wählen Sie {security.confirmDevice}.",
            "Nutzen Sie einen der angebotenen Wege, etwa ein anderes Gerät, Ihre Passphrase oder Ihren Wiederherstellungsschlüssel.",
            "Haben Sie nichts davon, fragen Sie die Wiederherstellungsbeauftragten, falls es solche gibt, oder wählen Sie {security.lost}. Das setzt Ihre Schlüssel zurück, und Sie erhalten nur wieder, was andere an Sie weitergeben.",
        ],
        notes: [
            "Der Wiederherstellungsschlüssel ist Ihre Reserve, falls Sie das Passwort vergessen. Erstellen Sie ihn in den Einstellungen unter {settings.security} und senden Sie ihn nie in einer Nachricht.",
            "Lässt sich eine einzelne Nachricht nicht entschlüsseln, fordert Alphorn den Schlüssel an und zeigt, auf wen es wartet.",
            "Muss jemand Ihre Identität bestätigen, wählen Sie {security.showOwnCode} und lesen Sie der Person den Code vor, persönlich oder am Telefon.",
        ],
    },
    "lost-device": {
        title: "Ein verlorenes Gerät abmelden",
        intro: "Tun Sie das sofort, von einem beliebigen anderen Gerät aus.",
        steps: [
            OPEN_SETTINGS,
            "Öffnen Sie {settings.security}.",
            "Suchen Sie das Gerät unter {settings.devices} und wählen Sie das letzte Symbol in seiner Zeile ({shell.signOut}).",
            "Informieren Sie die IT. Die Nachrichten bleiben auf dem Gerät, bis es sich wieder verbindet.",
        ],
        pictureAlt: "Ihre Schlüssel und Geräte in den Einstellungen",
        notes: [
            "War ein Passkey darauf, entfernen Sie auch diesen unter {settings.account} › {security.openAccountPage}.",
            "Wurde das Gerät verloren oder gestohlen oder kennt jemand Ihr Passwort, wählen Sie danach {settings.account} › {settings.renewKeys}. Ihre Nachrichten bleiben erhalten.",
        ],
    },
    talking: {
        title: "Eine Nachricht schreiben",
        intro: "Sie können einer Person schreiben oder in einem Raum einem ganzen Team.",
        steps: [
            "Öffnen Sie {shell.chats} und wählen Sie einen Chat. Einen neuen beginnen Sie mit dem Stift über der Liste.",
            "Schreiben Sie Ihre Nachricht: *Text* wird fett, _Text_ kursiv und ~Text~ durchgestrichen.",
            {
                computer: "Senden Sie mit Enter. Umschalt+Enter beginnt eine neue Zeile.",
                phone: "Tippen Sie neben dem Eingabefeld auf das Symbol zum Senden. Die Eingabetaste beginnt eine neue Zeile.",
            },
            {
                computer: "Um auf eine Nachricht zu antworten, zeigen Sie darauf und wählen Sie {timeline.reply}.",
                phone: "Um auf eine Nachricht zu antworten, halten Sie sie gedrückt und tippen Sie auf {timeline.reply}.",
            },
        ],
        pictureAlt: "Ein Raum mit Nachrichten und dem Eingabefeld",
        notes: [
            "Ein Häkchen heisst gesendet, zwei heissen von jemandem gelesen. Bei einer Uhr wartet die Nachricht auf diesem Gerät. Lässt sie sich nicht senden, steht der Grund in Rot dabei.",
            "Um einen Text zu einer bestimmten Zeit zu senden, schreiben Sie ihn und wählen Sie die Uhr ({composer.later}).",
            "Im Menü einer Nachricht finden Sie auch {saved.save} und {saved.remind}.",
            "Regeln Ihrer Organisation können eine Nachricht anhalten, etwa wegen einer Kartennummer. Die Verantwortlichen sehen blockierte Versuche und Ihre Begründungen, aber nicht den Text. Andere Apps prüfen diese Regeln nicht.",
        ],
    },
    "catching-up": {
        title: "Verpasste Nachrichten nachlesen",
        intro: "Jeder Chat zeigt, wie viele Nachrichten Sie noch nicht gelesen haben. Ein @ bedeutet, dass jemand Sie erwähnt hat.",
        steps: [
            "Öffnen Sie einen Chat. Er beginnt bei Ihrer ersten ungelesenen Nachricht.",
            "Scrollen Sie beim Lesen nach unten. Mit {timeline.nextMention} und {timeline.nextChat} über dem Eingabefeld kommen Sie weiter.",
            "Um nur zu sehen, was Sie betrifft, wählen Sie über der Chatliste {rooms.mentions} und dann eine Nachricht.",
        ],
        notes: [
            "Ein Stift bedeutet, dass eine Nachricht korrigiert wurde, nachdem Sie sie gelesen hatten. {timeline.toCorrection} über dem Eingabefeld führt zu ihr.",
            "Eine Nachricht gilt als gelesen, sobald sie oder eine spätere auf Ihrem Bildschirm war. Antworten in einem Thread bleiben ungelesen, bis Sie den Thread öffnen.",
            "Eine Zahl mit Pluszeichen, etwa 99+, bedeutet, dass es mehr sein können. Die älteren Nachrichten dieses Chats wurden nicht auf Erwähnungen geprüft.",
            "Nach den Ferien können Sie im Menü {shell.chats} den Eintrag {messages.readAll} wählen.",
        ],
    },
    rooms: {
        title: "Einen Raum erstellen",
        intro: "Ein Raum ist ein Chat für ein Team oder ein Thema.",
        steps: [
            "Öffnen Sie {shell.chats}, wählen Sie den Stift über der Liste und dann {rooms.newRoom}.",
            "Geben Sie einen Namen ein und laden Sie Personen ein.",
            "Sollen nur Sie und Ihre Moderatoren schreiben, wählen Sie {rooms.announcements}.",
            "Wählen Sie {rooms.create}.",
        ],
        notes: [
            "Bestehende Räume finden Sie über den Titel oberhalb der Liste, unter {spaces.explore}.",
            "In einem grossen verschlüsselten Raum dauert Ihre erste Nachricht länger. Lassen Sie das Fenster offen. Häkchen und Reaktionen erscheinen bis zu einer halben Minute später.",
        ],
    },
    photos: {
        title: "Teile eines Fotos schwärzen",
        intro: "Entfernen Sie Namen und Gesichter, bevor ein Foto Ihr Gerät verlässt.",
        steps: [
            {
                computer: "Wählen Sie das Plus beim Eingabefeld und dann {composer.attachFile}.",
                phone: "Tippen Sie im leeren Eingabefeld auf die Kamera, oder auf das Plus und dann auf {composer.attachFile}.",
            },
            "Wählen Sie beim angehängten Foto das Rahmensymbol ({messages.editPhoto}).",
            "Ziehen Sie einen Bereich auf und wählen Sie {messages.cover}. Wiederholen Sie das für jeden Bereich.",
            "Wählen Sie {messages.usePhoto} und senden Sie es.",
        ],
        notes: [
            "Alphorn entfernt den Aufnahmeort aus Fotos und Videos, ausser Sie senden Originale. Gelingt das nicht, werden Sie gewarnt.",
        ],
    },
    tables: {
        title: "Eine Tabelle einfügen",
        intro: "Eine Tabelle aus einer Tabellenkalkulation oder Webseite behält ihre Zeilen und Spalten, nicht aber ihre Farben.",
        steps: [
            "Kopieren Sie die Tabelle, auf einer Webseite samt der Zeile darüber.",
            {
                computer: "Klicken Sie ins Eingabefeld und drücken Sie Ctrl+V.",
                phone: "Halten Sie das Eingabefeld gedrückt und fügen Sie die Tabelle ein.",
            },
            "Vergleichen Sie die Vorschau mit dem Original, vor allem Zahlen und Durchgestrichenes.",
            "Korrigieren Sie wenn nötig den Text oder wählen Sie {messages.pastePlain}. Senden Sie dann die Nachricht.",
        ],
    },
    urgent: {
        title: "Eine dringende Nachricht senden",
        intro: "Dringende und kritische Nachrichten kommen auch bei {notifications.quiet} durch. Sie brauchen das Recht, alle im Raum zu benachrichtigen.",
        steps: [
            "Wählen Sie das Plus beim Eingabefeld.",
            "Wählen Sie {composer.urgent} oder {composer.critical}.",
            "Schreiben und senden Sie die Nachricht.",
        ],
        notes: [
            "Eine kritische Nachricht bleibt oben auf dem Bildschirm, bis man {timeline.understood} wählt. Sie sehen, wie viele bestätigt haben.",
            "Um eine einzelne Person zu benachrichtigen, tippen Sie @ und den Namen. Ist er nicht eindeutig, weist das Eingabefeld darauf hin. Greifen Sie im Notfall zum Telefon.",
        ],
    },
    finding: {
        title: "Eine Nachricht finden",
        intro: "Sie können alle Ihre Chats durchsuchen.",
        steps: [
            {
                computer: "Mit Ctrl+F suchen Sie im offenen Chat, mit Ctrl+Umschalt+F überall.",
                phone: "Öffnen Sie {shell.chats} und tippen Sie ins Suchfeld über der Liste.",
            },
            {
                computer: "Geben Sie ein paar Wörter ein.",
                phone: "Geben Sie ein paar Wörter ein und tippen Sie auf die Zeile für die Suche in Nachrichten.",
            },
            "Wählen Sie ein Ergebnis, um es im Chat zu sehen.",
        ],
        pictureAlt: "Suchergebnisse mit hervorgehobenen Wörtern",
        notes: [
            "Verschlüsselte Chats durchsucht Ihr Gerät selbst. Mit {search.older} suchen Sie weiter zurück.",
            "Am Computer springen Sie mit Ctrl+K zu einem Raum, einer Person oder einem Befehl.",
        ],
    },
    quiet: {
        title: "Ungestört arbeiten",
        intro: "Sie können Benachrichtigungen pausieren. Dringende und kritische Nachrichten und Alarme kommen trotzdem durch.",
        steps: [
            OPEN_SETTINGS,
            "Öffnen Sie {shell.reach}.",
            "Wählen Sie unter {notifications.quiet} eine Dauer oder tägliche Zeiten.",
            {
                computer:
                    "Soll nur ein Chat stumm sein, klicken Sie in der Liste mit der rechten Maustaste darauf und wählen Sie eine Dauer, etwa {details.muteShift}.",
                phone: "Soll nur ein Chat stumm sein, halten Sie ihn in der Liste gedrückt und wählen Sie eine Dauer, etwa {details.muteShift}.",
            },
        ],
        pictureAlt: "Die Liste der Chats",
    },
    privacy: {
        title: "Prüfen, wer mitlesen kann",
        intro: "Verschlüsselte Nachrichten sind für die Mitglieder eines Chats bestimmt. Ihre Organisation kann einen Raum aber archivieren oder beaufsichtigen, auch einen verschlüsselten.",
        steps: [
            "Öffnen Sie die Details des Chats. Unter {details.safety} steht, ob er verschlüsselt ist. Wenn nicht, kann Ihre Organisation ihn lesen.",
            "Achten Sie auf einen Hinweis über den Nachrichten. In einem archivierten Raum steht dort, wie lange sie aufbewahrt werden, auch bearbeitete und gelöschte, und wie viele Beauftragte sie gemeinsam öffnen können.",
            "Steht dort {classes.supervised}, prüft ein Programm jede neue Nachricht, und Prüfende lesen einen Teil davon.",
        ],
        notes: [
            "Alarme, Antworten, der Verlauf von Vorfällen, Übergabenotizen und der Notfallordner sind nicht Ende-zu-Ende-verschlüsselt. Der Server weiss zudem, wer wem wann schreibt.",
            "Wer in Ihr Konto gelangt, kann Ihre Nachrichten lesen. Informieren Sie die IT, wenn Alphorn eine Anmeldung zeigt, die nicht von Ihnen stammt.",
        ],
    },
    calls: {
        title: "Jemanden anrufen",
        intro: "Ein Anruf klingelt 45 Sekunden lang auf den Geräten der anderen Person.",
        steps: [
            "Öffnen Sie den Chat mit der Person und wählen Sie oben das Telefonsymbol.",
            "Erlauben Sie das Mikrofon, falls der Browser fragt.",
            {
                computer: "M schaltet das Mikrofon stumm, V die Kamera ein oder aus, und S teilt den Bildschirm.",
                phone: "Lassen Sie Alphorn im Vordergrund: Beim Wechsel in eine andere App kann das Handy das Mikrofon abschalten.",
            },
            "Mit {calls.leave} beenden Sie das Gespräch.",
        ],
        notes: [
            "Verpasste Anrufe stehen unter {shell.calls}.",
            "Klopft ein zweiter Anruf an, wählen Sie {calls.holdAndAnswer}. Mit {calls.swap} oder {calls.resume} kehren Sie zum ersten zurück.",
            "Fällt das Netz aus, bleiben Sie dran: Das Gespräch wartet zwei Minuten. Wählen Sie nach dem Neuladen der Seite {calls.rejoin}.",
        ],
    },
    "group-calls": {
        title: "Andere ins Gespräch holen",
        intro: "Ein Anruf in einem Raum klingelt nicht von selbst. Sie entscheiden, wann es bei den anderen klingelt.",
        steps: [
            "Wählen Sie während des Anrufs {calls.more}.",
            "Wählen Sie in einem Raum {callOthers.ringAll}. Das geht bei bis zu 50 Personen.",
            "Wählen Sie in einem Gespräch zu zweit stattdessen {callOthers.add}. Die neue Person sieht Ihren Chat nicht.",
        ],
        notes: ["Ein Gruppenanruf läuft, bis Sie ihn verlassen, auch wenn sonst niemand mehr da ist."],
    },
    meetings: {
        title: "Eine Besprechung abhalten",
        intro: "Eine Besprechung ist ein Anruf mit einem Link. Lässt Ihre Organisation Gäste zu, brauchen diese kein Konto.",
        steps: [
            "Öffnen Sie {shell.calls} › {meetings.new}.",
            "Ergänzen Sie nach Bedarf Titel, Zeit und Teilnehmende. Der Titel ist nicht Ende-zu-Ende-verschlüsselt.",
            "Wählen Sie {meetings.create}, dann {meetings.copy}, und geben Sie den Link weiter.",
            "Wählen Sie zur vereinbarten Zeit {calls.join}.",
            "Holen Sie wartende Gäste mit {meetings.admit} dazu. Gäste geben ihren Namen selbst ein. Prüfen Sie also, wer da ist.",
        ],
        notes: ["Um eine Besprechung zu ändern oder abzusagen, öffnen Sie sie unter {shell.calls}."],
    },
    telephones: {
        title: "Ein Telefon zur Besprechung zuschalten",
        intro: "Ist Ihre Telefonanlage angebunden, kann die Leitung der Besprechung Tisch-, DECT- und Mobiltelefone anrufen.",
        warning: "Solange ein Telefon teilnimmt, können Server und Telefonanlage mithören.",
        steps: [
            "Öffnen Sie in der Besprechung {meetings.people}.",
            "Schalten Sie {telephones.allow} ein.",
            "Wählen Sie {telephones.call}, geben Sie eine Nummer oder eine Person an und starten Sie den Anruf.",
            "Wer abnimmt, drückt die 1, um teilzunehmen.",
        ],
        notes: [
            "Zeigt die Besprechung eine Nummer und eine PIN, kann man sich auch einwählen. Die Leitung muss Anrufende einlassen.",
            "Alphorn wählt keine Notrufnummern. Verwenden Sie dafür ein Telefon.",
        ],
    },
    "ask-on-call": {
        title: "Den Diensthabenden schreiben",
        intro: "Ihre Frage geht immer an die Person, die gerade Dienst oder Pikett hat. Nach der Übergabe liegt sie bei der Ablösung.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.onCall}.",
            "Wählen Sie {alerts.writeToDuty}. Fehlt die Schaltfläche, wählen Sie den Namen der Person, die Dienst hat.",
            "Schreiben Sie Ihre Frage, oder rufen Sie an.",
            "Wenn Sie Ihre Antwort haben, wählen Sie {problems.markDone}.",
        ],
        notes: [
            "Hat nach fünf Minuten niemand Ihre Frage gelesen, erhalten Sie eine Nachricht. Sie können dann {problems.alert} wählen.",
            "Mitlesen können auch die Reserve und wer als Nächstes Dienst hat.",
        ],
    },
    "take-over": {
        title: "Einen Dienst übernehmen",
        intro: "Ist zu Beginn Ihres Dienstes noch etwas offen, erhalten Sie eine Nachricht.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.problems}.",
            "Lesen Sie die Notiz, die Störungen und die Fragen.",
            "Wählen Sie {problems.takeOver}. Sonst wird nach 15 Minuten die Reserve benachrichtigt.",
        ],
        notes: ["Eine Störung bleibt offen, bis das Gerät Entwarnung gibt oder Sie {problems.close} wählen."],
    },
    "swap-shift": {
        title: "Einen Dienst tauschen",
        intro: "Sie bleiben eingeteilt, bis die andere Person zusagt.",
        steps: [
            "Öffnen Sie {shell.alerts} › {alerts.onCall} und wählen Sie Ihren Dienstplan.",
            "Wählen Sie {onCall.askSwap}.",
            "Wählen Sie Ihren Dienst und die Person, die ihn übernehmen soll. Sie können im Gegenzug einen ihrer Dienste übernehmen.",
            "Wählen Sie {onCall.sendRequest}. Die andere Person antwortet auf derselben Seite mit {onCall.accept} oder {onCall.decline}.",
        ],
        notes: ["Während Ihres Dienstes hinterlassen Sie unter {onCall.note} Hinweise für Ihre Ablösung."],
    },
    approvals: {
        title: "Eine Freigabe beantragen",
        intro: "Andere geben Ihren Antrag frei, indem sie den Text auf ihren eigenen Geräten signieren. Eine einfache Freigabe braucht keine Vorbereitung.",
        steps: [
            "Wählen Sie in einem Chat das Plus beim Eingabefeld und dann {composer.approval}.",
            "Werden Sie nach einer Regel gefragt, wählen Sie {approvals.everyday}.",
            "Beschreiben Sie Ihr Anliegen und fügen Sie bis zu zehn Personen hinzu. Alle müssen innerhalb von sieben Tagen zustimmen.",
            "Wählen Sie {approvals.signAndSend}. Den Text können Sie danach nicht mehr ändern.",
            "Wählen Sie nach der Freigabe {approvals.export} und bewahren Sie die Datei auf.",
        ],
        notes: [
            "Verwenden Sie für Zahlungen eine Regel Ihrer Organisation. Nur dafür müssen Sie den Schlüsselverantwortlichen vorher persönlich die Seite {shell.approvals} › {approvals.keys} zeigen.",
        ],
    },
    approve: {
        title: "Über einen Antrag entscheiden",
        intro: "Ihre Signatur gilt genau für den Text, den Sie sehen.",
        steps: [
            "Öffnen Sie {shell.approvals} › {approvals.inbox} und wählen Sie den Antrag.",
            "Lesen Sie den ganzen Text.",
            "Wählen Sie {approvals.approve} oder {approvals.decline} und bestätigen Sie. Lehnt eine Person ab, ist der Antrag beendet.",
        ],
    },
};
