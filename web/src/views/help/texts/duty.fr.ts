import type { DutyTopics } from "../topic.ts";

export const topics: DutyTopics = {
    "send-alert": {
        title: "Envoyer une alerte",
        intro: "Il vous faut le droit d’envoyer des alertes, attribué par un administrateur.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.new} et choisissez un modèle.",
            "Remplissez les champs, par exemple le lieu. Ce que vous saisissez n’est pas traduit.",
            "Vérifiez les destinataires et le nombre de personnes injoignables. Pour un entraînement, activez {alerts.drill}.",
            "Pour une alerte critique, maintenez le bouton rouge pendant deux secondes. Sinon, appuyez sur le bouton et confirmez. Le tableau de suivi s’ouvre.",
        ],
        pictureAlt: "Une nouvelle alerte, ses destinataires et le bouton d’envoi",
        notes: [
            "Sans connexion, une alerte ne part pas d’elle-même plus tard. Si elle n’est pas confirmée, renvoyez-la depuis le même formulaire : personne n’est alerté deux fois.",
            "{alerts.testWithMe} n’envoie un exercice qu’à vous.",
            "Si votre organisation a plusieurs sites, choisissez {alerts.everybodyAtAllSites} pour tous les alerter. Si une liaison est coupée, votre site alerte lui-même ces personnes. Vérifiez alors qui n’a pas été joint.",
        ],
    },
    board: {
        title: "Savoir qui manque",
        intro: "Le tableau de suivi d’une alerte montre qui a répondu, qui ne l’a pas fait et qui n’a pas été joint.",
        steps: [
            "Ouvrez {shell.alerts} et choisissez l’alerte en haut de la liste.",
            "Passez en revue les personnes sous {alerts.missing}. {alerts.stageHandedOver} signifie que l’alerte ne leur est peut-être pas parvenue.",
            "Appelez-les ou envoyez quelqu’un. Notez le résultat avec {alerts.enterAnswer}.",
            "Pour déclencher l’étape suivante sans attendre, choisissez {alerts.escalate}.",
        ],
        pictureAlt: "Le tableau de suivi avec les réponses et les personnes manquantes",
        notes: [
            "{alerts.openMeeting} envoie un lien à toutes les personnes qui répondent. {alerts.wall} présente les chiffres sans les noms.",
        ],
    },
    "check-in": {
        title: "Demander si tout le monde est en sécurité",
        intro: "La question est répétée jusqu’à ce que tout le monde ait répondu ou que l’alerte prenne fin.",
        steps: [
            "Envoyez un modèle qui pose cette question, comme le modèle standard d’évacuation. Si vous rédigez l’alerte vous-même, cochez {alerts.checkIn}.",
            "Sur le tableau de suivi, regardez d’abord {alerts.helpNeeded}. Vous y voyez qui a besoin d’aide et le lieu indiqué.",
            "Les appels à l’aide parviennent aux responsables de garde sous forme d’alertes distinctes. Répondez que vous intervenez : la personne voit alors votre nom.",
            "Recherchez les personnes figurant sous {alerts.missing} avant de terminer l’alerte.",
        ],
        notes: ["Les appels à l’aide restent en cours après la fin de l’alerte. Terminez-les un par un."],
    },
    "end-alert": {
        title: "Mettre à jour ou terminer une alerte",
        intro: "Les mises à jour et la fin d’alerte parviennent aussi aux personnes qui ont déjà répondu.",
        warning: "Quand une alerte expire, aucune fin d’alerte n’est annoncée. Terminez-la vous-même.",
        steps: [
            "Ouvrez {shell.alerts}, puis l’alerte.",
            "Si la situation évolue, choisissez {alerts.sendUpdate}. C’est possible jusqu’à dix fois.",
            "Quand tout est terminé, choisissez {alerts.end}. En cas de fausse alerte, choisissez plutôt {alerts.withdraw}.",
            "Vérifiez sur le tableau de suivi qui n’a pas reçu l’information, et prévenez ces personnes autrement.",
        ],
    },
    incident: {
        title: "Piloter un incident",
        intro: "Un incident comprend un salon, des rôles, une liste de contrôle et une chronologie. Certaines alertes en ouvrent un automatiquement.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.incidents}. Choisissez l’incident, ou {incidents.open} à côté d’un modèle.",
            "Vérifiez que chaque rôle est attribué et suivez la liste de contrôle.",
            "Choisissez régulièrement {incidents.postUpdate}. Vous recevez un rappel en cas de retard.",
            "À la fin, choisissez {incidents.close} et téléchargez le rapport. La clôture est définitive.",
        ],
        notes: [
            "Terminer une alerte ne clôt pas son incident.",
            "Sans connexion, les coches de la liste attendent sur votre appareil. Laissez Alphorn ouvert.",
        ],
    },
    templates: {
        title: "Préparer un modèle d’alerte",
        intro: "Avec un modèle, il ne reste que les champs à remplir au moment de l’envoi. Il vous faut le rôle {alerts.planner}.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.templates}. Choisissez un modèle ou {alerts.fromScratch}.",
            "Définissez les destinataires et la gravité. Les modèles standard s’adressent à tout le monde.",
            "Rédigez le texte et les réponses, et vérifiez les traductions. Les mots entre accolades deviennent des champs à remplir.",
            "Sous {alerts.ifNoAnswer}, définissez les canaux et le délai de chaque étape.",
            "Choisissez {alerts.save}. Si vous pouvez envoyer des alertes, essayez le modèle sous {alerts.new} avec {alerts.testWithMe}.",
        ],
        notes: [
            "Chacun peut modifier son service et sa fonction. Pour une alerte confidentielle, choisissez des groupes et désactivez les suppléants.",
        ],
    },
    roster: {
        title: "Importer un planning",
        intro: "Importez le fichier de votre logiciel de planification pour que les alertes parviennent aux personnes de service. Il vous faut le rôle {alerts.planner}.",
        warning:
            "Un fichier remplace les gardes importées, de sa première à sa dernière date. Prévoyez un planning par équipe.",
        steps: [
            "Ouvrez {shell.alerts} › {alerts.onCall}. Si le planning existe déjà, ouvrez-le.",
            "Choisissez {rosters.import}, puis un fichier Excel, CSV ou iCalendar.",
            "Sous {rosters.yourSheet}, vérifiez le contenu de chaque colonne. Saisissez l’horaire de chaque code et précisez les noms ambigus.",
            "Pour un nouveau planning, saisissez un nom et désignez la personne de réserve, qui est de service quand personne d’autre ne l’est.",
            "Vérifiez les gardes sous {rosters.result} et choisissez {onCall.publish}.",
        ],
        notes: [
            "Si quelqu’un est malade, ouvrez le planning et choisissez {onCall.addOverride}. Pour un simple roulement sans fichier, utilisez {onCall.newRota}.",
        ],
    },
    "publish-folder": {
        title: "Publier un plan d’urgence",
        intro: "Les responsables de garde, les planificateurs et les administrateurs alimentent le dossier d’urgence.",
        warning:
            "Le dossier n’est pas chiffré de bout en bout. N’y mettez ni mots de passe ni données confidentielles.",
        steps: [
            "Ouvrez {shell.alerts} › {link.folder} › {folder.manage}.",
            "Choisissez {folder.newItem} et saisissez un plan, une liste de contrôle ou des numéros. Vous pouvez joindre un PDF ou une image de 10 Mo au plus.",
            "Définissez les destinataires et choisissez {folder.publish}.",
            "Vérifiez plus tard sur la même page qui ne l’a pas encore, et demandez à ces personnes d’ouvrir Alphorn sur leur appareil personnel.",
        ],
        notes: ["Conservez aussi un exemplaire papier."],
    },
};
