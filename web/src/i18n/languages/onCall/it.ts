/** Texts of rotas and integrations. */
export const words = import.meta.glob<Record<string, unknown>>("../../onCall.it.json", {
    eager: true,
    import: "default",
});
