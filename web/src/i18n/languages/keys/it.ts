/** Texts of security, settings and notifications. */
export const words = import.meta.glob<Record<string, unknown>>(
    "../../{move,pictures,recovery,security,settings,notifications}.it.json",
    { eager: true, import: "default" },
);
