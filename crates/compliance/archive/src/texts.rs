//! What the archive writes to people.

use alphorn_model::alert::Language;

/// The texts of one language. Words in braces are replaced.
pub(crate) struct Texts {
    pub(crate) name: &'static str,
    pub(crate) joined: &'static str,
    pub(crate) supervisor_name: &'static str,
    pub(crate) supervised: &'static str,
    pub(crate) own_key_missing: &'static str,
    pub(crate) key_missing: &'static str,
    pub(crate) archiver_silent: &'static str,
    pub(crate) shares_unproved: &'static str,
}

impl Texts {
    pub(crate) const fn of(language: Language) -> &'static Self {
        language.choose([&EN, &DE, &FR, &IT])
    }
}

const EN: Texts = Texts {
    name: "Archive",
    joined: "This room is archived. All messages are kept, also edited and deleted ones. Only {officers} officers together \
             can open encrypted messages.",
    supervisor_name: "Compliance (reads here)",
    supervised: "Compliance reads here. From now on, a program checks every message in this room, and reviewers read some of \
                 them. All messages are archived, also edited and deleted ones.",
    own_key_missing: "Your device {device} has sent messages in an archived room without giving the archive their key. \
                      The records managers can see this. Update the app, and let it send keys to unverified devices.",
    key_missing: "The archive lacks the key of messages that {sender} has sent from the device {device}.",
    archiver_silent: "The archiver does not fetch keys. Until it runs again, the keys of new messages are not archived.",
    shares_unproved: "Shares of the archive's key that were proved in the last year: {proved}. Opening the archive needs \
                      {officers}. Ask the officers to prove their shares.",
};

const DE: Texts = Texts {
    name: "Archiv",
    joined: "Dieser Raum wird archiviert. Alle Nachrichten werden aufbewahrt, auch bearbeitete und gelöschte. \
             Verschlüsselte Nachrichten können nur {officers} Beauftragte gemeinsam öffnen.",
    supervisor_name: "Compliance (liest mit)",
    supervised: "Compliance liest hier mit. Ab jetzt prüft ein Programm jede Nachricht in diesem Raum, und Prüfende lesen einen \
                 Teil davon. Alle Nachrichten werden archiviert, auch bearbeitete und gelöschte.",
    own_key_missing: "Ihr Gerät {device} hat in einem archivierten Raum Nachrichten gesendet, ohne dem Archiv deren \
                      Schlüssel zu geben. Die Verantwortlichen der Aufbewahrung sehen das. Aktualisieren Sie die App und \
                      erlauben Sie ihr, Schlüssel an nicht verifizierte Geräte zu senden.",
    key_missing: "Dem Archiv fehlt der Schlüssel zu Nachrichten, die {sender} vom Gerät {device} gesendet hat.",
    archiver_silent: "Der Archivierungsdienst holt keine Schlüssel ab. Bis er wieder läuft, werden die Schlüssel neuer \
                      Nachrichten nicht archiviert.",
    shares_unproved: "Im letzten Jahr nachgewiesene Anteile des Archivschlüssels: {proved}. Zum Öffnen des Archivs sind \
                      {officers} nötig. Bitten Sie die Beauftragten, ihre Anteile nachzuweisen.",
};

const FR: Texts = Texts {
    name: "Archives",
    joined: "Ce salon est archivé. Tous les messages sont conservés, même modifiés ou supprimés. Il faut {officers} \
             dépositaires réunis pour ouvrir les messages chiffrés.",
    supervisor_name: "Conformité (lit ce salon)",
    supervised: "La conformité lit ce salon. Désormais, un programme y analyse chaque message, et des personnes chargées du \
                 contrôle en lisent une partie. Tous les messages sont archivés, même modifiés ou supprimés.",
    own_key_missing: "Votre appareil {device} a envoyé des messages dans un salon archivé sans en transmettre la clé aux \
                      archives. Les responsables de la conservation le voient. Mettez l’application à jour et \
                      autorisez-la à envoyer des clés aux appareils non vérifiés.",
    key_missing: "Il manque aux archives la clé de messages envoyés par {sender} depuis l’appareil {device}.",
    archiver_silent: "Le service d’archivage ne récupère plus de clés. Tant qu’il est arrêté, les clés des nouveaux \
                      messages ne sont pas archivées.",
    shares_unproved: "Parts de la clé des archives attestées depuis un an\u{a0}: {proved}. Il en faut {officers} pour \
                      ouvrir les archives. Demandez aux dépositaires d’attester leur part.",
};

const IT: Texts = Texts {
    name: "Archivio",
    joined: "Questa stanza è archiviata. Tutti i messaggi vengono conservati, anche quelli modificati o eliminati. Per \
             aprire i messaggi cifrati servono {officers} custodi insieme.",
    supervisor_name: "Compliance (legge qui)",
    supervised: "La compliance legge questa stanza. D’ora in poi un programma controlla ogni messaggio, e i revisori ne leggono \
                 una parte. Tutti i messaggi vengono archiviati, anche quelli modificati o eliminati.",
    own_key_missing: "Il tuo dispositivo {device} ha inviato messaggi in una stanza archiviata senza trasmetterne la chiave \
                      all’archivio. I responsabili della conservazione lo vedono. Aggiorna l’app e consentile \
                      di inviare chiavi ai dispositivi non verificati.",
    key_missing: "All’archivio manca la chiave di messaggi che {sender} ha inviato dal dispositivo {device}.",
    archiver_silent: "Il servizio di archiviazione non ritira le chiavi. Finché è fermo, le chiavi dei nuovi messaggi non \
                      vengono archiviate.",
    shares_unproved: "Quote della chiave dell’archivio attestate nell’ultimo anno: {proved}. Per aprire l’archivio ne \
                      servono {officers}. Chiedi ai custodi di attestare la propria quota.",
};
