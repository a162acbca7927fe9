/** Creates previews of links for messages of this user. The server loads the pages, if the administrator allows it. */
import { ENCRYPTED_IMAGE } from "../../model/linkPreview.ts";
import { Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { encryptFile } from "../media/uploads.ts";
import { request } from "../request.ts";
import { logFailure } from "../../model/failureLog.ts";

type Content = Record<string, unknown>;

const IMAGE_PX = 144;

/** True if the server creates previews. */
export class LinkPreviews extends Store<boolean> {
    constructor(private readonly client: AlphornClient) {
        super(false);
    }

    protected override onFirstSubscribe(): void {
        void this.client.sdk.getCapabilities().then(
            (all) => {
                const { "m.preview_url": previews } = all as { "m.preview_url"?: { enabled?: unknown } };
                this.set(previews?.enabled === true);
            },
            // Asked again with the next link.
            () => undefined,
        );
    }

    /** The preview as it is in a message. Null if the page has none. With `encrypted`, its image is encrypted. */
    async create(url: string, encrypted: boolean): Promise<Content | null> {
        const query = { url: new URL(url).href };
        const page = await request<Content>(
            this.client.sdk,
            "GET",
            "/media/preview_url",
            undefined,
            query,
            "/_matrix/client/v1",
        );
        if (!page["og:title"] && !page["og:image"]) return null;
        // The page must not choose where the preview leads.
        const preview = { matched_url: url, ...page, "og:url": url };
        return encrypted ? this.#withEncryptedImage(preview) : preview;
    }

    async #withEncryptedImage(preview: Content): Promise<Content> {
        const words = Object.fromEntries(Object.entries(preview).filter(([name]) => !name.includes(":image")));
        const image = preview["og:image"];
        if (typeof image !== "string") return words;
        try {
            const { blob, info } = await encryptFile(await this.client.media.thumbnailFile(image, IMAGE_PX));
            const { content_uri: url } = await this.client.sdk.uploadContent(blob, { type: blob.type });
            return { ...words, [ENCRYPTED_IMAGE]: { ...info, url } };
        } catch (error) {
            logFailure("linkPreviews", error);
            return words;
        }
    }
}

const instances = new WeakMap<AlphornClient, LinkPreviews>();

export function linkPreviewsOf(client: AlphornClient): LinkPreviews {
    let previews = instances.get(client);
    if (!previews) {
        previews = new LinkPreviews(client);
        instances.set(client, previews);
    }
    return previews;
}
