/** The bindings of the WebAssembly cryptography without their loader: see `build/serviceWorker.ts`. */
declare module "crypto-bindings" {
    export * from "@matrix-org/matrix-sdk-crypto-wasm";
    export function __wbg_set_wasm(exports: WebAssembly.Exports): void;
}
