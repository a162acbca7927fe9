/** See `build/liteRtLoader.ts`. */
declare module "virtual:litert-loader" {
    export default function load(options: object): Promise<unknown>;
}
