/** What the build hands to `manual.html`. */

export interface Manual {
    pages: ManualPage[];
    chapters: Chapter[];
    redirects: Redirect[];
}

export interface ManualPage {
    /** Its path below `docs/`, without the extension. */
    name: string;
    title: string;
    html: string;
}

/** The pages of one folder, without its index. */
export interface Chapter {
    folder: string;
    title: string;
    groups: PageGroup[];
}

export interface PageGroup {
    /** Empty if the index has no heading for these pages. */
    title: string;
    pages: string[];
}

export interface Target {
    page: string;
    /** Empty for the top of the page. */
    anchor: string;
}

/** Where a page and each of its sections have moved. */
export interface Redirect {
    name: string;
    target: Target;
    sections: { anchor: string; target: Target }[];
}
