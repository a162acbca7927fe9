//! The words of messages about rotas, sources and the watcher.

use alphorn_model::alert::Language;

/// The texts of one language.
pub(crate) struct OnCallTexts {
    pub(crate) on_call: &'static str,
    pub(crate) on_duty: &'static str,
    pub(crate) note: &'static str,
    pub(crate) changed: &'static str,
    pub(crate) deleted: &'static str,
    pub(crate) nobody: &'static str,
    pub(crate) where_to_look: &'static str,
    pub(crate) swap_asked: &'static str,
    pub(crate) swap_accepted: &'static str,
    pub(crate) swap_cancelled: &'static str,
    pub(crate) silent: &'static str,
    pub(crate) resolved: &'static str,
    pub(crate) superseded: &'static str,
    pub(crate) down: &'static str,
    pub(crate) no_contact: &'static str,
    pub(crate) not_working: &'static str,
    pub(crate) watcher_refused: &'static str,
    pub(crate) recovered: &'static str,
}

impl OnCallTexts {
    pub(crate) const fn of(language: Language) -> &'static Self {
        language.choose([&ENGLISH, &GERMAN, &FRENCH, &ITALIAN])
    }
}

const ENGLISH: OnCallTexts = OnCallTexts {
    on_call: "On call",
    on_duty: "You are now on duty",
    note: "Handover note",
    changed: "Your shifts have changed",
    deleted: "This rota was deleted",
    nobody: "Nobody is on duty, so alerts go to the officers",
    where_to_look: "Open Alerts > On call in Alphorn.",
    swap_asked: "Request for a swap",
    swap_accepted: "Swap accepted",
    swap_cancelled: "This swap will not take place",
    silent: "No heartbeat",
    resolved: "The source reports that the problem is resolved.",
    superseded: "The source has too many newer alerts. The problem may persist.",
    down: "SERVER DOWN. No node responds, although its network does.",
    no_contact: "NO CONTACT. The watcher may itself be cut off. Please check the server.",
    not_working: "ALERTS AT RISK. The nodes that respond cannot process alerts.",
    watcher_refused: "NOT WATCHED. The server refuses the watcher. Please check its token.",
    recovered: "ALL CLEAR. The server responds and works.",
};

const GERMAN: OnCallTexts = OnCallTexts {
    on_call: "Bereitschaft",
    on_duty: "Ihr Dienst hat begonnen",
    note: "Übergabenotiz",
    changed: "Ihre Dienste wurden geändert",
    deleted: "Dieser Dienstplan wurde gelöscht",
    nobody: "Niemand hat Dienst, Alarme gehen deshalb an die Einsatzleitung",
    where_to_look: "Öffnen Sie in Alphorn Alarme > Bereitschaft.",
    swap_asked: "Anfrage für einen Diensttausch",
    swap_accepted: "Diensttausch angenommen",
    swap_cancelled: "Dieser Diensttausch kommt nicht zustande",
    silent: "Kein Lebenszeichen",
    resolved: "Die Quelle meldet, dass die Störung behoben ist.",
    superseded: "Die Quelle hat zu viele neuere Alarme. Die Störung besteht möglicherweise weiter.",
    down: "SERVER AUSGEFALLEN. Kein Knoten antwortet, obwohl sein Netz erreichbar ist.",
    no_contact: "KEIN KONTAKT. Möglicherweise ist der Wächter selbst vom Netz getrennt. Bitte prüfen Sie den Server.",
    not_working: "ALARMIERUNG GESTÖRT. Die erreichbaren Knoten können keine Alarme verarbeiten.",
    watcher_refused: "KEINE ÜBERWACHUNG. Der Server weist den Wächter ab. Bitte prüfen Sie dessen Token.",
    recovered: "ENTWARNUNG. Der Server antwortet und funktioniert.",
};

const FRENCH: OnCallTexts = OnCallTexts {
    on_call: "Astreinte",
    on_duty: "Votre astreinte a commencé",
    note: "Note de relève",
    changed: "Vos astreintes ont changé",
    deleted: "Ce planning a été supprimé",
    nobody: "Personne n’est d’astreinte, les alertes vont donc aux responsables",
    where_to_look: "Ouvrez Alertes > Astreinte dans Alphorn.",
    swap_asked: "Demande d’échange",
    swap_accepted: "Échange accepté",
    swap_cancelled: "Cet échange n’aura pas lieu",
    silent: "Aucun signe de vie",
    resolved: "La source signale que le problème est résolu.",
    superseded: "La source a trop d’alertes plus récentes. Le problème peut persister.",
    down: "SERVEUR EN PANNE. Aucun nœud ne répond, alors que son réseau est joignable.",
    no_contact: "AUCUN CONTACT. La sentinelle est peut-être elle-même isolée. Vérifiez le serveur.",
    not_working: "ALERTES PERTURBÉES. Les nœuds joignables ne peuvent pas traiter les alertes.",
    watcher_refused: "SURVEILLANCE INTERROMPUE. Le serveur refuse la sentinelle. Vérifiez son jeton.",
    recovered: "FIN D’ALERTE. Le serveur répond et fonctionne.",
};

const ITALIAN: OnCallTexts = OnCallTexts {
    on_call: "Reperibilità",
    on_duty: "Il tuo turno è iniziato",
    note: "Nota di consegna",
    changed: "I tuoi turni sono cambiati",
    deleted: "Questo piano turni è stato eliminato",
    nobody: "Nessuno è di turno, quindi gli allarmi vanno ai responsabili",
    where_to_look: "Apri Allarmi > Reperibilità in Alphorn.",
    swap_asked: "Richiesta di cambio turno",
    swap_accepted: "Cambio turno accettato",
    swap_cancelled: "Questo cambio turno non avrà luogo",
    silent: "Nessun segnale di vita",
    resolved: "La sorgente segnala che il problema è risolto.",
    superseded: "La sorgente ha troppi allarmi più recenti. Il problema potrebbe persistere.",
    down: "SERVER FUORI SERVIZIO. Nessun nodo risponde, anche se la sua rete è raggiungibile.",
    no_contact: "NESSUN CONTATTO. La sentinella potrebbe essere isolata. Controlla il server.",
    not_working: "ALLARMI A RISCHIO. I nodi raggiungibili non riescono a elaborare gli allarmi.",
    watcher_refused: "SORVEGLIANZA INTERROTTA. Il server rifiuta la sentinella. Controlla il suo token.",
    recovered: "CESSATO ALLARME. Il server risponde e funziona.",
};
