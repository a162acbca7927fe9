/**
 * Builds the manual that `manual.html` shows. Its text, navigation and redirects become the module `virtual:manual`.
 * Pictures and API documents become files of their own, which browsers download only when they need them.
 */
import type { Plugin } from "vite";
import type { Manual } from "../src/manual/types.ts";
import { readChapters } from "./manual/chapters.ts";
import { readRedirect } from "./manual/redirects.ts";
import { renderPage } from "./manual/render.ts";
import { pageName, readSources, type Sources } from "./manual/sources.ts";

const MODULE = "virtual:manual";
const INDEX = "docs/index.md";
/** The end of the index, whose pages are not delivered. */
const FOR_CONTRIBUTORS = /\n## For contributors.*/s;

interface ManualBuild {
    manual: Manual;
    /** By URL. */
    attachments: ReadonlyMap<string, Buffer>;
}

export function buildManual(sources: Sources): ManualBuild {
    const documents = [...sources]
        .filter(([path]) => path.endsWith(".md"))
        .map(([path, content]) => ({
            path,
            markdown: path === INDEX ? content.toString().replace(FOR_CONTRIBUTORS, "") : content.toString(),
        }));
    const redirects = documents.flatMap(({ path, markdown }) => readRedirect(path, markdown) ?? []);

    const attachments = new Map<string, Buffer>();
    const pages = documents
        .filter(({ path }) => !redirects.some(({ name }) => name === pageName(path)))
        .map(({ path, markdown }) => renderPage(path, markdown, { sources, redirects, attachments }));

    return { manual: { pages, chapters: readChapters(pages, sources), redirects }, attachments };
}

export function manual(): Plugin {
    let built: ManualBuild | undefined;
    return {
        name: "alphorn-manual",
        resolveId: (id) => (id === MODULE ? `\0${MODULE}` : null),
        load(id) {
            if (id !== `\0${MODULE}`) return null;
            built = buildManual(readSources());
            return `export default ${JSON.stringify(built.manual)};`;
        },
        generateBundle() {
            for (const [url, source] of built?.attachments ?? []) {
                this.emitFile({ type: "asset", fileName: url.slice(1), source });
            }
        },
        configureServer({ middlewares }) {
            middlewares.use((request, response, next) => {
                const content = built?.attachments.get(request.url ?? "");
                if (content) response.end(content);
                else next();
            });
        },
    };
}
