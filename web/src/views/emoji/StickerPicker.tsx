/** The stickers of a room by pack, with a search. Choosing one sends it. */
import { useState } from "react";
import { type ImagePack, type PackImage, stickerContent } from "../../model/imagePacks.ts";
import { matcherOf } from "../../model/folding.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { sendMessage } from "../composer/sendDraft.ts";
import { useTranslation } from "../useTranslation.ts";
import { SearchGrid } from "./SearchGrid.tsx";
import "./stickers.css";

const COLUMNS = 4;
const IMAGE_PX = 144;
/** The search finds the others. The client keeps 300 thumbnails. */
const STICKERS_SHOWN = 200;

interface Props {
    packs: readonly ImagePack[];
    place: { roomId: string; threadId: string | null };
    onSent: () => void;
}

export default function StickerPicker({ packs, place, onSent }: Props) {
    const t = useTranslation();
    const client = useClient();
    const [words, setWords] = useState("");
    const matches = matcherOf(words);
    let left = STICKERS_SHOWN;
    const shown = packs
        .map((pack) => {
            const found = pack.images.filter((image) => matches(`${image.name} ${image.shortcode}`));
            const images = found.slice(0, left);
            left -= images.length;
            return { ...pack, images };
        })
        .filter((pack) => pack.images.length > 0);
    const send = (image: PackImage): void => {
        void sendMessage(client, place, { type: "m.sticker", content: stickerContent(image) });
        onSent();
    };
    const [first] = shown;
    return (
        <SearchGrid
            label={t("composer.findSticker")}
            words={words}
            columns={COLUMNS}
            className="stickers"
            onWords={setWords}
            onEnter={() => first?.images[0] && send(first.images[0])}
        >
            {shown.map((pack, packIndex) => (
                <section key={`${pack.roomId} ${pack.key}`} aria-label={pack.name}>
                    <h3 className="sec">
                        <bdi>{pack.name}</bdi>
                    </h3>
                    <div className="sticker-grid">
                        {pack.images.map((image, index) => (
                            <button
                                key={image.shortcode}
                                type="button"
                                tabIndex={packIndex === 0 && index === 0 ? 0 : -1}
                                title={image.name}
                                aria-label={image.name}
                                onClick={() => send(image)}
                            >
                                <StickerImage url={image.url} />
                            </button>
                        ))}
                    </div>
                </section>
            ))}
            {shown.length === 0 && <p className="dim sm pad">{t("composer.noSticker")}</p>}
        </SearchGrid>
    );
}

/** A small version of a sticker. Its button has the name. */
export function StickerImage({ url }: { url: string }) {
    const src = useStore(useClient().media.thumbnail(url, IMAGE_PX));
    return src ? <img src={src} alt="" draggable={false} /> : null;
}
