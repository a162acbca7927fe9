// `npm run admin-types`: generates the types of the APIs from their OpenAPI documents. `npm run check` runs
// it, because the types are not in the repository.
import { mkdirSync, writeFileSync } from "node:fs";
import openapi, { astToString } from "openapi-typescript";

for (const api of [
    "admin",
    "alerts",
    "approvals",
    "appservices",
    "archive",
    "backups",
    "cases",
    "compliance",
    "conferences",
    "directory",
    "drills",
    "evidence",
    "federation",
    "holdings",
    "integrations",
    "journal",
    "meetings",
    "operation",
    "privacy",
]) {
    const from = new URL(`../../docs/openapi/${api}-api.openapi.json`, import.meta.url);
    const to = new URL(`../src/client/${api}/api.gen.ts`, import.meta.url);
    const head = `/** Made by \`npm run admin-types\` from docs/openapi/${api}-api.openapi.json: do not edit. */\n`;
    mkdirSync(new URL(".", to), { recursive: true });
    writeFileSync(to, head + astToString(await openapi(from, { defaultNonNullable: false })));
}
