import type { Topic } from "../topic.ts";

export const topics: readonly Topic[] = [
    {
        id: "start",
        title: "Primi passi",
        intro: "Alphorn funziona nel browser. Non c’è nulla da installare.",
        sections: [
            {
                heading: "Accedere",
                lines: [
                    "Apri l’indirizzo Alphorn della tua organizzazione e inserisci nome utente e password.",
                    "Se hai ricevuto un link o un codice di invito, usalo prima per configurare il tuo account.",
                ],
            },
            {
                heading: "Su un computer condiviso",
                lines: [
                    "Seleziona una volta «Questo computer è condiviso»: il browser se lo ricorda. Lo schermo si blocca quando nessuno lo usa, ma gli allarmi suonano comunque.",
                    "Esci quando hai finito. Tutti i tuoi dati vengono così eliminati dal computer e i nuovi messaggi ti aspettano.",
                ],
            },
            {
                heading: "Installare l’app",
                lines: [
                    "Scegli «Installa» nel menu del browser. Alphorn si apre così in una finestra propria, anche offline.",
                ],
            },
        ],
    },
    {
        id: "talking",
        title: "Chat",
        intro: "Le tue chat sono a sinistra, la più recente in alto.",
        sections: [
            {
                heading: "Scrivere un messaggio",
                lines: [
                    "Seleziona la penna sopra l’elenco per scrivere a qualcuno o creare una stanza.",
                    "Premi Invio per inviare e Maiusc Invio per andare a capo. Scrivi *testo* per il grassetto, _testo_ per il corsivo e ~testo~ per il barrato.",
                ],
                picture: { name: "room", shows: "Una stanza con i messaggi e il campo di scrittura" },
            },
            {
                heading: "Che cosa significano i simboli",
                lines: [
                    "Un segno di spunta: il messaggio è stato inviato e salvato in modo sicuro. Due segni: qualcuno lo ha letto.",
                    "Un orologio: il messaggio attende su questo dispositivo e verrà inviato automaticamente. Una riga rossa: non è stato possibile inviarlo, con il motivo.",
                ],
            },
            {
                heading: "Annunci e stanze grandi",
                lines: [
                    "Quando crei una stanza, seleziona «Per gli annunci». Solo tu e i moderatori potete scrivere, e tutti possono leggere e reagire. Per far scrivere una persona, selezionala nei dettagli della stanza e assegnale il ruolo di moderatore.",
                    "In una grande stanza crittografata il primo messaggio richiede più tempo. Una barra mostra l’avanzamento. Puoi continuare a lavorare, ma lascia aperta la finestra.",
                    "Nelle stanze grandi i segni di spunta e le reazioni possono comparire dopo mezzo minuto.",
                ],
            },
            {
                heading: "Chiamare qualcuno",
                lines: [
                    "Seleziona il telefono sopra una chat. Tutti i dispositivi dell’altra persona squillano finché uno risponde.",
                    "Durante una chiamata, seleziona «Chat» per leggere e scrivere nel frattempo. M disattiva il microfono, V accende o spegne la videocamera e S condivide lo schermo.",
                ],
            },
            {
                heading: "Rispondere a una seconda chiamata",
                lines: [
                    "Un segnale acustico annuncia la seconda chiamata. Con «Metti in attesa e rispondi», la prima persona sente un tono e non sente più te. Con «Scambia» o «Riprendi» torni da lei.",
                ],
            },
            {
                heading: "Coinvolgere altre persone",
                lines: [
                    "«Chiama tutti» chiama un intero gruppo. In una chiamata a due, seleziona «Altro» e poi «Aggiungi una persona». La nuova persona non vede la vostra chat.",
                    "Se il centralino è collegato, chi conduce una riunione può selezionare «Consenti i telefoni» e «Chiama un telefono». Finché partecipa un telefono, il server e il centralino possono sentire la chiamata.",
                ],
            },
            {
                heading: "Se una chiamata si interrompe",
                lines: [
                    "Resta in linea: se la rete torna entro due minuti, la chiamata continua. Dopo aver ricaricato la pagina, seleziona «Rientra».",
                    "Bloccare un computer condiviso non chiude la chiamata. La schermata di blocco la mostra, e le nuove chiamate squillano anche lì.",
                ],
            },
            {
                heading: "Tenere qualcosa per dopo",
                lines: [
                    "Apri il menu di un messaggio e seleziona «Salva per dopo» o «Ricordamelo». Trovi entrambi sotto la tua foto, in «Messaggi salvati».",
                ],
            },
            {
                heading: "Meno interruzioni",
                lines: [
                    "Seleziona la tua foto per attivare «Non disturbare» o per dire che cosa stai facendo: «In sala operatoria fino alle 14:00».",
                    "Fai clic con il tasto destro su una chat per silenziarla, aggiungerla alle preferite o darle una priorità bassa.",
                    "Per scegliere le notifiche di una stanza, apri i suoi dettagli e seleziona «Notifiche».",
                ],
                picture: { name: "list", shows: "L’elenco delle chat" },
            },
            {
                heading: "Se una regola ferma il tuo messaggio",
                lines: [
                    "La tua organizzazione può avere regole, per esempio sui numeri di carta o dei pazienti. Questa app le controlla sul tuo dispositivo, prima dell’invio.",
                    "Ti mostra che cosa ha trovato. A seconda della regola puoi inviare comunque, indicare una motivazione, oppure devi modificare il messaggio.",
                    "I responsabili vedono i tentativi bloccati e le motivazioni, ma non il testo. Le altre app non controllano: usa la stessa attenzione anche lì.",
                ],
            },
        ],
    },
    {
        id: "finding",
        title: "Ricerca",
        intro: "Premi Ctrl K e digita qualche lettera per trovare una stanza, una persona o un comando.",
        sections: [
            {
                heading: "Messaggi",
                lines: [
                    "Premi Ctrl F per cercare nella stanza aperta o Ctrl Maiusc F per cercare ovunque. Seleziona un risultato per vederlo nella chat.",
                    "Solo il tuo dispositivo può cercare nelle stanze cifrate, perché il server non può leggerle. Seleziona «Includi i meno recenti» per andare più indietro.",
                ],
                picture: { name: "search", shows: "Risultati di ricerca con le parole trovate evidenziate" },
            },
            {
                heading: "Stanze e spazi",
                lines: [
                    "Seleziona il nome sopra l’elenco delle chat per vedere i tuoi spazi, oppure scegli «Esplora stanze» per trovarne di nuove. In alcune stanze puoi entrare subito, in altre devi chiedere.",
                ],
            },
        ],
    },
    {
        id: "nodes",
        title: "Quando sei offline",
        intro: "La tua organizzazione usa più server. Ognuno ha una copia completa dei tuoi messaggi.",
        sections: [
            {
                heading: "Un server si guasta",
                lines: [
                    "Alphorn si connette a un altro server in pochi secondi e mostra un breve messaggio. Non devi fare nulla.",
                    "Le cime sotto l’elenco delle chat rappresentano i server. Quella piena è la tua; una tratteggiata è offline.",
                ],
            },
            {
                heading: "Tutti i server sono offline",
                lines: [
                    "Puoi continuare a leggere e scrivere. I tuoi messaggi attendono su questo dispositivo e partono in ordine appena torni online.",
                    "In caso di urgenza usa il telefono.",
                ],
                picture: { name: "waiting", shows: "Messaggi in attesa e la riga che indica da quando sei offline" },
            },
        ],
    },
    {
        id: "keys",
        title: "Chiavi e dispositivi",
        intro: "Solo tu e le persone a cui scrivi potete leggere i messaggi cifrati. L’accesso li apre su qualsiasi computer.",
        sections: [
            {
                heading: "Aggiungere un dispositivo",
                lines: [
                    "Per il telefono, scegli «Aggiungi il mio telefono» nelle impostazioni e scansiona il codice. Se un’app chiede una chiave di recupero, la trovi in quella pagina. Non reimpostare le chiavi in un’app.",
                    "Accedi con la password o la passkey, oppure scegli «Accedi con il telefono» e scansiona il codice. I messaggi precedenti si aprono da soli.",
                    "Se Alphorn ti chiede di verificare il dispositivo, usane uno che hai già, la passphrase o la chiave di recupero.",
                ],
                picture: { name: "devices", shows: "I tuoi dispositivi nelle impostazioni" },
            },
            {
                heading: "La chiave di recupero",
                lines: [
                    "La chiave di recupero è una riserva facoltativa, utile se dimentichi la password. Conservala su carta o in un gestore di password e non inviarla mai in un messaggio.",
                    "Se niente apre più i tuoi messaggi, rivolgiti ai responsabili del recupero, se ci sono, oppure reimposta le chiavi. Un collega conferma poi una volta che sei tu e ti trasmette i messaggi precedenti.",
                ],
            },
            {
                heading: "Un messaggio non può essere decifrato",
                lines: [
                    "Alphorn richiede automaticamente la chiave mancante e mostra chi sta aspettando. La chiave arriva quando questa persona riapre Alphorn. Fino ad allora vede che non puoi leggere il messaggio.",
                ],
            },
        ],
    },
    {
        id: "urgent",
        title: "Messaggi urgenti",
        intro: "Segna un messaggio come urgente o critico quando deve essere visto subito.",
        sections: [
            {
                heading: "Raggiungere subito le persone",
                lines: [
                    "Menziona le persone per nome per avvisarle, anche nelle stanze da cui ricevono poche notifiche. In caso di emergenza usa il telefono.",
                    "Se puoi avvisare tutta la stanza, seleziona il più accanto al campo di scrittura per segnare un messaggio come urgente o critico. Arriva anche con «Non disturbare» attivo.",
                    "Un messaggio critico resta in alto sullo schermo di tutti finché non selezionano «Ho capito». Puoi vedere quanti lo hanno confermato.",
                ],
            },
        ],
    },
    {
        id: "alerts",
        title: "Allarmi",
        intro: "Un allarme ti chiede una risposta. Chi lo invia vede chi non ha ancora risposto.",
        sections: [
            {
                heading: "Rispondere a un allarme",
                lines: [
                    "Un allarme critico riempie lo schermo e suona, anche con «Non disturbare» attivo. Scegli una risposta, anche se non puoi venire: altrimenti ricevi dei solleciti e può essere allertato il tuo sostituto. «Silenzia» non è una risposta.",
                    "Finché l’allarme è in corso, puoi cambiare la risposta in «Allarmi», «I miei allarmi». Le esercitazioni iniziano con la parola ESERCITAZIONE.",
                ],
            },
            {
                heading: "Aggiornamenti e cessato allarme",
                lines: [
                    "Gli aggiornamenti e il cessato allarme ti arrivano per le stesse vie dell’allarme, anche dopo la tua risposta. L’aggiornamento più recente è in alto. Un allarme soltanto scaduto non significa che il pericolo è passato.",
                    "Un allarme silenzioso, ad esempio per una minaccia, compare senza suono né vibrazione. Silenzia anche il telefono, perché gli altri messaggi e le chiamate suonano ancora.",
                    "Se un allarme è tradotto, lo ricevi nella lingua che hai scelto nelle impostazioni.",
                ],
            },
            {
                heading: "Se hai bisogno di aiuto",
                lines: [
                    "Quando un allarme chiede se sei al sicuro, rispondi che hai bisogno di aiuto. I responsabili di turno vengono allertati subito. Poi scrivi dove sei: edificio, piano e locale.",
                    "Vedi il nome di chi se ne occupa. Se nessuno lo fa, o se la tua risposta non viene confermata, chiama il numero di emergenza.",
                ],
            },
            {
                heading: "Al telefono",
                lines: [
                    "Ascolta, poi premi il tasto della tua risposta. Alzare la cornetta non è una risposta. Conferma un aggiornamento o il cessato allarme con 1.",
                    "Un telefono condiviso chiede poi chi risponde. Scegli il tuo nome, oppure 0 se non viene proposto. La tua risposta non vale per i colleghi.",
                    "Se hai perso la chiamata, richiama dallo stesso telefono per ascoltare i tuoi allarmi e rispondere. Funziona se la tua organizzazione lo ha attivato.",
                ],
            },
            {
                heading: "Restare raggiungibili",
                lines: [
                    "Alphorn suona solo se è aperto e il dispositivo non è silenziato. In «Allarmi», «I miei recapiti» prova il suono e scegli un sostituto. Se la tua organizzazione invia SMS, inserisci lì anche il tuo numero di cellulare.",
                    "Gli allarmi e le risposte non sono cifrati end-to-end.",
                ],
            },
            {
                heading: "Inviare un allarme",
                lines: [
                    "Se puoi inviare allarmi, seleziona «Nuovo allarme» e un modello. Per un allarme critico, tieni premuto il pulsante per due secondi.",
                    "Scegli «Invia aggiornamento» se la situazione cambia. Termina l’allarme quando è risolta: tutti ricevono il cessato allarme. Revocalo se è stato un errore: a tutti viene chiesto di ignorarlo.",
                ],
            },
        ],
    },
    {
        id: "approvals",
        title: "Firme",
        intro: "I colleghi approvano una richiesta, per esempio un acquisto, firmandone il testo sui propri dispositivi.",
        sections: [
            {
                heading: "Prima di iniziare",
                lines: [
                    "Apri «Firme», «Chiavi» e mostra la pagina di persona a un responsabile delle chiavi. I responsabili decidono chi può chiedere e chi approva.",
                ],
            },
            {
                heading: "Chiedere e decidere",
                lines: [
                    "Seleziona «Chiedi approvazione», una regola e una chat cifrata con le persone che approvano. Dopo non potrai più modificare il testo.",
                    "Le richieste per te sono in «Da decidere». Leggi tutto il testo prima di firmare. Basta un rifiuto per chiudere la richiesta.",
                ],
            },
            {
                heading: "Conservare la prova",
                lines: [
                    "Quando la richiesta è approvata, seleziona «Esporta la prova» e archivia il file. Permette ai revisori di verificare, senza il server, chi ha approvato quale testo.",
                ],
            },
        ],
    },
    {
        id: "folder",
        title: "Cartella di emergenza",
        intro: "Il tuo telefono o computer personale salva piani, liste di controllo e numeri, così li hai anche quando il server non funziona.",
        sections: [
            {
                heading: "Aprire la cartella",
                lines: [
                    "Scegli «Allarmi», poi «Cartella di emergenza». Tocca un numero per chiamarlo, oppure scegli «Stampa».",
                    "La data in alto indica a quando risale la tua copia. Si aggiorna solo con l’app aperta, quindi aprila regolarmente.",
                    "Uscendo dall’account la cartella viene rimossa. I computer condivisi non la salvano.",
                ],
            },
            {
                heading: "Rispondere senza connessione",
                lines: [
                    "Risposte, richieste di aiuto e spunte restano in attesa sul tuo dispositivo. Lascia aperta l’app: le invia quando torna la connessione.",
                    "Fino ad allora un avviso rosso indica che nessuno le ha ricevute. Se ti serve aiuto, chiama il numero di emergenza.",
                ],
            },
        ],
    },
];
