/** Removes the SDK's log statements below errors. They name rooms and users, and would add to the first load. */
import type { Plugin } from "vite";

const STATEMENT = /^( +)((?:this\.)?(?:\w+\.)?\w*[lL]ogger\.(?:trace|debug|info|log|warn)\(|debuglog\()/gm;

export function quietSdk(): Plugin {
    return {
        name: "alphorn-quiet-sdk",
        apply: "build",
        transform: {
            filter: { id: /node_modules\/matrix-js-sdk\/lib\// },
            handler: (code) => ({ code: code.replace(STATEMENT, "$1false && $2"), map: null }),
        },
    };
}
