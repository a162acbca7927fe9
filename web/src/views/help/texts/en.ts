import type { Topic } from "../topic.ts";

export const topics: readonly Topic[] = [
    {
        id: "start",
        title: "Getting started",
        intro: "Alphorn runs in your browser. There is nothing to install.",
        sections: [
            {
                heading: "Sign in",
                lines: [
                    "Open your organisation’s Alphorn address and enter your username and password.",
                    "If you received an invitation link or code, use it to set up your account first.",
                ],
            },
            {
                heading: "On a shared computer",
                lines: [
                    "Tick “This is a shared computer” once; the browser remembers it. The screen locks when nobody uses it, and alerts still ring.",
                    "Sign out when you leave. All your data is then deleted from the computer, and new messages wait for you.",
                ],
            },
            {
                heading: "Install as an app",
                lines: [
                    "Choose “Install” in your browser’s menu. Alphorn then opens in its own window, even when you’re offline.",
                ],
            },
        ],
    },
    {
        id: "talking",
        title: "Chats",
        intro: "Your chats are on the left, the most recent at the top.",
        sections: [
            {
                heading: "Write a message",
                lines: [
                    "Select the pen above the list to message someone or create a room.",
                    "Press Enter to send and Shift Enter for a new line. Write *text* for bold, _text_ for italics and ~text~ to strike it through.",
                ],
                picture: { name: "room", shows: "A room with messages and the message field" },
            },
            {
                heading: "What the symbols mean",
                lines: [
                    "One tick: your message was sent and stored safely. Two ticks: someone has read it.",
                    "A clock: your message is waiting on this device and will be sent automatically. A red line: it couldn’t be sent, with the reason.",
                ],
            },
            {
                heading: "Announcements and large rooms",
                lines: [
                    "When you create a room, select “For announcements”. Only you and its moderators can write, and everyone can read and react. To let someone write, select them in the room’s details and make them a moderator.",
                    "In a large encrypted room, your first message takes longer. A bar shows its progress. You can keep working, but leave the window open.",
                    "In large rooms, ticks and reactions can take half a minute to appear.",
                ],
            },
            {
                heading: "Call someone",
                lines: [
                    "Select the phone symbol above a chat. All of the other person’s devices ring until one of them answers.",
                    "During a call, select “Chat” to read and write next to it. M mutes your microphone, V turns your camera on or off, and S shares your screen.",
                ],
            },
            {
                heading: "Take a second call",
                lines: [
                    "A second call beeps. “Hold and answer” puts the first person on hold: they hear a tone, and nothing of you. “Swap” or “Resume” takes you back.",
                ],
            },
            {
                heading: "Bring others into a call",
                lines: [
                    "“Ring everybody” rings a whole group. In a call with one person, select “More”, then “Add a person”. The newcomer doesn’t see your chat.",
                    "If your phone system is connected, the host of a meeting can select “Allow telephones” and “Call a phone”. While one takes part, the server and the phone system can hear the call.",
                ],
            },
            {
                heading: "If a call is interrupted",
                lines: [
                    "Stay on the line: if the network is back within two minutes, the call continues. After reloading the page, select “Rejoin”.",
                    "Locking a shared computer doesn’t end your call. The locked screen shows it, and still rings for new ones.",
                ],
            },
            {
                heading: "Keep something for later",
                lines: [
                    "Open the menu of a message and select “Save for later” or “Remind me”. You’ll find both under your picture, in “Saved messages”.",
                ],
            },
            {
                heading: "Fewer interruptions",
                lines: [
                    "Select your picture to turn on “Do not disturb”, or to tell others what you’re doing: “In surgery until 14:00”.",
                    "Right-click a chat to mute it, add it to your favourites or give it low priority.",
                    "To choose which notifications you get from a room, open its details and select “Notify”.",
                ],
                picture: { name: "list", shows: "The list of chats" },
            },
            {
                heading: "If a rule stops your message",
                lines: [
                    "Your organisation can have rules, for example about card or patient numbers. This app checks them on your device, before it sends.",
                    "It shows what it has found. Depending on the rule, you can send anyway, give a reason, or need to change the message.",
                    "Records managers see blocked attempts and reasons, but not the text. Other apps don’t check, so take the same care there.",
                ],
            },
        ],
    },
    {
        id: "finding",
        title: "Search",
        intro: "Press Ctrl K and type a few letters to find a room, a person or a command.",
        sections: [
            {
                heading: "Messages",
                lines: [
                    "Press Ctrl F to search the open room, or Ctrl Shift F to search everywhere. Select a result to see it in its chat.",
                    "Only your device can search encrypted rooms, because the server can’t read them. Select “Include older messages” to search further back.",
                ],
                picture: { name: "search", shows: "Search results with the matching words highlighted" },
            },
            {
                heading: "Rooms and spaces",
                lines: [
                    "Select the name above the chat list to see your spaces, or choose “Discover rooms” to find new ones. You can join some rooms directly and request to join others.",
                ],
            },
        ],
    },
    {
        id: "nodes",
        title: "When you’re offline",
        intro: "Your organisation runs several servers. Each has a full copy of your messages.",
        sections: [
            {
                heading: "One server fails",
                lines: [
                    "Alphorn connects to another server within seconds and shows a short message. You don’t need to do anything.",
                    "The peaks below the chat list show the servers. The filled one is yours; a dashed one is offline.",
                ],
            },
            {
                heading: "All servers are offline",
                lines: [
                    "You can keep reading and writing. Your messages wait on this device and are sent in order as soon as you’re back online.",
                    "If it’s urgent, use the phone.",
                ],
                picture: {
                    name: "waiting",
                    shows: "Messages waiting to be sent, and the line that shows since when you’re offline",
                },
            },
        ],
    },
    {
        id: "keys",
        title: "Keys and devices",
        intro: "Only you and the people you write to can read encrypted messages. Signing in opens them on any computer.",
        sections: [
            {
                heading: "Add a device",
                lines: [
                    "For your phone, choose “Add my phone” in the settings, and scan the code. If an app asks for a recovery key, you find it on that page. Don’t reset your keys in an app.",
                    "Sign in with your password or passkey, or choose “Sign in with your phone” and scan the code. Your earlier messages open by themselves.",
                    "If Alphorn asks you to verify the device, use one that you already have, your passphrase or your recovery key.",
                ],
                picture: { name: "devices", shows: "Your devices in the settings" },
            },
            {
                heading: "Your recovery key",
                lines: [
                    "A recovery key is an optional spare, for example if you forget your password. Keep it on paper or in a password manager, and never send it in a message.",
                    "If nothing opens your messages any more, ask the recovery officers, if your organisation has any, or reset your keys. A colleague then confirms once that it’s you, and passes on your earlier messages.",
                ],
            },
            {
                heading: "A message can’t be decrypted",
                lines: [
                    "Alphorn requests the missing key automatically, and shows whom it is waiting for. The key arrives when that person next opens Alphorn. Until then, they can see that you can’t read the message.",
                ],
            },
        ],
    },
    {
        id: "urgent",
        title: "Urgent messages",
        intro: "Mark a message as urgent or critical when people must see it right away.",
        sections: [
            {
                heading: "Reach people quickly",
                lines: [
                    "Mention people by name to notify them, even in rooms where they get few notifications. In an emergency, use the phone.",
                    "If you’re allowed to notify everyone in a room, select the plus next to the message field to mark a message as urgent or critical. It comes through even if “Do not disturb” is on.",
                    "A critical message stays at the top of everyone’s screen until they select “Understood”. You can see how many have confirmed it.",
                ],
            },
        ],
    },
    {
        id: "alerts",
        title: "Alerts",
        intro: "An alert asks you for an answer, and the sender sees who has not answered yet.",
        sections: [
            {
                heading: "Answer an alert",
                lines: [
                    "A critical alert fills the screen and sounds, also with “Do not disturb”. Select an answer, even if you can’t come: otherwise you are reminded, and your deputy may be alerted. “Silence” is not an answer.",
                    "You can change your answer under “Alerts”, “My alerts” until the alert is over. Practice alerts start with the word DRILL.",
                ],
            },
            {
                heading: "Updates and the all-clear",
                lines: [
                    "Updates and the all-clear reach you in the same ways as the alert, also after you have answered. The newest update is at the top. An alert that has only expired is no all-clear.",
                    "A silent alert, such as a lockdown, appears without sound or vibration. Mute your phone too, because other messages and calls still sound.",
                    "If an alert has a translation, you get it in the language that you chose in the settings.",
                ],
            },
            {
                heading: "If you need help",
                lines: [
                    "When an alert asks whether you are safe, answer that you need help. The duty officers are alerted at once. Then write where you are: building, floor and room.",
                    "You see the name of the person who takes over. If nobody does, or your answer is not confirmed, call the emergency number.",
                ],
            },
            {
                heading: "On the phone",
                lines: [
                    "Listen, then press the key for your answer. Picking up is not an answer. Confirm an update or the all-clear with 1.",
                    "A phone that several people share then asks who is answering. Choose your own name, or 0 if it is not offered. Your answer does not count for your colleagues.",
                    "If you missed the call, call back from the phone that rang to hear and answer your alerts. This works if your organisation has switched it on.",
                ],
            },
            {
                heading: "Make sure you’re reached",
                lines: [
                    "Alphorn only sounds while it is open and your device is not muted. Under “Alerts”, “How I am reached”, test the sound and choose a deputy. If your organisation sends text messages, enter your mobile number there too.",
                    "Alerts and answers are not end-to-end encrypted.",
                ],
            },
            {
                heading: "Send an alert",
                lines: [
                    "If you’re allowed to send alerts, select “New alert” and a template. For a critical alert, hold the button for two seconds.",
                    "Use “Send update” when the situation changes. End the alert when it’s over: everyone then gets the all-clear. Withdraw it if it was a mistake: everyone is then asked to disregard it.",
                ],
            },
        ],
    },
    {
        id: "approvals",
        title: "Approvals",
        intro: "Colleagues approve a request, such as a purchase, by signing its text on their own devices.",
        sections: [
            {
                heading: "Before you start",
                lines: [
                    "Open “Approvals”, “Keys”, and show the page to a key officer in person. Key officers decide who can ask and who approves.",
                ],
            },
            {
                heading: "Ask and decide",
                lines: [
                    "Select “Ask for approval”, a policy, and an encrypted chat that the approvers are in. You can’t change the text afterwards.",
                    "Requests for you are under “Waiting for you”. Read the whole text before you sign. If one person declines, the request is over.",
                ],
            },
            {
                heading: "Keep the proof",
                lines: [
                    "When a request is approved, select “Export proof” and archive the file. With it, auditors can check who approved which text, without the server.",
                ],
            },
        ],
    },
    {
        id: "folder",
        title: "Emergency folder",
        intro: "Your own phone or computer stores plans, checklists and numbers, so that you have them when the server is down.",
        sections: [
            {
                heading: "Open the folder",
                lines: [
                    "Select “Alerts”, then “Emergency folder”. Tap a number to call it, or select “Print” for a paper copy.",
                    "The date at the top shows how old your copy is. It is updated while the app is open, so open the app regularly.",
                    "Signing out removes the folder. Shared computers don’t store it.",
                ],
            },
            {
                heading: "Answer without a connection",
                lines: [
                    "Answers, calls for help and ticks wait on your device. Leave the app open: it sends them when the connection is back.",
                    "Until then, a red notice says that nobody has received them. If you need help, call the emergency number.",
                ],
            },
        ],
    },
];
