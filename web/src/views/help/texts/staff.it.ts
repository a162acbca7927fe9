import type { StaffTopics, Step } from "../topic.ts";

const OPEN_SETTINGS: Step = {
    computer: "Seleziona la tua foto in basso a sinistra, poi {shell.settings}.",
    phone: "Tocca {shell.you} in basso a destra.",
};

export const topics: StaffTopics = {
    outage: {
        title: "Continuare a lavorare durante un guasto",
        intro: "Se Alphorn è installato nel tuo edificio, chat, chiamate e allarmi funzionano anche senza Internet.",
        warning:
            "Non uscire dall’account. I messaggi e la cartella di emergenza verrebbero rimossi dal dispositivo e potresti non riuscire più ad accedere.",
        steps: [
            {
                computer: "Resta sulla rete della tua organizzazione.",
                phone: "Collegati al Wi-Fi della tua organizzazione. Mantieni la connessione anche se il telefono segnala che manca Internet.",
            },
            {
                computer:
                    "Lascia aperto Alphorn, alza il volume e fai clic una volta sulla pagina, così il browser consente l’audio.",
                phone: "Lascia Alphorn aperto sullo schermo, alza il volume e metti in carica il telefono.",
            },
            "Rispondi a ogni allarme, anche se non puoi venire.",
            "Se anche Alphorn è offline, trovi piani e numeri in {shell.alerts} › {link.folder}. Se è urgente, telefona o vai di persona.",
        ],
        notes: [
            "Senza Internet un iPhone bloccato non riceve notifiche, come la maggior parte degli altri telefoni.",
            "Se il solito accesso non funziona, usa una passkey o {signin.withPhone}, oppure chiedi un codice monouso al servizio informatico.",
        ],
    },
    alerts: {
        title: "Rispondere a un allarme",
        intro: "Un allarme richiede una risposta. Se è critico, occupa tutto lo schermo e suona anche con {notifications.quiet}.",
        steps: [
            "Leggi l’allarme. Un’esercitazione porta la scritta {alerts.drillMark}.",
            "Scegli una risposta, anche se non puoi venire. Altrimenti ricevi un sollecito e può essere allertato il tuo sostituto. {alerts.silence} non è una risposta.",
            "Segui gli aggiornamenti fino al cessato allarme. Se un allarme è soltanto scaduto, non significa che il pericolo sia passato.",
        ],
        pictureAlt: "Un allarme con i pulsanti di risposta",
        notes: [
            "Finché l’allarme è in corso, puoi cambiare risposta in {shell.alerts} › {alerts.inbox}.",
            "In {alerts.inbox} trovi anche gli altri messaggi di Alphorn, come un passaggio di consegne o una richiesta di firma.",
            "Senza connessione la risposta resta in attesa sul dispositivo e un avviso segnala che nessuno l’ha ricevuta. Parte solo se Alphorn è aperto.",
            "Un allarme silenzioso, ad esempio in caso di minaccia, non emette suoni. Silenzia anche il telefono, perché gli altri messaggi e le chiamate suonano comunque.",
            "Se l’allarme è tradotto, lo ricevi nella lingua scelta nelle impostazioni.",
        ],
    },
    "call-for-help": {
        title: "Segnalare se sei al sicuro",
        intro: "Durante un’evacuazione, un allarme può chiedere a tutti di dare notizie. Così i responsabili di turno vedono chi manca.",
        warning: "Se hai bisogno di aiuto e la risposta non parte o nessuno interviene, chiama il numero di emergenza.",
        steps: [
            "Se puoi, mettiti prima al sicuro.",
            "Rispondi che sei al sicuro, che hai bisogno di aiuto o che non sei sul posto. Una richiesta di aiuto allerta i responsabili di turno.",
            "Se hai bisogno di aiuto, indica edificio, piano e locale e seleziona {alerts.sendLocation}.",
            "Lascia aperto Alphorn. Vedrai il nome di chi interviene.",
        ],
    },
    "help-button": {
        title: "Chiamare aiuto da un computer",
        intro: "Un computer alla ricezione o in reparto può avere un pulsante per chiamare aiuto. Chiedi al servizio informatico se il tuo ce l’ha.",
        warning: "Se la finestra indica che la richiesta non è riuscita o non è ancora arrivata, telefona.",
        steps: [
            "Apri Alphorn per desktop dal menu del computer. Non serve accedere.",
            "Premi il pulsante per chiamare aiuto. L’allarme indica il luogo in cui ti trovi e lì non suona.",
            "La finestra mostra quante persone hanno accettato.",
        ],
        notes: [
            "La tua organizzazione può avere anche un numero di allarme. Chiamalo, di’ dove sei e che cosa è successo e resta in linea finché non senti che l’allarme è partito.",
        ],
    },
    "alerts-by-phone": {
        title: "Rispondere a un allarme al telefono",
        intro: "Se la tua organizzazione lo ha previsto, gli allarmi fanno squillare anche telefoni fissi, DECT e cellulari.",
        steps: [
            "Prendi la chiamata e ascolta.",
            "Premi la cifra della tua risposta. Alzare la cornetta non basta. Conferma un aggiornamento o il cessato allarme con 1.",
            "Un telefono condiviso chiede poi chi sta rispondendo. Scegli il tuo nome, oppure 0 se non viene proposto.",
        ],
        notes: [
            "Se hai perso la chiamata, richiama dallo stesso telefono. Funziona se la tua organizzazione lo ha attivato.",
            "Per rispondere a un SMS o a un’e-mail, apri il link che contiene. Non inoltrarlo: chi lo ha può rispondere al posto tuo.",
        ],
    },
    folder: {
        title: "Aprire la cartella di emergenza",
        intro: "Il tuo telefono o computer personale conserva piani, liste di controllo e numeri, così li hai anche se il server è fuori uso.",
        steps: [
            "Apri {shell.alerts} › {link.folder}.",
            "Controlla la data in alto: indica a quando risale la tua copia.",
            {
                computer: "Apri una voce. Seleziona {folder.print} per averla su carta.",
                phone: "Apri una voce. Tocca un numero per chiamarlo.",
            },
        ],
        pictureAlt: "La cartella di emergenza con piani e numeri di telefono",
        notes: [
            "La copia si aggiorna solo mentre Alphorn è aperto, quindi aprilo regolarmente.",
            "Se esci dall’account, la cartella viene rimossa. I computer condivisi non la conservano e le altre app, come Element X, non ce l’hanno.",
        ],
    },
    nodes: {
        title: "Scrivere offline",
        intro: "Quando Alphorn non raggiunge il server, una barra lo segnala. Puoi comunque leggere e cercare i messaggi su questo dispositivo.",
        warning:
            "Finché sei offline, nessuno riceve i tuoi messaggi né le tue risposte agli allarmi. Se è urgente, telefona.",
        steps: [
            { computer: "Controlla il cavo di rete o il Wi-Fi.", phone: "Controlla il Wi-Fi." },
            "Scrivi come al solito. Un orologio indica i messaggi in attesa.",
            "Lascia aperto Alphorn. Li invia in ordine appena torna la connessione.",
        ],
        pictureAlt: "Un messaggio in attesa e la barra che indica da quando sei offline",
        notes: ["Se la tua organizzazione ha più server e uno si guasta, Alphorn passa da solo a un altro."],
    },
    start: {
        title: "Accedere",
        intro: "Alphorn funziona nel browser. Non c’è nulla da installare.",
        steps: [
            "Apri l’indirizzo Alphorn della tua organizzazione.",
            "Se hai ricevuto un codice di invito, seleziona {signin.haveCode} e configura il tuo account. Un link di invito ti porta direttamente lì.",
            "Altrimenti inserisci nome utente e password e seleziona {signin.submit}, oppure usa il pulsante per l’account della tua organizzazione.",
            {
                computer:
                    "Per avere Alphorn in una finestra separata, installalo dal menu del browser, se questo lo consente.",
                phone: "Aggiungi Alphorn alla schermata Home dal menu del browser, o dal menu di condivisione su iPhone.",
            },
        ],
        notes: [
            "Se non riesci ad accedere, {signin.forgot} ti spiega come fare.",
            "In caso di guasto potresti ricevere un SMS con un link. Aprilo entro dieci minuti, sulla rete Wi-Fi indicata, e inserisci il nome utente o l’indirizzo e-mail di lavoro. Poi non uscire dall’account: il link funziona una sola volta.",
        ],
    },
    "shared-computer": {
        title: "Usare un computer condiviso",
        intro: "Su un computer condiviso Alphorn si blocca quando nessuno lo usa. Allarmi e chiamate suonano comunque e una chiamata in corso continua.",
        warning:
            "Se chiudi la finestra o esci dall’account, le bozze e i messaggi non inviati vengono eliminati. Aspetta che nessun messaggio mostri più l’orologio.",
        steps: [
            "Quando accedi, seleziona {signin.shared}. Il browser se lo ricorda.",
            "Se ti allontani, seleziona la tua foto in basso a sinistra, poi {shell.lock}.",
            "Quando hai finito, seleziona la tua foto, poi {shell.signOut}. I tuoi dati vengono rimossi dal computer e ritroverai i nuovi messaggi al prossimo accesso.",
        ],
        notes: [
            "Durante un guasto blocca lo schermo invece di uscire. Lo sblocco funziona anche offline.",
            "Gli altri tuoi dispositivi segnalano ogni accesso da un computer condiviso. Se non eri tu, seleziona {recovery.notMe}.",
        ],
    },
    "add-phone": {
        title: "Aggiungere il tuo telefono",
        intro: "Basta una scansione per accedere dal telefono e ritrovare i tuoi messaggi. Ti serve un computer su cui hai già effettuato l’accesso.",
        steps: [
            "Sul computer seleziona la tua foto in basso a sinistra, poi {shell.reach} › {shell.addPhone}.",
            "Scegli {security.phoneBrowser} o {security.phoneApp}. La cartella di emergenza c’è solo nel browser.",
            "Scansiona il codice con la fotocamera del telefono o in Element X. Se prima compare un codice per un certificato, segui le sue istruzioni.",
            "Inserisci sul computer le due cifre mostrate dal telefono e seleziona {security.allowDevice}. Non inserire mai cifre dettate da altri.",
            "Attiva le notifiche come indicato e invia una prova.",
        ],
        pictureAlt: "La pagina per aggiungere un telefono",
        notes: [
            "Senza computer, apri l’indirizzo Alphorn nel browser del telefono e accedi.",
            "Se un’app chiede la chiave di recupero, la trovi in {shell.addPhone}. Non reimpostare le chiavi nell’app.",
        ],
    },
    ringing: {
        title: "Far suonare il tuo dispositivo",
        intro: "Il tuo dispositivo personale può avvisarti di allarmi e chiamate anche quando Alphorn è chiuso.",
        steps: [
            OPEN_SETTINGS,
            "Apri {shell.reach}.",
            {
                computer:
                    "Attiva {notifications.whenClosed} e consenti le notifiche. Il browser deve restare in esecuzione.",
                phone: "Attiva {notifications.whenClosed} e consenti le notifiche. Su iPhone aggiungi prima Alphorn alla schermata Home e accedi da lì.",
            },
            {
                computer: "Seleziona {notifications.test}, chiudi la finestra e ascolta.",
                phone: "Tocca {notifications.test}, blocca il telefono e ascolta.",
            },
        ],
        notes: [
            "Queste notifiche suonano una sola volta e di solito richiedono Internet. Per Android seleziona {notifications.makeRing} › {notifications.loudCreate}: un allarme critico suonerà finché non reagisci.",
            "Su un computer condiviso il browser suona solo mentre Alphorn è aperto.",
        ],
    },
    reachable: {
        title: "Indicare i tuoi numeri e un sostituto",
        intro: "Se la tua organizzazione lo ha previsto, gli allarmi ti raggiungono anche con SMS e telefonate, senza alcuna app.",
        steps: [
            "Apri {shell.settings} › {shell.reach}.",
            "Compila il campo {alerts.mobile}, se è presente, e seleziona {alerts.save}.",
            "In {alerts.deputy}, indica con {alerts.chooseDeputy} chi può essere allertato se non rispondi.",
            "Controlla i tuoi numeri nell’elenco in alto.",
        ],
        notes: [
            "Indica il tuo telefono fisso o DECT nelle impostazioni, in {settings.profile} › {settings.extension}. Viene chiamato per primo.",
        ],
    },
    "pair-computer": {
        title: "Associare il tuo computer",
        intro: "Con Alphorn per desktop, allarmi e chiamate suonano senza browser. Lo installa il servizio informatico.",
        warning: "Non associare un computer condiviso: mostrerebbe i tuoi allarmi anche dopo l’uscita dall’account.",
        steps: [
            "Apri il programma dal menu del computer e scegli «Associa al mio account». Si apre il browser.",
            "Controlla che il browser e il programma mostrino lo stesso codice.",
            "Seleziona {ringing.pair}.",
        ],
        notes: ["Per rimuovere un computer, apri {shell.settings} › {shell.reach}."],
    },
    keys: {
        title: "Leggere i vecchi messaggi su un nuovo dispositivo",
        intro: "Di solito basta accedere per aprire i messaggi cifrati. In caso contrario, Alphorn ti chiede di verificare il dispositivo.",
        steps: [
            "Seleziona {security.confirmDevice}.",
            "Usa uno dei metodi proposti, ad esempio un altro dispositivo, la frase segreta o la chiave di recupero.",
            "Se non ne hai nessuno, rivolgiti ai responsabili del recupero, se ci sono, oppure seleziona {security.lost}. Così reimposti le chiavi e recuperi solo ciò che i colleghi ti trasmettono.",
        ],
        notes: [
            "La chiave di recupero è una riserva nel caso dimenticassi la password. Creala nelle impostazioni, in {settings.security}, e non inviarla mai in un messaggio.",
            "Se un singolo messaggio non si può decifrare, Alphorn ne richiede la chiave e mostra da chi la attende.",
            "Se un collega deve confermare la tua identità, seleziona {security.showOwnCode} e leggigli il codice, di persona o al telefono.",
        ],
    },
    "lost-device": {
        title: "Disconnettere un dispositivo smarrito",
        intro: "Fallo subito, da un qualsiasi altro dispositivo.",
        steps: [
            OPEN_SETTINGS,
            "Apri {settings.security}.",
            "Cerca il dispositivo in {settings.devices} e seleziona l’ultima icona della sua riga ({shell.signOut}).",
            "Avvisa il servizio informatico. I messaggi restano sul dispositivo finché non si ricollega.",
        ],
        pictureAlt: "Le tue chiavi e i tuoi dispositivi nelle impostazioni",
        notes: [
            "Se conteneva una passkey, rimuovi anche quella in {settings.account} › {security.openAccountPage}.",
            "Se il dispositivo è stato perso o rubato, o se qualcuno conosce la tua password, seleziona poi {settings.account} › {settings.renewKeys}. Conservi i tuoi messaggi.",
        ],
    },
    talking: {
        title: "Scrivere un messaggio",
        intro: "Puoi scrivere a una persona oppure, in una stanza, a un intero team.",
        steps: [
            "Apri {shell.chats} e scegli una chat. Per iniziarne una nuova, seleziona la penna sopra l’elenco.",
            "Scrivi il messaggio: *testo* per il grassetto, _testo_ per il corsivo e ~testo~ per il barrato.",
            {
                computer: "Premi Invio per inviare, o Maiusc+Invio per andare a capo.",
                phone: "Tocca il pulsante di invio accanto al campo di scrittura. Il tasto Invio della tastiera va a capo.",
            },
            {
                computer: "Per rispondere a un messaggio, passaci sopra con il mouse e seleziona {timeline.reply}.",
                phone: "Per rispondere a un messaggio, tienilo premuto e tocca {timeline.reply}.",
            },
        ],
        pictureAlt: "Una stanza con i messaggi e il campo di scrittura",
        notes: [
            "Una spunta: il messaggio è inviato. Due spunte: qualcuno lo ha letto. Un orologio: è in attesa su questo dispositivo. Se l’invio non riesce, il motivo compare in rosso.",
            "Per inviare un testo a un’ora precisa, scrivilo e seleziona l’orologio ({composer.later}).",
            "Nel menu di un messaggio trovi anche {saved.save} e {saved.remind}.",
            "Le regole della tua organizzazione possono fermare un messaggio, ad esempio se contiene un numero di carta. I responsabili della conservazione vedono i tentativi bloccati e le tue motivazioni, ma non il testo. Le altre app non applicano queste regole.",
        ],
    },
    "catching-up": {
        title: "Recuperare i messaggi dopo un’assenza",
        intro: "Ogni chat indica quanti messaggi non hai ancora letto. Una @ significa che qualcuno ti ha menzionato.",
        steps: [
            "Apri una chat. Si apre al primo messaggio non letto.",
            "Scorri verso il basso man mano che leggi. Per continuare, usa {timeline.nextMention} e {timeline.nextChat} sopra il campo del messaggio.",
            "Per vedere solo ciò che ti riguarda, seleziona {rooms.mentions} sopra l’elenco delle chat, poi un messaggio.",
        ],
        notes: [
            "Una matita indica che un messaggio è stato corretto dopo che l’avevi letto. Per raggiungerlo, usa {timeline.toCorrection} sopra il campo del messaggio.",
            "Un messaggio risulta letto quando è comparso sul tuo schermo, o quando ne è comparso uno successivo. Le risposte in un thread restano non lette finché non apri il thread.",
            "Un numero con un più, come 99+, significa che potrebbero essercene altri. Nei messaggi più vecchi di quella chat non sono state cercate le menzioni.",
            "Dopo le vacanze puoi scegliere {messages.readAll} nel menu {shell.chats}.",
        ],
    },
    rooms: {
        title: "Creare una stanza",
        intro: "Una stanza è una chat dedicata a un team o a un argomento.",
        steps: [
            "Apri {shell.chats}, seleziona la penna sopra l’elenco, poi {rooms.newRoom}.",
            "Inserisci un nome e invita le persone.",
            "Se dovete scrivere solo tu e i moderatori, scegli {rooms.announcements}.",
            "Seleziona {rooms.create}.",
        ],
        notes: [
            "Per trovare stanze esistenti, seleziona il titolo sopra l’elenco, poi {spaces.explore}.",
            "In una grande stanza cifrata il primo messaggio richiede più tempo: lascia aperta la finestra. Spunte e reazioni possono comparire dopo mezzo minuto.",
        ],
    },
    photos: {
        title: "Oscurare parte di una foto",
        intro: "Elimina nomi e volti prima che una foto lasci il tuo dispositivo.",
        steps: [
            {
                computer: "Seleziona il + nel campo di scrittura, poi {composer.attachFile}.",
                phone: "Tocca la fotocamera nel campo di scrittura vuoto, oppure il + e poi {composer.attachFile}.",
            },
            "Sulla foto allegata seleziona l’icona di ritaglio ({messages.editPhoto}).",
            "Traccia un’area e seleziona {messages.cover}. Ripeti per ogni area.",
            "Seleziona {messages.usePhoto} e inviala.",
        ],
        notes: [
            "Alphorn rimuove la posizione da foto e video, a meno che tu non invii gli originali. Se non ci riesce, ti avvisa.",
        ],
    },
    tables: {
        title: "Incollare una tabella",
        intro: "Una tabella presa da un foglio di calcolo o da una pagina web mantiene righe e colonne, ma non i colori.",
        steps: [
            "Copia la tabella. In una pagina web includi anche la riga che la precede.",
            {
                computer: "Fai clic nel campo di scrittura e premi Ctrl+V.",
                phone: "Tieni premuto il campo di scrittura e incolla.",
            },
            "Confronta l’anteprima con l’originale, soprattutto i numeri e il testo barrato.",
            "Se serve, correggi il testo o seleziona {messages.pastePlain}, poi invia.",
        ],
    },
    urgent: {
        title: "Inviare un messaggio urgente",
        intro: "I messaggi urgenti e critici vengono notificati anche con {notifications.quiet}. Ti serve il permesso di avvisare tutti nella stanza.",
        steps: [
            "Seleziona il + nel campo di scrittura.",
            "Scegli {composer.urgent} o {composer.critical}.",
            "Scrivi il messaggio e invialo.",
        ],
        notes: [
            "Un messaggio critico resta in cima allo schermo di ognuno finché non seleziona {timeline.understood}. Puoi vedere quanti hanno confermato.",
            "Per avvisare una sola persona, digita @ e il suo nome. Se il nome è ambiguo, il campo di scrittura lo segnala. In caso di emergenza, telefona.",
        ],
    },
    finding: {
        title: "Trovare un messaggio",
        intro: "Puoi cercare in tutte le tue chat.",
        steps: [
            {
                computer: "Premi Ctrl+F per cercare nella chat aperta, o Ctrl+Maiusc+F per cercare ovunque.",
                phone: "Apri {shell.chats} e tocca il campo di ricerca sopra l’elenco.",
            },
            {
                computer: "Digita qualche parola.",
                phone: "Digita qualche parola e tocca la riga per cercare nei messaggi.",
            },
            "Seleziona un risultato per vederlo nella sua chat.",
        ],
        pictureAlt: "Risultati di ricerca con le parole evidenziate",
        notes: [
            "Nelle chat cifrate è il tuo dispositivo a cercare. Seleziona {search.older} per andare più indietro.",
            "Sul computer, Ctrl+K ti porta a una stanza, una persona o un comando.",
        ],
    },
    quiet: {
        title: "Ridurre le interruzioni",
        intro: "Puoi sospendere le notifiche. Messaggi e allarmi urgenti o critici vengono notificati comunque.",
        steps: [
            OPEN_SETTINGS,
            "Apri {shell.reach}.",
            "In {notifications.quiet} scegli una durata o un orario quotidiano.",
            {
                computer:
                    "Per silenziare una sola chat, selezionala nell’elenco con il tasto destro e scegli una durata, per esempio {details.muteShift}.",
                phone: "Per silenziare una sola chat, tienila premuta nell’elenco e scegli una durata, per esempio {details.muteShift}.",
            },
        ],
        pictureAlt: "L’elenco delle chat",
    },
    privacy: {
        title: "Verificare chi può leggere una chat",
        intro: "I messaggi cifrati sono destinati ai membri della chat. La tua organizzazione può però archiviare o supervisionare una stanza, anche se cifrata.",
        steps: [
            "Apri i dettagli della chat. In {details.safety} vedi se è cifrata. Se non lo è, la tua organizzazione può leggerla.",
            "Guarda se c’è un avviso sopra i messaggi. In una stanza archiviata indica per quanto tempo sono conservati, anche se modificati o eliminati, e quanti custodi servono per aprirli.",
            "Se l’avviso dice {classes.supervised}, un programma controlla ogni nuovo messaggio e i revisori ne leggono alcuni.",
        ],
        notes: [
            "Allarmi, risposte, cronologie degli incidenti, consegne e cartella di emergenza non sono cifrati end-to-end. Il server sa inoltre chi scrive a chi, e quando.",
            "Chi entra nel tuo account può leggere i tuoi messaggi. Avvisa il servizio informatico se Alphorn segnala un accesso che non riconosci.",
        ],
    },
    calls: {
        title: "Chiamare qualcuno",
        intro: "Una chiamata squilla per 45 secondi sui dispositivi dell’altra persona.",
        steps: [
            "Apri la chat con la persona e seleziona l’icona del telefono in alto.",
            "Consenti l’uso del microfono, se il browser lo chiede.",
            {
                computer: "M disattiva il microfono, V accende o spegne la videocamera e S condivide lo schermo.",
                phone: "Tieni Alphorn in primo piano: se cambi app, il telefono può disattivare il microfono.",
            },
            "Seleziona {calls.leave} per chiudere la chiamata.",
        ],
        notes: [
            "Trovi le chiamate perse in {shell.calls}.",
            "Se arriva una seconda chiamata, seleziona {calls.holdAndAnswer}. Con {calls.swap} o {calls.resume} torni alla prima.",
            "Se cade la rete, resta in linea: la chiamata attende due minuti. Dopo aver ricaricato la pagina, seleziona {calls.rejoin}.",
        ],
    },
    "group-calls": {
        title: "Coinvolgere altri in una chiamata",
        intro: "In una stanza la chiamata non squilla da sola. Decidi tu quando chiamare gli altri.",
        steps: [
            "Durante la chiamata seleziona {calls.more}.",
            "In una stanza seleziona {callOthers.ringAll}. Funziona fino a 50 persone.",
            "In una chiamata a due seleziona invece {callOthers.add}. La nuova persona non vede la vostra chat.",
        ],
        notes: ["Una chiamata di gruppo continua finché non la lasci, anche se resti solo tu."],
    },
    meetings: {
        title: "Organizzare una riunione",
        intro: "Una riunione è una chiamata con un link. Se la tua organizzazione ammette ospiti, a loro non serve un account.",
        steps: [
            "Apri {shell.calls} › {meetings.new}.",
            "Se serve, aggiungi titolo, orario e colleghi. Il titolo non è cifrato end-to-end.",
            "Seleziona {meetings.create}, poi {meetings.copy}, e condividi il link.",
            "All’ora stabilita seleziona {calls.join}.",
            "Fai entrare gli ospiti in attesa con {meetings.admit}. Scrivono da soli il proprio nome, quindi verifica chi sono.",
        ],
        notes: ["Per modificare o annullare una riunione, aprila in {shell.calls}."],
    },
    telephones: {
        title: "Collegare un telefono a una riunione",
        intro: "Se il centralino è collegato, l’organizzatore può chiamare telefoni fissi, DECT e cellulari.",
        warning: "Finché partecipa un telefono, il server e il centralino possono sentire la chiamata.",
        steps: [
            "Nella riunione apri {meetings.people}.",
            "Attiva {telephones.allow}.",
            "Seleziona {telephones.call}, indica un numero o una persona e avvia la chiamata.",
            "Chi risponde preme 1 per partecipare.",
        ],
        notes: [
            "Se la riunione mostra un numero e un PIN, si può anche entrare telefonando. L’organizzatore deve ammettere chi chiama.",
            "Alphorn non chiama i numeri di emergenza. Per quelli usa un telefono.",
        ],
    },
    "ask-on-call": {
        title: "Scrivere a chi è in servizio",
        intro: "La tua domanda va al picchetto, non a una singola persona. Al cambio turno passa a chi subentra.",
        steps: [
            "Apri {shell.alerts} › {alerts.onCall}.",
            "Scegli {alerts.writeToDuty}. Se il pulsante manca, scegli il nome della persona in servizio.",
            "Scrivi la tua domanda oppure chiama.",
            "Quando hai la risposta, scegli {problems.markDone}.",
        ],
        notes: [
            "Se dopo cinque minuti nessuno ha letto la domanda, ricevi un messaggio. A quel punto puoi scegliere {problems.alert}.",
            "La riserva e chi ha i turni successivi possono leggere la chat.",
        ],
    },
    "take-over": {
        title: "Prendere le consegne",
        intro: "Se all’inizio del tuo turno c’è ancora qualcosa in sospeso, ricevi un messaggio.",
        steps: [
            "Apri {shell.alerts} › {alerts.problems}.",
            "Leggi le consegne, i problemi e le domande.",
            "Scegli {problems.takeOver}. Altrimenti dopo 15 minuti viene avvisata la riserva.",
        ],
        notes: [
            "Un problema resta aperto finché il dispositivo non segnala il ripristino o non scegli {problems.close}.",
        ],
    },
    "swap-shift": {
        title: "Scambiare un turno",
        intro: "Il turno resta tuo finché l’altra persona non accetta.",
        steps: [
            "Apri {shell.alerts} › {alerts.onCall} e scegli il tuo picchetto.",
            "Seleziona {onCall.askSwap}.",
            "Indica il tuo turno, chi dovrebbe coprirlo ed eventualmente un turno in cambio.",
            "Seleziona {onCall.sendRequest}. L’altra persona risponde nella stessa pagina, con {onCall.accept} o {onCall.decline}.",
        ],
        notes: ["Mentre sei in servizio, in {onCall.note} lasci indicazioni a chi ti dà il cambio."],
    },
    approvals: {
        title: "Chiedere un’approvazione",
        intro: "I colleghi approvano una richiesta firmandone il testo sul proprio dispositivo. Un’approvazione semplice non richiede preparativi.",
        steps: [
            "In una chat seleziona il + nel campo di scrittura, poi {composer.approval}.",
            "Se ti viene chiesta una regola, scegli {approvals.everyday}.",
            "Descrivi la richiesta e aggiungi fino a dieci persone. Tutte devono approvare entro sette giorni.",
            "Seleziona {approvals.signAndSend}. Dopo non potrai più modificare il testo.",
            "Ottenuta l’approvazione, seleziona {approvals.export} e conserva il file.",
        ],
        notes: [
            "Per i pagamenti usa una regola della tua organizzazione. Solo in quel caso devi prima mostrare di persona la pagina {shell.approvals} › {approvals.keys} a un responsabile delle chiavi.",
        ],
    },
    approve: {
        title: "Approvare o respingere una richiesta",
        intro: "La tua firma vale esattamente per il testo che vedi.",
        steps: [
            "Apri {shell.approvals} › {approvals.inbox} e scegli la richiesta.",
            "Leggi tutto il testo.",
            "Seleziona {approvals.approve} o {approvals.decline} e conferma. Basta un rifiuto per chiudere la richiesta.",
        ],
    },
};
