/** The preview of a link, from the message itself. */
import type { LinkPreview } from "../../model/linkPreview.ts";
import type { FileInfo } from "../../model/timeline.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useFile } from "./useFile.ts";
import { useMemo } from "react";

const IMAGE_PX = 144;

export function LinkPreviewCard({ preview: { url, host, title, description, image } }: { preview: LinkPreview }) {
    return (
        // The text of the message contains the same link, and the timeline has a single tab stop.
        <a className="link-card" href={url} target="_blank" rel="noreferrer noopener nofollow" tabIndex={-1}>
            {image && (image.encrypted ? <EncryptedImage image={image} /> : <PlainImage image={image} />)}
            <span className="grow">
                <span className="xs dim ell">{host}</span>
                {title && (
                    <b className="ell">
                        <bdi>{title}</bdi>
                    </b>
                )}
                {description && (
                    <span className="sm muted link-text">
                        <bdi>{description}</bdi>
                    </span>
                )}
            </span>
        </a>
    );
}

function PlainImage({ image: { url, owner } }: { image: NonNullable<LinkPreview["image"]> }) {
    const src = useStore(useClient().media.messageThumbnail(url, IMAGE_PX, owner));
    return <span className="link-image">{src && <img src={src} alt="" />}</span>;
}

function EncryptedImage({ image }: { image: NonNullable<LinkPreview["image"]> }) {
    const file = useMemo<FileInfo>(() => ({ name: "", mime: "", sizeBytes: null, ...image }), [image]);
    const { url: src } = useFile(file, null, "file");
    return <span className="link-image">{src && <img src={src} alt="" />}</span>;
}
