import { toasts } from "../../design/Toasts.tsx";
import { useTranslation } from "../useTranslation.ts";
import { ProfileForm } from "../people/ProfileForm.tsx";

export function ProfileSection() {
    const t = useTranslation();
    return (
        <section>
            <ProfileForm isComplete onSaved={() => toasts.show({ title: t("settings.saved") })} />
        </section>
    );
}
