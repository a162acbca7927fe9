/**
 * Which requests may be repeated.
 *
 * A request without a response may have been processed. GET, HEAD and DELETE can be repeated safely. PUT contains a
 * transaction id or sets a value, so the server handles the second one like the first. POST requests in the list below
 * only read, set a value, or leave at worst something invisible (an upload without a message, an unused key). All other
 * POST requests (createRoom, login, register, upgrade, report, password, logout, ...) are sent once, because a second
 * room or device is worse than asking the user to try again. They are only sent to a node that has answered within the
 * last second, so that the result is rarely unknown.
 */

const REPEATABLE_POSTS: readonly RegExp[] = [
    /\/user\/[^/]+\/filter$/,
    /\/keys\/(query|upload|claim|signatures\/upload|device_signing\/upload)$/,
    /\/rooms\/[^/]+\/(receipt\/.+|read_markers|join|leave|forget|invite|kick|ban|unban|summary)$/,
    /\/join\/[^/]+$/,
    /\/(search|publicRooms|user_directory\/search)$/,
    /\/pushers\/set$/,
    /\/refresh$/,
    /^\/oauth2\/token$/,
    /\/delete_devices$/,
    /\/media\/v3\/(upload|create)$/,
    /\/org\.matrix\.(msc3575|simplified_msc3575)\/sync$/,
    /\/room_keys\/version$/,
    /\/_alphorn\/v1\/alerts(\/audiences\/preview|\/[^/]+\/(end|withdraw|escalate))?$/,
    /\/_alphorn\/v1\/alerts(\/incidents)?\/[^/]+\/meeting$/,
    /\/_alphorn\/v1\/meetings(\/links\/[^/]+|\/[^/]+\/admit)?$/,
    /\/_alphorn\/v1\/alerts\/rotas\/[^/]+\/(preview|swaps\/[^/]+\/accept)$/,
];

export interface RequestPolicy {
    /** It may be repeated if there was no response. */
    repeatable: boolean;
    /** It is only sent to a node that has just answered. A frozen one would raise an alert whenever it wakes up. */
    needsLiveNode: boolean;
    /** It waits on the server, and moves as soon as another node is used. */
    longPoll: boolean;
    /** It waits until a node answers. Other requests fail after a short time. */
    waitsForNode: boolean;
    /** Its response is large, and passed on while it arrives. */
    streamed: boolean;
    /** Its success shows that the server can write. */
    writes: boolean;
    /** It belongs to a message or an alert, which even an overloaded node answers soon. */
    urgent: boolean;
}

export function policyFor(method: string, path: string, body?: unknown): RequestPolicy {
    const verb = method.toUpperCase();
    const plain = path.split("?")[0] ?? path;
    const reads = verb === "GET" || verb === "HEAD";
    const stream = typeof ReadableStream !== "undefined" && body instanceof ReadableStream;
    const repeatable = !stream && (verb !== "POST" || REPEATABLE_POSTS.some((one) => one.test(plain)));
    const longPoll = /\/sync$/.test(plain) && /^\/_matrix\/client\//.test(plain);
    return {
        repeatable,
        needsLiveNode: !repeatable || (verb === "POST" && plain.endsWith("/v1/alerts")),
        longPoll,
        waitsForNode: longPoll || /\/_matrix\/client\/versions$/.test(plain),
        streamed: reads && /\/media\/.*(download|thumbnail)\//.test(plain),
        writes: verb === "PUT" && /\/(send|state|redact|sendToDevice)\//.test(plain),
        urgent: !reads && /\/(send|state|redact|sendToDevice|v1\/alerts|keys\/claim)(\/|$)/.test(plain),
    };
}
