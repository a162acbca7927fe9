import type { DutyTopics } from "../topic.ts";

export const topics: DutyTopics = {
    "send-alert": {
        title: "Inviare un allarme",
        intro: "Ti serve il diritto di inviare allarmi, assegnato da un amministratore.",
        steps: [
            "Apri {shell.alerts} › {alerts.new} e scegli un modello.",
            "Compila i campi, ad esempio il luogo. Ciò che scrivi non viene tradotto.",
            "Controlla i destinatari e quanti non sono raggiungibili. Per esercitarti attiva {alerts.drill}.",
            "Per un allarme critico tieni premuto il pulsante rosso per due secondi. Altrimenti premi il pulsante e conferma. Si apre il quadro della situazione.",
        ],
        pictureAlt: "Un nuovo allarme con i destinatari e il pulsante di invio",
        notes: [
            "Senza connessione un allarme non parte da solo più tardi. Se non viene confermato, invialo di nuovo dallo stesso modulo: nessuno viene allertato due volte.",
            "{alerts.testWithMe} invia un’esercitazione soltanto a te.",
            "Se la tua organizzazione ha più sedi, scegli {alerts.everybodyAtAllSites} per raggiungerle tutte. Se un collegamento è interrotto, la tua sede allerta direttamente quelle persone. Controlla allora chi non è stato raggiunto.",
        ],
    },
    board: {
        title: "Scoprire chi manca",
        intro: "Il quadro di un allarme mostra chi ha risposto, chi no e chi non è stato raggiunto.",
        steps: [
            "Apri {shell.alerts} e scegli l’allarme in cima all’elenco.",
            "Passa in rassegna le persone in {alerts.missing}. {alerts.stageHandedOver} significa che l’allarme potrebbe non essere arrivato.",
            "Chiamale o manda qualcuno. Annota l’esito con {alerts.enterAnswer}.",
            "Per avviare il passaggio successivo senza attendere, seleziona {alerts.escalate}.",
        ],
        pictureAlt: "Il quadro con le risposte e le persone che mancano",
        notes: [
            "{alerts.openMeeting} invia un link a tutti quelli che rispondono. {alerts.wall} mostra le cifre senza i nomi.",
        ],
    },
    "check-in": {
        title: "Chiedere se tutti sono al sicuro",
        intro: "La domanda viene ripetuta finché non hanno risposto tutti o l’allarme non termina.",
        steps: [
            "Invia un modello che pone questa domanda, come quello standard per l’evacuazione. Se scrivi tu l’allarme, seleziona {alerts.checkIn}.",
            "Nel quadro guarda prima {alerts.helpNeeded}: mostra chi ha bisogno di aiuto e il luogo che ha indicato.",
            "Le richieste di aiuto arrivano ai responsabili di turno come allarmi separati. Rispondi che te ne occupi tu: la persona vedrà il tuo nome.",
            "Cerca le persone elencate in {alerts.missing} prima di dare il cessato allarme.",
        ],
        notes: ["Il cessato allarme non chiude le richieste di aiuto. Terminale una per una."],
    },
    "end-alert": {
        title: "Aggiornare o terminare un allarme",
        intro: "Gli aggiornamenti e il cessato allarme arrivano anche a chi ha già risposto.",
        warning: "Quando un allarme scade, non viene dato il cessato allarme. Terminalo tu.",
        steps: [
            "Apri {shell.alerts} e scegli l’allarme.",
            "Se la situazione cambia, seleziona {alerts.sendUpdate}. Puoi farlo fino a dieci volte.",
            "Quando è tutto finito, seleziona {alerts.end}. Se era un falso allarme, seleziona invece {alerts.withdraw}.",
            "Controlla nel quadro chi non ha ricevuto la notizia e avvisalo in un altro modo.",
        ],
    },
    incident: {
        title: "Gestire un incidente",
        intro: "Un incidente comprende una stanza, dei ruoli, una lista di controllo e una cronologia. Alcuni allarmi ne aprono uno automaticamente.",
        steps: [
            "Apri {shell.alerts} › {alerts.incidents}. Scegli l’incidente, oppure {incidents.open} accanto a un modello.",
            "Verifica che ogni ruolo sia coperto e segui la lista di controllo.",
            "Seleziona regolarmente {incidents.postUpdate}. In caso di ritardo ricevi un promemoria.",
            "Alla fine seleziona {incidents.close} e scarica il rapporto. La chiusura è definitiva.",
        ],
        notes: [
            "Terminare un allarme non chiude il suo incidente.",
            "Senza connessione le spunte della lista restano in attesa sul dispositivo. Lascia aperto Alphorn.",
        ],
    },
    templates: {
        title: "Preparare un modello di allarme",
        intro: "Con un modello, chi invia deve solo compilare i campi. Ti serve il ruolo {alerts.planner}.",
        steps: [
            "Apri {shell.alerts} › {alerts.templates}. Scegli un modello oppure {alerts.fromScratch}.",
            "Scegli i destinatari e la gravità. I modelli standard vanno a tutti.",
            "Scrivi il testo e le risposte e controlla le traduzioni. Le parole tra parentesi graffe diventano campi da compilare.",
            "Alla voce {alerts.ifNoAnswer} scegli i canali e il tempo di attesa di ogni passaggio.",
            "Seleziona {alerts.save}. Se puoi inviare allarmi, prova il modello in {alerts.new} con {alerts.testWithMe}.",
        ],
        notes: [
            "Ognuno può cambiare il proprio reparto e la propria funzione. Per gli allarmi riservati scegli dei gruppi e disattiva i sostituti.",
        ],
    },
    roster: {
        title: "Importare un piano turni",
        intro: "Importa in un picchetto il file del tuo programma di pianificazione, così gli allarmi raggiungono chi è in servizio. Ti serve il ruolo {alerts.planner}.",
        warning:
            "Un file sostituisce i turni importati dalla sua prima alla sua ultima data. Crea un picchetto per ogni team.",
        steps: [
            "Apri {shell.alerts} › {alerts.onCall}. Se il picchetto esiste già, aprilo.",
            "Seleziona {rosters.import} e scegli un file Excel, CSV o iCalendar.",
            "Alla voce {rosters.yourSheet} controlla che cosa contiene ogni colonna. Inserisci gli orari di ogni sigla e chiarisci i nomi dubbi.",
            "Per un nuovo picchetto inserisci un nome e scegli la riserva, che è in servizio quando non c’è nessun altro.",
            "Controlla i turni in {rosters.result} e seleziona {onCall.publish}.",
        ],
        notes: [
            "Se qualcuno si ammala, apri il picchetto e seleziona {onCall.addOverride}. Per una semplice rotazione senza file usa {onCall.newRota}.",
        ],
    },
    "publish-folder": {
        title: "Pubblicare un piano di emergenza",
        intro: "Responsabili di turno, pianificatori e amministratori curano la cartella di emergenza.",
        warning: "La cartella non è cifrata end-to-end. Non inserirvi password né dati riservati.",
        steps: [
            "Apri {shell.alerts} › {link.folder} › {folder.manage}.",
            "Seleziona {folder.newItem} e inserisci un piano, una lista di controllo o dei numeri. Puoi allegare un PDF o un’immagine fino a 10 MB.",
            "Scegli i destinatari e seleziona {folder.publish}.",
            "Più tardi controlla nella stessa pagina chi non lo ha ancora e chiedigli di aprire Alphorn sul proprio dispositivo.",
        ],
        notes: ["Conserva anche una copia stampata."],
    },
};
