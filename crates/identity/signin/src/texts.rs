//! The texts of the pages, in English, German, French and Italian.

use alphorn_model::alert::Language;
use serde::{Deserialize, Serialize};

/// The languages with their tags and their own names.
pub(crate) const LANGUAGES: [(Language, &str, &str); 4] = [
    (Language::En, "en", "English"),
    (Language::De, "de", "Deutsch"),
    (Language::Fr, "fr", "Français"),
    (Language::It, "it", "Italiano"),
];

macro_rules! texts {
    ($($name:ident: $en:literal, $de:literal, $fr:literal, $it:literal;)*) => {
        /// A text. `{}` stands for a value.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        pub(crate) enum Text { $($name,)* }

        impl Text {
            pub(crate) const fn in_language(self, language: Language) -> &'static str {
                match self {
                    $(Self::$name => match language {
                        Language::En => $en,
                        Language::De => $de,
                        Language::Fr => $fr,
                        Language::It => $it,
                    },)*
                }
            }
        }
    };
}

texts! {
    SignIn: "Sign in", "Anmelden", "Se connecter", "Accedi";
    Username: "Username", "Benutzername", "Nom d’utilisateur", "Nome utente";
    Password: "Password", "Passwort", "Mot de passe", "Password";
    Language: "Language", "Sprache", "Langue", "Lingua";
    Continue: "Continue", "Weiter", "Continuer", "Continua";
    Back: "Back", "Zurück", "Retour", "Indietro";
    Cancel: "Cancel", "Abbrechen", "Annuler", "Annulla";
    Done: "Done", "Fertig", "Terminé", "Fatto";
    Saved:
        "Your change has been saved.",
        "Die Änderung wurde gespeichert.",
        "La modification a été enregistrée.",
        "La modifica è stata salvata.";
    Code: "Code", "Code", "Code", "Codice";
    QrCode: "QR code", "QR-Code", "Code QR", "Codice QR";
    Account: "Account", "Konto", "Compte", "Account";
    Device: "Device", "Gerät", "Appareil", "Dispositivo";
    ClosePage:
        "You can close this page and return to your app.",
        "Sie können diese Seite schliessen und zur App zurückkehren.",
        "Vous pouvez fermer cette page et revenir à l’application.",
        "Puoi chiudere questa pagina e tornare all’app.";
    ProveFirst:
        "First confirm that it’s you.",
        "Bestätigen Sie zuerst, dass Sie es sind.",
        "Confirmez d’abord votre identité.",
        "Prima conferma la tua identità.";
    NoName:
        "Your organisation’s sign-in did not send your name, so no account was created. Please tell your administrator.",
        "Die Anmeldung Ihrer Organisation hat Ihren Namen nicht übermittelt, deshalb wurde kein Konto erstellt. Bitte informieren Sie die Administration.",
        "Le service de connexion n’a pas transmis votre nom, aucun compte n’a donc été créé. Veuillez en informer l’administration.",
        "Il servizio di accesso non ha trasmesso il tuo nome, quindi non è stato creato alcun account. Informa l’amministrazione.";
    PasswordExpired:
        "You have to change your password first. Change it on a computer at work, then sign in with the new one.",
        "Sie müssen zuerst Ihr Passwort ändern. Ändern Sie es an einem Arbeitscomputer und melden Sie sich dann mit dem neuen an.",
        "Vous devez d’abord changer votre mot de passe. Changez-le sur un ordinateur professionnel, puis connectez-vous avec le nouveau.",
        "Devi prima cambiare la password. Cambiala su un computer di lavoro, poi accedi con quella nuova.";
    LogonRestricted:
        "Your password is correct, but your organisation does not let you sign in at this time or from here.",
        "Ihr Passwort stimmt, aber Ihre Organisation erlaubt die Anmeldung zu dieser Zeit oder von hier aus nicht.",
        "Votre mot de passe est correct, mais votre organisation n’autorise pas la connexion à cette heure ou depuis cet endroit.",
        "La password è corretta, ma la tua organizzazione non consente l’accesso a quest’ora o da qui.";
    CredentialsRefused:
        "Nobody can sign in with {}: renew the secret or certificate",
        "Niemand kann sich mit {} anmelden: Erneuern Sie das Secret oder Zertifikat",
        "Personne ne peut se connecter avec {}\u{a0}: renouvelez le secret ou le certificat",
        "Nessuno può accedere con {}: rinnova il segreto o il certificato";
    ContinueWith: "Continue with {}", "Weiter mit {}", "Continuer avec {}", "Continua con {}";
    OtherWays:
        "Other ways to sign in",
        "Andere Anmeldemöglichkeiten",
        "Autres moyens de connexion",
        "Altri modi per accedere";
    UsePasskey: "Use a passkey", "Passkey verwenden", "Utiliser une clé d’accès", "Usa una passkey";
    UseOtherDevice:
        "Confirm on another device",
        "Auf einem anderen Gerät bestätigen",
        "Confirmer sur un autre appareil",
        "Conferma su un altro dispositivo";
    UseOfficerCode:
        "Use a one-time code",
        "Einmalcode verwenden",
        "Utiliser un code à usage unique",
        "Usa un codice monouso";
    ConfirmInWebClient:
        "I’m signed in to Alphorn in this browser",
        "Ich bin in diesem Browser bei Alphorn angemeldet",
        "Alphorn est déjà ouvert dans ce navigateur",
        "Ho già effettuato l’accesso ad Alphorn in questo browser";
    OneTimeCode: "One-time code", "Einmalcode", "Code à usage unique", "Codice monouso";
    OfficerCodeHint:
        "An administrator or duty officer can give you a code. It works once, for 15 minutes.",
        "Ein Admin oder die diensthabende Person kann Ihnen einen Code geben. Er gilt einmal und 15 Minuten lang.",
        "Un administrateur ou le responsable de garde peut vous donner un code. Il est valable une fois, pendant \
         15 minutes.",
        "Un amministratore o il responsabile di turno può darti un codice. Vale una sola volta, per 15 minuti.";
    OtherDeviceHint:
        "Scan this on a device where Alphorn is signed in, or enter the code in its settings, under your devices.",
        "Scannen Sie dies mit einem Gerät, auf dem Sie bei Alphorn angemeldet sind, oder geben Sie den Code dort \
         in den Einstellungen bei Ihren Geräten ein.",
        "Scannez ceci avec un appareil connecté à Alphorn, ou saisissez le code dans ses paramètres, sous vos \
         appareils.",
        "Scansiona il codice con un dispositivo connesso ad Alphorn, oppure inseriscilo nelle sue impostazioni, \
         sotto i tuoi dispositivi.";
    HaveConfirmed: "I have confirmed it", "Ich habe bestätigt", "J’ai confirmé", "Ho confermato";
    NotConfirmedYet:
        "The other device hasn’t confirmed yet.",
        "Das andere Gerät hat noch nicht bestätigt.",
        "L’autre appareil n’a pas encore confirmé.",
        "L’altro dispositivo non ha ancora confermato.";
    CreateAccount: "Create account", "Konto erstellen", "Créer un compte", "Crea un account";
    HaveAccount:
        "I already have an account",
        "Ich habe bereits ein Konto",
        "J’ai déjà un compte",
        "Ho già un account";
    InvitationCode: "Invitation code", "Einladungscode", "Code d’invitation", "Codice di invito";
    NewPassword:
        "New password (at least {} characters)",
        "Neues Passwort (mindestens {} Zeichen)",
        "Nouveau mot de passe (au moins {} caractères)",
        "Nuova password (almeno {} caratteri)";
    RepeatPassword: "Confirm password", "Passwort bestätigen", "Confirmer le mot de passe", "Conferma la password";
    Welcome: "Welcome", "Willkommen", "Bienvenue", "Ti diamo il benvenuto";
    FirstVisit:
        "No account here is connected with {} yet.",
        "Mit {} ist hier noch kein Konto verbunden.",
        "Aucun compte n’est encore associé à {}.",
        "Nessun account è ancora collegato a {}.";
    NewAccountWillBe:
        "Your new account will be {}.",
        "Ihr neues Konto heisst {}.",
        "Votre nouveau compte sera {}.",
        "Il tuo nuovo account sarà {}.";
    AskAdministrator:
        "If you have no account, ask an administrator for one.",
        "Wenn Sie kein Konto haben, wenden Sie sich an einen Admin.",
        "Si vous n’avez pas de compte, demandez-en un à un administrateur.",
        "Se non hai un account, chiedilo a un amministratore.";
    JoinSignIn:
        "Sign in to the account that you want to connect.",
        "Melden Sie sich bei dem Konto an, das Sie verbinden möchten.",
        "Connectez-vous au compte que vous souhaitez associer.",
        "Accedi all’account che vuoi collegare.";
    JoinTitle:
        "Connect these accounts?",
        "Diese Konten verbinden?",
        "Associer ces comptes ?",
        "Collegare questi account?";
    JoinHint:
        "Connect them only if both are yours. The first one will then sign you in to the second.",
        "Verbinden Sie sie nur, wenn beide Ihnen gehören. Mit dem ersten melden Sie sich danach beim zweiten an.",
        "Ne les associez que si les deux vous appartiennent. Le premier permettra ensuite de se connecter au \
         second.",
        "Collegali solo se sono entrambi tuoi. Il primo permetterà poi di accedere al secondo.";
    Connect: "Connect", "Verbinden", "Associer", "Collega";
    DoNotConnect: "Don’t connect", "Nicht verbinden", "Ne pas associer", "Non collegare";
    ConnectWith: "Connect with {}", "Mit {} verbinden", "Associer à {}", "Collega a {}";
    ConnectedWith: "Connected with {}", "Mit {} verbunden", "Associé à {}", "Collegato a {}";
    SecondStep:
        "Two-step verification",
        "Bestätigung in zwei Schritten",
        "Validation en deux étapes",
        "Verifica in due passaggi";
    SecondStepHint:
        "With a passkey or an authenticator app, your password alone is no longer enough. A passkey also signs \
         you in on its own.",
        "Mit einem Passkey oder einer Authenticator-App genügt Ihr Passwort allein nicht mehr. Mit einem Passkey \
         können Sie sich auch direkt anmelden.",
        "Avec une clé d’accès ou une application d’authentification, le mot de passe seul ne suffit plus. Une clé \
         d’accès permet aussi de se connecter directement.",
        "Con una passkey o un’app di autenticazione, la sola password non basta più. Con una passkey puoi anche \
         accedere direttamente.";
    SecondStepRequired:
        "Your organisation requires a passkey or an authenticator app for this account.",
        "Ihre Organisation verlangt für dieses Konto einen Passkey oder eine Authenticator-App.",
        "Votre organisation exige une clé d’accès ou une application d’authentification pour ce compte.",
        "La tua organizzazione richiede una passkey o un’app di autenticazione per questo account.";
    EnterTotp:
        "Enter the six-digit code from your authenticator app.",
        "Geben Sie den sechsstelligen Code aus Ihrer Authenticator-App ein.",
        "Saisissez le code à six chiffres de votre application d’authentification.",
        "Inserisci il codice di sei cifre della tua app di autenticazione.";
    EnterRecoveryCode:
        "Lost your phone? Enter a recovery code, or a one-time code from an administrator.",
        "Handy verloren? Geben Sie einen Ersatzcode oder einen Einmalcode von einem Admin ein.",
        "Téléphone perdu ? Saisissez un code de secours, ou un code à usage unique remis par un administrateur.",
        "Hai perso il telefono? Inserisci un codice di riserva o un codice monouso ricevuto da un amministratore.";
    Passkey: "Passkey", "Passkey", "Clé d’accès", "Passkey";
    Totp: "Authenticator app", "Authenticator-App", "Application d’authentification", "App di autenticazione";
    AddPasskey: "Add a passkey", "Passkey hinzufügen", "Ajouter une clé d’accès", "Aggiungi una passkey";
    AddTotp:
        "Add an authenticator app",
        "Authenticator-App hinzufügen",
        "Ajouter une application d’authentification",
        "Aggiungi un’app di autenticazione";
    TotpHint:
        "Scan this with your authenticator app, or enter the key there. Then enter the code that the app shows.",
        "Scannen Sie dies mit Ihrer Authenticator-App oder geben Sie dort den Schlüssel ein. Geben Sie dann den \
         Code ein, den die App anzeigt.",
        "Scannez ceci avec votre application d’authentification, ou saisissez-y la clé. Saisissez ensuite le code \
         qu’elle affiche.",
        "Scansiona il codice QR con l’app di autenticazione o inserisci la chiave nell’app. Poi inserisci il \
         codice che compare.";
    AddedOn: "Added on {}", "Hinzugefügt am {}", "Ajout le {}", "Aggiunta il {}";
    Remove: "Remove", "Entfernen", "Supprimer", "Rimuovi";
    RecoveryCodes: "Recovery codes", "Ersatzcodes", "Codes de secours", "Codici di riserva";
    RecoveryCodesHint:
        "If you lose your phone, each of these codes replaces it once. Print them or keep them in a password \
         manager. They are shown only now.",
        "Wenn Sie Ihr Handy verlieren, ersetzt es jeder dieser Codes einmal. Drucken Sie sie aus oder speichern \
         Sie sie in einem Passwortmanager. Sie werden nur jetzt angezeigt.",
        "Si vous perdez votre téléphone, chacun de ces codes le remplace une fois. Imprimez-les ou gardez-les \
         dans un gestionnaire de mots de passe. Ils ne seront plus affichés.",
        "Se perdi il telefono, ognuno di questi codici lo sostituisce una volta. Stampali o salvali in un gestore \
         di password. Non verranno più mostrati.";
    RecoveryCodesLeft:
        "Unused recovery codes: {}",
        "Unbenutzte Ersatzcodes: {}",
        "Codes de secours restants : {}",
        "Codici di riserva rimasti: {}";
    NewRecoveryCodes:
        "Create new recovery codes",
        "Neue Ersatzcodes erstellen",
        "Créer de nouveaux codes de secours",
        "Crea nuovi codici di riserva";
    CodesSaved:
        "I have saved the codes",
        "Ich habe die Codes gespeichert",
        "J’ai conservé les codes",
        "Ho salvato i codici";
    ConsentTitle:
        "Allow access to your account?",
        "Zugriff auf Ihr Konto erlauben?",
        "Autoriser l’accès à votre compte ?",
        "Consentire l’accesso al tuo account?";
    Consent:
        "{} will be able to read and send messages as you.",
        "{} kann danach in Ihrem Namen Nachrichten lesen und senden.",
        "{} pourra lire et envoyer des messages en votre nom.",
        "{} potrà leggere e inviare messaggi a tuo nome.";
    ConsentHint:
        "Allow this only if you have just started signing in to this app yourself.",
        "Erlauben Sie dies nur, wenn Sie die Anmeldung in dieser App gerade selbst begonnen haben.",
        "N’acceptez que si vous venez vous-même de lancer la connexion dans cette application.",
        "Consenti solo se hai appena avviato tu l’accesso in questa app.";
    ReplacesDevice:
        "This sign-in replaces your device {}.",
        "Diese Anmeldung ersetzt Ihr Gerät {}.",
        "Cette connexion remplace votre appareil {}.",
        "Questo accesso sostituisce il tuo dispositivo {}.";
    AppCallsItself:
        "The app calls itself",
        "Die App nennt sich",
        "Nom indiqué par l’application",
        "Nome dichiarato dall’app";
    Allow: "Allow", "Erlauben", "Autoriser", "Consenti";
    LinkTitle:
        "Let this device in?",
        "Dieses Gerät zulassen?",
        "Autoriser cet appareil ?",
        "Autorizzare questo dispositivo?";
    LinkHint:
        "The device gets full access to your account. Continue only if it is in front of you and you started \
         signing in on it yourself. If it shows a code, that must be this one:",
        "Das Gerät erhält vollen Zugriff auf Ihr Konto. Fahren Sie nur fort, wenn es vor Ihnen liegt und Sie die \
         Anmeldung dort selbst begonnen haben. Zeigt es einen Code, muss es dieser sein:",
        "L’appareil aura un accès complet à votre compte. Ne continuez que s’il est devant vous et que vous y \
         avez vous-même lancé la connexion. S’il affiche un code, ce doit être celui-ci :",
        "Il dispositivo avrà pieno accesso al tuo account. Continua solo se lo hai davanti e hai avviato tu \
         l’accesso. Se mostra un codice, deve essere questo:";
    DeviceCode:
        "Code that the device shows",
        "Code, den das Gerät anzeigt",
        "Code affiché par l’appareil",
        "Codice mostrato dal dispositivo";
    Address: "Network address", "Netzwerkadresse", "Adresse réseau", "Indirizzo di rete";
    SameNetwork: "the same as yours", "dieselbe wie Ihre", "la même que la vôtre", "uguale al tuo";
    OtherNetwork: "not the same as yours", "eine andere als Ihre", "différente de la vôtre", "diverso dal tuo";
    LetIn: "Let it in", "Zulassen", "Autoriser", "Autorizza";
    Refuse: "Refuse", "Ablehnen", "Refuser", "Rifiuta";
    DeviceLetIn:
        "The device can now sign in",
        "Das Gerät kann sich jetzt anmelden",
        "L’appareil peut maintenant se connecter",
        "Ora il dispositivo può accedere";
    DeviceRefused:
        "The device was refused",
        "Das Gerät wurde abgelehnt",
        "L’appareil a été refusé",
        "Il dispositivo è stato rifiutato";
    ConfirmTitle:
        "Confirm this change?",
        "Diese Änderung bestätigen?",
        "Confirmer cette modification ?",
        "Confermare questa modifica?";
    ConfirmHint:
        "Confirm only if you have just asked for this yourself.",
        "Bestätigen Sie nur, wenn Sie dies gerade selbst veranlasst haben.",
        "Ne confirmez que si vous venez vous-même de le demander.",
        "Conferma solo se l’hai appena richiesto tu.";
    Confirm: "Confirm", "Bestätigen", "Confirmer", "Conferma";
    Confirmed: "Confirmed", "Bestätigt", "Confirmé", "Confermato";
    OperationResetKeys:
        "Your encryption identity will be reset. Other people will be told that it has changed.",
        "Ihre Verschlüsselungsidentität wird zurückgesetzt. Andere erfahren, dass sie sich geändert hat.",
        "Votre identité de chiffrement sera réinitialisée. Les autres personnes seront informées du changement.",
        "La tua identità crittografica verrà reimpostata. Le altre persone saranno avvisate del cambiamento.";
    OperationPassword:
        "Your password will be changed.",
        "Ihr Passwort wird geändert.",
        "Votre mot de passe sera modifié.",
        "La tua password verrà cambiata.";
    OperationNewDevice:
        "Another device will be signed in.",
        "Ein weiteres Gerät wird angemeldet.",
        "Un autre appareil sera connecté.",
        "Verrà connesso un altro dispositivo.";
    OperationSignOut:
        "One or more of your devices will be signed out.",
        "Eines oder mehrere Ihrer Geräte werden abgemeldet.",
        "Un ou plusieurs de vos appareils seront déconnectés.",
        "Uno o più dei tuoi dispositivi verranno disconnessi.";
    OperationOther:
        "A security setting of your account will be changed.",
        "Eine Sicherheitseinstellung Ihres Kontos wird geändert.",
        "Un paramètre de sécurité de votre compte sera modifié.",
        "Verrà modificata un’impostazione di sicurezza del tuo account.";
    YourAccount: "Your account", "Ihr Konto", "Votre compte", "Il tuo account";
    Devices: "Devices", "Geräte", "Appareils", "Dispositivi";
    LostDevice:
        "Lost a device? Sign it out. It deletes its messages when it next connects. If it receives loud alerts, also replace their link in the settings.",
        "Gerät verloren? Melden Sie es ab. Es löscht seine Nachrichten, sobald es sich wieder verbindet. Wenn es laute Alarme empfängt, ersetzen Sie in den Einstellungen auch deren Link.",
        "Appareil perdu ? Déconnectez-le. Il effacera ses messages à sa prochaine connexion. S’il reçoit les alertes sonores, remplacez aussi leur lien dans les paramètres.",
        "Hai perso un dispositivo? Disconnettilo. Cancellerà i suoi messaggi alla prossima connessione. Se riceve gli allarmi sonori, sostituisci anche il loro link nelle impostazioni.";
    SignedInOn: "Signed in on {}", "Angemeldet am {}", "Connecté le {}", "Accesso il {}";
    SignOut: "Sign out", "Abmelden", "Déconnecter", "Disconnetti";
    ChangePassword: "Change password", "Passwort ändern", "Changer le mot de passe", "Cambia password";
    SignOutEverywhere:
        "Also sign out all devices",
        "Auch alle Geräte abmelden",
        "Déconnecter aussi tous les appareils",
        "Disconnetti anche tutti i dispositivi";
    CloseAccount: "Close my account", "Mein Konto schliessen", "Fermer mon compte", "Chiudi il mio account";
    OperationMoveAway:
        "Your account will move to {}. That account gets your rooms, rights and settings.",
        "Ihr Konto zieht zu {} um. Jenes Konto erhält Ihre Räume, Rechte und Einstellungen.",
        "Votre compte sera transféré vers {}, qui recevra vos salons, vos droits et vos paramètres.",
        "Il tuo account sarà trasferito a {}, che riceverà le tue stanze, i tuoi permessi e le tue impostazioni.";
    OperationMoveHere:
        "Your account will take over the rooms and settings of {}.",
        "Ihr Konto übernimmt die Räume und Einstellungen von {}.",
        "Votre compte reprendra les salons et les paramètres de {}.",
        "Il tuo account riceverà le stanze e le impostazioni di {}.";
    MovedTo:
        "This account has moved to another site. Sign in there as {}.",
        "Dieses Konto ist an einen anderen Standort umgezogen. Melden Sie sich dort als {} an.",
        "Ce compte a été transféré vers un autre site. Connectez-vous là-bas en tant que {}.",
        "Questo account è stato trasferito a un’altra sede. Accedi lì come {}.";
    OperationCloseAccount:
        "Your account will be closed. You will leave all rooms and be signed out everywhere. This can’t be \
         undone.",
        "Ihr Konto wird geschlossen. Sie verlassen alle Räume und werden überall abgemeldet. Das lässt sich nicht \
         rückgängig machen.",
        "Votre compte sera fermé. Vous quitterez tous les salons et serez déconnecté partout. Cette action est \
         irréversible.",
        "Il tuo account verrà chiuso. Uscirai da tutte le stanze e verrai disconnesso ovunque. L’operazione è \
         irreversibile.";
    Erase:
        "Hide my messages from people who join later",
        "Meine Nachrichten vor Personen verbergen, die später beitreten",
        "Masquer mes messages aux personnes qui arriveront plus tard",
        "Nascondi i miei messaggi a chi entra in seguito";
    TypeToConfirm:
        "To confirm, enter {}",
        "Geben Sie zur Bestätigung {} ein",
        "Pour confirmer, saisissez {}",
        "Per confermare, inserisci {}";
    AccountClosed:
        "Your account is closed",
        "Ihr Konto ist geschlossen",
        "Votre compte est fermé",
        "Il tuo account è chiuso";
    ExpiredTitle:
        "This page has expired",
        "Diese Seite ist abgelaufen",
        "Cette page a expiré",
        "Questa pagina è scaduta";
    Expired:
        "Please start again. Your browser has to accept cookies from this site.",
        "Bitte beginnen Sie von vorn. Ihr Browser muss Cookies dieser Website zulassen.",
        "Veuillez recommencer. Votre navigateur doit accepter les cookies de ce site.",
        "Ricomincia da capo. Il browser deve accettare i cookie di questo sito.";
    OpenChats: "Open your chats", "Chats öffnen", "Ouvrir vos discussions", "Apri le tue chat";
    InvalidRequest:
        "The app has sent an invalid request. Go back to the app and try again.",
        "Die App hat eine ungültige Anfrage gesendet. Kehren Sie zur App zurück und versuchen Sie es erneut.",
        "L’application a envoyé une demande non valide. Revenez à l’application et réessayez.",
        "L’app ha inviato una richiesta non valida. Torna all’app e riprova.";
    Failed:
        "That didn’t work. Please try again.",
        "Das hat nicht geklappt. Bitte versuchen Sie es erneut.",
        "Cela n’a pas fonctionné. Veuillez réessayer.",
        "Non ha funzionato. Riprova.";
    Unavailable:
        "The server can’t do this at the moment. Please try again shortly.",
        "Der Server kann dies im Moment nicht ausführen. Bitte versuchen Sie es gleich noch einmal.",
        "Le serveur ne peut pas le faire pour le moment. Veuillez réessayer dans un instant.",
        "Al momento il server non può farlo. Riprova tra poco.";
    TooManyAttempts:
        "Too many attempts. Please wait a few minutes.",
        "Zu viele Versuche. Bitte warten Sie einige Minuten.",
        "Trop de tentatives. Veuillez patienter quelques minutes.",
        "Troppi tentativi. Attendi qualche minuto.";
    WrongPassword:
        "The username or password is incorrect.",
        "Benutzername oder Passwort ist falsch.",
        "Le nom d’utilisateur ou le mot de passe est incorrect.",
        "Il nome utente o la password non sono corretti.";
    WrongCode:
        "This code is incorrect, has expired or was already used.",
        "Dieser Code ist falsch, abgelaufen oder wurde bereits verwendet.",
        "Ce code est incorrect, a expiré ou a déjà été utilisé.",
        "Questo codice è errato, scaduto o già utilizzato.";
    PasswordNotAllowed:
        "This account can’t sign in with a password. Choose another way.",
        "Mit diesem Konto können Sie sich nicht per Passwort anmelden. Wählen Sie eine andere Möglichkeit.",
        "Ce compte ne peut pas se connecter avec un mot de passe. Choisissez un autre moyen.",
        "Questo account non può accedere con una password. Scegli un altro modo.";
    PasskeyFailed:
        "The passkey didn’t work. Try again or choose another way.",
        "Der Passkey hat nicht funktioniert. Versuchen Sie es erneut oder wählen Sie eine andere Möglichkeit.",
        "La clé d’accès n’a pas fonctionné. Réessayez ou choisissez un autre moyen.",
        "La passkey non ha funzionato. Riprova o scegli un altro modo.";
    ProviderSilent:
        "Your organisation’s sign-in service isn’t responding. You can use one of the other ways below. Devices \
         that are already signed in keep working.",
        "Der Anmeldedienst Ihrer Organisation antwortet nicht. Sie können eine der anderen Möglichkeiten unten \
         verwenden. Bereits angemeldete Geräte funktionieren weiter.",
        "Le service de connexion de votre organisation ne répond pas. Vous pouvez utiliser l’un des autres moyens \
         ci-dessous. Les appareils déjà connectés continuent de fonctionner.",
        "Il servizio di accesso della tua organizzazione non risponde. Puoi usare uno degli altri modi qui sotto. \
         I dispositivi già connessi continuano a funzionare.";
    ProviderRefused:
        "Your organisation’s sign-in service didn’t confirm who you are.",
        "Der Anmeldedienst Ihrer Organisation hat Ihre Identität nicht bestätigt.",
        "Le service de connexion de votre organisation n’a pas confirmé votre identité.",
        "Il servizio di accesso della tua organizzazione non ha confermato la tua identità.";
    IdentityTaken:
        "That sign-in is already connected with another account.",
        "Diese Anmeldung ist bereits mit einem anderen Konto verbunden.",
        "Cet identifiant est déjà associé à un autre compte.",
        "Queste credenziali sono già collegate a un altro account.";
    Locked:
        "This account is locked or closed. Contact an administrator.",
        "Dieses Konto ist gesperrt oder geschlossen. Wenden Sie sich an einen Admin.",
        "Ce compte est verrouillé ou fermé. Contactez un administrateur.",
        "Questo account è bloccato o chiuso. Contatta un amministratore.";
    WrongNetwork:
        "This account can’t be used from this network.",
        "Dieses Konto kann aus diesem Netzwerk nicht verwendet werden.",
        "Ce compte ne peut pas être utilisé depuis ce réseau.",
        "Questo account non può essere usato da questa rete.";
    WrongAccount:
        "Sign in with the same account as in your app.",
        "Melden Sie sich mit demselben Konto an wie in Ihrer App.",
        "Connectez-vous avec le même compte que dans l’application.",
        "Accedi con lo stesso account che usi nell’app.";
    WeakPassword:
        "The password is too short.",
        "Das Passwort ist zu kurz.",
        "Le mot de passe est trop court.",
        "La password è troppo corta.";
    PasswordsDiffer:
        "The passwords don’t match.",
        "Die Passwörter stimmen nicht überein.",
        "Les mots de passe ne correspondent pas.",
        "Le password non corrispondono.";
    NamesDiffer:
        "That isn’t your username.",
        "Das ist nicht Ihr Benutzername.",
        "Ce n’est pas votre nom d’utilisateur.",
        "Questo non è il tuo nome utente.";
    NameTaken:
        "This username is already taken.",
        "Dieser Benutzername ist bereits vergeben.",
        "Ce nom d’utilisateur est déjà pris.",
        "Questo nome utente è già in uso.";
    NameInvalid:
        "Use only lowercase letters, digits, dots and hyphens in the username.",
        "Verwenden Sie im Benutzernamen nur Kleinbuchstaben, Ziffern, Punkte und Bindestriche.",
        "N’utilisez que des minuscules, des chiffres, des points et des tirets dans le nom d’utilisateur.",
        "Nel nome utente usa solo lettere minuscole, cifre, punti e trattini.";
}
