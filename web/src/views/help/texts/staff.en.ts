import type { StaffTopics, Step } from "../topic.ts";

const OPEN_SETTINGS: Step = {
    computer: "Select your picture at the bottom left, then {shell.settings}.",
    phone: "Tap {shell.you} at the bottom right.",
};

export const topics: StaffTopics = {
    outage: {
        title: "Keep working in an outage",
        intro: "If Alphorn runs in your building, chats, calls and alerts keep working without the Internet.",
        warning:
            "Don’t sign out. That removes your messages and the emergency folder from the device, and you may not be able to sign in again.",
        steps: [
            {
                computer: "Stay connected to your organisation’s network.",
                phone: "Connect to your organisation’s Wi-Fi. Stay connected even if the phone says that it has no Internet.",
            },
            {
                computer:
                    "Keep Alphorn open, turn up the volume, and click the page once so that the browser allows sound.",
                phone: "Keep Alphorn open on the screen, turn up the volume, and charge the phone.",
            },
            "Answer every alert, even if you can’t come.",
            "If Alphorn itself is offline, open {shell.alerts} › {link.folder} for plans and phone numbers. If it’s urgent, phone or go in person.",
        ],
        notes: [
            "Without the Internet, a locked iPhone gets no notifications, and neither do most other phones.",
            "If your usual sign-in is down, use a passkey or {signin.withPhone}, or ask IT for a one-time code.",
        ],
    },
    alerts: {
        title: "Answer an alert",
        intro: "An alert asks you for an answer. A critical one fills the screen and sounds, even with {notifications.quiet}.",
        steps: [
            "Read the alert. A practice alert is marked {alerts.drillMark}.",
            "Select an answer, even if you can’t come. Otherwise you are reminded, and your deputy may be alerted. {alerts.silence} is not an answer.",
            "Watch for updates until the all-clear. If an alert simply expires, the danger may not be over.",
        ],
        pictureAlt: "An alert with its answer buttons",
        notes: [
            "Until the alert ends, you can change your answer under {shell.alerts} › {alerts.inbox}.",
            "Other messages from Alphorn, such as a handover or a request for approval, are under {alerts.inbox} too.",
            "Without a connection, your answer waits on the device, and a notice says that nobody has received it. It is sent only while Alphorn is open.",
            "A silent alert, such as a lockdown, makes no sound. Mute your phone as well, because other messages and calls still ring.",
            "If an alert has been translated, you get it in the language that you chose in the settings.",
        ],
    },
    "call-for-help": {
        title: "Say whether you are safe",
        intro: "In an evacuation, an alert can ask everybody to check in. The duty officers then see who is missing.",
        warning: "If you need help and your answer isn’t sent, or nobody takes over, call the emergency number.",
        steps: [
            "Get to safety first, if you can.",
            "Answer that you are safe, that you need help, or that you aren’t there. A call for help alerts the duty officers.",
            "If you need help, enter the building, floor and room, and select {alerts.sendLocation}.",
            "Keep Alphorn open. You will see the name of the person who takes over.",
        ],
    },
    "help-button": {
        title: "Call for help from a desk",
        intro: "A computer at a reception desk or on a ward can have a button that calls for help. Ask IT whether yours has one.",
        warning: "If the window says that the call has failed or hasn’t arrived yet, use the phone.",
        steps: [
            "Open the Alphorn desktop program from the computer’s menu. You don’t need to sign in.",
            "Press the button that calls for help. The alert names your location, and makes no sound there.",
            "Watch the window: it shows how many people have accepted.",
        ],
        notes: [
            "Your organisation may also have an alarm number. Dial it, say where you are and what has happened, and stay on the line until you hear that the alert has been raised.",
        ],
    },
    "alerts-by-phone": {
        title: "Answer an alert on the telephone",
        intro: "If your organisation has set it up, alerts also ring desk, DECT and mobile phones.",
        steps: [
            "Pick up and listen.",
            "Press the digit for your answer. Picking up is not an answer. Confirm an update or the all-clear with 1.",
            "A shared phone then asks who is answering. Choose your own name, or 0 if it isn’t offered.",
        ],
        notes: [
            "If you missed the call, call back from the same phone. This works if your organisation has switched it on.",
            "To answer a text message or an e-mail, open its link. Don’t forward it: anybody with the link can answer for you.",
        ],
    },
    folder: {
        title: "Open the emergency folder",
        intro: "Your own phone or computer stores plans, checklists and numbers, so that you have them when the server is down.",
        steps: [
            "Open {shell.alerts} › {link.folder}.",
            "Check the date at the top. It shows how old your copy is.",
            {
                computer: "Open an item. Select {folder.print} for a paper copy.",
                phone: "Open an item. Tap a number to call it.",
            },
        ],
        pictureAlt: "The emergency folder with plans and phone numbers",
        notes: [
            "Your copy is updated only while Alphorn is open, so open it regularly.",
            "Signing out removes the folder. Shared computers don’t store it, and other apps, such as Element X, don’t have it.",
        ],
    },
    nodes: {
        title: "Write while you’re offline",
        intro: "When Alphorn can’t reach its server, a bar says so. You can still read and search the messages on this device.",
        warning: "Nobody receives your messages or your answers to alerts while you’re offline. If it’s urgent, phone.",
        steps: [
            { computer: "Check your network cable or Wi-Fi.", phone: "Check your Wi-Fi." },
            "Write as usual. A clock marks each message that is waiting.",
            "Keep Alphorn open. It sends the messages in order as soon as the connection is back.",
        ],
        pictureAlt: "A message that is waiting, and the bar that shows when you went offline",
        notes: ["If your organisation runs several servers and one fails, Alphorn switches to another by itself."],
    },
    start: {
        title: "Sign in",
        intro: "Alphorn runs in your browser. There is nothing to install.",
        steps: [
            "Open your organisation’s Alphorn address.",
            "If you have received an invitation code, select {signin.haveCode} and set up your account. An invitation link takes you straight there.",
            "Otherwise, enter your username and password and select {signin.submit}, or use the button for your organisation’s account.",
            {
                computer:
                    "To give Alphorn a window of its own, install it from the browser’s menu, if your browser offers that.",
                phone: "Add Alphorn to your home screen from the browser’s menu, or from the share menu on an iPhone.",
            },
        ],
        notes: [
            "If you can’t get in, {signin.forgot} shows you what to do.",
            "During an outage, you may get a text message with a link. Open it within ten minutes, on the Wi-Fi that it names, and enter your username or work e-mail address. Then stay signed in: the link works only once.",
        ],
    },
    "shared-computer": {
        title: "Use a shared computer",
        intro: "On a shared computer, Alphorn locks when nobody uses it. Alerts and calls still ring, and a call in progress continues.",
        warning:
            "Closing the window or signing out deletes your drafts and unsent messages. Wait until no message shows a clock.",
        steps: [
            "Tick {signin.shared} when you sign in. The browser remembers this.",
            "When you step away, select your picture at the bottom left, then {shell.lock}.",
            "When you have finished, select your picture, then {shell.signOut}. Your data is removed from the computer, and new messages wait for you.",
        ],
        notes: [
            "During an outage, lock the screen instead of signing out. Unlocking also works offline.",
            "Your other devices show a notice of each sign-in at a shared computer. If it wasn’t you, select {recovery.notMe}.",
        ],
    },
    "add-phone": {
        title: "Add your phone",
        intro: "One scan signs your phone in, with your earlier messages. You need a computer on which you are signed in.",
        steps: [
            "On the computer, select your picture at the bottom left, then {shell.reach} › {shell.addPhone}.",
            "Choose {security.phoneBrowser} or {security.phoneApp}. Only the browser has the emergency folder.",
            "Scan the code with the phone’s camera, or in Element X. If a code for a certificate comes first, follow its steps.",
            "On the computer, enter the two digits that your phone shows, and select {security.allowDevice}. Never enter digits that somebody else gives you.",
            "Follow the instructions to turn on notifications, and send a test.",
        ],
        pictureAlt: "The page for adding a phone",
        notes: [
            "Without a computer, open the Alphorn address in your phone’s browser and sign in.",
            "If an app asks for a recovery key, you will find it under {shell.addPhone}. Don’t reset your keys in the app.",
        ],
    },
    ringing: {
        title: "Make your device ring",
        intro: "Your own device can notify you of alerts and calls even while Alphorn is closed.",
        steps: [
            OPEN_SETTINGS,
            "Open {shell.reach}.",
            {
                computer:
                    "Turn on {notifications.whenClosed}, and allow notifications. The browser has to keep running.",
                phone: "Turn on {notifications.whenClosed}, and allow notifications. On an iPhone, first add Alphorn to the home screen and sign in there.",
            },
            {
                computer: "Select {notifications.test}, close the window, and listen.",
                phone: "Tap {notifications.test}, lock the phone, and listen.",
            },
        ],
        notes: [
            "These notifications sound once, and usually need the Internet. On Android, select {notifications.makeRing} › {notifications.loudCreate}: a critical alert then rings until you respond.",
            "On a shared computer, the browser rings only while Alphorn is open.",
        ],
    },
    reachable: {
        title: "Enter your numbers and a deputy",
        intro: "If your organisation has set it up, alerts also reach you by text message and phone call, with no app open.",
        steps: [
            "Open {shell.settings} › {shell.reach}.",
            "Fill in {alerts.mobile}, if the field is shown, and select {alerts.save}.",
            "Under {alerts.deputy}, select {alerts.chooseDeputy}. This person can be alerted when you don’t answer.",
            "Check your numbers in the list at the top.",
        ],
        notes: [
            "Enter your desk or DECT phone in the settings, under {settings.profile} › {settings.extension}. Alerts call it first.",
        ],
    },
    "pair-computer": {
        title: "Pair your computer",
        intro: "With the Alphorn desktop program, alerts and calls ring without a browser. IT installs it for you.",
        warning: "Don’t pair a shared computer: it would show your alerts even after you sign out.",
        steps: [
            "Open the program from the computer’s menu, and select “Pair with my account”. The browser opens.",
            "Check that the browser and the program show the same code.",
            "Select {ringing.pair}.",
        ],
        notes: ["To remove a computer, open {shell.settings} › {shell.reach}."],
    },
    keys: {
        title: "Read earlier messages on a new device",
        intro: "Signing in usually opens your encrypted messages. If it doesn’t, Alphorn asks you to verify the device.",
        steps: [
            "Select {security.confirmDevice}.",
            "Use one of the ways offered, such as another device, your passphrase or your recovery key.",
            "If you have none, ask your organisation’s recovery officers, if it has any, or select {security.lost}. That resets your keys, and you get back only what colleagues pass on.",
        ],
        notes: [
            "A recovery key is a spare in case you forget your password. Create it in the settings, under {settings.security}, and never send it in a message.",
            "If a single message can’t be decrypted, Alphorn requests its key and shows who it is waiting for.",
            "If it waits for a colleague to confirm that it’s you, select {security.showOwnCode}, and read the code to them in person or by phone.",
        ],
    },
    "lost-device": {
        title: "Sign out a lost device",
        intro: "Do this straight away, from any other device.",
        steps: [
            OPEN_SETTINGS,
            "Open {settings.security}.",
            "Find the device under {settings.devices}, and select the last icon in its row ({shell.signOut}).",
            "Tell IT. The device keeps its messages until it next connects.",
        ],
        pictureAlt: "Your keys and devices in the settings",
        notes: [
            "If it had a passkey, remove that too, under {settings.account} › {security.openAccountPage}.",
            "If the device was lost or stolen, or somebody else knows your password, then select {settings.account} › {settings.renewKeys}. You keep your messages.",
        ],
    },
    talking: {
        title: "Write a message",
        intro: "You can write to one person, or to a whole team in a room.",
        steps: [
            "Open {shell.chats} and choose a chat. To start a new one, select the pen above the list.",
            "Write your message: *text* is bold, _text_ is italic, and ~text~ is struck through.",
            {
                computer: "Press Enter to send. Shift+Enter starts a new line.",
                phone: "Tap the send button next to the message field. The return key starts a new line.",
            },
            {
                computer: "To reply to a message, point at it and select {timeline.reply}.",
                phone: "To reply to a message, touch and hold it, then tap {timeline.reply}.",
            },
        ],
        pictureAlt: "A room with messages and the message field",
        notes: [
            "One tick means sent, and two mean that somebody has read it. A clock means that it is waiting on this device. If it can’t be sent, the reason appears in red.",
            "To send a text at a set time, write it and select the clock ({composer.later}).",
            "A message’s menu also has {saved.save} and {saved.remind}.",
            "Your organisation’s rules can stop a message, for example one with a card number. Records managers see blocked attempts and the reasons that you give, but not the text. Other apps don’t check these rules.",
        ],
    },
    "catching-up": {
        title: "Catch up after a break",
        intro: "Each chat shows how many messages you haven’t read. An @ means that somebody has mentioned you.",
        steps: [
            "Open a chat. It begins at your first unread message.",
            "Scroll down as you read. {timeline.nextMention} and {timeline.nextChat} above the message field take you further.",
            "To see only what concerns you, select {rooms.mentions} above the list of chats, then a message.",
        ],
        notes: [
            "A pencil means that a message was corrected after you had read it. {timeline.toCorrection} above the message field leads to it.",
            "A message counts as read once it, or a later one, has been on your screen. Replies in a thread stay unread until you open the thread.",
            "A number with a plus, such as 99+, means that there may be more. The older messages of that chat haven’t been checked for mentions.",
            "After a holiday, you can choose {messages.readAll} in the {shell.chats} menu.",
        ],
    },
    rooms: {
        title: "Create a room",
        intro: "A room is a chat for a team or a subject.",
        steps: [
            "Open {shell.chats}, select the pen above the list, then {rooms.newRoom}.",
            "Enter a name, and invite people.",
            "If only you and your moderators should write, choose {rooms.announcements}.",
            "Select {rooms.create}.",
        ],
        notes: [
            "To find existing rooms, select the heading above the list, then {spaces.explore}.",
            "In a large encrypted room, your first message takes longer, so leave the window open. Ticks and reactions can take half a minute to appear.",
        ],
    },
    photos: {
        title: "Black out part of a photo",
        intro: "Remove names and faces before a photo leaves your device.",
        steps: [
            {
                computer: "Select the plus by the message field, then {composer.attachFile}.",
                phone: "Tap the camera in the empty message field, or the plus and then {composer.attachFile}.",
            },
            "On the attached photo, select the crop icon ({messages.editPhoto}).",
            "Drag over an area, and select {messages.cover}. Repeat this for each area.",
            "Select {messages.usePhoto}, and send it.",
        ],
        notes: [
            "Alphorn removes the location from photos and videos, unless you send originals. It warns you if it can’t.",
        ],
    },
    tables: {
        title: "Paste a table",
        intro: "A table from a spreadsheet or a web page keeps its rows and columns, but not its colours.",
        steps: [
            "Copy the table. On a web page, include the line above it.",
            {
                computer: "Click in the message field, and press Ctrl+V.",
                phone: "Touch and hold the message field, and paste.",
            },
            "Compare the preview with the original, especially numbers and struck-through text.",
            "Correct the text or select {messages.pastePlain} if necessary, then send it.",
        ],
    },
    urgent: {
        title: "Send an urgent message",
        intro: "Urgent and critical messages come through despite {notifications.quiet}. You need permission to notify everybody in the room.",
        steps: [
            "Select the plus by the message field.",
            "Choose {composer.urgent} or {composer.critical}.",
            "Write the message and send it.",
        ],
        notes: [
            "A critical message stays at the top of everybody’s screen until they select {timeline.understood}. You can see how many have done so.",
            "To notify one person, type @ and their name. If the name is unclear, the message field says so. In an emergency, phone.",
        ],
    },
    finding: {
        title: "Find a message",
        intro: "You can search all the chats that you are in.",
        steps: [
            {
                computer: "Press Ctrl+F to search the open chat, or Ctrl+Shift+F to search everywhere.",
                phone: "Open {shell.chats}, and tap the search field above the list.",
            },
            {
                computer: "Type a few words.",
                phone: "Type a few words, and tap the line that searches messages for them.",
            },
            "Select a result to see it in its chat.",
        ],
        pictureAlt: "Search results with the matching words highlighted",
        notes: [
            "Your device searches encrypted chats itself. Select {search.older} to go further back.",
            "On a computer, Ctrl+K jumps to a room, a person or a command.",
        ],
    },
    quiet: {
        title: "Get fewer interruptions",
        intro: "You can pause notifications. Urgent and critical messages and alerts still come through.",
        steps: [
            OPEN_SETTINGS,
            "Open {shell.reach}.",
            "Under {notifications.quiet}, choose a duration or daily times.",
            {
                computer:
                    "To mute just one chat, right-click it in the list and choose for how long, such as {details.muteShift}.",
                phone: "To mute just one chat, touch and hold it in the list and choose for how long, such as {details.muteShift}.",
            },
        ],
        pictureAlt: "The list of chats",
    },
    privacy: {
        title: "Check who can read a chat",
        intro: "Encrypted messages are for the members of a chat. But your organisation can archive or supervise a room, even an encrypted one.",
        steps: [
            "Open the chat’s details. {details.safety} says whether it is encrypted. If it isn’t, your organisation can read it.",
            "Look for a notice above the messages. In an archived room, it says how long messages are stored, including edited and deleted ones, and how many officers together can open them.",
            "If the notice says {classes.supervised}, a program checks every new message, and reviewers read some of them.",
        ],
        notes: [
            "Alerts, answers, incident timelines, handover notes and the emergency folder are not end-to-end encrypted. The server also knows who writes to whom, and when.",
            "Anybody who gets into your account can read your messages. Tell IT if Alphorn reports a sign-in that wasn’t yours.",
        ],
    },
    calls: {
        title: "Call somebody",
        intro: "A call rings on the other person’s devices for 45 seconds.",
        steps: [
            "Open your chat with the person, and select the phone icon at the top.",
            "Allow the microphone if the browser asks.",
            {
                computer: "Press M to mute, V for the camera, and S to share your screen.",
                phone: "Keep Alphorn on the screen: your phone may cut the microphone if you switch apps.",
            },
            "Select {calls.leave} to hang up.",
        ],
        notes: [
            "Missed calls are listed under {shell.calls}.",
            "If a second call comes in, select {calls.holdAndAnswer}. {calls.swap} or {calls.resume} takes you back to the first.",
            "If the network fails, stay on the line: the call waits for two minutes. After reloading the page, select {calls.rejoin}.",
        ],
    },
    "group-calls": {
        title: "Bring others into a call",
        intro: "A call in a room doesn’t ring by itself. You decide when to ring the others.",
        steps: [
            "During the call, select {calls.more}.",
            "In a room, select {callOthers.ringAll}. This works for up to 50 people.",
            "In a call with one person, select {callOthers.add} instead. The newcomer doesn’t see your chat.",
        ],
        notes: ["A group call continues until you leave it, even if you are the last one there."],
    },
    meetings: {
        title: "Hold a meeting",
        intro: "A meeting is a call with a link. Guests need no account, if your organisation allows them.",
        steps: [
            "Open {shell.calls} › {meetings.new}.",
            "Add a title, a time and colleagues, as needed. The title is not end-to-end encrypted.",
            "Select {meetings.create}, then {meetings.copy}, and pass the link on.",
            "When it’s time, select {calls.join}.",
            "Let waiting guests in with {meetings.admit}. They type their own names, so check who is there.",
        ],
        notes: ["To change or cancel a meeting, select it under {shell.calls}."],
    },
    telephones: {
        title: "Bring a telephone into a meeting",
        intro: "If your phone system is connected, a host can call desk, DECT and mobile phones.",
        warning: "While a telephone is connected, the server and the phone system can hear the call.",
        steps: [
            "In the meeting, open {meetings.people}.",
            "Turn on {telephones.allow}.",
            "Select {telephones.call}, enter a number or choose a colleague, and call.",
            "The person who picks up presses 1 to join.",
        ],
        notes: [
            "If the meeting shows a number and a PIN, people can also dial in. A host has to admit them.",
            "Alphorn doesn’t call emergency numbers. Use a telephone for those.",
        ],
    },
    "ask-on-call": {
        title: "Write to whoever is on duty",
        intro: "Your question goes to whoever is on duty, not to one person. At a handover, it passes to the next person.",
        steps: [
            "Open {shell.alerts} › {alerts.onCall}.",
            "Select {alerts.writeToDuty}. If the button is missing, choose the name of the person on duty instead.",
            "Write your question, or call.",
            "When you have your answer, select {problems.markDone}.",
        ],
        notes: [
            "If nobody has read your question after five minutes, you are told. You can then select {problems.alert}.",
            "The fallback and the next shifts can read along.",
        ],
    },
    "take-over": {
        title: "Take over a shift",
        intro: "If something is still open when your shift begins, you get a message.",
        steps: [
            "Open {shell.alerts} › {alerts.problems}.",
            "Read the note, the problems and the questions.",
            "Select {problems.takeOver}. Otherwise the fallback is told after 15 minutes.",
        ],
        notes: ["A problem stays open until the device reports that it is over, or until you select {problems.close}."],
    },
    "swap-shift": {
        title: "Swap an on-call shift",
        intro: "The shift remains yours until your colleague accepts.",
        steps: [
            "Open {shell.alerts} › {alerts.onCall}, and choose your rota.",
            "Select {onCall.askSwap}.",
            "Choose your shift, who should take it, and optionally a shift in return.",
            "Select {onCall.sendRequest}. Your colleague answers on the same page, with {onCall.accept} or {onCall.decline}.",
        ],
        notes: ["While you are on duty, use {onCall.note} to leave a note for the next person."],
    },
    approvals: {
        title: "Ask for approval",
        intro: "Colleagues approve a request by signing its text on their own devices. An everyday approval needs no preparation.",
        steps: [
            "In a chat, select the plus by the message field, then {composer.approval}.",
            "If you are asked for a policy, choose {approvals.everyday}.",
            "Describe your request, and add up to ten people. All of them have to approve within seven days.",
            "Select {approvals.signAndSend}. You can’t change the text afterwards.",
            "Once it is approved, select {approvals.export} and keep the file.",
        ],
        notes: [
            "For payments, use one of your organisation’s policies. In that case, first show {shell.approvals} › {approvals.keys} to a key officer, in person.",
        ],
    },
    approve: {
        title: "Approve or decline a request",
        intro: "Your signature covers exactly the text that you see.",
        steps: [
            "Open {shell.approvals} › {approvals.inbox}, and choose the request.",
            "Read the whole text.",
            "Select {approvals.approve} or {approvals.decline}, and confirm. If one person declines, the request is over.",
        ],
    },
};
