import type { Topic } from "../topic.ts";

export const topics: readonly Topic[] = [
    {
        id: "start",
        title: "Premiers pas",
        intro: "Alphorn fonctionne dans votre navigateur. Il n’y a rien à installer.",
        sections: [
            {
                heading: "Se connecter",
                lines: [
                    "Ouvrez l’adresse Alphorn de votre organisation et saisissez votre nom d’utilisateur et votre mot de passe.",
                    "Si vous avez reçu un lien ou un code d’invitation, utilisez-le d’abord pour configurer votre compte.",
                ],
            },
            {
                heading: "Sur un ordinateur partagé",
                lines: [
                    "Cochez une fois « Cet ordinateur est partagé » ; le navigateur s’en souvient. L’écran se verrouille quand personne ne l’utilise, et les alertes sonnent quand même.",
                    "Déconnectez-vous en partant. Toutes vos données sont alors supprimées de l’ordinateur, et les nouveaux messages vous attendent.",
                ],
            },
            {
                heading: "Installer l’application",
                lines: [
                    "Choisissez « Installer » dans le menu du navigateur. Alphorn s’ouvre alors dans sa propre fenêtre, même hors ligne.",
                ],
            },
        ],
    },
    {
        id: "talking",
        title: "Discussions",
        intro: "Vos discussions se trouvent à gauche, la plus récente en haut.",
        sections: [
            {
                heading: "Écrire un message",
                lines: [
                    "Cliquez sur le crayon au-dessus de la liste pour écrire à quelqu’un ou créer un salon.",
                    "Appuyez sur Entrée pour envoyer et sur Maj Entrée pour aller à la ligne. Écrivez *texte* pour le gras, _texte_ pour l’italique et ~texte~ pour le texte barré.",
                ],
                picture: { name: "room", shows: "Un salon avec ses messages et le champ de saisie" },
            },
            {
                heading: "Signification des symboles",
                lines: [
                    "Une coche : votre message est envoyé et enregistré en sécurité. Deux coches : quelqu’un l’a lu.",
                    "Une horloge : votre message attend sur cet appareil et sera envoyé automatiquement. Une ligne rouge : il n’a pas pu être envoyé, avec le motif.",
                ],
            },
            {
                heading: "Annonces et grands salons",
                lines: [
                    "En créant un salon, cochez « Pour les annonces ». Seuls vous et les modérateurs pouvez écrire, et tout le monde peut lire et réagir. Pour qu’une personne puisse écrire, choisissez-la dans les détails du salon et donnez-lui le rôle de modérateur.",
                    "Dans un grand salon chiffré, votre premier message prend plus de temps. Une barre indique la progression. Vous pouvez continuer à travailler, mais laissez la fenêtre ouverte.",
                    "Dans les grands salons, les coches et les réactions peuvent mettre une demi-minute à apparaître.",
                ],
            },
            {
                heading: "Appeler quelqu’un",
                lines: [
                    "Cliquez sur le téléphone au-dessus d’une discussion. Tous les appareils de la personne sonnent jusqu’à ce que l’un d’eux réponde.",
                    "Pendant un appel, cliquez sur « Discussion » pour lire et écrire en même temps. M coupe votre micro, V allume ou éteint la caméra et S partage votre écran.",
                ],
            },
            {
                heading: "Prendre un deuxième appel",
                lines: [
                    "Un bip signale un deuxième appel. Avec « Mettre en attente et répondre », la première personne entend une tonalité et ne vous entend plus. « Permuter » ou « Reprendre » vous ramène à elle.",
                ],
            },
            {
                heading: "Faire venir d’autres personnes",
                lines: [
                    "« Appeler tout le monde » appelle tout un groupe. Dans un appel à deux, cliquez sur « Plus », puis sur « Ajouter une personne ». Elle ne voit pas votre discussion.",
                    "Si votre central téléphonique est raccordé, l’hôte d’une réunion peut choisir « Autoriser les téléphones » et « Appeler un téléphone ». Tant qu’un téléphone participe, le serveur et le central peuvent entendre l’appel.",
                ],
            },
            {
                heading: "Si un appel est interrompu",
                lines: [
                    "Restez en ligne : si le réseau revient dans les deux minutes, l’appel continue. Après avoir rechargé la page, cliquez sur « Rejoindre l’appel ».",
                    "Verrouiller un ordinateur partagé ne met pas fin à votre appel. L’écran verrouillé l’affiche, et les nouveaux appels y sonnent aussi.",
                ],
            },
            {
                heading: "Garder quelque chose pour plus tard",
                lines: [
                    "Ouvrez le menu d’un message et choisissez « Enregistrer pour plus tard » ou « Me le rappeler ». Vous retrouvez les deux sous votre photo, dans « Messages enregistrés ».",
                ],
            },
            {
                heading: "Moins d’interruptions",
                lines: [
                    "Cliquez sur votre photo pour activer « Ne pas déranger » ou indiquer ce que vous faites : « Au bloc opératoire jusqu’à 14:00 ».",
                    "Faites un clic droit sur une discussion pour la mettre en sourdine, l’ajouter aux favoris ou lui donner une priorité basse.",
                    "Pour choisir les notifications d’un salon, ouvrez ses détails et cliquez sur « Notifier ».",
                ],
                picture: { name: "list", shows: "La liste des discussions" },
            },
            {
                heading: "Si une règle retient votre message",
                lines: [
                    "Votre organisation peut avoir des règles, par exemple sur les numéros de carte ou de patient. Cette application les vérifie sur votre appareil, avant l’envoi.",
                    "Elle montre ce qu’elle a trouvé. Selon la règle, vous pouvez envoyer quand même, indiquer un motif, ou devez modifier le message.",
                    "Les responsables voient les tentatives bloquées et les motifs, mais pas le texte. Les autres applications ne vérifient rien : faites-y tout aussi attention.",
                ],
            },
        ],
    },
    {
        id: "finding",
        title: "Recherche",
        intro: "Appuyez sur Ctrl K et tapez quelques lettres pour trouver un salon, une personne ou une commande.",
        sections: [
            {
                heading: "Messages",
                lines: [
                    "Appuyez sur Ctrl F pour chercher dans le salon ouvert, ou sur Ctrl Maj F pour chercher partout. Cliquez sur un résultat pour le voir dans sa discussion.",
                    "Seul votre appareil peut chercher dans les salons chiffrés, car le serveur ne peut pas les lire. Cliquez sur « Inclure les plus anciens » pour remonter plus loin.",
                ],
                picture: { name: "search", shows: "Des résultats de recherche avec les mots trouvés surlignés" },
            },
            {
                heading: "Salons et espaces",
                lines: [
                    "Cliquez sur le nom au-dessus de la liste pour voir vos espaces, ou choisissez « Découvrir des salons » pour en trouver de nouveaux. Vous pouvez rejoindre certains salons directement et demander l’accès aux autres.",
                ],
            },
        ],
    },
    {
        id: "nodes",
        title: "Quand vous êtes hors ligne",
        intro: "Votre organisation utilise plusieurs serveurs. Chacun a une copie complète de vos messages.",
        sections: [
            {
                heading: "Un serveur tombe en panne",
                lines: [
                    "Alphorn se connecte à un autre serveur en quelques secondes et affiche un court message. Vous n’avez rien à faire.",
                    "Les sommets sous la liste des discussions représentent les serveurs. Celui qui est plein est le vôtre ; un sommet en pointillé est hors ligne.",
                ],
            },
            {
                heading: "Tous les serveurs sont hors ligne",
                lines: [
                    "Vous pouvez continuer à lire et à écrire. Vos messages attendent sur cet appareil et partent dans l’ordre dès que vous êtes de nouveau en ligne.",
                    "En cas d’urgence, téléphonez.",
                ],
                picture: {
                    name: "waiting",
                    shows: "Des messages en attente et la ligne qui indique depuis quand vous êtes hors ligne",
                },
            },
        ],
    },
    {
        id: "keys",
        title: "Clés et appareils",
        intro: "Seuls vous et vos correspondants pouvez lire les messages chiffrés. La connexion les ouvre sur n’importe quel ordinateur.",
        sections: [
            {
                heading: "Ajouter un appareil",
                lines: [
                    "Pour votre téléphone, choisissez « Ajouter mon téléphone » dans les paramètres et scannez le code. Si une application demande une clé de récupération, vous la trouverez sur cette page. Ne réinitialisez pas vos clés dans une application.",
                    "Connectez-vous avec votre mot de passe ou votre clé d’accès, ou choisissez « Se connecter avec le téléphone » et scannez le code. Vos anciens messages s’ouvrent d’eux-mêmes.",
                    "Si Alphorn vous demande de vérifier l’appareil, utilisez un appareil que vous avez déjà, votre phrase secrète ou votre clé de récupération.",
                ],
                picture: { name: "devices", shows: "Vos appareils dans les paramètres" },
            },
            {
                heading: "Votre clé de récupération",
                lines: [
                    "La clé de récupération est un double facultatif, utile si vous oubliez votre mot de passe. Conservez-la sur papier ou dans un gestionnaire de mots de passe, et ne l’envoyez jamais dans un message.",
                    "Si plus rien n’ouvre vos messages, adressez-vous aux responsables de la récupération, s’il y en a, ou réinitialisez vos clés. Un collègue confirme alors une fois que c’est bien vous, et vous transmet vos anciens messages.",
                ],
            },
            {
                heading: "Un message ne peut pas être déchiffré",
                lines: [
                    "Alphorn demande automatiquement la clé manquante et indique qui il attend. La clé arrive dès que cette personne rouvre Alphorn. D’ici là, elle voit que vous ne pouvez pas lire le message.",
                ],
            },
        ],
    },
    {
        id: "urgent",
        title: "Messages urgents",
        intro: "Marquez un message comme urgent ou critique quand il doit être vu immédiatement.",
        sections: [
            {
                heading: "Joindre quelqu’un rapidement",
                lines: [
                    "Mentionnez les personnes par leur nom pour les notifier, même dans les salons dont elles reçoivent peu de notifications. En cas d’urgence, téléphonez.",
                    "Si vous avez le droit de notifier tout un salon, cliquez sur le plus à côté du champ de saisie pour marquer un message comme urgent ou critique. Il passe même en mode « Ne pas déranger ».",
                    "Un message critique reste en haut de l’écran de chaque personne jusqu’à ce qu’elle choisisse « Compris ». Vous voyez combien l’ont confirmé.",
                ],
            },
        ],
    },
    {
        id: "alerts",
        title: "Alertes",
        intro: "Une alerte vous demande une réponse. La personne qui l’envoie voit qui n’a pas encore répondu.",
        sections: [
            {
                heading: "Répondre à une alerte",
                lines: [
                    "Une alerte critique remplit l’écran et sonne, même en mode « Ne pas déranger ». Choisissez une réponse, même si vous ne pouvez pas venir : sinon, vous recevez des rappels et la personne qui vous supplée peut être alertée. « Couper le son » n’est pas une réponse.",
                    "Jusqu’à la fin de l’alerte, vous pouvez modifier votre réponse sous « Alertes », « Mes alertes ». Les exercices commencent par le mot EXERCICE.",
                ],
            },
            {
                heading: "Mises à jour et fin d’alerte",
                lines: [
                    "Les mises à jour et la fin d’alerte vous parviennent par les mêmes voies que l’alerte, même après votre réponse. La mise à jour la plus récente est en haut. Une alerte simplement expirée ne signifie pas que le danger est écarté.",
                    "Une alerte silencieuse, comme un confinement, s’affiche sans son ni vibration. Coupez aussi le son de votre téléphone, car les autres messages et les appels sonnent toujours.",
                    "Si une alerte est traduite, vous la recevez dans la langue choisie dans vos paramètres.",
                ],
            },
            {
                heading: "Si vous avez besoin d’aide",
                lines: [
                    "Quand une alerte demande si vous êtes en sécurité, répondez que vous avez besoin d’aide. Les responsables de garde sont alertés aussitôt. Écrivez ensuite où vous êtes : bâtiment, étage et local.",
                    "Vous voyez le nom de la personne qui s’en charge. Si personne ne le fait, ou si votre réponse n’est pas confirmée, appelez le numéro d’urgence.",
                ],
            },
            {
                heading: "Au téléphone",
                lines: [
                    "Écoutez, puis appuyez sur la touche de votre réponse. Décrocher n’est pas une réponse. Confirmez une mise à jour ou la fin d’alerte avec 1.",
                    "Un téléphone partagé demande ensuite qui répond. Choisissez votre nom, ou 0 s’il n’est pas proposé. Votre réponse ne vaut pas pour vos collègues.",
                    "Si vous avez manqué l’appel, rappelez depuis le même téléphone pour écouter vos alertes et y répondre. Votre organisation doit avoir activé cette fonction.",
                ],
            },
            {
                heading: "Rester joignable",
                lines: [
                    "Alphorn ne sonne que s’il est ouvert et que votre appareil n’est pas en mode silencieux. Sous « Alertes », « Comment me joindre », testez le son et choisissez qui vous supplée. Si votre organisation envoie des SMS, indiquez-y aussi votre numéro de mobile.",
                    "Les alertes et les réponses ne sont pas chiffrées de bout en bout.",
                ],
            },
            {
                heading: "Envoyer une alerte",
                lines: [
                    "Si vous avez le droit d’envoyer des alertes, choisissez « Nouvelle alerte », puis un modèle. Pour une alerte critique, maintenez le bouton enfoncé pendant deux secondes.",
                    "Choisissez « Envoyer une mise à jour » si la situation change. Terminez l’alerte quand tout est réglé : tout le monde reçoit alors la fin d’alerte. Annulez-la s’il s’agissait d’une erreur : tout le monde est alors prié de ne pas en tenir compte.",
                ],
            },
        ],
    },
    {
        id: "approvals",
        title: "Validations",
        intro: "Vos collègues valident une demande, par exemple un achat, en signant son texte sur leurs propres appareils.",
        sections: [
            {
                heading: "Avant de commencer",
                lines: [
                    "Ouvrez « Validations », « Clés » et montrez la page en personne à un responsable des clés. Les responsables décident qui peut demander et qui valide.",
                ],
            },
            {
                heading: "Demander et décider",
                lines: [
                    "Choisissez « Demander une validation », une règle et une discussion chiffrée où se trouvent les personnes qui valident. Vous ne pourrez plus modifier le texte.",
                    "Les demandes qui vous attendent sont sous « À traiter ». Lisez tout le texte avant de signer. Un seul refus met fin à la demande.",
                ],
            },
            {
                heading: "Conserver la preuve",
                lines: [
                    "Une fois la demande validée, choisissez « Exporter la preuve » et archivez le fichier. Il permet aux auditeurs de vérifier, sans le serveur, qui a validé quel texte.",
                ],
            },
        ],
    },
    {
        id: "folder",
        title: "Dossier d’urgence",
        intro: "Votre téléphone ou votre ordinateur personnel enregistre les plans, les listes de contrôle et les numéros. Vous les avez ainsi même si le serveur est en panne.",
        sections: [
            {
                heading: "Ouvrir le dossier",
                lines: [
                    "Choisissez « Alertes », puis « Dossier d’urgence ». Touchez un numéro pour l’appeler, ou choisissez « Imprimer ».",
                    "La date en haut indique l’âge de votre copie. Elle n’est mise à jour que si l’application est ouverte : ouvrez-la régulièrement.",
                    "La déconnexion supprime le dossier. Les ordinateurs partagés ne l’enregistrent pas.",
                ],
            },
            {
                heading: "Répondre sans connexion",
                lines: [
                    "Les réponses, les demandes d’aide et les cases cochées attendent sur votre appareil. Laissez l’application ouverte : elle les envoie au retour de la connexion.",
                    "D’ici là, un avis rouge indique que personne ne les a reçues. Si vous avez besoin d’aide, appelez le numéro d’urgence.",
                ],
            },
        ],
    },
];
