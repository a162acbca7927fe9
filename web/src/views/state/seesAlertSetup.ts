/** Whether roles for alerts give this user pages of the administration. The navigation needs no code of alerts for it. */
import { WritableStore } from "../../model/store.ts";

export const seesAlertSetup = new WritableStore(false);
