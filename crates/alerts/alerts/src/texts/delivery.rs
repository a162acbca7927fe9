//! The words about messages that could not be read or delivered.

use alphorn_model::alert::Language;

/// The texts of one language.
pub(crate) struct DeliveryTexts {
    pub(crate) unreadable: &'static str,
    pub(crate) request_refused: &'static str,
    pub(crate) callback_refused: &'static str,
    pub(crate) hint: &'static str,
    pub(crate) hint_text: &'static str,
    pub(crate) late_reply: &'static str,
    pub(crate) other_number: &'static str,
    pub(crate) gateway_failing: &'static str,
    pub(crate) site_failing: &'static str,
    pub(crate) session_ends: &'static str,
}

impl DeliveryTexts {
    pub(crate) const fn of(language: Language) -> &'static Self {
        language.choose([&ENGLISH, &GERMAN, &FRENCH, &ITALIAN])
    }
}

const ENGLISH: DeliveryTexts = DeliveryTexts {
    unreadable: "Unknown format",
    request_refused: "A request of this source was refused, so an alert may be missing",
    callback_refused: "A report of an SMS gateway was refused, so replies may be missing. Check the token in its callback URL.",
    hint: "NOT COUNTED",
    hint_text: "Your reply was passed on as a remark, not as an answer.",
    late_reply: "Arrived late, not counted",
    other_number: "From another number, not counted",
    gateway_failing: "Phones are not notified, because their push gateway fails. People affected",
    site_failing: "This alert is not getting through to another site",
    session_ends: "Your session ends within an hour, and this device then shows no alerts. Sign in again on it",
};

const GERMAN: DeliveryTexts = DeliveryTexts {
    unreadable: "Unbekanntes Format",
    request_refused: "Eine Anfrage dieser Quelle wurde abgelehnt, möglicherweise fehlt deshalb ein Alarm",
    callback_refused: "Eine Meldung eines SMS-Gateways wurde abgelehnt, möglicherweise fehlen deshalb Antworten. Prüfen Sie das Token in seiner Callback-URL.",
    hint: "NICHT GEZÄHLT",
    hint_text: "Ihre Nachricht wurde als Bemerkung weitergegeben, nicht als Antwort.",
    late_reply: "Verspätet eingetroffen, nicht gezählt",
    other_number: "Von einer anderen Nummer, nicht gezählt",
    gateway_failing: "Telefone werden nicht benachrichtigt, weil ihr Push-Gateway gestört ist. Betroffene Personen",
    site_failing: "Dieser Alarm erreicht einen anderen Standort nicht",
    session_ends: "Ihre Sitzung endet innerhalb einer Stunde. Danach zeigt dieses Gerät keine Alarme mehr. Melden Sie sich dort erneut an",
};

const FRENCH: DeliveryTexts = DeliveryTexts {
    unreadable: "Format inconnu",
    request_refused: "Une requête de cette source a été refusée, une alerte peut donc manquer",
    callback_refused: "Un rapport d’une passerelle SMS a été refusé, des réponses peuvent donc manquer. Vérifiez le jeton dans son URL de rappel.",
    hint: "NON PRIS EN COMPTE",
    hint_text: "Votre message a été transmis comme remarque, pas comme réponse.",
    late_reply: "Arrivée en retard, non prise en compte",
    other_number: "Envoyée d’un autre numéro, non prise en compte",
    gateway_failing: "Des téléphones ne sont plus notifiés, car leur passerelle push est en panne. Personnes concernées",
    site_failing: "Cette alerte ne parvient pas à un autre site",
    session_ends: "Votre session expire dans moins d’une heure et cet appareil n’affichera plus d’alertes. Reconnectez-vous sur cet appareil",
};

const ITALIAN: DeliveryTexts = DeliveryTexts {
    unreadable: "Formato sconosciuto",
    request_refused: "Una richiesta di questa fonte è stata rifiutata, quindi potrebbe mancare un allarme",
    callback_refused: "Un rapporto di un gateway SMS è stato rifiutato, quindi potrebbero mancare delle risposte. Controlla il token nel suo URL di callback.",
    hint: "NON CONTEGGIATO",
    hint_text: "Il messaggio è stato inoltrato come nota, non come risposta.",
    late_reply: "Arrivata in ritardo, non conteggiata",
    other_number: "Da un altro numero, non conteggiata",
    gateway_failing: "Alcuni telefoni non ricevono notifiche perché il loro gateway push non funziona. Persone interessate",
    site_failing: "Questo allarme non raggiunge un’altra sede",
    session_ends: "La sessione scade entro un’ora e questo dispositivo non mostrerà più allarmi. Accedi di nuovo dal dispositivo",
};
