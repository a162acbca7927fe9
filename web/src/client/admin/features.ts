/** Which optional parts of the server an organisation uses. */
import { BridgesApi } from "../appservices/api.ts";
import type { AlphornClient } from "../client.ts";
import { IntegrationsApi } from "../integrations/api.ts";
import { adminApiOf } from "./admin.ts";
import { logged } from "../../model/failureLog.ts";

const IS_USED = {
    bridges: async (client) => (await new BridgesApi(client).list()).length > 0,
    calls: async (client) => (await adminApiOf(client).call("get", "/calls")).nodes.length > 0,
    cluster: async (client) => (await adminApiOf(client).call("get", "/nodes")).nodes.length > 1,
    directory: async (client) => {
        const { ldap, scim } = await adminApiOf(client).call("get", "/directory");
        return ldap !== null || scim.tokens.length + scim.people + scim.groups > 0;
    },
    federation: async ({ sdk }) => !!(await sdk.getVersions()).unstable_features?.["io.alphorn.federation"],
    hooks: async ({ sdk }) => {
        const api = new IntegrationsApi(sdk);
        const [{ commands, hooks }, { bots }] = await Promise.all([api.allHooks(1), api.bots()]);
        return commands.length + hooks.length + bots.length > 0;
    },
    migration: async (client) => {
        const { entries } = await adminApiOf(client).call("get", "/audit", {
            query: { action: "server.import", limit: 1 },
        });
        return entries.length > 0;
    },
} satisfies Record<string, (client: AlphornClient) => Promise<boolean>>;

export type Feature = keyof typeof IS_USED;

/** A feature whose state cannot be loaded counts as used, so that a failure hides nothing. */
export async function featuresInUse(client: AlphornClient, features: readonly Feature[]): Promise<Feature[]> {
    const used = await Promise.all(features.map((feature) => IS_USED[feature](client).catch(logged("features", true))));
    return features.filter((_, index) => used[index]);
}
