/** Offers this device's language to the profile, as soon as that is loaded. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { logged } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";
import { isLanguageChosen } from "../state/languageChoice.ts";

export function useProfileLanguage(): void {
    const { profileLanguage, session } = useClient();
    const isLoaded = useStore(profileLanguage) !== undefined;
    const isShared = !!session.shared;

    useEffect(() => {
        if (!isLoaded) return;
        const isChosen = isLanguageChosen.getSnapshot();
        isLanguageChosen.set(false);
        profileLanguage
            .adopt({ language: language.getSnapshot(), isChosen, isShared })
            .catch(logged("profileLanguage"));
    }, [profileLanguage, isLoaded, isShared]);
}
