/** The API of records. Its pages use the hooks of alerts, so that an action loads everything on the page again. */
import { useMemo } from "react";
import { ComplianceApi } from "../../client/compliance/api.ts";
import { useClient } from "../ClientContext.ts";

export const REFRESH_MS = 10_000;

export function useRecords(): ComplianceApi {
    const { sdk } = useClient();
    return useMemo(() => new ComplianceApi(sdk), [sdk]);
}
