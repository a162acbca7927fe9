/** The texts for the kinds of items, in the order of the folder, and for the problems of a device. */
export const KIND_LABELS = { numbers: "folder.numbers", plan: "folder.plan", checklist: "folder.checklist" } as const;

export const PROBLEM_TEXTS = {
    certificate: "folder.problemCertificate",
    browser: "folder.problemBrowser",
    storage: "folder.problemStorage",
} as const;
