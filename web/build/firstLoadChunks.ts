/**
 * The bundler makes a chunk for each combination of views that share a module, so the first load would need more than
 * a hundred small files. This merges the chunks that are always loaded together. A trial build tells which they are:
 * imports alone do not show what remains of a library.
 */
import { join } from "node:path";
import { build, type InlineConfig, type Rolldown } from "vite";

/** The parts that are loaded until a room is visible. The first one is loaded before all others. */
const PARTS = {
    page: "index.html",
    setup: "setup.html",
    signin: "src/views/signin/SignIn.tsx",
    session: "src/client/client.ts",
    list: "src/views/shell/Shell.tsx",
    room: "src/views/room/RoomPane.tsx",
};

export async function firstLoadChunks(root: string, config: InlineConfig): Promise<Rolldown.CodeSplittingOptions> {
    const { output } = (await build({
        ...config,
        root,
        configFile: false,
        logLevel: "error",
        build: { ...config.build, write: false, minify: false, reportCompressedSize: false },
    })) as Rolldown.RolldownOutput;
    const chunks = output.filter((file) => file.type === "chunk");
    const byName = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
    const partsOf = new Map<Rolldown.OutputChunk, string[]>();
    for (const [part, file] of Object.entries(PARTS)) {
        const start = chunks.find((chunk) => chunk.moduleIds.includes(join(root, file)));
        if (!start) throw new Error(`the build has no chunk with ${file}`);
        const needed = new Set([start]);
        for (const chunk of needed) {
            for (const name of chunk.imports) if (byName.has(name)) needed.add(byName.get(name)!);
            const parts = partsOf.get(chunk) ?? [];
            if (parts[0] !== "page" || part === "setup") partsOf.set(chunk, [...parts, part]);
        }
    }
    const names = new Map<string, string>();
    for (const [chunk, parts] of partsOf) {
        if (chunk.isEntry || chunk.isDynamicEntry) continue;
        for (const id of chunk.moduleIds) names.set(id, parts.join("-"));
    }
    const name = (id: string): string | null => names.get(id) ?? null;
    return { includeDependenciesRecursively: false, groups: [{ name, debugName: "first load" }] };
}
