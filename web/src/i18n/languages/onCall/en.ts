/** Texts of rotas and integrations. */
export const words = import.meta.glob<Record<string, unknown>>("../../onCall.en.json", {
    eager: true,
    import: "default",
});
