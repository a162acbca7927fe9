// A device of the test of catching up. It does what the views do, and reports what they would show.
import { loadPage, serve, sleep, until, untilSynced } from "../simulation/page.mjs";
import { Network } from "./network.mjs";

/** Longer than a timeline takes to publish a change. */
const UPDATE_MS = 150;

const network = new Network();
const { web, open } = await loadPage();
let client;
/** The timeline on the screen. */
let timeline = null;
let stopWatching = () => {};
/** Every list of messages that a timeline has shown since the last report, by their ids. */
let lists = [];

const view = () => timeline.getSnapshot();
const messages = () =>
    view()
        .items.filter(({ kind, eventId }) => kind === "message" && eventId)
        .map(({ eventId, content, thread }) => ({
            id: eventId,
            type: content.type,
            text: content.body,
            replies: thread?.count ?? 0,
        }));

function leave() {
    stopWatching();
    timeline?.hide?.();
    timeline = null;
}

async function loadAll(hasMore, load) {
    await until("the history is loaded", async () => {
        if (hasMore()) return void (await load());
        await sleep(UPDATE_MS);

        return !hasMore() && !view().loading;
    }).catch((error) => {
        throw new Error(
            `${error.message} in ${timeline.threadId}: ${JSON.stringify({ ...view(), items: messages().length })}`,
        );
    });
}

serve({
    disturb: ({ seed }) => network.disturb(seed),
    fallAsleep: () => network.fallAsleep(),
    wakeUp: () => network.wakeUp(),
    releaseKeys: () => network.releaseKeys(),

    async signIn({ name, password }) {
        const attempt = () =>
            web.signIn({ user: name, password, shared: false, deviceName: name }).catch(() => sleep(500));
        client = await open(await until("the sign-in", attempt));
        await untilSynced(client);
        await client.keyring.dehydrated.settle().catch(() => undefined);
    },

    /** Does not wait for the server, so the stored history is shown first. */
    async open() {
        client = await open(await web.loadSession());
        await until("the stored rooms", () => client.synced.getSnapshot());
    },

    /** `abruptly`: like a closed tab, the page does not write the SDK's store. */
    async close({ abruptly }) {
        leave();
        if (abruptly) client.sdk.store.save = async () => {};
        await client.stop();
    },

    /** Returns the id of the event. `withLateKey`: its key is only sent with `releaseKeys`. */
    async send({ roomId, type, content, withLateKey }) {
        if (withLateKey) {
            await client.sdk.getCrypto().forceDiscardSession(roomId);
            network.heldKeys ??= [];
        }

        const echoes = new Map();
        const note = (event) => echoes.set(event.getUnsigned().transaction_id, event.getId());
        client.sdk.on("event", note);

        const txnId = await client.messages.send(roomId, type, content);
        const sent = () =>
            client.outbox.getSnapshot().find((item) => item.txnId === txnId)?.eventId ?? echoes.get(txnId);

        return until("the event is sent", sent).finally(() => client.sdk.off("event", note));
    },

    knowsDevice: async ({ userId, count }) =>
        (await client.sdk.getCrypto().getUserDeviceInfo([userId], true)).get(userId)?.size >= count,

    rooms: () => client.rooms.getSnapshot(),

    mentions() {
        const list = web.mentionsOf(client);
        const stop = list.subscribe(() => {});
        const { entries } = list.getSnapshot();
        stop();

        return entries.filter((entry) => entry.isUnread && entry.reason !== "thread").map(({ item }) => item.eventId);
    },

    /** Opens a room or a thread. Returns the message at which it opens, or null for the end. */
    async show({ roomId, root }) {
        leave();
        await until("the room is known", () => client.sdk.getRoom(roomId));
        timeline = client.timeline(roomId, root);
        stopWatching = timeline.subscribe(() => lists.push({ roomId, root, ids: messages().map(({ id }) => id) }));
        // Version 1.1 has other methods.
        (timeline.show ?? timeline.onRoomOpened).call(timeline);
        await until("the timeline has opened", () => !view().isOpening && !view().isSeeking);

        return view().scrollTarget?.eventId ?? null;
    },

    leave,

    /** Scrolls to both ends without stopping to read. Returns the messages. */
    async scroll() {
        await loadAll(
            () => view().hasNewer,
            () => timeline.loadNewer(),
        );
        await loadAll(
            () => view().hasOlder,
            () => timeline.loadOlder(),
        );

        return messages();
    },

    corrections: () => view().corrections ?? [],

    see: ({ ids }) =>
        timeline.markSeen ? timeline.markSeen(ids) : client.messages.markRead(timeline.roomId, timeline.threadId),

    markRoomRead: ({ roomId }) => client.reading?.markRoomRead(roomId),

    /** Sends the marks that wait for the page to be hidden. */
    hidePage: () => document.dispatchEvent(new Event("visibilitychange")),

    lists() {
        const shown = lists;
        lists = [];

        return shown;
    },
});
