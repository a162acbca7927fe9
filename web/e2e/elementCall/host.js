// A minimal client that embeds Element Call, as Element Web does: it signs in, and the widget uses its connection.
import * as sdk from "matrix-js-sdk";
import { ClientWidgetApi, OpenIDRequestState, Widget, WidgetDriver } from "matrix-widget-api";

const MSC4140 = "/_matrix/client/unstable/org.matrix.msc4140";
const MSC4143 = "/_matrix/client/unstable/org.matrix.msc4143";
const asked = new URLSearchParams(location.search);
const [server, roomId] = [asked.get("server"), asked.get("room")];

async function signIn() {
    const response = await sdk.createClient({ baseUrl: server }).loginRequest({
        type: "m.login.password",
        identifier: { type: "m.id.user", user: asked.get("user") },
        password: asked.get("password"),
    });
    const client = sdk.createClient({
        baseUrl: server,
        userId: response.user_id,
        deviceId: response.device_id,
        accessToken: response.access_token,
        timelineSupport: true,
    });
    await client.initRustCrypto({ useIndexedDB: false });
    await client.startClient({ initialSyncLimit: 20 });
    await new Promise((resolve) => {
        client.on(sdk.ClientEvent.Sync, (state) => state === "PREPARED" && resolve());
    });
    return client;
}

/** The widget may do everything that its user may do. */
class Driver extends WidgetDriver {
    constructor(client) {
        super();
        this.client = client;
    }

    get state() {
        return this.client.getRoom(roomId).getLiveTimeline().getState(sdk.EventTimeline.FORWARDS);
    }

    validateCapabilities(requested) {
        return Promise.resolve(requested);
    }

    async sendEvent(type, content, stateKey = null) {
        const { event_id } =
            stateKey === null
                ? await this.client.sendEvent(roomId, type, content)
                : await this.client.sendStateEvent(roomId, type, content, stateKey);
        return { roomId, eventId: event_id };
    }

    async sendDelayedEvent(delay, type, content, stateKey = null) {
        const send = { delay };
        const { delay_id } =
            stateKey === null
                ? await this.client._unstable_sendDelayedEvent(roomId, send, null, type, content)
                : await this.client._unstable_sendDelayedStateEvent(roomId, send, type, content, stateKey);
        return { roomId, delayId: delay_id };
    }

    async sendStickyEvent(duration, type, content) {
        const { event_id } = await this.client._unstable_sendStickyEvent(roomId, duration, null, type, content);
        return { roomId, eventId: event_id };
    }

    async sendDelayedStickyEvent(delay, duration, type, content) {
        const sent = await this.client._unstable_sendStickyDelayedEvent(
            roomId,
            duration,
            { delay },
            null,
            type,
            content,
        );
        return { roomId, delayId: sent.delay_id };
    }

    cancelScheduledDelayedEvent(id) {
        return this.#change(id, "cancel");
    }

    restartScheduledDelayedEvent(id) {
        return this.#change(id, "restart");
    }

    sendScheduledDelayedEvent(id) {
        return this.#change(id, "send");
    }

    #change(id, action) {
        return this.client.http.authedRequest(
            "POST",
            `/delayed_events/${id}/${action}`,
            undefined,
            {},
            { prefix: MSC4140 },
        );
    }

    async sendToDevice(type, encrypted, contents) {
        if (!encrypted) throw new Error("keys must be encrypted");
        const users = Object.keys(contents);
        await this.client.getCrypto().getUserDeviceInfo(users, true);
        for (const userId of users) {
            for (const [deviceId, content] of Object.entries(contents[userId]))
                await this.client.encryptAndSendToDevice(type, [{ userId, deviceId }], content);
        }
    }

    async readRoomState(_room, type, stateKey) {
        const found =
            stateKey === undefined ? this.state.getStateEvents(type) : [this.state.getStateEvents(type, stateKey)];
        return found.filter(Boolean).map((event) => event.getEffectiveEvent());
    }

    async readRoomTimeline(_room, type, _msgtype, stateKey, limit) {
        const events = this.client.getRoom(roomId).getLiveTimeline().getEvents();
        return events
            .filter((event) => event.getType() === type && (stateKey === undefined || event.getStateKey() === stateKey))
            .slice(-limit)
            .map((event) => event.getEffectiveEvent());
    }

    async readStickyEvents() {
        return [...this.client.getRoom(roomId)._unstable_getStickyEvents()].map((event) => event.getEffectiveEvent());
    }

    async readEventRelations() {
        return { chunk: [] };
    }

    askOpenID(observer) {
        void this.client
            .getOpenIdToken()
            .then((token) => observer.update({ state: OpenIDRequestState.Allowed, token }));
    }

    getRtcTransports() {
        return this.client.http.authedRequest("GET", "/rtc/transports", undefined, undefined, { prefix: MSC4143 });
    }

    getKnownRooms() {
        return [roomId];
    }

    processError(error) {
        if (!(error instanceof sdk.MatrixError)) return undefined;
        return { matrix_api_error: error.asWidgetApiErrorData() };
    }
}

function embed(client) {
    const parameters = new URLSearchParams({
        widgetId: "call",
        parentUrl: location.origin,
        roomId,
        userId: client.getUserId(),
        deviceId: client.getDeviceId(),
        baseUrl: server,
        intent: asked.get("intent"),
        skipLobby: "true",
        perParticipantE2EE: "true",
        lang: "en",
    });
    const url = `${location.origin}/element-call/index.html#?${parameters}`;
    const frame = document.createElement("iframe");
    frame.allow = "camera; microphone; display-capture; autoplay";
    const widget = new Widget({
        id: "call",
        creatorUserId: client.getUserId(),
        type: "m.call",
        url,
        waitForIframeLoad: false,
    });
    document.body.append(frame);
    const api = new ClientWidgetApi(widget, frame, new Driver(client));
    api.setViewedRoomId(roomId);
    for (const action of ["io.element.join", "io.element.hangup", "io.element.close", "io.element.device_mute"]) {
        api.on(`action:${action}`, (event) => {
            event.preventDefault();
            api.transport.reply(event.detail, {});
            document.body.dataset.action = action;
        });
    }
    api.on("action:set_always_on_screen", (event) => {
        event.preventDefault();
        api.transport.reply(event.detail, { success: true });
    });
    // After this request the widget no longer listens, and would take an unanswered request for a lost connection.
    api.on("action:io.element.close", () => frame.remove());
    feed(client, api, frame);
    frame.src = url;
}

/** Passes on what the client receives. */
function feed(client, api, frame) {
    const unlessClosed = (error) => {
        if (frame.isConnected) throw error;
    };
    const pass = (event) => api.feedEvent(event.getEffectiveEvent()).catch(unlessClosed);
    client.on(sdk.ClientEvent.Event, (event) => {
        if (event.getRoomId() !== roomId || event.isBeingDecrypted() || event.getType() === "m.room.encrypted") return;
        pass(event);
    });
    client.on(sdk.MatrixEventEvent.Decrypted, (event) => event.getRoomId() === roomId && pass(event));
    client.on(sdk.RoomStateEvent.Events, (event) => {
        if (event.getRoomId() === roomId) api.feedStateUpdate(event.getEffectiveEvent()).catch(unlessClosed);
    });
    client.on(sdk.ClientEvent.ReceivedToDeviceMessage, ({ message, encryptionInfo }) => {
        api.feedToDevice(message, encryptionInfo !== null).catch(unlessClosed);
    });
}

// Element Call has the same origin, and reads its developer settings from here.
localStorage.setItem("matrix-setting-matrix-rtc-mode", JSON.stringify(asked.get("mode")));
const signedIn = await signIn();
globalThis.joinCall = () => embed(signedIn);
