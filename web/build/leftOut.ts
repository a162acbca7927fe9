/**
 * Excludes parts of the SDK that this client does not use: calls and their keys, discovery, sliding sync, threads, polls, and file
 * trees. The SDK imports them in any case.
 */
import { readFileSync } from "node:fs";
import type { Plugin } from "vite";

/** The replacement of each file, relative to the SDK's `lib`. Exports that are missing here are undefined. */
export const INSTEAD: Record<string, string> = {
    // Without support for calls, the SDK does not create their handlers.
    "webrtc/call.js": "export const supportsMatrixCall = () => false;",
    "webrtc/callEventHandler.js": "",
    "webrtc/callFeed.js": "",
    "webrtc/groupCall.js": "",
    "webrtc/groupCallEventHandler.js": "",
    "webrtc/mediaHandler.js": "export class MediaHandler {}",
    "webrtc/stats/statsReport.js": "",
    "matrixrtc/MatrixRTCSessionManager.js": "export class MatrixRTCSessionManager { start() {} stop() {} }",
    "matrixrtc/RTCEncryptionManager.js":
        "export class RTCEncryptionManager { join() {} leave() {} onMembershipsUpdate() {} getEncryptionKeys() { return []; } }",
    "matrixrtc/ToDeviceKeyTransport.js": "export class ToDeviceKeyTransport {}",
    // The client only talks to the server that sent it.
    "autodiscovery.js": "export class AutoDiscovery { static async getRawClientConfig() { return {}; } }",
    // The client has its own sign-in, and refreshes its tokens itself.
    "oauth/index.js": "export class OAuth2Error extends Error {} export const isValidAuthMetadata = () => false;",
    "oauth/tokenRefresher.js": "",
    "models/invites-ignorer.js": "export class IgnoredInvites {}",
    // The client applies the lifetimes of messages itself.
    "models/room-retention.js": "",
    "models/poll.js": 'export const PollEvent = { New: "Poll.new" };\nexport const isPollEvent = () => false;',
    "sliding-sync.js": "",
    "sliding-sync-sdk.js": "",
    "models/MSC3089TreeSpace.js": "",
};

const LIB = "/node_modules/matrix-js-sdk/lib/";
/** It imports nothing but modules of Node, which it does not use in a browser. */
const LIBOLM = "/@matrix-org/olm/olm.js";
const EMPTY = "\0left-out";
/**
 * The SDK matches push rules with an engine of 40 kB, so that a server cannot send it slow patterns. This client comes from
 * that server, and the patterns are the user's own, so the browser's engine is enough.
 */
const RE2 = "\0re2js";
const NATIVE_RE2 = 'export const RE2JS = { CASE_INSENSITIVE: "i", compile: (text, flags) => new RegExp(text, flags) };';
/** The SDK needs this library for its model of polls, which the client does not use, and for two classes that it has itself. */
const EVENTS_SDK = "\0matrix-events-sdk";
const WITHOUT_POLLS = `
    export { NamespacedValue, UnstableValue } from "matrix-js-sdk/lib/NamespacedValue.js";
    export const M_POLL_START = { matches: () => false };
    export const ExtensibleEvents = { parse: () => undefined };`;
/** Without `threadSupport`, the SDK creates no thread. It needs the rest of that file. */
const THREAD_FILE = "models/thread.js";
const THREAD_CLASS = /^export class Thread extends[\s\S]*?^\}$/m;
const WITHOUT_THREADS = `export class Thread {
    static setServerSideSupport() {}
    static setServerSideListSupport() {}
    static setServerSideFwdPaginationSupport() {}
}`;
const EXPORTED = /^export (?:default )?(?:async )?(?:class|function\*?|const|let|var) (\w+)/gm;
const LISTED = /^export \{([^}]*)\}/gm;

function exportsOf(code: string): string[] {
    const listed = [...code.matchAll(LISTED)].flatMap(([, names]) =>
        names!.split(",").map(
            (name) =>
                name
                    .trim()
                    .split(/\s+as\s+/)
                    .at(-1)!,
        ),
    );
    return [...[...code.matchAll(EXPORTED)].map(([, name]) => name!), ...listed.filter((name) => name !== "")];
}

export function leftOut(): Plugin {
    return {
        name: "alphorn-left-out",
        enforce: "pre",
        apply: "build",
        resolveId(source, importer) {
            if (source === "re2js") return RE2;
            if (source === "matrix-events-sdk") return EVENTS_SDK;
            return importer?.endsWith(LIBOLM) ? EMPTY : null;
        },
        load(id) {
            if (id === EMPTY) return "";
            if (id === RE2) return NATIVE_RE2;
            if (id === EVENTS_SDK) return WITHOUT_POLLS;
            const path = id.replaceAll("\\", "/").split("?")[0]!;
            const at = path.lastIndexOf(LIB);
            if (path.endsWith(LIB + THREAD_FILE))
                return readFileSync(path, "utf8").replace(THREAD_CLASS, WITHOUT_THREADS);
            const instead = at < 0 ? undefined : INSTEAD[path.slice(at + LIB.length)];
            if (instead === undefined) return null;
            const own = new Set(exportsOf(instead));
            const others = [...new Set(exportsOf(readFileSync(path, "utf8")))].filter((name) => !own.has(name));
            return [instead, ...others.map((name) => `export const ${name} = undefined;`)].join("\n");
        },
    };
}
