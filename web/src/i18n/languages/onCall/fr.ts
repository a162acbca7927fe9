/** Texts of rotas, integrations, phone systems and computers. */
export const words = import.meta.glob<Record<string, unknown>>("../../{onCall,ringing}.fr.json", {
    eager: true,
    import: "default",
});
