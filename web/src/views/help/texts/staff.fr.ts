import type { StaffTopics, Step } from "../topic.ts";

const OPEN_SETTINGS: Step = {
    computer: "Cliquez sur votre photo en bas à gauche, puis sur {shell.settings}.",
    phone: "Touchez {shell.you} en bas à droite.",
};

export const topics: StaffTopics = {
    outage: {
        title: "Continuer à travailler pendant une panne",
        intro: "Si Alphorn est hébergé dans vos locaux, les discussions, les appels et les alertes fonctionnent sans Internet.",
        warning:
            "Ne vous déconnectez pas. Vos messages et le dossier d’urgence seraient supprimés de l’appareil, et vous risqueriez de ne plus pouvoir vous reconnecter.",
        steps: [
            {
                computer: "Restez sur le réseau de votre organisation.",
                phone: "Connectez-vous au Wi-Fi de votre organisation. Restez-y même si le téléphone signale l’absence d’Internet.",
            },
            {
                computer:
                    "Laissez Alphorn ouvert, montez le volume et cliquez une fois dans la page pour que le navigateur autorise le son.",
                phone: "Laissez Alphorn ouvert à l’écran, montez le volume et mettez le téléphone en charge.",
            },
            "Répondez à chaque alerte, même si vous ne pouvez pas venir.",
            "Si Alphorn est lui aussi hors ligne, les plans et les numéros se trouvent sous {shell.alerts} › {link.folder}. En cas d’urgence, téléphonez ou déplacez-vous.",
        ],
        notes: [
            "Sans Internet, un iPhone verrouillé ne reçoit aucune notification, comme la plupart des autres téléphones.",
            "Si votre mode de connexion habituel est en panne, utilisez une clé d’accès ou {signin.withPhone}, ou demandez un code à usage unique au service informatique.",
        ],
    },
    alerts: {
        title: "Répondre à une alerte",
        intro: "Une alerte attend votre réponse. Si elle est critique, elle occupe tout l’écran et sonne, même en mode {notifications.quiet}.",
        steps: [
            "Lisez l’alerte. Un exercice porte la mention {alerts.drillMark}.",
            "Choisissez une réponse, même si vous ne pouvez pas venir. Sinon, vous recevez un rappel et la personne qui vous supplée peut être alertée. {alerts.silence} n’est pas une réponse.",
            "Suivez les mises à jour jusqu’à la fin d’alerte. Une alerte simplement expirée ne signifie pas que le danger est écarté.",
        ],
        pictureAlt: "Une alerte et ses boutons de réponse",
        notes: [
            "Tant que l’alerte est en cours, vous pouvez modifier votre réponse sous {shell.alerts} › {alerts.inbox}.",
            "Les autres messages d’Alphorn, comme une relève ou une demande de validation, figurent aussi sous {alerts.inbox}.",
            "Sans connexion, votre réponse attend sur l’appareil et un avis indique que personne ne l’a reçue. Elle ne part que si Alphorn est ouvert.",
            "Une alerte silencieuse, par exemple pour un confinement, n’émet aucun son. Mettez aussi votre téléphone en sourdine, car les autres messages et appels sonnent toujours.",
            "Si l’alerte est traduite, vous la recevez dans la langue choisie dans les paramètres.",
        ],
    },
    "call-for-help": {
        title: "Indiquer si vous êtes en sécurité",
        intro: "Lors d’une évacuation, une alerte peut demander à chacun de se signaler. Les responsables de garde voient ainsi qui manque.",
        warning:
            "Si vous avez besoin d’aide et que votre réponse ne part pas ou que personne n’intervient, appelez le numéro d’urgence.",
        steps: [
            "Mettez-vous d’abord à l’abri, si possible.",
            "Répondez que vous êtes en sécurité, que vous avez besoin d’aide ou que vous n’êtes pas sur place. Un appel à l’aide alerte les responsables de garde.",
            "Si vous avez besoin d’aide, indiquez le bâtiment, l’étage et le local, puis choisissez {alerts.sendLocation}.",
            "Laissez Alphorn ouvert. Vous verrez le nom de la personne qui intervient.",
        ],
    },
    "help-button": {
        title: "Appeler à l’aide depuis un ordinateur",
        intro: "À l’accueil ou dans un service, un ordinateur peut disposer d’un bouton d’appel à l’aide. Demandez au service informatique si c’est le cas du vôtre.",
        warning: "Si la fenêtre indique que l’appel a échoué ou n’est pas encore arrivé, téléphonez.",
        steps: [
            "Ouvrez l’application de bureau Alphorn depuis le menu de l’ordinateur. Inutile de vous connecter.",
            "Cliquez sur le bouton d’appel à l’aide. L’alerte indique le lieu où vous êtes et n’y émet aucun son.",
            "La fenêtre montre combien de personnes ont accepté.",
        ],
        notes: [
            "Votre organisation a peut-être aussi un numéro d’alarme. Composez-le, dites où vous êtes et ce qui se passe, et restez en ligne jusqu’à la confirmation de l’alerte.",
        ],
    },
    "alerts-by-phone": {
        title: "Répondre à une alerte par téléphone",
        intro: "Si votre organisation l’a prévu, les alertes font aussi sonner les téléphones fixes, DECT et mobiles.",
        steps: [
            "Décrochez et écoutez.",
            "Tapez le chiffre de votre réponse. Décrocher ne suffit pas. Confirmez une mise à jour ou la fin d’alerte en tapant 1.",
            "Un téléphone partagé demande ensuite qui répond. Choisissez votre nom, ou 0 s’il n’est pas proposé.",
        ],
        notes: [
            "Si vous avez manqué l’appel, rappelez depuis le même téléphone. Votre organisation doit avoir activé cette fonction.",
            "Pour répondre à un SMS ou à un e-mail, ouvrez le lien qu’il contient. Ne le transférez pas : il permet de répondre à votre place.",
        ],
    },
    folder: {
        title: "Ouvrir le dossier d’urgence",
        intro: "Votre téléphone ou ordinateur personnel conserve les plans, listes de contrôle et numéros. Vous en disposez même si le serveur est en panne.",
        steps: [
            "Ouvrez {shell.alerts} › {link.folder}.",
            "Vérifiez la date de votre copie, en haut de la page.",
            {
                computer: "Ouvrez un élément. Cliquez sur {folder.print} pour l’avoir sur papier.",
                phone: "Ouvrez un élément. Touchez un numéro pour l’appeler.",
            },
        ],
        pictureAlt: "Le dossier d’urgence avec ses plans et ses numéros",
        notes: [
            "Votre copie n’est mise à jour que lorsque Alphorn est ouvert. Ouvrez-le donc régulièrement.",
            "La déconnexion supprime le dossier. Les ordinateurs partagés ne le conservent pas, et il n’existe pas dans les autres applications, comme Element X.",
        ],
    },
    nodes: {
        title: "Écrire hors ligne",
        intro: "Quand Alphorn ne parvient pas à joindre son serveur, un bandeau le signale. Vous pouvez toujours lire et rechercher les messages de cet appareil.",
        warning:
            "Tant que vous êtes hors ligne, personne ne reçoit vos messages ni vos réponses aux alertes. En cas d’urgence, téléphonez.",
        steps: [
            { computer: "Vérifiez le câble réseau ou le Wi-Fi.", phone: "Vérifiez le Wi-Fi." },
            "Écrivez comme d’habitude. Une horloge signale les messages en attente.",
            "Laissez Alphorn ouvert. Il les envoie dans l’ordre dès le retour de la connexion.",
        ],
        pictureAlt: "Un message en attente et le bandeau indiquant depuis quand vous êtes hors ligne",
        notes: [
            "Si votre organisation a plusieurs serveurs et que l’un d’eux tombe en panne, Alphorn passe automatiquement à un autre.",
        ],
    },
    start: {
        title: "Se connecter",
        intro: "Alphorn fonctionne dans votre navigateur. Il n’y a rien à installer.",
        steps: [
            "Ouvrez l’adresse Alphorn de votre organisation.",
            "Si vous avez reçu un code d’invitation, choisissez {signin.haveCode} et configurez votre compte. Un lien d’invitation y mène directement.",
            "Sinon, saisissez votre nom d’utilisateur et votre mot de passe, puis choisissez {signin.submit}, ou utilisez le bouton du compte de votre organisation.",
            {
                computer:
                    "Pour ouvrir Alphorn dans sa propre fenêtre, installez-le depuis le menu du navigateur, si celui-ci le propose.",
                phone: "Ajoutez Alphorn à l’écran d’accueil depuis le menu du navigateur, ou le menu de partage sur iPhone.",
            },
        ],
        notes: [
            "Si vous n’y arrivez pas, {signin.forgot} vous indique la marche à suivre.",
            "En cas de panne, vous pouvez recevoir un SMS avec un lien. Ouvrez-le dans les dix minutes, sur le Wi-Fi indiqué, puis saisissez votre nom d’utilisateur ou votre adresse e-mail professionnelle. Ne vous déconnectez pas ensuite : le lien ne fonctionne qu’une fois.",
        ],
    },
    "shared-computer": {
        title: "Utiliser un ordinateur partagé",
        intro: "Sur un ordinateur partagé, Alphorn se verrouille quand personne ne l’utilise. Les alertes et les appels sonnent quand même, et un appel en cours continue.",
        warning:
            "Fermer la fenêtre ou vous déconnecter supprime vos brouillons et vos messages non envoyés. Attendez qu’aucun message n’affiche plus d’horloge.",
        steps: [
            "Cochez {signin.shared} en vous connectant. Le navigateur s’en souvient.",
            "Si vous vous absentez, cliquez sur votre photo en bas à gauche, puis sur {shell.lock}.",
            "Quand vous avez terminé, cliquez sur votre photo, puis sur {shell.signOut}. Vos données sont supprimées de l’ordinateur, et les nouveaux messages vous attendent.",
        ],
        notes: [
            "Pendant une panne, verrouillez l’écran au lieu de vous déconnecter. Le déverrouillage fonctionne aussi hors ligne.",
            "Vos autres appareils signalent chaque connexion sur un ordinateur partagé. Si ce n’était pas vous, choisissez {recovery.notMe}.",
        ],
    },
    "add-phone": {
        title: "Ajouter votre téléphone",
        intro: "Il suffit de scanner un code pour connecter votre téléphone et y retrouver vos messages. Il vous faut un ordinateur où votre session est ouverte.",
        steps: [
            "Sur l’ordinateur, cliquez sur votre photo en bas à gauche, puis sur {shell.reach} › {shell.addPhone}.",
            "Choisissez {security.phoneBrowser} ou {security.phoneApp}. Le dossier d’urgence n’existe que dans le navigateur.",
            "Scannez le code avec l’appareil photo du téléphone ou dans Element X. Si un code pour un certificat apparaît d’abord, suivez ses instructions.",
            "Sur l’ordinateur, saisissez les deux chiffres affichés par votre téléphone, puis cliquez sur {security.allowDevice}. Ne saisissez jamais des chiffres dictés par quelqu’un d’autre.",
            "Activez les notifications comme indiqué et envoyez un test.",
        ],
        pictureAlt: "La page d’ajout d’un téléphone",
        notes: [
            "Sans ordinateur, ouvrez l’adresse Alphorn dans le navigateur du téléphone et connectez-vous.",
            "Si une application demande une clé de récupération, vous la trouverez sous {shell.addPhone}. Ne réinitialisez pas vos clés dans l’application.",
        ],
    },
    ringing: {
        title: "Faire sonner votre appareil",
        intro: "Votre appareil personnel peut signaler les alertes et les appels même quand Alphorn est fermé.",
        steps: [
            OPEN_SETTINGS,
            "Ouvrez {shell.reach}.",
            {
                computer:
                    "Activez {notifications.whenClosed} et autorisez les notifications. Le navigateur doit rester lancé.",
                phone: "Activez {notifications.whenClosed} et autorisez les notifications. Sur iPhone, ajoutez d’abord Alphorn à l’écran d’accueil et connectez-vous à partir de là.",
            },
            {
                computer: "Cliquez sur {notifications.test}, fermez la fenêtre et écoutez.",
                phone: "Touchez {notifications.test}, verrouillez le téléphone et écoutez.",
            },
        ],
        notes: [
            "Ces notifications ne sonnent qu’une fois et nécessitent en général Internet. Pour Android, choisissez {notifications.makeRing} › {notifications.loudCreate} : une alerte critique sonne alors jusqu’à ce que vous réagissiez.",
            "Sur un ordinateur partagé, le navigateur ne sonne que si Alphorn est ouvert.",
        ],
    },
    reachable: {
        title: "Indiquer vos numéros et votre suppléant",
        intro: "Si votre organisation l’a prévu, les alertes vous parviennent aussi par SMS et par téléphone, sans application.",
        steps: [
            "Ouvrez {shell.settings} › {shell.reach}.",
            "Remplissez le champ {alerts.mobile}, s’il est affiché, et choisissez {alerts.save}.",
            "Sous {alerts.deputy}, désignez avec {alerts.chooseDeputy} la personne qui peut être alertée si vous ne répondez pas.",
            "Vérifiez vos numéros dans la liste en haut de la page.",
        ],
        notes: [
            "Indiquez votre téléphone fixe ou DECT dans les paramètres, sous {settings.profile} › {settings.extension}. Il est appelé en premier.",
        ],
    },
    "pair-computer": {
        title: "Associer votre ordinateur",
        intro: "Avec l’application de bureau Alphorn, les alertes et les appels sonnent sans navigateur. Votre service informatique l’installe.",
        warning: "N’associez pas un ordinateur partagé : il afficherait vos alertes même après votre déconnexion.",
        steps: [
            "Ouvrez l’application depuis le menu de l’ordinateur et choisissez « Associer à mon compte ». Le navigateur s’ouvre.",
            "Vérifiez que le navigateur et l’application affichent le même code.",
            "Cliquez sur {ringing.pair}.",
        ],
        notes: ["Pour retirer un ordinateur, ouvrez {shell.settings} › {shell.reach}."],
    },
    keys: {
        title: "Lire vos anciens messages sur un nouvel appareil",
        intro: "En général, il suffit de vous connecter pour lire vos messages chiffrés. Sinon, Alphorn vous demande de vérifier l’appareil.",
        steps: [
            "Choisissez {security.confirmDevice}.",
            "Utilisez l’un des moyens proposés, par exemple un autre appareil, votre phrase secrète ou votre clé de récupération.",
            "À défaut, adressez-vous aux responsables de la récupération, s’il y en a, ou choisissez {security.lost}. Vos clés sont alors réinitialisées et vous ne retrouvez que ce que vos collègues vous transmettent.",
        ],
        notes: [
            "La clé de récupération vous dépanne si vous oubliez votre mot de passe. Créez-la dans les paramètres, sous {settings.security}, et ne l’envoyez jamais par message.",
            "Si un message isolé ne peut pas être déchiffré, Alphorn en demande la clé et indique de qui il l’attend.",
            "Si un collègue doit confirmer votre identité, choisissez {security.showOwnCode} et lisez-lui le code, en personne ou par téléphone.",
        ],
    },
    "lost-device": {
        title: "Déconnecter un appareil perdu",
        intro: "Faites-le sans attendre, depuis n’importe quel autre appareil.",
        steps: [
            OPEN_SETTINGS,
            "Ouvrez {settings.security}.",
            "Repérez l’appareil sous {settings.devices} et choisissez la dernière icône de sa ligne ({shell.signOut}).",
            "Prévenez le service informatique. L’appareil garde ses messages jusqu’à son prochain contact avec le serveur.",
        ],
        pictureAlt: "Vos clés et vos appareils dans les paramètres",
        notes: [
            "S’il contenait une clé d’accès, supprimez-la aussi, sous {settings.account} › {security.openAccountPage}.",
            "Si l’appareil a été perdu ou volé, ou si quelqu’un connaît votre mot de passe, choisissez ensuite {settings.account} › {settings.renewKeys}. Vous gardez vos messages.",
        ],
    },
    talking: {
        title: "Écrire un message",
        intro: "Vous pouvez écrire à une personne, ou à toute une équipe dans un salon.",
        steps: [
            "Ouvrez {shell.chats} et choisissez une discussion. Pour en commencer une, utilisez le crayon au-dessus de la liste.",
            "Rédigez votre message : *texte* pour le gras, _texte_ pour l’italique et ~texte~ pour le barré.",
            {
                computer: "Appuyez sur Entrée pour envoyer, ou sur Maj+Entrée pour aller à la ligne.",
                phone: "Touchez le bouton d’envoi à côté du champ de saisie. La touche Retour passe à la ligne.",
            },
            {
                computer: "Pour répondre à un message, survolez-le et cliquez sur {timeline.reply}.",
                phone: "Pour répondre à un message, appuyez longuement dessus, puis touchez {timeline.reply}.",
            },
        ],
        pictureAlt: "Un salon avec ses messages et le champ de saisie",
        notes: [
            "Une coche : le message est envoyé. Deux coches : quelqu’un l’a lu. Une horloge : il attend sur cet appareil. Si l’envoi échoue, le motif s’affiche en rouge.",
            "Pour envoyer un texte à une heure précise, rédigez-le, puis choisissez l’horloge ({composer.later}).",
            "Le menu d’un message propose aussi {saved.save} et {saved.remind}.",
            "Les règles de votre organisation peuvent bloquer un message, par exemple s’il contient un numéro de carte. Les responsables voient les tentatives bloquées et vos justifications, mais pas le texte. Les autres applications n’appliquent pas ces règles.",
        ],
    },
    "catching-up": {
        title: "Rattraper les messages après une absence",
        intro: "Chaque discussion indique le nombre de messages que vous n’avez pas lus. Un @ signifie que quelqu’un vous a mentionné.",
        steps: [
            "Ouvrez une discussion. Elle s’ouvre à votre premier message non lu.",
            "Faites défiler au fil de votre lecture. Pour continuer, utilisez {timeline.nextMention} et {timeline.nextChat} au-dessus du champ de saisie.",
            "Pour ne voir que ce qui vous concerne, sélectionnez {rooms.mentions} au-dessus de la liste des discussions, puis un message.",
        ],
        notes: [
            "Un crayon signifie qu’un message a été corrigé après votre lecture. {timeline.toCorrection}, au-dessus du champ de saisie, vous y mène.",
            "Un message est considéré comme lu dès que vous l’avez vu à l’écran, lui ou un message plus récent. Les réponses d’un fil restent non lues tant que vous n’ouvrez pas ce fil.",
            "Un nombre suivi d’un plus, comme 99+, signifie qu’il peut y en avoir davantage. Les mentions n’ont pas été recherchées dans les messages plus anciens de cette discussion.",
            "Au retour des vacances, vous pouvez choisir {messages.readAll} dans le menu {shell.chats}.",
        ],
    },
    rooms: {
        title: "Créer un salon",
        intro: "Un salon est une discussion consacrée à une équipe ou à un sujet.",
        steps: [
            "Ouvrez {shell.chats}, choisissez le crayon au-dessus de la liste, puis {rooms.newRoom}.",
            "Saisissez un nom et invitez des personnes.",
            "Pour réserver l’écriture à vous-même et aux modérateurs, choisissez {rooms.announcements}.",
            "Choisissez {rooms.create}.",
        ],
        notes: [
            "Pour trouver des salons existants, choisissez le titre au-dessus de la liste, puis {spaces.explore}.",
            "Dans un grand salon chiffré, votre premier message prend plus de temps : laissez la fenêtre ouverte. Les coches et les réactions peuvent mettre une demi-minute à apparaître.",
        ],
    },
    photos: {
        title: "Masquer une partie d’une photo",
        intro: "Effacez les noms et les visages avant qu’une photo ne quitte votre appareil.",
        steps: [
            {
                computer: "Cliquez sur le + du champ de saisie, puis sur {composer.attachFile}.",
                phone: "Touchez l’appareil photo dans le champ de saisie vide, ou le + puis {composer.attachFile}.",
            },
            "Sur la photo jointe, choisissez l’icône de recadrage ({messages.editPhoto}).",
            "Tracez une zone et choisissez {messages.cover}. Recommencez pour chaque zone.",
            "Choisissez {messages.usePhoto}, puis envoyez-la.",
        ],
        notes: [
            "Alphorn retire la position des photos et des vidéos, sauf si vous envoyez les originaux. Il vous avertit s’il n’y parvient pas.",
        ],
    },
    tables: {
        title: "Coller un tableau",
        intro: "Un tableau issu d’un tableur ou d’une page web garde ses lignes et ses colonnes, mais pas ses couleurs.",
        steps: [
            "Copiez le tableau. Sur une page web, incluez la ligne qui le précède.",
            {
                computer: "Cliquez dans le champ de saisie et appuyez sur Ctrl+V.",
                phone: "Appuyez longuement dans le champ de saisie et collez.",
            },
            "Comparez l’aperçu à l’original, surtout les nombres et le texte barré.",
            "Au besoin, corrigez le texte ou choisissez {messages.pastePlain}, puis envoyez.",
        ],
    },
    urgent: {
        title: "Envoyer un message urgent",
        intro: "Les messages urgents et critiques passent même en mode {notifications.quiet}. Vous devez avoir le droit de notifier tout le salon.",
        steps: [
            "Ouvrez le menu + du champ de saisie.",
            "Choisissez {composer.urgent} ou {composer.critical}.",
            "Rédigez le message et envoyez-le.",
        ],
        notes: [
            "Un message critique reste en haut de l’écran de chacun jusqu’à ce qu’il choisisse {timeline.understood}. Vous voyez combien de personnes ont confirmé.",
            "Pour avertir une seule personne, tapez @ et son nom. Si le nom est ambigu, le champ de saisie vous le signale. En cas d’urgence, téléphonez.",
        ],
    },
    finding: {
        title: "Retrouver un message",
        intro: "La recherche porte sur toutes vos discussions.",
        steps: [
            {
                computer:
                    "Appuyez sur Ctrl+F pour chercher dans la discussion ouverte, ou sur Ctrl+Maj+F pour chercher partout.",
                phone: "Ouvrez {shell.chats} et touchez le champ de recherche au-dessus de la liste.",
            },
            {
                computer: "Saisissez quelques mots.",
                phone: "Saisissez quelques mots et touchez la ligne qui les recherche dans les messages.",
            },
            "Choisissez un résultat pour le voir dans sa discussion.",
        ],
        pictureAlt: "Des résultats de recherche avec les mots surlignés",
        notes: [
            "C’est votre appareil qui cherche dans les discussions chiffrées. Choisissez {search.older} pour remonter plus loin.",
            "Sur ordinateur, Ctrl+K mène à un salon, une personne ou une commande.",
        ],
    },
    quiet: {
        title: "Limiter les interruptions",
        intro: "Vous pouvez suspendre les notifications. Les alertes et messages urgents ou critiques passent quand même.",
        steps: [
            OPEN_SETTINGS,
            "Ouvrez {shell.reach}.",
            "Sous {notifications.quiet}, choisissez une durée ou un horaire quotidien.",
            {
                computer:
                    "Pour mettre une seule discussion en sourdine, faites un clic droit dessus dans la liste et choisissez une durée, par exemple {details.muteShift}.",
                phone: "Pour mettre une seule discussion en sourdine, appuyez longuement dessus dans la liste et choisissez une durée, par exemple {details.muteShift}.",
            },
        ],
        pictureAlt: "La liste des discussions",
    },
    privacy: {
        title: "Vérifier qui peut lire une discussion",
        intro: "Les messages chiffrés sont destinés aux membres de la discussion. Votre organisation peut toutefois archiver ou surveiller un salon, même chiffré.",
        steps: [
            "Ouvrez les détails de la discussion. La rubrique {details.safety} indique si elle est chiffrée. Si elle ne l’est pas, votre organisation peut la lire.",
            "Regardez si un avis figure au-dessus des messages. Dans un salon archivé, il précise combien de temps ils sont conservés, même modifiés ou supprimés, et combien de dépositaires doivent se réunir pour les ouvrir.",
            "Si l’avis indique {classes.supervised}, un programme contrôle chaque nouveau message et des personnes habilitées en lisent certains.",
        ],
        notes: [
            "Les alertes, les réponses, la chronologie des incidents, les notes de relève et le dossier d’urgence ne sont pas chiffrés de bout en bout. Le serveur sait aussi qui écrit à qui, et quand.",
            "Toute personne qui accède à votre compte peut lire vos messages. Prévenez le service informatique si Alphorn signale une connexion qui ne vient pas de vous.",
        ],
    },
    calls: {
        title: "Appeler quelqu’un",
        intro: "Un appel sonne pendant 45 secondes sur les appareils de la personne.",
        steps: [
            "Ouvrez votre discussion avec cette personne et choisissez l’icône du téléphone, en haut.",
            "Autorisez le micro si le navigateur le demande.",
            {
                computer: "M coupe le micro, V allume ou éteint la caméra et S partage l’écran.",
                phone: "Gardez Alphorn à l’écran : le téléphone peut couper le micro si vous changez d’application.",
            },
            "Choisissez {calls.leave} pour terminer l’appel.",
        ],
        notes: [
            "Les appels manqués figurent sous {shell.calls}.",
            "En cas de deuxième appel, choisissez {calls.holdAndAnswer}. {calls.swap} ou {calls.resume} vous ramène au premier.",
            "Si le réseau est coupé, restez en ligne : l’appel est maintenu deux minutes. Après avoir rechargé la page, choisissez {calls.rejoin}.",
        ],
    },
    "group-calls": {
        title: "Inviter d’autres personnes à un appel",
        intro: "Dans un salon, un appel ne sonne pas tout seul. C’est vous qui décidez quand appeler les autres.",
        steps: [
            "Pendant l’appel, choisissez {calls.more}.",
            "Dans un salon, choisissez {callOthers.ringAll}. C’est possible jusqu’à 50 personnes.",
            "Dans un appel à deux, choisissez plutôt {callOthers.add}. La personne ajoutée ne voit pas votre discussion.",
        ],
        notes: ["Un appel de groupe dure jusqu’à ce que vous le quittiez, même s’il ne reste que vous."],
    },
    meetings: {
        title: "Organiser une réunion",
        intro: "Une réunion est un appel doté d’un lien. Si votre organisation accepte les invités, ils n’ont pas besoin de compte.",
        steps: [
            "Ouvrez {shell.calls} › {meetings.new}.",
            "Ajoutez au besoin un titre, un horaire et des collègues. Le titre n’est pas chiffré de bout en bout.",
            "Choisissez {meetings.create}, puis {meetings.copy}, et transmettez le lien.",
            "Le moment venu, choisissez {calls.join}.",
            "Faites entrer les invités avec {meetings.admit}. Ils saisissent eux-mêmes leur nom : vérifiez qui est là.",
        ],
        notes: ["Pour modifier ou annuler une réunion, ouvrez-la sous {shell.calls}."],
    },
    telephones: {
        title: "Ajouter un téléphone à une réunion",
        intro: "Si votre central téléphonique est raccordé, l’hôte peut appeler des téléphones fixes, DECT et mobiles.",
        warning: "Tant qu’un téléphone participe, le serveur et le central peuvent entendre l’appel.",
        steps: [
            "Dans la réunion, ouvrez {meetings.people}.",
            "Activez {telephones.allow}.",
            "Choisissez {telephones.call}, indiquez un numéro ou une personne et lancez l’appel.",
            "La personne qui décroche tape 1 pour participer.",
        ],
        notes: [
            "Si la réunion affiche un numéro et un code PIN, on peut aussi la rejoindre en appelant. L’hôte doit alors admettre la personne.",
            "Alphorn n’appelle pas les numéros d’urgence. Utilisez un téléphone pour cela.",
        ],
    },
    "ask-on-call": {
        title: "Écrire à la personne de service",
        intro: "Votre question s’adresse au piquet, et non à une personne en particulier. Après la relève, c’est la personne suivante qui la reçoit.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.onCall}.",
            "Choisissez {alerts.writeToDuty}. Si ce bouton manque, choisissez le nom de la personne de service.",
            "Écrivez votre question, ou appelez.",
            "Une fois la réponse obtenue, choisissez {problems.markDone}.",
        ],
        notes: [
            "Si personne n’a lu votre question après cinq minutes, vous recevez un message. Vous pouvez alors choisir {problems.alert}.",
            "La personne de réserve et celles des gardes suivantes peuvent lire la discussion.",
        ],
    },
    "take-over": {
        title: "Prendre le relais",
        intro: "S’il reste des points en suspens au début de votre garde, vous recevez un message.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.problems}.",
            "Lisez la note, les problèmes et les questions.",
            "Choisissez {problems.takeOver}. Sinon, la personne de réserve est prévenue après 15 minutes.",
        ],
        notes: [
            "Un problème reste ouvert jusqu’à ce que l’appareil signale un retour à la normale, ou que vous choisissiez {problems.close}.",
        ],
    },
    "swap-shift": {
        title: "Échanger une garde",
        intro: "La garde reste la vôtre tant que votre collègue n’a pas accepté.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.onCall}, puis votre planning.",
            "Choisissez {onCall.askSwap}.",
            "Indiquez votre garde, qui doit la reprendre et, éventuellement, celle que vous prenez en échange.",
            "Choisissez {onCall.sendRequest}. Votre collègue répond sur la même page, avec {onCall.accept} ou {onCall.decline}.",
        ],
        notes: ["Pendant votre garde, {onCall.note} permet de laisser un mot à la personne suivante."],
    },
    approvals: {
        title: "Demander une validation",
        intro: "Vos collègues valident une demande en signant son texte sur leur propre appareil. Une validation simple ne nécessite aucune préparation.",
        steps: [
            "Dans une discussion, ouvrez le menu + du champ de saisie et choisissez {composer.approval}.",
            "Si une règle vous est demandée, choisissez {approvals.everyday}.",
            "Décrivez votre demande et ajoutez jusqu’à dix personnes. Toutes doivent valider dans les sept jours.",
            "Choisissez {approvals.signAndSend}. Le texte ne peut plus être modifié ensuite.",
            "Une fois la demande validée, choisissez {approvals.export} et conservez le fichier.",
        ],
        notes: [
            "Pour les paiements, utilisez une règle de votre organisation. Dans ce cas seulement, montrez d’abord en personne la page {shell.approvals} › {approvals.keys} à un responsable des clés.",
        ],
    },
    approve: {
        title: "Valider ou refuser une demande",
        intro: "Votre signature porte exactement sur le texte affiché.",
        steps: [
            "Ouvrez {shell.approvals} › {approvals.inbox}, puis la demande.",
            "Lisez le texte en entier.",
            "Choisissez {approvals.approve} ou {approvals.decline}, puis confirmez. Un seul refus met fin à la demande.",
        ],
    },
};
