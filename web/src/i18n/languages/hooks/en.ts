/** Texts of webhooks, slash commands and bots. */
export const words = import.meta.glob<Record<string, unknown>>("../../hooks.en.json", {
    eager: true,
    import: "default",
});
