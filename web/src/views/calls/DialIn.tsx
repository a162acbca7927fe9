/** The number and the PIN with which a phone joins a meeting. */
import type { MeetingDetails } from "../../client/calls/meetingsApi.ts";
import { phoneUrl } from "../../model/organisation.ts";
import { Trans } from "../Trans.tsx";

export function DialIn({ of }: { of: MeetingDetails["dial_in"] | undefined }) {
    if (!of) return null;

    const number = <a href={phoneUrl(of.number)}>{of.number}</a>;
    const pin = <b className="tnum nowrap">{of.pin.replace(/\d{3}(?=\d)/g, "$& ")}</b>;
    return (
        <p>
            <Trans of="telephones.dialIn" number={number} pin={pin} />
        </p>
    );
}
