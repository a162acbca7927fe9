/** The API of evidence. */
import { useMemo } from "react";
import { EvidenceApi } from "../../client/evidence/api.ts";
import { useClient } from "../ClientContext.ts";

export function useEvidence(): EvidenceApi {
    const { sdk } = useClient();
    return useMemo(() => new EvidenceApi(sdk), [sdk]);
}
