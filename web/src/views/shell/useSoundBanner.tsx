/** Says that alerts and calls would be silent. Any click or key ends that. */
import { VolumeX } from "lucide-react";
import { useEffect } from "react";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { soundBlocked, speaker } from "../notifications/speaker.ts";
import { useTranslation } from "../useTranslation.ts";
import type { Banner } from "../state/bannerStore.ts";

export function useSoundBanner(): Banner | null {
    const t = useTranslation();
    useEffect(() => void speaker(), []);
    if (!useStore(soundBlocked)) return null;
    return {
        variant: "soft urgent",
        icon: <VolumeX className="i" aria-hidden="true" />,
        text: t("link.soundBlocked"),
        action: <Button onClick={speaker}>{t("link.allowSound")}</Button>,
    };
}
