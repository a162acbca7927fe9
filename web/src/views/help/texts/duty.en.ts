import type { DutyTopics } from "../topic.ts";

export const topics: DutyTopics = {
    "send-alert": {
        title: "Send an alert",
        intro: "You need the right to send alerts, which an administrator assigns.",
        steps: [
            "Open {shell.alerts} › {alerts.new}, and choose a template.",
            "Fill in the blanks, such as the location. What you type is not translated.",
            "Check the recipients, and how many can’t be reached. To practise, turn on {alerts.drill}.",
            "For a critical alert, hold the red button for two seconds. Otherwise, select the button and confirm. The board then opens.",
        ],
        pictureAlt: "A new alert with its recipients and the button that sends it",
        notes: [
            "Without a connection, an alert is not sent later by itself. If it isn’t confirmed, send it again from the same form: nobody is alerted twice.",
            "{alerts.testWithMe} sends a drill to you alone.",
            "If your organisation has several sites, choose {alerts.everybodyAtAllSites} to reach them all. While a link is cut, your site alerts those people itself: check the board for anybody it has missed.",
        ],
    },
    board: {
        title: "Find out who is missing",
        intro: "The board of an alert shows who has answered, who hasn’t, and who wasn’t reached.",
        steps: [
            "Open {shell.alerts}, and choose the alert at the top of the list.",
            "Go through the people under {alerts.missing}. {alerts.stageHandedOver} means that the alert may not have reached them.",
            "Phone them, or send somebody. Record what you learn with {alerts.enterAnswer}.",
            "To take the alert’s next step without waiting, select {alerts.escalate}.",
        ],
        pictureAlt: "The board with the answers and the people who are missing",
        notes: [
            "{alerts.openMeeting} sends a link to everybody who answers. {alerts.wall} shows the figures without names.",
        ],
    },
    "check-in": {
        title: "Ask whether everybody is safe",
        intro: "A check-in repeats until everybody has answered or the alert ends.",
        steps: [
            "Send a template with a check-in, such as the standard evacuation. In an alert of your own, tick {alerts.checkIn}.",
            "On the board, look at {alerts.helpNeeded} first. It shows who needs help, and the location they sent.",
            "Calls for help reach the duty officers as separate alerts. Answer that you’ll handle it: the person then sees your name.",
            "Look for the people under {alerts.missing} before you give the all-clear.",
        ],
        notes: ["Ending the check-in doesn’t end the calls for help. End each of them separately."],
    },
    "end-alert": {
        title: "Update or end an alert",
        intro: "Updates and the all-clear also reach the people who have already answered.",
        warning: "An alert that expires gives no all-clear. End it yourself.",
        steps: [
            "Open {shell.alerts}, and choose the alert.",
            "When the situation changes, select {alerts.sendUpdate}. You can do this up to ten times.",
            "When it is over, select {alerts.end}. If the alert was a mistake, select {alerts.withdraw} instead.",
            "Check the board for people the news hasn’t reached, and tell them another way.",
        ],
    },
    incident: {
        title: "Lead an incident",
        intro: "An incident has a room, roles, a checklist and a timeline. Some alerts open one automatically.",
        steps: [
            "Open {shell.alerts} › {alerts.incidents}. Choose the incident, or select {incidents.open} next to a template.",
            "Check that every role is filled, and work through the checklist.",
            "Select {incidents.postUpdate} regularly. You are reminded when an update is overdue.",
            "At the end, select {incidents.close}, and download the report. Closing is final.",
        ],
        notes: [
            "Ending an alert doesn’t close its incident.",
            "Without a connection, ticks on the checklist wait on your device. Keep Alphorn open.",
        ],
    },
    templates: {
        title: "Prepare an alert template",
        intro: "With a template, the sender only fills in the blanks. You need the role {alerts.planner}.",
        steps: [
            "Open {shell.alerts} › {alerts.templates}. Choose a template, or {alerts.fromScratch}.",
            "Choose the recipients and the severity. The standard templates go to everybody.",
            "Write the text and the answers, and check the translations. Words in braces become blanks.",
            "Under {alerts.ifNoAnswer}, choose the channels and the waiting time of each step.",
            "Select {alerts.save}. If you can send alerts, try it under {alerts.new} with {alerts.testWithMe}.",
        ],
        notes: [
            "People can change their own department and role. For confidential alerts, choose groups and switch deputies off.",
        ],
    },
    roster: {
        title: "Import a roster",
        intro: "Import the file from your rostering software into a rota, so that alerts reach the people on duty. You need the role {alerts.planner}.",
        warning:
            "A file replaces the rota’s imported shifts from its first date to its last. Give each team a rota of its own.",
        steps: [
            "Open {shell.alerts} › {alerts.onCall}. If the rota already exists, open it.",
            "Select {rosters.import}, and choose an Excel, CSV or iCalendar file.",
            "Under {rosters.yourSheet}, check what each column contains. Enter the hours of each code, and resolve unclear names.",
            "For a new rota, enter a name and choose the fallback, who is on duty when nobody else is.",
            "Check the shifts under {rosters.result}, and select {onCall.publish}.",
        ],
        notes: [
            "If somebody is ill, open the rota and select {onCall.addOverride}. For a simple rotation without a file, use {onCall.newRota}.",
        ],
    },
    "publish-folder": {
        title: "Publish an emergency plan",
        intro: "Duty officers, planners and administrators fill the emergency folder.",
        warning: "The folder isn’t end-to-end encrypted. Keep passwords and confidential data out of it.",
        steps: [
            "Open {shell.alerts} › {link.folder} › {folder.manage}.",
            "Select {folder.newItem}, and enter a plan, a checklist or phone numbers. You can attach a PDF or a picture of up to 10 MB.",
            "Choose who gets it, and select {folder.publish}.",
            "Check on the same page later who doesn’t have it yet, and ask them to open Alphorn on their own device.",
        ],
        notes: ["Keep a printed copy as well."],
    },
};
