/** Shows why an action failed in a toast, for actions that have no place of their own on the page. */
import { toFailure } from "../client/failures.ts";
import { toasts } from "../design/Toasts.tsx";
import { t } from "../i18n/i18n.ts";
import { errorMessage } from "./errorMessage.ts";
import { logFailure } from "../model/failureLog.ts";

export function showError(error: unknown): void {
    logFailure("showError", error);
    toasts.show({ title: t(errorMessage(toFailure(error).kind)) });
}
