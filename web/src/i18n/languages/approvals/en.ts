/** Texts of approvals. */
export const words = import.meta.glob<Record<string, unknown>>("../../approvals.en.json", {
    eager: true,
    import: "default",
});
