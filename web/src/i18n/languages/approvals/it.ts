/** Texts of approvals. */
export const words = import.meta.glob<Record<string, unknown>>("../../approvals.it.json", {
    eager: true,
    import: "default",
});
