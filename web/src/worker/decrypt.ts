/**
 * Decrypts one message with a key that the page has put aside. It never opens the page's key store, because two machines
 * on one store break sessions.
 */
import * as bindings from "crypto-bindings";
import type { Push, PushKey } from "../model/push.ts";

let loading: Promise<void> | undefined;

async function load(path: string): Promise<void> {
    const response = (await caches.match(path, { ignoreVary: true })) ?? (await fetch(path));
    const imports = { "./matrix_sdk_crypto_wasm_bg.js": bindings as unknown as WebAssembly.ModuleImports };
    const { instance } = await WebAssembly.instantiate(await response.arrayBuffer(), imports);
    bindings.__wbg_set_wasm(instance.exports);
    (instance.exports.__wbindgen_start as () => void)();
}

/** Returns the content of an encrypted message, or undefined without its key. */
export async function decrypt(
    push: Push,
    keys: readonly PushKey[],
    files: readonly string[],
): Promise<Record<string, unknown> | undefined> {
    const { room_id, sender, content, event_id, type } = push;
    // An imported key does not prove who has sent a message, so it only counts for the sender whom the page has seen.
    const key = keys.find(
        (one) => one.roomId === room_id && one.sender === sender && one.sessionId === content?.session_id,
    );
    const path = files.find((file) => /\/matrix_sdk_crypto_wasm_bg.*\.wasm$/.test(file));
    if (!key || !path) return undefined;
    loading ??= load(path);
    await loading;
    // Without the name of a store, the machine only exists in memory.
    const machine = await bindings.OlmMachine.initialize(
        new bindings.UserId("@push:localhost"),
        new bindings.DeviceId("PUSH"),
    );
    try {
        await machine.importExportedRoomKeys(JSON.stringify([key.exported]), () => undefined);
        const decrypted = await machine.decryptRoomEvent(
            JSON.stringify({ type, sender, content, event_id, origin_server_ts: 0 }),
            new bindings.RoomId(key.roomId),
            new bindings.DecryptionSettings(bindings.TrustRequirement.Untrusted),
        );
        return (JSON.parse(decrypted.event) as { content?: Record<string, unknown> }).content;
    } finally {
        machine.close();
    }
}
