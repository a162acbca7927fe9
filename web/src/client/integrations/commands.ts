/** Slash commands, and the responses that only this user sees. They are kept until the page is closed. */
import { ClientEvent, type MatrixClient } from "matrix-js-sdk";
import { isHook } from "../../model/names.ts";
import { WritableStore } from "../../model/store.ts";
import { toFailure, type FailureKind } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import type { components } from "./api.gen.ts";

export const PREFIX = "/_alphorn/v1/integrations";

type Schemas = components["schemas"];
export type Command = Schemas["CommandSummary"];

export interface CommandResponse {
    id: number;
    roomId: string;
    /** The command as it was typed, or only its name. */
    call: string;
    /** `silent`: the service did not respond. */
    state: "waiting" | "done" | "silent" | FailureKind;
    body?: string;
    html?: string;
}

const RESPONSES_MAX = 10;

function textOf(content: unknown): Pick<CommandResponse, "body" | "html"> {
    const { body, formatted_body: html } = (content ?? {}) as Record<string, unknown>;
    return { body: typeof body === "string" ? body : undefined, html: typeof html === "string" ? html : undefined };
}

class Commands {
    readonly list = new WritableStore<readonly Command[]>([]);
    readonly responses = new WritableStore<readonly CommandResponse[]>([]);
    #count = 0;

    constructor(private readonly sdk: MatrixClient) {
        sdk.on(ClientEvent.ReceivedToDeviceMessage, ({ message: { type, sender, content } }) => {
            if (type !== "io.alphorn.command_response" || !isHook(sender, sdk.getSafeUserId())) return;
            const about = { id: ++this.#count, roomId: String(content.room_id), call: `/${content.command}` };
            this.#put({ ...about, state: "done", ...textOf(content.response) });
        });
    }

    /** Offline, the last list remains. */
    load(): void {
        request<Schemas["CommandList"]>(this.sdk, "GET", "/commands", undefined, undefined, PREFIX).then(
            ({ commands }) => this.list.set(commands),
            () => undefined,
        );
    }

    async call(roomId: string, name: string, call: string): Promise<void> {
        const about = { id: ++this.#count, roomId, call };
        const [path, body] = [apiPath`/rooms/${roomId}/commands`, { name, text: call.slice(name.length + 1).trim() }];
        this.#put({ ...about, state: "waiting" });
        try {
            const result = await request<Schemas["CommandResult"]>(this.sdk, "POST", path, body, undefined, PREFIX);
            if (result.error) this.#put({ ...about, state: "silent" });
            else if (result.response) this.#put({ ...about, state: "done", ...textOf(result.response) });
            else this.dismiss(about.id);
        } catch (error) {
            this.#put({ ...about, state: toFailure(error).kind });
        }
    }

    dismiss(id: number): void {
        this.responses.set(this.responses.getSnapshot().filter((response) => response.id !== id));
    }

    #put(response: CommandResponse): void {
        const others = this.responses.getSnapshot().filter(({ id }) => id !== response.id);
        this.responses.set([...others, response].sort((one, other) => one.id - other.id).slice(-RESPONSES_MAX));
    }
}

const instances = new WeakMap<MatrixClient, Commands>();

export function commandsOf(sdk: MatrixClient): Commands {
    const commands = instances.get(sdk) ?? new Commands(sdk);
    instances.set(sdk, commands);
    return commands;
}
