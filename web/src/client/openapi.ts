/** Derives the type of a response from the method and path of its request, by the OpenAPI document. */

/** Escapes a value for a path. Its type keeps the path known to the compiler. */
export const segment = (value: string): "{}" => encodeURIComponent(value) as "{}";

type Pattern<Path> = Path extends `${infer Start}?${string}`
    ? Start
    : Path extends `${infer Start}{${string}}${infer Rest}`
      ? `${Start}{}${Pattern<Rest>}`
      : Path;

type ByPattern<Paths> = { [Path in keyof Paths as Pattern<Path>]: Paths[Path] };

/** `unknown` if the document has no such operation, so that the response cannot be used. */
export type ResponseOf<Paths, Method extends string, Path> =
    ByPattern<Paths> extends Record<
        Pattern<Path> & string,
        Record<Lowercase<Method>, { responses: { 200: { content: { "application/json": infer Body } } } }>
    >
        ? Body
        : unknown;
