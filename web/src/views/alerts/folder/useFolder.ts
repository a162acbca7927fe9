/** The emergency folder of the signed-in user. Its first use starts the updates. */
import type { AlphornClient } from "../../../client/client.ts";
import { openFolder, type SessionFolder } from "../../../client/folder/sessionFolder.ts";
import { useClient } from "../../ClientContext.ts";
import { organisation } from "../../shell/organisationStore.ts";

const instances = new WeakMap<AlphornClient, SessionFolder>();

export function useFolder(): SessionFolder {
    const client = useClient();
    const folder = instances.get(client) ?? openFolder(client, organisation);
    instances.set(client, folder);
    return folder;
}
