/** Creates the elements of the manual. */

/** The elements belong to no window yet, so their pictures are not loaded. */
export function parse(html: string): Element[] {
    return [...new DOMParser().parseFromString(html, "text/html").body.children];
}

export function element<Tag extends keyof HTMLElementTagNameMap>(
    tag: Tag,
    ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
    const created = document.createElement(tag);
    created.append(...children);
    return created;
}

export function link(address: string, label: string): HTMLAnchorElement {
    return Object.assign(element("a", label), { href: `#${address}` });
}

export function list(items: readonly Node[]): HTMLUListElement {
    return element("ul", ...items.map((item) => element("li", item)));
}
