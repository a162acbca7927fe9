/** A location: coordinates to copy or to open in a map application. No map is loaded from other servers. */
import { Copy, MapPin } from "lucide-react";
import { geoUri, parseGeoUri, formatLocation } from "../../model/geo.ts";
import { IconButton } from "../../design/Button.tsx";
import { useTranslation } from "../useTranslation.ts";
import { copy } from "./actions.tsx";
import "./poll.css";

export default function LocationCard({ uri, body }: { uri: string; body: string }) {
    const t = useTranslation();
    const place = parseGeoUri(uri);
    if (!place)
        return (
            <p className="plain" dir="auto">
                <span className="lines">{body || t("timeline.unknown")}</span>
            </p>
        );
    const words = formatLocation(place);
    const name = body
        .replace(words, "")
        .replace(/[()\s]+$/g, "")
        .trim();
    return (
        <div className="place">
            <span className="ic">
                <MapPin className="i l" aria-hidden="true" />
            </span>
            <span className="grow">
                <b>
                    <bdi>{name || t("rooms.location")}</bdi>
                </b>
                <a href={geoUri(place)} className="sm">
                    {words}
                </a>{" "}
                {place.accuracy !== null && (
                    <span className="sm dim nowrap">
                        {t("timeline.within", { metres: Math.round(place.accuracy) })}
                    </span>
                )}
            </span>
            <IconButton
                label={t("timeline.copyPlace")}
                onClick={() => void copy(`${place.latitude}, ${place.longitude}`)}
            >
                <Copy className="i" aria-hidden="true" />
            </IconButton>
        </div>
    );
}
