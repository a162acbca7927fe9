/** Builds `/page-keys.js` for the server's sign-in pages. It stands alone, because the client's shared chunks need a document. */
import { join } from "node:path";
import { build, type Plugin, type Rolldown } from "vite";

export function pageKeys(root: string, treeshake: Rolldown.InputOptions["treeshake"]): Plugin {
    return {
        name: "page-keys",
        async generateBundle() {
            const input = join(root, "src/client/keyring/pages.worker.ts");
            const { output } = (await build({
                root,
                configFile: false,
                logLevel: "error",
                build: { write: false, target: "es2022", rolldownOptions: { input, treeshake } },
            })) as Rolldown.RolldownOutput;

            this.emitFile({ type: "asset", fileName: "page-keys.js", source: output[0].code });
        },
    };
}
