/** Texts of room settings, export, quick switcher, search, the room directory and help. */
export const words = import.meta.glob<Record<string, unknown>>(
    "../../{governance,exporting,jump,help,search,explore}.it.json",
    {
        eager: true,
        import: "default",
    },
);
